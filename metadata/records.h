// All conversions between protobuf records and the image's plain structs. serialize() is
// deterministic: equal messages give equal bytes on every node and in every process.

#pragma once

#include <google/protobuf/arena.h>
#include <google/protobuf/message_lite.h>

#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {

// Committed records hold 16 bytes or none; anything else is a broken invariant and aborts.
Uuid uuid_of(std::string_view bytes);
std::vector<Uuid> uuids_of(const google::protobuf::RepeatedPtrField<std::string>& list);
TopicPartition partition_id(std::string_view topic_id, int32_t index);

void write_partition(const TopicPartition& id, const PartitionImage& partition,
                     proto::Partition* into);
proto::Partition partition_record(const TopicPartition& id, const PartitionImage& partition);
PartitionImage partition_of(const proto::Partition& record);
proto::Tier tier_record(const TierState& tier);
TierState tier_of(const proto::Tier& record);
proto::Mirror mirror_record(const MirrorState& mirror);
MirrorState mirror_of(const proto::Mirror& record);
void change_tier_and_mirror(const proto::PartitionChange& change, PartitionImage& partition);

proto::Topic trashed_topic_record(const TrashedTopic& trashed);
TrashedTopic trashed_topic_of(const proto::Topic& record);
void set_grace(const proto::Grace& grace, TrashedTopic& trashed);

proto::Sickness sickness_record(const Uuid& directory, const Sickness& sickness);
Sickness sickness_of(const proto::Sickness& record);
// Adds, replaces or removes one entry of `broker.sickness`.
void change_sickness(const proto::Sickness& record, BrokerImage& broker);

proto::RegisterBroker broker_record(const BrokerImage& broker);
// `index` is the broker's epoch where the record does not name one.
BrokerImage broker_of(const proto::RegisterBroker& record, LogIndex index);

proto::Durability to_proto(Durability durability);
Durability from_proto(proto::Durability durability);

void add_brokers(const std::vector<BrokerId>& from, google::protobuf::RepeatedField<int32_t>* to);
void set_brokers(const std::vector<BrokerId>& from, proto::BrokerList* to);
std::vector<BrokerId> brokers_of(const google::protobuf::RepeatedField<int32_t>& ids);

std::string serialize(const google::protobuf::MessageLite& message);
// Parses a log entry into `arena`, which is cheaper than one allocation per record. Returns nullptr
// if `bytes` is not a valid Decision.
const proto::Decision* parse_decision(std::string_view bytes, google::protobuf::Arena& arena);

}  // namespace barnabas::metadata
