#include "broker/partition/offline_replicas.h"

#include <glog/logging.h>

#include <algorithm>

#include "common/probe.h"
#include "metadata/recovery.h"
#include "metadata/rules/trash.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::partition {

void OfflineReplicas::check_recovered(const metadata::Image& image) {
  verify_topic_ids(image);
  for (const Shells all = table_.all(); const Shell& here : *all) check_last_epoch(image, here);
  for (const ReplicaDirectory& directory : std::exchange(unopened_.without_topic_id, {})) {
    LOG(WARNING) << directory.name << " has no topic id: it is set aside";
    lifecycle_.retire({.directory = directory, .stray = true});
  }
  find_lost(image);
  find_lost_in_trash(image);
  keep_unassigned(image);
  for (const TopicPartition& id : std::exchange(unopened_.may_pass, {})) {
    const auto unopened = unopened_.damaged.find(id);
    if (unopened != unopened_.damaged.end()) begin_retries({.log = {unopened->second}});
  }
}

// Without a topic checkpoint, only the metadata shows that a directory's id is damaged.
void OfflineReplicas::verify_topic_ids(const metadata::Image& image) {
  const auto doubt = [&](ReplicaDirectory directory) {
    const metadata::TopicImage* topic = image.topic_by_name(directory.topic);
    if (topic == nullptr || !storage::is_damaged_id(directory.topic_id, topic->id)) return false;
    INJECTED_BUG("partition: a topic id is believed unverified", return false);
    const TopicPartition id{topic->id, PartitionIndex(directory.partition)};
    const metadata::PartitionImage* state = directory_.assigned(image, id);
    if (state == nullptr) return false;
    // A power cut may lose the topic id of a new replica, or of any in `replicated` mode.
    const bool had_records = unopened_.missing.contains({directory.topic, directory.partition}) &&
                             state->durability == metadata::Durability::kDurable;
    if (directory.topic_id.is_none() && !had_records) return false;
    LOG(ERROR) << storage::identity_path(directory_.path_of(directory))
               << " is damaged: it should name the topic id " << topic->id
               << ". This replica is offline until another one leads, and is then copied from "
                  "there. If it is the only one, correct the file and restart the broker";
    proposer_.out_of_service(id, "its partition.metadata is damaged");
    unopened_.missing.erase({directory.topic, directory.partition});
    directory.topic_id = topic->id;
    unopened_.damaged[id] = std::move(directory);
    return true;
  };
  std::erase_if(unopened_.without_topic_id, doubt);
  for (const Shells all = table_.all(); const Shell& here : *all) {
    const TopicPartition& id = here->id();
    if (image.topic(id.topic) != nullptr || !doubt(directory_of(id, here->topic()))) continue;
    here->abandon();
    table_.erase(id);
  }
}

void OfflineReplicas::check_last_epoch(const metadata::Image& image, const Shell& here) {
  const metadata::PartitionImage* state = directory_.assigned(image, here->id());
  if (state == nullptr || metadata::may_hold_unknown_replicas(image, self_)) return;
  // S9: this incarnation leads only in epochs that have no records yet.
  const LeaderEpoch unused =
      state->leader == self_ ? state->leader_epoch : state->leader_epoch.next();
  if (here->view().last_epoch >= unused) here->reject_epochs_from(unused);
}

// Finds the replicas that had records in the previous run, and whose directory is now missing or
// has no topic id.
void OfflineReplicas::find_lost(const metadata::Image& image) {
  const std::set<Checkpoints::Name> missing = std::exchange(unopened_.missing, {});
  if (missing.empty()) return;
  const storage::TopicCheckpoint& topics = directory_.data().topics();
  for (const auto& [name, index] : missing) {
    const auto stored = topics.find(name);
    if (stored == topics.end()) continue;
    const TopicPartition id{stored->second.id, PartitionIndex{index}};
    if (!directory_.belongs_in_trash(image, id, name) || table_.find(id) != nullptr) continue;
    lifecycle_.move_to_trash(image, directory_of(id, name), std::make_shared<Shell>());
  }
  for (const TopicPartition& id : image.partitions_of(self_)) {
    if (directory_.assigned(image, id) == nullptr) continue;
    const Checkpoints::Name name{image.topic(id.topic)->name, id.index.value()};
    const metadata::PartitionImage& state = *image.partition(id);
    // In `replicated` mode, a power cut may lose a directory that held committed records. A sole
    // replica has no other copy to wait for.
    const bool was_on_disk = state.durability == metadata::Durability::kDurable;
    if (!missing.contains(name) || !was_on_disk || state.replicas.size() == 1) continue;
    lost_.emplace(id, name);
    const ReplicaDirectory lost = directory_of(id, name.first);
    LOG(ERROR) << directory_.path_of(lost)
               << " is gone, and held committed records; usual cause: a file system that was "
                  "repaired, or files that were removed by hand. This replica is offline until "
                  "another one leads, and is then copied again from there";
    proposer_.out_of_service(id, lost.name + " is gone");
  }
}

