// The settings of topics, one row each (common/setting.h). config_keys.h resolves their values.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/setting.h"
#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr int64_t kAsTotalRetention = -2;  // of local.retention.ms and .bytes
inline constexpr int32_t kNoDecompressedLimit = 2'147'483'639;
inline constexpr std::string_view kDefaultSubjectStrategy =
    "io.confluent.kafka.serializers.subject.TopicNameStrategy";
inline constexpr std::string_view kSubjectStrategies =
    "TopicNameStrategy,RecordNameStrategy,TopicRecordNameStrategy,"
    "io.confluent.kafka.serializers.subject.TopicNameStrategy,"
    "io.confluent.kafka.serializers.subject.RecordNameStrategy,"
    "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";

// The effective settings of a topic: its own, else the defaults that default_layers.h resolves.
//
// A row's `broker_key` is the default for all topics, and `change` is that key's scope. It is
// kCluster where controller decisions or the safety of records need all brokers to agree.
struct TopicSettings {
  SETTING(int32_t, min_in_sync_replicas, "min.insync.replicas", kInt, "1",
          "How many replicas must be in sync for acks=all to be accepted; a partition with fewer "
          "replicas asks for all of them.",
          .broker_key = "min.insync.replicas", .min = 1, .change = KeyChange::kCluster);
  SETTING(int32_t, max_message_bytes, "max.message.bytes", kInt, "1048588",
          "Maximum size of a record batch, after compression by the producer.",
          .broker_key = "message.max.bytes", .min = 0, .change = KeyChange::kBroker);
  SETTING(int32_t, max_decompressed_bytes, "max.decompressed.message.bytes", kInt, "2147483639",
          "Maximum size of one record of a compressed batch, after decompression.",
          .broker_key = "max.decompressed.message.bytes", .min = 1, .max = 2147483639,
          .change = KeyChange::kBroker);
  SETTING(
      int64_t, segment_bytes, "segment.bytes", kInt, "1073741824",
      "Size at which a segment is rolled. Deletion and compaction work on whole, closed segments.",
      .broker_key = "log.segment.bytes", .min = 14, .change = KeyChange::kBroker);
  SETTING(int64_t, segment_ms, "segment.ms", kLong, "604800000",
          "Age at which a segment is rolled.", .broker_key = "log.roll.ms", .min = 1,
          .change = KeyChange::kBroker);
  SETTING(int64_t, segment_jitter_ms, "segment.jitter.ms", kLong, "0",
          "Maximum jitter subtracted from segment.ms, so that segments do not all roll at once.",
          .broker_key = "log.roll.jitter.ms", .min = 0, .change = KeyChange::kBroker);
  SETTING(int64_t, file_delete_delay_ms, "file.delete.delay.ms", kLong, "60000",
          "How long a deleted segment's files stay on disk. Any value other than 60000 is also how "
          "long a deleted topic can be undeleted, which is otherwise an hour.",
          .broker_key = "log.segment.delete.delay.ms", .min = 0, .change = KeyChange::kBroker);
  SETTING(int64_t, retention_ms, "retention.ms", kLong, "604800000",
          "Age at which segments are deleted; -1: no limit.", .broker_key = "log.retention.ms",
          .min = -1, .change = KeyChange::kBroker, .kafka_min = kAnyNumber);
  SETTING(int64_t, retention_bytes, "retention.bytes", kLong, "-1",
          "Partition size above which old segments are deleted; -1: no limit.",
          .broker_key = "log.retention.bytes", .min = -1, .change = KeyChange::kBroker,
          .kafka_min = kAnyNumber);
  SETTING_KEY(kCleanupPolicy, "cleanup.policy", kList, "delete",
              "What happens to old records: delete removes them by age and size, compact keeps the "
              "last record of each key, both do both.",
              .broker_key = "log.cleanup.policy", .allowed = "delete,compact",
              .change = KeyChange::kCluster);
  bool compacted = false;  // it has "compact"
  bool deletes = true;     // it has "delete"
  SETTING(double, min_cleanable_dirty_ratio, "min.cleanable.dirty.ratio", kDouble, "0.5",
          "Uncompacted share of a log at which compaction starts.",
          .broker_key = "log.cleaner.min.cleanable.ratio", .min = 0, .max = 1,
          .change = KeyChange::kBroker);
  SETTING(int64_t, min_compaction_lag_ms, "min.compaction.lag.ms", kLong, "0",
          "Minimum time before a record is compacted.",
          .broker_key = "log.cleaner.min.compaction.lag.ms", .min = 0,
          .change = KeyChange::kBroker);
  SETTING(int64_t, max_compaction_lag_ms, "max.compaction.lag.ms", kLong, "9223372036854775807",
          "Maximum time before a record is compacted.",
          .broker_key = "log.cleaner.max.compaction.lag.ms", .min = 1,
          .change = KeyChange::kBroker);
  SETTING(int64_t, delete_retention_ms, "delete.retention.ms", kLong, "86400000",
          "How long a compacted topic keeps tombstones.",
          .broker_key = "log.cleaner.delete.retention.ms", .min = 0, .change = KeyChange::kBroker);
  SETTING_KEY(kTimestampType, "message.timestamp.type", kString, "CreateTime",
              "Source of timestamps: the producer (CreateTime) or the broker (LogAppendTime).",
              .broker_key = "log.message.timestamp.type", .allowed = "CreateTime,LogAppendTime",
              .change = KeyChange::kBroker);
  bool log_append_time = false;
  SETTING(int64_t, timestamp_before_max_ms, "message.timestamp.before.max.ms", kLong,
          "9223372036854775807", "How far a record's timestamp may be behind the broker's clock.",
          .broker_key = "log.message.timestamp.before.max.ms", .min = 0,
          .change = KeyChange::kBroker);
  SETTING(int64_t, timestamp_after_max_ms, "message.timestamp.after.max.ms", kLong, "3600000",
          "How far a record's timestamp may be ahead of the broker's clock.",
          .broker_key = "log.message.timestamp.after.max.ms", .min = 0,
          .change = KeyChange::kBroker);
  SETTING(std::string, compression_type, "compression.type", kString, "producer",
          "Codec of stored batches; producer keeps the producer's codec.",
          .broker_key = "compression.type", .allowed = "uncompressed,zstd,lz4,snappy,gzip,producer",
          .change = KeyChange::kBroker);
  SETTING_KEY(kGzipLevel, "compression.gzip.level", kInt, "-1",
              "Compression level for compression.type=gzip; -1: the codec's default.",
              .broker_key = "compression.gzip.level", .min = -1, .max = 9,
              .change = KeyChange::kBroker);
  SETTING_KEY(kLz4Level, "compression.lz4.level", kInt, "9",
              "Compression level for compression.type=lz4; 9 is fast mode, as in Kafka.",
              .broker_key = "compression.lz4.level", .min = 1, .max = 17,
              .change = KeyChange::kBroker);
  SETTING_KEY(kZstdLevel, "compression.zstd.level", kInt, "3",
              "Compression level for compression.type=zstd.",
              .broker_key = "compression.zstd.level", .min = -131072, .max = 22,
              .change = KeyChange::kBroker);
  std::optional<int32_t> compression_level;  // of a codec that has levels
  SETTING(bool, unclean_leader_election, "unclean.leader.election.enable", kBool, "false",
          "Whether a replica that may lack acknowledged records becomes leader when no other is "
          "left. This trades records for availability.",
          .broker_key = "unclean.leader.election.enable", .change = KeyChange::kCluster);
  SETTING_KEY(kAcksDurability, "acks.durability", kString, "durable",
              "Meaning of acks=all: durable = on disk on every in-sync replica, replicated = "
              "received by every in-sync replica, as in Kafka.",
              .broker_key = "acks.durability", .allowed = "durable,replicated",
              .change = KeyChange::kCluster);
  Durability durability = Durability::kDurable;
  SETTING_KEY(kProduceValidation, "produce.validation", kString, "strict",
              "Batch validation: strict checks every record, as Kafka does; relaxed does not "
              "decompress, and trusts the header of a compressed batch.",
              .broker_key = "produce.validation", .allowed = "relaxed,strict",
              .change = KeyChange::kBroker);
  bool strict_validation = true;
  SETTING(int32_t, index_interval_bytes, "index.interval.bytes", kInt, "4096",
          "Bytes between offset index entries; at most 1 MiB.",
          .broker_key = "log.index.interval.bytes", .min = 0, .change = KeyChange::kBroker);
  SETTING(int64_t, flush_messages, "flush.messages", kLong, "9223372036854775807",
          "Unsynced records at which a partition is synced before the produce request is "
          "acknowledged; 1 also implies acks.durability=durable.",
          .broker_key = "log.flush.interval.messages", .min = 1, .change = KeyChange::kBroker);
  SETTING(int64_t, flush_ms, "flush.ms", kLong, "9223372036854775807",
          "Maximum time before a sync of a record starts. Partitions are synced about once a "
          "second in any case.",
          .broker_key = "log.flush.interval.ms", .min = 0, .change = KeyChange::kBroker,
          .kafka_min = kAnyNumber);
  SETTING(bool, tiered, "remote.storage.enable", kBool, "false",
          "Uploads closed segments to the brokers' object store. Not for compacted topics.");
  SETTING(bool, copy_disabled, "remote.log.copy.disable", kBool, "false",
          "Stops the uploads of a tiered topic. Its uploaded records stay readable.");
  SETTING(bool, delete_on_disable, "remote.log.delete.on.disable", kBool, "false",
          "Allows remote.storage.enable=false, which deletes the topic's objects.");
  SETTING(int64_t, local_retention_ms, "local.retention.ms", kLong, "-2",
          "Of a tiered topic: age at which uploaded segments are deleted from the brokers; -2: as "
          "retention.ms; -1: no limit.",
          .broker_key = "log.local.retention.ms", .min = -2, .change = KeyChange::kBroker);
  SETTING(int64_t, local_retention_bytes, "local.retention.bytes", kLong, "-2",
          "Of a tiered topic: local size above which uploaded segments are deleted from the "
          "brokers; -2: as retention.bytes; -1: no limit.",
          .broker_key = "log.local.retention.bytes", .min = -2, .change = KeyChange::kBroker);
  SETTING(int64_t, copy_lag_ms, "remote.copy.lag.ms", kLong, "0",
          "Of a tiered topic: a closed segment is uploaded at this age, or at "
          "remote.copy.lag.bytes; 0: at once; -1: as local.retention.ms.",
          .broker_key = "log.remote.copy.lag.ms", .min = -1, .change = KeyChange::kBroker);
  SETTING(int64_t, copy_lag_bytes, "remote.copy.lag.bytes", kLong, "-1",
          "Of a tiered topic: a closed segment is uploaded once this many newer bytes follow it, "
          "or remote.copy.lag.ms has passed; -1: as local.retention.bytes.",
          .broker_key = "log.remote.copy.lag.bytes", .min = -1, .change = KeyChange::kBroker);

