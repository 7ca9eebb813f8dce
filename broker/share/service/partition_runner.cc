#include "broker/share/service/partition_runner.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/escape.h"
#include "common/log_limit.h"
#include "common/probe.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::share {

using kafka::ErrorCode;
using Phase = SharePartition::Phase;

PartitionRunner::PartitionRunner(Key key, LeaderEpoch epoch,
                                 std::shared_ptr<partition::Partition> replica,
                                 std::shared_ptr<Links> links, std::unique_ptr<Random> random)
    : key_(std::move(key)),
      epoch_(epoch),
      replica_(std::move(replica)),
      links_(std::move(links)),
      loop_(links_->loop()),
      random_(std::move(random)),
      used_at_(loop_.now()) {}

Now PartitionRunner::now() const { return {loop_.now(), links_->services().clock.wall()}; }

// stop() may drop the state from another thread after this check, so `function` must check again.
template <class Function>
auto PartitionRunner::while_current(Function function) {
  return [weak = weak_from_this(), generation = generation_,
          function = std::move(function)](auto... arguments) mutable {
    const std::shared_ptr<PartitionRunner> self = weak.lock();
    if (self == nullptr) return;
    {
      MutexLock lock(self->mutex_);
      if (self->generation_ != generation || self->stopped()) return;
    }
    function(*self, std::move(arguments)...);
  };
}

// ---- Life cycle ----

void PartitionRunner::start() {
  MutexLock lock(mutex_);
  loop_.post(while_current([](PartitionRunner& self) {
    self.refresh_settings();
    self.load();
  }));
}

void PartitionRunner::settings_changed() {
  loop_.post([weak = weak_from_this()] {
    const std::shared_ptr<PartitionRunner> self = weak.lock();
    if (self != nullptr && !self->stopped()) self->refresh_settings();
  });
}

void PartitionRunner::refresh_settings() {
  const api::Services& services = links_->services();
  metadata::ShareGroupSettings settings;
  bool outlasts_retention = false;
  services.session.with_image([&](const metadata::Image& image) {
    settings = metadata::share_group_settings(image, key_.group, services.options.self,
                                              services.options.topic_defaults);
    if (settings.delivery_delay.count() == 0) return;
    const auto topic = metadata::topic_settings(image, replica_->topic(), services.options.self);
    outlasts_retention = topic.deletes && topic.retention_ms >= 0 &&
                         topic.retention_ms <= settings.delivery_delay.count();
  });
  delays_.store(settings.delivery_delay.count() > 0, std::memory_order_relaxed);
  static LogLimit limit(std::chrono::seconds(10));
  if (outlasts_retention && limit.admit(loop_.now()).has_value()) {
    LOG(WARNING) << "retention.ms of " << replica_->topic()
                 << " does not exceed share.delivery.delay.ms of share group "
                 << escape_text(key_.group) << ", so records can be deleted before their delivery";
  }
  MutexLock lock(mutex_);
  if (std::exchange(settings_, settings) == settings || active_ == nullptr) return;
  active_->partition.configure(std::move(settings));
  update_charge();
  after_change();
}

void PartitionRunner::stop() {
  MutexLock lock(mutex_);
  stopped_.store(true, std::memory_order_release);
  drop_state();
}

bool PartitionRunner::evict_if_idle() {
  MutexLock lock(mutex_);
  std::erase_if(waiters_, [](const auto& waiter) { return waiter.expired(); });
  if (!waiters_.empty() || loop_.now() - used_at_ < kMaxIdle) return false;
  if (active_ != nullptr &&
      (!active_->writer.idle() ||
       active_->partition.count(Phase::kAcquired) + active_->partition.count(Phase::kArchiving) >
           0)) {
    // The write is fenced if the group has been reset or deleted.
    active_->writer.request();
    after_change();
    return false;
  }
  stopped_.store(true, std::memory_order_release);
  drop_state();
  return true;
}

