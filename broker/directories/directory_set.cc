#include "broker/directories/directory_set.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/config/log_dirs.h"
#include "metadata/default_layers.h"
#include "metadata/feature_levels.h"
#include "metadata/move_settings.h"

namespace barnabas::directories {
namespace {

bool is_online(const Directory& directory) { return directory.online; }

}  // namespace

DirectorySet::DirectorySet(MoveContext context, Directories& directories, Settings settings,
                           Conditions& conditions)
    : context_(std::move(context)),
      directories_(directories),
      settings_(std::move(settings)),
      conditions_(conditions),
      any_(*std::ranges::find_if(directories, is_online)->replicas) {
  for (const Directory& directory : directories)
    paths_.push_back(broker::normal_path(directory.path));
}

void DirectorySet::apply(const metadata::Image& image, const metadata::Delta& delta,
                         BrokerEpoch own_epoch, bool registered) {
  if (ReplicaMove* move = moves_.running()) move->release_if_unassigned();
  for (Directory& directory : directories_) {
    if (directory.online) directory.replicas->apply(image, delta, own_epoch, registered);
  }
  if (!registered) return;
  const bool first = std::exchange(context_.image, &image) == nullptr;
  if (first || delta.whole || delta.features || !delta.configs.empty()) read_settings(image);
  if (!has_several()) return;
  if (first) moves_.resume();
  if (ReplicaMove* move = moves_.running()) move->check();
  update_proposers();
  find_unplaced(image, delta, first || delta.whole || delta.brokers.contains(context_.self));
  pass_on_settle_waiters();
}

void DirectorySet::update_proposers() {
  for (const Directory& directory : directories_) {
    if (directory.proposer != nullptr) directory.proposer->update(*context_.image);
  }
}

void DirectorySet::read_settings(const metadata::Image& image) {
  const metadata::ConfigMap values =
      metadata::broker_defaults(image.all_configs(), context_.self, settings_.defaults);
  context_.bytes_per_second = metadata::throttled_rate(values, metadata::kLogDirThrottledRate);
  const metadata::ConfigMap& own = metadata::configs_of(
      image.all_configs(), metadata::ResourceType::kBroker, std::to_string(context_.self.value()));
  const auto set = own.find(metadata::kCordonedLogDirs);
  const std::string& value = set != own.end() ? set->second : settings_.cordoned;
  const broker::Cordons cordons = broker::parse_cordons(value, paths_);
  const bool enabled = metadata::is_finalized(image, metadata::Level::kLogDirectories);
  for (size_t i = 0; i < paths_.size(); ++i)
    directories_[i].cordoned = enabled && cordons.cordoned[i];
  std::string trouble;
  if (!enabled && !value.empty()) {
    trouble = "cordoned.log.dirs: run barnabas upgrade finalize";
  } else if (set != own.end() && !cordons.unknown.empty()) {
    trouble = absl::StrCat(
        "cordoned.log.dirs: ", cordons.unknown[0],
        " is not in log.dirs; it was set at runtime, and barnabas disk uncordon removes it");
  }
  conditions_.set(Condition::kSettingNotEnforced, metadata::kCordonedLogDirs, trouble);
}

void DirectorySet::find_unplaced(const metadata::Image& image, const metadata::Delta& delta,
                                 bool all) {
  const metadata::BrokerImage* self = image.broker(context_.self);
  const auto look = [&](const TopicPartition& id) {
    const metadata::PartitionImage* state = image.partition(id);
    const bool here = self != nullptr && state != nullptr && state->has_replica(self->id);
    if (here && state->directory_of(self->id).is_none()) {
      unplaced_.try_emplace(id, image.index());
    } else {
      unplaced_.erase(id);
    }
    if (here && self->is_offline(*state)) {
      offline_.insert(id);
    } else {
      offline_.erase(id);
    }
  };
  std::vector<TopicPartition> ids(delta.partitions.begin(), delta.partitions.end());
  if (all) ids = image.partitions_of(context_.self);
  if (all || !delta.removed_topics.empty()) {
    ids.insert(ids.end(), offline_.begin(), offline_.end());
    for (const auto& [id, since] : unplaced_) ids.push_back(id);
  }
  for (const TopicPartition& id : ids) look(id);
}

void DirectorySet::when_settled(Task then) {
  if (!has_several()) return any_.when_settled(std::move(then));
  settle_waiters_.emplace_back(context_.image == nullptr ? LogIndex{0} : context_.image->index(),
                               std::move(then));
  pass_on_settle_waiters();
}

// A waiter first waits for the placement of its image's replicas, and then for every directory.
void DirectorySet::pass_on_settle_waiters() {
  LogIndex oldest{INT64_MAX};
  for (const auto& [id, since] : unplaced_) oldest = std::min(oldest, since);
  while (!settle_waiters_.empty() && settle_waiters_.front().first < oldest) {
    const auto waiter = std::make_shared<std::pair<size_t, Task>>(
        directories_.size(), std::move(settle_waiters_.front().second));
    settle_waiters_.pop_front();
    // Posted, as reports of offline replicas are: they must precede the request to be unfenced.
    const auto settled = [this, waiter] {
      if (--waiter->first > 0) return;
      if (context_.image != nullptr) update_proposers();
      context_.loop.post([alive = std::weak_ptr(alive_), waiter] {
        if (!alive.expired()) waiter->second();
      });
    };
    for (Directory& directory : directories_) {
      directory.online ? directory.replicas->when_settled(settled) : settled();
    }
  }
}

std::shared_ptr<partition::Partition> DirectorySet::find(const TopicPartition& id) const {
  for (const Directory& directory : directories_) {
    if (!directory.online) continue;
    if (auto replica = directory.replicas->find(id)) return replica;
  }
  return nullptr;
}

std::vector<std::shared_ptr<partition::Partition>> DirectorySet::all() const {
  std::vector<std::shared_ptr<partition::Partition>> out;
  for (const Directory& directory : directories_) {
    if (directory.online) std::ranges::move(directory.replicas->all(), std::back_inserter(out));
  }
  return out;
}

bool DirectorySet::lacks_replicas() const {
  return std::ranges::any_of(directories_, [](const Directory& directory) {
    return directory.online && directory.replicas->lacks_replicas();
  });
}

void DirectorySet::tick() {
  for (Directory& directory : directories_) {
    if (directory.online) directory.replicas->tick();
  }
  if (!has_several()) return;
  moves_.tick();
  if (context_.image != nullptr) update_proposers();
  std::string waiting;
  if (!offline_.empty()) {
    const TopicPartition& id = *offline_.begin();
    const bool led = context_.image->partition(id)->leader != kNoBroker;
    waiting = absl::StrCat(
        offline_.size(), " in offline directories; ", context_.image->topic(id.topic)->name, "-",
        id.index.value(), led ? " waits for a directory with room" : " has no leader to copy from");
  }
  conditions_.set(Condition::kReplicasWithoutDirectory, "", waiting);
}

void DirectorySet::stop_compaction() {
  for (Directory& directory : directories_) {
    if (directory.online) directory.replicas->stop_compaction();
  }
}

void DirectorySet::take_offline(Directory& directory) {
  directory.online = false;
  if (ReplicaMove* move = moves_.running()) move->check();
  directory.replicas->take_offline();
  context_.report();
}

// ---- Clients ----

std::vector<partition::LogDirView> DirectorySet::describe() const { return moves_.describe(); }

std::optional<size_t> DirectorySet::index_of(std::string_view path) const {
  const auto at = std::ranges::find(paths_, broker::normal_path(path));
  if (at == paths_.end()) return std::nullopt;
  return at - paths_.begin();
}

kafka::ErrorCode DirectorySet::move(const TopicPartition& id, size_t to) {
  if (!directories_.at(to).online) return kafka::ErrorCode::kKafkaStorageError;
  return has_several() ? moves_.request(id, directories_[to]) : kafka::ErrorCode::kNone;
}

const partition::DiskState* DirectorySet::full_disk_of(const TopicPartition& id) const {
  for (const Directory& directory : directories_) {
    if (!directory.online || !directory.log->state().full.load(std::memory_order_relaxed)) continue;
    if (!has_several() || directory.replicas->find(id) != nullptr) return &directory.log->state();
  }
  return nullptr;
}

// ---- The controller ----

bool DirectorySet::is_urgent() const {
  const metadata::BrokerImage* self =
      context_.image == nullptr ? nullptr : context_.image->broker(context_.self);
  return (self != nullptr && self->cordoned != is_cordoned()) || !unplaced_.empty() ||
         (moves_.running() != nullptr && moves_.running()->awaits_controller());
}

bool DirectorySet::is_cordoned() const {
  return std::ranges::all_of(directories_, [](const Directory& directory) {
    return !directory.online || directory.cordoned;
  });
}

void DirectorySet::add_to(proto::Heartbeat& heartbeat) const {
  heartbeat.set_cordoned(is_cordoned());
  if (!has_several()) return;
  proto::LogDirectories& report = *heartbeat.mutable_directories();
  for (const Directory& directory : directories_) {
    if (directory.log == nullptr) continue;
    proto::LogDirectories::Directory& out = *report.add_directories();
    out.set_id(directory.log->id().bytes());
    out.set_failed(!directory.online);
    out.set_cordoned(directory.cordoned);
    out.set_room_bytes(static_cast<int64_t>(std::min<uint64_t>(directory.room(), INT64_MAX)));
    out.set_total_bytes(
        static_cast<int64_t>(std::min<uint64_t>(directory.log->state().total_bytes, INT64_MAX)));
  }
  report.set_wants_placement(!unplaced_.empty() || !offline_.empty());
  if (moves_.running() != nullptr) moves_.running()->add_to(report);
}

}  // namespace barnabas::directories