  SETTING(bool, deletion_protection, "deletion.protection.enable", kBool, "false",
          "Refuses every request to delete the topic. Retention and DeleteRecords still apply.");

  // Read by schema_settings.h.
  SETTING_KEY(kKeyValidation, "confluent.key.schema.validation", kBool, "false",
              "Refuses records whose key lacks the id of a schema in the key's subject.");
  SETTING_KEY(kKeyStrategy, "confluent.key.subject.name.strategy", kString, kDefaultSubjectStrategy,
              "Names the subject of a key's schema.", .allowed = kSubjectStrategies);
  SETTING_KEY(kValueValidation, "confluent.value.schema.validation", kBool, "false",
              "Refuses records whose value lacks the id of a schema in the value's subject.");
  SETTING_KEY(kValueStrategy, "confluent.value.subject.name.strategy", kString,
              kDefaultSubjectStrategy, "Names the subject of a value's schema.",
              .allowed = kSubjectStrategies);
  SETTING_KEY(kValidationContext, "confluent.schema.validation.context.name", kString, "default",
              "The schema registry's context in which validation looks up ids and subjects.");
  SETTING_KEY(kValidationLevel, "schema.validation.level", kString, "id",
              "What schema validation checks: id looks up the schema id, and strict also decodes "
              "the record.",
              .allowed = "id,strict");
  SETTING_KEY(
      kRegistryOwner, "schema.registry.owner", kString, "auto",
      "Who writes to _schemas: the built-in registry alone, or another one. With auto, the "
      "built-in registry takes the topic over at its first change, unless another registry runs.",
      .allowed = "auto,builtin,other");

