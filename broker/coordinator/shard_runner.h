// Runs one shard's state machine for one leader epoch. The shard's partition of the internal topic
// is its log. One loop is its only thread and its clock.
//
//   start() -> [loading] --replayed, high watermark has passed the end--> [serving]
//                  ^                                                          |
//                  +------ an append failed: the log is read again -----------+
//   resign(): all open requests get NOT_COORDINATOR, and the runner stops.
//
// S26 holds because appends go through Partition::produce() with acks=-1. Success means that every
// ISR member has the batch on disk. An error means that the outcome is unknown, so the shard drops
// all state and reloads the log up to its current end.
//
// Appends are issued in the order in which the shard decided them, and several may be in flight. A
// client that pipelines a commit and a fetch of its offsets must see that commit, as if requests
// were handled one by one. So such a read waits for the appends that are in flight when it arrives,
// but not for later ones (StateMachine::waits_for_appends).

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordinator/coordinator_log.h"
#include "broker/coordinator/log_loader.h"
#include "broker/coordinator/state_machine.h"
#include "common/backoff.h"
#include "common/executor.h"
#include "common/metrics/conditions.h"
#include "common/random.h"
#include "common/timer.h"

namespace barnabas::coordinator {

template <class MachineOptions>
struct RunnerOptions {
  MachineOptions shard;
  Duration commit_timeout{std::chrono::seconds(5)};
  bool skips_bad_records = false;               // skip records that cannot be replayed
  std::shared_ptr<Conditions> conditions = {};  // may be null
  const Clock* clock = nullptr;                 // nullptr: the loop's
};

template <class Machine>
class ShardRunner final : public partition::Waiter,
                          public std::enable_shared_from_this<ShardRunner<Machine>> {
 public:
  using Options = RunnerOptions<typename Machine::Options>;
  using Command = typename Machine::Command;
  using Result = typename Machine::Result;
  using Done = absl::AnyInvocable<void(Result)>;

  ShardRunner(const Options& options, std::shared_ptr<CoordinatorLog> log, LeaderEpoch epoch,
              Executor& loop, std::unique_ptr<Random> random);

  void start();
  // `done` runs once, on this loop, possibly before ask() returns.
  void ask(Command command, Done done);
  // Tells the shard that a topic was deleted, so that it drops its state for the topic.
  void topic_deleted(const std::string& topic);
  void reconcile_topics();
  void topics_changed(const std::set<Uuid>& ids, bool trash_changed);
  void resign();
  void limit_appends(size_t bytes) { shard_.limit_appends(bytes); }

  LeaderEpoch epoch() const { return epoch_; }
  void add_facts(typename Machine::Facts& facts) const { shard_.add_facts(facts); }

  // From any thread: the high watermark has moved.
  void wake() override;

 private:
  using Effects = typename Machine::Effects;
  enum class Phase { kLoading, kServing, kResigned };

  static constexpr std::string_view kSubject = Machine::kNames.subject;
  // Bytes to load before yielding to the loop's other tasks.
  static constexpr size_t kLoadBytes = size_t{1} << 20;
  static constexpr Duration kLoadRetryDelay = std::chrono::milliseconds(20);
  static constexpr Duration kUnreadable = std::chrono::seconds(1);
  static constexpr Duration kMinReloadBackoff = std::chrono::milliseconds(20);
  static constexpr Duration kMaxReloadBackoff = std::chrono::seconds(1);

  Now now() const {
    const Clock& clock = options_.clock != nullptr ? *options_.clock : loop_.clock();
    const std::optional<WallTime> checked = clock.expiry_time();
    return {loop_.now(), checked.has_value() ? *checked : clock.wall(), checked.has_value()};
  }
  void begin_loading();
  void load();
  void load_later(Duration delay);
  void loaded();
  void carry_out(Effects effects);
  void append(const Append& append, Effects& consequences);
  void appended(AppendId id, kafka::ErrorCode error, const std::string& message,
                Effects& consequences);
  void execute_command(Command command, Done done);
  // Runs the held-back commands whose appends have completed.
  void run_held_back();
  void set_timer();
  std::string name() const;
  // An empty `detail` clears the condition.
  void report(Condition condition, const std::string& detail) const;

  struct Behind {
    AppendId append;
    Command command;
    Done done;
  };

  const Options options_;
  const std::shared_ptr<CoordinatorLog> log_;
  const LeaderEpoch epoch_;
  Executor& loop_;
  const std::unique_ptr<Random> random_;
  Machine shard_;

  Phase phase_ = Phase::kLoading;
  std::unique_ptr<LogLoader> loader_;
  Instant loading_since_{};
  bool is_failing_ = false;  // no append has succeeded since the last reload
  Backoff reload_backoff_{kMinReloadBackoff, kMaxReloadBackoff};
  std::vector<std::string> topics_deleted_while_loading_;

  AppendId last_append_ = 0;
  AppendId last_committed_ = 0;
  std::deque<Behind> held_back_;
  bool running_held_back_ = false;
  Token last_token_ = 0;
  absl::flat_hash_map<Token, Done> waiting_;
  Timer timer_{loop_};
  Instant timer_at_{};
};

template <class Machine>
ShardRunner<Machine>::ShardRunner(const Options& options, std::shared_ptr<CoordinatorLog> log,
                                  LeaderEpoch epoch, Executor& loop, std::unique_ptr<Random> random)
    : options_(options),
      log_(std::move(log)),
      epoch_(epoch),
      loop_(loop),
      random_(std::move(random)),
      shard_(options_.shard, *random_) {}

template <class Machine>
std::string ShardRunner<Machine>::name() const {
  return log_->name();
}

template <class Machine>
void ShardRunner<Machine>::report(Condition condition, const std::string& detail) const {
  if (options_.conditions == nullptr) return;
  options_.conditions->set(condition, name(), detail.empty() ? "" : name() + ": " + detail);
}

// ---- Loading ----

template <class Machine>
void ShardRunner<Machine>::start() {
  begin_loading();
}

template <class Machine>
void ShardRunner<Machine>::begin_loading() {
  phase_ = Phase::kLoading;
  loader_ = std::make_unique<LogLoader>(log_, epoch_);
  loading_since_ = loop_.now();
  shard_.loading(epoch_);
  load();
}

template <class Machine>
void ShardRunner<Machine>::load_later(Duration delay) {
  loop_.after(delay, [weak = this->weak_from_this()] {
    if (const auto self = weak.lock()) self->load();
  });
}

template <class Machine>
void ShardRunner<Machine>::wake() {
  loop_.post([weak = this->weak_from_this()] {
    if (const auto self = weak.lock()) self->load();
  });
}

template <class Machine>
void ShardRunner<Machine>::load() {
  if (phase_ != Phase::kLoading || loader_ == nullptr) return;
  absl::Status damage;
  const auto record = [&](ProducerId transaction, std::string_view key,
                          std::optional<std::string_view> value) {
    if (!damage.ok()) return;
    damage = transaction == kNoProducerId ? shard_.replay(key, value)
                                          : shard_.replay_transactional(transaction, key, value);
    if (damage.ok() || !options_.skips_bad_records) return;
    LOG_EVERY_N(WARNING, 1000) << "skipping a record of " << name() << ": " << damage.message();
    report(Condition::kBadRecordsSkipped, std::string(std::exchange(damage, {}).message()));
  };
  const auto marker = [&](ProducerId producer, bool commit) {
    if (damage.ok()) shard_.replay_marker(producer, commit);
  };
  absl::StatusOr<LogLoader::Progress> progress = loader_->step(kLoadBytes, {record, marker});
  if (progress.ok() && !damage.ok()) progress = damage;
  if (!progress.ok()) {
    // Serving from a partly loaded state would lose the rest of it.
    LOG_EVERY_N(ERROR, 60) << "the " << kSubject << " of " << name()
                           << " cannot be loaded: " << progress.status().message()
                           << "; trying again. If it stays so, the replica is damaged: move the "
                              "leadership to another one";
    report(Condition::kCoordinatorNotLoading, std::string(progress.status().message()));
    loader_ = nullptr;
    loop_.after(kUnreadable, [weak = this->weak_from_this()] {
      const auto self = weak.lock();
      if (self != nullptr && self->phase_ == Phase::kLoading) self->begin_loading();
    });
    return;
  }
  switch (*progress) {
    case LogLoader::Progress::kNotLeading:
      return load_later(kLoadRetryDelay);
    case LogLoader::Progress::kMore:
      return wake();
    case LogLoader::Progress::kAwaiting:
      if (loader_->watch(this->weak_from_this())) load_later(kLoadRetryDelay);
      return;
    case LogLoader::Progress::kLoaded:
      return loaded();
  }
}

template <class Machine>
void ShardRunner<Machine>::loaded() {
  phase_ = Phase::kServing;
  report(Condition::kCoordinatorNotLoading, "");
  const uint64_t records = loader_->records();
  loader_ = nullptr;
  if (records > 0) {
    LOG(INFO) << "coordinating the " << kSubject << " of " << name() << " in leader epoch "
              << epoch_ << ": " << records << " records loaded in "
              << std::chrono::duration_cast<std::chrono::milliseconds>(loop_.now() - loading_since_)
                     .count()
              << " ms";
  }
  Effects effects;
  shard_.loaded(now(), effects);
  for (const std::string& topic : std::exchange(topics_deleted_while_loading_, {})) {
    shard_.topic_deleted(topic, now(), effects);
  }
  // After a failed append, wait for a successful one. If the log keeps rejecting appends,
  // reconciling would cause one reload after another, and no read could be served.
  if (!is_failing_) shard_.reconcile_topics(now(), effects);
  carry_out(std::move(effects));
}

// ---- Commands ----

template <class Machine>
void ShardRunner<Machine>::ask(Command command, Done done) {
  const bool under_way = phase_ == Phase::kServing && last_committed_ < last_append_;
  if (under_way && shard_.waits_for_appends(command)) {
    held_back_.push_back({last_append_, std::move(command), std::move(done)});
    return;
  }
  execute_command(std::move(command), std::move(done));
}

template <class Machine>
void ShardRunner<Machine>::execute_command(Command command, Done done) {
  const Token token = ++last_token_;
  waiting_.emplace(token, std::move(done));
  Effects effects;
  shard_.handle(token, std::move(command), now(), effects);
  carry_out(std::move(effects));
}

template <class Machine>
void ShardRunner<Machine>::run_held_back() {
  if (running_held_back_) return;  // each command re-enters here, and there may be thousands
  running_held_back_ = true;
  while (!held_back_.empty() &&
         (phase_ != Phase::kServing || held_back_.front().append <= last_committed_)) {
    Behind next = std::move(held_back_.front());
    held_back_.pop_front();
    // Do not wait for appends issued after the command arrived: they may never stop coming.
    execute_command(std::move(next.command), std::move(next.done));
  }
  running_held_back_ = false;
}

template <class Machine>
void ShardRunner<Machine>::topic_deleted(const std::string& topic) {
  if (phase_ == Phase::kLoading) {
    topics_deleted_while_loading_.push_back(topic);
    return;
  }
  Effects effects;
  shard_.topic_deleted(topic, now(), effects);
  carry_out(std::move(effects));
}

template <class Machine>
void ShardRunner<Machine>::topics_changed(const std::set<Uuid>& ids, bool trash_changed) {
  if (phase_ != Phase::kServing || is_failing_) return;
  Effects effects;
  shard_.topics_changed(ids, trash_changed, now(), effects);
  carry_out(std::move(effects));
}

template <class Machine>
void ShardRunner<Machine>::reconcile_topics() {
  if (phase_ != Phase::kServing || is_failing_) return;
  Effects effects;
  shard_.reconcile_topics(now(), effects);
  carry_out(std::move(effects));
}

template <class Machine>
void ShardRunner<Machine>::resign() {
  if (phase_ == Phase::kResigned) return;
  phase_ = Phase::kResigned;
  report(Condition::kCoordinatorNotLoading, "");
  report(Condition::kBadRecordsSkipped, "");
  timer_.cancel();
  Effects effects;
  shard_.resign(effects);
  carry_out(std::move(effects));
}

// ---- Effects ----

template <class Machine>
void ShardRunner<Machine>::carry_out(Effects effects) {
  bool reload = false;
  while (true) {
    shard_.perform(effects);
    if (!effects.reload && effects.appends.empty() && effects.answers.empty()) break;
    Effects consequences;
    for (const Append& one : effects.appends) {
      // After a refused append, a later one would leave a gap in what the shard has decided.
      if (!consequences.reload) append(one, consequences);
    }
    for (Answer<Result>& answer : effects.answers) {
      const auto found = waiting_.find(answer.token);
      if (found == waiting_.end()) continue;
      Done done = std::move(found->second);
      waiting_.erase(found);
      done(std::move(answer.result));
    }
    reload |= effects.reload;
    effects = std::move(consequences);
  }
  if (phase_ == Phase::kResigned) return run_held_back();
  if (reload) {
    phase_ = Phase::kLoading;
    last_committed_ = last_append_;
    loader_ = nullptr;
    is_failing_ = true;
    loop_.after(reload_backoff_.next(), [weak = this->weak_from_this()] {
      const auto self = weak.lock();
      if (self != nullptr && self->phase_ == Phase::kLoading) self->begin_loading();
    });
  }
  set_timer();
  run_held_back();
}

template <class Machine>
void ShardRunner<Machine>::append(const Append& append, Effects& consequences) {
  DCHECK_GT(append.id, last_append_) << "appends are out of order";
  const AppendId before = std::exchange(last_append_, append.id);
  std::optional<partition::ProduceResult> answer = log_->append(
      append, loop_.now() + options_.commit_timeout, loop_,
      [weak = this->weak_from_this(), id = append.id](const partition::ProduceResult& late) {
        const auto self = weak.lock();
        if (self == nullptr) return;
        Effects effects;
        self->appended(id, late.error, late.message, effects);
        self->carry_out(std::move(effects));
      });
  if (!answer.has_value()) return;
  // After an immediate error nothing is in the log, unless a write has failed halfway.
  const bool refused = answer->error != kafka::ErrorCode::kNone &&
                       answer->error != kafka::ErrorCode::kKafkaStorageError;
  if (refused && !std::holds_alternative<std::monostate>(append.transaction)) {
    last_append_ = before;
    return shard_.append_refused(append.id, answer->error, consequences);
  }
  appended(append.id, answer->error, answer->message, consequences);
}

template <class Machine>
void ShardRunner<Machine>::appended(AppendId id, kafka::ErrorCode error, const std::string& message,
                                    Effects& consequences) {
  if (phase_ == Phase::kResigned) return;
  if (error == kafka::ErrorCode::kNone) {
    last_committed_ = std::max(last_committed_, id);
    shard_.committed(id, now(), consequences);
    reload_backoff_.reset();
    if (std::exchange(is_failing_, false)) shard_.reconcile_topics(now(), consequences);
    return;
  }
  LOG_EVERY_N(WARNING, 20) << "changes to " << kSubject << " could not be written to " << name()
                           << ": " << kafka::error_name(error) << (message.empty() ? "" : ", ")
                           << message << "; the " << kSubject
                           << " are reloaded from the committed log";
  shard_.append_failed(id, error, consequences);
}

// ---- Time ----

template <class Machine>
void ShardRunner<Machine>::set_timer() {
  const std::optional<Instant> deadline = shard_.next_deadline();
  if (!deadline.has_value()) return;
  // A timer that fires early costs less than resetting the timer on each heartbeat.
  if (timer_.pending() && timer_at_ <= *deadline) return;
  timer_at_ = *deadline;
  timer_.at(timer_at_, [this] {
    if (phase_ == Phase::kResigned) return;
    const auto self = this->shared_from_this();  // a response may drop the last reference
    Effects effects;
    shard_.tick(now(), effects);
    carry_out(std::move(effects));
  });
}

}  // namespace barnabas::coordinator
