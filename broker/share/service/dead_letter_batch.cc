#include "broker/share/service/dead_letter_batch.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/partition/shell/produce_validation.h"
#include "common/probe.h"
#include "common/status.h"
#include "kafka/extensions/dead_letters.h"
#include "kafka/records/builder.h"
#include "kafka/records/compression.h"

namespace barnabas::share {
namespace {

namespace names = kafka::dead_letter;

// Before compression. The first record of a batch may exceed it.
constexpr size_t kMaxDeadLetterBatchBytes = size_t{1} << 20;

// Finds the records at ascending offsets, and decompresses each batch once.
class RecordFinder {
 public:
  explicit RecordFinder(ReadLog read) : read_(read) {}

  // Null: there is no such record. Valid until the next call.
  absl::StatusOr<const kafka::RecordView*> find(int64_t offset) {
    if (offset >= batch_end_) batch_status_ = open_batch(offset);
    RETURN_IF_ERROR(batch_status_);
    if (!reader_.has_value()) return nullptr;
    while (record_.has_value() && record_->offset.value() < offset) record_ = reader_->next();
    RETURN_IF_ERROR(reader_->status());
    return record_.has_value() && record_->offset.value() == offset ? &*record_ : nullptr;
  }
  kafka::Codec codec() const { return codec_; }

 private:
  std::optional<kafka::BatchView> next_batch(int64_t offset) {
    std::optional<kafka::BatchView> batch = batches_.next();
    while (batch.has_value() && batch->last_offset().value() < offset) batch = batches_.next();
    return batch;
  }

  absl::Status open_batch(int64_t offset) {
    reader_.reset();
    std::optional<kafka::BatchView> batch = next_batch(offset);
    if (!batch.has_value()) {
      ASSIGN_OR_RETURN(bytes_, read_(offset));
      batches_ = kafka::BatchStream(bytes_.view());
      batch = next_batch(offset);
    }
    if (!batch.has_value()) return batches_.status();
    batch_end_ = batch->next_offset().value();
    if (batch->control() || batch->record_count() <= 0) return absl::OkStatus();
    codec_ = batch->codec();
    if (batch->compressed()) {
      ASSIGN_OR_RETURN(plain_, kafka::decompress(codec_, batch->payload()));
    }
    reader_.emplace(*batch, batch->compressed() ? std::string_view(plain_) : batch->payload());
    record_ = reader_->next();
    return absl::OkStatus();
  }

