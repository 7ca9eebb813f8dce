"""A compacted topic keeps the last record of each key, on every replica and for every client."""

import hashlib
import os
import shutil
import time
import unittest

import harness
from harness import wait_until

try:
    import confluent_kafka as confluent
    import kafka
except ModuleNotFoundError:
    confluent = None


def text(number):
    """No codec makes this much smaller: what a log weighs tells how many records it holds."""
    return hashlib.sha512(str(number).encode()).hexdigest()


@unittest.skipIf(confluent is None, "tests/run.sh installs tests/requirements.txt")
class CompactionTest(harness.ClusterTest):
    settings = {"log.cleaner.backoff.ms": "50", "log.cleaner.threads": "3"}
    topic = "latest"

    def write(self, values):
        """Each value in a batch of its own, as its own round of segments asks for."""
        producer = confluent.Producer({"bootstrap.servers": self.cluster.bootstrap,
                                       "enable.idempotence": True, "linger.ms": 0,
                                       "compression.type": "lz4"})
        for number, (key, value) in enumerate(values):
            producer.produce(self.topic, value, key)
            if number % 10 == 9:
                self.assertEqual(producer.flush(30), 0)
        self.assertEqual(producer.flush(30), 0)

    def read_with_librdkafka(self):
        consumer = confluent.Consumer({
            "bootstrap.servers": self.cluster.bootstrap, "group.id": "nobody",
            "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10})
        self.addCleanup(consumer.close)
        consumer.assign([confluent.TopicPartition(self.topic, 0, 0)])
        read = []
        while True:
            message = consumer.poll(30)
            self.assertIsNotNone(message)
            if message.error():
                self.assertEqual(message.error().code(), confluent.KafkaError._PARTITION_EOF)
                return read
            read.append((message.offset(), message.key(), message.value()))

    def read_with_kafka_python(self):
        consumer = kafka.KafkaConsumer(bootstrap_servers=self.cluster.bootstrap,
                                       enable_auto_commit=False, fetch_max_wait_ms=10)
        self.addCleanup(consumer.close)
        place = kafka.TopicPartition(self.topic, 0)
        consumer.assign([place])
        # The preferred replica may take over at any time, and end_offsets() would keep asking the former leader.
        consumer.seek_to_end(place)
        end = consumer.position(place)
        consumer.seek(place, 0)
        read = []
        deadline = time.monotonic() + 60
        while (position := consumer.position(place)) < end:
            self.assertLess(time.monotonic(), deadline, f"kafka-python is at offset {position} of {end}")
            for message in consumer.poll(1000).get(place, []):
                read.append((message.offset, message.key, message.value))
        return read

    def bytes_of(self, node):
        directory = os.path.join(self.cluster.directory, node.name, f"{self.topic}-0")
        return sum(os.path.getsize(os.path.join(directory, name))
                   for name in os.listdir(directory) if name.endswith(".log"))

    def assert_latest(self, expected):
        for read in (self.read_with_librdkafka(), self.read_with_kafka_python()):
            offsets = [offset for offset, _, _ in read]
            self.assertEqual(offsets, sorted(set(offsets)))
            latest = {key.decode(): value and value.decode() for _, key, value in read}
            self.assertEqual({key: value for key, value in latest.items() if value is not None},
                             expected)
            self.assertLess(len(read), 400)

    def test_only_the_last_record_of_each_key_stays_whoever_leads(self):
        cluster = self.cluster
        cluster.create(self.topic, cleanup_policy="compact", segment_bytes=8000,
                       min_cleanable_dirty_ratio=0.01, min_insync_replicas=2)
        values = [(f"key-{number % 50}", text(number)) for number in range(3000)]
        self.write(values)
        # Gone for good, and followed by enough that no active segment holds them.
        deleted = [(f"key-{number}", None) for number in range(40, 50)]
        rest = [("filler", text(-number)) for number in range(200)]
        self.write(deleted + rest)
        expected = dict(values + deleted + rest)
        expected = {key: value for key, value in expected.items() if value is not None}

        compacted = lambda: all(self.bytes_of(node) < 40000 for node in cluster.of("broker"))
        wait_until("every replica is small", compacted)
        self.assert_latest(expected)

        # A replica that starts with nothing copies what is left, and leads.
        leader = cluster.leader_node(self.topic)
        other = next(node for node in cluster.of("broker") if node is not leader)
        cluster.kill(other)
        shutil.rmtree(os.path.join(cluster.directory, other.name))
        cluster.restart(other)
        cluster.wait_in_sync(self.topic)
        third = next(node for node in cluster.of("broker") if node not in (leader, other))
        for node in (third, leader):
            cluster.kill(node)
        cluster.restart(third)
        cluster.wait_led(self.topic)
        self.assert_latest(expected)
        cluster.restart(leader)
        cluster.wait_in_sync(self.topic)
        self.assert_latest(expected)


if __name__ == "__main__":
    harness.main()
