#include "broker/tier/closing_markers.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/producers/producer_state.h"
#include "common/status.h"
#include "kafka/records/marker.h"
#include "kafka/records/stamp.h"

namespace barnabas::tier {
namespace {

constexpr size_t kMarkerBlockBytes = size_t{1} << 20;

struct Closing {
  ProducerEpoch epoch{0};
  Offset aborted_from = kNoOffset;  // -1: a commit
};

// Only ended transactions are uploaded, so one that is not listed as aborted has committed. The
// object does not say which producers have one, but a marker without a transaction does no harm.
absl::StatusOr<std::map<int64_t, Closing>> closings_of(Store& store, const std::string& key,
                                                       const proto::TierObject& object) {
  ASSIGN_OR_RETURN(const proto::TierFooter footer, read_footer(store, key, object));
  ASSIGN_OR_RETURN(const std::string snapshot, read_producers(store, key, footer));
  partition::ProducerState producers(SIZE_MAX);
  if (!snapshot.empty()) RETURN_IF_ERROR(producers.restore(snapshot, WallTime()));
  std::map<int64_t, Closing> closings;
  for (const partition::ActiveProducer& producer : producers.describe()) {
    if (producer.coordinator_epoch >= 0) closings[producer.id.value()].epoch = producer.epoch;
  }
  for (const proto::TierFooter::Aborted& aborted : footer.aborted()) {
    if (aborted.marker() >= object.end())
      closings[aborted.producer()].aborted_from = Offset{aborted.first()};
  }
  return closings;
}

}  // namespace

absl::StatusOr<std::optional<ObjectBuilder::Built>> closing_markers(Store& store,
                                                                    const Manifest& manifest) {
  if (manifest.objects().empty()) return std::nullopt;
  const proto::TierObject& last = *manifest.objects().rbegin();
  const auto closings = closings_of(store, key_of(manifest, last), last);
  // Reads of that object report the damage.
  if (absl::IsDataLoss(closings.status())) return std::nullopt;
  RETURN_IF_ERROR(closings.status());
  if (closings->empty()) return std::nullopt;

  const LeaderEpoch epoch{manifest.epochs().empty() ? -1 : manifest.epochs().rbegin()->epoch()};
  ObjectBuilder builder(kMarkerBlockBytes, /*expected_bytes=*/0);
  std::vector<storage::AbortedTransaction> aborted;
  Offset offset{last.end()};
  for (const auto& [id, closing] : *closings) {
    const bool commits = closing.aborted_from == kNoOffset;
    // With the time of the last object, so that both expire together.
    std::string batch = kafka::marker_batch(
        {ProducerId{id}, closing.epoch, commits, /*coordinator_epoch=*/0}, last.max_timestamp());
    kafka::stamp(batch.data(), offset, epoch);
    RETURN_IF_ERROR(builder.add(*kafka::BatchView::parse(batch)));
    if (!commits) aborted.push_back({ProducerId{id}, closing.aborted_from, offset, kNoOffset});
    offset = offset.next();
  }
  return std::move(builder).finish(aborted, "");
}

absl::StatusOr<bool> may_end_in_transaction(Store& store, const Manifest& manifest) {
  if (manifest.objects().empty()) return false;
  const proto::TierObject& last = *manifest.objects().rbegin();
  ASSIGN_OR_RETURN(const auto closings, closings_of(store, key_of(manifest, last), last));
  return std::ranges::any_of(closings,
                             [](const auto& one) { return one.second.aborted_from == kNoOffset; });
}

}  // namespace barnabas::tier
