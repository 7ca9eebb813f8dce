// What a leader knows about one follower, within one leader epoch (a new leader knows nothing,
// S15).
//
//   fetched end    proved by the follower's fetches: everything below is in its log and equals ours
//   durable end    min(what it has reported as on its disk, the fetched end)
//   caught up at   the latest moment t at which it is known to have had on disk all that the
//                  leader's log held at t (S20): "how far behind" is measured in time, so that a
//                  steady stream of records does not make a healthy follower look slow
//
// A follower whose disk no longer follows what it fetches is `stuck` after the flush-lag limit, a
// good deal before the replica-lag limit would notice, and must then be well for as long again
// before it may return.
//
// Pure: time is passed in.

#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::partition {

// A few (time, log end) pairs of the leader: "at this moment the log ended here".
class LogEndSamples {
 public:
  // Keeps at most one sample per `spacing`, and no more than reach back `window`.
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
  // `now` counts as caught up: a new leader gives everybody the whole replica-lag limit.
  FollowerProgress(BrokerId broker, BrokerEpoch epoch, Duration flush_lag_max, Instant now)
      : broker_(broker), epoch_(epoch), flush_lag_max_(flush_lag_max), caught_up_at_(now) {}

  BrokerId broker() const { return broker_; }
  BrokerEpoch epoch() const { return epoch_; }

  // A fetch from `offset` that has passed the divergence check.
  void fetched(Offset offset, Instant now);
  // A report that has passed the checks of S15.
  void reported(Offset durable_end, Instant now);

  // It has asked for something at `asked`, and may have been parked since.
  void asks(Instant asked) {
    heard_ |= asked >= left_at_;
    heard_since_ |= asked >= refused_at_;
  }
  // It is no longer in the set. What it has proved still holds, but whoever took it out may know
  // better whether it is still there: a damaged replica, say, never asks again. Until it does it
  // is not heard, and not proposed.
  void left(Instant now) {
    heard_ = false;
    copy_end_.reset();
    left_at_ = now;
  }
  bool heard() const { return heard_; }
  // The controllers would not have it in the set: it may be fenced, or dead. Until something else
  // is committed it is proposed again only from `until` on, and only if it has been heard since.
  void refused(Instant now, Instant until) {
    refused_until_ = until;
    heard_since_ = false;
    refused_at_ = now;
  }
  void reconsider() { refused_until_.reset(); }
  bool is_refused(Instant now) const {
    return refused_until_.has_value() && (!heard_since_ || now < *refused_until_);
  }

  // S28: where its log ended when it first caught up. Its copy is on disk once that much is.
  void caught_up_with(Offset end) { copy_end_ = copy_end_.value_or(end); }
  bool has_copy_on_disk() const { return copy_end_.has_value() && durable_end() >= copy_end_; }

  // Where its log starts; kNoOffset: says nothing.
  void starts_at(Offset log_start) { log_start_ = std::max(log_start_, log_start); }
  Offset log_start() const { return log_start_; }

  // How far it has compacted its log; 0 until it says so.
  void set_compacted_to(Offset offset) { compacted_to_ = offset; }
  Offset compacted_to() const { return compacted_to_; }

  std::optional<Offset> fetched_end() const { return fetched_; }
  std::optional<Offset> durable_end() const;
  // What counts: the durable end, or in `replicated` mode the fetched end.
  std::optional<Offset> end(bool durable) const { return durable ? durable_end() : fetched_; }

  // Renews the caught-up time from the leader's log end and its history.
  void observe(Offset leader_end, const LogEndSamples& samples, bool durable, Instant now);
  Instant caught_up_at() const { return caught_up_at_; }

  // While memory was enough it said nothing of its disk, and need not have.
  void disk_counts_from(Instant now) { awaited_since_ = std::max(awaited_since_, now); }
  // For so long nobody here could have noticed what it did.
  void excuse(Duration time, Instant now) {
    awaited_since_ = std::min(awaited_since_ + time, now);
    caught_up_at_ = std::min(caught_up_at_ + time, now);
  }
  // Has fetched what its disk has not followed for longer than the limit?
  bool flush_is_stuck(Instant now) const;
  // It left the set for that reason.
  void bar() {
    barred_ = true;
    well_since_.reset();
  }
  // May it be admitted again, as far as its disk is concerned?
  bool is_well(Instant now) const;

 private:
  void renew_flush_watch(Instant now);

  BrokerId broker_;
  BrokerEpoch epoch_;
  Duration flush_lag_max_;
  std::optional<Offset> fetched_;
  std::optional<Offset> reported_;
  std::optional<Offset> copy_end_;
  bool heard_ = false;  // since it left the set, or since this leader began
  Instant left_at_ = Instant::min();
  std::optional<Instant> refused_until_;
  bool heard_since_ = false;
  Instant refused_at_ = Instant::min();
  Offset log_start_ = kNoOffset;
  Offset compacted_to_{0};
  Instant caught_up_at_;
  // The oldest fetched end that its disk has not reached, and since when.
  std::optional<Offset> awaited_;
  Instant awaited_since_;
  std::optional<Instant> well_since_;
  bool barred_ = false;
};

}  // namespace barnabas::partition
