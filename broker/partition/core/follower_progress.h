// A leader's record of one follower's progress in one leader epoch. A new leader starts with no
// such record (S15).
//
//   fetched end    proved by the follower's fetches: everything below is in its log and equals ours
//   durable end    min(the end that it has reported as synced, the fetched end)
//   caught up at   the latest time t such that its durable end has reached the leader's log end
//                  at t (S20). Lag is measured in time, so that a steady stream of records does
//                  not make a healthy follower look slow
//
// If a follower's fsync falls behind its fetches, the follower is `stuck` after the flush-lag
// limit, long before the replica-lag limit applies. It must then be healthy for the same time
// before it may rejoin the ISR.
//
// Pure: time is passed in.

#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::partition {

// A short history of the leader's log end offset, as (time, offset) samples.
class LogEndSamples {
 public:
  // Keeps at most one sample per `spacing`, and drops samples older than `window`.
  LogEndSamples(Duration window, Duration spacing) : window_(window), spacing_(spacing) {}
  void note(Instant now, Offset end);
  // The newest moment at which the log ended at or below `end`; nullopt: before all samples.
  std::optional<Instant> latest_within(Offset end) const;

 private:
  struct Sample {
    Instant at;
    Offset end;
  };
  Duration window_;
  Duration spacing_;
  std::vector<Sample> samples_;
};

class FollowerProgress {
 public:
  // `now` counts as caught up: a new leader gives every follower the whole replica-lag limit.
  FollowerProgress(BrokerId broker, BrokerEpoch epoch, Duration flush_lag_max, Instant now)
      : broker_(broker), epoch_(epoch), flush_lag_max_(flush_lag_max), caught_up_at_(now) {}

  BrokerId broker() const { return broker_; }
  BrokerEpoch epoch() const { return epoch_; }

  // A fetch from `offset` that has passed the divergence check.
  void fetched(Offset offset, Instant now);
  // A report that has passed the checks of S15.
  void reported(Offset durable_end, Instant now);

  // The follower sent a request at `asked`. The request may have been parked since.
  void asks(Instant asked) {
    heard_ |= asked >= left_at_;
    heard_since_ |= asked >= refused_at_;
  }
  // The follower has left the ISR. Its progress stays valid, but the controller may have removed it
  // for a reason unknown here: a damaged replica, for example, never fetches again. heard() is
  // false, and the follower is not proposed, until it sends another request.
  void left(Instant now) {
    heard_ = false;
    copy_end_.reset();
    left_at_ = now;
  }
  bool heard() const { return heard_; }
  // The controller rejected the follower for the ISR: it may be fenced or dead. Until the next
  // committed state, it is proposed again only from `until` on, and only after a new request.
  void refused(Instant now, Instant until) {
    refused_until_ = until;
    heard_since_ = false;
    refused_at_ = now;
  }
  void reconsider() { refused_until_.reset(); }
  bool is_refused(Instant now) const {
    return refused_until_.has_value() && (!heard_since_ || now < *refused_until_);
  }

  // S28: records the log end at the first catch-up. The copy is on disk once that offset is.
  void caught_up_with(Offset end) { copy_end_ = copy_end_.value_or(end); }
  bool has_copy_on_disk() const { return copy_end_.has_value() && durable_end() >= copy_end_; }

  // Records the follower's log start offset. kNoOffset is ignored.
  void starts_at(Offset local_start) { local_start_ = std::max(local_start_, local_start); }
  Offset local_start() const { return local_start_; }

  // How far the follower has compacted its log; 0 until it reports that.
  void set_compacted_to(Offset offset) { compacted_to_ = offset; }
  Offset compacted_to() const { return compacted_to_; }

  std::optional<Offset> fetched_end() const { return fetched_; }
  std::optional<Offset> durable_end() const;
  // The durable end, or in `replicated` mode the fetched end.
  std::optional<Offset> end(bool durable) const { return durable ? durable_end() : fetched_; }

  // Renews the caught-up time from the leader's log end and its history.
  void observe(Offset leader_end, const LogEndSamples& samples, bool durable, Instant now);
  Instant caught_up_at() const { return caught_up_at_; }

  // Restarts the flush-lag timer: in `replicated` mode the follower sent no durable reports.
  void disk_counts_from(Instant now) { awaited_since_ = std::max(awaited_since_, now); }
  // The leader was paused for `time`, which must not count as follower lag.
  void discount_pause(Duration time, Instant now) {
    awaited_since_ = std::min(awaited_since_ + time, now);
    caught_up_at_ = std::min(caught_up_at_ + time, now);
  }
  // True if fetched records have waited for the follower's fsync beyond the flush-lag limit.
  bool flush_is_stuck(Instant now) const;
  // The follower is being removed from the ISR because its flush is stuck.
  void mark_disk_stuck() {
    disk_was_stuck_ = true;
    healthy_since_.reset();
  }
  // Whether the follower's disk is healthy enough to rejoin the ISR.
  bool disk_is_healthy(Instant now) const;

 private:
  void renew_flush_watch(Instant now);

  BrokerId broker_;
  BrokerEpoch epoch_;
  Duration flush_lag_max_;
  std::optional<Offset> fetched_;
  std::optional<Offset> reported_;
  std::optional<Offset> copy_end_;
  bool heard_ = false;  // sent a request since it left the ISR, or in this leader epoch
  Instant left_at_ = Instant::min();
  std::optional<Instant> refused_until_;
  bool heard_since_ = false;
  Instant refused_at_ = Instant::min();
  Offset local_start_ = kNoOffset;
  Offset compacted_to_{0};
  Instant caught_up_at_;
  // The fetched end that the follower's fsync must reach next, and when the wait began.
  std::optional<Offset> awaited_;
  Instant awaited_since_;
  std::optional<Instant> healthy_since_;
  bool disk_was_stuck_ = false;
};

}  // namespace barnabas::partition
