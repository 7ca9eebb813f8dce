"""A topic works as soon as a client hears of it, on three brokers whose disks take 5 ms for a sync."""

import os
import subprocess
from unittest import mock

import harness
import slow_disk
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic
from harness import wait_until

TOPICS, RECORDS = 15, 10


class FirstWrites(harness.ClusterTest):
    controllers = 1
    settings = {"default.replication.factor": 1}

    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(mock.patch.dict(os.environ, slow_disk.environment(sync_ms=5)))
        super().setUpClass()

    def setUp(self):
        self.config = {"bootstrap.servers": self.cluster.bootstrap}
        self.admin = AdminClient(self.config)
        self.consumer = Consumer({**self.config, "group.id": "unused"})
        self.addCleanup(self.consumer.close)

    def write_unacknowledged(self, topic, partition=0):
        producer = Producer({**self.config, "acks": 0, "batch.num.messages": 1, "linger.ms": 0})
        for number in range(RECORDS):
            producer.produce(topic, b"%d" % number, partition=partition)
        self.assertEqual(producer.flush(30), 0)
        return producer

    def assert_stored_in_order(self, topic, partition=0):
        wait_until(f"{topic} has all records", lambda: self.consumer.get_watermark_offsets(
            TopicPartition(topic, partition), 10) == (0, RECORDS), 20, every=0.02)
        read = self.cluster.barnabas("consume", topic, "-p", partition, "-o", "start", "-n", RECORDS).stdout
        self.assertEqual(read.split(), [str(number) for number in range(RECORDS)])

    def test_acks_0_loses_no_record_of_an_auto_created_topic(self):
        producers = {f"auto-{number}": self.write_unacknowledged(f"auto-{number}") for number in range(TOPICS)}
        for topic in producers:
            self.assert_stored_in_order(topic)

    def test_kcat_keeps_the_order_of_its_first_records(self):
        for topic in (f"kcat-{number}" for number in range(TOPICS)):
            subprocess.run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic, "-X", "batch.num.messages=1"],
                           input="".join(f"{number}\n" for number in range(RECORDS)), text=True, check=True, timeout=60)
            self.assert_stored_in_order(topic)

    def test_new_partitions_have_offsets_and_take_records_at_once(self):
        for topic in (f"made-{number}" for number in range(TOPICS)):
            self.admin.create_topics([NewTopic(topic, 3, 1)])[topic].result(30)
            for partition in range(3):
                self.assertEqual(self.consumer.get_watermark_offsets(TopicPartition(topic, partition), 10), (0, 0))
        producer = Producer({**self.config, "retries": 0, "linger.ms": 0})
        for count in range(4, 4 + TOPICS):
            self.admin.create_partitions([NewPartitions("made-0", count)])["made-0"].result(30)
            wait_until("the producer hears of it", lambda count=count: len(
                producer.list_topics("made-0", 10).topics["made-0"].partitions) == count, every=0)
            errors = []
            producer.produce("made-0", b"x", partition=count - 1, on_delivery=lambda e, _, to=errors: to.append(e))
            self.assertEqual((producer.flush(30), errors), (0, [None]))

    def test_a_topic_that_does_not_exist_is_unknown(self):
        error = self.consumer.list_topics("absent", 10).topics["absent"].error
        self.assertEqual(error.code(), KafkaError.UNKNOWN_TOPIC_OR_PART)


if __name__ == "__main__":
    harness.main()
