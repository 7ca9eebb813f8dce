#include "broker/server/volumes.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>

#include "broker/config/log_dirs.h"
#include "common/status.h"
#include "storage/directory/state_files.h"

namespace barnabas::broker {
namespace {

// In each of several directories: "0", then the paths that have held a log directory. It tells an
// unmounted volume from one that was just added.
constexpr char kUsedPathsName[] = "log-directories";
// The operator creates this file on a disk that replaces another.
constexpr char kNewDiskName[] = "new-disk";

// A locked directory, or that of another node or program.
bool is_configuration_error(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsFailedPrecondition(status);
}

}  // namespace

// ---- Start ----

absl::Status Volumes::open(const std::vector<DiskSeams>& disks, Random& random) {
  const std::vector<std::string> paths = config_.directories();
  CHECK_EQ(paths.size(), disks.size());
  several_ |= disks[0].disk.exists(absl::StrCat(paths[0], "/", kUsedPathsName));
  for (size_t i = 0; i < paths.size() && has_several(); ++i) {
    const std::set<std::string> lines = absl::StrSplit(
        storage::read_state_file(disks[i].disk, absl::StrCat(paths[i], "/", kUsedPathsName))
            .value_or(""),
        '\n');
    for (const std::string& path : paths) {
      if (lines.contains(normal_path(path))) used_paths_.insert(normal_path(path));
    }
  }
  volumes_.resize(paths.size());
  absl::Status first;
  for (size_t i = 0; i < paths.size(); ++i) {
    directories_.emplace_back().path = paths[i];
    absl::Status opened = open_one(i, disks[i], random);
    if (opened.ok()) continue;
    if (!has_several() || is_configuration_error(opened)) {
      // Nothing was changed, so the start after the correction need not scan the logs.
      for (Volume* volume : online_) volume->log().data().mark_clean().IgnoreError();
      return opened;
    }
    report_offline(i, opened);
    first.Update(opened);
  }
  return online_.empty() ? annotate(first, "no log directory can be used") : absl::OkStatus();
}

absl::Status Volumes::open_one(size_t at, const DiskSeams& seams, Random& random) {
  directories::Directory& directory = directories_[at];
  const std::string new_disk = absl::StrCat(directory.path, "/", kNewDiskName);
  const bool is_new_disk = seams.disk.exists(new_disk);
  if (is_new_disk) new_disks_.insert(at);
  // A start with all disks unmounted leaves meta.properties in the mount points, but no epoch.
  for (const char* name : {"meta.properties", "broker-epoch"}) {
    if (is_new_disk || !used_paths_.contains(normal_path(directory.path))) break;
    const std::string file = absl::StrCat(directory.path, "/", name);
    if (!absl::IsNotFound(storage::read_state_file(seams.disk, file).status())) continue;
    return absl::NotFoundError(
        absl::StrCat("it has no ", name,
                     ". Mount its disk or, if the disk was replaced, create the file ", new_disk));
  }
  ASSIGN_OR_RETURN(
      auto log, partition::LogDirectory::open({directory.path, config_.node, config_.free_bytes_min,
                                               config_.flush_lag_max, has_several()},
                                              seams.disk, seams.disk_loop, random));
  volumes_[at] = std::make_unique<Volume>(config_, seams, loop_, conditions_, std::move(log));
  online_.push_back(volumes_[at].get());
  directory.log = &volumes_[at]->log();
  directory.online = true;
  used_paths_.insert(normal_path(directory.path));
  const std::string& cluster_id = directory.log->data().identity().cluster_id;
  if (cluster_id_.empty()) cluster_id_ = cluster_id;
  // Writes nothing: it only refuses the directory of another cluster.
  return cluster_id.empty() ? absl::OkStatus() : directory.log->data().join_cluster(cluster_id_);
}

void Volumes::make_parts(const Volume::Wiring& wiring, directories::MoveContext moves,
                         Random& random) {
  for (size_t i = 0; i < volumes_.size(); ++i) {
    if (volumes_[i] == nullptr) continue;
    volumes_[i]->make_parts(wiring, i == 0 ? random : *random.fork(directories_[i].path));
    directories_[i].replicas = &volumes_[i]->replicas();
    directories_[i].proposer = volumes_[i]->proposer();
  }
  replicas_ = std::make_unique<directories::DirectorySet>(
      std::move(moves), directories_,
      directories::DirectorySet::Settings{config_.cordoned_directories, config_.topic_defaults},
      conditions_);
}

void Volumes::drop_parts() {
  replicas_.reset();
  for (const std::unique_ptr<Volume>& volume : volumes_) {
    if (volume != nullptr) volume->drop_parts();
  }
}

absl::Status Volumes::recover(Random& random) {
  for (size_t i = 0; i < volumes_.size(); ++i) {
    if (volumes_[i] == nullptr) continue;
    absl::Status recovered = volumes_[i]->recover(random);
    if (is_configuration_error(recovered)) return recovered;
    if (!recovered.ok()) RETURN_IF_ERROR(take_offline(i, recovered));
  }
  failed_ = absl::OkStatus();
  return absl::OkStatus();
}

void Volumes::write_epoch(const std::string& cluster_id, BrokerEpoch epoch,
                          std::function<void(const absl::Status&)> done) {
  epoch_written_ = std::move(done);
  for (size_t i = 0; i < volumes_.size(); ++i) {
    if (!directories_[i].online) continue;
    without_epoch_.insert(i);
    volumes_[i]->files().run([this, i, cluster_id, epoch, is_new_disk = new_disks_.contains(i),
                              &log = volumes_[i]->log()]() -> Task {
      absl::Status status = log.data().join_cluster(cluster_id);
      if (status.ok()) status = log.data().set_broker_epoch(epoch);
      if (status.ok() && is_new_disk) {
        status = storage::unlink_if_exists(log.disk(), absl::StrCat(log.path(), "/", kNewDiskName));
      }
      return [this, i, status] {
        if (status.ok()) return epoch_settled(i);
        if (!take_offline(i, status).ok()) epoch_written_(status);
      };
    });
  }
}

void Volumes::epoch_settled(size_t at) {
  if (without_epoch_.erase(at) == 0 || !without_epoch_.empty()) return;
  if (has_several()) record_paths();
  epoch_written_(absl::OkStatus());
}

// Only now does each listed path have an epoch. No replica is created before its directory's list.
void Volumes::record_paths() {
  const std::string used = absl::StrCat("0\n", absl::StrJoin(used_paths_, "\n"), "\n");
  for (Volume* volume : online_) {
    volume->files().run([used, &log = volume->log()]() -> Task {
      if (log.data().read_state(kUsedPathsName).value_or("") == used) return [] {};
      return [&log, status = log.data().write_state(kUsedPathsName, used)] {
        // On a full disk, the other directories' lists have to do.
        if (!absl::IsResourceExhausted(status)) log.fail(status);
      };
    });
  }
}

// ---- Failures ----

void Volumes::report_offline(size_t at, const absl::Status& why) {
  const std::string& path = directories_[at].path;
  LOG(ERROR) << "the log directory " << path
             << " is offline until the next start: " << why.message();
  conditions_.set(Condition::kLogDirectoryOffline, path, absl::StrCat(path, ": ", why.message()));
}

absl::Status Volumes::take_offline(size_t at, const absl::Status& seen) {
  absl::Status why = give_up_(at, seen);
  if (online_.size() == 1) return why;
  report_offline(at, why);
  failed_.Update(
      annotate(why, absl::StrCat("the log directory ", directories_[at].path, " has failed")));
  std::erase(online_, volumes_[at].get());
  volumes_[at]->abandon();
  replicas_->take_offline(directories_[at]);
  epoch_settled(at);
  return absl::OkStatus();
}

absl::Status Volumes::watch(bool paused) {
  for (size_t i = 0; i < volumes_.size(); ++i) {
    if (!directories_[i].online) continue;
    if (const absl::Status why = volumes_[i]->watch(paused); !why.ok())
      RETURN_IF_ERROR(take_offline(i, why));
  }
  if (has_several()) combine_states();
  return absl::OkStatus();
}

// ---- Reports ----

void Volumes::combine_states() {
  int32_t kept_replicas = 0, kept_tails = 0;
  int64_t wait_ms = 0;
  uint64_t damaged_files = 0;
  for (const Volume* volume : online_) {
    const partition::DiskState& disk = volume->log().state();
    kept_replicas += disk.kept_replicas;
    kept_tails += disk.kept_tails;
    wait_ms = std::max(wait_ms, disk.wait_ms.load());
    damaged_files += disk.damaged_files;
  }
  combined_.kept_replicas = kept_replicas;
  combined_.kept_tails = kept_tails;
  combined_.wait_ms = wait_ms;
  combined_.damaged_files = damaged_files;
  const auto free_share = [](const Volume* volume) {
    const partition::DiskState& disk = volume->log().state();
    return disk.full
               ? -1
               : static_cast<double>(disk.free_bytes) / (static_cast<double>(disk.total_bytes) + 1);
  };
  const partition::DiskState& fullest = std::ranges::min(online_, {}, free_share)->log().state();
  combined_.full = fullest.full.load();
  combined_.free_bytes = fullest.free_bytes.load();
  combined_.total_bytes = fullest.total_bytes.load();
  combined_.free_min_bytes = fullest.free_min_bytes.load();
}

// Sums, because the controller plans moves between brokers with them.
void Volumes::add_space_to(proto::Heartbeat& heartbeat) const {
  uint64_t free = 0, total = 0;
  for (const Volume* volume : online_) {
    free += volume->log().state().free_bytes;
    total += volume->log().state().total_bytes;
  }
  heartbeat.set_disk_free_bytes(static_cast<int64_t>(free));
  heartbeat.set_disk_total_bytes(static_cast<int64_t>(total));
  heartbeat.set_disk_full(state().full);
}

const Volume& Volumes::newest() const {
  return *std::ranges::max(online_, {},
                           [](const Volume* volume) { return volume->last_stop().epoch(); });
}

void Volumes::add_to(proto::Register& registration) const {
  for (Volume* volume : online_) {
    const metadata::Tenure& seen = volume->seen_metadata().at_start();
    // A quorum that has registered this broker since had the decision, or gave it up in a recovery.
    if (seen.last_decision.value() > registration.seen().last_decision() &&
        seen.last_decision.value() >= newest().last_stop().epoch()) {
      metadata::write_tenure(seen, *registration.mutable_seen());
    }
    registration.add_directories(volume->log().id().bytes());
    if (has_several()) *registration.add_last_stops() = volume->last_stop();
  }
  registration.set_last_epoch(newest().last_stop().epoch());
  registration.set_clean_stop(newest().last_stop().clean());
  registration.set_offline_directories(static_cast<int32_t>(volumes_.size() - online_.size()));
  registration.set_new_disk(new_disks_.size() == volumes_.size());
}

void Volumes::add_to(proto::Inventory& inventory) const {
  for (int32_t index = 0; const Volume* volume : online_) volume->add_to(inventory, index++);
}

void Volumes::add_damage_to(scrub::DamageReport& report) const {
  for (size_t i = 0; i < volumes_.size(); ++i) {
    if (volumes_[i] == nullptr || volumes_[i]->scrubber() == nullptr) continue;
    report.add(volumes_[i]->scrubber()->report(), directories_[i].online);
  }
}

std::vector<const storage::FlushStatistics*> Volumes::flushes() const {
  std::vector<const storage::FlushStatistics*> out;
  for (const std::unique_ptr<Volume>& volume : volumes_) {
    if (volume != nullptr) out.push_back(&volume->log().flusher().statistics());
  }
  return out;
}

// ---- End ----

void Volumes::stop() {
  replicas_->stop_moves();
  for (const Volume* volume : online_) {
    if (volume->scrubber() != nullptr) volume->scrubber()->stop();
  }
}

absl::Status Volumes::close() {
  absl::Status status;
  for (Volume* volume : online_) status.Update(volume->close());
  status.Update(failed_);
  return status;
}

}  // namespace barnabas::broker
