#include "metadata/records.h"

#include <glog/logging.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <array>
#include <cstring>

namespace barnabas::metadata {

void add_brokers(const std::vector<BrokerId>& from, google::protobuf::RepeatedField<int32_t>* to) {
  to->Reserve(static_cast<int>(from.size()));
  for (BrokerId broker : from) to->Add(broker.value());
}

Uuid uuid_of(std::string_view bytes) {
  std::array<uint8_t, 16> id{};
  if (bytes.empty()) return Uuid();
  CHECK_EQ(bytes.size(), id.size()) << "a committed record holds a malformed id";
  std::memcpy(id.data(), bytes.data(), id.size());
  return Uuid(id);
}

std::vector<Uuid> uuids_of(const google::protobuf::RepeatedPtrField<std::string>& list) {
  std::vector<Uuid> out;
  out.reserve(static_cast<size_t>(list.size()));
  for (const std::string& bytes : list) out.push_back(uuid_of(bytes));
  return out;
}

TopicPartition partition_id(std::string_view topic_id, int32_t index) {
  return {uuid_of(topic_id), PartitionIndex{index}};
}

proto::Durability to_proto(Durability durability) {
  return durability == Durability::kDurable ? proto::DURABILITY_DURABLE
                                            : proto::DURABILITY_REPLICATED;
}

Durability from_proto(proto::Durability durability) {
  return durability == proto::DURABILITY_REPLICATED ? Durability::kReplicated
                                                    : Durability::kDurable;
}

void set_brokers(const std::vector<BrokerId>& from, proto::BrokerList* to) {
  to->clear_ids();
  add_brokers(from, to->mutable_ids());
}

std::vector<BrokerId> brokers_of(const google::protobuf::RepeatedField<int32_t>& ids) {
  return std::vector<BrokerId>(ids.begin(), ids.end());
}

void write_partition(const TopicPartition& id, const PartitionImage& partition,
                     proto::Partition* into) {
  proto::Partition& record = *into;
  record.Clear();
  record.set_topic_id(id.topic.view().data(), id.topic.view().size());
  record.set_index(id.index.value());
  add_brokers(partition.replicas, record.mutable_replicas());
  for (const Uuid& directory : partition.directories) {
    record.add_directories(directory.view().data(), directory.view().size());
  }
  add_brokers(partition.in_sync, record.mutable_in_sync());
  add_brokers(partition.eligible, record.mutable_eligible());
  add_brokers(partition.last_known_eligible, record.mutable_last_known_eligible());
  record.set_leader(partition.leader.value());
  record.set_leader_epoch(partition.leader_epoch.value());
  record.set_partition_epoch(partition.partition_epoch.value());
  record.set_lineage(partition.lineage.value());
  record.set_durability(to_proto(partition.durability));
  record.set_durability_wanted(to_proto(partition.durability_wanted));
  record.set_recovering(partition.recovering);
  add_brokers(partition.adding, record.mutable_adding());
  add_brokers(partition.removing, record.mutable_removing());
  add_brokers(partition.target, record.mutable_target());
  record.set_move_throttle(partition.move_throttle);
  add_brokers(partition.unconfirmed, record.mutable_unconfirmed());
  record.set_uncompared_epoch(partition.uncompared_epoch.value());
  if (partition.tier) *record.mutable_tier() = tier_record(*partition.tier);
  if (partition.mirror) *record.mutable_mirror() = mirror_record(*partition.mirror);
  record.set_undeleted_epoch(partition.undeleted_epoch.value());
}

proto::Tier tier_record(const TierState& tier) {
  proto::Tier record;
  record.set_generation(tier.generation);
  record.set_version(tier.version);
  record.set_manifest(tier.manifest);
  record.set_manifest_bytes(tier.manifest_bytes);
  record.set_start(tier.start.value());
  record.set_end(tier.end.value());
  record.set_last_epoch(tier.last_epoch.value());
  record.set_bytes(tier.bytes);
  record.set_newest_ms(tier.newest_ms);
  record.set_foreign_end(tier.foreign_end.value());
  record.set_foreign_folder(tier.foreign_folder);
  record.set_import_from(tier.import_from);
  return record;
}

TierState tier_of(const proto::Tier& record) {
  return {.generation = record.generation(),
          .version = record.version(),
          .manifest = record.manifest(),
          .manifest_bytes = record.manifest_bytes(),
          .start = Offset{record.start()},
          .end = Offset{record.end()},
          .last_epoch = LeaderEpoch{record.last_epoch()},
          .bytes = record.bytes(),
          .newest_ms = record.newest_ms(),
          .foreign_end = Offset{record.foreign_end()},
          .foreign_folder = record.foreign_folder(),
          .import_from = record.import_from()};
}

proto::Mirror mirror_record(const MirrorState& mirror) {
  proto::Mirror record;
  record.set_name(mirror.name);
  record.set_id(mirror.id.bytes());
  record.set_source_topic(mirror.source_topic.bytes());
  record.set_version(mirror.version);
  record.set_origin(mirror.origin.value());
  for (const MirrorState::Epoch& epoch : mirror.epochs) {
    proto::Mirror::Epoch& written = *record.add_epochs();
    written.set_local(epoch.local.value());
    written.set_source(epoch.source.value());
  }
  record.set_synced_ms(mirror.synced_ms);
  record.set_stop_cause(mirror.stop_cause);
  record.set_stop_detail(mirror.stop_detail);
  record.set_first_epoch(mirror.first_epoch.value());
  record.set_kept_end(mirror.kept_end.value());
  record.set_kept_epoch(mirror.kept_epoch.value());
  record.set_confirmed_end(mirror.confirmed_end.value());
  record.set_promoted_epoch(mirror.promoted_epoch.value());
  record.set_copied_end(mirror.copied_end.value());
  record.set_is_first_copy(mirror.is_first_copy);
  record.set_skipped(mirror.skipped);
  record.set_copied_start(mirror.copied_start.value());
  record.set_promoted_ms(mirror.promoted_ms);
  return record;
}

MirrorState mirror_of(const proto::Mirror& record) {
  MirrorState mirror{.name = record.name(),
                     .id = uuid_of(record.id()),
                     .source_topic = uuid_of(record.source_topic()),
                     .version = record.version(),
                     .origin = Offset{record.origin()},
                     .is_first_copy = record.is_first_copy(),
                     .skipped = record.skipped(),
                     .synced_ms = record.synced_ms(),
                     .stop_cause = record.stop_cause(),
                     .stop_detail = record.stop_detail(),
                     .first_epoch = LeaderEpoch{record.first_epoch()},
                     .kept_end = Offset{record.kept_end()},
                     .kept_epoch = LeaderEpoch{record.kept_epoch()},
                     .confirmed_end = Offset{record.confirmed_end()},
                     .promoted_epoch = LeaderEpoch{record.promoted_epoch()},
                     .copied_end = Offset{record.copied_end()},
                     .copied_start = Offset{record.copied_start()},
                     .promoted_ms = record.promoted_ms()};
  for (const proto::Mirror::Epoch& epoch : record.epochs()) {
    mirror.epochs.push_back({LeaderEpoch{epoch.local()}, LeaderEpoch{epoch.source()}});
  }
  return mirror;
}

void change_tier_and_mirror(const proto::PartitionChange& change, PartitionImage& partition) {
  if (change.has_tier()) partition.tier = Tier(tier_of(change.tier()));
  if (change.remove_tier()) partition.tier = {};
  if (change.has_mirror()) partition.mirror = Mirror(mirror_of(change.mirror()));
}

proto::Partition partition_record(const TopicPartition& id, const PartitionImage& partition) {
  proto::Partition record;
  write_partition(id, partition, &record);
  return record;
}

PartitionImage partition_of(const proto::Partition& record) {
  return {
      .replicas = brokers_of(record.replicas()),
      .directories = uuids_of(record.directories()),
      .in_sync = brokers_of(record.in_sync()),
      .eligible = brokers_of(record.eligible()),
      .last_known_eligible = brokers_of(record.last_known_eligible()),
      .leader = BrokerId{record.leader()},
      .leader_epoch = LeaderEpoch{record.leader_epoch()},
      .partition_epoch = PartitionEpoch{record.partition_epoch()},
      .lineage = Lineage{record.lineage()},
      .durability = from_proto(record.durability()),
      .durability_wanted = from_proto(record.durability_wanted()),
      .recovering = record.recovering(),
      .adding = brokers_of(record.adding()),
      .removing = brokers_of(record.removing()),
      .target = brokers_of(record.target()),
      .move_throttle = record.move_throttle(),
      .unconfirmed = brokers_of(record.unconfirmed()),
      .uncompared_epoch = LeaderEpoch{record.uncompared_epoch()},
      .tier = record.has_tier() ? Tier(tier_of(record.tier())) : Tier(),
      .mirror = record.has_mirror() ? Mirror(mirror_of(record.mirror())) : Mirror(),
      .undeleted_epoch = LeaderEpoch{record.undeleted_epoch()},
  };
}

proto::Topic trashed_topic_record(const TrashedTopic& trashed) {
  proto::Topic record;
  record.set_name(trashed.topic.name);
  record.set_id(trashed.topic.id.bytes());
  proto::Trashed& out = *record.mutable_trashed();
  out.set_index(trashed.index.value());
  out.mutable_grace()->set_deleted_ms(trashed.deleted_ms);
  out.mutable_grace()->set_length_ms(trashed.grace.count());
  out.mutable_grace()->set_clock_confirmed(trashed.clock_confirmed);
  for (const PartitionImage& partition : trashed.topic.partitions) {
    const TopicPartition id{trashed.topic.id, PartitionIndex{out.partitions_size()}};
    write_partition(id, partition, out.add_partitions());
  }
  for (const auto& [key, value] : trashed.configs) {
    proto::Config& config = *out.add_configs();
    config.set_key(key);
    config.set_value(value);
  }
  return record;
}

TrashedTopic trashed_topic_of(const proto::Topic& record) {
  TrashedTopic out;
  out.topic.id = uuid_of(record.id());
  out.topic.name = record.name();
  out.index = LogIndex{record.trashed().index()};
  set_grace(record.trashed().grace(), out);
  for (const proto::Partition& partition : record.trashed().partitions()) {
    out.topic.partitions.push_back(partition_of(partition));
  }
  for (const proto::Config& config : record.trashed().configs()) {
    out.configs[config.key()] = config.value();
  }
  return out;
}

void set_grace(const proto::Grace& grace, TrashedTopic& trashed) {
  trashed.deleted_ms = grace.deleted_ms();
  trashed.grace = std::chrono::milliseconds(grace.length_ms());
  trashed.clock_confirmed = grace.clock_confirmed();
}

proto::Sickness sickness_record(const Uuid& directory, const Sickness& sickness) {
  proto::Sickness record;
  record.set_directory(directory.bytes());
  record.set_cause(static_cast<proto::Sickness::Cause>(sickness.cause));
  record.set_evidence(sickness.evidence);
  record.set_demoted(sickness.demoted);
  record.set_proof_ms(sickness.proof.count());
  return record;
}

Sickness sickness_of(const proto::Sickness& record) {
  return {static_cast<SicknessCause>(record.cause()), record.evidence(), record.demoted(),
          std::chrono::milliseconds(record.proof_ms())};
}

void change_sickness(const proto::Sickness& record, BrokerImage& broker) {
  const Uuid directory = uuid_of(record.directory());
  if (record.ended()) {
    broker.sickness.erase(directory);
  } else {
    broker.sickness[directory] = sickness_of(record);
  }
}

proto::RegisterBroker broker_record(const BrokerImage& broker) {
  proto::RegisterBroker record;
  record.set_id(broker.id.value());
  record.set_incarnation(broker.incarnation.bytes());
  record.set_epoch(broker.epoch.value());
  for (const ListenerAddress& address : broker.listeners) {
    proto::Listener* listener = record.add_listeners();
    listener->set_name(address.name);
    listener->set_host(address.host);
    listener->set_port(address.port);
    listener->set_protocol(address.protocol);
  }
  record.set_rack(broker.rack);
  record.set_peer_host(broker.peer_host);
  record.set_host_name(broker.host_name);
  for (const Uuid& directory : broker.directories) record.add_directories(directory.bytes());
  record.set_software(broker.software);
  record.set_fenced(broker.fenced);
  record.set_in_controlled_shutdown(broker.in_controlled_shutdown);
  record.set_returning(broker.returning);
  record.set_draining(broker.draining);
  record.set_wrong_clock(broker.wrong_clock);
  for (const auto& [directory, sickness] : broker.sickness) {
    *record.add_sickness() = sickness_record(directory, sickness);
  }
  record.set_demotions(broker.demotions);
  if (broker.decommissioning) {
    record.mutable_decommission()->set_active(true);
    record.mutable_decommission()->set_throttle(broker.decommission_throttle);
  }
  for (const auto& [name, range] : broker.features) {
    proto::FeatureRange& written = (*record.mutable_features())[name];
    written.set_min(range.first);
    written.set_max(range.second);
  }
  record.set_served_epoch(broker.served.value());
  record.set_several_directories(broker.several_directories);
  record.set_cordoned(broker.cordoned);
  for (const auto& [id, served] : broker.absent_directories) {
    proto::AbsentDirectory& absent = *record.add_absent_directories();
    absent.set_id(id.bytes());
    absent.set_served_epoch(served.value());
  }
  return record;
}

BrokerImage broker_of(const proto::RegisterBroker& record, LogIndex index) {
  BrokerImage broker;
  broker.id = BrokerId{record.id()};
  broker.epoch = BrokerEpoch{record.epoch() != 0 ? record.epoch() : index.value()};
  broker.incarnation = uuid_of(record.incarnation());
  for (const proto::Listener& listener : record.listeners()) {
    broker.listeners.push_back({listener.name(), listener.host(),
                                static_cast<uint16_t>(listener.port()), listener.protocol()});
  }
  broker.rack = record.rack();
  broker.peer_host = record.peer_host();
  broker.host_name = record.host_name();
  broker.directories = uuids_of(record.directories());
  broker.several_directories = record.several_directories();
  broker.cordoned = record.cordoned();
  for (const proto::AbsentDirectory& absent : record.absent_directories()) {
    broker.absent_directories[uuid_of(absent.id())] = BrokerEpoch{absent.served_epoch()};
  }
  broker.software = record.software();
  broker.returning = record.returning();
  broker.decommissioning = record.decommission().active();
  broker.decommission_throttle = record.decommission().throttle();
  for (const auto& [name, range] : record.features()) {
    broker.features[name] = {range.min(), range.max()};
  }
  return broker;
}

std::string serialize(const google::protobuf::MessageLite& message) {
  std::string out;
  out.reserve(message.ByteSizeLong());
  {
    google::protobuf::io::StringOutputStream stream(&out);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.SetSerializationDeterministic(true);
    CHECK(message.SerializeToCodedStream(&coded)) << "a message could not be serialized";
  }
  return out;
}

const proto::Decision* parse_decision(std::string_view bytes, google::protobuf::Arena& arena) {
  auto* decision = google::protobuf::Arena::CreateMessage<proto::Decision>(&arena);
  const bool parsed = decision->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  return parsed ? decision : nullptr;
}

}  // namespace barnabas::metadata
