// The settings of a broker's properties file, one row each (common/setting.h). The rows for TLS,
// SASL, ACLs and memory are in those parts' own structs, which config_keys.cc lists. They are all
// below broker/, because controllers check runtime changes against them.

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/setting.h"

namespace barnabas::metadata {

// The controller creates at most this many partitions at once.
inline constexpr int64_t kMaxInternalPartitions = 10'000;
inline constexpr std::string_view kFixedThreads =
    "threads are started once: write the key into the broker's file, and restart it";

// The base of broker::BrokerConfig.
struct BrokerSettings {
  // Identity and controllers.
  SETTING_KEY(kNodeId, "node.id", kInt, "-1",
              "Id of this broker, unique in the cluster. Required, and not negative.", .min = -1,
              .max = INT32_MAX, .controllers_too = true);
  SETTING_KEY(kBrokerId, "broker.id", kInt, "-1", "An older name of node.id.", .min = -1,
              .max = INT32_MAX);
  SETTING(std::string, rack, "broker.rack", kString, "",
          "Rack of this broker; a partition's replicas are spread over racks.");
  SETTING_KEY(kProcessRoles, "process.roles", kList, "", "In a broker's file: broker, or unset.",
              .allowed = "broker,controller", .controllers_too = true);
  SETTING_KEY(kControllerListenerNames, "controller.listener.names", kList, "",
              "The controllers' listeners, which a broker must not open.", .controllers_too = true);
  SETTING_KEY(kBootstrapControllers, "controller.quorum.bootstrap.servers", kList, "",
              "The controllers' addresses, as host:port.",
              .described = Described::kWithEmptyDefault);
  SETTING_KEY(kVoters, "controller.quorum.voters", kList, "",
              "The controllers' ids and addresses, as id@host:port.", .controllers_too = true,
              .described = Described::kWithEmptyDefault);
  SETTING(bool, controlled_shutdown, "controlled.shutdown.enable", kBool, "true",
          "Moves leadership away before the broker stops.");

  // Listeners.
  SETTING_KEY(kListeners, "listeners", kList, "PLAINTEXT://127.0.0.1:9092",
              "The addresses that the broker listens on, as NAME://host:port.",
              .controllers_too = true);
  SETTING_KEY(kProtocolMap, "listener.security.protocol.map", kList,
              "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
              "Security protocol of each listener name.", .controllers_too = true,
              .described = Described::kAsString);
  SETTING_KEY(kAdvertisedListeners, "advertised.listeners", kList, "auto",
              "Addresses given to clients, one per listener; auto gives each client the address "
              "that it connected to. A value set at runtime overrides the file.",
              .change = KeyChange::kBroker);
  SETTING_KEY(kAdvertisedMap, "advertised.map", kList, "",
              "Advertised address per client network, as in 172.16.0.0/12 -> auto, * -> "
              "k{node}.example.com:{9092+node}; {hostname} is the broker's host name. The first "
              "match wins.");
  SETTING_KEY(
      kInterBrokerListener, "inter.broker.listener.name", kString, "",
      "Listener for replication; by default the first plaintext one, or else the first with TLS.");
  SETTING_KEY(kInterBrokerProtocol, "security.inter.broker.protocol", kString, "PLAINTEXT",
              "Picks the listener for replication by its protocol.",
              .allowed = "PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL");
  SETTING(bool, allow_insecure_listener, "allow.insecure.listener", kBool, "false",
          "Allows a listener without encryption or authentication on a non-loopback address.",
          .controllers_too = true);
  SETTING_KEY(kMetricsAddress, "metrics.address", kString, "",
              "HOST:PORT of the HTTP endpoint for metrics and health; port 0 picks a free port. "
              "Disabled if unset.",
              .controllers_too = true);

