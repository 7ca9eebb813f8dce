#include "broker/partition/replica_lifecycle.h"

#include <glog/logging.h>

#include <algorithm>

#include "common/metrics/conditions.h"
#include "metadata/rules/trash.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::partition {
namespace {

constexpr size_t kCreationsPerStep = 256;
constexpr size_t kRetirementsPerStep = 2048;  // a rename each, and one checkpoint for all
constexpr size_t kClosingsPerStep = 256;      // of those, the ones that go to the trash

// True if an empty log on this broker hides no record that another replica could serve.
bool may_lose_records(const metadata::PartitionImage& state, BrokerId self) {
  const bool is_only_copy =
      state.replication_factor() == 1 && state.in_sync.size() + state.eligible.size() <= 1;
  return is_only_copy || !metadata::has_whole_copy(state, self) ||
         (state.recovering && state.leader == self);
}

}  // namespace

void ReplicaLifecycle::image_changed(const metadata::Image& image, const metadata::Delta& delta,
                                     bool all) {
  image_ = &image;
  const auto reassign = [&](const TopicPartition& id, Assignment& assignment) {
    const bool removed = delta.removed_topics.contains(id.topic);
    if (!all && !removed && !delta.partitions.contains(id)) return;
    if (directory_.assigned(image, id) != nullptr) {
      assignment = Assignment::kWanted;
    } else if (image.partition(id) != nullptr || removed) {
      assignment = Assignment::kDeleted;
    } else if (assignment == Assignment::kWanted) {
      assignment = Assignment::kUnknown;
    }
  };
  if (all || !delta.removed_topics.empty()) {
    for (auto& [id, assignment] : creating_) reassign(id, assignment);
  } else {
    for (const TopicPartition& id : delta.partitions) {
      if (const auto found = creating_.find(id); found != creating_.end()) {
        reassign(id, found->second);
      }
    }
  }
  std::erase_if(awaited_,
                [&](const auto& id) { return directory_.assigned(image, id) == nullptr; });
  for (const auto* deleted : {&delta.removed_topics, &delta.missed_topics}) {
    for (const auto& [id, name] : *deleted) report_emptied(id, "");
  }
  update_topics(image, delta, all);
}

void ReplicaLifecycle::report_emptied(const Uuid& topic, const std::string& detail) const {
  if (options_.conditions == nullptr) return;
  options_.conditions->set(Condition::kUndeletedEmpty, topic.text(), detail);
}

void ReplicaLifecycle::update_topics(const metadata::Image& image, const metadata::Delta& delta,
                                     bool all) {
  const BrokerId self = options_.environment.self;
  std::set<Uuid> changed;
  const auto note = [&](const auto& partitions) {
    for (const TopicPartition& id : partitions) changed.insert(changed.end(), id.topic);
  };
  if (all) {
    topics_.clear();
    topics_stale_ = true;
    note(image.partitions_of(self));
  } else {
    for (const auto& [id, name] : delta.removed_topics) topics_stale_ |= topics_.erase(name);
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
      topics_stale_ |= topics_.erase(topic->name);
    } else if (const auto* known = topics_.get(topic->name); known == nullptr || *known != stored) {
      topics_[topic->name] = std::move(stored);
      topics_stale_ = true;
    }
  }
}

void ReplicaLifecycle::create(const TopicPartition& id) {
  if (creating_.try_emplace(id, Assignment::kWanted).second) to_create_.push_back({id, ++queued_});
}

void ReplicaLifecycle::retire(Retirement retirement) {
  retirement.number = ++queued_;
  to_retire_.push_back(std::move(retirement));
}

void ReplicaLifecycle::move_to_trash(const metadata::Image& image, const ReplicaDirectory& replica,
                                     std::shared_ptr<Shell> slot) {
  const bool is_live = image.topic(replica.topic_id) != nullptr;
  retire({.directory = replica, .stray = is_live, .forget = true, .to_trash = std::move(slot)});
}

ReplicaLifecycle::Assignment ReplicaLifecycle::assignment_of(const TopicPartition& id) const {
  const Assignment assignment = creating_.at(id);
  // A broker that is shutting down applies no more images.
  return assignment == Assignment::kWanted && image_->partition(id) == nullptr
             ? Assignment::kUnknown
             : assignment;
}

