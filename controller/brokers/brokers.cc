#include "controller/brokers/brokers.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "controller/brokers/directory_placement.h"
#include "controller/decide/dropped_copies.h"
#include "controller/decide/fencing.h"
#include "controller/decide/offline_replicas.h"
#include "controller/decide/registration.h"
#include "controller/decide/rules/partition_sweep.h"

namespace barnabas::controller {

using metadata::BrokerImage;

namespace {

// A timer that fires this late means that this process was paused.
constexpr Duration kStall = std::chrono::milliseconds(300);

Incarnation incarnation_of(const BrokerImage& broker) { return {broker.id, broker.epoch}; }

}  // namespace

Brokers::Brokers(Ledger& ledger, Executor& loop, Transport& transport, const Limits& limits,
                 Options options)
    : ledger_(ledger),
      loop_(loop),
      transport_(transport),
      limits_(limits),
      options_(options),
      liveness_(options.liveness) {}

void Brokers::active(const std::string& cluster_id) {
  cluster_id_ = cluster_id;
  std::vector<Incarnation> counted;
  for (const auto& [id, broker] : ledger_.committed().brokers()) {
    if (!broker.fenced || broker.returning) counted.push_back(incarnation_of(broker));
    ledger_.set_unheard(id, true);
  }
  liveness_.reset(counted, now());
  arm();
}

void Brokers::passive() {
  timer_.cancel();
  applied_.clear();
  probe_addresses_.clear();
  about_.clear();
  usage_ = {};
  mirrors_.clear();
  elections_ = {};
  demotions_.passive();
  deferred_ = {};
  stop_after_.clear();
  returning_since_.clear();
  for (auto& [broker, waiting] : std::exchange(waiting_, {})) waiting.done(std::nullopt);
}

void Brokers::register_broker(const proto::Register& command, Registered done) {
  const BrokerId broker{command.broker()};
  Waiting waiting{
      command, std::move(done),
      now(),   now() + options_.liveness.session_timeout + std::chrono::milliseconds(500),
      now(),   false};
  // A retry on another link keeps the start time and deadline of the first attempt.
  if (const auto before = waiting_.find(broker);
      before != waiting_.end() && before->second.command.incarnation() == command.incarnation()) {
    waiting.since = before->second.since;
    waiting.deadline = before->second.deadline;
    waiting.old_is_dead = before->second.old_is_dead;
  }
  finish_registration(broker, std::nullopt);
  waiting_[broker] = std::move(waiting);
  try_register(broker);
  if (waiting_.count(broker) > 0) check_waiting(broker);
  arm();
}

void Brokers::finish_registration(BrokerId broker, std::optional<Outcome> outcome) {
  const auto found = waiting_.find(broker);
  if (found == waiting_.end()) return;
  Registered done = std::move(found->second.done);
  waiting_.erase(found);
  done(std::move(outcome));
}

bool Brokers::must_wait(const Waiting& waiting) const {
  const BrokerImage* before = ledger_.working().broker(BrokerId{waiting.command.broker()});
  return before != nullptr && !before->fenced && !waiting.old_is_dead;
}

void Brokers::try_register(BrokerId broker) {
  const auto found = waiting_.find(broker);
  if (found == waiting_.end()) return;
  Waiting& waiting = found->second;
  const Registration decided =
      decide_registration(ledger_.working(), waiting.command, cluster_id_, limits_);
  if (!decided.failure.failed() && !decided.known) {
    if (!must_wait(waiting)) commit_registration(broker, decided);
    return;
  }
  Outcome outcome;
  outcome.failure = decided.failure;
  outcome.final = decided.failure.failed();
  if (decided.known) outcome.epoch = *decided.known;
  ledger_.commit({}, [done = std::move(waiting.done), outcome](CommitResult commit_result) mutable {
    done(commit_result == CommitResult::kCommitted ? std::optional(outcome) : std::nullopt);
  });
  waiting_.erase(found);
}

void Brokers::commit_registration(BrokerId broker, const Registration& decided) {
  const auto found = waiting_.find(broker);
  const LogIndex index = ledger_.next_index();
  if (decided.again) {
    // One decision per loop turn, because a returning broker may have very many partitions.
    found->second.probe_at = now() + options_.probe_again;
    ledger_.commit(decided.decision, [](CommitResult) {});
    // If Raft refused the decision because too much is in flight, retry after the next commit.
    if (!ledger_.is_active() || ledger_.working().index() < index) return;
    if (decided.registers) {
      LOG(INFO) << "broker " << broker << " registers with epoch " << index
                << " and is back on an earlier data directory";
      liveness_.registered({broker, BrokerEpoch{index.value()}}, now());
      arm();
    }
    tasks_.post([this, broker] {
      if (ledger_.is_active()) try_register(broker);
    });
    return;
  }
  Registered done = std::move(found->second.done);
  waiting_.erase(found);
  LOG(INFO) << "broker " << broker << " registers with epoch " << index;
  ledger_.commit(decided.decision, [this, alive = tasks_.token(), done = std::move(done), broker,
                                    index](CommitResult commit_result) mutable {
    Outcome outcome;
    outcome.epoch = BrokerEpoch{index.value()};
    if (commit_result != CommitResult::kCommitted) return done(std::nullopt);
    // Track the broker even if its link has closed meanwhile, because it is still in ISRs.
    if (!alive.expired()) {
      // A later entry of the same batch may have replaced or removed the registration.
      const BrokerImage* registered = ledger_.committed().broker(broker);
      if (!invariants_.require(registered == nullptr || registered->epoch >= outcome.epoch,
                               "a broker is given an epoch that is not committed (S9)")) {
        return done(std::nullopt);
      }
      liveness_.registered({broker, outcome.epoch}, now());
      arm();
    }
    done(outcome);
  });
}

void Brokers::check_waiting(BrokerId broker) {
  Waiting& waiting = waiting_.at(broker);
  const BrokerImage* before = ledger_.working().broker(broker);
  if (!must_wait(waiting)) return try_register(broker);
  const Incarnation old = incarnation_of(*before);
  if (now() >= waiting.deadline) {
    const std::optional<Instant> heard = liveness_.last_heard(old);
    if (!heard || *heard <= waiting.since) {
      waiting.old_is_dead = true;
      return try_register(broker);
    }
    Outcome outcome;
    outcome.failure = {
        ErrorCode::kDuplicateBrokerRegistration,
        absl::StrCat("Another process runs as broker ", broker.value(),
                     " and still sends heartbeats. Stop it, or give this one another node.id.")};
    outcome.final = true;
    return finish_registration(broker, outcome);
  }
  if (waiting.probe_at > now()) return;
  waiting.probe_at = now() + options_.probe_again;
  probe(old, [this, broker, old](Probe result) {
    const auto found = waiting_.find(broker);
    if (found == waiting_.end() || result != Probe::kRefused) return;
    const BrokerImage* present = ledger_.working().broker(broker);
    if (present == nullptr || present->epoch != old.epoch) return;
    found->second.old_is_dead = true;
    try_register(broker);
  });
}

void Brokers::attached(Incarnation who) {
  liveness_.attached(who, now());
  // The working image, because the broker needs a deadline as soon as its unfencing is appended.
  const BrokerImage* broker =
      (ledger_.is_active() ? ledger_.working() : ledger_.committed()).broker(who.broker);
  if (broker != nullptr && broker->epoch == who.epoch && broker->fenced && !broker->returning) {
    // The broker is already fenced, so it needs no session deadline.
    liveness_.fenced(who);
  }
  arm();
}

void Brokers::closed(Incarnation who) {
  liveness_.closed(who, now());
  if (is_current(who)) ledger_.set_unheard(who.broker, true);
  if (const auto found = waiting_.find(who.broker); found != waiting_.end()) {
    found->second.probe_at = now();
  }
  arm();
}

proto::HeartbeatAnswer Brokers::heartbeat(Incarnation who, const proto::Heartbeat& heartbeat) {
  // If this fails, the arm() below sets the timer.
  invariants_.require(timer_.pending() || (waiting_.empty() && !liveness_.next().has_value()),
                      "no timer watches a session deadline or a waiting registration");
  proto::HeartbeatAnswer answer;
  answer.set_sequence(heartbeat.sequence());
  answer.set_commit(ledger_.committed().index().value());
  const BrokerImage* broker = ledger_.committed().broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch) {
    set_error(
        answer.mutable_error(), ErrorCode::kStaleBrokerEpoch,
        absl::StrCat("Epoch ", who.epoch.value(), " of broker ", who.broker.value(), " is stale."));
    return answer;
  }
  applied_[who] = LogIndex{heartbeat.applied()};
  usage_.report(who.broker, heartbeat);
  demotions_.heartbeat(who, heartbeat);
  about_[who] = {heartbeat.uptime_ms(),
                 heartbeat.disk_free_bytes(),
                 heartbeat.disk_total_bytes(),
                 heartbeat.disk_full(),
                 {heartbeat.told().begin(), heartbeat.told().end()},
                 {heartbeat.unreached().begin(), heartbeat.unreached().end()},
                 heartbeat.disk_wait_ms(),
                 {heartbeat.damaged().begin(), heartbeat.damaged().end()},
                 heartbeat.kept_replicas(),
                 heartbeat.kept_tails(),
                 {heartbeat.conditions().begin(), heartbeat.conditions().end()},
                 heartbeat.tier_owner(),
                 heartbeat.machine()};
  elections_.report(ledger_.working(), who, heartbeat.logs());
  if (broker->returning && !heartbeat.ready() &&
      now() - returning_since_.try_emplace(who, now()).first->second > options_.return_limit) {
    fence({who}, "it has not become ready in time");
    if (!ledger_.is_active()) return answer;
  }
  if (broker->fenced && !broker->returning && !heartbeat.ready()) {
    liveness_.attached(who, now());
    liveness_.fenced(who);
  } else {
    liveness_.heard(who, now());
  }
  if (heartbeat.ready() && !heartbeat.want_shutdown()) test_listeners(*broker);
  elect_deferred(who);
  if (!ledger_.is_active()) return answer;
  change(who, heartbeat);
  elect_best_copies();
  // Read again: a proposal may have committed at once, or failed and ended this node's leadership.
  broker = ledger_.committed().broker(who.broker);
  if (!ledger_.is_active() || broker == nullptr) return answer;
  answer.set_fenced(broker->fenced);
  answer.set_may_shut_down(heartbeat.want_shutdown() && may_stop(who));
  arm();
  return answer;
}

