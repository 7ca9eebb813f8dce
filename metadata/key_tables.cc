#include "metadata/key_tables.h"

#include <cstdint>

namespace barnabas::metadata {

namespace {

constexpr int64_t kInt32Max = INT32_MAX;
constexpr int64_t kLongMax = INT64_MAX;
constexpr std::string_view kLongMaxText = "9223372036854775807";
constexpr std::string_view kCodecs = "uncompressed,zstd,lz4,snappy,gzip,producer";
constexpr bool kNoEffect = false;
constexpr std::string_view kTopicNameStrategy =
    "io.confluent.kafka.serializers.subject.TopicNameStrategy";
constexpr std::string_view kSubjectStrategies =
    "TopicNameStrategy,RecordNameStrategy,TopicRecordNameStrategy,"
    "io.confluent.kafka.serializers.subject.TopicNameStrategy,"
    "io.confluent.kafka.serializers.subject.RecordNameStrategy,"
    "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";

constexpr ConfigKey kTopicKeys[] = {
    {"acks.durability", KeyType::kString, "durable",
     "Meaning of acks=all: durable = on disk on every in-sync replica, replicated = received by "
     "every in-sync replica, as in Kafka.",
     "acks.durability", INT64_MIN, INT64_MAX, "durable,replicated"},
    {"cleanup.policy", KeyType::kList, "delete",
     "What happens to old records: delete removes them by age and size, compact keeps the last "
     "record of each key, both do both.",
     "log.cleanup.policy", INT64_MIN, INT64_MAX, "delete,compact"},
    {"compression.gzip.level", KeyType::kInt, "-1",
     "Compression level for compression.type=gzip; -1: the codec's default.",
     "compression.gzip.level", -1, 9},
    {"compression.lz4.level", KeyType::kInt, "9",
     "Compression level for compression.type=lz4; 9 is fast mode, as in Kafka.",
     "compression.lz4.level", 1, 17},
    {"compression.type", KeyType::kString, "producer",
     "Codec of stored batches; producer keeps the producer's codec.", "compression.type", INT64_MIN,
     INT64_MAX, kCodecs},
    {"compression.zstd.level", KeyType::kInt, "3", "Compression level for compression.type=zstd.",
     "compression.zstd.level", -131072, 22},
    {"confluent.key.schema.validation", KeyType::kBool, "false",
     "Refuses records whose key lacks the id of a schema in the key's subject.", ""},
    {"confluent.key.subject.name.strategy", KeyType::kString, kTopicNameStrategy,
     "Names the subject of a key's schema.", "", INT64_MIN, INT64_MAX, kSubjectStrategies},
    {"confluent.schema.validation.context.name", KeyType::kString, "default",
     "The schema registry's context in which validation looks up ids and subjects.", ""},
    {"confluent.value.schema.validation", KeyType::kBool, "false",
     "Refuses records whose value lacks the id of a schema in the value's subject.", ""},
    {"confluent.value.subject.name.strategy", KeyType::kString, kTopicNameStrategy,
     "Names the subject of a value's schema.", "", INT64_MIN, INT64_MAX, kSubjectStrategies},
    {"delete.retention.ms", KeyType::kLong, "86400000",
     "How long a compacted topic keeps tombstones.", "log.cleaner.delete.retention.ms", 0},
    {"discard.damaged.offsets", KeyType::kList, "",
     "Ranges, as PARTITION:FIRST-LAST, in which damaged records without a good copy are given up. "
     "Intact records are kept.",
     ""},
    {"errors.deadletterqueue.group.enable", KeyType::kBool, "false",
     "Whether brokers may write the dead letters of share groups to this topic.", ""},
    {"file.delete.delay.ms", KeyType::kLong, "60000",
     "How long a deleted segment's files stay on disk.", "log.segment.delete.delay.ms", 0},
    {"flush.messages", KeyType::kLong, kLongMaxText,
     "Unsynced records at which a partition is synced before the produce request is acknowledged; "
     "1 also implies acks.durability=durable.",
     "log.flush.interval.messages", 1},
    {"flush.ms", KeyType::kLong, kLongMaxText,
     "Maximum time before a sync of a record starts. Partitions are synced about once a second in "
     "any case.",
     "log.flush.interval.ms", 0},
    {"follower.replication.throttled.replicas", KeyType::kList, "",
     "Replicas, as PARTITION:BROKER or *, that follower.replication.throttled.rate limits while "
     "they are outside the ISR.",
     ""},
    {"index.interval.bytes", KeyType::kInt, "4096",
     "Bytes between offset index entries; at most 1 MiB.", "log.index.interval.bytes", 0},
    {"leader.replication.throttled.replicas", KeyType::kList, "",
     "Leaders, as PARTITION:BROKER or *, that leader.replication.throttled.rate limits when they "
     "send to replicas outside the ISR.",
     ""},
    {"local.retention.bytes", KeyType::kLong, "-2",
     "Of a tiered topic: local size above which uploaded segments are deleted from the brokers; "
     "-2: as retention.bytes; -1: no limit.",
     "log.local.retention.bytes", -2},
    {"local.retention.ms", KeyType::kLong, "-2",
     "Of a tiered topic: age at which uploaded segments are deleted from the brokers; -2: as "
     "retention.ms; -1: no limit.",
     "log.local.retention.ms", -2},
    {"max.compaction.lag.ms", KeyType::kLong, kLongMaxText,
     "Maximum time before a record is compacted.", "log.cleaner.max.compaction.lag.ms", 1},
    {"max.decompressed.message.bytes", KeyType::kInt, "2147483639",
     "Maximum size of one record of a compressed batch, after decompression.",
     "max.decompressed.message.bytes", 1, 2147483639},
    {"max.message.bytes", KeyType::kInt, "1048588",
     "Maximum size of a record batch, after compression by the producer.", "message.max.bytes", 0},
    {"message.timestamp.after.max.ms", KeyType::kLong, "3600000",
     "How far a record's timestamp may be ahead of the broker's clock.",
     "log.message.timestamp.after.max.ms", 0},
    {"message.timestamp.before.max.ms", KeyType::kLong, kLongMaxText,
     "How far a record's timestamp may be behind the broker's clock.",
     "log.message.timestamp.before.max.ms", 0},
    {"message.timestamp.type", KeyType::kString, "CreateTime",
     "Source of timestamps: the producer (CreateTime) or the broker (LogAppendTime).",
     "log.message.timestamp.type", INT64_MIN, INT64_MAX, "CreateTime,LogAppendTime"},
    {"min.cleanable.dirty.ratio", KeyType::kDouble, "0.5",
     "Uncompacted share of a log at which compaction starts.", "log.cleaner.min.cleanable.ratio", 0,
     1},
    {"min.compaction.lag.ms", KeyType::kLong, "0", "Minimum time before a record is compacted.",
     "log.cleaner.min.compaction.lag.ms", 0},
    {"min.insync.replicas", KeyType::kInt, "1",
     "How many replicas must be in sync for acks=all to be accepted; a partition with fewer "
     "replicas asks for all of them.",
     "min.insync.replicas", 1},
    {"preallocate", KeyType::kBool, "false", "Whether segment files are preallocated. No effect.",
     "log.preallocate", INT64_MIN, INT64_MAX, "", kNoEffect},
    {"produce.validation", KeyType::kString, "strict",
     "Batch validation: strict checks every record, as Kafka does; relaxed does not decompress, "
     "and trusts the header of a compressed batch.",
     "produce.validation", INT64_MIN, INT64_MAX, "relaxed,strict"},
    {"remote.copy.lag.bytes", KeyType::kLong, "-1",
     "Of a tiered topic: a closed segment is uploaded once this many newer bytes follow it, or "
     "remote.copy.lag.ms has passed; -1: as local.retention.bytes.",
     "log.remote.copy.lag.bytes", -1},
    {"remote.copy.lag.ms", KeyType::kLong, "0",
     "Of a tiered topic: a closed segment is uploaded at this age, or at remote.copy.lag.bytes; "
     "0: at once; -1: as local.retention.ms.",
     "log.remote.copy.lag.ms", -1},
    {"remote.log.copy.disable", KeyType::kBool, "false",
     "Stops the uploads of a tiered topic. Its uploaded records stay readable.", ""},
    {"remote.log.delete.on.disable", KeyType::kBool, "false",
     "Allows remote.storage.enable=false, which deletes the topic's objects.", ""},
    {"remote.storage.enable", KeyType::kBool, "false",
     "Uploads closed segments to the brokers' object store. Not for compacted topics.", ""},
    {"retention.bytes", KeyType::kLong, "-1",
     "Partition size above which old segments are deleted; -1: no limit.", "log.retention.bytes",
     -1},
    {"retention.ms", KeyType::kLong, "604800000",
     "Age at which segments are deleted; -1: no limit.", "log.retention.ms", -1},
    {"schema.registry.owner", KeyType::kString, "auto",
     "Who writes to _schemas: the built-in registry alone, or another one. With auto, the built-in "
     "registry takes the topic over at its first change, unless another registry runs.",
     "", INT64_MIN, INT64_MAX, "auto,builtin,other"},
    {"schema.validation.level", KeyType::kString, "id",
     "What schema validation checks: id looks up the schema id, and strict also decodes the "
     "record.",
     "", INT64_MIN, INT64_MAX, "id,strict"},
    {"segment.bytes", KeyType::kInt, "1073741824",
     "Size at which a segment is rolled. Deletion and compaction work on whole, closed segments.",
     "log.segment.bytes", 14},
    {"segment.index.bytes", KeyType::kInt, "10485760",
     "The size of a segment's index. No effect: indexes grow as needed.",
     "log.index.size.max.bytes", 4, kInt32Max, "", kNoEffect},
    {"segment.jitter.ms", KeyType::kLong, "0",
     "Maximum jitter subtracted from segment.ms, so that segments do not all roll at once.",
     "log.roll.jitter.ms", 0},
    {"segment.ms", KeyType::kLong, "604800000", "Age at which a segment is rolled.", "log.roll.ms",
     1},
    {"unclean.leader.election.enable", KeyType::kBool, "false",
     "Whether a replica that may lack acknowledged records becomes leader when no other is left: "
     "availability bought with lost records.",
     "unclean.leader.election.enable"},
};

constexpr ConfigKey kBrokerOnlyKeys[] = {
    {"balance.continuous.enable", KeyType::kBool, "false",
     "Whether the controller balances the cluster by itself, as barnabas balance does.", ""},
    {"balance.continuous.interval.ms", KeyType::kInt, "300000",
     "Interval between the plans of continuous balancing.", "", 1000},
    {"balance.continuous.throttled.rate", KeyType::kLong, "52428800",
     "Bytes per second that each broker may send, and receive, for continuous balancing; 0: no "
     "limit.",
     "", 0},
    {"balance.disk.reserve.bytes", KeyType::kLong, "-1",
     "Space that balancing and decommissioning leave free on each broker; -1: a tenth of the disk, "
     "at most 10 GiB.",
     "", -1},
    {"balance.max.moves.per.broker", KeyType::kInt, "16",
     "Queued moves that copy to one broker at a time. Moves requested through the Kafka API are "
     "not queued.",
     "", 1, 10000},
    {"default.replication.factor", KeyType::kInt, "1", "Default replication factor of new topics.",
     "", 1, 32767},
    {"follower.replication.throttled.rate", KeyType::kLong, kLongMaxText,
     "Bytes per second that a broker receives for its follower.replication.throttled.replicas.", "",
     0, kLongMax, "", true, KeyChange::kBroker},
    {"leader.replication.throttled.rate", KeyType::kLong, kLongMaxText,
     "Bytes per second that a broker sends for its leader.replication.throttled.replicas.", "", 0,
     kLongMax, "", true, KeyChange::kBroker},
    {"num.partitions", KeyType::kInt, "1", "Default partition count of new topics.", "", 1,
     kInt32Max},
    {"replica.alter.log.dirs.io.max.bytes.per.second", KeyType::kLong, kLongMaxText,
     "Bytes per second that a broker copies between its log directories.", "", 0, kLongMax, "",
     true, KeyChange::kBroker},
};

}  // namespace

absl::Span<const ConfigKey> topic_keys() { return kTopicKeys; }
absl::Span<const ConfigKey> broker_only_key_table() { return kBrokerOnlyKeys; }

}  // namespace barnabas::metadata