// S70. The trash checkpoint may have lost lines while the broker was down. So each replica that the
// metadata counts on, and that has neither a log nor a line, gets the line of a lost copy.
void OfflineReplicas::find_lost_in_trash(const metadata::Image& image) {
  INJECTED_BUG("partition: a copy without a line passes for an empty one", return);
  if (metadata::may_hold_unknown_replicas(image, self_)) return;
  const auto copies = directory_.trash().all();
  const auto check = [&](const TopicPartition& id, const std::string& topic) {
    const metadata::PartitionImage* state = directory_.assigned_or_trashed(image, id);
    if (state == nullptr || !metadata::has_whole_copy(*state, self_) || copies->contains(id) ||
        table_.find(id) != nullptr || unopened_.damaged.contains(id) || lost_.contains(id)) {
      return;
    }
    const ReplicaDirectory copy = trash_directory_of(id, topic);
    LOG(WARNING) << directory_.path_of(copy) << " was not kept, so this replica has no records";
    lifecycle_.retire({.directory = copy, .stray = true, .from_trash = true});
  };
  for (const TopicPartition& id : metadata::trashed_partitions_of(image, self_)) {
    check(id, image.trashed(id.topic)->topic.name);
  }
  for (const TopicPartition& id : image.partitions_of(self_)) {
    if (image.partition(id)->undeleted_epoch > LeaderEpoch{0})
      check(id, image.topic(id.topic)->name);
  }
}

// Recovered metadata may be older than this directory, so a replica that it does not assign here
// may be the only copy of its records. So may one that is assigned to another of this broker's
// directories, if an operator gave this one up. Otherwise a rebuild or a move has replaced it.
void OfflineReplicas::keep_unassigned(const metadata::Image& image) {
  const bool recovered = metadata::may_hold_unknown_replicas(image, self_);
  const auto keep = [&](const TopicPartition& id, const ReplicaDirectory& directory) {
    if (directory_.assigned_or_trashed(image, id) != nullptr) return false;
    const metadata::PartitionImage* state = image.partition(id);
    if (!recovered && (state == nullptr || !directory_.is_one_of_several())) return false;
    const Shell here = table_.find(id);
    const bool forever = recovered || state->replicas == std::vector{self_} ||
                         (here != nullptr && here->view().lineage < state->lineage);
    if (!forever && !state->has_replica(self_)) return false;
    LOG(WARNING) << (recovered ? directory.name +
                                     " is not assigned to this broker by the recovered metadata"
                               : directory_.path_of(directory) + " is an outdated copy")
                 << (forever ? ": it is renamed to *-kept, and stays until you remove it"
                             : ": it is set aside until its replacement is in sync");
    if (forever) {
      lifecycle_.retire({.directory = directory, .stray = true, .forget = true, .keep = true});
    } else {
      old_copies_.set_aside({.directory = directory, .forget = true}, *state);
    }
    return true;
  };
  for (const Shells all = table_.all(); const Shell& here : *all) {
    const TopicPartition& id = here->id();
    if (!keep(id, directory_of(id, here->topic()))) continue;
    here->abandon();
    table_.erase(id);
  }
  for (auto entry = unopened_.damaged.begin(); entry != unopened_.damaged.end();) {
    entry = keep(entry->first, entry->second) ? unopened_.damaged.erase(entry) : std::next(entry);
  }
}

void OfflineReplicas::drop_unassigned(const metadata::Image& image, const metadata::Delta& delta) {
  image_ = &image;
  const auto is_lost_in_trash = [&](const TopicPartition& id, const std::string& topic) {
    if (!directory_.belongs_in_trash(image, id, topic)) return false;
    end_retries(id);
    lifecycle_.move_to_trash(image, directory_of(id, topic), std::make_shared<Shell>());
    return true;
  };
  std::erase_if(unopened_.damaged, [&](const auto& damaged) {
    return is_lost_in_trash(damaged.first, damaged.second.topic);
  });
  std::erase_if(lost_,
                [&](const auto& lost) { return is_lost_in_trash(lost.first, lost.second.first); });
  for (auto entry = unopened_.damaged.begin(); entry != unopened_.damaged.end();) {
    const auto& [id, directory] = *entry;
    const metadata::PartitionImage* state = image.partition(id);
    if (directory_.assigned(image, id) != nullptr) {
      ++entry;
      continue;
    }
    const bool stray = !delta.removed_topics.contains(id.topic) && state == nullptr;
    LOG(INFO) << directory.name << ", which is damaged, is no longer this broker's: it is "
              << (stray ? "set aside and kept for a time" : "deleted");
    end_retries(id);
    lifecycle_.retire({.directory = directory, .stray = stray});
    entry = unopened_.damaged.erase(entry);
  }
  std::erase_if(
      lost_, [&](const auto& lost) { return directory_.assigned(image, lost.first) == nullptr; });
}

