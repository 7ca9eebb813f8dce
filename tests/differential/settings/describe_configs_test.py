"""DescribeConfigs gives the same results on Apache Kafka and Barnabas, apart from docs/reference/differences.md."""

import json

import harness
import wire
from nodes import BROKER, GROUP, TOPIC, NodeTest

NODE, CLUSTER, EVENTS, READERS = RESOURCES = (BROKER, "1"), (BROKER, ""), (TOPIC, "events"), (GROUP, "readers")
FILE, DEFAULT = 4, 5
RATES = ("leader.replication.throttled.rate", "follower.replication.throttled.rate",
         "replica.alter.log.dirs.io.max.bytes.per.second")
CHANGES = [*((NODE, rate, "5000") for rate in RATES), (CLUSTER, RATES[0], "7000"),
           (CLUSTER, "log.retention.ms", "7000000"), (NODE, "log.roll.ms", "8000000"),
           (CLUSTER, "log.flush.interval.ms", "900"), (CLUSTER, "log.cleaner.min.cleanable.ratio", ".30"),
           (NODE, "message.max.bytes", "2000000"), (CLUSTER, "group.consumer.assignment.interval.ms", "500"),
           (EVENTS, "retention.ms", "+05000"), (EVENTS, "min.cleanable.dirty.ratio", "1"),
           (EVENTS, "cleanup.policy", "compact, delete"), (EVENTS, "preallocate", "TRUE"),
           (EVENTS, "leader.replication.throttled.replicas", "0:1"),
           (READERS, "consumer.session.timeout.ms", "50000"), (READERS, "share.auto.offset.reset", "earliest")]
OWN_DEFAULTS = {
    "broker.session.timeout.ms", "controller.quorum.election.timeout.ms",
    "inter.broker.listener.name", "listener.security.protocol.map", "listeners", "log.dir", "num.network.threads",
    "num.io.threads", "num.replica.fetchers",
    "queued.max.request.bytes", "remote.log.manager.copier.thread.pool.size", "remote.log.reader.threads",
    "sasl.enabled.mechanisms", "sasl.mechanism.controller.protocol",
    "sasl.mechanism.inter.broker.protocol", "sasl.server.max.receive.size", "socket.receive.buffer.bytes",
    "socket.send.buffer.bytes", "ssl.keystore.type", "ssl.truststore.type"}


def comparable(step, resource, key, config, lines):
    """Removes the deliberate differences."""
    if config is None:
        return None
    synonyms = config["synonyms"]
    converted = {"log.retention.ms", "log.roll.ms"} - set(lines)
    synonyms = synonyms[:1] + [one for one in synonyms[1:] if not (one[2] == FILE and one[0] in converted)]
    config = {**config, "synonyms": [one for one in synonyms if not (one[2] == DEFAULT and key in OWN_DEFAULTS)]}
    if key in OWN_DEFAULTS and config["source"] == DEFAULT:
        del config["value"]
    # While a dynamic value shadows these lines, Kafka reports their default with the file as its source.
    if step == "set" and key in ("log.retention.hours", "log.retention.minutes", "log.roll.hours") and key in lines:
        del config["value"]
    if resource == NODE:
        del config["read_only"]
    return config


class DescribeConfigs(NodeTest):
    def observe(self, lines, kafka):
        server = self.start(lines, kafka)
        with wire.Connection(self.port) as connection:
            connection.create_topic("events")
        harness.wait_until("the topic is known", lambda: self.describe(EVENTS))
        states = {}
        for step, changes in (("new", []), ("set", CHANGES), ("deleted", [(*one[:2], None) for one in CHANGES])):
            for change in changes:
                self.alter(*change)
            # Changes apply in order, so the earlier ones are complete once this one shows. Kafka starts with this key.
            self.alter(CLUSTER, "min.insync.replicas", str(2 + len(states)))
            self.alter((GROUP, step), "share.auto.offset.reset", "earliest")
            states.update({(step, resource): self.describe(resource) for resource in RESOURCES})
        server.kill()
        return states

    def compare(self, lines):
        theirs, ours = self.observe(lines, kafka=True), self.observe(lines, kafka=False)
        listed = json.loads(self.barnabas("config", "list", "--format", "json"))["keys"]
        own_keys = {one["key"] for one in listed}.difference(*theirs.values())
        self.assertGreater(len(theirs["new", NODE]), 300)
        differences = []
        for place in theirs:
            for key in sorted({*theirs[place], *ours[place]} - own_keys):
                want, got = (comparable(*place, key, one[place].get(key), lines) for one in (theirs, ours))
                if want != got:
                    differences.append(f"{place} {key}\n  Kafka    {want}\n  Barnabas {got}")
        self.assertEqual(len(differences), 0, "\n".join(differences))

    def test_a_minimal_file(self):
        self.compare({})

    def test_a_file_with_every_kind_of_line(self):
        self.compare({
            "advertised.listeners": f"PLAINTEXT://localhost:{self.port}", "broker.rack": "a", "num.io.threads": 4,
            "log.retention.hours": 2, "log.retention.minutes": 30, "log.roll.hours": 3, "log.roll.ms": 5000000,
            "log.roll.jitter.hours": 1, "log.segment.bytes": 1 << 24, "log.index.size.max.bytes": 1 << 20,
            "num.partitions": "02", "num.network.threads": 2, "auto.leader.rebalance.enable": "FALSE",
            "group.share.record.lock.duration.ms": 20000, "group.consumer.heartbeat.interval.ms": 6000,
            "ssl.keystore.password": "secret", "ssl.endpoint.identification.algorithm": "", "plugin.login": "secret",
            "listener.name.plaintext.max.connections": 1000, "listener.name.other.ssl.key.password": "secret",
            "listener.name.other.plain.sasl.jaas.config": "secret", "message.max.bytes": 209715200})


if __name__ == "__main__":
    harness.main()