  // Connections and requests.
  SETTING(int, network_threads, "num.network.threads", kInt, "1",
          "Number of network threads; if unset, half the usable cores (CPU affinity and cgroup "
          "quota). TLS handshakes and logins each get as many threads of their own.",
          .min = 1, .max = 64, .kafka_min = 1, .ignored_at_runtime = kFixedThreads);
  SETTING(size_t, worker_threads, "num.io.threads", kInt, "1",
          "Threads for recompression, strict schema validation and large requests; if unset, "
          "num.network.threads. At most 64 run, and at most one for each 512 MiB of "
          "client.memory.max.bytes.",
          .min = 1, .max = INT32_MAX, .ignored_at_runtime = kFixedThreads);
  SETTING(bool, auto_create_topics, "auto.create.topics.enable", kBool, "true",
          "Creates a missing topic when a client requests it.");
  SETTING(bool, delete_topics, "delete.topic.enable", kBool, "true",
          "Whether topics can be deleted. False in the file of any broker, or of the active "
          "controller, forbids it.",
          .controllers_too = true);
  SETTING(size_t, request_max_bytes, "socket.request.max.bytes", kInt, "104857600",
          "Maximum request size; a larger request closes its connection.", .min = 1024,
          .max = INT32_MAX, .kafka_min = 1);
  SETTING(int64_t, queued_request_bytes, "queued.max.request.bytes", kLong, "1073741824",
          "Memory for partly received large requests, over all connections; further requests wait. "
          "-1: no limit. If unset, it is at most an eighth of client.memory.max.bytes.",
          .min = -1, .kafka_min = kAnyNumber);
  SETTING(size_t, max_connections, "max.connections", kInt, "2147483647",
          "Maximum number of connections; ulimit -Hn also applies. Other brokers "
          "have a reserve beyond this limit.",
          .min = 1, .max = INT32_MAX, .change = KeyChange::kRuntime, .kafka_min = 0);
  SETTING(size_t, max_connections_per_ip, "max.connections.per.ip", kInt, "2147483647",
          "Maximum number of connections from one address.", .min = 0, .max = INT32_MAX,
          .change = KeyChange::kRuntime);
  SETTING(size_t, max_unauthenticated_connections, "max.unauthenticated.connections", kInt, "1024",
          "Connections that may be in a SASL login; further ones wait, and replace those that "
          "stall. A quarter as many TLS handshakes run at once. If unset, both grow with the "
          "memory: one login per MiB and one handshake per 2 MiB, up to 16384.",
          .min = 4, .max = INT32_MAX);
  SETTING(int, quota_windows, "quota.window.num", kInt, "11",
          "A client can save up its quota for this many windows, less one.", .min = 2, .max = 1000,
          .kafka_min = 1);
  SETTING(Duration, quota_window, "quota.window.size.seconds", kInt, "1",
          "Length of one quota window.", .min = 1, .max = 3600, .kafka_min = 1);
  SETTING(Duration, connections_idle, "connections.max.idle.ms", kLong, "600000",
          "Idle time after which a connection is closed; -1: never.", .min = -1, .max = kYearInMs,
          .kafka_min = kAnyNumber);
  SETTING(int, send_buffer_bytes, "socket.send.buffer.bytes", kInt, "-1",
          "SO_SNDBUF of accepted connections; -1: the kernel adapts it.", .min = -1,
          .max = INT32_MAX, .kafka_min = kAnyNumber);
  SETTING(int, receive_buffer_bytes, "socket.receive.buffer.bytes", kInt, "-1",
          "SO_RCVBUF of accepted connections; -1: the kernel adapts it.", .min = -1,
          .max = INT32_MAX, .kafka_min = kAnyNumber);
  SETTING(size_t, fetch_max_bytes, "fetch.max.bytes", kInt, "57671680",
          "Maximum size of a fetch response.", .min = 1024, .max = INT32_MAX);
  SETTING(bool, fetch_zero_copy, "fetch.zero.copy.enable", kBool, "true",
          "Sends committed records from the page cache without a copy, on listeners without TLS.");
  SETTING(size_t, telemetry_max_bytes, "telemetry.max.bytes", kInt, "1048576",
          "Largest push of client metrics, before and after decompression.", .min = 1,
          .max = INT32_MAX);
  SETTING(size_t, fetch_session_slots, "max.incremental.fetch.session.cache.slots", kInt, "1000",
          "How many incremental fetch sessions are kept.", .min = 0, .max = 1'000'000,
          .kafka_min = 0);

