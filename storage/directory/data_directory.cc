#include "storage/directory/data_directory.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "common/invariant.h"
#include "common/probe.h"
#include "common/status.h"
#include "storage/directory/apache_kafka.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/leftovers.h"
#include "storage/directory/state_files.h"
#include "storage/disk/error_policy.h"
#include "storage/journal/replay.h"

namespace barnabas::storage {
namespace {

constexpr char kLockName[] = ".lock";
constexpr char kIdentityName[] = "meta.properties";
constexpr char kCleanStopName[] = ".kafka_cleanshutdown";
constexpr char kBrokerEpochName[] = "broker-epoch";
constexpr char kControllersName[] = "controllers";
constexpr char kRecoveryPointsName[] = "recovery-point-offset-checkpoint";
constexpr char kLogStartsName[] = "log-start-offset-checkpoint";
constexpr char kHighWatermarksName[] = "replication-offset-checkpoint";
constexpr char kPartitionMetadataName[] = "partition.metadata";
constexpr char kReserveName[] = "reserve";
constexpr size_t kReserveBytes = size_t{1} << 20;
constexpr size_t kMaxNameBytes = 255;  // of every usual file system

bool is_name_taken(Disk& disk, const std::string& directory) {
  INJECTED_BUG("storage: a namesake takes over what was deleted", return false);
  return disk.exists(directory);
}

// Refuses a step that would damage the directory. Safe on any thread.
absl::Status require_of_directory(bool holds, const char* failure) {
  if (holds) return absl::OkStatus();
  report_broken_invariant(failure);
  return absl::InternalError(absl::StrCat("broken invariant: ", failure));
}

bool is_entry_name(std::string_view name) { return !name.empty() && !name.contains('/'); }

class RealDataDirectory final : public DataDirectory {
 public:
  RealDataDirectory(Disk& disk, std::string path)
      : disk_(disk), path_(std::move(path)), files_(disk, path_) {}

  absl::Status open(int32_t node_id, Random& random) {
    RETURN_IF_ERROR(refuse_apache_kafka_directory(disk_, path_));
    if (!disk_.exists(path_)) {
      RETURN_IF_ERROR(disk_.make_directories(path_));
      RETURN_IF_ERROR(sync_directory(disk_, parent_directory(path_)));
    }
    ASSIGN_OR_RETURN(lock_, disk_.lock(file(kLockName)));
    // Recovery's writes bypass using_reserve(), so release the reserve now if the disk is full.
    const absl::StatusOr<Space> space = disk_.space(path_);
    if (space.ok() && space->free_bytes < kReserveBytes) release_reserve();
    RETURN_IF_ERROR(load_identity(node_id, random));
    RETURN_IF_ERROR(load(kRecoveryPointsName, parse_offset_checkpoint, recovery_points_).status());
    RETURN_IF_ERROR(load(kLogStartsName, parse_offset_checkpoint, log_starts_).status());
    RETURN_IF_ERROR(load(kHighWatermarksName, parse_offset_checkpoint, high_watermarks_).status());
    RETURN_IF_ERROR(load(kBrokerEpochName, parse_broker_epoch, broker_epoch_).status());
    RETURN_IF_ERROR(load(kTopicCheckpointName, parse_topic_checkpoint, topics_).status());
    written_topics_ = topics_;
    const absl::Status told = load(kControllersName, parse_controllers, controllers_).status();
    // Only a hint: the configuration names some controllers, and they send the list again.
    LOG_IF(WARNING, !told.ok()) << "not used: " << told.message();
    // Only a broker's directory has a broker epoch.
    if (broker_epoch_ != kNoBrokerEpoch) RETURN_IF_ERROR(begin_broker_files());
    return take_clean_stop_marker();
  }

  const std::string& path() const override { return path_; }
  const DirectoryIdentity& identity() const override { return identity_; }

