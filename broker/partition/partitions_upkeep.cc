// Upkeep: checkpoints, retention, log starts, directories of deleted replicas, and clean shutdown.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/partition/local_partitions.h"
#include "common/metrics/conditions.h"
#include "common/status.h"

namespace barnabas::partition {
namespace {

// Invalid data below the checkpointed recovery point is treated as damage, not as a torn write from
// an unclean stop.
constexpr Duration kCheckpointsEvery = std::chrono::seconds(5);
constexpr Duration kLeftoversEvery = std::chrono::seconds(60);
// The most active replicas that one tick handles. The rest wait for the next tick.
constexpr size_t kTickedAtOnce = 5000;
constexpr Duration kMoment = std::chrono::milliseconds(100);
constexpr size_t kLookedAtOnce = 1000;  // for retention, which may have to read an index

// A success clears the job's upkeep_failing condition.
void report_upkeep(const PartitionsOptions& options, const char* job, const absl::Status& status) {
  const std::string trouble = status.ok() ? "" : absl::StrCat(job, ": ", status.message());
  LOG_IF(WARNING, !status.ok()) << trouble;
  if (options.conditions != nullptr)
    options.conditions->set(Condition::kUpkeepFailing, job, trouble);
}

}  // namespace

void LocalPartitions::tick() {
  const Shells here = shells();
  const Instant now = options_.environment.clock.now();
  if (now - leftovers_at_ >= kLeftoversEvery) {
    leftovers_at_ = now;
    leftovers_ = true;
  }
  if (!std::exchange(keeping_up_, true)) {
    upkeep_.run([this, here, leftovers = std::exchange(leftovers_, false)]() -> Task {
      return [this, result = run_upkeep(*here, leftovers)] {
        keeping_up_ = false;
        checkpoints_stale_ |= result.any_active;
        leftovers_ |= result.leftovers;
        if (failed_.ok()) failed_ = result.disk_failure;
        // If the replica was already dispensable, no further metadata change triggers this check.
        for (const Shell& shell : result.damaged)
          handle_damaged_replica(shell->id(), shell->committed());
        for (const auto& [id, bytes] : result.sizes) {
          if (sizes_.size(id) != bytes && shell(id) != nullptr) sizes_.set_size(id, bytes);
        }
        if (result.measured_all) sizes_.measured_all();
      };
    });
  }
  if (std::exchange(topics_write_failed_, false)) {
    topics_stale_ = true;
    next_step();
  }
  write_checkpoints(here, now);
  look_at_compaction(here, now);
}

void LocalPartitions::add_active(std::shared_ptr<Partition> replica) {
  MutexLock lock(active_mutex_);
  active_.emplace_back(replica);
}

std::vector<LocalPartitions::Shell> LocalPartitions::take_active() {
  std::vector<Shell> taken;
  MutexLock lock(active_mutex_);
  for (; !active_.empty() && taken.size() < kTickedAtOnce; active_.pop_front()) {
    if (auto alive = active_.front().lock()) {
      taken.push_back(std::static_pointer_cast<PartitionShell>(std::move(alive)));
    }
  }
  return taken;
}

LocalPartitions::Upkeep LocalPartitions::run_upkeep(const std::vector<Shell>& here,
                                                    bool leftovers) {
  Upkeep result;
  for (size_t i = 0; i < std::min(here.size(), options_.quiet_rechecks); ++i) {
    const Shell& shell = here[next_quiet_++ % here.size()];
    if (shell->quiet()) shell->tick();
  }
  const std::vector<Shell> active = take_active();
  for (const Shell& shell : active) {
    if (shell->tick_active()) add_active(shell);
    result.disk_failure.Update(shell->disk_failure());
    if (shell->damaged()) result.damaged.push_back(shell);
    result.sizes.emplace_back(shell->id(), static_cast<int64_t>(shell->view().size_bytes));
  }
  ticked_ += active.size();
  result.measured_all = ticked_ >= here.size();
  result.any_active = !active.empty();
  const Instant now = options_.environment.clock.now();
  remove_deleted(active, now);
  look_at_retention(here, now);
  if (!leftovers) return result;
  const absl::StatusOr<bool> more = remove_leftovers();
  result.leftovers = more.value_or(true);
  if (is_disk_failure(more.status())) result.disk_failure.Update(more.status());
  report_upkeep(options_, "removing deleted replicas", more.status());
  return result;
}

void LocalPartitions::write_checkpoints(Shells here, Instant now) {
  if (checkpointing_ || !checkpoints_stale_ || now - written_ < kCheckpointsEvery) return;
  checkpoints_stale_ = false;
  checkpointing_ = true;
  files_.run([this, now, here = std::move(here), silent = without_log()]() -> Task {
    return [this, now, status = checkpoints_.write(*here, silent)] {
      checkpoints_stale_ |= !status.ok();
      checkpointing_ = false;
      // On a very slow disk the files thread still gets a pause for its other jobs.
      written_ = std::max(now, options_.environment.clock.now() - kCheckpointsEvery / 2);
      note_disk_failure(status);
      report_upkeep(options_, "writing checkpoints", status);
    };
  });
}

void LocalPartitions::note_disk_failure(const absl::Status& status) {
  if (is_disk_failure(status) && failed_.ok()) failed_ = status;
}

// Removes the files that retention has marked as deleted, for at most kMoment: the next tick must
// check follower lag on time.
void LocalPartitions::remove_deleted(const std::vector<Shell>& active, Instant begun) {
  const Clock& clock = options_.environment.clock;
  for (size_t i = 0; i < active.size(); ++i) {
    const Shell& shell = active[next_deleted_ % active.size()];
    while (shell->remove_deleted()) {
      if (clock.now() - begun >= kMoment) return;  // the next call resumes here
    }
    ++next_deleted_;
    if (clock.now() - begun >= kMoment) return;
  }
}

// Works for about kMoment, and leaves the rest to the next tick.
absl::StatusOr<bool> LocalPartitions::remove_leftovers() {
  constexpr size_t kFilesAtOnce = 64;
  const Clock& clock = options_.environment.clock;
  const Instant begun = clock.now();
  bool more = false;
  do {
    ASSIGN_OR_RETURN(more,
                     directory_.remove_leftovers(clock.wall(), options_.stray_keep, kFilesAtOnce));
  } while (more && clock.now() - begun < kMoment);
  return more;
}

// ---- Log starts ----

void LocalPartitions::look_at_retention(const std::vector<Shell>& here, Instant now) {
  if (!retention_at_.has_value()) retention_at_ = now + options_.retention_check;
  if (now >= *retention_at_) {
    retention_at_ = now + options_.retention_check;
    to_look_at_ = here.size();
  }
  for (size_t i = 0; i < kLookedAtOnce && to_look_at_ > 0 && !here.empty(); ++i, --to_look_at_) {
    here[next_look_++ % here.size()]->look_at_retention();
  }
}

// ---- Compaction ----

// Visits all compacted partitions in turn; one that is not dirty enough takes microseconds. Each
// partition is a separate task, because the same thread also creates the journal's files.
struct LocalPartitions::CompactionRound {
  const Shells partitions;
  const std::shared_ptr<std::atomic<bool>> stopped;
  const size_t keys_bytes;
  storage::Disk& disk;
  Executor& loop;
  absl::AnyInvocable<void(size_t next, uint64_t io_bytes)> done;
  const uint64_t io_bytes_max;  // the round pauses after the partition that exceeds this
  size_t next = 0;
  uint64_t io_bytes = 0;