void Brokers::change(Incarnation who, const proto::Heartbeat& heartbeat) {
  const BrokerImage* broker = ledger_.working().broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch) return;
  if (heartbeat.has_directories() || heartbeat.cordoned() != broker->cordoned) {
    if (!handle_directories(who, heartbeat)) return;
    broker = ledger_.working().broker(who.broker);
  }
  if (heartbeat.dropped_copies_size() > 0) {
    const proto::Decision decision =
        decide_dropped_copies(ledger_.working(), who, heartbeat.dropped_copies(), limits_);
    // The broker repeats a report that Raft refuses.
    if (!decision.records().empty()) ledger_.commit(decision, [](CommitResult) {});
    if (!ledger_.is_active()) return;
    broker = ledger_.working().broker(who.broker);
  }
  bool may_unfence = true;
  if (heartbeat.offline_replicas_size() > 0) {
    may_unfence = handle_offline_replicas(who, heartbeat);
    if (!ledger_.is_active()) return;
    broker = ledger_.working().broker(who.broker);
  }
  if (heartbeat.want_shutdown()) {
    liveness_.stopping(who);
    if (!broker->in_controlled_shutdown && !broker->fenced) {
      LOG(INFO) << "broker " << who.broker << " is shutting down; moving its partition leaders";
      stop_after_[who] = ledger_.next_index();
      ledger_.commit(decide_controlled_shutdown(ledger_.working(), who, limits_),
                     [](CommitResult) {});
      if (!ledger_.is_active()) return;
    }
    stop_after_.try_emplace(who, ledger_.working().index());
    return;
  }
  // S107: its source had metadata that this quorum lacks. The fence starts new leader epochs.
  if (heartbeat.resigned() && !broker->fenced &&
      heartbeat.applied() >= ledger_.working().index().value()) {
    return fence({who}, "it has given up leaderships that the metadata does not end");
  }
  if (may_unfence && heartbeat.ready() && broker->fenced &&
      heartbeat.applied() >= who.epoch.value()) {
    const proto::Decision decision = decide_unfence(ledger_.working(), who, limits_);
    if (decision.records().empty()) return;
    if (!invariants_.require(liveness_.has_deadline(who),
                             "a broker is unfenced without a session deadline")) {
      return;
    }
    LOG(INFO) << "broker " << who.broker << " is unfenced";
    ledger_.commit(decision, [](CommitResult) {});
  }
}

