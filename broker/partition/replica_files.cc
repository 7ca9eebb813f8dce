#include "broker/partition/replica_files.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "common/status.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/log/resources.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::partition {
namespace {

constexpr Duration kStepTime = std::chrono::milliseconds(100);
// Files in a replica's directory.
constexpr char kDamageMark[] = "/damaged";
constexpr char kSavedJournal[] = "/journaled";

}  // namespace

ReplicaFiles::ReplicaFiles(PartitionEnvironment environment, LogDirStorage& directory,
                           LogStarts& log_starts, ActiveReplicas& active,
                           std::unique_ptr<Random> random)
    : environment_(std::move(environment)), directory_(directory), random_(std::move(random)) {
  environment_.recovery_points = &directory.checkpoints();
  environment_.log_starts = &log_starts;
  environment_.active = &active;
  environment_.log_options.checksums = true;
  if (environment_.log_options.resources == nullptr) {
    environment_.log_options.resources = std::make_shared<storage::LogResources>();
  }
}

absl::StatusOr<Shell> ReplicaFiles::open(const TopicPartition& id, const std::string& topic,
                                         const std::string& path, Origin origin,
                                         Checkpoints::Known known,
                                         const metadata::TopicSettings& settings,
                                         const storage::JournaledTails& tails) {
  const bool clean = origin == Origin::kCleanStop;
  storage::LogOptions log_options = environment_.log_options;
  storage::RecoveryHints hints{clean, known.recovery_point, known.local_start.value_or(Offset{0})};
  hints.keep_gaps = environment_.damage != nullptr;
  hints.least_skipped_bytes = environment_.rescan_bytes;
  hints.just_created = origin == Origin::kJustCreated;
  const storage::TopicCheckpoint& topics = directory_.data().topics();
  const auto stored = topics.find(topic);
  hints.sole_replica = !hints.just_created && origin != Origin::kFenced && stored != topics.end() &&
                       stored->second.id == id.topic &&
                       stored->second.sole_replicas.contains(id.index.value());
  const auto journaled = tails.find({id.topic, id.index});
  if (journaled != tails.end()) hints.journaled = &journaled->second;
  // Journal entries saved by an earlier start that could not open this log.
  const std::string kept = directory_.path_of(directory_of(id, topic)) + kSavedJournal;
  storage::JournaledTail tail;
  const bool has_kept = origin == Origin::kCrash && disk_.exists(kept);
  if (has_kept) {
    ASSIGN_OR_RETURN(tail, storage::read_kept_tail(disk_, kept));
    if (hints.journaled != nullptr) tail.add(*hints.journaled);
    hints.journaled = &tail;
  }
  ASSIGN_OR_RETURN(std::unique_ptr<storage::Log> log,
                   storage::Log::open(disk_, path, log_options, hints));
  if (has_kept) RETURN_IF_ERROR(disk_.unlink(kept));
  const storage::RecoveryReport& report = log->recovery();
  LOG_IF(WARNING, report.cut_at != kNoOffset)
      << path << ": the last stop left " << report.cut_bytes << " bytes after offset "
      << report.cut_at << " that are not a valid continuation; none of them was committed here"
      << (report.sound_batches_cut ? ", though some batches were intact" : "");
  ASSIGN_OR_RETURN(Shell shell,
                   PartitionShell::open(environment_, id, topic, std::move(log),
                                        known.high_watermark, known.lineage, settings));
  shell->set_recovery_point(known.recovery_point);
  return shell;
}

