// The follower's side of replication: appends the leader's records, truncates where the logs
// diverge, and tracks which durable offset the leader has acknowledged.
//
// follower_plan.h decides when to truncate the log, and when to restart it.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/partition/core/follower_plan.h"
#include "broker/partition/replica/flush_progress.h"
#include "broker/partition/replica/log_start_mover.h"
#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/recovery_point.h"
#include "broker/partition/replica/replica.h"
#include "broker/partition/shell/kept_tail.h"
#include "broker/partition/shell/move_pace.h"
#include "broker/replication/follower.h"

namespace barnabas::partition {

using replication::AfterFetch;
using replication::FetchedData;
using replication::FetchPosition;
using replication::FollowerListener;

class FollowerSync {
 public:
  FollowerSync(Replica& replica, ProducerTracker& producers, FlushProgress& flush,
               RecoveryPoint& recovery_point, LogStartMover& log_start)
      : replica_(replica),
        core_(replica.core()),
        producers_(producers),
        flush_(flush),
        recovery_point_(recovery_point),
        log_start_(log_start) {}

  // As in replication::Follower.
  void set_flush_listener(std::weak_ptr<FollowerListener> news) { news_ = std::move(news); }
  std::optional<FetchPosition> fetch_position(BrokerId leader) const;
  std::optional<DurableReport> report_due(BrokerId leader) const;
  // These return nullopt and false if they ignored the response, for example as stale.
  std::optional<AfterFetch> fetched(BrokerId leader, const FetchPosition& asked,
                                    const FetchedData& data, Outcome& outcome);
  bool report_answered(BrokerId leader, const DurableReport& sent,
                       const DurableReportAnswer& answer, Outcome& outcome);

  // Fences the replica instead if that would drop committed records.
  absl::Status truncate(Offset to, Outcome& outcome);
  // The same without that check. It and restart_log_at() also carry out a LeaderPlan.
  absl::Status cut(Offset to, Outcome& outcome);
  absl::Status restart_log_at(Offset at, Outcome& outcome);
  // Makes a report due if compaction has advanced.
  void tick(Outcome& outcome) const;
  // According to the leader, every replica has compacted its log up to this offset.
  Offset all_compacted_to() const { return all_compacted_to_; }
  // After every step: handles a role change, and puts the listener into `outcome` if it has news.
  void after_step(Outcome& outcome);

 private:
  storage::Log& log() const { return replica_.log(); }
  bool follows(BrokerId leader) const;
  bool has_compaction_news() const;
  bool may_be_elected() const;
  bool yields_to_producers() const;
  FollowerFacts facts() const;
  // nullopt: the records from `from` on may be dropped now (S31).
  std::optional<AfterFetch> keep_tail(Offset from, Outcome& outcome);
  absl::Status check_truncation(Offset to, Outcome& outcome);
  Offset agreement_end(const storage::EpochEnd& leader_end) const;
  AfterFetch truncate_in_steps(Offset to, Offset leader_start, Outcome& outcome);
  bool reserve_disk_space(std::string_view records);
  AfterFetch append_fetched(const FetchPosition& asked, const FetchedData& data, Outcome& outcome);
  AfterFetch restart(Offset leader_start, const char* why, Outcome& outcome);
  absl::Status begin_with(std::string_view records, Outcome& outcome);

  Replica& replica_;
  PartitionCore& core_;
  ProducerTracker& producers_;
  FlushProgress& flush_;
  RecoveryPoint& recovery_point_;
  LogStartMover& log_start_;
  KeptTail kept_tail_{replica_};
  MovePace pace_;

  // The last report that the leader of this epoch has acknowledged.
  std::optional<DurableReport> reported_;
  Offset reported_compacted_to_{0};
  Offset all_compacted_to_{0};
  std::weak_ptr<FollowerListener> news_;

  std::optional<PartitionEpoch> seen_epoch_;
  std::optional<Lineage> restarted_in_;  // when the log was last discarded
  // As in FollowerFacts.
  bool compaction_in_doubt_ = false;
  bool maybe_added_again_ = false;
  bool restart_is_due_ = false;
  bool has_cut_ = false;  // the last truncation has asked for a flush
};

}  // namespace barnabas::partition