  // Replication.
  SETTING(Duration, replica_lag_max, "replica.lag.time.max.ms", kLong, "30000",
          "How long a follower may lag before it leaves the ISR.", .min = 100, .max = kYearInMs,
          .kafka_min = 0);
  SETTING(size_t, replica_fetchers, "num.replica.fetchers", kInt, "1",
          "Fetchers for each leader broker, divided among the log directories; if unset, half of "
          "num.network.threads, from 1 to 8. At most 64 run for one directory.",
          .min = 1, .max = INT32_MAX, .change = KeyChange::kRuntime, .kafka_min = 0);
  SETTING(Duration, replica_fetch_wait, "replica.fetch.wait.max.ms", kInt, "500",
          "How long a follower's fetch waits for records.", .min = 1, .max = 60'000,
          .kafka_min = kAnyNumber);
  SETTING(size_t, replica_fetch_bytes, "replica.fetch.max.bytes", kInt, "1048576",
          "Maximum bytes per partition in a follower's fetch.", .min = 1024, .max = INT32_MAX,
          .kafka_min = 0);
  SETTING(size_t, replica_fetch_response_bytes, "replica.fetch.response.max.bytes", kInt,
          "10485760", "Maximum total bytes in a follower's fetch.", .min = 1024, .max = INT32_MAX,
          .kafka_min = 0);
  SETTING_KEY(kReplicaSelector, "replica.selector.class", kString, "",
              "RackAwareReplicaSelector sends consumers to a replica in their client.rack; if "
              "unset, they read from the leader.");

  // Log directories and logs.
  SETTING_KEY(kLogDirs, "log.dirs", kList, "", "Data directories, one for each disk.",
              .controllers_too = true);
  SETTING_KEY(kLogDir, "log.dir", kString, "", "An older name of log.dirs.",
              .controllers_too = true, .described = Described::kAsList);
  SETTING(std::string, cordoned_directories, "cordoned.log.dirs", kList, "",
          "Entries of log.dirs that get no new replicas; * is all of them. A value set at runtime "
          "overrides the file.",
          .change = KeyChange::kBroker, .described = Described::kWithEmptyDefault);
  SETTING(
      int64_t, free_bytes_min, "log.dirs.free.min.bytes", kLong, "-1",
      "Free space below which produce requests are rejected; -1: 256 MiB, or 5% of a small disk.",
      .min = -1, .max = INT64_MAX / 2);
  SETTING(bool, isolate_hangs, "log.dirs.isolate.hangs", kBool, "true",
          "With several log directories, make file operations on separate threads, so that the "
          "broker outlives a hung disk; false saves CPU.");
  SETTING(Duration, stray_keep, "log.dirs.stray.retention.ms", kLong, "86400000",
          "How long the files of a stray partition are kept.", .min = 0, .max = kYearInMs);
  SETTING(size_t, journal_bytes, "flush.journal.bytes", kLong, "16777216",
          "Size of each of the two journal files, which sync small appends to many partitions "
          "together; 0: sync each partition separately.",
          .min = 0, .max = int64_t{1} << 30);
  SETTING(Duration, flush_lag_max, "flush.lag.max.ms", kLong, "10000",
          "How long a flush may wait without any sync call returning. Then the disk counts as "
          "failed, and a broker without another disk exits.",
          .min = 100, .max = kYearInMs);
  SETTING(size_t, unflushed_bytes_max, "unflushed.bytes.max", kLong, "268435456",
          "Unflushed bytes above which produce requests are rejected.", .min = 1 << 20,
          .max = int64_t{1} << 40);
  SETTING(Duration, producer_expiry, "producer.id.expiration.ms", kInt, "86400000",
          "Idle time after which a producer's state expires.", .min = 1000, .max = kYearInMs,
          .change = KeyChange::kRuntime, .kafka_min = 1);
  SETTING(Duration, retention_check, "log.retention.check.interval.ms", kLong, "300000",
          "Interval between retention checks.", .min = 1, .max = kYearInMs, .kafka_min = 1);
  SETTING(
      bool, compaction, "log.cleaner.enable", kBool, "true",
      "Enables compaction on this broker; if false, __consumer_offsets is not compacted either.");
  SETTING(Duration, compaction_pause, "log.cleaner.backoff.ms", kLong, "15000",
          "Interval between checks for logs to compact.", .min = 1, .max = kYearInMs,
          .change = KeyChange::kRuntime, .kafka_min = 0);
  SETTING(size_t, compaction_keys_bytes, "log.cleaner.dedupe.buffer.size", kLong, "134217728",
          "Memory for keys, which the compaction threads divide. A MiB holds 36,000 keys.",
          .min = 1 << 20, .max = int64_t{1} << 40, .change = KeyChange::kRuntime, .kafka_min = 0);
  SETTING(int64_t, compaction_bytes_per_second, "log.cleaner.io.max.bytes.per.second", kDouble,
          "1.7976931348623157E308",
          "Rate of compaction's reads and writes, for all its threads together.", .min = 1,
          .change = KeyChange::kRuntime);
  SETTING(size_t, compaction_threads, "log.cleaner.threads", kInt, "1",
          "Threads that compact, divided among the log directories. Each directory gets 1 to 64.",
          .min = 0, .max = INT32_MAX, .change = KeyChange::kRuntime);
  SETTING(size_t, scrub_bytes_per_second, "log.scrub.bytes.per.second", kLong, "4194304",
          "Rate at which the scrubber reads segments to find damage; 0: only reads find it.",
          .min = 0, .max = int64_t{1} << 40);
  SETTING(Duration, scrub_interval, "log.scrub.interval.ms", kLong, "30000",
          "Pause between two passes of the scrubber over all replicas.", .min = 100,
          .max = kYearInMs);

