#include "broker/partition/compaction_scheduler.h"

#include <algorithm>
#include <atomic>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/mutex.h"

namespace barnabas::partition {
namespace {

// A step takes a tenth of a second of the rate, within these limits. The first cleaner's thread
// also scrubs, repairs and creates the journal's files, between two steps.
constexpr uint64_t kCleanerStepsPerSecond = 10;
constexpr uint64_t kMinCleanerStepBytes = 1024;
constexpr uint64_t kMaxCleanerStepBytes = uint64_t{4} << 20;
// A throttled cleaner checks this often whether the rate was raised.
constexpr std::chrono::duration<double> kLongestCleanerWait = std::chrono::seconds(1);

}  // namespace

// The state that the cleaners share. Thread-safe. Its lock is never held while waiting for a
// partition or the disk, because the metadata loop takes it.
class CompactionScheduler::Rounds {
 public:
  Rounds(std::shared_ptr<const UpkeepSettings> settings, std::shared_ptr<CompactionTotals> totals)
      : settings_(std::move(settings)), totals_(std::move(totals)) {}

  void stop() EXCLUDES(mutex_) {
    stopped_ = true;
    Shells unfinished;  // released after the lock
    MutexLock lock(mutex_);
    unfinished.swap(round_);
  }
  bool stopped() const { return stopped_; }
  size_t keys_bytes() const { return settings_->compaction_keys_bytes / cleaners(); }
  uint64_t step_bytes() const {
    return std::clamp(settings_->compaction_bytes_per_second / kCleanerStepsPerSecond,
                      kMinCleanerStepBytes, kMaxCleanerStepBytes);
  }

  // Begins a round if one is due. Returns the numbers of the cleaners that the caller must start.
  std::vector<size_t> begin(Shells here, Instant now) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (round_ == nullptr) {
      // By the current setting, so that a change shortens a pause that has begun.
      if (ended_.has_value() && now < *ended_ + settings_->compaction_pause.load()) return {};
      round_ = std::move(here);
      next_ = 0;
    }
    std::vector<size_t> idle;
    for (size_t number = 0; number < cleaners(); ++number) {
      if (running_.insert(number).second) idle.push_back(number);
    }
    return idle;
  }

  // The round's next partition. nullptr: this cleaner must end.
  Shell next(size_t cleaner, Instant now) EXCLUDES(mutex_) {
    Shells finished;  // released after the lock
    MutexLock lock(mutex_);
    if (round_ != nullptr && next_ == round_->size()) {
      finished.swap(round_);
      ended_ = now;
    }
    if (round_ != nullptr && cleaner < cleaners()) return (*round_)[next_++];
    running_.erase(cleaner);
    return nullptr;
  }

  void skip(std::optional<TopicPartition> id) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    skipped_ = id;
  }
  // False: the partition is skipped, or another cleaner has it.
  bool claim(const PartitionShell& shell) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return shell.id() != skipped_ && claimed_.emplace(shell.topic(), shell.id().index).second;
  }
  void release(const PartitionShell& shell) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    claimed_.erase({shell.topic(), shell.id().index});
  }

  // Counts one step of a pass.
  void charge(storage::CompactionBytes before, storage::CompactionBytes after) EXCLUDES(mutex_) {
    totals_->read += after.read - before.read;
    totals_->written += after.written - before.written;
    totals_->skipped += after.skipped - before.skipped;
    MutexLock lock(mutex_);
    owed_bytes_ += static_cast<double>(after.io() - before.io());
  }
  // How long a cleaner must wait before it asks again. Zero: it may take a step.
  Duration throttle(Instant now) EXCLUDES(mutex_) {
    using Seconds = std::chrono::duration<double>;
    const auto rate = static_cast<double>(settings_->compaction_bytes_per_second);
    MutexLock lock(mutex_);
    if (now > paid_at_) {
      owed_bytes_ = std::max(0.0, owed_bytes_ - rate * Seconds(now - paid_at_).count());
      paid_at_ = now;
    }
    return std::chrono::duration_cast<Duration>(
        std::min(Seconds(owed_bytes_ / rate), kLongestCleanerWait));
  }

 private:
  size_t cleaners() const { return std::clamp<size_t>(settings_->cleaners, 1, kMaxCleaners); }

  const std::shared_ptr<const UpkeepSettings> settings_;
  const std::shared_ptr<CompactionTotals> totals_;
  std::atomic<bool> stopped_ = false;
  Mutex mutex_;
  Shells round_ GUARDED_BY(mutex_);  // nullptr: between rounds
  size_t next_ GUARDED_BY(mutex_) = 0;
  std::optional<Instant> ended_ GUARDED_BY(mutex_);
  std::set<size_t> running_ GUARDED_BY(mutex_);
  // By name, because a recreated topic has the same directory as the one that a pass began with.
  std::set<std::pair<std::string, PartitionIndex>> claimed_ GUARDED_BY(mutex_);
  std::optional<TopicPartition> skipped_ GUARDED_BY(mutex_);
  double owed_bytes_ GUARDED_BY(mutex_) = 0;  // read or written ahead of the rate
  Instant paid_at_ GUARDED_BY(mutex_);
};