absl::StatusOr<UnopenedReplicas> ReplicaFiles::recover(bool clean, RecoveryProgress* progress,
                                                       ReplicaTable& table) {
  Checkpoints& checkpoints = directory_.checkpoints();
  RETURN_IF_ERROR(checkpoints.load());
  RETURN_IF_ERROR(load_trash());
  storage::JournaledTails journaled;
  if (!clean) {
    ASSIGN_OR_RETURN(journaled, directory_.read_journals());
  }
  ASSIGN_OR_RETURN(const std::vector<ReplicaDirectory> found, directory_.find_replicas());
  // A crash came between a replica's line in the trash checkpoint and its rename.
  std::vector<TopicPartition> not_lost;
  const std::shared_ptr<const TrashedCopies::Copies> trashed = directory_.trash().all();
  for (const ReplicaDirectory& directory : found) {
    const auto copy = trashed->find(partition_of(directory));
    if (copy != trashed->end() && copy->second.is_lost) not_lost.push_back(copy->first);
  }
  directory_.trash().erase(not_lost);
  UnopenedReplicas unopened;
  unopened.missing = checkpoints.with_records();
  if (progress != nullptr) progress->found += static_cast<int64_t>(found.size());
  std::vector<absl::StatusOr<Shell>> results(found.size());
  disk_.overlap(found.size(), [&](size_t i) {
    const ReplicaDirectory& directory = found[i];
    if (disk_.exists(directory_.path_of(directory) + kDamageMark)) {
      results[i] = absl::DataLossError("it was found to be damaged");
    } else if (!directory.topic_id.is_none()) {
      results[i] = open({directory.topic_id, PartitionIndex(directory.partition)}, directory.topic,
                        directory_.path_of(directory), clean ? Origin::kCleanStop : Origin::kCrash,
                        checkpoints.known({directory.topic, directory.partition}), {}, journaled);
    }
    if (progress != nullptr) ++progress->done;
  });
  for (size_t i = 0; i < found.size(); ++i) {
    const ReplicaDirectory& directory = found[i];
    // A power cut came before the topic id was on disk, and so before any of the records were.
    if (directory.topic_id.is_none()) {
      unopened.without_topic_id.push_back(directory);
      continue;
    }
    unopened.missing.erase({directory.topic, directory.partition});
    const TopicPartition id{directory.topic_id, PartitionIndex(directory.partition)};
    const std::string path = directory_.path_of(directory);
    absl::StatusOr<Shell>& opened = results[i];
    // Damage affects one replica. A disk failure affects all of them, and is fatal (S18).
    if (!opened.ok() && is_disk_failure(opened.status())) {
      return annotate(opened.status(), absl::StrCat("opening ", path));
    }
    if (!opened.ok()) {
      LOG(ERROR) << path << " cannot be opened: " << opened.status().message()
                 << ". This replica is offline; the partition's other replicas are not affected. "
                    "If one of them"
                 << " leads, this one is set aside and copied again from there.";
      unopened.damaged[id] = directory;
      if (!absl::IsDataLoss(opened.status())) unopened.may_pass.insert(id);
      environment_.proposer.out_of_service(id, std::string(opened.status().message()));
      continue;
    }
    table.insert(*opened);
  }
  RETURN_IF_ERROR(remove_replayed_journals(journaled, unopened));
  if (!found.empty()) {
    LOG(INFO) << "recovered " << found.size() - unopened.damaged.size() << " of " << found.size()
              << " partitions after " << (clean ? "a clean" : "an unclean") << " stop";
  }
  return unopened;
}

