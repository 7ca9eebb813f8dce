// Creating and retiring the directories of replicas. The metadata loop decides; the files thread
// works in steps, one at a time, so that checkpoints and log starts get their turn in between.
//
//   apply()      queues Retirements and Creations
//   next_step()  hands all Retirements, or else some Creations, to the files thread
//   created()    publishes each new replica with the state that the image has by then
//
// Retirements go first, because a new topic may have the name of a deleted one.

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/partition/local_partitions.h"
#include "common/status.h"
#include "metadata/config_keys.h"
#include "metadata/recovery.h"

namespace barnabas::partition {
namespace {

constexpr size_t kCreationsPerStep = 256;
constexpr size_t kRetirementsPerStep = 2048;  // a rename each, and one checkpoint for all
constexpr Duration kStepTime = std::chrono::milliseconds(100);

}  // namespace

void LocalPartitions::queue_creation(const TopicPartition& id) {
  if (damaged_.contains(id) || !creating_.try_emplace(id, Fate::kWanted).second) return;
  to_create_.push_back({id, ++queued_});
}

void LocalPartitions::queue_retirement(Directory directory, bool stray, bool forget) {
  to_retire_.push_back({std::move(directory), stray, forget, ++queued_});
}

LocalPartitions::Fate LocalPartitions::fate_of(const TopicPartition& id) const {
  const Fate fate = creating_.at(id);
  // A broker that is shutting down applies no more images.
  return fate == Fate::kWanted && image_->partition(id) == nullptr ? Fate::kUnknown : fate;
}

void LocalPartitions::when_settled(Task then) {
  settle_waiters_.emplace_back(queued_, std::move(then));
  run_settle_waiters();
}

void LocalPartitions::run_settle_waiters() {
  const auto pending = [this](uint64_t queued) {
    return (!to_create_.empty() && to_create_.front().number <= queued) ||
           (!to_retire_.empty() && to_retire_.front().number <= queued);
  };
  while (!settle_waiters_.empty() && !pending(settle_waiters_.front().first)) {
    Task then = std::move(settle_waiters_.front().second);
    settle_waiters_.pop_front();
    then();
  }
}

void LocalPartitions::next_step() {
  if (stepping_) return;
  if (!to_retire_.empty()) return begin_retirements();
  if (topics_stale_) return write_topics();
  while (!to_create_.empty() && fate_of(to_create_.front().id) != Fate::kWanted) {
    creating_.erase(to_create_.front().id);
    to_create_.pop_front();
  }
  if (!to_create_.empty()) begin_creations();
}

// ---- Retirements ----

// Recovered metadata may be older than this directory, so a replica that it does not assign to this
// broker may be the only copy of its records.
void LocalPartitions::keep_unassigned(const metadata::Image& image) {
  const BrokerId self = options_.environment.self;
  if (!metadata::may_hold_unknown_replicas(image, self)) return;
  const auto keep = [&](const TopicPartition& id, const Directory& directory) {
    const metadata::PartitionImage* state = image.partition(id);
    if (state != nullptr && state->has_replica(self)) return false;
    LOG(WARNING) << directory.name << " is not assigned to this broker by the recovered metadata: "
                 << "it is renamed to *-kept, and stays until you remove it";
    queue_retirement(directory, /*stray=*/true, /*forget=*/true);
    to_retire_.back().keep = true;
    return true;
  };
  for (const Shells all = shells(); const Shell& here : *all) {
    const TopicPartition& id = here->id();
    const std::string& topic = here->topic();
    if (!keep(id, {directory_name(topic, id.index), topic, id.index.value(), id.topic})) continue;
    here->abandon();
    set_shell(id, nullptr);
  }
  for (auto entry = damaged_.begin(); entry != damaged_.end();) {
    entry = keep(entry->first, entry->second) ? damaged_.erase(entry) : std::next(entry);
  }
}

void LocalPartitions::begin_retirements() {
  stepping_ = true;
  const auto count = static_cast<std::ptrdiff_t>(std::min(to_retire_.size(), kRetirementsPerStep));
  std::vector<Retirement> step(to_retire_.begin(), to_retire_.begin() + count);
  files_.run([this, count, step = std::move(step)]() -> Task {
    retire_directories(step);
    return [this, count] {
      to_retire_.erase(to_retire_.begin(), to_retire_.begin() + count);
      leftovers_ = true;  // a full disk may need the space soon
      stepping_ = false;
      next_step();
      run_settle_waiters();
    };
  });
}

void LocalPartitions::retire_directories(const std::vector<Retirement>& step) {
  std::set<Checkpoints::Name> gone;
  for (const Retirement& retirement : step) {
    const Directory& directory = retirement.directory;
    const absl::Status status = retirement.keep
                                    ? directory_.keep(directory, *file_random_)
                                    : directory_.retire(directory, retirement.stray, *file_random_);
    // A step that stop() has interrupted is done twice.
    if (status.ok() || absl::IsNotFound(status)) {
      if (retirement.forget) gone.insert({directory.topic, directory.partition});
    } else {
      LOG(ERROR) << "retiring " << directory.name << ": " << status.message();
    }
  }
  if (absl::Status status = checkpoints_.forget(gone); !status.ok()) {
    LOG(ERROR) << "forgetting " << gone.size() << " partitions: " << status.message();
  }
}

// ---- Creations ----

void LocalPartitions::begin_creations() {
  stepping_ = true;
  std::vector<NewReplica> step;
  for (const Creation& creation : to_create_) {
    if (step.size() == kCreationsPerStep || fate_of(creation.id) != Fate::kWanted) break;
    const std::string& topic = image_->topic(creation.id.topic)->name;
    const bool same_topic = !step.empty() && step.back().id.topic == creation.id.topic;
    metadata::TopicSettings settings =
        same_topic ? step.back().settings
                   : metadata::topic_settings(*image_, topic, options_.environment.self,
                                              options_.topic_defaults);
    step.push_back({.id = creation.id, .topic = topic, .settings = std::move(settings)});
  }
  files_.run([this, step = std::move(step)]() mutable -> Task {
    create_directories(step);
    return [this, step = std::move(step)] { created(step); };
  });
}

// Shortens `step` to the replicas that it had time for.
void LocalPartitions::create_directories(std::vector<NewReplica>& step) {
  // Checkpoints are keyed by name. After a crash or with a full disk they may still describe a
  // deleted topic of the same name, which the next start would take for this one.
  std::set<Checkpoints::Name> names;
  for (const NewReplica& replica : step) names.insert({replica.topic, replica.id.index.value()});
  const absl::Status forgotten = checkpoints_.forget(names);
  const auto create = [&](NewReplica& replica) -> absl::StatusOr<Shell> {
    RETURN_IF_ERROR(forgotten);
    ASSIGN_OR_RETURN(
        const std::string path,
        directory_.make_partition(replica.topic, replica.id.index.value(), replica.id.topic));
    replica.has_directory = true;
    return open(replica.id, replica.topic, path, Origin::kJustCreated, {}, replica.settings);
  };
  const Clock& clock = options_.environment.clock;
  const Instant begun = clock.now();
  auto next = step.begin();
  do {
    next->opened = create(*next);
  } while (++next != step.end() && clock.now() - begun < kStepTime);
  step.erase(next, step.end());
}

void LocalPartitions::created(const std::vector<NewReplica>& step) {
  const metadata::Image& image = *image_;
  metadata::Delta published;
  std::map<Uuid, metadata::TopicSettings> settings;  // may have changed during the step
  for (const NewReplica& replica : step) {
    CHECK(to_create_.front().id == replica.id);
    to_create_.pop_front();
    const Fate fate = fate_of(replica.id);
    creating_.erase(replica.id);
    const Directory directory{directory_name(replica.topic, replica.id.index), replica.topic,
                              replica.id.index.value(), replica.id.topic};
    if (fate != Fate::kWanted) {
      if (replica.opened.ok()) (*replica.opened)->abandon();
      if (replica.has_directory) queue_retirement(directory, /*stray=*/fate == Fate::kUnknown);
      continue;
    }
    if (!replica.opened.ok()) {
      creation_failed(directory, replica.has_directory, replica.opened.status());
      continue;
    }
    const Shell& here = *replica.opened;
    const auto [known, is_new] = settings.try_emplace(replica.id.topic);
    if (is_new) {
      known->second = metadata::topic_settings(image, replica.topic, options_.environment.self,
                                               options_.topic_defaults);
    }
    const metadata::PartitionImage& state = *image.partition(replica.id);
    here->update_settings(known->second);
    here->update(state, own_epoch_, epochs_);
    leaders_.follow(here, state, throttles_.update(image, replica.id, state));
    if (awaiting_creation_.erase(replica.id) > 0) {
      options_.environment.proposer.back_in_service(replica.id);
    }
    published.partitions.insert(replica.id);
    set_shell(replica.id, here);
  }
  leaders_.commit(image, own_epoch_);
  if (options_.opened != nullptr) options_.opened(published);
  stepping_ = false;
  next_step();
  run_settle_waiters();
}

// Retries the creation after a full disk. Other errors do not go away by themselves.
void LocalPartitions::creation_failed(const Directory& directory, bool exists,
                                      const absl::Status& why) {
  const TopicPartition id{directory.topic_id, PartitionIndex(directory.partition)};
  const bool no_space = absl::IsResourceExhausted(why);
  if (no_space && exists) queue_retirement(directory, /*stray=*/false);
  if (is_disk_failure(why)) {
    failed_ = why;
  } else {
    options_.environment.proposer.out_of_service(id, std::string(why.message()));
  }
  if (no_space && !awaiting_creation_.insert(id).second) return;  // already logged
  LOG(ERROR) << "cannot make the replica " << directory.name << " in " << directory_.path() << ": "
             << why.message()
             << (no_space ? "; it is made once there is room"
                          : "; it stays offline on this broker until the next start");
}

}  // namespace barnabas::partition