  // Consumer groups and __consumer_offsets. Clients send session timeouts in 32 bits.
  SETTING(int32_t, offsets_partitions, "offsets.topic.num.partitions", kInt, "50",
          "Partition count of __consumer_offsets at creation.", .min = 1,
          .max = kMaxInternalPartitions, .kafka_min = 1);
  SETTING(int32_t, offsets_replication, "offsets.topic.replication.factor", kInt, "3",
          "Replication factor of __consumer_offsets. With fewer brokers, it grows as they join.",
          .min = 1, .max = 32767, .described = Described::kAsShort);
  SETTING(int64_t, offsets_segment_bytes, "offsets.topic.segment.bytes", kInt, "104857600",
          "Segment size of __consumer_offsets at creation.", .min = 1 << 20, .max = INT32_MAX,
          .kafka_min = 1);
  SETTING(Duration, offsets_retention, "offsets.retention.minutes", kInt, "10080",
          "How long an empty group's offsets are kept.", .min = 1, .max = INT32_MAX);
  SETTING(Duration, offsets_retention_check, "offsets.retention.check.interval.ms", kLong, "600000",
          "Interval between checks for expired offsets.", .min = 1, .max = kYearInMs,
          .kafka_min = 1);
  SETTING(Duration, offsets_commit_timeout, "offsets.commit.timeout.ms", kInt, "5000",
          "How long an offset commit waits for replication.", .min = 1, .max = kYearInMs);
  SETTING(int32_t, offset_metadata_max_bytes, "offset.metadata.max.bytes", kInt, "4096",
          "Maximum size of the metadata in an offset commit.", .min = 0, .max = INT32_MAX,
          .kafka_min = kAnyNumber);
  SETTING(Duration, group_initial_rebalance_delay, "group.initial.rebalance.delay.ms", kInt, "3000",
          "How long an empty group waits for more members before its first rebalance.", .min = 0,
          .max = kYearInMs, .kafka_min = kAnyNumber);
  SETTING(Duration, group_min_session_timeout, "group.min.session.timeout.ms", kInt, "6000",
          "Minimum session timeout of a group member.", .min = 1, .max = INT32_MAX,
          .kafka_min = kAnyNumber);
  SETTING(Duration, group_max_session_timeout, "group.max.session.timeout.ms", kInt, "1800000",
          "Maximum session timeout of a group member.", .min = 1, .max = INT32_MAX,
          .kafka_min = kAnyNumber);
  SETTING(int32_t, group_max_size, "group.max.size", kInt, "2147483647",
          "Maximum number of members in a group.", .min = 1, .max = INT32_MAX);
  SETTING(bool, skip_bad_records, "coordinator.skip.bad.records", kBool, "false",
          "Whether coordinators skip records of internal topics that they cannot read, instead of "
          "leaving that partition's groups or transactions unserved.");

  // The schema registry.
  SETTING_KEY(
      kRegistryAddress, "schema.registry.listener", kString, "",
      "HOST:PORT at which this broker serves the schema registry's REST API. Disabled if unset.");
  SETTING_KEY(kRegistryProtocol, "schema.registry.security.protocol", kString, "",
              "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, with the settings of the listener name "
              "REGISTRY. If unset: SASL_SSL if a listener authenticates clients, else SSL if one "
              "uses TLS, else PLAINTEXT.");
  SETTING(int32_t, schemas_replication, "schema.registry.topic.replication.factor", kInt, "3",
          "Replication factor of _schemas. With fewer brokers, it grows as they join.", .min = 1,
          .max = INT16_MAX);