// False: the change was not appended. The broker must not be unfenced before it is, because a
// replica that it has lost could be elected.
bool Brokers::handle_offline_replicas(Incarnation who, const proto::Heartbeat& heartbeat) {
  const proto::Decision decision =
      decide_offline_replicas(ledger_.working(), who, heartbeat.offline_replicas(), limits_);
  if (decision.records().empty()) return true;
  LOG(WARNING) << "broker " << who.broker << " cannot serve " << decision.records_size()
               << " replica(s), whose ISR, ELR or leader epoch changes; one reports: "
               << heartbeat.offline_replicas(0).reason();
  return ledger_.try_append(decision);
}

// False: a change was not appended. The broker must not be unfenced before it is, because a failed
// directory would count as having served in this epoch.
bool Brokers::handle_directories(Incarnation who, const proto::Heartbeat& heartbeat) {
  return ledger_.try_append(decide_directory_states(ledger_.working(), who, heartbeat, limits_)) &&
         ledger_.try_append(decide_directory_placement(ledger_.working(), who,
                                                       heartbeat.directories(), usage_, limits_));
}

bool Brokers::is_current(Incarnation who) const {
  const BrokerImage* broker = ledger_.working().broker(who.broker);
  return broker != nullptr && broker->epoch == who.epoch;
}

