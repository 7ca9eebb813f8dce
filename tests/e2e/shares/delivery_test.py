"""Delivery to share groups, with unmodified clients: Java's KafkaShareConsumer and franz-go (see workercase.py)."""

import time

import confluent_kafka
import fetched
import harness
from workercase import Worker, WorkerTest

BACKOFF_MS = 300


class Delivery(WorkerTest):
    def send(self, producer, topic, values):
        for number, value in enumerate(values):
            producer.produce(topic, value, key=f"key-{value}", partition=number % 3, headers={"trace": value})
        self.assertEqual(producer.flush(60), 0)

    def dead_letters(self, topic, count):
        consumer = confluent_kafka.Consumer(self.client(group_id="reader"))
        self.addCleanup(consumer.close)
        consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
        return {record.value().decode(): {"key": record.key().decode(),
                                          **{name: value.decode() for name, value in record.headers()}}
                for record in consumer.consume(count, 60)}

    def check_delivery(self, name, command, also=lambda worker, committed: None):
        """`name` is that of the topic and of the group."""
        self.cluster.create(name, partitions=3)
        common = {"share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed"}
        self.configure(f"{name}-implicit", common)
        self.configure(name, {**common, "share.delivery.count.limit": 3,
                              "share.retry.backoff.ms": BACKOFF_MS, "share.retry.backoff.jitter": 0,
                              "errors.deadletterqueue.topic.name": f"dlq.{name}",
                              "errors.deadletterqueue.copy.record.enable": "true"})
        producer = confluent_kafka.Producer(self.client(compression_type="gzip", enable_idempotence=True))
        expected = {"bad": [1], "poison": [1, 2, 3], "flaky": [1, 2, 3], **{f"ok-{i}": [1] for i in range(300)}}
        self.send(producer, name, expected)
        writer = confluent_kafka.Producer(self.client(transactional_id=name))
        writer.init_transactions(60)
        for value, end in (("aborted", writer.abort_transaction), ("committed", writer.commit_transaction)):
            writer.begin_transaction()
            self.send(writer, name, [value])
            end(60)
        expected["committed"] = [1]

        worker = Worker(command)
        self.addCleanup(worker.stop)

        def wait_for_deliveries():
            total = sum(map(len, expected.values()))
            worker.wait("all deliveries are confirmed", lambda: sum(map(len, worker.counts().values())) >= total)
            self.assertEqual(worker.counts(), expected)

        wait_for_deliveries()
        first, second, third = (received for _, received in worker.deliveries()["flaky"])
        self.assertGreaterEqual(second - first, BACKOFF_MS)
        self.assertGreaterEqual(third - second, 2 * BACKOFF_MS)
        self.configure(name, {"share.record.lock.duration.ms": 3000})
        self.send(producer, name, ["slow"])
        expected["slow"] = [1]
        wait_for_deliveries()
        also(worker, expected)

        # The dead letter topic does not exist yet, so its records must survive the crash too.
        before = len(worker.lines)
        for node in self.cluster.of("broker"):
            self.cluster.kill(node)
        self.cluster.up()
        self.cluster.create(f"dlq.{name}", errors_deadletterqueue_group_enable="true")
        later = [f"later-{i}" for i in range(3)]
        self.send(producer, name, later)
        worker.wait("each partition delivers again", lambda: set(later) <= set(worker.counts()))
        self.assertEqual({line[0] for line in worker.lines[before:]} - {"implicit"}, set(later))

        def letter(value, partition, count, message):
            context = {"topic": name, "partition": partition, "offset": 0, "group": name, "delivery.count": count,
                       "message": message}
            return {"key": f"key-{value}", "trace": value,
                    **{f"__dlq.errors.{key}": str(text) for key, text in context.items()}}

        letters = self.dead_letters(f"dlq.{name}", 2)
        for headers in letters.values():
            self.assertAlmostEqual(int(headers.pop("__dlq.errors.timestamp")) / 1000, time.time(), delta=3600)
        self.assertEqual(letters, {
            "bad": letter("bad", 0, 1, "Offset rejected by client."),
            "poison": letter("poison", 1, 3, "Offset delivery count exceeded the threshold.")})

    @fetched.needs("goclient")
    def test_franz_go(self):
        self.check_delivery("go", self.franz_go("go"))

    @fetched.needs("java")
    def test_java(self):
        def implicit_group_gets_each_record_once(worker, committed):
            def received():
                return sorted(line[1] for line in list(worker.lines) if line[0] == "implicit")
            worker.wait("the implicit group has all records", lambda: len(received()) >= len(committed))
            self.assertEqual(received(), sorted(committed))

        self.check_delivery("java", self.java("java"), implicit_group_gets_each_record_once)


if __name__ == "__main__":
    harness.main()
