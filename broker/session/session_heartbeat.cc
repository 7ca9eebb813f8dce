// The session's heartbeats. Their responses show that the controller is alive, whether the metadata
// stream is current or has stalled (S8), and whether this broker is fenced or may shut down.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>
#include <utility>

#include "broker/session/session.h"
#include "broker/session/session_errors.h"
#include "common/metrics/conditions.h"

namespace barnabas::broker {

using kafka::ErrorCode;

bool Session::eager() const {
  return want_shutdown_ || (ready_ && fenced_.value_or(true)) || urgent();
}

void Session::heartbeat() {
  heartbeat_timer_.cancel();
  if (active_ == nullptr || stopped_) return;
  const Instant now = loop_.now();
  if (now - answered_at_ > options_.answer_limit) return detach("it does not respond");
  if (lag_target_ > LogIndex{0} && now - lag_since_ > options_.stream_lag_limit) {
    return detach(
        absl::StrCat("its metadata stream is stalled before index ", lag_target_.value()));
  }
  send_heartbeat();
  heartbeat_timer_.after(eager() ? options_.heartbeat_eager : options_.heartbeat,
                         [this] { heartbeat(); });
}

void Session::heartbeat_soon() {
  const Instant earliest = sent_at_ + options_.heartbeat_gap;
  if (loop_.now() >= earliest) return heartbeat();
  heartbeat_timer_.at(earliest, [this] { heartbeat(); });
}

// The response to a heartbeat that is already in flight may predate what the caller has heard of.
void Session::when_current(Duration deadline, Task then) {
  tasks_.post([this, deadline, then = std::move(then)]() mutable {
    if (active_ == nullptr) return then();
    Task await_image = [this, until = loop_.now() + deadline, then = std::move(then)]() mutable {
      image_waiters_.add(follower_.applied(), reported_commit_,
                         std::max<Duration>(until - loop_.now(), Duration::zero()),
                         std::move(then));
    };
    heartbeat_waiters_.add(heartbeat_sequence_, heartbeat_sequence_ + 1, deadline,
                           std::move(await_image));
    heartbeat_soon();
  });
}

void Session::send_heartbeat() {
  sent_at_ = loop_.now();
  proto::BrokerMessage message;
  proto::Heartbeat& out = *message.mutable_heartbeat();
  out.set_epoch(epoch_.value());
  out.set_applied(follower_.applied().value());
  out.set_ready(ready_ && caught_up_);
  out.set_want_shutdown(want_shutdown_);
  out.set_resigned(!follower_.replacements().empty());
  for (const auto& [id, why] : offline_replicas_) {
    proto::OfflineReplica& replica = *out.add_offline_replicas();
    replica.set_topic_id(id.topic.bytes());
    replica.set_index(id.index.value());
    replica.set_reason(why);
  }
  if (options_.conditions != nullptr) {
    options_.conditions->set(Condition::kOnlyReplicaOffline, "", describe_offline_replicas(true));
    options_.conditions->set(Condition::kReplicaOffline, "", describe_offline_replicas(false));
  }
  if (options_.describe != nullptr) options_.describe(out);
  clock_check_.add_to(out);
  out.set_sequence(++heartbeat_sequence_);
  send(message);
}

// The metadata does not show the cause. A partition's only replica even stays the leader.
std::string Session::describe_offline_replicas(bool only_replicas) const {
  std::string first;
  size_t count = 0;
  for (const auto& [id, why] : offline_replicas_) {
    const metadata::PartitionImage* state = image().partition(id);
    if (state == nullptr) continue;
    const bool is_only = state->replication_factor() == 1 && !state->is_adding(options_.self);
    if (is_only != only_replicas || count++ > 0) continue;
    first = absl::StrCat(image().topic(id.topic)->name, "-", id.index.value(), ": ", why);
  }
  return count > 1 ? absl::StrCat(count, " partitions, such as ", first) : first;
}

void Session::heartbeat_answered(const proto::HeartbeatAnswer& answer) {
  answered_at_ = loop_.now();
  const ErrorCode error = error_of(answer.error());
  if (error == ErrorCode::kNotController) return detach("it is no longer the active controller");
  if (is_final(error, true)) {
    return fatal(absl::AbortedError(absl::StrCat(
        "the controller no longer knows this incarnation: ", std::string(kafka::error_name(error)),
        " ", answer.error().code(), ": ", answer.error().message())));
  }
  if (error != ErrorCode::kNone) return;
  update_known_controllers(answer.controllers());
  if (answer.sequence() == heartbeat_sequence_ &&
      answered_at_ - sent_at_ < options_.attempt_limit) {
    clock_check_.answered(answer);
  }
  const LogIndex commit{answer.commit()};
  if (lag_target_ > LogIndex{0} && follower_.applied() >= lag_target_) lag_target_ = LogIndex{0};
  if (lag_target_ == LogIndex{0} && commit > follower_.applied()) {
    lag_target_ = commit;
    lag_since_ = answered_at_;
  }
  reported_commit_ = commit;
  heartbeat_waiters_.applied(answer.sequence());
  if (fenced_ != answer.fenced()) {
    fenced_ = answer.fenced();
    events_.fenced(answer.fenced());
  }
  if (want_shutdown_ && answer.may_shut_down()) events_.may_shut_down();
}

void Session::set_ready() {
  ready_ = true;
  heartbeat();
}

void Session::want_shutdown() {
  want_shutdown_ = true;
  heartbeat();
}

}  // namespace barnabas::broker
