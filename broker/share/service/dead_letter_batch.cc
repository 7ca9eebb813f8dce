#include "broker/share/service/dead_letter_batch.h"

#include <glog/logging.h>

#include <optional>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "kafka/extensions/dead_letters.h"
#include "kafka/records/builder.h"
#include "kafka/records/compression.h"

namespace barnabas::share {
namespace {

// Finds the records at ascending offsets, and decompresses each batch once.
class RecordFinder {
 public:
  explicit RecordFinder(ReadLog read) : read_(read) {}

  // Null: there is no such record. Valid until the next call.
  absl::StatusOr<const kafka::RecordView*> find(int64_t offset) {
    if (offset >= batch_end_) RETURN_IF_ERROR(open_batch(offset));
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
  kafka::Codec codec_ = kafka::Codec::kNone;
  std::string plain_;
  std::optional<kafka::RecordReader> reader_;
  std::optional<kafka::RecordView> record_;
};

void append_dead_letter(kafka::BatchBuilder& builder, const DeadLetterOrigin& origin,
                        const DeadLetters& letter, int64_t offset,
                        const kafka::RecordView* original) {
  namespace names = kafka::dead_letter;
  std::vector<kafka::RecordHeaderView> headers;
  if (original != nullptr) headers = original->headers();
  // A record that was redriven, or whose producer forged them, has such headers already.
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
  builder.append(origin.timestamp_ms, original != nullptr ? original->key : std::nullopt,
                 original != nullptr ? original->value : std::nullopt, headers);
}

}  // namespace

absl::StatusOr<DeadLetterBatch> build_dead_letter_batch(const DeadLetterOrigin& origin,
                                                        std::span<const DeadLetters> letters,
                                                        ReadLog read) {
  CHECK(!letters.empty());
  const size_t context_bytes = 320 + origin.group.size() + origin.topic.size();  // at most
  RecordFinder finder(read);
  std::optional<kafka::BatchBuilder> builder;
  DeadLetterBatch out;
  bool full = false;
  for (auto letter = letters.begin(); letter != letters.end() && !full; ++letter) {
    int64_t offset = letter->first;
    for (; offset < letter->end; ++offset) {
      absl::StatusOr<const kafka::RecordView*> record = nullptr;
      if (origin.copy) record = finder.find(offset);
      if (builder.has_value()) {
        // The next batch begins with this record, and reports its error.
        full = !record.ok() ||
               builder->size() + context_bytes + (*record != nullptr ? (*record)->size : 0) >
                   origin.max_bytes;
        if (full) break;
      } else {
        RETURN_IF_ERROR(record.status());
        // A record that fitted its topic only when compressed needs that here too.
        builder.emplace(kafka::BatchOptions{.codec = finder.codec()});
      }
      append_dead_letter(*builder, origin, *letter, offset, *record);
    }
    if (offset > letter->first) {
      out.letters.push_back({letter->first, offset, letter->delivery_count, letter->cause});
    }
  }
  out.bytes = Buffer::own(builder->finish());
  return out;
}

}  // namespace barnabas::share
