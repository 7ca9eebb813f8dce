// The part of ReplicaFiles that moves replicas to the trash and back. Each step is on disk before
// the next begins, so that a crash leaves a replica under one of its names, with its entries:
//
//   to the trash   close, line in the trash checkpoint, rename, forget the checkpoint entries
//   back           checkpoint entries, rename, remove the line, open

#include <glog/logging.h>

#include <utility>

#include "broker/partition/replica_files.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

absl::Status ReplicaFiles::load_trash() {
  TrashedCopies& trash = directory_.trash();
  RETURN_IF_ERROR(trash.load(*random_));
  // A crash has interrupted a move. The entries of the live name would pass for a lost replica.
  const std::shared_ptr<const TrashedCopies::Copies> copies = trash.all();
  std::set<Checkpoints::Name> outdated;
  for (const auto& [name, stored] : directory_.data().topics()) {
    for (auto next = copies->lower_bound({stored.id, PartitionIndex{0}});
         next != copies->end() && next->first.topic == stored.id; ++next) {
      if (next->second.is_lost) continue;
      if (disk_.exists(directory_.path_of(directory_of(next->first, name)))) continue;
      outdated.insert({name, next->first.index.value()});
    }
  }
  return directory_.checkpoints().forget(outdated);
}

absl::StatusOr<TrashedCopy> ReplicaFiles::close_for_trash(const ReplicaDirectory& replica,
                                                          Shell shell) {
  if (shell == nullptr) return absl::DataLossError("it is damaged or missing");
  if (!shell->checkpoint().valid) {  // a move between directories has closed it
    const Checkpoints::Name name{replica.topic, replica.partition};
    ASSIGN_OR_RETURN(shell, reopen(replica, directory_.checkpoints().known(name), /*clean=*/false));
  }
  TrashedCopy copy{.topic = replica.topic, .bytes = shell->view().size_bytes};
  const absl::Status closed = shell->close([&](const storage::Log& log) {
    copy.end = log.end();
    copy.last_epoch = log.last_epoch();
  });
  const CheckpointView view = shell->checkpoint();
  copy.known = {view.high_watermark, view.lineage, view.recovery_point, view.local_start};
  shell->abandon();
  RETURN_IF_ERROR(closed);
  return copy;
}

// A replica that does not get there is marked as lost, and its directory stays for retire().
void ReplicaFiles::move_to_trash(const std::vector<const Retirement*>& step) {
  if (step.empty()) return;
  std::vector<absl::StatusOr<TrashedCopy>> closed(step.size());
  disk_.overlap(step.size(), [&](size_t i) {
    closed[i] = close_for_trash(step[i]->directory, std::exchange(*step[i]->to_trash, nullptr));
  });
  TrashedCopies& trash = directory_.trash();
  const std::shared_ptr<const TrashedCopies::Copies> before = trash.all();
  TrashedCopies::Copies copies;
  for (size_t i = 0; i < step.size(); ++i) {
    const ReplicaDirectory& replica = step[i]->directory;
    if (closed[i].ok()) {
      copies[partition_of(replica)] = *closed[i];
    } else if (!before->contains(partition_of(replica))) {  // else the step is done twice
      LOG(WARNING) << replica.name
                   << " is not kept for an undelete: " << closed[i].status().message();
      copies.try_emplace(partition_of(replica), TrashedCopy{replica.topic, /*is_lost=*/true});
    }
  }
  trash.set(copies);
  const absl::Status saved = trash.save();
  std::vector<TopicPartition> lost;
  absl::Status failure;
  for (size_t i = 0; i < step.size(); ++i) {
    if (!closed[i].ok()) continue;
    const ReplicaDirectory& replica = step[i]->directory;
    const ReplicaDirectory kept = trash_directory_of(partition_of(replica), replica.topic);
    const absl::Status moved =
        saved.ok() ? disk_.rename(directory_.path_of(replica), directory_.path_of(kept)) : saved;
    if (!moved.ok()) lost.push_back(partition_of(replica));
    failure.Update(moved);
  }
  trash.mark_lost(lost);
  failure.Update(storage::sync_directory(disk_, directory_.path()));
  LOG_IF(WARNING, !failure.ok()) << lost.size() << " replicas in " << directory_.path()
                                 << " are not kept for an undelete: " << failure.message();
}

// retire() has renamed their directories.
void ReplicaFiles::note_removed_from_trash(const std::vector<const Retirement*>& step) {
  if (step.empty()) return;
  TrashedCopies& trash = directory_.trash();
  const std::shared_ptr<const TrashedCopies::Copies> before = trash.all();
  TrashedCopies::Copies unlisted;
  std::vector<TopicPartition> lost, forgotten;
  // A crash must not bring back a directory that lacks some of its files, or its line.
  const absl::Status synced = storage::sync_directory(disk_, directory_.path());
  for (const Retirement* retirement : step) {
    const bool forgets = retirement->forget && synced.ok();
    const TopicPartition id = partition_of(retirement->directory);
    (forgets ? forgotten : lost).push_back(id);
    if (!retirement->forget && !before->contains(id)) {
      unlisted.try_emplace(id, TrashedCopy{retirement->directory.topic, /*is_lost=*/true});
    }
  }
  trash.set(unlisted);
  trash.mark_lost(lost);
  trash.erase(forgotten);
  trash.save().IgnoreError();  // a line without a directory is removed again after a restart
}

void ReplicaFiles::restore(std::vector<NewReplica>& step, const TrashedCopies::Copies& copies) {
  std::map<Checkpoints::Name, Checkpoints::Known> entries;
  for (const NewReplica& replica : step) {
    entries[{replica.topic, replica.id.index.value()}] = copies.at(replica.id).known;
  }
  absl::Status status = directory_.check_present();
  if (status.ok()) status = directory_.checkpoints().put(entries);
  std::vector<TopicPartition> restored;
  for (NewReplica& replica : step) {
    const ReplicaDirectory kept = trash_directory_of(replica.id, copies.at(replica.id).topic);
    const std::string path = directory_.path_of(directory_of(replica.id, replica.topic));
    const absl::Status moved = !status.ok()         ? status
                               : disk_.exists(path) ? absl::AlreadyExistsError(path + " is there")
                                                    : disk_.rename(directory_.path_of(kept), path);
    replica.has_directory = moved.ok();
    if (moved.ok()) {
      restored.push_back(replica.id);
    } else {
      replica.opened = moved;
    }
  }
  const absl::Status synced = storage::sync_directory(disk_, directory_.path());
  directory_.trash().erase(restored);
  // As in note_removed_from_trash().
  if (synced.ok()) directory_.trash().save().IgnoreError();
  disk_.overlap(step.size(), [&](size_t i) {
    NewReplica& replica = step[i];
    if (!replica.has_directory) return;
    replica.opened = synced.ok() ? reopen(directory_of(replica.id, replica.topic),
                                          copies.at(replica.id).known, /*clean=*/true)
                                 : synced;
  });
  reached("broker: a replica is back from the trash");
}

}  // namespace barnabas::partition
