#include "broker/partition/upkeep.h"

#include <glog/logging.h>

#include <algorithm>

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

}  // namespace

class Upkeep::Ticker {
 public:
  struct Result {
    absl::Status disk_failure;
    std::vector<Shell> fenced;
    std::vector<std::pair<TopicPartition, int64_t>> sizes;
    bool measured_all = false;  // every replica has been measured since startup
    bool leftovers = false;     // some directories still await removal
    bool any_active = false;
  };

  Ticker(const PartitionsOptions& options, storage::DataDirectory& directory, ReplicaTable& table)
      : options_(options), directory_(directory), table_(table) {}

  Result run(const std::vector<Shell>& here, bool leftovers) {
    Result result;
    for (size_t i = 0; i < std::min(here.size(), options_.quiet_rechecks); ++i) {
      const Shell& shell = here[next_quiet_++ % here.size()];
      if (shell->quiet()) shell->tick();
    }
    const std::vector<Shell> active = table_.take_active(kTickedAtOnce);
    for (const Shell& shell : active) {
      if (shell->tick_active()) table_.add_active(shell);
      result.disk_failure.Update(shell->disk_failure());
      const PartitionView view = shell->view();
      if (!view.trouble.empty()) result.fenced.push_back(shell);
      result.sizes.emplace_back(shell->id(), static_cast<int64_t>(view.size_bytes));
    }
    ticked_ += active.size();
    result.measured_all = ticked_ >= here.size();
    result.any_active = !active.empty();
    const Instant now = options_.environment.clock.now();
    remove_deleted(active, now);
    check_retention(here, now);
    if (!leftovers) return result;
    const absl::StatusOr<bool> more = remove_leftovers();
    result.leftovers = more.value_or(true);
    if (is_disk_failure(more.status())) result.disk_failure.Update(more.status());
    report_upkeep(options_, "removing deleted replicas", more.status());
    return result;
  }

 private:
  // Removes the files that retention has marked as deleted, for at most kMoment: the next tick must
  // check follower lag on time.
  void remove_deleted(const std::vector<Shell>& active, Instant begun) {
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

  void check_retention(const std::vector<Shell>& here, Instant now) {
    if (!retention_at_.has_value()) retention_at_ = now + options_.retention_check;
    if (now >= *retention_at_) {
      retention_at_ = now + options_.retention_check;
      to_look_at_ = here.size();
    }
    for (size_t i = 0; i < kLookedAtOnce && to_look_at_ > 0 && !here.empty(); ++i, --to_look_at_) {
      here[next_retention_check_++ % here.size()]->check_retention();
    }
  }

  // Works for about kMoment, and leaves the rest to the next tick.
  absl::StatusOr<bool> remove_leftovers() {
    constexpr size_t kFilesAtOnce = 64;
    const Clock& clock = options_.environment.clock;
    const Instant begun = clock.now();
    bool more = false;
    do {
      ASSIGN_OR_RETURN(more, directory_.remove_leftovers(clock.expiry_time(), options_.stray_keep,
                                                         kFilesAtOnce));
    } while (more && clock.now() - begun < kMoment);
    return more;
  }

  const PartitionsOptions& options_;
  storage::DataDirectory& directory_;
  ReplicaTable& table_;
  size_t ticked_ = 0;  // ticks of active replicas since startup
  size_t next_quiet_ = 0;
  size_t next_deleted_ = 0;
  std::optional<Instant> retention_at_;  // when the next retention pass begins
  size_t to_look_at_ = 0;                // replicas left in the current pass
  size_t next_retention_check_ = 0;
};

Upkeep::Upkeep(const PartitionsOptions& options, LogDirStorage& directory, ReplicaTable& table,
               ReplicaLifecycle& lifecycle, OfflineReplicas& offline, FileWorker& files,
               SizeReporter& sizes, Executor& loop)
    : options_(options),
      directory_(directory),
      table_(table),
      lifecycle_(lifecycle),
      offline_(offline),
      files_(files),
      sizes_(sizes),
      ticker_(std::make_unique<Ticker>(options, directory.data(), table)),
      worker_(options.upkeep, loop) {}

Upkeep::~Upkeep() = default;

void Upkeep::abandon() {
  worker_.abandon();
  if (!std::exchange(measured_, true)) sizes_.measured_all();
  for (const char* job : {"writing checkpoints", "removing deleted replicas"}) {
    report_upkeep(options_, job, absl::OkStatus());
  }
}

void Upkeep::tick(const Shells& here, Instant now) {
  leftovers_ |= lifecycle_.take_retired();  // a full disk may need the space soon
  const bool may_expire = options_.environment.clock.expiry_time().has_value();
  leftovers_ |= !std::exchange(might_expire_, may_expire) && may_expire;
  if (now - leftovers_at_ >= kLeftoversEvery) {
    leftovers_at_ = now;
    leftovers_ = true;
  }
  if (!std::exchange(ticking_, true)) {
    worker_.run([this, here, leftovers = std::exchange(leftovers_, false)]() -> Task {
      return [this, result = ticker_->run(*here, leftovers)] {
        ticking_ = false;
        checkpoints_stale_ |= result.any_active;
        leftovers_ |= result.leftovers;
        directory_.fail(result.disk_failure);
        for (const Shell& shell : result.fenced) offline_.fenced(shell);
        for (const auto& [id, bytes] : result.sizes) {
          if (sizes_.size(id) != bytes && table_.find(id) != nullptr) sizes_.set_size(id, bytes);
        }
        if (result.measured_all && !std::exchange(measured_, true)) sizes_.measured_all();
      };
    });
  }
  lifecycle_.tick();
  write_checkpoints(here, now);
}

void Upkeep::write_checkpoints(Shells here, Instant now) {
  if (checkpointing_ || !checkpoints_stale_ || now - written_ < kCheckpointsEvery) return;
  checkpoints_stale_ = false;
  checkpointing_ = true;
  files_.run([this, now, here = std::move(here), silent = offline_.without_log()]() -> Task {
    return [this, now, status = directory_.checkpoints().write(*here, silent)] {
      checkpoints_stale_ |= !status.ok();
      checkpointing_ = false;
      // On a very slow disk the files thread still gets a pause for its other jobs.
      written_ = std::max(now, options_.environment.clock.now() - kCheckpointsEvery / 2);
      if (is_disk_failure(status)) directory_.fail(status);
      report_upkeep(options_, "writing checkpoints", status);
    };
  });
}

}  // namespace barnabas::partition
