"""Clients read a tiered topic as if all its records were on the brokers."""

import json

import confluent_kafka
import datapath
import harness
from confluent_kafka import TopicPartition
from datapath import EARLIEST, EARLIEST_LOCAL, LATEST, MAX_TIMESTAMP
from harness import wait_until
from tiercase import BATCH_RECORDS, EARLIEST_PENDING_UPLOAD, LATEST_TIERED, SECONDS, TierTest, time_of, value_of


class Reads(TierTest):
    brokers = 3

    def test_every_leader_serves_both_tiers_also_after_a_crash(self):
        topic = self.topic("both", (1, 2, 3), {"min.insync.replicas": 2})
        topic.fill_and_tier(0, 100)
        topic.assert_holds(0, 100)
        self.cluster.stop([self.cluster.leader_node("both")])
        topic.wait_served()
        topic.fill(100, 200)
        topic.assert_holds(0, 200)
        self.restart_brokers()
        self.cluster.wait_settled("both")
        topic.wait_served()
        topic.wait_tiered()
        topic.assert_holds(0, 200)
        topic.assert_holds(37, 200, topic.consumer(37, {"max.partition.fetch.bytes": 1}))
        self.run_cli("verify", "both")
        self.verify_store()

    def test_each_codec_is_read_back(self):
        topic = self.topic("codecs", configs={"segment.bytes": 1100})
        for index, codec in enumerate(("gzip", "snappy", "lz4", "zstd")):
            topic.send(topic.producer({"compression.type": codec}), range(50 * index, 50 * index + 50))
        self.assertGreater(topic.wait_tiered(), 150)
        topic.assert_holds(0, 200)
        self.assertEqual(topic.offsets(*(time_of(n) for n in (3, 53, 103, 151))), [3, 53, 103, 151])

    def test_list_offsets_finds_times_and_the_ends_of_both_tiers(self):
        topic = self.topic("offsets")
        self.assertEqual(topic.offsets(EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD),
                         [0, 0, -1, -1])
        local = topic.fill_and_tier(0, 100)
        self.assertEqual(topic.offsets(LATEST, EARLIEST, MAX_TIMESTAMP, LATEST_TIERED, EARLIEST_PENDING_UPLOAD),
                         [100, 0, 99, local - 1, local])
        self.assertEqual(topic.offsets(*(time_of(n) - 1 for n in range(101))), [*range(100), -1])
        found = topic.consumer().offsets_for_times([TopicPartition("offsets", 0, time_of(42))], SECONDS)
        self.assertEqual(found[0].offset, 42)

    def test_the_largest_timestamp_may_be_in_the_store(self):
        topic = self.topic("unordered")
        topic.send(topic.producer(), [*range(22), 5000, *range(23, 100)])
        topic.wait_tiered()
        self.assertEqual(topic.offsets(MAX_TIMESTAMP, time_of(50), time_of(5001)), [22, 22, -1])

    def test_read_committed_skips_aborted_transactions_that_span_objects(self):
        topic = self.topic("transactions")
        slow, quick = (topic.producer({"transactional.id": name, "transaction.timeout.ms": 600_000})
                       for name in ("slow", "quick"))
        for producer in (slow, quick):
            producer.init_transactions(SECONDS)
        committed = []
        for first in range(0, 240, 80):
            slow.begin_transaction()
            for start in range(first, first + 80, 20):
                topic.send(slow, range(start, start + 10))
                quick.begin_transaction()
                topic.send(quick, range(start + 10, start + 20))
                (quick.abort_transaction if start % 40 else quick.commit_transaction)(SECONDS)
                committed += range(start, start + 10) if first == 80 else []
                committed += [] if start % 40 else range(start + 10, start + 20)
            (slow.commit_transaction if first == 80 else slow.abort_transaction)(SECONDS)
        topic.fill(240, 280)
        committed += range(240, 280)
        topic.wait_tiered()

        everything = topic.read_to_end(topic.consumer(0, {"isolation.level": "read_uncommitted"}))
        self.assertEqual([number for _, number in everything], list(range(280)))
        for offset, fetch_bytes in ((0, 1 << 20), (0, 1), (45, 1 << 20), (200, 2500)):
            consumer = topic.consumer(offset, {"isolation.level": "read_committed",
                                               "max.partition.fetch.bytes": fetch_bytes})
            self.assertEqual(topic.read_to_end(consumer),
                             [(at, number) for at, number in everything if at >= offset and number in committed])

    def test_a_share_group_gets_every_committed_record_once(self):
        topic = self.topic("queue")
        producer = topic.producer({"transactional.id": "queue"})
        producer.init_transactions(SECONDS)
        for first, end_transaction in ((0, producer.commit_transaction), (40, producer.abort_transaction),
                                       (80, producer.commit_transaction)):
            producer.begin_transaction()
            topic.send(producer, range(first, first + 40))
            end_transaction(SECONDS)
        topic.wait_tiered()
        self.run_cli("config", "set", "--group", "queue", "share.auto.offset.reset=earliest",
                     "share.isolation.level=read_committed")
        consumer = confluent_kafka.ShareConsumer({**topic.config, "group.id": "queue", "fetch.wait.max.ms": 50})
        self.addCleanup(consumer.close)
        consumer.subscribe(["queue"])
        values = []

        def has_all():
            values.extend(message.value() for message in consumer.poll(0.1) if not message.error())
            return len(values) >= 80

        wait_until("80 records are delivered", has_all, SECONDS)
        self.assertEqual(values, [value_of(n) for n in (*range(40), *range(80, 120))])

    def test_a_share_group_keeps_the_order_of_each_key_across_the_tiers(self):
        topic, keys, count = self.topic("ordered"), 7, 100
        producer = topic.producer()
        for number in range(count):
            producer.produce("ordered", value_of(number), str(number % keys), partition=0, timestamp=time_of(number))
            if number % BATCH_RECORDS == BATCH_RECORDS - 1:
                self.assertEqual(producer.flush(SECONDS), 0)
        topic.wait_tiered()
        self.run_cli("config", "set", "--group", "ordered", "share.auto.offset.reset=earliest", "share.ordering=key",
                     "share.delivery.delay.ms=60000")  # the records are an hour old
        consumer = confluent_kafka.ShareConsumer({**topic.config, "group.id": "ordered", "fetch.wait.max.ms": 50,
                                                  "share.acknowledgement.mode": "explicit"})
        self.addCleanup(consumer.close)
        consumer.subscribe(["ordered"])
        polls, accepted = [], []

        def has_all():
            messages = [message for message in consumer.poll(0.1) if not message.error()]
            polls.append([message.key() for message in messages])
            for message in messages:
                if message.offset() % 10 == 0 and message.delivery_count() == 1:
                    consumer.acknowledge(message, confluent_kafka.AcknowledgeType.RELEASE)
                else:
                    consumer.acknowledge(message, confluent_kafka.AcknowledgeType.ACCEPT)
                    accepted.append(message.offset())
            return len(accepted) >= count

        wait_until(f"{count} records are accepted", has_all, SECONDS)
        self.assertEqual([poll for poll in polls if len(set(poll)) < len(poll)], [])
        for key in range(keys):
            self.assertEqual([offset for offset in accepted if offset % keys == key], list(range(key, count, keys)))

    def test_dead_letters_wait_for_their_tiered_records_without_an_error(self):
        self.topic("rejected").fill_and_tier(0, 100)
        self.run_cli("config", "set", "--group", "rejecting", "share.auto.offset.reset=earliest",
                     "errors.deadletterqueue.topic.name=dlq.rejected", "errors.deadletterqueue.copy.record.enable=true")
        self.run_cli("share", "consume", "rejecting", "rejected", "-n", 100, "--idle", "60s", "--ack", "reject")
        # The dead letter topic appears while the leader is down, which empties its cache.
        leader = self.cluster.leader_node("rejected")
        self.cluster.stop([leader])
        earlier = set(self.cluster.log_of(leader).splitlines())
        self.topic("dlq.rejected", (2,), {"errors.deadletterqueue.group.enable": "true"})
        self.cluster.restart(leader)
        letters = self.run_cli("consume", "dlq.rejected", "-o", "start", "-n", 100)
        self.assertCountEqual(letters.splitlines(), [value_of(n).decode() for n in range(100)])
        self.assertEqual([line for line in set(self.cluster.log_of(leader).splitlines()) - earlier
                          if "it is being read" in line], [])

    def test_a_new_replica_copies_only_the_tail_and_knows_the_earlier_producers(self):
        topic = self.topic("moved")

        def batch(sequence, number):
            return datapath.batch([datapath.Record(0, time_of(number), None, value_of(number))],
                                  producer=(1_000_000, 0, sequence))

        self.assertEqual(topic.raw().produce(batch(0, 0)), (0, 0))
        local = topic.fill_and_tier(1, 200)
        # From now on no replica deletes anything, so its files show what it has copied.
        topic.configure({"local.retention.bytes": -2})
        topic.move(2)
        self.assertEqual(topic.segments(2), [local])
        topic.assert_holds(0, 200)
        self.assertEqual(topic.raw().produce(batch(0, 0)), (0, 0))
        self.assertEqual(topic.raw().produce(batch(1, 200)), (0, 200))
        topic.configure({"local.retention.bytes": 1})
        self.assertGreater(topic.fill_and_tier(201, 300), 200)
        topic.assert_holds(0, 300)


class Racks(harness.Barnabas):
    def properties_of(self, node):
        return super().properties_of(node) | ({"broker.rack": f"rack-{node.number}"} if node.role == "broker" else {})


class ClosestReplica(TierTest):
    brokers, cluster_class = 2, Racks
    settings = {**TierTest.settings,
                "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"}

    def test_a_consumer_in_a_followers_rack_reads_tiered_records(self):
        topic = self.topic("near", (1, 2))
        topic.fill_and_tier(0, 100)
        near = {"client.rack": "rack-2"}
        topic.assert_holds(0, 100, topic.consumer(0, near))

        # This consumer is already at the follower when it seeks back.
        served_by = []
        consumer = topic.consumer(100, near | {"statistics.interval.ms": 50, "stats_cb": lambda text: served_by.append(
            json.loads(text)["topics"].get("near", {}).get("partitions", {}).get("0", {}).get("broker"))})
        wait_until("the follower serves it", lambda: consumer.poll(0.1) is None and served_by[-1] == 2, SECONDS)
        consumer.seek(TopicPartition("near", 0, 7))
        topic.assert_holds(7, 100, consumer)


if __name__ == "__main__":
    harness.main()
