// A leader replica in memory. The test decides when each append completes, and how.

#pragma once

#include <glog/logging.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/coordinator/coordinator_log.h"
#include "common/bytes.h"
#include "kafka/records/batch.h"
#include "kafka/records/marker.h"

namespace barnabas::coordinator {

class ManualReplica final : public CoordinatorLog {
 public:
  explicit ManualReplica(LeaderEpoch leader_epoch) : epoch(leader_epoch) {}

  // Adds the batch to the log, uncommitted.
  void store(const Buffer& batch) {
    std::string bytes(batch.view());
    store_big_endian(bytes.data(), log_end.value());  // base offset
    const std::optional<kafka::BatchView> view = kafka::BatchStream(bytes).next();
    CHECK(view.has_value());
    const Offset base =
        std::exchange(log_end, Offset{log_end.value() + view->last_offset_delta() + 1});
    batches_.emplace(base, std::move(bytes));
  }
  // Moves the high watermark to the end of the log.
  void commit_all() {
    high_watermark_ = log_end;
    if (const auto waiter = std::exchange(waiter_, {}).lock()) waiter->wake();
  }

  std::string name() const override { return "__state-0"; }
  LogPosition position() const override { return {epoch, Offset{0}, high_watermark_, log_end}; }
  absl::StatusOr<Buffer> read(Offset from, size_t, Offset) override {
    return Buffer::own(std::string(batches_.at(from)));
  }
  bool watch(LeaderEpoch, Offset, const std::weak_ptr<partition::Waiter>& waiter) override {
    waiter_ = waiter;
    return false;
  }
  std::optional<partition::ProduceResult> append(const Append& append, Instant, Executor&,
                                                 partition::ProduceDone done) override {
    const auto* marker = std::get_if<partition::MarkerArgs>(&append.transaction);
    store(marker == nullptr ? batch_of(append)
                            : Buffer::own(kafka::marker_batch(marker->marker, 0)));
    under_way.push_back(std::move(done));
    return std::nullopt;
  }

  LeaderEpoch epoch;
  Offset log_end{0};
  std::deque<partition::ProduceDone> under_way;

 private:
  std::map<Offset, std::string> batches_;  // by base offset
  Offset high_watermark_{0};
  std::weak_ptr<partition::Waiter> waiter_;
};

}  // namespace barnabas::coordinator