// Used on its own loop. The task of its next step owns it.
class CompactionScheduler::Cleaner {
 public:
  Cleaner(std::shared_ptr<Rounds> rounds, size_t number, storage::Disk& disk, Executor& loop)
      : rounds_(std::move(rounds)), number_(number), disk_(disk), loop_(loop) {}

  static void run(std::unique_ptr<Cleaner> self) {
    if (self->rounds_->stopped()) return;
    Executor& loop = self->loop_;
    const Duration wait = self->rounds_->throttle(loop.now());
    if (wait == Duration::zero() && !self->step()) return;
    Task again = [self = std::move(self)]() mutable { run(std::move(self)); };
    if (wait == Duration::zero()) return loop.post(std::move(again));
    loop.after(wait, std::move(again));
  }

 private:
  // False: no partition is left. One that is not dirty enough takes microseconds.
  bool step() {
    if (job_ == nullptr) {
      do {
        shell_ = rounds_->next(number_, loop_.now());
        if (shell_ == nullptr) return false;
      } while (!shell_->is_compacted() || !rounds_->claim(*shell_));
      job_ = shell_->plan_compaction(disk_, rounds_->keys_bytes());
    }
    if (job_ != nullptr) {
      const storage::CompactionBytes before = job_->compactor().bytes();
      const bool has_more = shell_->continue_compaction(*job_, rounds_->step_bytes());
      rounds_->charge(before, job_->compactor().bytes());
      if (has_more) return true;
    }
    job_.reset();
    rounds_->release(*std::exchange(shell_, nullptr));
    return true;
  }

  const std::shared_ptr<Rounds> rounds_;
  const size_t number_;
  storage::Disk& disk_;
  Executor& loop_;
  Shell shell_;
  std::unique_ptr<CompactionJob> job_;
};

CompactionScheduler::CompactionScheduler(const PartitionsOptions& options, storage::Disk& disk,
                                         std::shared_ptr<CompactionTotals> totals)
    : options_(options),
      disk_(disk),
      rounds_(std::make_shared<Rounds>(options.environment.upkeep, std::move(totals))) {}

void CompactionScheduler::tick(Shells here, Instant now) {
  if (options_.background == nullptr || rounds_->stopped()) return;
  for (const size_t number : rounds_->begin(std::move(here), now)) {
    const bool has_own_loop = number > 0 && options_.cleaner_loop != nullptr;
    Executor& loop = has_own_loop ? options_.cleaner_loop(number) : *options_.background;
    loop.post([cleaner = std::make_unique<Cleaner>(rounds_, number, disk_, loop)]() mutable {
      Cleaner::run(std::move(cleaner));
    });
  }
}

void CompactionScheduler::skip(std::optional<TopicPartition> id) { rounds_->skip(id); }

void CompactionScheduler::stop() { rounds_->stop(); }

}  // namespace barnabas::partition