  absl::Status join_cluster(const std::string& cluster_id) override {
    if (identity_.cluster_id == cluster_id) return absl::OkStatus();
    if (!identity_.cluster_id.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the directory ", path_, " belongs to the cluster ", identity_.cluster_id,
          ", but this node was to join the cluster ", cluster_id,
          "; usual cause: a data directory or a controller address of another cluster in the "
          "configuration. Correct it, or give this node an empty directory"));
    }
    DirectoryIdentity joined = identity_;
    joined.cluster_id = cluster_id;
    RETURN_IF_ERROR(write_identity(joined));
    identity_ = std::move(joined);
    return absl::OkStatus();
  }

  absl::Status record_metadata_version(int32_t level) override {
    if (level <= identity_.metadata_version) return absl::OkStatus();
    DirectoryIdentity raised = identity_;
    raised.metadata_version = level;
    RETURN_IF_ERROR(write_identity(raised));
    identity_.metadata_version = level;
    return absl::OkStatus();
  }

  bool was_clean() const override { return was_clean_; }
  BrokerEpoch last_broker_epoch() const override { return broker_epoch_; }
  absl::Status set_broker_epoch(BrokerEpoch epoch) override {
    RETURN_IF_ERROR(
        require_of_directory(epoch > kNoBrokerEpoch, "a directory forgets its broker epoch (S10)"));
    if (broker_epoch_ == kNoBrokerEpoch) RETURN_IF_ERROR(begin_broker_files());
    RETURN_IF_ERROR(replace(kBrokerEpochName, broker_epoch_text(epoch)));
    broker_epoch_ = epoch;
    may_mark_ = true;
    return absl::OkStatus();
  }
  std::vector<Endpoint> controllers() const override { return controllers_; }
  absl::Status set_controllers(const std::vector<Endpoint>& controllers) override {
    if (controllers == controllers_) return absl::OkStatus();
    RETURN_IF_ERROR(replace(kControllersName, controllers_text(controllers)));
    controllers_ = controllers;
    return absl::OkStatus();
  }
  absl::Status mark_clean() override {
    if (!may_mark_) return absl::OkStatus();
    RETURN_IF_ERROR(require_of_directory(
        broker_epoch_ == kNoBrokerEpoch || identity_.metadata_version >= kBaselineLevel,
        "a broker has used a directory that an older release would open"));
    // No copy: a damaged marker does not match the broker epoch, and the stop counts as unclean.
    RETURN_IF_ERROR(using_reserve(
        [&] { return replace_file(disk_, file(kCleanStopName), clean_stop_text(broker_epoch_)); }));
    // The next start does not read them, and they may hold records that were deleted.
    return remove_journals(disk_, path_);
  }

  OffsetCheckpoint recovery_points() const override { return recovery_points_; }
  OffsetCheckpoint log_starts() const override { return log_starts_; }
  OffsetCheckpoint high_watermarks() const override { return high_watermarks_; }
  absl::Status write_recovery_points(const OffsetCheckpoint& points) override {
    return write(kRecoveryPointsName, points, recovery_points_);
  }
  absl::Status write_log_starts(const OffsetCheckpoint& starts) override {
    return write(kLogStartsName, starts, log_starts_);
  }
  absl::Status write_high_watermarks(const OffsetCheckpoint& marks) override {
    return write(kHighWatermarksName, marks, high_watermarks_);
  }