  const ReadLog read_;
  Buffer bytes_;
  kafka::BatchStream batches_{std::string_view()};
  int64_t batch_end_ = 0;
  absl::Status batch_status_;
  kafka::Codec codec_ = kafka::Codec::kNone;
  std::string plain_;
  std::optional<kafka::RecordReader> reader_;
  std::optional<kafka::RecordView> record_;
};

bool lacks_key(std::optional<std::string_view> key) {
  INJECTED_BUG("share: a dead letter for a compacted topic has no key", return false);
  return !key.has_value();
}

// `omitted`: why there is no `original`, although the group asks for copies.
void append_dead_letter(kafka::BatchBuilder& builder, const DeadLetterOrigin& origin,
                        const DeadLetters& letter, int64_t offset,
                        const kafka::RecordView* original, std::string_view timestamp,
                        std::string_view omitted) {
  std::vector<kafka::RecordHeaderView> headers;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  if (original != nullptr) {
    headers = original->headers();
    key = original->key;
    value = original->value;
  }
  // Drop existing dead letter headers, which come from a redrive or a forging producer.
  std::erase_if(headers,
                [](const auto& header) { return header.key.starts_with(names::kHeaderPrefix); });
  const std::string partition = std::to_string(origin.partition);
  const std::string offset_text = std::to_string(offset);
  const std::string count = std::to_string(letter.delivery_count);
  headers.push_back({names::kTopicHeader, origin.topic});
  headers.push_back({names::kPartitionHeader, partition});
  headers.push_back({names::kOffsetHeader, offset_text});
  headers.push_back({names::kGroupHeader, origin.group});
  headers.push_back({names::kDeliveryCountHeader, count});
  headers.push_back({names::kMessageHeader,
                     letter.cause == Cause::kRejected ? names::kRejected : names::kExhausted});
  if (!timestamp.empty()) headers.push_back({names::kTimestampHeader, timestamp});
  if (!omitted.empty()) headers.push_back({names::kOmittedHeader, omitted});
  std::string generated_key;
  const bool compacted = std::ranges::any_of(origin.targets, &metadata::TopicSettings::compacted);
  if (compacted && lacks_key(key)) {
    generated_key =
        absl::StrCat(origin.group, ":", origin.topic_id.text(), ":", partition, ":", offset_text);
    headers.push_back({names::kGeneratedHeader,
                       value.has_value() ? names::kGeneratedKey : names::kGeneratedKeyAndValue});
    key = generated_key;
  } else if (compacted && !value.has_value()) {
    headers.push_back({names::kGeneratedHeader, names::kGeneratedValue});
  }
  if (compacted) value = value.value_or("");
  builder.append(origin.timestamp_ms, key, value, headers);
}

struct Draft {
  DeadLetterBatch batch;
  int32_t records = 0;
};

bool is_gap(const absl::StatusOr<const kafka::RecordView*>& found) {
  INJECTED_BUG("share: a gap gets a dead letter", return false);
  return found.ok() && *found == nullptr;
}

bool can_omit_original(const DeadLetterOrigin& origin) {
  INJECTED_BUG("share: a dead letter that cannot fit is retried", return false);
  return origin.copy;
}

// With `omit`, no record is copied, for that reason.
absl::StatusOr<Draft> draft_batch(const DeadLetterOrigin& origin,
                                  std::span<const DeadLetters> letters, ReadLog read,
                                  int32_t max_records, std::string_view omit,
                                  bool with_timestamps) {
  size_t max_bytes = kMaxDeadLetterBatchBytes;
  for (const metadata::TopicSettings& target : origin.targets) {
    max_bytes = std::min(max_bytes, static_cast<size_t>(target.max_message_bytes));
  }
  const size_t context_bytes = 496 + 2 * origin.group.size() + origin.topic.size();  // at most
  RecordFinder finder(read);
  std::optional<kafka::BatchBuilder> builder;
  Draft out;
  bool full = false;
  for (auto letter = letters.begin(); letter != letters.end() && !full; ++letter) {
    int64_t offset = letter->first;
    for (; offset < letter->end; ++offset) {
      const absl::StatusOr<const kafka::RecordView*> found = finder.find(offset);
      const bool later = absl::IsUnavailable(found.status());
      if (later && offset == letters.front().first) return found.status();
      if (is_gap(found)) {
        ++out.batch.gaps;
        continue;
      }
      std::string_view omitted = omit;
      if (origin.copy && !found.ok()) {
        omitted = absl::IsOutOfRange(found.status()) ? names::kDeleted : names::kUnreadable;
      }
      const kafka::RecordView* const original = origin.copy && omitted.empty() ? *found : nullptr;
      const size_t size = context_bytes + (original != nullptr ? original->size : 0);
      full = later || out.records == max_records ||
             (builder.has_value() && builder->size() + size > max_bytes);
      if (full) break;
      if (!builder.has_value()) {
        // A record that fitted its topic only when compressed needs that here too.
        builder.emplace(kafka::BatchOptions{.codec = original != nullptr ? finder.codec()
                                                                         : kafka::Codec::kNone});
      }
      const bool is_read = found.ok() && *found != nullptr;
      const std::string timestamp =
          with_timestamps && is_read ? std::to_string((*found)->timestamp) : "";
      append_dead_letter(*builder, origin, *letter, offset, original, timestamp, omitted);
      ++out.records;
    }
    if (offset > letter->first) {
      out.batch.letters.push_back({letter->first, offset, letter->delivery_count, letter->cause});
    }
  }
  if (builder.has_value()) out.batch.bytes = Buffer::own(builder->finish());
  return out;
}

// The response that the batch would get because of its content.
std::optional<partition::ProduceResult> find_refusal(const DeadLetterOrigin& origin,
                                                     const Buffer& batch) {
  const WallTime now{std::chrono::milliseconds(origin.timestamp_ms)};
  for (const metadata::TopicSettings& target : origin.targets) {
    partition::CheckedBatch checked;
    if (auto refusal = partition::validate_produce(batch.view(), target, now, checked)) {
      return refusal;
    }
  }
  return std::nullopt;
}

// Leaves out the copy, then the reason for that, and then the timestamp, until the targets accept.
absl::StatusOr<DeadLetterBatch> fit_batch(const DeadLetterOrigin& origin,
                                          std::span<const DeadLetters> letters, ReadLog read,
                                          bool with_timestamps) {
  using kafka::ErrorCode;
  CHECK(!letters.empty());
  int32_t max_records = INT32_MAX;
  std::string_view omit;
  while (true) {
    ASSIGN_OR_RETURN(Draft draft,
                     draft_batch(origin, letters, read, max_records, omit, with_timestamps));
    const auto refusal =
        draft.records == 0 ? std::nullopt : find_refusal(origin, draft.batch.bytes);
    if (!refusal.has_value()) return std::move(draft.batch);
    max_records = std::max(1, draft.records / 2);
    if (draft.records > 1) continue;
    if (!origin.copy && with_timestamps) return fit_batch(origin, draft.batch.letters, read, false);
    if (!can_omit_original(origin)) {
      return absl::FailedPreconditionError(
          absl::StrCat(std::string(kafka::error_name(refusal->error)), ": ", refusal->message));
    }
    if (!omit.empty()) {
      DeadLetterOrigin bare = origin;
      bare.copy = false;
      return fit_batch(bare, draft.batch.letters, read, with_timestamps);
    }
    const bool too_large = refusal->error == ErrorCode::kMessageTooLarge ||
                           refusal->error == ErrorCode::kRecordListTooLarge;
    omit = too_large ? names::kTooLarge : names::kInvalid;
  }
}

}  // namespace

absl::StatusOr<DeadLetterBatch> build_dead_letter_batch(const DeadLetterOrigin& origin,
                                                        std::span<const DeadLetters> letters,
                                                        ReadLog read) {
  return fit_batch(origin, letters, read, /*with_timestamps=*/true);
}

}  // namespace barnabas::share