  // Read by discarded_offsets.h, group_settings.h and move_settings.h.
  SETTING_KEY(kDiscardedOffsets, "discard.damaged.offsets", kList, "",
              "Ranges, as PARTITION:FIRST-LAST, in which damaged records without a good copy are "
              "given up. Intact records are kept.");
  SETTING_KEY(kTakesDeadLetters, "errors.deadletterqueue.group.enable", kBool, "false",
              "Whether brokers may write the dead letters of share groups to this topic.");
  SETTING_KEY(kThrottledLeaders, "leader.replication.throttled.replicas", kList, "",
              "Leaders, as PARTITION:BROKER or *, that leader.replication.throttled.rate limits "
              "when they send to replicas outside the ISR.");
  SETTING_KEY(kThrottledFollowers, "follower.replication.throttled.replicas", kList, "",
              "Replicas, as PARTITION:BROKER or *, that follower.replication.throttled.rate limits "
              "while they are outside the ISR.");

  SETTING_KEY(kPreallocate, "preallocate", kBool, "false",
              "Whether segment files are preallocated. No effect.", .broker_key = "log.preallocate",
              .has_effect = false, .change = KeyChange::kBroker);
  SETTING_KEY(kSegmentIndexBytes, "segment.index.bytes", kInt, "10485760",
              "The size of a segment's index. No effect: indexes grow as needed.",
              .broker_key = "log.index.size.max.bytes", .min = 4, .max = INT32_MAX,
              .has_effect = false, .change = KeyChange::kBroker);

  bool operator==(const TopicSettings&) const = default;
};

// Cluster-wide broker keys that apply when a topic is created.
struct NewTopicSettings {
  SETTING(int32_t, partitions, "num.partitions", kInt, "1",
          "Default partition count of new topics.", .min = 1, .max = INT32_MAX,
          .change = KeyChange::kCluster);
  // One replica is no safe guess for a lower value, so that stays an error.
  SETTING(int32_t, replication_factor, "default.replication.factor", kInt, "1",
          "Default replication factor of new topics.", .min = 1, .max = 32767,
          .change = KeyChange::kCluster, .kafka_min = 1);
};

}  // namespace barnabas::metadata