// Removes the journals, whose records are in the logs now. The entries of a log that could not be
// opened are saved in its directory, until a later start opens it.
absl::Status ReplicaFiles::remove_replayed_journals(const storage::JournaledTails& journaled,
                                                    const UnopenedReplicas& unopened) {
  for (const auto& [id, directory] : unopened.damaged) {
    const auto tail = journaled.find({id.topic, id.index});
    if (tail == journaled.end()) continue;
    // An earlier start may have saved some entries, and stopped before it removed all journals.
    const std::string path = directory_.path_of(directory) + kSavedJournal;
    storage::JournaledTail whole;
    if (disk_.exists(path)) {
      absl::StatusOr<storage::JournaledTail> before = storage::read_kept_tail(disk_, path);
      if (before.ok()) whole = *std::move(before);
    }
    whole.add(tail->second);
    const absl::Status kept = storage::keep_tail(disk_, path, tail->first, whole);
    if (absl::IsResourceExhausted(kept)) {  // the next start tries again
      unsaved_ = journaled;
      std::erase_if(unsaved_, [&](const auto& entry) {
        return !unopened.damaged.contains({entry.first.topic, entry.first.partition});
      });
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(kept);
  }
  return storage::remove_journals(disk_, directory_.path());
}

void ReplicaFiles::create(std::vector<NewReplica>& step) {
  const std::shared_ptr<const TrashedCopies::Copies> copies = directory_.trash().all();
  for (NewReplica& replica : step) {
    const auto copy = copies->find(replica.id);
    if (copy == copies->end()) continue;
    replica.trash = copy->second.is_lost ? NewReplica::Trash::kLost : NewReplica::Trash::kKept;
  }
  const bool restores = step.front().trash == NewReplica::Trash::kKept;
  const auto is_other_kind = [&](const NewReplica& replica) {
    return (replica.trash == NewReplica::Trash::kKept) != restores;
  };
  step.erase(std::ranges::find_if(step, is_other_kind), step.end());
  if (restores) return restore(step, *copies);
  // Checkpoints are keyed by name. After a crash or with a full disk they may still describe a
  // deleted topic of the same name, which the next start would take for this one.
  std::set<Checkpoints::Name> names;
  for (const NewReplica& replica : step) names.insert({replica.topic, replica.id.index.value()});
  const absl::Status forgotten = directory_.checkpoints().forget(names);
  const auto create_one = [&](NewReplica& replica) -> absl::StatusOr<Shell> {
    if (replica.trash == NewReplica::Trash::kLost && !replica.may_lose_records) {
      return absl::FailedPreconditionError("its copy was lost while the topic was deleted");
    }
    RETURN_IF_ERROR(forgotten);
    RETURN_IF_ERROR(directory_.check_present());
    ASSIGN_OR_RETURN(const std::string path,
                     directory_.data().make_partition(replica.topic, replica.id.index.value(),
                                                      replica.id.topic));
    replica.has_directory = true;
    auto opened =
        open(replica.id, replica.topic, path, Origin::kJustCreated, {}, replica.settings, {});
    RETURN_IF_ERROR(directory_.check_present());
    return opened;
  };
  const Clock& clock = environment_.clock;
  const Instant begun = clock.now();
  auto next = step.begin();
  do {
    next->opened = create_one(*next);
  } while (++next != step.end() && clock.now() - begun < kStepTime);
  step.erase(next, step.end());
}

void ReplicaFiles::retire(const std::vector<Retirement>& step) {
  const auto rename = [&](const Retirement& retirement) {
    const ReplicaDirectory& directory = retirement.directory;
    storage::DataDirectory& data = directory_.data();
    const absl::Status status =
        !retirement.suffix.empty() ? data.set_aside(directory, retirement.suffix, *random_)
        : retirement.keep          ? data.keep(directory, *random_)
                                   : data.retire(directory, retirement.stray, *random_);
    // It has gone to the trash, or stop() has interrupted the step, which is then done twice.
    if (status.ok() || absl::IsNotFound(status)) return true;
    LOG(ERROR) << "retiring " << directory.name << ": " << status.message();
    return false;
  };
  std::vector<const Retirement*> from_trash, to_trash;
  for (const Retirement& retirement : step) {
    if (retirement.from_trash && rename(retirement)) from_trash.push_back(&retirement);
    if (retirement.to_trash != nullptr) to_trash.push_back(&retirement);
  }
  note_removed_from_trash(from_trash);
  move_to_trash(to_trash);
  std::set<Checkpoints::Name> gone;
  for (const Retirement& retirement : step) {
    if (retirement.from_trash || !rename(retirement) || !retirement.forget) continue;
    gone.insert({retirement.directory.topic, retirement.directory.partition});
  }
  if (absl::Status status = directory_.checkpoints().forget(gone); !status.ok()) {
    LOG(ERROR) << "forgetting " << gone.size() << " partitions: " << status.message();
  }
}

absl::StatusOr<Shell> ReplicaFiles::reopen(const ReplicaDirectory& replica,
                                           const Checkpoints::Known& known, bool clean) {
  ASSIGN_OR_RETURN(Shell shell,
                   open(partition_of(replica), replica.topic, directory_.path_of(replica),
                        clean ? Origin::kCleanStop : Origin::kCrash, known, {}, {}));
  RETURN_IF_ERROR(directory_.check_present());
  shell->void_journal();
  return shell;
}

absl::StatusOr<Shell> ReplicaFiles::open_again(OfflineLog& log) {
  const ReplicaDirectory& replica = log.directory;
  const TopicPartition id = partition_of(replica);
  const std::string path = directory_.path_of(replica);
  // Recovery would create a missing directory, and take an empty one for an empty log.
  RETURN_IF_ERROR(directory_.check_present());
  const std::string identity = storage::identity_path(path);
  if (!disk_.exists(identity)) return absl::NotFoundError(identity + " is missing");
  ASSIGN_OR_RETURN(const std::string text, storage::read_file(disk_, identity));
  if (storage::parse_partition_metadata(text).value_or(Uuid()) != id.topic ||
      disk_.exists(path + kDamageMark)) {
    return absl::DataLossError("it was found to be damaged");
  }
  if (log.fenced != nullptr) {
    ASSIGN_OR_RETURN(log.closed, log.fenced->close_files());
    std::exchange(log.fenced, nullptr)->abandon();
  }
  Checkpoints::Known known = directory_.checkpoints().known({replica.topic, replica.partition});
  if (log.closed.valid) {
    known = {log.closed.high_watermark, log.closed.lineage,
             std::max(known.recovery_point, log.closed.recovery_point),
             std::max(known.local_start.value_or(Offset{0}), log.closed.local_start)};
  }
  ASSIGN_OR_RETURN(Shell shell, open(id, replica.topic, path,
                                     log.closed.valid ? Origin::kFenced : Origin::kCrash, known, {},
                                     log.closed.valid ? storage::JournaledTails() : unsaved_));
  RETURN_IF_ERROR(directory_.check_present());
  unsaved_.erase({id.topic, id.index});
  shell->void_journal();
  return shell;
}

void ReplicaFiles::mark_damaged(const ReplicaDirectory& replica) {
  const std::string mark = directory_.path_of(replica) + kDamageMark;
  if (disk_.exists(mark)) return;
  const absl::Status status = storage::replace_file(disk_, mark, "");
  if (!status.ok()) LOG(ERROR) << "a damaged replica: " << status.message();
}

}  // namespace barnabas::partition
