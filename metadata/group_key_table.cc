#include <cstdint>

#include "metadata/key_tables.h"

namespace barnabas::metadata {
namespace {

constexpr int64_t kMaxDeliveries = 1000;
constexpr int64_t kMaxTrackedRecords = 100'000;
constexpr int64_t kMaxLockMs = 3'600'000;

constexpr ConfigKey kGroupKeys[] = {
    {"consumer.assignment.interval.ms", KeyType::kInt, "1000",
     "Minimum time between two target assignments of a consumer group.",
     "group.consumer.assignment.interval.ms", 0},
    {"consumer.assignor.offload.enable", KeyType::kBool, "true",
     "Whether assignments are computed on another thread. No effect.",
     "group.consumer.assignor.offload.enable", INT64_MIN, INT64_MAX, "", /*has_effect=*/false},
    {"consumer.heartbeat.interval.ms", KeyType::kInt, "5000",
     "Heartbeat interval of members that use the consumer protocol.",
     "group.consumer.heartbeat.interval.ms", 1},
    {"consumer.session.timeout.ms", KeyType::kInt, "45000",
     "Time without a heartbeat after which a member that uses the consumer protocol is removed.",
     "group.consumer.session.timeout.ms", 1},
    {"errors.deadletterqueue.copy.record.enable", KeyType::kBool, "false",
     "Whether a dead letter has the record's key, value and headers. Otherwise it only has headers "
     "that locate the record.",
     ""},
    {"errors.deadletterqueue.topic.name", KeyType::kString, "",
     "Topic for the records that a share group rejects or fails to process; empty: they are "
     "skipped. The topic needs errors.deadletterqueue.group.enable=true.",
     ""},
    {"share.assignment.interval.ms", KeyType::kInt, "1000",
     "Minimum time between two assignments of a share group. No effect: changes are assigned at "
     "once.",
     "group.share.assignment.interval.ms", 0, INT64_MAX, "", /*has_effect=*/false},
    {"share.assignor.offload.enable", KeyType::kBool, "true",
     "Whether assignments are computed on another thread. No effect.",
     "group.share.assignor.offload.enable", INT64_MIN, INT64_MAX, "", /*has_effect=*/false},
    {"share.auto.offset.reset", KeyType::kString, "latest",
     "Where a share group starts in a new partition: earliest, latest or by_duration:PnDTnHnMn.nS.",
     ""},
    {"share.delivery.count.limit", KeyType::kInt, "5",
     "Maximum number of times that a record is delivered.", "group.share.delivery.count.limit", 2,
     kMaxDeliveries},
    {"share.heartbeat.interval.ms", KeyType::kInt, "5000",
     "Heartbeat interval of share group members.", "group.share.heartbeat.interval.ms", 1},
    {"share.isolation.level", KeyType::kString, "read_uncommitted",
     "Whether a share group receives the records of open and aborted transactions.", "", INT64_MIN,
     INT64_MAX, "read_committed,read_uncommitted"},
    {"share.partition.max.record.locks", KeyType::kInt, "2000",
     "Maximum number of records in flight in one partition of a share group.",
     "group.share.partition.max.record.locks", 100, kMaxTrackedRecords},
    {"share.partition.max.waiting.records", KeyType::kInt, "10000",
     "Records of one partition that may wait for a retry without holding up later records.",
     "group.share.partition.max.waiting.records", 1, kMaxTrackedRecords},
    {"share.record.lock.duration.ms", KeyType::kInt, "30000",
     "How long a member holds a record before it is delivered again.",
     "group.share.record.lock.duration.ms", 1000, kMaxLockMs},
    {"share.renew.acknowledge.enable", KeyType::kBool, "true",
     "Whether members may renew their locks on records.", ""},
    {"share.retry.backoff.jitter", KeyType::kDouble, "0.2",
     "Largest random share by which a retry delay is shortened.",
     "group.share.retry.backoff.jitter", 0, 1},
    {"share.retry.backoff.max.ms", KeyType::kInt, "300000", "Maximum delay before a retry.",
     "group.share.retry.backoff.max.ms", 0},
    {"share.retry.backoff.ms", KeyType::kInt, "0",
     "Delay before the first retry of a record that was released or whose lock expired; 0: no "
     "delay, as in Kafka.",
     "group.share.retry.backoff.ms", 0},
    {"share.retry.backoff.multiplier", KeyType::kDouble, "2",
     "Factor by which the retry delay grows with each delivery.",
     "group.share.retry.backoff.multiplier", 1, 100},
    {"share.session.timeout.ms", KeyType::kInt, "45000",
     "Time without a heartbeat after which a share group member is removed.",
     "group.share.session.timeout.ms", 1},
};

constexpr ConfigKey kGroupBrokerKeys[] = {
    {"errors.deadletterqueue.auto.create.topics.enable", KeyType::kBool, "false",
     "Whether brokers create missing dead letter topics. No effect: create them yourself.", "",
     INT64_MIN, INT64_MAX, "", /*has_effect=*/false},
    {"errors.deadletterqueue.topic.name.prefix", KeyType::kString, "dlq.",
     "Required prefix of a group's errors.deadletterqueue.topic.name; empty: any name.", ""},
    {"group.consumer.assignors", KeyType::kList, "uniform,range",
     "Server-side assignors of consumer groups. The first is the default.", "", INT64_MIN,
     INT64_MAX, "uniform,range"},
    {"group.consumer.max.assignment.interval.ms", KeyType::kInt, "15000",
     "Upper bound of a group's consumer.assignment.interval.ms.", "", 0},
    {"group.consumer.max.heartbeat.interval.ms", KeyType::kInt, "15000",
     "Upper bound of a group's consumer.heartbeat.interval.ms.", "", 1},
    {"group.consumer.max.session.timeout.ms", KeyType::kInt, "60000",
     "Upper bound of a group's consumer.session.timeout.ms.", "", 1},
    {"group.consumer.max.size", KeyType::kInt, "2147483647",
     "Maximum number of members in a group that uses the consumer protocol.", "", 1},
    {"group.consumer.migration.policy", KeyType::kString, "bidirectional",
     "Directions in which a live group may change between the classic and the consumer protocol.",
     "", INT64_MIN, INT64_MAX, "bidirectional,upgrade,downgrade,disabled"},
    {"group.consumer.min.assignment.interval.ms", KeyType::kInt, "0",
     "Lower bound of a group's consumer.assignment.interval.ms.", "", 0},
    {"group.consumer.min.heartbeat.interval.ms", KeyType::kInt, "5000",
     "Lower bound of a group's consumer.heartbeat.interval.ms.", "", 1},
    {"group.consumer.min.session.timeout.ms", KeyType::kInt, "45000",
     "Lower bound of a group's consumer.session.timeout.ms.", "", 1},
    {"group.share.max.delivery.count.limit", KeyType::kInt, "10",
     "Upper bound of a group's share.delivery.count.limit.", "", 2, kMaxDeliveries},
    {"group.share.max.heartbeat.interval.ms", KeyType::kInt, "15000",
     "Upper bound of a group's share.heartbeat.interval.ms.", "", 1},
    {"group.share.max.partition.max.record.locks", KeyType::kInt, "4000",
     "Upper bound of a group's share.partition.max.record.locks.", "", 100, kMaxTrackedRecords},
    {"group.share.max.record.lock.duration.ms", KeyType::kInt, "60000",
     "Upper bound of a group's share.record.lock.duration.ms.", "", 1000, kMaxLockMs},
    {"group.share.max.session.timeout.ms", KeyType::kInt, "60000",
     "Upper bound of a group's share.session.timeout.ms.", "", 1},
    {"group.share.max.share.sessions", KeyType::kInt, "2000",
     "Maximum number of share sessions on one broker.", "", 1},
    {"group.share.max.size", KeyType::kInt, "200", "Maximum number of members in a share group.",
     "", 1, 1000},
    {"group.share.min.delivery.count.limit", KeyType::kInt, "2",
     "Lower bound of a group's share.delivery.count.limit.", "", 2, kMaxDeliveries},
    {"group.share.min.heartbeat.interval.ms", KeyType::kInt, "5000",
     "Lower bound of a group's share.heartbeat.interval.ms.", "", 1},
    {"group.share.min.partition.max.record.locks", KeyType::kInt, "100",
     "Lower bound of a group's share.partition.max.record.locks.", "", 100, kMaxTrackedRecords},
    {"group.share.min.record.lock.duration.ms", KeyType::kInt, "15000",
     "Lower bound of a group's share.record.lock.duration.ms.", "", 1000, kMaxLockMs},
    {"group.share.min.session.timeout.ms", KeyType::kInt, "45000",
     "Lower bound of a group's share.session.timeout.ms.", "", 1},
};

}  // namespace

absl::Span<const ConfigKey> group_keys() { return kGroupKeys; }
absl::Span<const ConfigKey> group_broker_key_table() { return kGroupBrokerKeys; }

}  // namespace barnabas::metadata