void PartitionRunner::drop_state() {
  ++generation_;
  if (active_ != nullptr) {
    dropped_counters_.add(active_->partition.counters());
    for (OpenAck& ack : active_->acks) {
      ack.loop->post(
          [done = std::move(ack.done)]() mutable { done(ErrorCode::kNotLeaderOrFollower); });
    }
    active_.reset();
  }
  wake_all();
}

void PartitionRunner::add_facts(DeliveryFacts& facts) const {
  MutexLock lock(mutex_);
  facts.counters.add(dropped_counters_);
  facts.failed_writes += failed_writes_;
  if (stopped()) return;
  ++facts.partitions;
  if (active_ == nullptr) {
    ++facts.loading;
    return;
  }
  facts.counters.add(active_->partition.counters());
  facts.acquired += active_->partition.count(Phase::kAcquired);
  facts.waiting += active_->partition.count(Phase::kWaiting);
  facts.look_ahead += active_->partition.look_ahead_size();
  if (active_->held.records > 0) ++facts.held[key_.group];
}

// ---- Loading ----

ErrorCode PartitionRunner::list_boundaries(std::vector<EpochBoundary>& into) const {
  for (int32_t epoch = epoch_.value() - 1; epoch >= 0 && into.size() < kMaxEpochBoundaries;) {
    const auto [error, found] = replica_->epoch_end(LeaderEpoch{epoch}, epoch_);
    if (error != ErrorCode::kNone) return error;
    // The log gives the same offset for all epochs before its first.
    if (found.end == kNoOffset || (!into.empty() && found.end.value() >= into.back().end)) break;
    into.push_back({std::max(found.epoch.value(), 0), found.end.value()});
    epoch = into.back().epoch - 1;
  }
  return ErrorCode::kNone;
}

void PartitionRunner::load() {
  Command command(Command::Kind::kRead, key_);
  command.leader_epoch = epoch_.value();
  const ErrorCode error = list_boundaries(command.boundaries);
  Links::StateDone done;
  {
    MutexLock lock(mutex_);
    if (error != ErrorCode::kNone) return retry_load(error);
    done = while_current([sent = loop_.now()](PartitionRunner& self, Result result) {
      self.read_returned(std::move(result), sent);
    });
  }
  links_->send(std::move(command), std::move(done));
}

void PartitionRunner::read_returned(Result result, Instant sent) {
  if (result.error == ErrorCode::kNone && result.start < 0) return find_start(result.state_epoch);
  MutexLock lock(mutex_);
  if (result.error != ErrorCode::kNone) return retry_load(result.error);
  load_error_ = ErrorCode::kNone;
  StoredState stored(result.start);
  stored.merge(result.start, result.batches);
  INJECTED_BUG("share: a new leader loads only the start offset",
               stored = StoredState(result.start));
  if (!result.batches.empty()) reached("share: a leader loaded records in flight");
  loop_.after(kTakeover,
              while_current([stored = std::move(stored), epoch = result.state_epoch,
                             sent](PartitionRunner& self) { self.activate(stored, epoch, sent); }));
}

// No leader has delivered anything yet, so the kTakeover wait is not needed.
void PartitionRunner::find_start(int32_t state_epoch) {
  using Kind = metadata::ShareOffsetReset::Kind;
  const auto found = std::make_shared<partition::ListOffsetsResult>();
  partition::ListOffsetsArgs args;
  args.leader_epoch = epoch_;
  Task then;
  {
    MutexLock lock(mutex_);
    load_error_ = ErrorCode::kNone;
    const metadata::ShareOffsetReset& reset = settings_.auto_offset_reset;
    if (reset.kind == Kind::kEarliest) args.kind = partition::ListOffsetsKind::kEarliest;
    if (reset.kind == Kind::kByDuration) args.kind = partition::ListOffsetsKind::kTimestamp;
    args.timestamp_ms =
        std::max<int64_t>(0, (now().wall - reset.duration).time_since_epoch().count());
    then = while_current([found, state_epoch](PartitionRunner& self) {
      if (found->error == ErrorCode::kNone) {
        return self.activate(StoredState(found->offset.value()), state_epoch, Instant::min());
      }
      MutexLock relock(self.mutex_);
      self.retry_load(found->error);
    });
  }
  links_->off_loop(
      [found, args, replica = replica_] {
        // The end first: a record that arrives between the two lookups is then not skipped.
        partition::ListOffsetsArgs latest = args;
        latest.kind = partition::ListOffsetsKind::kLatest;
        *found = replica->list_offsets(latest);
        if (found->error != ErrorCode::kNone || args.kind == latest.kind) return;
        const partition::ListOffsetsResult answer = replica->list_offsets(args);
        if (answer.error != ErrorCode::kNone || answer.offset != kNoOffset) *found = answer;
      },
      std::move(then));
}

