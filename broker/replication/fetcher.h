// Copies from one leader broker everything that this broker follows there.
//
// One connection, one incremental fetch session (KIP-227), exactly one fetch outstanding (S16),
// parked by the leader until there is something new. What the request does not repeat has not
// changed; where the leader keeps no session (id 0) each request repeats everything.
//
//   answer -> each partition appends or truncates -> the next request at once
//
// But where a record came alone, the next request waits for it to be on disk, and says so: whoever
// wrote it waits for just that, and the reporter (reporter.h) need not speak.
//
// A partition that the leader cannot serve now leaves the session for a while; the request that is
// parked meanwhile waits no longer than that. A partition that is newly assigned must not wait for
// a parked request: the connection is replaced.
//
// What it costs follows the partitions in which something happens, not those that there are: only
// what came with an answer, was flushed, or is not settled is looked at for the next request, and
// a few of the others now and then.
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
#include "common/uuid.h"
#include "kafka/messages/fetch.h"

namespace barnabas::replication {

// Bulk copies have fetchers of their own, so that they do not delay in-sync replicas. A leader
// keeps one fetch session per broker, which the live lane uses.
enum class Lane { kLive, kCopy, kThrottled };

struct FetcherOptions {
  BrokerId self;
  Uuid directory;
  Duration wait{std::chrono::milliseconds(500)};  // replica.fetch.wait.max.ms
  size_t partition_bytes = size_t{1} << 20;       // replica.fetch.max.bytes
  size_t response_bytes = size_t{10} << 20;       // replica.fetch.response.max.bytes
  LostLeaders* lost_leaders = nullptr;            // told when a leader is lost; none: nobody asks
  size_t quiet_rechecks = kQuietRechecks;
  Lane lane = Lane::kLive;
  std::shared_ptr<RateLimit> limit = nullptr;  // set for Lane::kThrottled only
};

class Fetcher final : private peer::RequestLinkEvents {
 public:
  // After a refusal; doubles up to the last one.
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(5);
  static constexpr Duration kLastBackoff = std::chrono::seconds(1);
  // How long a request is held for a flush that it is to report. What the leader gets
  // meanwhile would wait for that flush in any case: a disk has one round at a time.
  static constexpr Duration kFlushPatience = std::chrono::milliseconds(10);
  // None is held for so long after a record where memory is enough: who writes there waits for the
  // next request, and for no disk.
  static constexpr Duration kMemoryPause = std::chrono::milliseconds(100);
  // How long a request is parked at first while the high watermark is below the log's end: it is
  // told when something else is, and consumers may be reading here (KIP-392).
  static constexpr Duration kFirstNewsWait = std::chrono::milliseconds(10);
  // Between two looks at some of the settled partitions.
  static constexpr Duration kRecheckEvery = std::chrono::milliseconds(500);
  // How long an outstanding request may still bring data before an assignment cuts it short.
  static constexpr Duration kGrace = std::chrono::milliseconds(10);
  // A new connection needs a new session, which costs time for every partition. Assignments come in
  // bursts, so after one, a session of this size parks only for kGrace during kAssignmentBurst.
  static constexpr size_t kLargeSession = 1000;
  static constexpr Duration kAssignmentBurst = std::chrono::seconds(2);

  // What a request said of this disk, and was not answered: somebody else has to.
  using Untold = absl::AnyInvocable<void(const std::vector<metadata::TopicPartition>&)>;

  Fetcher(FetcherOptions options, BrokerId leader, const peer::Dialer& dialer, Executor& loop,
          Random& random, Untold untold);
  ~Fetcher();

  void set_epoch(BrokerEpoch own) { own_epoch_ = own; }
  void connect(const Endpoint& leader) { link_.connect(leader); }
  void assign(const std::vector<std::shared_ptr<Follower>>& followers);
  void unassign(const std::vector<metadata::TopicPartition>& ids);
  // More has become durable: a paused partition may be able to go on, and a held request goes out.
  void flushed(const std::vector<metadata::TopicPartition>& ids);
  // Does the outstanding request say this already?
  bool tells(const metadata::TopicPartition& id, const DurableReport& report) const;

 private:
  struct Entry {
    std::shared_ptr<Follower> follower;
    Instant not_before;
    Duration backoff = kFirstBackoff;
    // As it stands in the leader's session, or as sent in the outstanding full request.
    std::optional<FetchPosition> sent;
  };
  using Entries = std::map<metadata::TopicPartition, Entry>;
  // What a look at the partitions has found for the next request.
  struct Look {
    Instant now;
    Duration wait{};
    std::optional<Instant> next;  // when one that cannot be asked for now may be
    std::map<Uuid, std::vector<kafka::FetchRequest::FetchPartition>> changed;
  };

  void link_ready() override;
  void link_lost() override;
  void link_closed_by_peer() override;

  void look_at(const metadata::TopicPartition& id, Entry& entry, Look& look);
  void set_sent(Entry& entry, std::optional<FetchPosition> position);
  void remove(Entries::iterator entry);
  void recheck_some();
  void poll();
  void poll_at(Instant when);
  void reset_session();
  void hurry();
  void answered(absl::Status status, const kafka::FetchResponse& response);
  absl::Status read_answer(const kafka::FetchResponse& response);
  void bring(const metadata::TopicPartition& id, const FetchedData& data);
  void put_off(Entry& entry);
  size_t response_bytes() const;

  const FetcherOptions options_;
  const BrokerId leader_;
  Executor& loop_;
  Untold untold_;
  peer::RequestLink link_;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  Entries entries_;
  size_t asked_ = 0;  // of them have `sent`
  // To be looked at for the next request.
  std::set<metadata::TopicPartition> unsettled_;
  Instant recheck_at_;
  metadata::TopicPartition rechecked_;                // the last one
  std::vector<metadata::TopicPartition> in_request_;  // named in the outstanding one
  std::vector<metadata::TopicPartition> forgotten_;   // in the session, to be named in the next one
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  Instant sent_at_;
  Duration asked_wait_{};
  // The whole request was refused or throttled: not before this moment again.
  Instant refused_until_;
  Duration refused_backoff_ = kFirstBackoff;
  bool quiet_ = false;  // the last answer had nothing in it
  // What the last answer brought: of so many partitions, and of so many a record that came alone.
  int brought_ = 0;
  int alone_ = 0;
  bool leader_listens_ = false;          // to what the request says of this disk
  Instant may_hold_from_;                // a request, for a flush
  Duration news_wait_ = kFirstNewsWait;  // doubles while nothing comes
  TimerId timer_ = 0;
  Instant timer_at_;
  bool unasked_ = false;  // something was assigned since the outstanding request went out
  Instant burst_until_;
  TimerId hurry_timer_ = 0;
};

}  // namespace barnabas::replication
