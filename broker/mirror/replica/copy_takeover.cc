#include "broker/mirror/replica/copy_takeover.h"

#include <memory>
#include <string>
#include <utility>

#include "broker/mirror/replica/reversal.h"
#include "common/probe.h"
#include "kafka/records/marker.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::mirror {
namespace {

// Aborts the copied transactions at once. The copied producers must be forgotten too. Without an
// abort that takes an offset, so it waits for the first write.
class CopyTakeover final : public partition::Takeover {
 public:
  CopyTakeover(const partition::Replica& replica, partition::ProducerTracker& producers,
               partition::LeaderAppender& appender)
      : replica_(replica), core_(replica.core()), producers_(producers), appender_(appender) {}

  bool is_pending() const override {
    return !core_.state().is_mirrored() && core_.leading() &&
           copy_ended_in_ != core_.leader_epoch();
  }
  std::optional<partition::ProduceResult> complete(bool for_write,
                                                   partition::Outcome& outcome) override;
  std::optional<partition::ProduceResult> intercept(
      const partition::MarkerArgs& marker) const override;

 private:
  static partition::ProduceResult refused(kafka::ErrorCode error, std::string message) {
    partition::ProduceResult answer;
    answer.error = error;
    answer.message = std::move(message);
    return answer;
  }
  const storage::Log& log() const { return replica_.log(); }
  bool is_copied(Offset offset) const;

  const partition::Replica& replica_;
  const partition::PartitionCore& core_;
  partition::ProducerTracker& producers_;
  partition::LeaderAppender& appender_;
  LeaderEpoch copy_ended_in_ = kNoLeaderEpoch;
};

// By epoch where the log still shows it, because an unclean election can move the end of the copy.
bool CopyTakeover::is_copied(Offset offset) const {
  const metadata::MirrorState& mirror = *core_.state().mirror;
  const LeaderEpoch epoch = log().epoch_before(offset.next());
  // After a reversal's conflict, the log still has only this cluster's producers.
  if (mirror.synced_ms < 0 && mirror.kept_end != kNoOffset && epoch < mirror.first_epoch)
    return false;
  if (epoch != kNoLeaderEpoch) return epoch < mirror.promoted_epoch;
  return mirror.copied_end == kNoOffset || offset < mirror.copied_end;
}

bool has_transactions_to_abort(const partition::ProducerState& state) {
  INJECTED_BUG("mirror: leaves copied transactions open", return false);
  return state.transactions().open_count() > 0;
}

std::optional<partition::ProduceResult> CopyTakeover::complete(bool for_write,
                                                               partition::Outcome& outcome) {
  if (replica_.is_out_of_service() || producers_.lacks_batches_below() != kNoOffset) {
    return std::nullopt;
  }
  if (const absl::Status known = producers_.ensure_rebuilt(); !known.ok()) {
    return refused(kafka::ErrorCode::kKafkaStorageError, std::string(known.message()));
  }
  std::string markers;
  const auto add_marker = [&](ProducerId producer, ProducerEpoch epoch) {
    markers += kafka::marker_batch({producer, epoch, /*commit=*/false, kafka::kEndOfCopy},
                                   replica_.clock().wall().time_since_epoch().count());
  };
  if (has_transactions_to_abort(producers_.state())) {
    for (const partition::ActiveProducer& producer : producers_.state().describe()) {
      if (producer.transaction_start != kNoOffset && is_copied(producer.transaction_start)) {
        add_marker(producer.id, producer.epoch);
      }
    }
  }
  // The first batch after the copy is always such a marker, so any local batch proves one.
  // The registry needs one even after an empty copy, for the gap in its ids (S114).
  const bool is_schemas = replica_.context().topic == metadata::kSchemasTopic;
  if (markers.empty() &&
      (log().end() > Offset{0} ? is_copied(advance(log().end(), int64_t{-1})) : is_schemas)) {
    // The registry appends only at the offset that it expects (S50).
    if (!for_write && !is_schemas) return std::nullopt;
    add_marker(ProducerId{INT64_MAX}, ProducerEpoch{0});
  }
  if (!markers.empty()) {
    Offset end;
    partition::ProduceResult answer = appender_.write(markers, end, outcome);
    if (answer.error != kafka::ErrorCode::kNone) return answer;
  }
  copy_ended_in_ = core_.leader_epoch();
  return std::nullopt;
}

std::optional<partition::ProduceResult> CopyTakeover::intercept(
    const partition::MarkerArgs& marker) const {
  if (!core_.leading() || !core_.state().is_mirrored() || !marker.stamp.known())
    return std::nullopt;
  const metadata::MirrorState& mirror = *core_.state().mirror;
  if (mirror.kept_end != kNoOffset && log().end() > mirror.kept_end &&
      log().epoch_before(log().end()) < mirror.first_epoch) {
    // The transaction's records may still be here. A failover lets the marker in.
    return refused(kafka::ErrorCode::kNotEnoughReplicas, "the reversal of this log has a conflict");
  }
  return partition::ProduceResult();  // its batches were refused, or truncated by a reversal
}

}  // namespace

partition::LeaderPlan MirrorFeature::plan_leadership(const partition::LogHistory& log,
                                                     const metadata::PartitionImage& state) const {
  return state.mirror ? plan_mirrored_leadership(log, *state.mirror) : partition::LeaderPlan();
}

void MirrorFeature::state_changed(partition::LockedReplica& parts, partition::Outcome&) {
  const bool was_copied = static_cast<bool>(parts.replica.core().state().mirror);
  if (was_copied == parts.appender.has_takeover()) return;
  parts.appender.set_takeover(
      was_copied ? std::make_unique<CopyTakeover>(parts.replica, parts.producers, parts.appender)
                 : nullptr);
}

}  // namespace barnabas::mirror