// If Raft refuses the decision, the broker stays unheard, and its next heartbeat retries.
void Brokers::elect_deferred(Incarnation who) {
  if (!is_current(who) || !ledger_.working().broker(who.broker)->unheard) return;
  ledger_.set_unheard(who.broker, false);
  if (ledger_.try_append(deferred_.decide(ledger_.working(), who.broker, limits_))) return;
  if (ledger_.is_active()) ledger_.set_unheard(who.broker, true);
}

// Runs after every heartbeat. The bounded waits need no timer, because the broker to be elected
// sends heartbeats.
void Brokers::elect_best_copies() {
  if (!ledger_.is_active()) return;
  const proto::Decision decision = elections_.decide(ledger_.working(), now(), limits_);
  if (decision.records().empty()) return;
  LOG(INFO) << "electing the best copy of " << decision.records_size()
            << " partition(s) after unclean restarts";
  if (!ledger_.try_append(decision)) return;  // the next heartbeat retries
  tasks_.post([this] { elect_best_copies(); });
}

bool Brokers::may_stop(Incarnation who) const {
  const metadata::Image& image = ledger_.committed();
  const BrokerImage* broker = image.broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch || broker->fenced) return true;
  if (!broker->in_controlled_shutdown) return false;
  for (const metadata::TopicPartition& id : image.partitions_of(who.broker)) {
    if (image.partition(id)->leader == who.broker) return false;
  }
  const auto target = stop_after_.find(who);
  if (target == stop_after_.end()) return false;
  for (const auto& [id, other] : image.brokers()) {
    if (id == who.broker || other.fenced || !liveness_.is_attached(incarnation_of(other))) continue;
    const auto applied = applied_.find(incarnation_of(other));
    if (applied == applied_.end() || applied->second < target->second) return false;
  }
  return true;
}

void Brokers::committed() {
  std::vector<BrokerId> ready;
  for (const auto& [broker, waiting] : waiting_) {
    if (!must_wait(waiting)) ready.push_back(broker);
  }
  for (BrokerId broker : ready) try_register(broker);
  const auto is_over = [this](const auto& entry) {
    const BrokerImage* broker = ledger_.working().broker(entry.first.broker);
    return broker == nullptr || broker->epoch > entry.first.epoch;
  };
  std::erase_if(applied_, is_over);
  std::erase_if(about_, is_over);
  std::erase_if(stop_after_, is_over);
  std::erase_if(returning_since_, is_over);
}

std::optional<Brokers::View> Brokers::view(Incarnation who) const {
  const std::optional<Instant> heard = liveness_.last_heard(who);
  const auto applied = applied_.find(who);
  if (!heard || applied == applied_.end()) return std::nullopt;
  const auto about = about_.find(who);
  return View{now() - *heard, applied->second, about == about_.end() ? About() : about->second};
}

