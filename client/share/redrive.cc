#include "client/share/redrive.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "client/kafka_admin/fetch_partition.h"
#include "common/buffer.h"
#include "kafka/errors.h"
#include "kafka/extensions/dead_letters.h"
#include "kafka/messages/produce.h"
#include "kafka/records/builder.h"

namespace barnabas::client {
namespace {

constexpr size_t kRedriveBatchBytes = 16 << 10;
// A record this large may have fitted max.message.bytes only because it was compressed.
constexpr size_t kCompressAboveBytes = 64 << 10;
constexpr int16_t kProduceByName = 12;
constexpr int32_t kProduceTimeoutMs = 30'000;

size_t bytes_of(const StoredRecord& record) {
  size_t bytes =
      16 + (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
  for (const auto& [key, value] : record.headers) bytes += key.size() + (value ? value->size() : 0);
  return bytes;
}

// Sending the same records again would not help.
bool refuses_content(ErrorCode error) {
  using enum ErrorCode;
  return error == kInvalidRecord || error == kMessageTooLarge || error == kRecordListTooLarge;
}

class Redrive {
 public:
  Redrive(WireCluster& cluster, const RedriveOptions& options, RedriveReport& report)
      : cluster_(cluster),
        options_(options),
        report_(report),
        tried_(absl::StrCat("redrive the dead letters of share group ", options.group)) {}

  Result<void> run();

 private:
  struct Outgoing {
    std::vector<StoredRecord> records;  // with the offsets of their dead letters
    size_t bytes = 0;
  };

  Result<void> drain(const TopicPartition& partition, int64_t from, int64_t end);
  Result<void> take(StoredRecord record);
  Result<std::optional<StoredRecord>> read_original(const DeadLetter& letter);
  // Empty if the offset is not in the log.
  Result<DecodedBatches> read(const TopicPartition& partition, int64_t offset, int32_t max_bytes);
  Result<void> send(const TopicPartition& target, Outgoing& outgoing);
  // Sends a refused batch again in halves, and skips a refused record.
  Result<void> send_or_split(const TopicPartition& target, std::span<const StoredRecord> records);
  // The error code, and in `message` the broker's text for it.
  Result<ErrorCode> produce(const TopicPartition& target, std::span<const StoredRecord> records,
                            std::string& message);

  WireCluster& cluster_;
  const RedriveOptions& options_;
  RedriveReport& report_;
  const std::string tried_;
  int64_t taken_ = 0;
  int32_t target_partitions_ = 1;  // of options_.target_topic
  TopicPartition draining_;
  std::map<TopicPartition, std::set<std::pair<int64_t, std::optional<int64_t>>>> seen_;
  std::map<TopicPartition, Outgoing> outgoing_;
  // The last read of an origin: dead letters tend to come in the order of their offsets.
  TopicPartition cached_origin_;
  std::vector<StoredRecord> cached_;
};

Result<DecodedBatches> Redrive::read(const TopicPartition& partition, int64_t offset,
                                     int32_t max_bytes) {
  TRY_ASSIGN(const auto fetched,
             fetch_from_leader(cluster_.pool(), partition, offset, max_bytes, tried_));
  const ErrorCode code = fetched.code;
  if (code == ErrorCode::kOffsetOutOfRange) return DecodedBatches();
  if (code != ErrorCode::kNone) return problem_of(code, "", tried_, partition.topic);
  auto decoded = decode_batches(fetched.batches);
  if (decoded.ok()) return *std::move(decoded);
  return Problem{ExitCode::kFailed, tried_, std::string(decoded.status().message()),
                 "the log is damaged", absl::StrCat("barnabas verify ", partition.topic)};
}

Result<std::optional<StoredRecord>> Redrive::read_original(const DeadLetter& letter) {
  if (cached_origin_ != letter.origin || cached_.empty() ||
      letter.offset < cached_.front().offset || letter.offset > cached_.back().offset) {
    TRY_ASSIGN(auto batches, read(letter.origin, letter.offset, kSmallFetchBytes));
    cached_origin_ = letter.origin;
    cached_ = std::move(batches.records);
  }
  const auto found = std::ranges::lower_bound(cached_, letter.offset, {}, &StoredRecord::offset);
  if (found == cached_.end() || found->offset != letter.offset ||
      letter.timestamp_ms.value_or(found->timestamp_ms) != found->timestamp_ms) {
    return std::optional<StoredRecord>();
  }
  return std::optional(*found);
}

Result<ErrorCode> Redrive::produce(const TopicPartition& target,
                                   std::span<const StoredRecord> records, std::string& message) {
  size_t bytes = 0;
  for (const StoredRecord& record : records) bytes += bytes_of(record);
  kafka::BatchBuilder builder(
      {.codec = bytes > kCompressAboveBytes ? kafka::Codec::kGzip : kafka::Codec::kNone});
  for (const StoredRecord& record : records) {
    std::vector<kafka::RecordHeaderView> headers;
    for (const auto& [key, value] : record.headers) headers.push_back({key, value});
    builder.append(options_.timestamp_ms, record.key, record.value, headers);
  }
  kafka::ProduceRequest request;
  request.transactional_id.reset();
  request.acks = -1;
  request.timeout_ms = kProduceTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = target.topic;
  auto& partition = topic.partition_data.emplace_back();
  partition.index = target.partition;
  partition.records = Buffer::own(builder.finish());
  return cluster_.pool().ask_leader(
      target, tried_, [&](Connection& leader) -> absl::StatusOr<ErrorCode> {
        ASSIGN_OR_RETURN(const auto response,
                         leader.call<kafka::ProduceResponse>(request, cluster_.pool().deadline(),
                                                             kProduceByName));
        const auto& topics = response.body.responses;
        if (topics.empty() || topics[0].partition_responses.empty()) {
          return absl::DataLossError("the Produce response names no partition");
        }
        const auto& result = topics[0].partition_responses[0];
        message = result.error_message.value_or("");
        return error_of(result);
      });
}

Result<void> Redrive::send_or_split(const TopicPartition& target,
                                    std::span<const StoredRecord> records) {
  std::string message;
  TRY_ASSIGN(const ErrorCode code,
             options_.execute ? produce(target, records, message) : ErrorCode::kNone);
  if (code == ErrorCode::kNone) {
    report_.redriven[target.topic] += std::ssize(records);
  } else if (!refuses_content(code)) {
    return problem_of(code, message, tried_, target.topic);
  } else if (const size_t half = records.size() / 2; half > 0) {
    TRY(send_or_split(target, records.first(half)));
    return send_or_split(target, records.subspan(half));
  } else if (report_.refused++ == 0) {
    report_.first_refusal = absl::StrCat("offset ", records.front().offset, " of ", draining_.topic,
                                         ":", draining_.partition, ": ", code_text(code),
                                         message.empty() ? "" : ": ", message);
  }
  return {};
}

Result<void> Redrive::send(const TopicPartition& target, Outgoing& outgoing) {
  const Outgoing taken = std::exchange(outgoing, {});
  return taken.records.empty() ? Result<void>() : send_or_split(target, taken.records);
}

Result<void> Redrive::take(StoredRecord record) {
  const int64_t letter_offset = record.offset;
  std::optional<DeadLetter> letter = parse_dead_letter(std::move(record));
  if (!letter.has_value() || letter->group != options_.group) {
    ++report_.unrelated;
    return {};
  }
  const bool needs_origin = !letter->copy.has_value() || options_.target_topic.empty();
  if (needs_origin && !options_.allowed_origins.contains(letter->origin.topic)) {
    ++report_.unknown_origin;
    return {};
  }
  if (!seen_[letter->origin].emplace(letter->offset, letter->timestamp_ms).second) {
    ++report_.duplicates;
    return {};
  }
  if (!letter->copy.has_value()) {
    TRY_ASSIGN(letter->copy, read_original(*letter));
  }
  if (!letter->copy.has_value()) {
    ++report_.missing;
    return {};
  }
  const TopicPartition target =
      options_.target_topic.empty()
          ? letter->origin
          : TopicPartition{options_.target_topic, letter->origin.partition % target_partitions_};
  Outgoing& outgoing = outgoing_[target];
  const size_t bytes = bytes_of(*letter->copy);
  if (outgoing.bytes + bytes > kRedriveBatchBytes) TRY(send(target, outgoing));
  outgoing.bytes += bytes;
  letter->copy->offset = letter_offset;
  outgoing.records.push_back(*std::move(letter->copy));
  ++taken_;
  return {};
}

Result<void> Redrive::drain(const TopicPartition& partition, int64_t from, int64_t end) {
  draining_ = partition;
  while (from < end && taken_ < options_.max_records &&
         std::chrono::steady_clock::now() < options_.until) {
    TRY_ASSIGN(auto batches, read(partition, from, kLargeFetchBytes));
    if (batches.next_offset <= from) {
      return Problem{ExitCode::kFailed, tried_,
                     absl::StrCat("offset ", from, " of ", partition.topic, ":",
                                  partition.partition, " cannot be read"),
                     "retention has just deleted it", "run the command again"};
    }
    int64_t next = std::min(end, batches.next_offset);
    for (StoredRecord& record : batches.records) {
      if (record.offset < from || record.offset >= end) continue;
      if (taken_ == options_.max_records) {
        next = record.offset;
        break;
      }
      TRY(take(std::move(record)));
    }
    for (auto& [target, outgoing] : outgoing_) {
      TRY(send(target, outgoing));
    }
    from = next;
    if (!options_.execute) continue;
    const std::string group = redrive_group(options_.group);
    TRY_ASSIGN(auto codes, cluster_.commit(group, {{partition, from}}));
    if (const ErrorCode code = codes[partition]; code != ErrorCode::kNone) {
      return problem_of(code, "", absl::StrCat("commit the progress as group ", group), group);
    }
  }
  report_.unfinished |= from < end;
  return {};
}

Result<void> Redrive::run() {
  std::set<std::string> topics = {options_.dead_letter_topic};
  if (!options_.target_topic.empty()) topics.insert(options_.target_topic);
  TRY_ASSIGN(auto partitions, cluster_.partitions(topics));
  target_partitions_ = std::max(1, static_cast<int32_t>(partitions[options_.target_topic].size()));
  std::map<TopicPartition, int64_t> at_start, at_end;
  for (const int32_t index : partitions[options_.dead_letter_topic]) {
    at_start[{options_.dead_letter_topic, index}] = kAtStart;
    at_end[{options_.dead_letter_topic, index}] = kAtEnd;
  }
  // Read before the ends, so that a valid position is never beyond its end.
  TRY_ASSIGN(auto committed, cluster_.committed(redrive_group(options_.group)));
  TRY_ASSIGN(auto starts, cluster_.offsets(at_start));
  TRY_ASSIGN(auto ends, cluster_.offsets(at_end));
  for (const auto& [partition, end] : ends) {
    const OffsetAnswer& start = starts[partition];
    if (const ErrorCode code = start.code != ErrorCode::kNone ? start.code : end.code;
        code != ErrorCode::kNone) {
      return problem_of(code, "", tried_, partition.topic);
    }
    const int64_t position = options_.from_start ? -1 : committed[partition].offset;
    TRY(drain(partition, std::max(start.offset, position), end.offset));
  }
  return {};
}

}  // namespace

std::optional<DeadLetter> parse_dead_letter(StoredRecord record) {
  namespace names = kafka::dead_letter;
  // If the original was a dead letter itself, the last header of each name is the newest.
  std::map<std::string, std::string, std::less<>> context;
  std::erase_if(record.headers, [&](const auto& header) {
    if (!header.first.starts_with(names::kHeaderPrefix)) return false;
    context[header.first] = header.second.value_or("");
    return true;
  });
  const auto text = [&](std::string_view name) {
    const auto found = context.find(name);
    return found == context.end() ? std::string() : found->second;
  };
  DeadLetter letter{.group = text(names::kGroupHeader), .origin = {text(names::kTopicHeader), 0}};
  if (letter.group.empty() || letter.origin.topic.empty() ||
      !absl::SimpleAtoi(text(names::kPartitionHeader), &letter.origin.partition) ||
      !absl::SimpleAtoi(text(names::kOffsetHeader), &letter.offset) ||
      letter.origin.partition < 0 || letter.offset < 0) {
    return std::nullopt;
  }
  if (int64_t timestamp = 0; absl::SimpleAtoi(text(names::kTimestampHeader), &timestamp)) {
    letter.timestamp_ms = timestamp;
  }
  const std::string generated = text(names::kGeneratedHeader);
  const bool both = generated == names::kGeneratedKeyAndValue;
  if (both || generated == names::kGeneratedKey) record.key.reset();
  if (both || generated == names::kGeneratedValue) record.value.reset();
  if (record.key.has_value() || record.value.has_value() || !record.headers.empty()) {
    letter.copy = std::move(record);
  }
  return letter;
}

RedriveReport redrive(WireCluster& cluster, const RedriveOptions& options) {
  RedriveReport report;
  report.result = Redrive(cluster, options, report).run();
  return report;
}

}  // namespace barnabas::client