void ReplicaLifecycle::when_replicas_applied(Task then) {
  apply_waiters_.emplace_back(queued_, std::move(then));
  run_apply_waiters();
}

void ReplicaLifecycle::run_apply_waiters() {
  const auto pending = [this](uint64_t queued) {
    return (!to_create_.empty() && to_create_.front().number <= queued) ||
           (!to_retire_.empty() && to_retire_.front().number <= queued);
  };
  while (!apply_waiters_.empty() && !pending(apply_waiters_.front().first)) {
    Task then = std::move(apply_waiters_.front().second);
    apply_waiters_.pop_front();
    then();
  }
}

void ReplicaLifecycle::advance() {
  next_step();
  run_apply_waiters();
}

void ReplicaLifecycle::tick() {
  if (!std::exchange(topics_write_failed_, false)) return;
  topics_stale_ = true;
  next_step();
}

void ReplicaLifecycle::stop() {
  files_.retire({to_retire_.begin(), to_retire_.end()});
  to_retire_.clear();
}

void ReplicaLifecycle::abandon() {
  to_create_.clear();
  creating_.clear();
  to_retire_.clear();
  awaited_.clear();
  run_apply_waiters();
}

void ReplicaLifecycle::next_step() {
  CHECK_EQ(to_create_.size(), creating_.size());
  if (stepping_) return;
  if (!to_retire_.empty()) return begin_retirements();
  if (topics_stale_) return write_topics();
  while (!to_create_.empty() && assignment_of(to_create_.front().id) != Assignment::kWanted) {
    creating_.erase(to_create_.front().id);
    to_create_.pop_front();
  }
  if (!to_create_.empty()) begin_creations();
}

void ReplicaLifecycle::end_step() {
  CHECK(stepping_);
  stepping_ = false;
  advance();
}

void ReplicaLifecycle::begin_retirements() {
  stepping_ = true;
  std::vector<Retirement> step;
  size_t closings = 0;
  for (const Retirement& retirement : to_retire_) {
    if (step.size() == kRetirementsPerStep || closings == kClosingsPerStep) break;
    step.push_back(retirement);
    closings += retirement.to_trash != nullptr ? 1U : 0U;
  }
  const std::ptrdiff_t count = std::ssize(step);
  worker_.run([this, count, step = std::move(step)]() -> Task {
    files_.retire(step);
    return [this, count] {
      CHECK_LE(count, std::ssize(to_retire_));
      to_retire_.erase(to_retire_.begin(), to_retire_.begin() + count);
      retired_ = true;
      end_step();
    };
  });
}

void ReplicaLifecycle::write_topics() {
  stepping_ = true;
  topics_stale_ = false;
  worker_.run([this, topics = topics_]() -> Task {
    const storage::TopicCheckpoint all(topics.begin(), topics.end());
    return [this, status = directory_.data().write_topics(all)] {
      topics_write_failed_ = !status.ok();
      if (is_disk_failure(status)) directory_.fail(status);
      end_step();
    };
  });
}

void ReplicaLifecycle::begin_creations() {
  stepping_ = true;
  std::vector<NewReplica> step;
  for (const Creation& creation : to_create_) {
    if (step.size() == kCreationsPerStep || assignment_of(creation.id) != Assignment::kWanted)
      break;
    const std::string& topic = image_->topic(creation.id.topic)->name;
    const bool same_topic = !step.empty() && step.back().id.topic == creation.id.topic;
    metadata::TopicSettings settings =
        same_topic ? step.back().settings
                   : metadata::topic_settings(*image_, topic, options_.environment.self,
                                              options_.topic_defaults);
    step.push_back({.id = creation.id,
                    .topic = topic,
                    .settings = std::move(settings),
                    .may_lose_records = may_lose_records(*image_->partition(creation.id),
                                                         options_.environment.self)});
    opening_.insert({topic, creation.id.index.value()});
  }
  CHECK(!step.empty());
  worker_.run([this, step = std::move(step)]() mutable -> Task {
    files_.create(step);
    return [this, step = std::move(step)] { created(step); };
  });
}

