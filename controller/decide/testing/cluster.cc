#include "controller/decide/testing/cluster.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "controller/decide/alter_partition.h"
#include "controller/decide/best_copy.h"
#include "controller/decide/deferred_elections.h"
#include "controller/decide/features.h"
#include "controller/decide/fencing.h"
#include "controller/decide/registration.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/configs.h"
#include "controller/decide/topics/create_topics.h"
#include "metadata/feature_levels.h"
#include "metadata/records.h"

namespace barnabas::controller {

using metadata::Image;
using metadata::PartitionImage;

std::vector<BrokerId> brokers(std::initializer_list<int32_t> ids) {
  std::vector<BrokerId> out;
  for (int32_t id : ids) out.push_back(BrokerId{id});
  return out;
}

Cluster::Cluster(uint64_t seed) : random_(seeded_random(seed)) {}

LogIndex Cluster::commit(const proto::Decision& decision) {
  if (decision.records().empty()) return image_.index();
  const LogIndex index{++last_index_};
  const Image before = image_;
  image_.apply(index, decision);
  proto::Decision received;
  CHECK(received.ParseFromString(metadata::serialize(decision)));
  replica_.apply(index, received);
  std::string broken = broken_invariant(before, image_, limits.max_changes >= Limits().max_changes);
  if (broken.empty() && replica_.hash() != image_.hash()) broken = "I22: the replica differs";
  if (broken.empty() && Image::from_proto(image_.to_proto()).hash() != image_.hash()) {
    broken = "I22: the snapshot differs";
  }
  for (const proto::Record& record : decision.records()) {
    if (record.has_topic() && !record.topic().undeleted() &&
        !topic_ids_.insert(metadata::uuid_of(record.topic().id())).second) {
      broken = "I30: a topic id was used again";
    }
  }
  note(broken);
  return index;
}

void Cluster::check_at_rest() { note(broken_invariant(image_, image_, /*at_rest=*/true)); }

void Cluster::note(const std::string& broken) {
  if (unclean_allowed_ && broken.find("where none is allowed") != std::string::npos) return;
  if (broken_.empty() && !broken.empty()) broken_ = absl::StrCat("at ", last_index_, ": ", broken);
}

proto::Register Cluster::command(int32_t broker, const Start& how) {
  if (how.wiped || directories_.count(broker) == 0) {
    directories_[broker] = Uuid::make(*random_);
    last_epochs_[broker] = -1;
  }
  proto::Register command;
  (*command.mutable_features())[metadata::kMetadataVersion].set_max(
      metadata::kNewestMetadataVersion);
  command.set_broker(broker);
  command.set_incarnation(Uuid::make(*random_).bytes());
  command.add_directories(directories_[broker].bytes());
  command.set_last_epoch(how.forgot_epoch ? -1 : last_epochs_[broker]);
  command.set_clean_stop(how.clean);
  command.set_rack(how.rack);
  if (!how.listener.empty()) {
    proto::Listener* listener = command.add_listeners();
    listener->set_name(how.listener);
    listener->set_port(9092);
  }
  return command;
}

void Cluster::register_broker(int32_t broker, const Start& how) {
  const proto::Register asked = command(broker, how);
  for (;;) {
    const Registration decided = decide_registration(image_, asked, "cluster", limits);
    CHECK(!decided.failure.failed()) << decided.failure.message;
    commit(decided.decision);
    if (!decided.again) break;
  }
}

void Cluster::unfence(int32_t broker) {
  last_epochs_[broker] = epoch(broker).value();
  commit(decide_unfence(image_, {BrokerId{broker}, epoch(broker)}, limits));
}

void Cluster::fence(int32_t broker) {
  commit(decide_fence(image_, {BrokerId{broker}, epoch(broker)}, limits));
}

void Cluster::shut_down(int32_t broker) {
  commit(decide_controlled_shutdown(image_, {BrokerId{broker}, epoch(broker)}, limits));
}

void Cluster::finalize() { commit(decide_bootstrap(image_, {})); }

void Cluster::set_sickness(int32_t broker, const std::optional<metadata::Sickness>& sickness) {
  proto::BrokerChange change;
  change.set_id(broker);
  change.set_epoch(epoch(broker).value());
  *change.mutable_sickness() =
      metadata::sickness_record(Uuid(), sickness.value_or(metadata::Sickness()));
  change.mutable_sickness()->set_ended(!sickness.has_value());
  commit(decide_sickness(image_, change, limits));
}

ErrorCode Cluster::propose(const std::string& topic, int32_t index,
                           const std::vector<BrokerId>& members) {
  const PartitionImage& now = partition(topic, index);
  proto::AlterPartitions command;
  command.set_epoch(epoch(now.leader.value()).value());
  proto::AlterPartition& asked = *command.add_partitions();
  asked.set_topic_id(id(topic).topic.bytes());
  asked.set_index(index);
  asked.set_leader_epoch(now.leader_epoch.value());
  asked.set_partition_epoch(now.partition_epoch.value());
  for (const BrokerId member : members) {
    proto::InSyncMember& entry = *asked.add_in_sync();
    entry.set_broker(member.value());
    entry.set_epoch(epoch(member.value()).value());
  }
  const auto decided = decide_alter_partitions(image_, now.leader, command, limits);
  commit(decided.decision);
  return code_of(decided.answer.partitions(0).error());
}

void Cluster::lose_contact(int32_t broker) { image_.amend(BrokerId{broker}).unheard = true; }

void Cluster::hear(int32_t broker) {
  image_.amend(BrokerId{broker}).unheard = false;
  commit(DeferredElections().decide(image_, BrokerId{broker}, limits));
}

void Cluster::start(int32_t broker, const Start& how) {
  register_broker(broker, how);
  unfence(broker);
}

void Cluster::report_equal_logs(const std::string& topic, int32_t index) {
  proto::Heartbeat heartbeat;
  proto::LogReport& log = *heartbeat.add_logs();
  log.set_topic_id(id(topic).topic.bytes());
  log.set_index(index);
  log.set_leader_epoch(partition(topic, index).leader_epoch.value());
  BestCopyElections elections;
  for (const BrokerId broker : partition(topic, index).replicas) {
    elections.report(image_, {broker, epoch(broker.value())}, heartbeat.logs());
  }
  commit(elections.decide(image_, Instant{}, limits));
}

proto::CreatedTopic Cluster::create(const std::string& name,
                                    std::vector<std::vector<int32_t>> assignment,
                                    std::map<std::string, std::string> configs) {
  proto::CreateTopicsRequest request;
  proto::NewTopic* topic = request.add_topics();
  topic->set_name(name);
  topic->set_partitions(-1);
  topic->set_replication_factor(-1);
  for (size_t i = 0; i < assignment.size(); ++i) {
    proto::ReplicaAssignment* one = topic->add_assignments();
    one->set_partition(static_cast<int32_t>(i));
    for (int32_t broker : assignment[i]) one->add_brokers(broker);
  }
  for (const auto& [key, value] : configs) {
    proto::ConfigEntry* entry = topic->add_configs();
    entry->set_key(key);
    entry->set_value(value);
  }
  const auto decided = decide_create_topics(image_, request, *random_, limits);
  commit(decided.decision);
  return decided.answer.topics(0);
}

void Cluster::set_config(int type, const std::string& name, const std::string& key,
                         const std::string& value) {
  proto::AlterConfigsRequest request;
  proto::ConfigResource* resource = request.add_resources();
  resource->set_type(type);
  resource->set_name(name);
  proto::ConfigChange* change = resource->add_changes();
  change->set_key(key);
  change->set_value(value);
  const auto decided = decide_alter_configs(image_, request, limits);
  CHECK_EQ(decided.answer.resources(0).error().code(), 0)
      << decided.answer.resources(0).error().message();
  commit(decided.decision);
}

metadata::TopicPartition Cluster::id(const std::string& topic, int32_t index) const {
  return {image_.topic_by_name(topic)->id, PartitionIndex{index}};
}

const PartitionImage& Cluster::partition(const std::string& topic, int32_t index) const {
  return *image_.partition(id(topic, index));
}

BrokerEpoch Cluster::epoch(int32_t broker) const {
  const metadata::BrokerImage* found = image_.broker(BrokerId{broker});
  return found == nullptr ? kNoBrokerEpoch : found->epoch;
}

}  // namespace barnabas::controller