  const TopicCheckpoint& topics() const override { return topics_; }
  absl::Status write_topics(const TopicCheckpoint& topics) override {
    if (topics == written_topics_) return absl::OkStatus();
    const bool recreated = std::ranges::any_of(topics, [&](const auto& topic) {
      const auto before = written_topics_.find(topic.first);
      return before != written_topics_.end() && before->second.id != topic.second.id;
    });
    // A crash must not bring the old topic's directories back beside the new id.
    if (recreated) RETURN_IF_ERROR(sync_directory(disk_, path_));
    RETURN_IF_ERROR(files_.write(kTopicCheckpointName, topic_checkpoint_text(topics)));
    written_topics_ = topics;
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> read_state(const std::string& name) override {
    return files_.read(name);
  }
  absl::Status write_state(const std::string& name, const std::string& content) override {
    return files_.write(name, content);
  }
  absl::Status restore_files() override { return files_.restore_all(); }
  uint64_t restored_files() const override { return files_.restored(); }

  absl::StatusOr<std::vector<PartitionDirectory>> partitions() const override {
    ASSIGN_OR_RETURN(const std::vector<std::string> names, disk_.list(path_));
    std::vector<PartitionDirectory> found;
    for (const std::string& name : names) {
      PartitionDirectory directory{.name = name, .topic = {}, .partition = -1, .topic_id = {}};
      const size_t dash = name.rfind('-');
      if (dash == std::string::npos || dash == 0) continue;
      if (!absl::SimpleAtoi(name.substr(dash + 1), &directory.partition)) continue;
      if (directory.partition < 0) continue;
      // Skip an entry that is not a directory. Fail on one that cannot be read, as after a restore
      // with the wrong owner or an I/O error, so that the broker does not replace it.
      if (absl::Status listed = disk_.list(file(name)).status(); !listed.ok()) {
        // A path with a trailing slash exists only if it is a directory.
        const bool is_directory = !absl::IsNotFound(listed) && disk_.exists(file(name) + "/");
        if (is_directory || absl::IsPermissionDenied(listed)) return listed;
        continue;
      }
      directory.topic = name.substr(0, dash);
      const auto text = read_file(disk_, absl::StrCat(file(name), "/", kPartitionMetadataName));
      if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
      if (text.ok()) directory.topic_id = parse_partition_metadata(*text).value_or(Uuid());
      found.push_back(std::move(directory));
    }
    return found;
  }

  absl::StatusOr<std::string> make_partition(const std::string& topic, int32_t partition,
                                             const Uuid& topic_id) override {
    RETURN_IF_ERROR(
        require_of_directory(is_entry_name(topic) && partition >= 0,
                             "a partition's folder gets a name that no start would find"));
    std::string directory = file(absl::StrCat(topic, "-", partition));
    if (is_name_taken(disk_, directory)) {
      return absl::AlreadyExistsError(absl::StrCat("the directory ", directory, " is there"));
    }
    RETURN_IF_ERROR(disk_.make_directories(directory));
    const std::string path = absl::StrCat(directory, "/", kPartitionMetadataName);
    if (absl::Status written = write_partition_metadata(path, topic_id); !written.ok()) {
      // A half-created directory would block a retry, or a new topic of the same name.
      disk_.unlink(path).IgnoreError();
      disk_.remove_directory(directory).IgnoreError();
      return written;
    }
    return directory;
  }

  absl::Status retire(const PartitionDirectory& directory, bool stray, Random& random) override {
    INJECTED_BUG("storage: a namesake takes over what was deleted",
                 if (!stray) return absl::OkStatus());
    return set_aside(directory, stray ? kStraySuffix : kDeleteSuffix, random);
  }

  absl::Status keep(const PartitionDirectory& directory, Random& random) override {
    return set_aside(directory, kKeptSuffix, random);
  }

  absl::Status set_aside(const PartitionDirectory& directory, const std::string& suffix,
                         Random& random) override {
    RETURN_IF_ERROR(require_of_directory(is_entry_name(directory.name) && is_entry_name(suffix),
                                         "a rename leaves the data directory"));
    RETURN_IF_ERROR(
        require_of_directory(!absl::ascii_isdigit(static_cast<unsigned char>(suffix.back())),
                             "a folder that is set aside could pass for a replica (S8)"));
    const std::string end = absl::StrCat(".", Uuid::make(random).text(), suffix);
    const std::string name = directory.name.substr(0, kMaxNameBytes - end.size());
    return disk_.rename(file(directory.name), file(name + end));
  }

  absl::StatusOr<bool> remove_leftovers(std::optional<WallTime> now, Duration stray_keep,
                                        size_t at_most) override {
    return remove_leftovers_in(disk_, path_, now, stray_keep, at_most);
  }

 private:
  std::string file(const std::string& name) const { return absl::StrCat(path_, "/", name); }

  // The level comes first: an older release would leave the copies outdated, and they override
  // their files. On a full disk, each copy follows with its file's next write.
  absl::Status begin_broker_files() {
    RETURN_IF_ERROR(record_metadata_version(kBaselineLevel));
    const absl::Status copied = files_.start_copies();
    return absl::IsResourceExhausted(copied) ? absl::OkStatus() : copied;
  }

  // On a full disk, deletes the reserve file and retries. Freeing space needs such writes first:
  // the log start offsets before segments are deleted, and the epoch of a restarted broker.
  absl::Status using_reserve(absl::FunctionRef<absl::Status()> attempt) {
    absl::Status written = attempt();
    if (!lacks_room(written) || !release_reserve()) return written;
    return attempt();
  }
  absl::Status replace(const char* name, const std::string& text) {
    return using_reserve([&] { return files_.write(name, text); });
  }
  bool release_reserve() {
    if (!disk_.exists(file(kReserveName)) || !disk_.unlink(file(kReserveName)).ok()) return false;
    reserve_owed_ = true;
    return true;
  }
  // A reserve that was given up is taken back however little is free. Otherwise appends would take
  // that space, and the next trim could not write its log start.
  void keep_reserve() {
    constexpr uint64_t kPlenty = 64 * kReserveBytes;
    const bool owed = reserve_owed_.exchange(false);
    if (!owed) {
      const absl::StatusOr<FilePtr> reserve = disk_.open(file(kReserveName), OpenMode::kRead);
      if (reserve.ok() && (*reserve)->size() >= kReserveBytes) return;
      const absl::StatusOr<Space> space = disk_.space(path_);
      if (!space.ok() || space->free_bytes < kPlenty) return;
    }
    const absl::StatusOr<FilePtr> made = disk_.open(file(kReserveName), OpenMode::kCreate);
    if (!made.ok()) return;
    const std::string zeros(owed ? kBlockBytes : kReserveBytes, '\0');
    for (uint64_t at = 0; at < kReserveBytes; at += zeros.size()) {
      if (!(*made)->write(at, {zeros}).ok()) return;  // the reserve stays smaller
    }
  }

  absl::Status write_partition_metadata(const std::string& path, const Uuid& topic_id) {
    ASSIGN_OR_RETURN(const FilePtr metadata, disk_.open(path, OpenMode::kCreate));
    const std::string text = partition_metadata_text(topic_id);
    return metadata->write(0, {text});
  }

  // Parses the file into `value`. False: the file does not exist.
  template <class T, class Parse>
  absl::StatusOr<bool> load(const char* name, Parse parse, T& value) {
    const absl::StatusOr<std::string> text = files_.read(name);
    if (absl::IsNotFound(text.status())) return false;
    if (!text.ok()) return text.status();
    absl::StatusOr<T> parsed = parse(*text);
    if (!parsed.ok()) {
      return annotate(parsed.status(),
                      absl::StrCat("read ", file(name),
                                   ", which is damaged or was changed by hand (restore it, or "
                                   "empty the directory and let this replica be rebuilt)"));
    }
    value = *std::move(parsed);
    return true;
  }

  absl::Status write(const char* name, const OffsetCheckpoint& from, OffsetCheckpoint& to) {
    if (from == to) return absl::OkStatus();
    RETURN_IF_ERROR(replace(name, offset_checkpoint_text(from)));
    to = from;
    keep_reserve();
    return absl::OkStatus();
  }

  absl::Status load_identity(int32_t node_id, Random& random) {
    Properties properties;
    ASSIGN_OR_RETURN(const bool known, load(kIdentityName, parse_properties, properties));
    if (!known) {
      ASSIGN_OR_RETURN(const std::vector<PartitionDirectory> strangers, partitions());
      if (!strangers.empty()) {
        return absl::FailedPreconditionError(
            absl::StrCat("the directory ", path_, " holds partitions (", strangers.front().name,
                         ") but no ", kIdentityName,
                         ", so their owner is unknown; usual cause: the file was removed, or the "
                         "path is wrong. Restore it, or use an empty directory"));
      }
      identity_ = {.cluster_id = {}, .node_id = node_id, .directory_id = Uuid::make(random)};
      return write_identity(identity_);
    }
    const auto value = [&](const char* key) {
      const auto found = properties.find(key);
      return found == properties.end() ? std::string() : found->second;
    };
    const absl::StatusOr<Uuid> directory_id = Uuid::parse(value("directory.id"));
    const bool known_version =
        value("version") == "1" ||
        (value("version") == absl::StrCat(kIdentityWithLevel) &&
         absl::SimpleAtoi(value("metadata.version"), &identity_.metadata_version));
    if (!known_version || !absl::SimpleAtoi(value("node.id"), &identity_.node_id) ||
        !directory_id.ok()) {
      return absl::DataLossError(absl::StrCat(
          "read ", file(kIdentityName), ": it must hold version=1, node.id and directory.id"));
    }
    identity_.cluster_id = value("cluster.id");
    identity_.directory_id = *directory_id;
    if (identity_.node_id != node_id) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the directory ", path_, " belongs to node ", identity_.node_id,
          ", but this process is configured as node ", node_id,
          "; usual cause: two nodes share a path, or node.id was changed. Correct node.id, or give "
          "this node an empty directory"));
    }
    return absl::OkStatus();
  }

  absl::Status write_identity(const DirectoryIdentity& identity) {
    RETURN_IF_ERROR(require_of_directory(
        identity.directory_id == identity_.directory_id && identity.node_id == identity_.node_id,
        "a directory changes its identity (S10)"));
    RETURN_IF_ERROR(require_of_directory(
        identity_.cluster_id.empty() || identity.cluster_id == identity_.cluster_id,
        "a directory changes its cluster"));
    RETURN_IF_ERROR(require_of_directory(identity.metadata_version >= identity_.metadata_version,
                                         "a directory's metadata.version goes back"));
    Properties properties = {{"version", "1"},
                             {"node.id", absl::StrCat(identity.node_id)},
                             {"directory.id", identity.directory_id.text()}};
    if (!identity.cluster_id.empty()) properties["cluster.id"] = identity.cluster_id;
    if (identity.metadata_version > 1) {
      properties["version"] = absl::StrCat(kIdentityWithLevel);
      properties["metadata.version"] = absl::StrCat(identity.metadata_version);
    }
    return replace(kIdentityName, properties_text(properties));
  }

  absl::Status take_clean_stop_marker() {
    may_mark_ = broker_epoch_ == kNoBrokerEpoch;
    const absl::StatusOr<std::string> text = read_file(disk_, file(kCleanStopName));
    if (absl::IsNotFound(text.status())) return absl::OkStatus();
    if (!text.ok()) return text.status();
    // An unreadable marker, or one from another broker epoch, counts as an unclean stop. The logs
    // are then scanned, which is always safe.
    const absl::StatusOr<BrokerEpoch> epoch = parse_clean_stop(*text);
    was_clean_ = epoch.ok() && *epoch == broker_epoch_;
    may_mark_ = may_mark_ || was_clean_;
    RETURN_IF_ERROR(disk_.unlink(file(kCleanStopName)));
    return sync_directory(disk_, path_);
  }

  Disk& disk_;
  const std::string path_;
  StateFiles files_;
  std::unique_ptr<Lock> lock_;
  DirectoryIdentity identity_;
  bool was_clean_ = false;
  bool may_mark_ = false;
  std::atomic<bool> reserve_owed_{false};
  std::vector<Endpoint> controllers_;
  BrokerEpoch broker_epoch_ = kNoBrokerEpoch;
  OffsetCheckpoint recovery_points_;
  OffsetCheckpoint log_starts_;
  OffsetCheckpoint high_watermarks_;
  TopicCheckpoint topics_;
  TopicCheckpoint written_topics_;
};

}  // namespace

bool is_damaged_id(const Uuid& found, const Uuid& id) {
  if (found.is_none()) return true;
  const std::string_view a = found.view();
  const std::string_view b = id.view();
  size_t equal = 0;
  for (size_t i = 0; i < a.size(); ++i) equal += a[i] == b[i] ? 1U : 0U;
  return equal >= a.size() * 3 / 4 && equal < a.size();
}

absl::StatusOr<std::unique_ptr<DataDirectory>> DataDirectory::open(Disk& disk, std::string path,
                                                                   int32_t node_id,
                                                                   Random& random) {
  auto directory = std::make_unique<RealDataDirectory>(disk, std::move(path));
  RETURN_IF_ERROR(directory->open(node_id, random));
  return directory;
}

}  // namespace barnabas::storage