void PartitionRunner::retry_load(ErrorCode error) {
  // Other errors, such as an unavailable coordinator, are not reported: fetches just wait.
  load_error_ = error == ErrorCode::kGroupIdNotFound     ? ErrorCode::kUnknownTopicOrPartition
                : error == ErrorCode::kFencedLeaderEpoch ? ErrorCode::kNotLeaderOrFollower
                                                         : ErrorCode::kNone;
  static LogLimit limit(std::chrono::seconds(10));
  if (load_backoff_.at_max() && limit.admit(loop_.now()).has_value()) {
    LOG(WARNING) << "cannot load the state of share group " << escape_text(key_.group) << " for "
                 << replica_->topic() << "-" << key_.partition.index << ": "
                 << kafka::error_name(error) << "; retrying";
  }
  loop_.after(load_backoff_.next(), while_current([](PartitionRunner& self) { self.load(); }));
}

void PartitionRunner::activate(const StoredState& stored, int32_t state_epoch,
                               Instant confirmed_at) {
  MutexLock lock(mutex_);
  if (stopped()) return;
  load_backoff_.reset();
  active_ = std::make_unique<Active>(Active{SharePartition(stored, settings_, now(), *random_),
                                            StateWriter(confirmed_at), state_epoch});
  if (confirmed_at == Instant::min()) active_->writer.request();  // the new start offset
  wake_all();
  after_change();
}

// ---- Timers and writes ----

void PartitionRunner::wake_all() {
  ++version_;
  for (const std::weak_ptr<partition::Waiter>& weak : waiters_) {
    if (const auto waiter = weak.lock()) waiter->wake();
  }
  waiters_.clear();
}

Instant PartitionRunner::next_event() const {
  const bool has_letters = !active_->writing && active_->partition.count(Phase::kArchiving) > 0;
  return std::min({active_->partition.next_deadline().value_or(Instant::max()),
                   active_->writer.due().value_or(Instant::max()),
                   has_letters ? active_->retry_at : Instant::max(), next_held_check(),
                   next_log_check()});
}

void PartitionRunner::after_change() {
  active_->writer.add(active_->partition.take_changes());
  const uint64_t version = active_->partition.version();
  if (std::exchange(active_->seen_version, version) != version) wake_all();
  if (step_posted_ || next_event() >= timer_at_) return;
  step_posted_ = true;
  loop_.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->step();
  });
}

