#include "broker/directories/log_dirs.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/config/log_dirs.h"
#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/settings/move_settings.h"
#include "storage/directory/state_files.h"
#include "storage/log/resources.h"

namespace barnabas::directories {
namespace {

// In each of several directories: "0", then the paths that have held a log directory. It tells an
// unmounted volume from one that was just added.
constexpr char kUsedPathsName[] = "log-directories";

// A locked directory, or that of another node or program.
bool is_configuration_error(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsFailedPrecondition(status);
}

// Writes nothing: it only refuses the directory of another cluster.
absl::Status check_cluster(storage::DataDirectory& data, const std::string& cluster_id) {
  return data.identity().cluster_id.empty() ? absl::OkStatus() : data.join_cluster(cluster_id);
}

}  // namespace

// ---- Start ----

LogDirs::LogDirs(const broker::BrokerConfig& config, const std::vector<DiskSeams>& disks,
                 Executor& loop, Conditions& conditions)
    : config_(config),
      conditions_(conditions),
      throttles_(std::make_shared<partition::Throttles>(config.node)),
      several_(disks.size() > 1),
      context_{.self = config.node, .loop = loop} {
  const std::vector<std::string>& paths = config.directories;
  CHECK_EQ(paths.size(), disks.size());
  for (size_t i = 0; i < paths.size(); ++i) {
    entries_.emplace_back(paths[i], config, disks[i], loop, conditions);
    paths_.push_back(broker::normal_path(paths[i]));
  }
}

void LogDirs::read_used_paths() {
  for (const LogDir& dir : entries_) {
    storage::Disk& disk = dir.seams().disk;
    const std::string file = absl::StrCat(dir.path(), "/", kUsedPathsName);
    if (!several_ && !disk.exists(file)) return;
    several_ = true;
    const std::set<std::string> lines =
        absl::StrSplit(storage::read_state_file(disk, file).value_or(""), '\n');
    for (const std::string& path : paths_) {
      if (lines.contains(path)) used_paths_.insert(path);
    }
  }
}

absl::Status LogDirs::open(Random& random) {
  read_used_paths();
  absl::Status first;
  for (LogDir& dir : entries_) {
    const std::string path = broker::normal_path(dir.path());
    absl::Status opened = dir.open(used_paths_.contains(path), several_, random);
    if (opened.ok()) {
      online_.push_back(&dir);
      used_paths_.insert(path);
      storage::DataDirectory& data = dir.storage().data();
      if (cluster_id_.empty()) cluster_id_ = data.identity().cluster_id;
      opened = check_cluster(data, cluster_id_);
    }
    if (opened.ok()) continue;
    if (!several_ || is_configuration_error(opened)) {
      // Nothing was changed, so the start after the correction need not scan the logs.
      for (const LogDir* other : online_) other->storage().data().mark_clean().IgnoreError();
      return opened;
    }
    report_offline(dir, opened);
    first.Update(opened);
  }
  return online_.empty() ? annotate(first, "no log directory can be used") : absl::OkStatus();
}

void LogDirs::make_replicas(const ReplicaWiring& wiring, std::function<bool()> attached,
                            std::function<void()> report, Random& random) {
  sizes_ = std::make_shared<partition::SizeReporter>(static_cast<int>(online_.size()));
  // The limits on descriptors and memory hold for all directories together.
  storage::ResourceLimits limits;
  limits.open_files = config_.open_segment_files.value_or(limits.open_files);
  limits.tail_cache_bytes = config_.tail_cache_bytes.value_or(limits.tail_cache_bytes);
  const auto resources = std::make_shared<storage::LogResources>(limits);
  const auto fetcher_spread = std::make_shared<ThreadSpread>(wiring.io_loops.size());
  ReplicaWiring shared = wiring;
  shared.options = [&](storage::FlushScheduler& flusher, partition::Proposer& proposer) {
    partition::PartitionsOptions options = wiring.options(flusher, proposer);
    options.environment.log_options.resources = resources;
    options.throttles = throttles_;
    options.sizes = sizes_;
    options.fetcher_spread = fetcher_spread;
    return options;
  };
  for (LogDir* dir : online_) dir->make_replicas(shared, *random.fork(dir->path()));
  context_.attached = std::move(attached);
  context_.report = std::move(report);
  moves_.emplace(context_, entries_, conditions_);
}

absl::Status LogDirs::recover(Random& random) {
  for (LogDir& dir : entries_) {
    if (!dir.is_online()) continue;
    absl::Status recovered = dir.recover(random);
    if (is_configuration_error(recovered)) return recovered;
    if (!recovered.ok()) RETURN_IF_ERROR(take_offline(dir, recovered));
  }
  failed_ = absl::OkStatus();
  return absl::OkStatus();
}

absl::Status LogDirs::write_epoch(const std::string& cluster_id, BrokerEpoch epoch,
                                  std::function<void(const absl::Status&)> done) {
  for (const LogDir* dir : online_)
    RETURN_IF_ERROR(check_cluster(dir->storage().data(), cluster_id));
  epoch_written_ = std::move(done);
  for (LogDir* dir : online_) {
    awaiting_epoch_.insert(dir);
    dir->write_epoch(cluster_id, epoch, [this, dir](const absl::Status& status) {
      if (status.ok()) return stop_awaiting_epoch(*dir);
      if (!take_offline(*dir, status).ok()) epoch_written_(status);
    });
  }
  return absl::OkStatus();
}

void LogDirs::stop_awaiting_epoch(const LogDir& dir) {
  if (awaiting_epoch_.erase(&dir) == 0 || !awaiting_epoch_.empty()) return;
  if (several_) write_used_paths();
  epoch_written_(absl::OkStatus());
}

// Only now does each listed path have an epoch. No replica is created before its directory's list.
void LogDirs::write_used_paths() {
  const std::string used = absl::StrCat("0\n", absl::StrJoin(used_paths_, "\n"), "\n");
  for (LogDir* dir : online_) {
    dir->files().run([used, &log = dir->storage()]() -> Task {
      if (log.data().read_state(kUsedPathsName).value_or("") == used) return [] {};
      return [&log, status = log.data().write_state(kUsedPathsName, used)] {
        // On a full disk, the other directories' lists have to do.
        if (!absl::IsResourceExhausted(status)) log.fail(status);
      };
    });
  }
}

void LogDirs::write_controllers(const std::vector<Endpoint>& controllers) {
  // A failure only warns: the list matters only after a restart with an outdated configuration.
  for (LogDir* dir : online_) {
    dir->files().run([dir, controllers]() -> Task {
      const absl::Status kept = dir->storage().data().set_controllers(controllers);
      LOG_IF(WARNING, !kept.ok()) << "cannot store the controllers' addresses: " << kept.message();
      return [] {};
    });
  }
}

const LogDir& LogDirs::newest() const {
  return *std::ranges::max(online_, {}, [](const LogDir* dir) { return dir->last_stop().epoch(); });
}

// ---- Metadata ----

void LogDirs::apply(const metadata::Image& image, const metadata::Delta& delta,
                    BrokerEpoch own_epoch, bool registered) {
  // The level comes first, so that its write precedes the jobs of replicas that need it.
  for (LogDir* dir : online_) {
    if (registered) dir->record_level(image);
  }
  apply_to_replicas(image, delta, own_epoch, registered);
  for (LogDir* dir : online_) {
    if (registered) dir->record_metadata(image, delta);
  }
}

void LogDirs::retry(BrokerEpoch own_epoch) {
  const metadata::Image& image = *context_.image;
  if (std::ranges::any_of(online_, [](LogDir* dir) { return dir->replicas().lacks_replicas(); })) {
    apply_to_replicas(image, {}, own_epoch, /*registered=*/true);
  }
  for (LogDir* dir : online_) dir->record_level(image);
}

void LogDirs::apply_to_replicas(const metadata::Image& image, const metadata::Delta& delta,
                                BrokerEpoch own_epoch, bool registered) {
  if (ReplicaMove* move = moves_->running()) move->release_if_unassigned();
  for (LogDir* dir : online_) dir->replicas().apply(image, delta, own_epoch, registered);
  if (!registered) return;
  const bool first = std::exchange(context_.image, &image) == nullptr;
  if (first || delta.whole || delta.features || !delta.configs.empty()) read_settings(image);
  if (!several_) return;
  if (first) moves_->resume();
  if (ReplicaMove* move = moves_->running()) move->check();
  update_proposers();
  unplaced_.update(image, delta, first || delta.whole || delta.brokers.contains(config_.node));
  forward_apply_waiters();
}

void LogDirs::update_proposers() {
  if (context_.image == nullptr) return;
  for (LogDir& dir : entries_) dir.update_proposer(*context_.image);
}

void LogDirs::read_settings(const metadata::Image& image) {
  const metadata::ConfigMap values =
      metadata::broker_defaults(image.all_configs(), context_.self, config_.topic_defaults);
  context_.bytes_per_second = metadata::throttled_rate(values, metadata::kLogDirThrottledRate);
  const metadata::ConfigMap& own = metadata::configs_of(
      image.all_configs(), metadata::ResourceType::kBroker, std::to_string(context_.self.value()));
  const auto set = own.find(metadata::kCordonedLogDirs);
  const std::string& value = set != own.end() ? set->second : config_.cordoned_directories;
  const broker::Cordons cordons = broker::parse_cordons(value, paths_);
  for (size_t i = 0; i < paths_.size(); ++i) entries_[i].set_cordoned(cordons.cordoned[i]);
  std::string trouble;
  if (set != own.end() && !cordons.unknown.empty()) {
    trouble = absl::StrCat(
        "cordoned.log.dirs: ", cordons.unknown[0],
        " is not in log.dirs; it was set at runtime, and barnabas disk uncordon removes it");
  }
  conditions_.set(Condition::kSettingNotEnforced, metadata::kCordonedLogDirs, trouble);
}

void LogDirs::when_replicas_applied(Task then) {
  if (!several_) return entries_.front().replicas().when_replicas_applied(std::move(then));
  apply_waiters_.emplace_back(context_.image == nullptr ? LogIndex{0} : context_.image->index(),
                              std::move(then));
  forward_apply_waiters();
}

// A waiter first waits for the placement of its image's replicas, and then for every directory.
void LogDirs::forward_apply_waiters() {
  while (!apply_waiters_.empty() && unplaced_.are_placed_up_to(apply_waiters_.front().first)) {
    const auto waiter = std::make_shared<std::pair<size_t, Task>>(
        online_.size(), std::move(apply_waiters_.front().second));
    apply_waiters_.pop_front();
    // Posted, as reports of offline replicas are: they must precede the request to be unfenced.
    const auto directory_done = [this, waiter] {
      if (--waiter->first > 0) return;
      update_proposers();
      tasks_.post([waiter] { waiter->second(); });
    };
    for (LogDir* dir : online_) dir->replicas().when_replicas_applied(directory_done);
  }
}

bool LogDirs::is_urgent() const {
  const metadata::BrokerImage* self =
      context_.image == nullptr ? nullptr : context_.image->broker(context_.self);
  return (self != nullptr && self->cordoned != is_cordoned()) || unplaced_.has_new() ||
         (moves_->running() != nullptr && moves_->running()->awaits_controller());
}

bool LogDirs::is_cordoned() const {
  return std::ranges::all_of(
      entries_, [](const LogDir& dir) { return !dir.is_online() || dir.is_cordoned(); });
}

void LogDirs::add_to(proto::Heartbeat& heartbeat) const {
  heartbeat.set_cordoned(is_cordoned());
  for (const LogDir* dir : online_) dir->replicas().add_to(heartbeat);
  if (!several_) return;
  proto::LogDirectories& report = *heartbeat.mutable_directories();
  for (const LogDir& dir : entries_) {
    if (!dir.was_opened()) continue;
    proto::LogDirectories::Directory& out = *report.add_directories();
    out.set_id(dir.storage().id().bytes());
    out.set_failed(!dir.is_online());
    out.set_cordoned(dir.is_cordoned());
    out.set_room_bytes(static_cast<int64_t>(std::min<uint64_t>(dir.room(), INT64_MAX)));
    out.set_total_bytes(
        static_cast<int64_t>(std::min<uint64_t>(dir.storage().state().total_bytes, INT64_MAX)));
  }
  report.set_wants_placement(!unplaced_.empty());
  if (moves_->running() != nullptr) moves_->running()->add_to(report);
}

// ---- Clients ----

std::shared_ptr<partition::Partition> LogDirs::find(const TopicPartition& id) const {
  for (const LogDir& dir : entries_) {
    if (!dir.is_online()) continue;
    if (auto replica = dir.replicas().find(id)) return replica;
  }
  return nullptr;
}

std::vector<std::shared_ptr<partition::Partition>> LogDirs::all() const {
  std::vector<std::shared_ptr<partition::Partition>> out;
  for (const LogDir& dir : entries_) {
    if (dir.is_online()) std::ranges::move(dir.replicas().all(), std::back_inserter(out));
  }
  return out;
}

std::optional<size_t> LogDirs::index_of(std::string_view path) const {
  const auto at = std::ranges::find(paths_, broker::normal_path(path));
  if (at == paths_.end()) return std::nullopt;
  return at - paths_.begin();
}

kafka::ErrorCode LogDirs::move(const TopicPartition& id, size_t to) {
  if (!entries_.at(to).is_online()) return kafka::ErrorCode::kKafkaStorageError;
  return several_ ? moves_->request(id, entries_[to]) : kafka::ErrorCode::kNone;
}

const partition::DiskState* LogDirs::full_disk_of(const TopicPartition& id) const {
  for (const LogDir& dir : entries_) {
    if (!dir.is_online() || !dir.storage().state().full.load(std::memory_order_relaxed)) continue;
    if (!several_ || dir.replicas().find(id) != nullptr) return &dir.storage().state();
  }
  return nullptr;
}

// ---- Once a second ----

absl::Status LogDirs::watch(bool paused) {
  for (LogDir& dir : entries_) {
    if (!dir.is_online()) continue;
    if (const absl::Status why = dir.watch(paused); !why.ok())
      RETURN_IF_ERROR(take_offline(dir, why));
  }
  if (several_) combine_states();
  return absl::OkStatus();
}

void LogDirs::report_offline(const LogDir& dir, const absl::Status& why) {
  const std::string& path = dir.path();
  LOG(ERROR) << "the log directory " << path
             << " is offline until the next start: " << why.message();
  conditions_.set(Condition::kLogDirectoryOffline, path, absl::StrCat(path, ": ", why.message()));
}

absl::Status LogDirs::take_offline(LogDir& dir, const absl::Status& seen) {
  absl::Status why = dir.seams().give_up(seen);
  if (online_.size() == 1) return why;
  report_offline(dir, why);
  failed_.Update(annotate(why, absl::StrCat("the log directory ", dir.path(), " has failed")));
  std::erase(online_, &dir);
  dir.take_offline();
  if (ReplicaMove* move = moves_->running()) move->check();
  dir.replicas().take_offline();
  context_.report();
  stop_awaiting_epoch(dir);
  return absl::OkStatus();
}

void LogDirs::combine_states() {
  int32_t kept_replicas = 0, kept_tails = 0;
  int64_t wait_ms = 0;
  uint64_t damaged_files = 0, trash_bytes = 0, dropped_copies = 0;
  for (const LogDir* dir : online_) {
    const partition::DiskState& disk = dir->storage().state();
    kept_replicas += disk.kept_replicas;
    kept_tails += disk.kept_tails;
    wait_ms = std::max(wait_ms, disk.wait_ms.load());
    damaged_files += disk.damaged_files;
    trash_bytes += disk.trash_bytes;
    dropped_copies += disk.dropped_copies;
  }
  combined_.kept_replicas = kept_replicas;
  combined_.kept_tails = kept_tails;
  combined_.wait_ms = wait_ms;
  combined_.damaged_files = damaged_files;
  combined_.trash_bytes = trash_bytes;
  combined_.dropped_copies = dropped_copies;
  const auto free_share = [](const LogDir* dir) {
    const partition::DiskState& disk = dir->storage().state();
    return disk.full
               ? -1
               : static_cast<double>(disk.free_bytes) / (static_cast<double>(disk.total_bytes) + 1);
  };
  const partition::DiskState& fullest =
      std::ranges::min(online_, {}, free_share)->storage().state();
  combined_.full = fullest.full.load();
  combined_.free_bytes = fullest.free_bytes.load();
  combined_.total_bytes = fullest.total_bytes.load();
  combined_.free_min_bytes = fullest.free_min_bytes.load();
}

void LogDirs::tick() {
  for (LogDir* dir : online_) dir->replicas().tick();
  if (several_) {
    moves_->tick();
    update_proposers();
    conditions_.set(Condition::kReplicasWithoutDirectory, "",
                    context_.image == nullptr ? "" : unplaced_.describe_offline(*context_.image));
  }
  for (LogDir* dir : online_) dir->maintain();
}

// ---- End ----

void LogDirs::stop() {
  moves_->stop();
  for (LogDir* dir : online_) dir->stop_scrubbing();
}

absl::Status LogDirs::close() {
  absl::Status status;
  for (LogDir* dir : online_) status.Update(dir->close());
  status.Update(failed_);
  return status;
}

void LogDirs::stop_compaction() {
  for (LogDir& dir : entries_) {
    if (dir.is_online()) dir.replicas().stop_compaction();
  }
}

void LogDirs::drop_replicas() {
  tasks_.close();
  apply_waiters_.clear();
  moves_.reset();
  for (LogDir& dir : entries_) dir.drop_replicas();
}

}  // namespace barnabas::directories