  friend bool operator==(const BrokerSettings&, const BrokerSettings&) = default;
};

// Settings that stop one slow or greedy client from starving the others.
struct ClientLimits {
  SETTING_KEY(kHostLimits, "max.connections.per.ip.overrides", kString, "",
              "HOST:COUNT pairs that replace max.connections.per.ip for those hosts. Names are "
              "resolved once.",
              .change = KeyChange::kRuntime, .described = Described::kWithEmptyDefault);
  std::map<std::string, size_t> connections_by_host;  // host name or address -> limit
  SETTING(int64_t, request_bytes_per_ip, "queued.max.request.bytes.per.ip", kLong, "-1",
          "The share of queued.max.request.bytes that one address may hold; -1: half.", .min = -1);
  // Once they are read, "never" is zero.
  SETTING(Duration, receive_timeout, "socket.request.receive.timeout.ms", kInt, "60000",
          "Closes a connection that takes longer to send one request; 0 or -1: never.", .min = -1,
          .max = INT32_MAX);
  SETTING(
      Duration, send_timeout, "socket.response.send.timeout.ms", kInt, "120000",
      "Closes a connection that reads none of its queued responses for this long; 0 or -1: never.",
      .min = -1, .max = INT32_MAX);

  friend bool operator==(const ClientLimits&, const ClientLimits&) = default;
};

// The transaction coordinator and __transaction_state.
struct TransactionSettings {
  SETTING(int32_t, log_partitions, "transaction.state.log.num.partitions", kInt, "50",
          "Partition count of __transaction_state at creation.", .min = 1,
          .max = kMaxInternalPartitions, .kafka_min = 1);
  SETTING(int32_t, log_replication, "transaction.state.log.replication.factor", kInt, "3",
          "Replication factor of __transaction_state. With fewer brokers, it grows as they join.",
          .min = 1, .max = 32767, .described = Described::kAsShort);
  SETTING(int32_t, log_min_isr, "transaction.state.log.min.isr", kInt, "2",
          "min.insync.replicas of __transaction_state at creation, at most its replication factor.",
          .min = 1, .max = 32767, .kafka_min = 1);
  SETTING(int64_t, log_segment_bytes, "transaction.state.log.segment.bytes", kInt, "104857600",
          "Segment size of __transaction_state at creation.", .min = 1 << 20, .max = INT32_MAX,
          .kafka_min = 1);
  bool skip_bad_records = false;  // copied from BrokerSettings
  SETTING(std::chrono::milliseconds, max_timeout, "transaction.max.timeout.ms", kInt, "900000",
          "Longest transaction.timeout.ms that a producer may ask for.", .min = 1,
          .max = INT32_MAX);
  SETTING(std::chrono::milliseconds, id_expiration, "transactional.id.expiration.ms", kInt,
          "604800000", "Time without a transaction after which a transactional id is forgotten.",
          .min = 1, .max = INT32_MAX);
  SETTING(std::chrono::milliseconds, id_expiration_check,
          "transaction.remove.expired.transaction.cleanup.interval.ms", kInt, "3600000",
          "Interval between checks for expired transactional ids.", .min = 1, .max = INT32_MAX);
  SETTING(
      int32_t, max_ids, "transaction.state.max.ids.per.partition", kInt, "50000",
      "Most transactional ids in one partition of __transaction_state; more get POLICY_VIOLATION.",
      .min = 1, .max = INT32_MAX);
  SETTING(int32_t, max_partitions, "transaction.max.partitions", kInt, "50000",
          "Most partitions in one transaction; more get POLICY_VIOLATION.", .min = 1,
          .max = INT32_MAX);

