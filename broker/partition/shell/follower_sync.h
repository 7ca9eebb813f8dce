// The follower's side of replication: appends the leader's records, truncates where the logs
// diverge, and tracks which durable offset the leader has acknowledged.
//
// Where truncation cannot make the log equal to the leader's, the follower discards it and starts
// again at the leader's log start (S32, docs/internals/decisions/0045).
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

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
  // The same without that check, for the leader of a reversed mirror.
  absl::Status cut(Offset to, Outcome& outcome);
  // Discards the log. Also for a new leader whose log does not continue the tier (S44).
  absl::Status restart_log_at(Offset at, Outcome& outcome);
  // Makes a report due if compaction has advanced.
  void tick(Outcome& outcome) const;
  // According to the leader, every replica has compacted its log up to this offset.
  Offset all_compacted_to() const { return all_compacted_to_; }
  // After every step: handles a role change, and puts the listener into `outcome` if it has news.
  void settle(Outcome& outcome);

 private:
  storage::Log& log() const { return replica_.log(); }
  bool follows(BrokerId leader) const;
  bool has_compaction_news() const;
  bool may_be_elected() const;
  bool yields_to_producers() const;
  bool missed_unclean_election() const;
  bool must_discard() const;
  bool must_find_divergence() const;
  // nullopt: the records from `from` on may be dropped now (S31).
  std::optional<AfterFetch> keep_tail(Offset from, Outcome& outcome);
  absl::Status check_truncation(Offset to, Outcome& outcome);
  Offset agreement_end(const storage::EpochEnd& leader_end) const;
  AfterFetch truncate_to_agreement(const FetchedData& data, Outcome& outcome);
  bool take_room(std::string_view records);
  AfterFetch append_fetched(const FetchPosition& asked, const FetchedData& data, Outcome& outcome);
  AfterFetch out_of_range(const FetchPosition& asked, Offset leader_start, Outcome& outcome);
  AfterFetch discard(Offset leader_start, const char* why, Outcome& outcome);
  AfterFetch discard_now(Offset leader_start, const char* why, Outcome& outcome);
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
  // Until the next agreement: compaction, here or on the leader, may have removed records that the
  // other log needs. The leader epochs do not show that.
  bool compaction_in_doubt_ = false;
  // Until the next agreement: a move may have removed this replica and added it again.
  bool maybe_added_again_ = false;
  // The log is discarded as soon as the leader has said which records it lacks.
  bool discard_pending_ = false;
};

}  // namespace barnabas::partition