void ReplicaLifecycle::created(const std::vector<NewReplica>& step) {
  const metadata::Image& image = *image_;
  metadata::Delta published;
  std::map<Uuid, metadata::TopicSettings> settings;  // may have changed during the step
  for (const NewReplica& replica : step) {
    CHECK(!to_create_.empty() && to_create_.front().id == replica.id);
    CHECK(table_.find(replica.id) == nullptr);
    to_create_.pop_front();
    const Assignment assignment = assignment_of(replica.id);
    creating_.erase(replica.id);
    if (discard_if_outdated(replica, assignment)) continue;
    if (!replica.opened.ok()) {
      creation_failed(replica);
      continue;
    }
    const Shell& here = *replica.opened;
    const auto [known, is_new] = settings.try_emplace(replica.id.topic);
    if (is_new) {
      known->second = metadata::topic_settings(image, replica.topic, options_.environment.self,
                                               options_.topic_defaults);
    }
    here->update_settings(known->second);
    // First, because the replica may be fenced as it starts.
    if (awaited_.erase(replica.id) > 0 || replica.trash == NewReplica::Trash::kLost) {
      options_.environment.proposer.back_in_service(replica.id);
    }
    events_.starting(image, here);
    if (replica.trash == NewReplica::Trash::kLost &&
        image.partition(replica.id)->replicas.size() == 1) {
      report_emptied(replica.id.topic, directory_of(replica.id, replica.topic).name);
    }
    published.partitions.insert(replica.id);
    table_.insert(here);
  }
  opening_.clear();
  events_.published(image, published);
  end_step();
}

bool ReplicaLifecycle::discard_if_outdated(const NewReplica& replica, Assignment assignment) {
  const ReplicaDirectory directory = directory_of(replica.id, replica.topic);
  const bool has_records = replica.trash == NewReplica::Trash::kKept;
  if (directory_.belongs_in_trash(*image_, replica.id, replica.topic)) {
    if (replica.opened.ok() || (replica.has_directory && has_records)) {
      move_to_trash(*image_, directory, std::make_shared<Shell>(replica.opened.value_or(nullptr)));
    } else if (replica.has_directory) {
      retire({.directory = directory});
    }
    if (assignment == Assignment::kWanted) create(replica.id);  // under its new name
    return true;
  }
  if (assignment == Assignment::kWanted) return false;
  if (replica.opened.ok()) (*replica.opened)->abandon();
  if (replica.has_directory) {
    retire({.directory = directory,
            .stray = assignment == Assignment::kUnknown,
            .forget = has_records});
  }
  return true;
}

// The creation is retried each second on a full disk, and while a lost copy is still in the ISR or
// ELR. After other errors it is retried with a growing delay.
void ReplicaLifecycle::creation_failed(const NewReplica& replica) {
  const ReplicaDirectory directory = directory_of(replica.id, replica.topic);
  const absl::Status& why = replica.opened.status();
  if (replica.trash == NewReplica::Trash::kKept && replica.has_directory && !is_disk_failure(why)) {
    return events_.damaged(*image_, replica);
  }
  if (replica.trash == NewReplica::Trash::kLost && !replica.may_lose_records) {
    awaited_.insert(replica.id);
    return options_.environment.proposer.out_of_service(replica.id, std::string(why.message()));
  }
  const bool no_space = absl::IsResourceExhausted(why);
  if (is_disk_failure(why)) {
    directory_.fail(why);
  } else {
    if (replica.has_directory) retire({.directory = directory});
    options_.environment.proposer.out_of_service(replica.id, std::string(why.message()));
    if (!no_space) events_.blocked(replica);
    if (!awaited_.insert(replica.id).second) return;  // already logged
  }
  LOG(ERROR) << "cannot create the replica " << directory.name << " in " << directory_.path()
             << ": " << why.message()
             << (no_space               ? "; it is created once there is space"
                 : is_disk_failure(why) ? ""
                                        : "; it is tried again");
}

}  // namespace barnabas::partition