  static void go_on(std::shared_ptr<CompactionRound> self) {
    Executor& loop = self->loop;
    loop.post([self = std::move(self)]() mutable {
      if (*self->stopped) return;
      const std::vector<Shell>& all = *self->partitions;
      while (self->next < all.size() && !all[self->next]->is_compacted()) ++self->next;
      if (self->next >= all.size()) return self->done(0, self->io_bytes);
      if (self->io_bytes > self->io_bytes_max) return self->done(self->next, self->io_bytes);
      all[self->next++]->compact(
          self->disk, self->keys_bytes, [&self] { return self->stopped->load(); }, self->io_bytes);
      go_on(std::move(self));
    });
  }
};

void LocalPartitions::look_at_compaction(Shells here, Instant now) {
  if (options_.background == nullptr || !compaction_at_.has_value() || now < *compaction_at_) {
    return;
  }
  compaction_at_.reset();
  auto done = [this, now, &loop = loop_, alive = std::weak_ptr<char>(alive_)](size_t next,
                                                                              uint64_t io_bytes) {
    loop.post([this, now, alive, next, io_bytes] {
      if (alive.lock() == nullptr) return;
      next_compacted_ = next;
      constexpr std::chrono::seconds kLongestThrottle = std::chrono::hours(24 * 365);
      const std::chrono::seconds throttle(
          io_bytes / static_cast<uint64_t>(options_.compaction_bytes_per_second));
      const Duration pause = next == 0 ? options_.compaction_pause : Duration::zero();
      compaction_at_ = std::max<Instant>(options_.environment.clock.now() + pause,
                                         now + std::min(throttle, kLongestThrottle));
    });
  };
  CompactionRound::go_on(std::make_shared<CompactionRound>(CompactionRound{
      std::move(here), no_compaction_, options_.compaction_keys_bytes, disk_, *options_.background,
      std::move(done), static_cast<uint64_t>(options_.compaction_bytes_per_second),
      next_compacted_}));
}

// Requests that arrive together share one checkpoint write.
void LocalPartitions::wanted(const TopicPartition& id) {
  {
    MutexLock lock(starts_mutex_);
    const bool first = starts_wanted_.empty();
    starts_wanted_.insert(id);
    if (!first) return;
  }
  loop_.post([this, alive = std::weak_ptr<char>(alive_)] {
    if (alive.lock() != nullptr) move_log_starts();
  });
}

void LocalPartitions::move_log_starts() {
  files_.run([this]() -> Task {
    std::set<TopicPartition> wanted;
    {
      MutexLock lock(starts_mutex_);
      wanted.swap(starts_wanted_);
    }
    return [this, status = write_log_starts(wanted)] { note_disk_failure(status); };
  });
}

// One job writes and moves: a checkpoint in between would write the old start again.
absl::Status LocalPartitions::write_log_starts(const std::set<TopicPartition>& wanted) {
  std::map<Checkpoints::Name, Offset> starts;
  std::vector<std::pair<Shell, Offset>> moves;
  for (const TopicPartition& id : wanted) {
    const Shell here = shell(id);
    if (here == nullptr) continue;
    const std::optional<Offset> due = here->start_due();
    if (!due.has_value()) continue;
    starts[{here->topic(), id.index.value()}] = *due;
    moves.emplace_back(here, *due);
  }
  if (moves.empty()) return absl::OkStatus();
  absl::Status status = checkpoints_.write_starts(starts);
  report_upkeep(options_, "writing checkpoints", status);
  if (!status.ok()) return status;
  for (const auto& [here, to] : moves) here->move_log_start(to);
  return absl::OkStatus();
}

absl::Status LocalPartitions::stop() {
  stop_compaction();
  leaders_.stop();
  upkeep_.stop();
  files_.stop();
  retire_directories({to_retire_.begin(), to_retire_.end()});
  to_retire_.clear();
  const std::vector<Shell> here = *shells();
  std::vector<absl::Status> closed(here.size());
  disk_.overlap(here.size(), [&](size_t i) { closed[i] = here[i]->close(); });
  absl::Status first;
  for (size_t i = 0; i < here.size() && first.ok(); ++i) {
    if (closed[i].ok()) continue;
    first = annotate(closed[i], directory_name(here[i]->topic(), here[i]->id().index));
  }
  absl::Status status = checkpoints_.write(here, without_log());
  if (first.ok()) first = status;
  // A replica that could not be opened was not checked, so the next start must run recovery.
  if (first.ok() && !damaged_.empty()) {
    first = absl::FailedPreconditionError("a replica is offline because it is damaged");
  }
  return first;
}

}  // namespace barnabas::partition
