#include "broker/registry/log/replayer.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/status.h"
#include "kafka/records/compression.h"
#include "kafka/records/marker.h"
#include "kafka/records/record.h"

namespace barnabas::registry {

void Replayer::start_again(bool is_loss) {
  if (is_loss) lost_.suspect(served_.here());
  loading_ = Store();
  position_ = {position_.load + 1, Offset{0}};
  last_epoch_ = kNoLeaderEpoch;
  unreadable_.clear();
}

absl::Status Replayer::take(std::string_view batches,
                            absl::FunctionRef<void(const kafka::BatchView&)> seen) {
  kafka::BatchStream stream(batches);
  while (const std::optional<kafka::BatchView> batch = stream.next()) {
    if (batch->next_offset() <= position_.next) continue;
    if (absl::Status status = replay(*batch); !status.ok()) {
      return annotate(status, absl::StrCat("the batch at offset ", batch->base_offset().value()));
    }
    position_.next = batch->next_offset();
    last_epoch_ = batch->leader_epoch();
    seen(*batch);
  }
  return stream.status();
}

absl::Status Replayer::replay(const kafka::BatchView& batch) {
  if (!batch.crc_matches()) return absl::DataLossError("the checksum is wrong");
  if (batch.control()) {
    if (const auto marker = kafka::read_marker(batch); marker && marker->ends_copy()) {
      is_loading() ? loading_->end_copy(batch.max_timestamp())
                   : served_.end_copy(batch.max_timestamp());
    }
    return absl::OkStatus();
  }
  std::string inflated;
  if (batch.compressed()) {
    ASSIGN_OR_RETURN(inflated, kafka::decompress(batch.codec(), batch.payload()));
  }
  kafka::RecordReader reader(batch, batch.compressed() ? inflated : batch.payload());
  while (const std::optional<kafka::RecordView> record = reader.next()) {
    if (record->offset < position_.next) continue;
    const std::string_view key = record->key.value_or("");
    if (has_original_offsets_ && record->value && has_lost_a_race(key, record->offset.value())) {
      continue;
    }
    const absl::Status status =
        is_loading() ? loading_->replay(key, record->value) : served_.replay(key, record->value);
    if (status.ok() || !unreadable_.empty()) continue;
    unreadable_ = absl::StrCat("the record at offset ", record->offset.value(),
                               " of _schemas is unreadable: ", status.message());
  }
  return reader.status();
}

void Replayer::reached_end(Offset end) {
  // Compaction may have emptied the last batches, whose epoch is then unknown.
  if (end > position_.next) last_epoch_ = kNoLeaderEpoch;
  position_.next = std::max(position_.next, end);
  if (loading_.has_value()) {
    served_.replace(*std::exchange(loading_, std::nullopt));
    ++position_.load;
  }
  if (std::exchange(checked_for_lost_, position_) != position_) lost_.check(served_.here());
}

}  // namespace barnabas::registry
