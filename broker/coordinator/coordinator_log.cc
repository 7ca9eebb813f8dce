#include "broker/coordinator/coordinator_log.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "kafka/records/builder.h"

namespace barnabas::coordinator {
namespace {

class ReplicaLog final : public CoordinatorLog {
 public:
  explicit ReplicaLog(std::shared_ptr<partition::Partition> replica)
      : replica_(std::move(replica)) {}

  std::string name() const override {
    return absl::StrCat(replica_->topic(), "-", replica_->id().index.value());
  }

  LogPosition position() const override {
    const partition::PartitionView view = replica_->view();
    return {view.leading ? view.leader_epoch : kNoLeaderEpoch, view.local_start,
            view.high_watermark, view.log_end};
  }

  absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below) override {
    return replica_->read_log(from, max_bytes, below);
  }

  bool watch(LeaderEpoch epoch, Offset end,
             const std::weak_ptr<partition::Waiter>& waiter) override {
    partition::FetchArgs args;
    args.offset = advance(end, int64_t{-1});
    args.leader_epoch = epoch;
    return replica_->watch(args, waiter);
  }

  std::optional<partition::ProduceResult> append(const Append& append, Instant deadline,
                                                 Executor& loop,
                                                 partition::ProduceDone done) override {
    if (const auto* marker = std::get_if<partition::MarkerArgs>(&append.transaction)) {
      return replica_->append_marker(*marker, deadline, loop, std::move(done));
    }
    if (const auto* guard = std::get_if<partition::TransactionGuard>(&append.transaction)) {
      return replica_->produce_transactional(batch_of(append), *guard, /*acks=*/-1, deadline, loop,
                                             std::move(done));
    }
    return replica_->produce(batch_of(append), /*acks=*/-1, deadline, loop, std::move(done));
  }

 private:
  const std::shared_ptr<partition::Partition> replica_;
};

}  // namespace

Buffer batch_of(const Append& append) {
  kafka::BatchOptions options;
  if (const auto* guard = std::get_if<partition::TransactionGuard>(&append.transaction)) {
    options.transactional = true;
    options.producer_id = guard->producer;
    options.producer_epoch = guard->epoch;
    options.base_sequence = 0;
  }
  kafka::BatchBuilder builder(options);
  const int64_t at = append.at.time_since_epoch().count();
  for (const LogRecord& record : append.records) {
    builder.append(
        at, record.key,
        record.value.has_value() ? std::optional<std::string_view>(*record.value) : std::nullopt);
  }
  return Buffer::own(builder.finish());
}

std::shared_ptr<CoordinatorLog> coordinator_log_of(std::shared_ptr<partition::Partition> replica) {
  return std::make_shared<ReplicaLog>(std::move(replica));
}

}  // namespace barnabas::coordinator