// A damaged replica is dispensable once the committed state names another leader and has this
// replica in neither the ISR nor the ELR: the leader then has every record that matters.
//
// A replica that could not be opened is copied again at once: its leader has no progress from this
// incarnation that could prove it in sync. A replica found damaged later waits for a new leader
// epoch or the next start, because the leader may be about to propose it for the ISR based on its
// earlier reports, and an empty log would then count as in sync (S108).
void OfflineReplicas::handle_damaged(const TopicPartition& id,
                                     const metadata::PartitionImage& state) {
  const auto damaged = unopened_.damaged.find(id);
  const Shell here = table_.find(id);
  if (damaged == unopened_.damaged.end() && (here == nullptr || !here->damaged())) return;
  if (is_counted_on(state)) return;
  if (damaged == unopened_.damaged.end()) {
    worker_.run([this, replica = directory_of(id, here->topic())]() -> Task {
      files_.mark_damaged(replica);
      return [] {};
    });
    return;
  }
  if (const auto retry = retries_.find(id); retry != retries_.end()) {
    if (!retry->second.prefers_copy || !is_ready(id, retry->second, state)) return;
    end_retries(id);
  }
  reached("broker: a damaged replica is copied again");
  LOG(INFO) << damaged->second.name << " is damaged: it is set aside and copied again from "
            << state.leader;
  old_copies_.set_aside({.directory = damaged->second}, state);
  unopened_.damaged.erase(damaged);
  // Recreate it like a replica that lacked space, which also reports it back in service.
  lifecycle_.await(id);
}

bool OfflineReplicas::is_counted_on(const metadata::PartitionImage& state) const {
  const auto names_self = [this](const std::vector<BrokerId>& brokers) {
    return std::find(brokers.begin(), brokers.end(), self_) != brokers.end();
  };
  return state.leader == kNoBroker || state.leader == self_ || state.is_in_sync(self_) ||
         names_self(state.eligible) || names_self(state.last_known_eligible);
}

// An empty log must not replace a needed replica: if it were elected, all records would be lost.
bool OfflineReplicas::may_create(const TopicPartition& id, const metadata::PartitionImage& state) {
  if (held_.has_value() && partition_of(*held_) == id) return false;
  if (lost_.contains(id)) {
    if (is_counted_on(state)) return false;
    lost_.erase(id);
    lifecycle_.await(id);  // so that it is reported back in service
  }
  return !unopened_.damaged.contains(id) &&
         (!blocked_.contains(id) || schedule_.wait(id, now()) == Duration::zero());
}

void OfflineReplicas::cannot_open(const ReplicaDirectory& replica, const absl::Status& why) {
  unopened_.damaged[partition_of(replica)] = replica;
  proposer_.out_of_service(partition_of(replica), std::string(why.message()));
  if (!absl::IsDataLoss(why)) begin_retries({.log = {replica}});
}

void OfflineReplicas::cannot_restore(const metadata::Image& image, const NewReplica& replica) {
  const ReplicaDirectory directory = directory_of(replica.id, replica.topic);
  const absl::Status& why = replica.opened.status();
  LOG(ERROR) << directory_.path_of(directory)
             << " cannot be opened after an undelete: " << why.message();
  cannot_open(directory, why);
  handle_damaged(replica.id, *image.partition(replica.id));
}

std::set<Checkpoints::Name> OfflineReplicas::without_log() const {
  std::set<Checkpoints::Name> names = unopened_.missing;
  names.insert(lifecycle_.opening().begin(), lifecycle_.opening().end());
  if (held_.has_value()) names.insert({held_->topic, held_->partition});
  for (const auto& [id, name] : lost_) names.insert(name);
  for (const auto& [id, directory] : unopened_.damaged) {
    names.insert({directory.topic, directory.partition});
  }
  for (const Retirement& retirement : lifecycle_.retiring()) {
    if (retirement.from_trash) continue;
    names.insert({retirement.directory.topic, retirement.directory.partition});
  }
  return names;
}

}  // namespace barnabas::partition
