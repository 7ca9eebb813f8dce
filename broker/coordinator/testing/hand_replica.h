// A leader replica in memory. The test decides when each append completes, and how.

#pragma once

#include <glog/logging.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/partition/replica/partition.h"
#include "common/bytes.h"
#include "kafka/records/batch.h"

namespace barnabas::coordinator {

class ManualReplica final : public partition::Partition {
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

  std::optional<partition::ProduceAnswer> produce(const Buffer& batch, int16_t, Instant, Executor&,
                                                  partition::ProduceDone done) override {
    store(batch);
    under_way.push_back(std::move(done));
    return std::nullopt;
  }
  absl::StatusOr<Buffer> read_log(Offset from, size_t, Offset) override {
    return Buffer::own(std::string(batches_.at(from)));
  }
  bool watch(const partition::FetchArgs&, const std::weak_ptr<partition::Waiter>& waiter) override {
    waiter_ = waiter;
    return false;
  }
  partition::PartitionView view() const override {
    partition::PartitionView view;
    view.leading = true;
    view.leader_epoch = epoch;
    view.log_start = Offset{0};
    view.high_watermark = high_watermark_;
    view.log_end = log_end;
    return view;
  }
  const metadata::TopicPartition& id() const override { return id_; }
  const std::string& topic() const override { return topic_; }

  // Stubs: the coordinator does not call these.
  std::optional<storage::FlushWork> begin_flush(size_t) override { return std::nullopt; }
  void flushed(const storage::FlushTicket&, const absl::Status&) override {}
  void update(const metadata::PartitionImage&, BrokerEpoch,
              const std::map<BrokerId, BrokerEpoch>&) override {}
  void update_settings(const metadata::TopicSettings&) override {}
  void tick() override {}
  void proposal_answered(const partition::InSyncProposal&,
                         std::optional<kafka::ErrorCode>) override {}
  partition::FetchAnswer fetch(const partition::FetchArgs&) override { return {}; }
  partition::ListOffsetsAnswer list_offsets(const partition::ListOffsetsArgs&) override {
    return {};
  }
  std::optional<partition::DeleteRecordsAnswer> delete_records(
      Offset, Instant, Executor&, partition::DeleteRecordsDone) override {
    return partition::DeleteRecordsAnswer{};
  }
  partition::EpochEndAnswer epoch_end(LeaderEpoch, LeaderEpoch) override { return {}; }
  partition::DurableReportAnswer report(const partition::ReplicaIdentity&,
                                        const partition::DurableReport&) override {
    return {};
  }
  absl::Status close() override { return absl::OkStatus(); }
  void abandon() override {}

  LeaderEpoch epoch;
  Offset log_end{0};
  std::deque<partition::ProduceDone> under_way;

 private:
  const metadata::TopicPartition id_;
  const std::string topic_ = "__state";
  std::map<Offset, std::string> batches_;  // by base offset
  Offset high_watermark_{0};
  std::weak_ptr<partition::Waiter> waiter_;
};

}  // namespace barnabas::coordinator
