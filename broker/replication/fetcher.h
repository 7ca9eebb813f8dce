// Fetches some of the partitions that this broker follows on one leader broker.
//
// It uses one connection and one incremental fetch session (KIP-227), with exactly one fetch
// outstanding (S16). The leader parks that fetch until there is new data. A request lists only the
// changed partitions, unless the leader keeps no session (id 0).
//
//   response -> each partition appends or truncates -> the next request at once
//
// If a response holds just one small batch, its producer is probably waiting. The next request is
// then held until the batch is on disk and reports that, which saves a durable report (reporter.h).
//
// A partition that the leader cannot serve leaves the session for a backoff, and requests are not
// parked past the end of that backoff. A newly assigned partition must not wait for a parked
// request, so the fetcher replaces the connection.
//
// The cost grows with the active partitions, not with all partitions. Each request examines only
// those that were in the last response, were flushed or have changed (see to_examine_), and
// periodically a few others.
//
// Lives on one loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "broker/peer/request_link.h"
#include "broker/replication/follower.h"
#include "broker/replication/lost_leaders.h"
#include "broker/replication/rate_limit.h"
#include "common/backoff.h"
#include "common/timer.h"
#include "common/uuid.h"
#include "kafka/messages/fetch.h"

namespace barnabas::replication {

// Bulk copies have fetchers of their own, so that they do not delay in-sync replicas. Only the
// live lane uses fetch sessions.
enum class Lane { kLive, kCopy, kThrottled };

struct FetcherOptions {
  BrokerId self;
  Uuid directory;
  Duration wait{std::chrono::milliseconds(500)};  // replica.fetch.wait.max.ms
  size_t partition_bytes = size_t{1} << 20;       // replica.fetch.max.bytes
  size_t response_bytes = size_t{10} << 20;       // replica.fetch.response.max.bytes
  LostLeaders* lost_leaders = nullptr;            // notified when a leader is lost; may be null
  size_t quiet_rechecks = kQuietRechecks;
  Lane lane = Lane::kLive;
  std::shared_ptr<RateLimit> limit = nullptr;  // set for Lane::kThrottled only
  uint8_t number = 0;  // among the fetchers of this directory, leader and lane
};

class Fetcher final : private peer::RequestLinkEvents {
 public:
  // The backoff after an error doubles from the first value to the last.
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(5);
  static constexpr Duration kLastBackoff = std::chrono::seconds(1);
  // The longest that a request is held for the flush that it will report. Records that reach the
  // leader meanwhile would wait for that flush anyway: a disk runs one flush round at a time.
  static constexpr Duration kMaxFlushHold = std::chrono::milliseconds(10);
  // No request is held for this long after records arrive for a partition in `replicated` mode. Its
  // producers wait for the next fetch, not for the disk.
  static constexpr Duration kMemoryPause = std::chrono::milliseconds(100);
  // The initial max wait while the high watermark is below the log end. A new high watermark alone
  // does not wake a parked fetch, and consumers may be reading from this follower (KIP-392).
  static constexpr Duration kFirstHighWatermarkWait = std::chrono::milliseconds(10);
  // The interval between two rechecks of a few idle partitions.
  static constexpr Duration kRecheckEvery = std::chrono::milliseconds(500);
  // How long an outstanding request may still bring data before an assignment cuts it short.
  static constexpr Duration kGrace = std::chrono::milliseconds(10);
  // A new connection needs a new session, which costs time for every partition. Assignments come in
  // bursts, so after one, a session of this size parks only for kGrace during kAssignmentBurst.
  static constexpr size_t kLargeSession = 1000;
  static constexpr Duration kAssignmentBurst = std::chrono::seconds(2);

  // Receives the partitions whose on-disk report was in an unanswered fetch, to report them again.
  using UnreportedCallback = absl::AnyInvocable<void(const std::vector<metadata::TopicPartition>&)>;

  Fetcher(FetcherOptions options, BrokerId leader, const peer::Dialer& dialer, Executor& loop,
          Random& random, UnreportedCallback unreported);

  void set_epoch(BrokerEpoch own) { own_epoch_ = own; }
  void connect(const Endpoint& leader) { link_.connect(leader); }
  void assign(const std::vector<std::shared_ptr<Follower>>& followers);
  void unassign(const std::vector<metadata::TopicPartition>& ids);
  // These partitions were flushed: a paused one may resume, and a held request is sent.
  void flushed(const std::vector<metadata::TopicPartition>& ids);
  // Whether the outstanding fetch already carries this report.
  bool carries_report(const metadata::TopicPartition& id, const DurableReport& report) const;

 private:
  struct Entry {
    std::shared_ptr<Follower> follower;
    Instant not_before;
    Backoff backoff{kFirstBackoff, kLastBackoff};
    // The position in the leader's fetch session, or in the outstanding full request.
    std::optional<FetchPosition> sent;
  };
  using Entries = std::map<metadata::TopicPartition, Entry>;
  // The input for the next request, which add_to_request() collects from the partitions.
  struct RequestDraft {
    Instant now;
    Duration wait{};
    std::optional<Instant> next;  // the earliest retry of a partition that is left out
    std::map<Uuid, std::vector<kafka::FetchRequest::FetchPartition>> changed;
  };

  void link_ready() override;
  void link_lost() override;
  void link_closed_by_peer() override;

  void add_to_request(const metadata::TopicPartition& id, Entry& entry, RequestDraft& draft);
  void set_sent(Entry& entry, std::optional<FetchPosition> position);
  void remove(Entries::iterator entry);
  void recheck_some();
  // Call between two requests. False: the fetch session must start over.
  bool check_invariants() const;
  void poll();
  void poll_at(Instant when);
  void reset_session();
  void interrupt_parked_fetch();
  void answered(absl::Status status, const kafka::FetchResponse& response);
  absl::Status read_response(const kafka::FetchResponse& response);
  void deliver_to_follower(const metadata::TopicPartition& id, const FetchedData& data);
  void back_off(Entry& entry);
  size_t response_bytes() const;

  const FetcherOptions options_;
  const BrokerId leader_;
  Executor& loop_;
  UnreportedCallback on_unreported_;
  peer::RequestLink link_;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  Entries entries_;
  size_t asked_ = 0;  // the number of entries with `sent`
  // Partitions to examine for the next request: changed, paused, or behind in the high watermark.
  std::set<metadata::TopicPartition> to_examine_;
  Instant recheck_at_;
  metadata::TopicPartition rechecked_;                // the last partition that was rechecked
  std::vector<metadata::TopicPartition> in_request_;  // listed in the outstanding request
  std::vector<metadata::TopicPartition> forgotten_;   // to remove from the fetch session
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  Instant sent_at_;
  Duration asked_wait_{};
  // The whole request failed or was throttled: no request is sent before this time.
  Instant refused_until_;
  Backoff refused_backoff_{kFirstBackoff, kLastBackoff};
  bool quiet_ = false;  // the last response was empty
  // The partitions in the last response that had records, and that had just one small batch.
  int partitions_with_records_ = 0;
  int partitions_with_one_batch_ = 0;
  bool leader_accepts_on_disk_ = false;  // the leader accepts on-disk reports in a fetch
  Instant may_hold_from_;                // no request is held for a flush before this time
  // Doubles with each empty response.
  Backoff high_watermark_wait_{kFirstHighWatermarkWait, options_.wait};
  Timer timer_{loop_};
  Instant timer_at_;
  bool unasked_ = false;  // a partition was assigned after the outstanding request was sent
  Instant burst_until_;
  Timer interrupt_timer_{loop_};
};

}  // namespace barnabas::replication
