#include <cstdint>

#include "metadata/key_tables.h"

namespace barnabas::metadata {

namespace {

constexpr int64_t kStaticIntMax = INT32_MAX;
constexpr std::string_view kNone = "";
constexpr std::string_view kAny = "";
constexpr std::string_view kMaxText = "2147483647";

constexpr ConfigKey key(std::string_view name, KeyType type, std::string_view default_value,
                        std::string_view documentation, int64_t min = INT64_MIN,
                        int64_t max = INT64_MAX, std::string_view allowed = kAny) {
  return {name, type, default_value, documentation,   kNone,
          min,  max,  allowed,       /*effect=*/true, KeyChange::kFile};
}

// Read from the file, and also changed for one broker while it runs.
constexpr ConfigKey of_one_broker(ConfigKey key) {
  key.change = KeyChange::kBroker;
  return key;
}

constexpr ConfigKey kStaticKeys[] = {
    of_one_broker(
        key("advertised.listeners", KeyType::kList, "auto",
            "The addresses that clients are told to connect to, one for each listener; auto gives "
            "each client the address by which it has reached the broker. What is set while the "
            "broker runs goes before its file.")),
    key("advertised.map", KeyType::kList, kNone,
        "What clients of some networks are told instead, as in 172.16.0.0/12 -> auto, * -> "
        "k{node}.example.com:{9092+node}; {hostname} is what the broker's machine calls itself, "
        "and "
        "the first network that fits counts."),
    key("allow.insecure.listener", KeyType::kBool, "false",
        "Whether a listener without encryption or password may be opened to other machines."),
    key("auto.create.topics.enable", KeyType::kBool, "true",
        "Whether a topic that a client asks for, and that does not exist, is created."),
    key("broker.id", KeyType::kInt, "-1", "An older name of node.id.", -1, kStaticIntMax),
    key("broker.rack", KeyType::kString, kNone,
        "Where this broker stands; replicas of a partition are spread over the racks."),
    key("connections.max.idle.ms", KeyType::kLong, "600000",
        "After how long without a request a connection is closed, in milliseconds; -1: never.", -1),
    key("controlled.shutdown.enable", KeyType::kBool, "true",
        "Whether a broker that is stopped hands its leaderships over first."),
    key("controller.listener.names", KeyType::kList, kNone,
        "The controllers' listeners, which a broker must not open."),
    key("controller.quorum.bootstrap.servers", KeyType::kList, kNone,
        "The controllers' addresses, as host:port."),
    key("controller.quorum.voters", KeyType::kList, kNone,
        "The controllers' ids and addresses, as id@host:port."),
    key("delete.topic.enable", KeyType::kBool, "true", "Whether topics can be deleted."),
    key("fetch.max.bytes", KeyType::kInt, "57671680",
        "The most bytes that one answer to a fetch holds.", 1024, kStaticIntMax),
    key("flush.journal.bytes", KeyType::kLong, "16777216",
        "How large each of the two journal files is that make small records of many partitions "
        "durable together; 0: each partition is synced by itself.",
        0, int64_t{1} << 30),
    key("flush.lag.max.ms", KeyType::kLong, "10000",
        "How long a flush to disk may take before the disk counts as failed, in milliseconds.",
        100),
    key("group.initial.rebalance.delay.ms", KeyType::kInt, "3000",
        "How long an empty consumer group waits for more members before its first rebalance, in "
        "milliseconds.",
        0, kStaticIntMax),
    key("group.max.session.timeout.ms", KeyType::kInt, "1800000",
        "The longest session timeout that a member of a group may ask for, in milliseconds.", 0,
        kStaticIntMax),
    key("group.max.size", KeyType::kInt, kMaxText, "The most members that a consumer group has.", 1,
        kStaticIntMax),
    key("group.min.session.timeout.ms", KeyType::kInt, "6000",
        "The shortest session timeout that a member of a group may ask for, in milliseconds.", 0,
        kStaticIntMax),
    key("inter.broker.listener.name", KeyType::kString, kNone,
        "The listener through which brokers copy from each other; the first one where nothing is "
        "said."),
    key("listener.security.protocol.map", KeyType::kList,
        "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
        "Which protocol a listener of each name speaks."),
    key("listeners", KeyType::kList, "PLAINTEXT://127.0.0.1:9092",
        "The addresses that the broker listens on, as NAME://host:port."),
    key("log.cleaner.backoff.ms", KeyType::kLong, "15000",
        "How long to wait after one look for what can be compacted before the next, in "
        "milliseconds.",
        1),
    key("log.cleaner.dedupe.buffer.size", KeyType::kLong, "134217728",
        "How many bytes the keys may take that one compaction of a partition looks at.", 1 << 20),
    key("log.cleaner.enable", KeyType::kBool, "true",
        "Whether this broker compacts its replicas of compacted topics; false: all their records "
        "stay, also those of __consumer_offsets."),
    key("log.dir", KeyType::kString, kNone, "An older name of log.dirs."),
    key("log.dirs", KeyType::kList, kNone, "The directory in which the broker keeps its records."),
    key("log.dirs.free.min.bytes", KeyType::kLong, "-1",
        "Below how many free bytes records are refused, before the file system is full; -1: "
        "256 MiB, or a twentieth of a small disk.",
        -1),
    key("log.dirs.stray.retention.ms", KeyType::kLong, "86400000",
        "How long the files of a partition that the cluster does not know are kept aside before "
        "they are removed, in milliseconds.",
        0),
    key("log.retention.check.interval.ms", KeyType::kLong, "300000",
        "How often partitions are looked through for records that are no longer kept, in "
        "milliseconds.",
        1),
    key("max.connections", KeyType::kInt, "2147483647",
        "The most connections that the broker holds. The limit of open files (ulimit -Hn) holds, "
        "too. The inter-broker listener, if it is one of several, has a reserve beyond it.",
        1, kStaticIntMax),
    key("max.connections.per.ip", KeyType::kInt, "2147483647",
        "The most connections that the broker holds from one address.", 1, kStaticIntMax),
    key("max.incremental.fetch.session.cache.slots", KeyType::kInt, "1000",
        "How many incremental fetch sessions are kept.", 0, kStaticIntMax),
    key("metrics.address", KeyType::kString, kNone,
        "HOST:PORT at which metrics and health are served over HTTP; port 0: a free one. Nowhere "
        "if it is not set."),
    key("node.id", KeyType::kInt, "-1", "The number of this broker, one of its own in the cluster.",
        -1, kStaticIntMax),
    key("num.network.threads", KeyType::kInt, "1",
        "How many threads serve connections; where nothing is said, half as many as cores, at most "
        "8.",
        1, 64),
    key("offset.metadata.max.bytes", KeyType::kInt, "4096",
        "The most bytes of metadata that a consumer stores with a committed offset.", 0,
        kStaticIntMax),
    key("offsets.commit.timeout.ms", KeyType::kInt, "5000",
        "How long a commit of offsets waits for the replicas, in milliseconds.", 1, kStaticIntMax),
    key("offsets.retention.check.interval.ms", KeyType::kLong, "600000",
        "How often committed offsets are looked through for expired ones, in milliseconds.", 1),
    key("offsets.retention.minutes", KeyType::kInt, "10080",
        "How long the committed offsets of a group without members are kept, in minutes.", 1,
        kStaticIntMax),
    key("offsets.topic.num.partitions", KeyType::kInt, "50",
        "How many partitions __consumer_offsets gets when it is created.", 1, kStaticIntMax),
    key("offsets.topic.replication.factor", KeyType::kInt, "3",
        "How many replicas __consumer_offsets gets when it is created.", 1, 32767),
    key("offsets.topic.segment.bytes", KeyType::kInt, "104857600",
        "The segment.bytes that __consumer_offsets gets when it is created.", 1, kStaticIntMax),
    key("process.roles", KeyType::kList, kNone, "Of a broker's file: broker, or nothing.",
        INT64_MIN, INT64_MAX, "broker,controller"),
    key("producer.id.expiration.ms", KeyType::kInt, "86400000",
        "After how long without a batch a producer's state is forgotten, in milliseconds.", 1000,
        kStaticIntMax),
    key("queued.max.request.bytes", KeyType::kLong, "1073741824",
        "The most bytes of large requests that are on their way in, over all connections; further "
        "ones wait. -1: no limit.",
        -1),
    key("replica.fetch.max.bytes", KeyType::kInt, "1048576",
        "The most bytes of one partition that a follower asks for at once.", 1024, kStaticIntMax),
    key("replica.fetch.response.max.bytes", KeyType::kInt, "10485760",
        "The most bytes that a follower asks for at once.", 1024, kStaticIntMax),
    key("replica.fetch.wait.max.ms", KeyType::kInt, "500",
        "How long a follower's fetch waits for records, in milliseconds.", 1, 60'000),
    key("replica.lag.time.max.ms", KeyType::kLong, "30000",
        "After how long behind its leader a follower is no longer in sync, in milliseconds.", 100),
    key("replica.selector.class", KeyType::kString, kNone,
        "Which replica consumers are sent to: RackAwareReplicaSelector names one in their own "
        "rack (client.rack); where nothing is said, all read from the leader."),
    key("security.inter.broker.protocol", KeyType::kString, "PLAINTEXT",
        "The protocol that brokers speak with each other.", INT64_MIN, INT64_MAX, "PLAINTEXT"),
    key("socket.request.max.bytes", KeyType::kInt, "104857600",
        "The most bytes of one request; a longer one closes its connection.", 1024, kStaticIntMax),
    key("unflushed.bytes.max", KeyType::kLong, "268435456",
        "How many bytes may be appended and not yet on disk before records are refused.", 1 << 20,
        int64_t{1} << 40),
};

constexpr int64_t kHour = 3'600'000;

constexpr ConfigKey kControllerKeys[] = {
    key("auto.leader.rebalance.enable", KeyType::kBool, "true",
        "Whether the preferred replica of a partition, the first one, leads again once it is in "
        "sync."),
    key("broker.session.timeout.ms", KeyType::kLong, "2000",
        "After how long without a heartbeat a broker counts as gone, in milliseconds. One whose "
        "process has ended is noticed at once.",
        1000, kHour),
    key("controller.quorum.election.timeout.max.ms", KeyType::kLong, "1400",
        "The most that a controller waits before it stands for election, in milliseconds; where "
        "nothing is said, 1.75 times the least.",
        1, kHour),
    key("controller.quorum.election.timeout.ms", KeyType::kLong, "800",
        "The least that a controller waits without hearing from the active one before it stands "
        "for election, in milliseconds.",
        1, kHour),
    key("controller.quorum.heartbeat.interval.ms", KeyType::kLong, "200",
        "How often the active controller speaks to the others when there is nothing to say, in "
        "milliseconds.",
        1, kHour),
    key("leader.rebalance.delay.ms", KeyType::kLong, "1000",
        "How long the preferred replica must have been in sync before it leads again, in "
        "milliseconds.",
        1, kHour),
    key("metadata.log.dir", KeyType::kString, kNone,
        "The directory of the cluster's metadata; where nothing is said, log.dirs."),
    key("metadata.log.max.record.bytes.between.snapshots", KeyType::kLong, "20971520",
        "After how many bytes of its log a controller makes a snapshot.", 1 << 16,
        int64_t{1} << 40),
};

}  // namespace

absl::Span<const ConfigKey> static_key_table() { return kStaticKeys; }
absl::Span<const ConfigKey> controller_key_table() { return kControllerKeys; }

}  // namespace barnabas::metadata
