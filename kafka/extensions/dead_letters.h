// The headers of a record in a share group's dead letter topic, as KIP-1191 names them. Numbers are
// decimal text. With errors.deadletterqueue.copy.record.enable, the record also has the key, value
// and headers of the original, unless it has kOmittedHeader.

#pragma once

#include <string_view>

namespace barnabas::kafka::dead_letter {

inline constexpr std::string_view kHeaderPrefix = "__dlq.errors.";

inline constexpr std::string_view kTopicHeader = "__dlq.errors.topic";
inline constexpr std::string_view kPartitionHeader = "__dlq.errors.partition";
inline constexpr std::string_view kOffsetHeader = "__dlq.errors.offset";
inline constexpr std::string_view kGroupHeader = "__dlq.errors.group";
inline constexpr std::string_view kDeliveryCountHeader = "__dlq.errors.delivery.count";
inline constexpr std::string_view kMessageHeader = "__dlq.errors.message";

// Only in Barnabas. The original's timestamp, which tells it from a record that gets its offset
// later. Absent if the original could not be read, or the header did not fit.
inline constexpr std::string_view kTimestampHeader = "__dlq.errors.timestamp";
// Only in Barnabas. The copy is missing; the value is the reason.
inline constexpr std::string_view kOmittedHeader = "__dlq.errors.copy.omitted";
// Only in Barnabas. A compacted topic needs a key, and would delete a record without a value. The
// value names the parts that the broker has added.
inline constexpr std::string_view kGeneratedHeader = "__dlq.errors.generated";
inline constexpr std::string_view kGeneratedKey = "key";
inline constexpr std::string_view kGeneratedValue = "value";
inline constexpr std::string_view kGeneratedKeyAndValue = "key,value";

// The values of kOmittedHeader.
inline constexpr std::string_view kTooLarge = "too large";
inline constexpr std::string_view kInvalid = "invalid";
inline constexpr std::string_view kUnreadable = "unreadable";
inline constexpr std::string_view kDeleted = "deleted";

// The values of kMessageHeader.
inline constexpr std::string_view kRejected = "Offset rejected by client.";
inline constexpr std::string_view kExhausted = "Offset delivery count exceeded the threshold.";

}  // namespace barnabas::kafka::dead_letter
