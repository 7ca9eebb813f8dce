// The records of __consumer_offsets, __transaction_state and __share_group_state as JSON.

#pragma once

#include <string_view>

#include "console/records/decoder.h"

namespace barnabas::console {

// A larger value stays undecoded: its JSON takes many times its size.
inline constexpr size_t kMaxDecodedBytes = 1 << 20;

// The key is {"type": "OffsetCommit", FIELDS}, and the value {"version": 4, FIELDS}. Decodes
// nothing of other topics, unknown types and versions, or malformed records.
DecodedRecord decode_internal_record(std::string_view topic, const kafka::RecordView& record);

}  // namespace barnabas::console
