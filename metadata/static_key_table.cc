#include <cstdint>

#include "metadata/key_tables.h"

namespace barnabas::metadata {

namespace {

constexpr int64_t kStaticIntMax = INT32_MAX;
constexpr int64_t kYear = int64_t{365} * 24 * 3'600'000;
constexpr std::string_view kNone = "";
constexpr std::string_view kAny = "";
constexpr std::string_view kMaxText = "2147483647";

constexpr ConfigKey key(std::string_view name, KeyType type, std::string_view default_value,
                        std::string_view documentation, int64_t min = INT64_MIN,
                        int64_t max = INT64_MAX, std::string_view allowed = kAny) {
  return {name, type, default_value, documentation,   kNone,
          min,  max,  allowed,       /*effect=*/true, KeyChange::kFile};
}

// Marks a file key that can also be changed at runtime for one broker.
constexpr ConfigKey of_one_broker(ConfigKey key) {
  key.change = KeyChange::kBroker;
  return key;
}

// Marks one that can be changed at runtime for one broker or for all.
constexpr ConfigKey at_runtime(ConfigKey key) {
  key.change = KeyChange::kRuntime;
  return key;
}

constexpr ConfigKey kStaticKeys[] = {
    of_one_broker(key("advertised.listeners", KeyType::kList, "auto",
                      "Addresses given to clients, one per listener; auto gives each client the "
                      "address that it connected to. A value set at runtime overrides the file.")),
    key("advertised.map", KeyType::kList, kNone,
        "Advertised address per client network, as in 172.16.0.0/12 -> auto, * -> "
        "k{node}.example.com:{9092+node}; {hostname} is the broker's host name. The first match "
        "wins."),
    key("allow.everyone.if.no.acl.found", KeyType::kBool, "false",
        "Allows every operation on a resource to which no ACL applies. Controllers read it too."),
    key("allow.insecure.listener", KeyType::kBool, "false",
        "Allows a listener without encryption or authentication on a non-loopback address."),
    key("audit.log.enable", KeyType::kBool, "true",
        "Records failed logins, denials and administrative changes. Controllers read it too."),
    key("audit.log.file", KeyType::kString, kNone,
        "Path of the audit log; by default logs/audit.log in log.dirs. Controllers read it too."),
    key("authorizer.class.name", KeyType::kString, kNone,
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer enforces ACLs. On a controller it "
        "protects the admin API."),
    key("auto.create.topics.enable", KeyType::kBool, "true",
        "Creates a missing topic when a client requests it."),
    key("broker.id", KeyType::kInt, "-1", "An older name of node.id.", -1, kStaticIntMax),
    key("broker.rack", KeyType::kString, kNone,
        "Rack of this broker; a partition's replicas are spread over racks."),
    key("client.memory.max.bytes", KeyType::kLong, "-1",
        "Memory that clients may make this node hold, at least 32 MiB; -1: half of its cgroup's "
        "limit or of the "
        "machine. Controllers read it too.",
        -1, int64_t{1} << 60),
    key("client.memory.per.user.max.bytes", KeyType::kLong, "-1",
        "One user's share of each part of client.memory.max.bytes, at least 8 MiB; -1: 256 MiB. "
        "Controllers read "
        "it too, and default to 64 MiB.",
        -1, int64_t{1} << 60),
    key("connection.failed.authentication.delay.ms", KeyType::kInt, "100",
        "Delay before a failed login gets its response.", 0, 60'000),
    key("connections.max.idle.ms", KeyType::kLong, "600000",
        "Idle time after which a connection is closed; -1: never.", -1, kYear),
    key("connections.max.reauth.ms", KeyType::kLong, "0",
        "Time after which a SASL client must log in again; 0: only when its token expires.", 0),
    key("controlled.shutdown.enable", KeyType::kBool, "true",
        "Moves leadership away before the broker stops."),
    key("controller.listener.names", KeyType::kList, kNone,
        "The controllers' listeners, which a broker must not open."),
    key("controller.quorum.bootstrap.servers", KeyType::kList, kNone,
        "The controllers' addresses, as host:port."),
    key("controller.quorum.voters", KeyType::kList, kNone,
        "The controllers' ids and addresses, as id@host:port."),
    key("coordinator.skip.bad.records", KeyType::kBool, "false",
        "Whether coordinators skip records of internal topics that they cannot read, instead of "
        "leaving that partition's groups or transactions unserved."),
    of_one_broker(key(
        "cordoned.log.dirs", KeyType::kList, kNone,
        "Entries of log.dirs that get no new replicas; * is all of them. A value set at runtime "
        "overrides the file.")),
    key("delegation.token.expiry.time.ms", KeyType::kLong, "86400000",
        "How long a delegation token is valid after its creation or renewal.", 1),
    key("delegation.token.max.lifetime.ms", KeyType::kLong, "604800000",
        "How long after its creation a delegation token can be renewed.", 1),
    key("delegation.token.secret.key", KeyType::kPassword, kNone,
        "Enables delegation tokens, whose passwords are derived from it. It must be the same on "
        "all brokers."),
    key("delete.topic.enable", KeyType::kBool, "true", "Whether topics can be deleted."),
    key("fetch.max.bytes", KeyType::kInt, "57671680", "Maximum size of a fetch response.", 1024,
        kStaticIntMax),
    key("flush.journal.bytes", KeyType::kLong, "16777216",
        "Size of each of the two journal files, which sync small appends to many partitions "
        "together; 0: sync each partition separately.",
        0, int64_t{1} << 30),
    key("flush.lag.max.ms", KeyType::kLong, "10000",
        "How long a flush may wait without any sync call returning. Then the disk counts as "
        "failed, and a broker without another disk exits.",
        100, kYear),
    key("group.initial.rebalance.delay.ms", KeyType::kInt, "3000",
        "How long an empty group waits for more members before its first rebalance.", 0, kYear),
    key("group.max.session.timeout.ms", KeyType::kInt, "1800000",
        "Maximum session timeout of a group member.", 1, kStaticIntMax),
    key("group.max.size", KeyType::kInt, kMaxText, "Maximum number of members in a group.", 1,
        kStaticIntMax),
    key("group.min.session.timeout.ms", KeyType::kInt, "6000",
        "Minimum session timeout of a group member.", 1, kStaticIntMax),
    key("inter.broker.listener.name", KeyType::kString, kNone,
        "Listener for replication; by default the first plaintext one, or else the first with "
        "TLS."),
    key("listener.security.protocol.map", KeyType::kList,
        "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
        "Security protocol of each listener name."),
    key("listeners", KeyType::kList, "PLAINTEXT://127.0.0.1:9092",
        "The addresses that the broker listens on, as NAME://host:port."),
    at_runtime(key("log.cleaner.backoff.ms", KeyType::kLong, "15000",
                   "Interval between checks for logs to compact.", 1, kYear)),
    at_runtime(key("log.cleaner.dedupe.buffer.size", KeyType::kLong, "134217728",
                   "Memory for keys in one compaction pass.", 1 << 20, int64_t{1} << 40)),
    key("log.cleaner.enable", KeyType::kBool, "true",
        "Enables compaction on this broker; if false, __consumer_offsets is not compacted either."),
    at_runtime(key(
        "log.cleaner.io.max.bytes.per.second", KeyType::kDouble, "1.7976931348623157E308",
        "Average rate of compaction's reads and writes. Compaction pauses between partitions, not "
        "within one.",
        1)),
    key("log.dir", KeyType::kString, kNone, "An older name of log.dirs."),
    key("log.dirs", KeyType::kList, kNone, "Data directories, one for each disk."),
    key("log.dirs.free.min.bytes", KeyType::kLong, "-1",
        "Free space below which produce requests are rejected; -1: 256 MiB, or 5% of a small disk.",
        -1, INT64_MAX / 2),
    key("log.dirs.isolate.hangs", KeyType::kBool, "true",
        "With several log directories, make file operations on separate threads, so that the "
        "broker outlives a hung disk; false saves CPU."),
    key("log.dirs.stray.retention.ms", KeyType::kLong, "86400000",
        "How long the files of a stray partition are kept.", 0, kYear),
    key("log.retention.check.interval.ms", KeyType::kLong, "300000",
        "Interval between retention checks.", 1, kYear),
    key("log.scrub.bytes.per.second", KeyType::kLong, "4194304",
        "Rate at which the scrubber reads segments to find damage; 0: only reads find it.", 0,
        int64_t{1} << 40),
    key("log.scrub.interval.ms", KeyType::kLong, "30000",
        "Pause between two passes of the scrubber over all replicas.", 100, kYear),
    at_runtime(key(
        "max.connections", KeyType::kInt, "2147483647",
        "Maximum number of connections; ulimit -Hn also applies. A separate inter-broker listener "
        "has a reserve beyond this limit.",
        1, kStaticIntMax)),
    at_runtime(key("max.connections.per.ip", KeyType::kInt, "2147483647",
                   "Maximum number of connections from one address.", 0, kStaticIntMax)),
    at_runtime(key(
        "max.connections.per.ip.overrides", KeyType::kString, "",
        "HOST:COUNT pairs that replace max.connections.per.ip for those hosts. Names are resolved "
        "once.")),
    key("max.incremental.fetch.session.cache.slots", KeyType::kInt, "1000",
        "How many incremental fetch sessions are kept.", 0, 1'000'000),
    key("max.unauthenticated.connections", KeyType::kInt, "1024",
        "Connections that may wait for a SASL login; beyond it the oldest is closed. A quarter as "
        "many TLS handshakes run at once.",
        4, kStaticIntMax),
    key("metrics.address", KeyType::kString, kNone,
        "HOST:PORT of the HTTP endpoint for metrics and health; port 0 picks a free port. Disabled "
        "if unset."),
    key("metrics.security.protocol", KeyType::kString, "PLAINTEXT",
        "SSL serves metrics and health over HTTPS, with the settings of the listener name METRICS. "
        "Controllers read it too.",
        INT64_MIN, INT64_MAX, "PLAINTEXT,SSL"),
    key("node.id", KeyType::kInt, "-1",
        "Id of this broker, unique in the cluster. Required, and not negative.", -1, kStaticIntMax),
    key("num.network.threads", KeyType::kInt, "1",
        "Number of network threads; if unset, half the usable cores (CPU affinity and cgroup "
        "quota), at most 8.",
        1, 64),
    key("offset.metadata.max.bytes", KeyType::kInt, "4096",
        "Maximum size of the metadata in an offset commit.", 0, kStaticIntMax),
    key("offsets.commit.timeout.ms", KeyType::kInt, "5000",
        "How long an offset commit waits for replication.", 1, kStaticIntMax),
    key("offsets.retention.check.interval.ms", KeyType::kLong, "600000",
        "Interval between checks for expired offsets.", 1, kYear),
    key("offsets.retention.minutes", KeyType::kInt, "10080",
        "How long an empty group's offsets are kept.", 1, kStaticIntMax),
    key("offsets.topic.num.partitions", KeyType::kInt, "50",
        "Partition count of __consumer_offsets at creation.", 1, 10'000),
    key("offsets.topic.replication.factor", KeyType::kInt, "3",
        "Replication factor of __consumer_offsets at creation, at most the number of brokers.", 1,
        32767),
    key("offsets.topic.segment.bytes", KeyType::kInt, "104857600",
        "Segment size of __consumer_offsets at creation.", 1 << 20, kStaticIntMax),
    key("process.roles", KeyType::kList, kNone, "In a broker's file: broker, or unset.", INT64_MIN,
        INT64_MAX, "broker,controller"),
    at_runtime(key("producer.id.expiration.ms", KeyType::kInt, "86400000",
                   "Idle time after which a producer's state expires.", 1000, kYear)),
    key("queued.max.request.bytes", KeyType::kLong, "1073741824",
        "Memory for partly received large requests, over all connections; further requests wait. "
        "-1: no limit. If unset, it is at most an eighth of client.memory.max.bytes.",
        -1),
    key("queued.max.request.bytes.per.ip", KeyType::kLong, "-1",
        "The share of queued.max.request.bytes that one address may hold; -1: half.", -1),
    key("quota.window.num", KeyType::kInt, "11",
        "A client can save up its quota for this many windows, less one.", 2, 1000),
    key("quota.window.size.seconds", KeyType::kInt, "1", "Length of one quota window.", 1, 3600),
    key("remote.log.manager.copier.thread.pool.size", KeyType::kInt, "4",
        "Threads that upload and delete tiered objects. Each holds up to 32 MiB.", 1, 64),
    at_runtime(key("remote.log.manager.copy.max.bytes.per.second", KeyType::kLong,
                   "9223372036854775807",
                   "Limit on this broker's uploads, as an average over whole objects.", 1)),
    key("remote.log.reader.threads", KeyType::kInt, "8", "Threads that read tiered objects.", 1,
        256),
    key("remote.log.storage.system.enable", KeyType::kBool, "false",
        "Enables tiered storage, together with remote.storage.url."),
    key("remote.storage.read.cache.bytes", KeyType::kLong, "67108864",
        "Memory for tiered records that are being read. One reader takes up to 24 MiB.", 16 << 20,
        int64_t{1} << 40),
    key("remote.storage.s3.access.key.id", KeyType::kPassword, kNone,
        "A static key. Without one, the credentials come from the same sources as in the AWS "
        "SDKs."),
    key("remote.storage.s3.encryption", KeyType::kString, kNone,
        "Server-side encryption: AES256, aws:kms or aws:kms:dsse. Empty: the bucket's default."),
    key("remote.storage.s3.endpoint", KeyType::kString, kNone,
        "URL of another provider than Amazon S3."),
    key("remote.storage.s3.kms.key.id", KeyType::kString, kNone,
        "The key for aws:kms. Empty: the account's default key."),
    key("remote.storage.s3.path.style", KeyType::kBool, "false",
        "Puts the bucket in the path, not in the host name. The default is true with an endpoint, "
        "and for a bucket with a dot."),
    key("remote.storage.s3.region", KeyType::kString, kNone,
        "The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION or us-east-1."),
    key("remote.storage.s3.secret.access.key", KeyType::kPassword, kNone,
        "The secret of remote.storage.s3.access.key.id."),
    key("remote.storage.s3.truststore.location", KeyType::kString, kNone,
        "A PEM file with the CAs of the endpoint. Empty: the system's."),
    key("remote.storage.url", KeyType::kString, kNone,
        "The object store of tiered topics, the same for all brokers: s3://BUCKET/PREFIX or "
        "file:///DIR."),
    key("replica.fetch.max.bytes", KeyType::kInt, "1048576",
        "Maximum bytes per partition in a follower's fetch.", 1024, kStaticIntMax),
    key("replica.fetch.response.max.bytes", KeyType::kInt, "10485760",
        "Maximum total bytes in a follower's fetch.", 1024, kStaticIntMax),
    key("replica.fetch.wait.max.ms", KeyType::kInt, "500",
        "How long a follower's fetch waits for records.", 1, 60'000),
    key("replica.lag.time.max.ms", KeyType::kLong, "30000",
        "How long a follower may lag before it leaves the ISR.", 100, kYear),
    key("replica.selector.class", KeyType::kString, kNone,
        "RackAwareReplicaSelector sends consumers to a replica in their client.rack; if unset, "
        "they read from the leader."),
    key("sasl.enabled.mechanisms", KeyType::kList, "SCRAM-SHA-256,SCRAM-SHA-512",
        "Mechanisms of SASL listeners: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and "
        "GSSAPI."),
    key("sasl.jaas.config", KeyType::kPassword, kNone,
        "A PlainLoginModule line with user_NAME=PASSWORD options. Without such users, PLAIN checks "
        "the stored SCRAM credentials. For GSSAPI, a Krb5LoginModule line with keyTab and "
        "principal."),
    key("sasl.kerberos.principal.to.local.rules", KeyType::kList, "DEFAULT",
        "Rules that map a Kerberos principal to a user name, as in "
        "RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*//,DEFAULT."),
    key("sasl.kerberos.service.name", KeyType::kString, kNone,
        "If set, the broker's Kerberos principal must begin with it."),
    key("sasl.mechanism.controller.protocol", KeyType::kString, kNone,
        "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512: how nodes without node certificates log in at "
        "controllers, with the username and password of the controller listener's "
        "sasl.jaas.config."),
    key("sasl.mechanism.inter.broker.protocol", KeyType::kString, kNone,
        "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512: how brokers without node certificates log in to "
        "each other, with the username and password of the listener's sasl.jaas.config."),
    key("sasl.oauthbearer.clock.skew.seconds", KeyType::kInt, "30",
        "Tolerance for a token's exp and nbf claims.", 0, 86'400),
    key("sasl.oauthbearer.expected.audience", KeyType::kList, kNone,
        "A token's aud claim must name one of these. If empty, a token must have no audience."),
    key("sasl.oauthbearer.expected.issuer", KeyType::kString, kNone,
        "If set, a token's iss claim must equal it."),
    key("sasl.oauthbearer.jwks.endpoint.ca.location", KeyType::kString, kNone,
        "PEM file with the CAs of the JWKS server, instead of the system's."),
    key("sasl.oauthbearer.jwks.endpoint.refresh.ms", KeyType::kLong, "3600000",
        "How often the JWKS is read again. A token with an unknown key also causes a read.", 1000,
        kYear),
    key("sasl.oauthbearer.jwks.endpoint.url", KeyType::kString, kNone,
        "The https: or file: URL of the keys that sign OAUTHBEARER tokens."),
    key("sasl.oauthbearer.sub.claim.name", KeyType::kString, "sub",
        "The claim of a token that holds the user name."),
    key("sasl.server.login.timeout.ms", KeyType::kInt, "10000",
        "A connection to a SASL listener is closed if it has not logged in by then.", 100, 600'000),
    key("sasl.server.max.receive.size", KeyType::kInt, "20480", "Largest request before a login.",
        1024, kStaticIntMax),
    key("schema.registry.listener", KeyType::kString, kNone,
        "HOST:PORT at which this broker serves the schema registry's REST API. Disabled if unset."),
    key("schema.registry.security.protocol", KeyType::kString, kNone,
        "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, with the settings of the listener name "
        "REGISTRY. If unset: SASL_SSL if a listener authenticates clients, else SSL if one uses "
        "TLS, else PLAINTEXT."),
    key("schema.registry.topic.replication.factor", KeyType::kInt, "3",
        "Replicas of _schemas when it is created, at most one for each broker.", 1, INT16_MAX),
    key("security.inter.broker.protocol", KeyType::kString, "PLAINTEXT",
        "Picks the listener for replication by its protocol.", INT64_MIN, INT64_MAX,
        "PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL"),
    key("security.strict", KeyType::kBool, "false",
        "Refuses broker requests on a leftover plaintext listener, sessions without ClusterAction, "
        "and writes to internal topics by others than super.users. Controllers read it too."),
    key("share.coordinator.max.states.per.partition", KeyType::kInt, "100000",
        "Most share partitions that one partition of __share_group_state stores; more get "
        "POLICY_VIOLATION.",
        1, kStaticIntMax),
    key("share.coordinator.state.topic.min.isr", KeyType::kInt, "2",
        "min.insync.replicas of __share_group_state, set when it is created.", 1, INT16_MAX),
    key("share.coordinator.state.topic.num.partitions", KeyType::kInt, "50",
        "Partitions of __share_group_state, set when it is created.", 1, 10'000),
    key("share.coordinator.state.topic.replication.factor", KeyType::kInt, "3",
        "Replicas of __share_group_state, set when it is created; at most one per broker.", 1,
        INT16_MAX),
    key("share.coordinator.state.topic.segment.bytes", KeyType::kInt, "104857600",
        "segment.bytes of __share_group_state, set when it is created.", 1 << 20, kStaticIntMax),
    key("share.coordinator.write.timeout.ms", KeyType::kInt, "5000",
        "How long a share consumer's acknowledgement may wait to become durable before it fails.",
        1, kStaticIntMax),
    key("share.fetch.max.share.partitions", KeyType::kInt, "100000",
        "Most pairs of a share group and a partition that one broker serves at a time.", 1,
        kStaticIntMax),
    key("socket.receive.buffer.bytes", KeyType::kInt, "-1",
        "SO_RCVBUF of accepted connections; -1: the kernel adapts it.", -1, kStaticIntMax),
    key("socket.request.max.bytes", KeyType::kInt, "104857600",
        "Maximum request size; a larger request closes its connection.", 1024, kStaticIntMax),
    key("socket.request.receive.timeout.ms", KeyType::kInt, "60000",
        "Closes a connection that takes longer to send one request; 0 or -1: never.", -1,
        kStaticIntMax),
    key("socket.response.send.timeout.ms", KeyType::kInt, "120000",
        "Closes a connection that reads none of its queued responses for this long; 0 or -1: "
        "never.",
        -1, kStaticIntMax),
    key("socket.send.buffer.bytes", KeyType::kInt, "-1",
        "SO_SNDBUF of accepted connections; -1: the kernel adapts it.", -1, kStaticIntMax),
    key("ssl.cipher.suites", KeyType::kList, kNone,
        "Allowed cipher suites, by IANA name; by default all AEAD suites with forward secrecy."),
    key("ssl.client.auth", KeyType::kString, "none",
        "Whether clients must present a certificate. A controller's SSL listener defaults to "
        "required. A SASL_SSL listener reads it only with the prefix listener.name.NAME.",
        INT64_MIN, INT64_MAX, "none,requested,required"),
    key("ssl.crl.location", KeyType::kString, kNone,
        "File with certificate revocation lists, in PEM or DER. It is reloaded as the stores are."),
    key("ssl.enabled.protocols", KeyType::kList, "TLSv1.2,TLSv1.3", "Allowed TLS versions."),
    key("ssl.key.password", KeyType::kPassword, kNone, "Password of an encrypted PEM key."),
    key("ssl.keystore.certificate.chain", KeyType::kPassword, kNone,
        "The certificate chain as PEM text, instead of ssl.keystore.location."),
    key("ssl.keystore.key", KeyType::kPassword, kNone, "The private key as PEM text."),
    key("ssl.keystore.key.location", KeyType::kString, kNone,
        "PEM file with the private key, if ssl.keystore.location has only certificates."),
    key("ssl.keystore.location", KeyType::kString, kNone,
        "PEM, PKCS#12 or JKS file with this node's key and certificate chain. Every ssl.* key can "
        "be "
        "set for one listener as listener.name.NAME.KEY, and controllers read them too."),
    key("ssl.keystore.password", KeyType::kPassword, kNone,
        "Password of a PKCS#12 or JKS key store."),
    key("ssl.keystore.type", KeyType::kString, kNone,
        "PEM, PKCS12 or JKS; the format is detected from the file."),
    key("ssl.node.mapping.rules", KeyType::kString, kNone,
        "Rules that map a certificate's subject to broker-ID or controller-ID, for certificates "
        "without a node URI."),
    key("ssl.principal.mapping.rules", KeyType::kString, "DEFAULT",
        "Rules that map a client certificate's subject to a user name, as in "
        "RULE:^CN=([^,]+).*$/$1/L,DEFAULT."),
    key("ssl.reload.interval.ms", KeyType::kInt, "5000",
        "How often key stores and trust stores are checked for changes; 0: never.", 0,
        kStaticIntMax),
    key("ssl.truststore.certificates", KeyType::kPassword, kNone,
        "The trusted CAs as PEM text, instead of ssl.truststore.location."),
    key("ssl.truststore.location", KeyType::kString, kNone,
        "PEM, PKCS#12 or JKS file with the CAs that may sign the certificates of clients and "
        "nodes."),
    key("ssl.truststore.password", KeyType::kPassword, kNone,
        "Password of a PKCS#12 or JKS trust store."),
    key("ssl.truststore.type", KeyType::kString, kNone,
        "PEM, PKCS12 or JKS; the format is detected from the file."),
    key("super.users", KeyType::kString, kNone,
        "Principals that need no ACLs, separated by semicolons. Controllers read it too."),
    key("telemetry.max.bytes", KeyType::kInt, "1048576",
        "Largest push of client metrics, before and after decompression.", 1, kStaticIntMax),
    key("transaction.max.partitions", KeyType::kInt, "50000",
        "Most partitions in one transaction; more get POLICY_VIOLATION.", 1, kStaticIntMax),
    key("transaction.max.timeout.ms", KeyType::kInt, "900000",
        "Longest transaction.timeout.ms that a producer may ask for.", 1, kStaticIntMax),
    key("transaction.remove.expired.transaction.cleanup.interval.ms", KeyType::kInt, "3600000",
        "Interval between checks for expired transactional ids.", 1, kStaticIntMax),
    key("transaction.state.log.min.isr", KeyType::kInt, "2",
        "min.insync.replicas of __transaction_state at creation, at most its replication factor.",
        1, 32767),
    key("transaction.state.log.num.partitions", KeyType::kInt, "50",
        "Partition count of __transaction_state at creation.", 1, 10000),
    key("transaction.state.log.replication.factor", KeyType::kInt, "3",
        "Replication factor of __transaction_state at creation, at most the number of brokers.", 1,
        32767),
    key("transaction.state.log.segment.bytes", KeyType::kInt, "104857600",
        "Segment size of __transaction_state at creation.", 1 << 20, kStaticIntMax),
    key("transaction.state.max.ids.per.partition", KeyType::kInt, "50000",
        "Most transactional ids in one partition of __transaction_state; more get "
        "POLICY_VIOLATION.",
        1, kStaticIntMax),
    key("transactional.id.expiration.ms", KeyType::kInt, "604800000",
        "Time without a transaction after which a transactional id is forgotten.", 1,
        kStaticIntMax),
    key("unflushed.bytes.max", KeyType::kLong, "268435456",
        "Unflushed bytes above which produce requests are rejected.", 1 << 20, int64_t{1} << 40),
};

constexpr int64_t kHour = 3'600'000;

constexpr ConfigKey kControllerKeys[] = {
    key("auto.leader.rebalance.enable", KeyType::kBool, "true",
        "Moves leadership back to the preferred replica once it is in sync."),
    key("broker.session.timeout.ms", KeyType::kLong, "2000",
        "Time without a heartbeat after which a broker is fenced. A process that exits is detected "
        "at once.",
        1000, kHour),
    key("controller.listener.mixed.protocols", KeyType::kBool, "false",
        "Accepts both TLS and plaintext on the controller's port, while rolling restarts secure a "
        "cluster."),
    key("controller.quorum.election.timeout.max.ms", KeyType::kLong, "1400",
        "Maximum election timeout; if unset, 1.75 times the minimum.", 1, kHour),
    key("controller.quorum.election.timeout.ms", KeyType::kLong, "800",
        "Minimum time without contact with the leader before a controller starts an election.", 1,
        kHour),
    key("controller.quorum.heartbeat.interval.ms", KeyType::kLong, "200",
        "Interval between the active controller's Raft heartbeats.", 1, kHour),
    key("leader.rebalance.delay.ms", KeyType::kLong, "1000",
        "How long the preferred replica must be in sync before leadership moves back.", 1, kHour),
    key("metadata.log.dir", KeyType::kString, kNone, "Metadata directory; by default log.dirs."),
    key("metadata.log.max.record.bytes.between.snapshots", KeyType::kLong, "20971520",
        "Bytes of metadata log between snapshots.", 1 << 16, int64_t{1} << 40),
};

}  // namespace

absl::Span<const ConfigKey> static_broker_keys() { return kStaticKeys; }
absl::Span<const ConfigKey> controller_keys() { return kControllerKeys; }

}  // namespace barnabas::metadata
