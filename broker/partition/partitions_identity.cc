// Determines the topic of each replica directory. partition.metadata has no checksum, so from
// feature level 8 the topic checkpoint repeats each id. It also lists the replicas that have no
// other copy, which recovery must know before the broker has any metadata.

#include <glog/logging.h>

#include <utility>

#include "broker/partition/local_partitions.h"
#include "common/probe.h"
#include "common/status.h"
#include "metadata/feature_levels.h"
#include "metadata/recovery.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::partition {

// ---- At the start ----

bool LocalPartitions::was_sole_replica(const TopicPartition& id, const std::string& topic) const {
  const auto stored = directory_.topics().find(topic);
  return stored != directory_.topics().end() && stored->second.id == id.topic &&
         stored->second.sole_replicas.contains(id.index.value());
}

absl::Status LocalPartitions::restore_identities(std::vector<Directory>& found) {
  if (planted("partition: a topic id is believed unverified")) return absl::OkStatus();
  std::set<Checkpoints::Name> absent = checkpoints_.with_records();
  for (Directory& directory : found) {
    absent.erase({directory.topic, directory.partition});
    const auto stored = directory_.topics().find(directory.topic);
    if (stored == directory_.topics().end() ||
        !storage::is_damaged_id(directory.topic_id, stored->second.id)) {
      continue;
    }
    directory.topic_id = stored->second.id;
    const std::string path = storage::identity_path(directory_.path() + "/" + directory.name);
    LOG(WARNING) << path << " is damaged or missing: it is restored from "
                 << storage::kTopicCheckpointName;
    ++damaged_files_;
    const absl::Status written =
        storage::replace_file(disk_, path, storage::partition_metadata_text(directory.topic_id));
    if (!absl::IsResourceExhausted(written)) RETURN_IF_ERROR(written);
  }
  // Recovery reports the records of a lost sole replica as a gap, and keeps its offsets.
  for (const auto& [topic, partition] : absent) {
    const auto stored = directory_.topics().find(topic);
    if (stored == directory_.topics().end() || !stored->second.sole_replicas.contains(partition)) {
      continue;
    }
    const absl::Status made =
        directory_.make_partition(topic, partition, stored->second.id).status();
    if (is_disk_failure(made)) return made;
    if (!made.ok()) continue;
    found.push_back(
        {directory_name(topic, PartitionIndex(partition)), topic, partition, stored->second.id});
  }
  return absl::OkStatus();
}

// ---- At the first image ----

// Without a topic checkpoint, only the metadata shows that a directory's id is damaged.
void LocalPartitions::verify_topic_ids(const metadata::Image& image) {
  const auto doubt = [&](Directory directory) {
    const metadata::TopicImage* topic = image.topic_by_name(directory.topic);
    if (topic == nullptr || !storage::is_damaged_id(directory.topic_id, topic->id) ||
        planted("partition: a topic id is believed unverified")) {
      return false;
    }
    const TopicPartition id{topic->id, PartitionIndex(directory.partition)};
    const metadata::PartitionImage* state = image.partition(id);
    if (state == nullptr || !state->has_replica(options_.environment.self)) return false;
    // A power cut may lose the topic id of a new replica, or of any in `replicated` mode.
    const bool had_records = missing_.contains({directory.topic, directory.partition}) &&
                             state->durability == metadata::Durability::kDurable;
    if (directory.topic_id.is_none() && !had_records) return false;
    LOG(ERROR) << storage::identity_path(directory_.path() + "/" + directory.name)
               << " is damaged: it should name the topic id " << topic->id
               << ". This replica is offline until another one leads, and is then copied from "
                  "there. If it is the only one, correct the file and restart the broker";
    options_.environment.proposer.out_of_service(id, "its partition.metadata is damaged");
    missing_.erase({directory.topic, directory.partition});
    directory.topic_id = topic->id;
    damaged_[id] = std::move(directory);
    return true;
  };
  std::erase_if(without_topic_id_, doubt);
  for (const Shells all = shells(); const Shell& here : *all) {
    const TopicPartition& id = here->id();
    if (image.topic(id.topic) != nullptr || !doubt({directory_name(here->topic(), id.index),
                                                    here->topic(), id.index.value(), id.topic})) {
      continue;
    }
    here->abandon();
    set_shell(id, nullptr);
  }
}

void LocalPartitions::check_last_epochs(const metadata::Image& image) {
  const BrokerId self = options_.environment.self;
  if (metadata::may_hold_unknown_replicas(image, self)) return;
  for (const Shells all = shells(); const Shell& here : *all) {
    const metadata::PartitionImage* state = image.partition(here->id());
    if (state == nullptr) continue;
    // S9: this incarnation leads only in epochs that have no records yet.
    const LeaderEpoch unused =
        state->leader == self ? state->leader_epoch : state->leader_epoch.next();
    if (here->view().last_epoch < unused) continue;
    here->change_log([&](storage::Log& log) { return log.reject_epochs_from(unused); });
  }
}

// ---- The topic checkpoint ----

void LocalPartitions::update_topics(const metadata::Image& image, const metadata::Delta& delta,
                                    bool all) {
  if (!metadata::is_finalized(image, metadata::Level::kVerifiedData)) return;
  const BrokerId self = options_.environment.self;
  std::set<Uuid> changed;
  const auto note = [&](const auto& partitions) {
    for (const TopicPartition& id : partitions) changed.insert(changed.end(), id.topic);
  };
  if (all || delta.features) {
    topics_.clear();
    topics_stale_ = true;
    note(image.partitions_of(self));
  } else {
    for (const auto& [id, name] : delta.removed_topics) topics_stale_ |= topics_.erase(name) > 0;
    note(delta.partitions);
  }
  for (const Uuid& id : changed) {
    const metadata::TopicImage* topic = image.topic(id);
    if (topic == nullptr) continue;
    storage::StoredTopic stored{.id = id, .sole_replicas = {}};
    bool here = false;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionImage& state = topic->partitions[i];
      if (!state.has_replica(self)) continue;
      here = true;
      if (state.replicas.size() == 1) stored.sole_replicas.insert(static_cast<int32_t>(i));
    }
    if (!here) {
      topics_stale_ |= topics_.erase(topic->name) > 0;
    } else if (storage::StoredTopic& known = topics_[topic->name]; known != stored) {
      known = std::move(stored);
      topics_stale_ = true;
    }
  }
}

// A step between retirements and creations. After a failure, the next tick tries again.
void LocalPartitions::write_topics() {
  stepping_ = true;
  topics_stale_ = false;
  files_.run([this, topics = topics_]() -> Task {
    return [this, status = directory_.write_topics(topics)] {
      topics_write_failed_ = !status.ok();
      note_disk_failure(status);
      stepping_ = false;
      next_step();
      run_settle_waiters();
    };
  });
}

uint64_t LocalPartitions::restore_files() {
  const absl::Status status = directory_.restore_files();
  LOG_IF(WARNING, !status.ok()) << "checking the files in " << directory_.path() << ": "
                                << status.message();
  return directory_.restored_files() + damaged_files_;
}

}  // namespace barnabas::partition
