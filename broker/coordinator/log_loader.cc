#include "broker/coordinator/log_loader.h"

#include <absl/strings/str_cat.h>

#include <string>

#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/batch.h"
#include "kafka/records/compression.h"
#include "kafka/records/marker.h"
#include "kafka/records/record.h"

namespace barnabas::coordinator {

absl::StatusOr<LogLoader::Progress> LogLoader::step(size_t bytes, Sink sink) {
  const LogPosition position = log_->position();
  if (position.leading_in != epoch_) {
    reached("group: a load lost its partition");
    return Progress::kNotLeading;
  }
  if (!end_.has_value()) {
    end_ = position.end;
    next_ = position.local_start;
  }
  if (next_ >= *end_) {
    if (position.high_watermark >= *end_) return Progress::kLoaded;
    INJECTED_BUG("group: serves before its load is committed", return Progress::kLoaded);
    reached("group: a load waited for the high watermark");
    return Progress::kAwaiting;
  }

  absl::StatusOr<Buffer> read = log_->read(next_, bytes, *end_);
  if (!read.ok()) return read.status();
  RETURN_IF_ERROR(take(read->view(), sink));
  return Progress::kMore;
}

absl::Status LogLoader::take(std::string_view batches, Sink sink) {
  kafka::BatchStream stream(batches);
  const Offset before = next_;
  while (std::optional<kafka::BatchView> batch = stream.next()) {
    next_ = Offset{batch->base_offset().value() + batch->last_offset_delta() + 1};
    bytes_ += batch->bytes().size();
    if (batch->control()) {
      const std::optional<kafka::TransactionMarker> marker = kafka::read_marker(*batch);
      if (marker.has_value()) sink.marker(marker->producer, marker->commit);
      continue;
    }
    const ProducerId transaction = batch->transactional() ? batch->producer_id() : kNoProducerId;
    std::string decompressed;
    std::string_view records = batch->payload();
    if (batch->compressed()) {
      absl::StatusOr<std::string> plain = kafka::decompress(batch->codec(), records);
      if (!plain.ok()) return annotate(plain.status(), absl::StrCat("batch at ", before.value()));
      decompressed = *std::move(plain);
      records = decompressed;
    }
    kafka::RecordReader reader(*batch, records);
    while (std::optional<kafka::RecordView> record = reader.next()) {
      ++records_;
      if (record->key.has_value()) sink.record(transaction, *record->key, record->value);
    }
    RETURN_IF_ERROR(reader.status());
  }
  RETURN_IF_ERROR(stream.status());
  // Treat an empty read below the end offset as the end. Otherwise loading would never finish.
  if (next_ == before) next_ = *end_;
  return absl::OkStatus();
}

bool LogLoader::watch(const std::weak_ptr<partition::Waiter>& waiter) const {
  return log_->watch(epoch_, *end_, waiter);
}

}  // namespace barnabas::coordinator
