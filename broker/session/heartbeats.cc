#include "broker/session/heartbeats.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/session/session_errors.h"

namespace barnabas::broker {

void Heartbeats::attached() {
  lag_target_ = LogIndex{0};
  answered_at_ = loop_.now();
}

bool Heartbeats::is_eager() const {
  return want_shutdown_ || (registration_.wants_unfencing() && fenced_.value_or(true)) ||
         is_urgent();
}

void Heartbeats::send_now() {
  timer_.cancel();
  if (!owner_.attached()) return;
  const Instant now = loop_.now();
  if (now - answered_at_ > options_.answer_limit) return owner_.detach("it does not respond");
  if (lag_target_ > LogIndex{0} && now - lag_since_ > options_.stream_lag_limit) {
    return owner_.detach(
        absl::StrCat("its metadata stream is stalled before index ", lag_target_.value()));
  }
  sent_at_ = now;
  proto::Heartbeat out;
  out.set_epoch(registration_.epoch().value());
  out.set_applied(follower_.applied().value());
  out.set_ready(registration_.is_ready());
  out.set_want_shutdown(want_shutdown_);
  out.set_resigned(!follower_.replacements().empty());
  out.set_sequence(++sequence_);
  owner_.send_heartbeat(std::move(out));
  timer_.after(is_eager() ? options_.heartbeat_eager : options_.heartbeat, [this] { send_now(); });
}

void Heartbeats::send_soon() {
  const Instant earliest = sent_at_ + options_.heartbeat_gap;
  if (loop_.now() >= earliest) return send_now();
  timer_.at(earliest, [this] { send_now(); });
}

void Heartbeats::send_if_urgent() {
  if (is_urgent()) send_now();
}

void Heartbeats::want_shutdown() {
  want_shutdown_ = true;
  send_now();
}

// The response to a heartbeat that is already in flight may predate what the caller has heard of.
void Heartbeats::when_current(Duration deadline, Task then) {
  if (!owner_.attached()) return then();
  Task await_image = [this, until = loop_.now() + deadline, then = std::move(then)]() mutable {
    image_waiters_.add(follower_.applied(), reported_commit_,
                       std::max<Duration>(until - loop_.now(), Duration::zero()), std::move(then));
  };
  response_waiters_.add(sequence_, sequence_ + 1, deadline, std::move(await_image));
  send_soon();
}

bool Heartbeats::is_prompt(const proto::HeartbeatAnswer& answer) const {
  return answer.sequence() == sequence_ && loop_.now() - sent_at_ < options_.attempt_limit;
}

void Heartbeats::answered(const proto::HeartbeatAnswer& answer) {
  answered_at_ = loop_.now();
  if (error_of(answer.error()) != kafka::ErrorCode::kNone) return;
  const LogIndex commit{answer.commit()};
  if (lag_target_ > LogIndex{0} && follower_.applied() >= lag_target_) lag_target_ = LogIndex{0};
  if (lag_target_ == LogIndex{0} && commit > follower_.applied()) {
    lag_target_ = commit;
    lag_since_ = answered_at_;
  }
  reported_commit_ = commit;
  response_waiters_.applied(answer.sequence());
  if (fenced_ != answer.fenced()) {
    fenced_ = answer.fenced();
    events_.fenced(answer.fenced());
  }
  if (want_shutdown_ && answer.may_shut_down()) events_.may_shut_down();
}

}  // namespace barnabas::broker
