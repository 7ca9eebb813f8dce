#include "broker/partition/log_dir_storage.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/partition/shell/kept_tail.h"
#include "common/probe.h"
#include "common/status.h"
#include "common/topic_names.h"
#include "metadata/rules/trash.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/leftovers.h"
#include "storage/directory/state_files.h"
#include "storage/journal/journal.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::partition {
namespace {

// A journal file takes at most 1/64 of the file system.
constexpr uint64_t kJournalDiskDivisor = 64;
// A journal file takes this many logs even if the directory's share of open files is smaller.
constexpr size_t kMinJournalLogs = 1024;
constexpr char kVanished[] = "its files are gone or unreadable";

// Free space is checked once a second, so the reserve must outlast one second of full load.
uint64_t least_free(int64_t configured, const storage::Space& space) {
  if (configured >= 0) return static_cast<uint64_t>(configured);
  return std::min(uint64_t{256} << 20, space.total_bytes / 20);
}

int32_t in_milliseconds(Duration time) {
  return static_cast<int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

}  // namespace

absl::StatusOr<std::unique_ptr<LogDirStorage>> LogDirStorage::open(Options options,
                                                                   storage::Disk& disk,
                                                                   Executor& disk_loop,
                                                                   Random& random) {
  ASSIGN_OR_RETURN(auto data,
                   storage::DataDirectory::open(disk, options.path, options.self.value(), random));
  return std::unique_ptr<LogDirStorage>(
      new LogDirStorage(std::move(options), disk, disk_loop, std::move(data)));
}

bool LogDirStorage::is_here(const metadata::PartitionImage* state) const {
  if (state == nullptr || !state->has_replica(options_.self)) return false;
  return !options_.one_of_several || state->directory_of(options_.self) == id_;
}

const metadata::PartitionImage* LogDirStorage::assigned(const metadata::Image& image,
                                                        const metadata::TopicPartition& id) const {
  const metadata::PartitionImage* state = image.partition(id);
  return is_here(state) ? state : nullptr;
}

const metadata::PartitionImage* LogDirStorage::assigned_or_trashed(
    const metadata::Image& image, const metadata::TopicPartition& id) const {
  const metadata::PartitionImage* state = metadata::live_or_trashed(image, id);
  return is_here(state) ? state : nullptr;
}

bool LogDirStorage::belongs_in_trash(const metadata::Image& image,
                                     const metadata::TopicPartition& id,
                                     const std::string& topic) const {
  INJECTED_BUG("partition: a deleted topic's files go at once", return false);
  const metadata::PartitionImage* state = assigned_or_trashed(image, id);
  // A directory that was copied by hand may have any name.
  if (state == nullptr || !has_only_topic_name_characters(topic)) return false;
  const metadata::TopicImage* live = image.topic(id.topic);
  return live == nullptr || (state->undeleted_epoch > LeaderEpoch{0} && live->name != topic);
}

// The controller compares the logs after an unclean stop, so a replica that
// lacks the records of a damaged round cannot make the others drop them.
absl::StatusOr<storage::JournaledTails> LogDirStorage::read_journals() {
  INJECTED_BUG("journal: a damaged round stops the broker",
               return storage::read_journals(disk_, path(), nullptr));
  std::set<std::string> damaged;
  ASSIGN_OR_RETURN(storage::JournaledTails journaled,
                   storage::read_journals(disk_, path(), &damaged));
  for (const std::string& file : damaged) {
    LOG(ERROR) << file << " is damaged, and the damaged rounds are skipped. After a power cut, "
               << "this broker may lack their records. Check the device (dmesg, SMART)";
  }
  damaged_files_ += damaged.size();
  return journaled;
}

// partition.metadata has no checksum, so the topic checkpoint repeats each id.
// It also lists the sole replicas, which recovery must know before the broker has any metadata.
absl::StatusOr<std::vector<ReplicaDirectory>> LogDirStorage::find_replicas() {
  ASSIGN_OR_RETURN(std::vector<ReplicaDirectory> found, data_->partitions());
  INJECTED_BUG("partition: a topic id is believed unverified", return found);
  std::set<Checkpoints::Name> absent = checkpoints_.with_records();
  for (ReplicaDirectory& directory : found) {
    absent.erase({directory.topic, directory.partition});
    const auto stored = data_->topics().find(directory.topic);
    if (stored == data_->topics().end() ||
        !storage::is_damaged_id(directory.topic_id, stored->second.id)) {
      continue;
    }
    directory.topic_id = stored->second.id;
    const std::string file = storage::identity_path(path_of(directory));
    LOG(WARNING) << file << " is damaged or missing: it is restored from "
                 << storage::kTopicCheckpointName;
    ++damaged_files_;
    const absl::Status written =
        storage::replace_file(disk_, file, storage::partition_metadata_text(directory.topic_id));
    if (!absl::IsResourceExhausted(written)) RETURN_IF_ERROR(written);
  }
  // Recovery reports the records of a lost sole replica as a gap, and keeps its offsets.
  for (const auto& [topic, partition] : absent) {
    const auto stored = data_->topics().find(topic);
    if (stored == data_->topics().end() || !stored->second.sole_replicas.contains(partition)) {
      continue;
    }
    absl::Status made = data_->make_partition(topic, partition, stored->second.id).status();
    if (is_disk_failure(made)) return made;
    if (!made.ok()) continue;
    found.push_back(directory_of({stored->second.id, PartitionIndex(partition)}, topic));
  }
  return found;
}

absl::Status LogDirStorage::begin_journal(uint64_t bytes, size_t open_files, Random& random,
                                          Executor& maker) {
  if (bytes == 0) return absl::OkStatus();
  storage::JournalOptions options;
  options.directory = path();
  options.max_logs = std::max(open_files, kMinJournalLogs);
  ASSIGN_OR_RETURN(const storage::Space space, disk_.space(path()));
  options.file_bytes = std::min<uint64_t>(bytes, space.total_bytes / kJournalDiskDivisor);
  ASSIGN_OR_RETURN(auto journal, storage::Journal::open(disk_, random, std::move(options)));
  flusher_.use(std::move(journal), maker);
  return absl::OkStatus();
}

uint64_t LogDirStorage::restore_files() {
  absl::Status status = check_present();
  if (status.ok()) status = data_->restore_files();
  LOG_IF(WARNING, !status.ok()) << "checking the files in " << path() << ": " << status.message();
  return data_->restored_files() + damaged_files_;
}

void LogDirStorage::watch_disk(Instant now, Duration file_wait, bool paused) {
  if (paused) watch_.discount_process_pause();
  watch_.step(now, {.syncs = disk_.take_sync_activity(),
                    .flush_wait = flusher_.oldest_wait(now),
                    .file_wait = file_wait});
  const int64_t wait_ms = in_milliseconds(watch_.slow_sync());
  const bool was_slow = state_->wait_ms.exchange(wait_ms) > 0;
  LOG_IF(WARNING, wait_ms > 0 && !was_slow)
      << "the disk is slow: a sync in " << path() << " took " << wait_ms
      << " ms. The broker keeps serving, and acks=all waits for the disk; check the device "
         "(iostat -x) and the volume's IOPS limit";
  LOG_IF(INFO, wait_ms == 0 && was_slow) << "the disk of " << path() << " is no longer slow";
}

void LogDirStorage::check_free_space() {
  disk_loop_.post([&disk = disk_, state = state_, options = options_] {
    const auto space = disk.space(options.path);
    if (!space.ok()) return;
    const uint64_t least = least_free(options.free_bytes_min, *space);
    const bool was_full = state->full.load();
    // Produce resumes only 10% above the limit, so that the state does not flap.
    const bool full = space->free_bytes < (was_full ? least + least / 10 : least);
    state->free_bytes = space->free_bytes;
    state->total_bytes = space->total_bytes;
    state->free_min_bytes = least;
    state->full = full;
    const uint64_t room = full ? 0 : space->free_bytes - least;
    state->room = static_cast<int64_t>(std::min<uint64_t>(room, INT64_MAX));
    if (full == was_full) return;
    LOG(WARNING) << (full ? "the disk is nearly full: produce is refused until there is room in "
                          : "there is room again, produce is accepted in ")
                 << options.path << ": " << space->free_bytes << " bytes free, the minimum is "
                 << least << " (log.dirs.free.min.bytes)";
  });
}

void LogDirStorage::count_kept_replicas(FileWorker& files) {
  files.run([this]() -> Task {
    const absl::StatusOr<std::vector<std::string>> names = disk_.list(path());
    if (!names.ok()) return [] {};
    int32_t all = 0, tails = 0;
    for (const std::string& name : *names) {
      if (name.ends_with(storage::kKeptSuffix)) ++all;
      if (name.ends_with(kKeptTailSuffix)) ++tails;
    }
    return [this, all, tails] {
      state_->kept_replicas = all;
      state_->kept_tails = tails;
    };
  });
}

absl::Status LogDirStorage::check_present() {
  if (!options_.one_of_several) return absl::OkStatus();
  const absl::StatusOr<std::string> identity =
      storage::read_state_file(disk_, path() + "/meta.properties");
  if (absl::IsResourceExhausted(identity.status())) return identity.status();
  if (identity.value_or("").find(id_.text()) == std::string::npos) vanished_ = true;
  return vanished_ ? absl::InternalError(kVanished) : absl::OkStatus();
}

absl::Status LogDirStorage::failed() const {
  RETURN_IF_ERROR(flusher_.failed());
  RETURN_IF_ERROR(failed_);
  if (vanished_) return absl::InternalError(kVanished);
  if (watch_.stalled() <= options_.flush_lag_max) return absl::OkStatus();
  // The cause comes first, because `status` cuts a long text and a path can be long.
  return absl::UnavailableError(absl::StrCat(
      "the disk hangs: no sync has returned for ", in_milliseconds(watch_.stalled()),
      " ms (flush.lag.max.ms) in ", path(),
      options_.one_of_several
          ? ""
          : "; leadership moves to other replicas; check the disk (dmesg) and restart the broker"));
}

}  // namespace barnabas::partition
