"""A whole move from Apache Kafka 2 with ZooKeeper, and from three brokers of Apache Kafka 3."""

import itertools
import os
import random
import time
import unittest

import harness
from apache_cluster import ApacheCluster
from mirrorcase import SECONDS, MirrorTest, causes, numbered, wait

PARTITIONS = 3
EXACT = ("codecs", "ledger", "trimmed", "large", "schedule")
DAY_MS = 86_400_000


def latest_values(side, topic):
    return {key: value for key, value in {one.key: one.value for one in side.read(topic).values()}.items() if value}


class Move:
    """The case that both sources run. A subclass sets `jars` and `layout`."""

    controllers, brokers = 1, 2

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = ApacheCluster(cls.jars, cls.addClassCleanup, **cls.layout)
        cls.source.up()

    def transact(self, producer, number):
        """Every third transaction aborts, and one key of `state` gets a tombstone."""
        producer.begin_transaction()
        for key in range(6):
            producer.produce("ledger", f"{number}-{key}", partition=key % PARTITIONS)
            producer.produce("state", None if key == 5 else str(number), str(key + number % 2))
        producer.flush(SECONDS)
        (producer.abort_transaction if number % 3 == 1 else producer.commit_transaction)(SECONDS)

    def fill_source(self):
        source, replicas = self.source, len(self.source.servers)
        for topic in ("codecs", "ledger"):
            source.create(topic, PARTITIONS, replicas)
        for topic in ("trimmed", "schedule"):
            source.create(topic, 1, replicas)
        source.create("large", 1, replicas, max_message_bytes=4_000_000)
        source.create("state", 1, replicas, cleanup_policy="compact", segment_ms=200, min_cleanable_dirty_ratio=0.01)

        for number, codec in enumerate(("none", "gzip", "snappy", "lz4", "zstd")):
            producer = source.producer(compression_type=codec, enable_idempotence=True, linger_ms=100)
            source.write("codecs", numbered(codec * 50, 20), number % PARTITIONS, producer, headers={"codec": codec})
        self.assertEqual({batch.attributes & 7 for log in source.batches("codecs") for batch in log}, set(range(5)))
        source.write("large", [random.randbytes(3_000_000), b"small"], 0, source.producer(message_max_bytes=4_000_000))
        source.write("trimmed", numbered("record", 100))
        source.trim("trimmed", 37)
        source.write("schedule", [b"due"], timestamp=self.tomorrow)

        producer, numbers = source.producer(transactional_id="before"), itertools.count()

        def is_compacted():
            self.transact(producer, number := next(numbers))
            return number >= 6 and len(source.read("state", "read_uncommitted")) < 6 * number

        wait("the source has compacted `state`", is_compacted)

    def disturb_source(self):
        """Runs while the mirror copies."""

    def test_an_application_moves(self):
        self.tomorrow = int(time.time() * 1000) + DAY_MS
        self.fill_source()
        read = self.source.consume("reader", "ledger", 10)
        self.source.commit("lagging", "trimmed", 60)

        self.mirror("old", ".*", "--dry-run")
        self.mirror("old", ".*")
        self.wait_copied(*EXACT, "state")
        self.disturb_source()
        self.transact(self.source.producer(transactional_id="during"), 300)
        self.wait_copied(*EXACT, "state")
        self.assertEqual(causes(self.cluster, "old"), {})

        def is_equal():
            """Groups' offsets follow within seconds. Until then the verdict is `behind`, which exits with 0 too."""
            report = self.cluster.asked("mirror", "verify", "old")
            assert report["verdict"] == "equal", report
            return True

        wait("`mirror verify` finds no difference", is_equal)
        self.promote("old")

        for topic in EXACT:
            self.assert_same_batches(topic)
        self.assertEqual(self.copy.starts("trimmed"), [37])
        self.assertEqual(latest_values(self.copy, "state"), latest_values(self.source, "state"))
        for topic, key in (("state", "cleanup.policy"), ("large", "max.message.bytes"), ("codecs", "retention.ms")):
            self.assertEqual(self.copy.setting(topic, key), self.source.setting(topic, key))
        for group in ("reader", "lagging"):
            self.assertEqual(self.copy.committed(group), self.source.committed(group))

        self.transact(self.copy.producer(transactional_id="during"), 600)
        self.copy.settled_ends("ledger")
        values = self.copy.values("ledger")
        self.assertCountEqual(values, self.source.values("ledger") + numbered("600", 6))
        self.assertCountEqual(read + self.copy.consume("reader", "ledger", len(values) - len(read)), values)
        # These versions accept any timestamp by default. Apache Kafka 4 and Barnabas accept one hour ahead.
        self.copy.write("schedule", [b"due"], timestamp=self.tomorrow)
        self.assertEqual([one.timestamp[1] for one in self.copy.read("schedule").values()], [self.tomorrow] * 2)


@unittest.skipUnless(os.environ.get("BARNABAS_KAFKA_2"), "tests/run.sh --full=long fetches Apache Kafka 2")
class FromKafka2(Move, MirrorTest):
    jars, layout = os.environ.get("BARNABAS_KAFKA_2"), {"zookeeper": True}


@unittest.skipUnless(os.environ.get("BARNABAS_KAFKA_3"), "tests/run.sh --full=long fetches Apache Kafka 3")
class FromKafka3(Move, MirrorTest):
    jars, layout = os.environ.get("BARNABAS_KAFKA_3"), {"brokers": 3}

    def disturb_source(self):
        """The copy and the checks must follow the leaders and coordinators of a broker that stops."""
        def leaders():
            return {partition.leader for partition in self.source.topics()["ledger"].partitions.values()}

        stopped = max(leaders())
        self.assertNotEqual(stopped, 1, "the controller leads every partition")
        self.source.servers[stopped].stop()
        wait("the other brokers lead", lambda: not leaders() & {stopped, -1})


if __name__ == "__main__":
    harness.main()
