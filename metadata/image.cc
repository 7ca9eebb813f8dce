#include "metadata/image.h"

#include <absl/algorithm/container.h>

#include "security/acl/acl_set.h"

namespace barnabas::metadata {

namespace {

template <class Map, class Key>
auto find_or_null(const Map& map, const Key& key) -> const typename Map::mapped_type* {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

const PartitionImage* partition_in(const TopicImage* topic, PartitionIndex at) {
  if (topic == nullptr || at.value() < 0) return nullptr;
  const auto index = static_cast<size_t>(at.value());
  return index < topic->partitions.size() ? &topic->partitions[index] : nullptr;
}

}  // namespace

bool BrokerImage::has_directory(const Uuid& directory) const {
  return std::ranges::find(directories, directory) != directories.end();
}

bool BrokerImage::has_demotion() const {
  return std::ranges::any_of(sickness, [](const auto& entry) { return entry.second.demoted; });
}

bool BrokerImage::is_demoted(const Uuid& directory) const {
  const auto is_enforced = [this](const Uuid& key) {
    const auto found = sickness.find(key);
    return found != sickness.end() && (found->second.demoted || draining);
  };
  return is_enforced(Uuid()) || is_enforced(directory);
}

bool BrokerImage::is_cut_off() const {
  const auto whole = sickness.find(Uuid());
  return whole != sickness.end() && whole->second.cause == SicknessCause::kCutOff;
}

BrokerEpoch BrokerImage::served_by(const Uuid& directory) const {
  const auto absent = absent_directories.find(directory);
  return absent == absent_directories.end() ? served : absent->second;
}

bool PartitionImage::has_replica(BrokerId broker) const {
  return absl::c_linear_search(replicas, broker);
}
Uuid PartitionImage::directory_of(BrokerId broker) const {
  const auto at = static_cast<size_t>(std::ranges::find(replicas, broker) - replicas.begin());
  return at < directories.size() ? directories[at] : Uuid();
}

bool PartitionImage::is_in_sync(BrokerId broker) const {
  return absl::c_linear_search(in_sync, broker);
}

const BrokerImage* Image::broker(BrokerId id) const { return find_or_null(brokers_, id); }

const TopicImage* Image::topic(const Uuid& id) const { return topics_.get(id); }

const TopicImage* Image::topic_by_name(std::string_view name) const {
  const Uuid* id = names_.get(name);
  return id == nullptr ? nullptr : topic(*id);
}

const PartitionImage* Image::partition(const TopicPartition& partition) const {
  return partition_in(topic(partition.topic), partition.index);
}

bool Image::is_leaderless(const PartitionImage& partition) const {
  const BrokerImage* const leader = broker(partition.leader);
  return partition.leader == kNoBroker || (leader != nullptr && leader->fenced);
}

const TrashedTopic* Image::trashed(const Uuid& id) const { return trash_.get(id); }

const PartitionImage* Image::trashed_partition(const TopicPartition& partition) const {
  const TrashedTopic* found = trashed(partition.topic);
  return found == nullptr ? nullptr : partition_in(&found->topic, partition.index);
}

void Image::for_each_partition_of(
    BrokerId broker,
    absl::FunctionRef<void(const TopicPartition&, const PartitionImage&)> each) const {
  const auto* held = find_or_null(by_broker_, broker);
  if (held == nullptr) return;
  for (const auto& [id, count] : *held) {
    const PartitionList& partitions = topics_.at(id).partitions;
    const bool all = count == partitions.size();
    for (size_t i = 0; i < partitions.size(); ++i) {
      const PartitionImage& partition = partitions[i];
      if (!all && !partition.has_replica(broker)) continue;
      each({id, PartitionIndex{static_cast<int32_t>(i)}}, partition);
    }
  }
}

std::vector<TopicPartition> Image::partitions_of(BrokerId broker) const {
  std::vector<TopicPartition> out;
  for_each_partition_of(
      broker, [&](const TopicPartition& id, const PartitionImage&) { out.push_back(id); });
  return out;
}

const ConfigMap* Image::configs(ResourceType type, std::string_view name) const {
  return configs_.get({type, std::string(name)});
}

const std::set<acl::Acl>& Image::mirror_acls(const std::string& mirror) const {
  static const auto& none = *new std::set<acl::Acl>();
  const std::set<acl::Acl>* acls = mirror_acls_.get(mirror);
  return acls == nullptr ? none : *acls;
}

std::shared_ptr<const acl::AclSet> Image::acls() const {
  static const auto& none = *new std::shared_ptr(std::make_shared<const acl::AclSet>());
  if (acls_ == nullptr) return none;
  return acls_;
}

int32_t Image::feature_level(std::string_view name) const {
  const int32_t* level = find_or_null(features_, std::string(name));
  return level == nullptr ? 0 : *level;
}

const RememberedRequest* Image::request(const Uuid& client) const { return requests_.get(client); }

}  // namespace barnabas::metadata