void PartitionRunner::step() {
  std::optional<Command> command;
  Links::StateDone written;
  DeadLetterJob job;
  absl::AnyInvocable<void(DeadLetterOutcome)> job_done;
  {
    MutexLock lock(mutex_);
    step_posted_ = active_ != nullptr;  // keeps after_change() from posting another step
    if (active_ == nullptr) return;
    Active& active = *active_;
    const Now time = now();
    active.partition.tick(time);
    after_change();
    step_posted_ = false;
    if (next_held_check() <= time.steady) {
      active.held_check_at = time.steady + kHeldKeyInterval;
      const kafka::HeldKey before = std::exchange(active.held, active.partition.held_key());
      if (before.records + active.held.records > 0) active.writer.request();
    }
    if (next_log_check() <= time.steady) {
      active.log_check_at = Instant::max();
      loop_.post(while_current([](PartitionRunner& self) { self.check_log(); }));
    }
    if (auto write = active.writer.take(active.partition.start(), time.steady)) {
      command.emplace(Command::Kind::kWrite, key_);
      command->state_epoch = active.state_epoch;
      command->leader_epoch = epoch_.value();
      command->start = write->start;
      command->batches = std::move(write->batches);
      command->dead_letter_error = active.error;
      command->held = active.held;
      written = while_current([id = write->id](PartitionRunner& self, const Result& result) {
        self.write_returned(id, result.error);
      });
    }
    if (!active.writing && active.retry_at <= time.steady &&
        active.partition.count(Phase::kArchiving) > 0) {
      active.writing = true;
      job = {replica_,
             key_.group,
             settings_.dead_letter_topic,
             settings_.copy_dead_letters,
             active.cursor.next(active.partition, kMaxDeadLettersPerWrite),
             settings_.creates_dead_letter_topic};
      job_done = while_current([](PartitionRunner& self, DeadLetterOutcome outcome) {
        self.dead_letters_returned(std::move(outcome));
      });
    }
    // A timer that fires early costs less than a new one for each acquisition.
    if (const Instant next = next_event(); next < timer_at_) {
      loop_.cancel(timer_);
      timer_at_ = next;
      timer_ = loop_.at(next, [weak = weak_from_this()] {
        const std::shared_ptr<PartitionRunner> self = weak.lock();
        if (self == nullptr) return;
        {
          MutexLock relock(self->mutex_);
          self->timer_ = 0;
          self->timer_at_ = Instant::max();
        }
        self->step();
      });
    }
  }
  if (command.has_value()) links_->send(*std::move(command), std::move(written));
  if (job_done != nullptr) write_dead_letters(links_, std::move(job), std::move(job_done));
}

void PartitionRunner::write_returned(StateWriter::WriteId id, ErrorCode error) {
  MutexLock lock(mutex_);
  if (active_ == nullptr) return;
  if (error == ErrorCode::kFencedLeaderEpoch || error == ErrorCode::kFencedStateEpoch) {
    drop_state();
    return retry_load(error);
  }
  Active& active = *active_;
  if (error != ErrorCode::kNone) {
    ++failed_writes_;
    active.writer.failed(id, loop_.now());
    return after_change();
  }
  active.partition.stored(active.writer.succeeded(id));
  update_charge();
  for (auto& acks = active.acks; !acks.empty() && acks.front().write <= id; acks.pop_front()) {
    acks.front().loop->post(
        [done = std::move(acks.front().done)]() mutable { done(ErrorCode::kNone); });
  }
  if (std::exchange(active.fetch_is_held, false)) wake_all();
  after_change();
}

void PartitionRunner::dead_letters_returned(DeadLetterOutcome outcome) {
  MutexLock lock(mutex_);
  if (active_ == nullptr) return;
  Active& active = *active_;
  active.writing = false;
  const Instant began = std::exchange(active.read_wait_began, std::nullopt).value_or(loop_.now());
  const Duration waited = loop_.now() - began;
  if (outcome.local_start.has_value() && waited < kMaxReadWait) {
    // If the cursor moved on, the cache could evict the record before its next turn.
    active.read_wait_began = began;
    active.cursor.move_to(outcome.letters.front().first);
    active.retry_at = loop_.now() + std::max(kFirstRetry, waited / 5);
    return after_change();
  }
  active.cursor.move_to(outcome.letters.back().end);
  // In an outage of the store, the local records must not wait for each tiered one.
  if (outcome.local_start.has_value()) active.cursor.defer_until(*outcome.local_start);
  if (outcome.error.empty()) {
    active.partition.retire(outcome.letters, outcome.gaps);
    active.backoff.reset();
    if (active.partition.phase(active.error_offset) != Phase::kArchiving) active.error.clear();
    return after_change();
  }
  reached("share: a dead letter was kept");
  static LogLimit limit(std::chrono::seconds(10));
  if (limit.admit(loop_.now()).has_value()) {
    LOG(WARNING) << "share group " << escape_text(key_.group) << " keeps "
                 << active.partition.count(Phase::kArchiving) << " failed records of "
                 << replica_->topic() << "-" << key_.partition.index << ": " << outcome.error;
  }
  active.retry_at = loop_.now() + active.backoff.next();
  active.error_offset = outcome.letters.front().first;
  outcome.error.resize(std::min(outcome.error.size(), kafka::kMaxDeadLetterErrorBytes));
  if (std::exchange(active.error, outcome.error) != outcome.error) active.writer.request();
  after_change();
}

