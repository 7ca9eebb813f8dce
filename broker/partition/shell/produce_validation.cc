#include "broker/partition/shell/produce_validation.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/partition/shell/recompress.h"
#include "kafka/records/validation.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

kafka::AppendRules rules_of(const metadata::TopicSettings& settings) {
  kafka::AppendRules rules;
  rules.validation =
      settings.strict_validation ? kafka::Validation::kStrict : kafka::Validation::kRelaxed;
  rules.timestamp_type = settings.log_append_time ? kafka::TimestampType::kLogAppendTime
                                                  : kafka::TimestampType::kCreateTime;
  rules.compacted = settings.compacted;
  rules.codec = demanded_codec(settings.compression_type);
  rules.max_batch_bytes = static_cast<size_t>(std::max(settings.max_message_bytes, 0));
  if (settings.max_decompressed_bytes != metadata::kNoDecompressedLimit) {
    rules.max_record_bytes = static_cast<size_t>(settings.max_decompressed_bytes);
  }
  rules.timestamp_before_max_ms = settings.timestamp_before_max_ms;
  rules.timestamp_after_max_ms = settings.timestamp_after_max_ms;
  return rules;
}

ProduceResult refused(kafka::AppendVerdict verdict) {
  ProduceResult answer;
  answer.error = verdict.error;
  answer.message = std::move(verdict.message);
  for (kafka::RecordError& error : verdict.record_errors) {
    answer.record_errors.push_back({error.index, std::move(error.message)});
  }
  return answer;
}

// Checks the stored size: the topic's codec can make a batch larger than it was sent.
ProduceResult check_size(size_t bytes, const metadata::TopicSettings& settings) {
  const auto size = static_cast<int64_t>(bytes);
  const bool over_message = size > settings.max_message_bytes;
  ProduceResult answer;
  if (!over_message && size <= settings.segment_bytes) return answer;
  answer.error = over_message ? ErrorCode::kMessageTooLarge : ErrorCode::kRecordListTooLarge;
  answer.message =
      absl::StrCat("the record batch has ", size, " bytes as the topic stores it, with ",
                   "compression.type=", settings.compression_type, "; ",
                   over_message ? "max.message.bytes" : "segment.bytes", " allows ",
                   over_message ? settings.max_message_bytes : settings.segment_bytes);
  return answer;
}

}  // namespace

std::optional<ProduceResult> validate_produce(std::string_view records,
                                              const metadata::TopicSettings& settings, WallTime now,
                                              CheckedBatch& checked, WorkAllowance* allowance,
                                              kafka::RecordCheck* check) {
  kafka::AppendRules rules = rules_of(settings);
  rules.check = check;
  if (allowance != nullptr) rules.inflate_at_most = allowance->left();
  kafka::AppendVerdict verdict =
      kafka::validate_append(records, rules, now.time_since_epoch().count());
  if (allowance != nullptr) {
    // An allowance without a limit only counts the bytes.
    constexpr size_t kCompressionCost = 8;
    const bool is_weighted = verdict.recompress && allowance->limit != SIZE_MAX;
    const size_t work = verdict.read_bytes * (is_weighted ? kCompressionCost : 1);
    allowance->is_exceeded = verdict.inflates_further ||
                             (verdict.ok() && work > allowance->left()) ||
                             (check != nullptr && check->is_undecided());
    allowance->used += work;
    if (allowance->is_exceeded) return ProduceResult();
  }
  if (!verdict.ok()) return refused(std::move(verdict));
  if (verdict.recompress) {
    checked.rewritten = recompress(verdict, rules.codec.value_or(verdict.batch->codec()),
                                   settings.compression_level);
  } else if (verdict.restamp_timestamps) {
    checked.rewritten = kafka::stamped_copy(verdict, Offset{0}, kNoLeaderEpoch);
  }
  checked.bytes = checked.rewritten.empty() ? verdict.batch->bytes() : checked.rewritten;
  checked.log_append_time = verdict.timestamp_type == kafka::TimestampType::kLogAppendTime;
  ProduceResult size = check_size(checked.bytes.size(), settings);
  if (size.error != ErrorCode::kNone) return size;
  return std::nullopt;
}

}  // namespace barnabas::partition