void Brokers::fence(const std::vector<Incarnation>& gone, const char* why) {
  const proto::Decision decision = decide_fences(ledger_.working(), gone, limits_);
  for (const Incarnation& who : gone) liveness_.fenced(who);
  if (decision.records().empty()) return;
  for (const Incarnation& who : gone) {
    LOG(WARNING) << "broker " << who.broker << " (epoch " << who.epoch << ") is fenced: " << why;
  }
  // Also retry on kNotActive: Raft appends nothing during a leadership transfer, and this
  // controller stays active if the transfer is abandoned.
  ledger_.commit(
      decision, tasks_.guard([this, gone, why, since = now()](CommitResult commit_result) mutable {
        if (commit_result != CommitResult::kBusy && commit_result != CommitResult::kNotActive &&
            commit_result != CommitResult::kInvalid)
          return;
        tasks_.after(std::chrono::milliseconds(100), [this, gone = std::move(gone), why,
                                                      since]() mutable {
          if (!ledger_.is_active()) return;
          // Skip brokers that were heard from since. They have a new session deadline.
          std::erase_if(gone, [&](Incarnation who) { return liveness_.last_heard(who) > since; });
          if (!gone.empty()) fence(gone, why);
        });
      }));
}

void Brokers::probe(Incarnation who, absl::AnyInvocable<void(Probe)> done) {
  const BrokerImage* broker = ledger_.working().broker(who.broker);
  if (broker == nullptr) return;
  const std::vector<Endpoint> addresses =
      probe_addresses_.to_probe(*broker, liveness_.is_attached(who));
  struct Round {
    size_t pending;
    absl::AnyInvocable<void(Probe)> done;
    Probe result = Probe::kRefused;  // only if every address refuses
  };
  const auto round = std::make_shared<Round>(Round{addresses.size(), std::move(done)});
  for (const Endpoint& at : addresses) {
    transport_.probe(at, loop_, tasks_.guard([this, round](Probe result) {
      if (result != Probe::kRefused && round->result != Probe::kAccepted) round->result = result;
      if (--round->pending > 0 || !ledger_.is_active()) return;
      round->done(round->result);
      arm();
    }));
  }
}

void Brokers::test_listeners(const BrokerImage& broker) {
  const Incarnation who = incarnation_of(broker);
  for (const Endpoint& at : probe_addresses_.to_test(broker, now())) {
    transport_.probe(at, loop_, tasks_.guard([this, who, at](Probe result) {
      // If the broker has died since its heartbeat, the result says nothing about the address.
      if (!liveness_.is_attached(who)) return;
      probe_addresses_.tested(who, at, result);
    }));
  }
}

void Brokers::arm() {
  std::optional<Instant> when = liveness_.next();
  for (const auto& [broker, waiting] : waiting_) {
    const Instant next = std::min(waiting.probe_at, waiting.deadline);
    if (!when || next < *when) when = next;
  }
  // Deadlines mostly move later. A timer that fires early finds nothing due and is set again.
  if (!when || (timer_.pending() && timer_when_ <= *when)) return;
  // A postponed fence has a deadline in the past once the overdue broker is heard from. Clamp it,
  // so that on_timer() does not mistake the lateness for a pause of this process.
  timer_when_ = std::max(*when, now());
  timer_.at(timer_when_, [this] { on_timer(); });
}

void Brokers::on_timer() {
  if (!ledger_.is_active()) return;
  if (const Duration late = now() - timer_when_; late > kStall) {
    LOG(WARNING) << "this process was paused for "
                 << std::chrono::duration_cast<std::chrono::milliseconds>(late).count()
                 << " ms; the brokers' sessions are extended by that time";
    liveness_.stalled(late);
  }
  const Liveness::Due due = liveness_.due(now());
  for (const Incarnation& who : due.probe) {
    probe(who, [this, who](Probe result) {
      if (liveness_.probed(who, result, now())) {
        fence({who}, "its link closed and nothing listens at its address");
      }
    });
  }
  for (const Incarnation& who : due.fence) demotions_.session_expired(who);
  if (!due.fence.empty()) fence(due.fence, "no heartbeat within the session timeout");
  std::vector<BrokerId> waiting;
  for (const auto& [broker, one] : waiting_) waiting.push_back(broker);
  for (BrokerId broker : waiting) {
    if (waiting_.count(broker) > 0) check_waiting(broker);
  }
  arm();
}

}  // namespace barnabas::controller