// ---- The look-ahead ----

void PartitionRunner::start_scan(ScanJob job) {
  active_->scanning = true;
  const auto scan = std::make_shared<KeyScan>();
  Task done = while_current([scan](PartitionRunner& self) { self.scan_returned(*scan); });
  loop_.post([links = links_, scan, job = std::move(job), done = std::move(done)]() mutable {
    links->off_loop([scan, job = std::move(job)] { *scan = scan_keys(job); }, std::move(done));
  });
}

void PartitionRunner::scan_returned(const KeyScan& scan) {
  MutexLock lock(mutex_);
  if (active_ == nullptr) return;
  active_->scanning = false;
  active_->partition.look_ahead(scan);
  update_charge();
  wake_all();
  after_change();
}

void PartitionRunner::update_charge() {
  if (!active_->charge.has_value() || active_->scanning) return;
  active_->charge->set(static_cast<size_t>(active_->partition.look_ahead_size()) *
                       KeyOrder::kBytesPerRecord);
}

Instant PartitionRunner::next_held_check() const {
  const bool needed = active_->held.records > 0 || active_->partition.look_ahead_is_crowded();
  return needed ? active_->held_check_at : Instant::max();
}

Instant PartitionRunner::next_log_check() const {
  return active_->partition.holds_records() ? active_->log_check_at : Instant::max();
}

// The replica reports neither a new log start nor a compaction, so the runner polls.
void PartitionRunner::check_log() {
  const api::Services& services = links_->services();
  bool compacts = false;
  services.session.with_image([&](const metadata::Image& image) {
    compacts = metadata::topic_settings(image, replica_->topic(), services.options.self).compacted;
  });
  const partition::PartitionView log = replica_->view();
  const auto read = std::make_shared<partition::FetchResult>();
  partition::FetchArgs args;
  Task done;
  {
    MutexLock lock(mutex_);
    if (active_ == nullptr) return;
    if (!log.leading || log.leader_epoch != epoch_) return continue_log_check(std::nullopt);
    Active& active = *active_;
    active.partition.log_start_moved(log.log_start.value());
    active.was_compacted |= compacts;
    // Tiered records are not compacted.
    const int64_t from = active.partition.first_unfinished(
        std::max({active.log_check_from, log.log_start.value(), log.local_start.value()}));
    const int64_t offsets = active.partition.look_ahead_end() - from;
    if (!active.was_compacted || offsets <= 0) return continue_log_check(std::nullopt);
    if (active.log_check_from == 0) {
      const int64_t removed = log.traffic.bytes_in - static_cast<int64_t>(log.size_bytes);
      if (std::exchange(active.removed_bytes, removed) == removed &&
          loop_.now() < active.reread_at) {
        return continue_log_check(std::nullopt);
      }
      active.reread_at = loop_.now() + kUnchangedLogInterval;
    }
    after_change();
    args = fetch_args({from, std::min(offsets, SharePartition::kMaxScanRecords)}, kMaxScanBytes);
    args.at_least_one = true;
    done = while_current(
        [read, from](PartitionRunner& self) { self.log_check_returned(Offset{from}, *read); });
  }
  links_->off_loop([read, args, replica = replica_] { *read = replica->fetch(args); },
                   std::move(done));
}

void PartitionRunner::continue_log_check(std::optional<int64_t> from) {
  active_->log_check_from = from.value_or(0);
  active_->log_check_at =
      loop_.now() + (from.has_value() ? kLogCheckReadInterval : kLogCheckInterval);
  after_change();
}

}  // namespace barnabas::share