  friend bool operator==(const TransactionSettings&, const TransactionSettings&) = default;
};

// The share coordinator and __share_group_state. group_settings.h has the settings of share groups.
struct ShareSettings {
  SETTING(int32_t, log_partitions, "share.coordinator.state.topic.num.partitions", kInt, "50",
          "Partitions of __share_group_state, set when it is created.", .min = 1,
          .max = kMaxInternalPartitions, .kafka_min = 1);
  SETTING(int32_t, log_replication, "share.coordinator.state.topic.replication.factor", kInt, "3",
          "Replication factor of __share_group_state. With fewer brokers, it grows as they join.",
          .min = 1, .max = INT16_MAX, .described = Described::kAsShort);
  SETTING(int32_t, log_min_isr, "share.coordinator.state.topic.min.isr", kInt, "2",
          "min.insync.replicas of __share_group_state, set when it is created.", .min = 1,
          .max = INT16_MAX, .described = Described::kAsShort);
  SETTING(int64_t, log_segment_bytes, "share.coordinator.state.topic.segment.bytes", kInt,
          "104857600", "segment.bytes of __share_group_state, set when it is created.",
          .min = 1 << 20, .max = INT32_MAX, .kafka_min = 1);
  bool skip_bad_records = false;  // copied from BrokerSettings
  SETTING(std::chrono::milliseconds, write_timeout, "share.coordinator.write.timeout.ms", kInt,
          "5000",
          "How long a share consumer's acknowledgement may wait to become durable before it fails.",
          .min = 1, .max = INT32_MAX);
  SETTING(int32_t, max_stored, "share.coordinator.max.states.per.partition", kInt, "100000",
          "Most share partitions that one partition of __share_group_state stores; more get "
          "POLICY_VIOLATION.",
          .min = 1, .max = INT32_MAX);
  SETTING(int32_t, max_led, "share.fetch.max.share.partitions", kInt, "100000",
          "Most pairs of a share group and a partition that one broker serves at a time.", .min = 1,
          .max = INT32_MAX);

  friend bool operator==(const ShareSettings&, const ShareSettings&) = default;
};

// The base of broker::TierSettings. These rows are read only if tiered storage is enabled.
struct RemoteStorageSettings {
  SETTING_KEY(kEnable, "remote.log.storage.system.enable", kBool, "false",
              "Enables tiered storage, together with remote.storage.url.");
  SETTING(std::string, url, "remote.storage.url", kString, "",
          "The object store of tiered topics, the same for all brokers: s3://BUCKET/PREFIX or "
          "file:///DIR.");
  SETTING(std::string, endpoint, "remote.storage.s3.endpoint", kString, "",
          "URL of another provider than Amazon S3, or 'environment' to follow AWS_ENDPOINT_URL and "
          "the related variables.");
  SETTING(std::string, region, "remote.storage.s3.region", kString, "",
          "The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION or us-east-1.");
  SETTING(std::string, encryption, "remote.storage.s3.encryption", kString, "",
          "Server-side encryption: AES256, aws:kms or aws:kms:dsse. Empty: the bucket's default.");
  SETTING(std::string, kms_key, "remote.storage.s3.kms.key.id", kString, "",
          "The key for aws:kms. Empty: the account's default key.");
  SETTING(std::string, truststore, "remote.storage.s3.truststore.location", kString, "",
          "A PEM file with the CAs of the endpoint. Empty: the system's.");
  SETTING(
      std::string, access_key, "remote.storage.s3.access.key.id", kPassword, "",
      "A static key. Without one, the credentials come from the same sources as in the AWS SDKs.");
  SETTING(std::string, secret_key, "remote.storage.s3.secret.access.key", kPassword, "",
          "The secret of remote.storage.s3.access.key.id.");
  SETTING_KEY(kPathStyle, "remote.storage.s3.path.style", kBool, "false",
              "Puts the bucket in the path, not in the host name. The default is true with an "
              "endpoint, and for a bucket with a dot.");
  SETTING(int, copier_threads, "remote.log.manager.copier.thread.pool.size", kInt, "4",
          "Threads that upload and delete tiered objects. Each holds up to 32 MiB.", .min = 1,
          .max = 64, .ignored_at_runtime = kFixedThreads);
  SETTING(int, reader_threads, "remote.log.reader.threads", kInt, "8",
          "Threads that read tiered objects.", .min = 1, .max = 256,
          .ignored_at_runtime = kFixedThreads);
  SETTING(int64_t, copy_bytes_per_second, "remote.log.manager.copy.max.bytes.per.second", kLong,
          "9223372036854775807",
          "Limit on this broker's uploads, as an average over whole objects.", .min = 1,
          .change = KeyChange::kRuntime);
  SETTING(size_t, cache_bytes, "remote.storage.read.cache.bytes", kLong, "67108864",
          "Memory for tiered records that are being read. One reader takes up to 24 MiB.",
          .min = 16 << 20, .max = int64_t{1} << 40);
  SETTING(bool, verifies_records, "remote.storage.verify.records", kBool, "true",
          "Reads uploaded records back before their local segments are deleted. With false, only "
          "each object's footer is read, which finds a missing object but not a damaged one.");

  friend bool operator==(const RemoteStorageSettings&, const RemoteStorageSettings&) = default;
};

}  // namespace barnabas::metadata
