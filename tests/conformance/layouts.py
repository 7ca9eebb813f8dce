"""The clusters of the conformance run. Each follows what its clients' own test setups start."""

from model import Layout

_ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
         "allow.everyone.if.no.acl.found": "true"}
_RACKS = {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"}
_SHORT_LOCKS = {"group.share.min.record.lock.duration.ms": 1000}

DEFAULT = Layout("default", 3, {"num.partitions": 4, "group.min.session.timeout.ms": 1000,
                                **_ACLS, **_RACKS, **_SHORT_LOCKS})
JAVA = Layout("java", 3, {"default.replication.factor": 3, "group.initial.rebalance.delay.ms": 0,
                          "group.consumer.min.heartbeat.interval.ms": 500, "group.consumer.heartbeat.interval.ms": 500,
                          "group.share.min.heartbeat.interval.ms": 500, "group.share.heartbeat.interval.ms": 500,
                          "log.cleaner.backoff.ms": 500, **_ACLS, **_RACKS, **_SHORT_LOCKS})
SINGLE = Layout("single", 1, {"message.max.bytes": 100_000_000, **_ACLS}, host="localhost")
# kafka-python's tests expect one poll to return the records of all partitions, which holds only with one broker.
PYTHON = Layout("python", 1, DEFAULT.settings)
PROXIED = Layout("proxied", 5, {"default.replication.factor": 2, "auto.create.topics.enable": "false",
                                "group.initial.rebalance.delay.ms": 0, **_RACKS}, proxied=True)

# The logins of every SASL listener. kafka-go's tests expect these.
PLAIN_USER = ("adminplain", "admin-secret")
SCRAM_256_USER = ("adminscram256", "admin-secret-256")
SCRAM_512_USER = ("adminscram512", "admin-secret-512")
