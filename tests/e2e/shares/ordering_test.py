"""share.ordering=key and share.delivery.delay.ms, with unmodified clients (see workercase.py).

Every topic has one partition. A value is "KIND-KEY-NUMBER", and the key "none" stands for a record without a key.
"""

import collections
import itertools
import time

import confluent_kafka
import fetched
import harness
from harness import wait_until
from workercase import Worker, WorkerTest

DELAY_MS = 1500
MINUTE_MS = 60_000
DAY_MS = 24 * 60 * MINUTE_MS
DELIVERY_COUNTS = {"ok": [1], "bad": [1], "flaky": [1, 2, 3], "poison": [1, 2, 3], "expired": [2]}
RETRIES = {"share.delivery.count.limit": 3, "share.retry.backoff.ms": 200, "share.retry.backoff.jitter": 0}


def now_ms():
    return time.time_ns() // 1_000_000


def key_of(value):
    key = value.split("-")[1]
    return None if key == "none" else key


def values_of(key, *kinds, first=0):
    return [f"{kind}-{key}-{number}" for number, kind in enumerate(kinds, first)]


def interleaved(sequences):
    return [value for values in itertools.zip_longest(*sequences) for value in values if value]


def by_key(values):
    sequences = collections.defaultdict(list)
    for value in filter(key_of, values):
        sequences[key_of(value)].append(value)
    return sequences


def first_receipts(worker):
    """By value: the time of its first delivery, confirmed or not."""
    lines = sorted((int(line[2]), line[0]) for line in list(worker.lines) if line[0] != "implicit")
    return {value: received for received, value in reversed(lines)}


class OrderAndDelay(WorkerTest):
    def queue(self, name, settings):
        """Creates the topic and configures the group of this name."""
        self.name, self.sent = name, []
        self.cluster.create(name)
        self.configure(name, {"share.auto.offset.reset": "earliest", **settings})

    def producer(self, **settings):
        producer = confluent_kafka.Producer(self.client(enable_idempotence=True, linger_ms=1000, **settings))
        producer.list_topics(self.name, 60)
        return producer

    def send(self, producer, values, age_ms=MINUTE_MS, aborted=False):
        """Sends one batch, and returns its timestamp."""
        timestamp, errors = now_ms() - age_ms, []
        for value in values:
            producer.produce(self.name, value, key_of(value), partition=0, timestamp=timestamp,
                             on_delivery=lambda error, _: errors.extend([error] if error else []))
        self.assertEqual((producer.flush(60), errors), (0, []))
        self.sent += [] if aborted else values
        return timestamp

    def start(self, command):
        worker = Worker(command(self.name))
        self.addCleanup(worker.stop)
        return worker

    def expect_deliveries(self, worker, values):
        """The worker gets these records as often as their kinds say, and has got no other."""
        expected = {value: DELIVERY_COUNTS[value.split("-")[0]] for value in values}

        def missing():
            counts = worker.counts()
            return [value for value in values if len(counts.get(value, [])) < len(expected[value])]

        try:
            worker.wait("all deliveries are confirmed", lambda: not missing())
        except AssertionError as error:
            self.fail(f"{error}; missing: {missing()}")
        self.assertEqual(worker.counts(), expected)

    def assert_key_order(self, worker):
        """Only a confirmed delivery proves that a record was not yet done: a worker may see another one late."""
        confirmed, first = worker.deliveries(), first_receipts(worker)
        overtaken = [(earlier, later) for values in by_key(self.sent).values()
                     for earlier, later in itertools.combinations(values, 2)
                     if later in first and any(received > first[later] for _, received in confirmed.get(earlier, []))]
        self.assertEqual(overtaken, [])

    def check_client(self, name, command, codec, also=lambda worker: None):
        self.queue(name, {"share.ordering": "key", "share.delivery.delay.ms": DELAY_MS, **RETRIES,
                          "share.isolation.level": "read_committed", "share.record.lock.duration.ms": 4000,
                          "errors.deadletterqueue.topic.name": f"dlq.{name}"})
        producer = self.producer(compression_type=codec)
        self.abandon_a_lock(producer)
        worker = self.start(command)
        self.check_failing_keys(producer, worker, codec)
        self.check_delay(producer, worker)
        also(worker)
        self.check_leader_kill(producer, worker)

    def abandon_a_lock(self, producer):
        """A member acquires the first record, and then neither acknowledges it nor leaves."""
        self.send(producer, ["expired-stalled-0"])
        member = confluent_kafka.ShareConsumer(self.client(
            group_id=self.name, share_acknowledgement_mode="explicit", fetch_wait_max_ms=100))
        self.addCleanup(member.close)
        member.subscribe([self.name])
        wait_until("a member has the first record", lambda: any(not one.error() for one in member.poll(0.1)), 60)
        self.configure(self.name, {"share.record.lock.duration.ms": 30_000})

    def check_failing_keys(self, producer, worker, codec):
        # The dead letter topic does not exist yet, so no bad or poison record can be done.
        blocked = ["ok-exhausted-1", "ok-exhausted-2", "ok-rejected-1"]
        self.send(producer, ["poison-exhausted-0", "bad-rejected-0", "bad-none-0", *blocked, "ok-stalled-1",
                             *values_of("none", "ok", "ok", first=1)])
        keys = [f"k{number}" for number in range(20)]
        self.send(producer, interleaved(values_of(key, "ok", "flaky", "ok", "ok") for key in keys))
        writer = self.producer(transactional_id=self.name, compression_type=codec)
        writer.init_transactions(60)
        for number, end in enumerate((writer.commit_transaction, writer.abort_transaction, writer.commit_transaction)):
            writer.begin_transaction()
            self.send(writer, interleaved(values_of(key, "ok", "ok", first=4 + 2 * number) for key in keys),
                      aborted=end == writer.abort_transaction)
            end(60)
        self.expect_deliveries(worker, [value for value in self.sent if value not in blocked])

        self.cluster.create(f"dlq.{self.name}", errors_deadletterqueue_group_enable="true")
        self.expect_deliveries(worker, self.sent)
        self.assert_key_order(worker)

    def check_delay(self, producer, worker):
        values = [*values_of("young", "ok", "ok"), "ok-none-3"]
        timestamp = self.send(producer, values, age_ms=0)
        self.expect_deliveries(worker, self.sent)
        first = first_receipts(worker)
        self.assertGreaterEqual(min(first[value] for value in values), timestamp + DELAY_MS)

    def check_leader_kill(self, producer, worker):
        """The new leader must find the blocked keys again. Each key begins with a record that needs three attempts."""
        leader = self.cluster.leader_node(self.name)
        sequences = [values_of(f"f{number}", "flaky", "ok", "ok", "ok") for number in range(20)]
        self.send(producer, interleaved(sequences))
        worker.wait("a record waits for its retry", lambda: any(values[0] in worker.counts() for values in sequences))
        self.cluster.kill(leader)
        self.addCleanup(self.heal)
        worker.wait("each key's last record is delivered",
                    lambda: first_receipts(worker).keys() >= {values[-1] for values in sequences})
        self.assertCountEqual(first_receipts(worker), self.sent)
        self.assert_key_order(worker)

    def test_confluent_kafka(self):
        self.check_client("python", self.confluent_kafka, "lz4")

    @fetched.needs("goclient")
    def test_franz_go(self):
        self.check_client("go", self.franz_go, "zstd")

    @fetched.needs("java")
    def test_java(self):
        def implicit_acknowledgements_unblock_keys(worker):
            def received():
                return [line[1] for line in list(worker.lines) if line[0] == "implicit"]
            worker.wait("the implicit group has all records", lambda: len(received()) >= len(self.sent))
            self.assertEqual(by_key(received()), by_key(self.sent))

        self.configure("java-implicit", {"share.auto.offset.reset": "earliest", "share.ordering": "key",
                                         "share.isolation.level": "read_committed"})
        self.check_client("java", self.java, "gzip", implicit_acknowledgements_unblock_keys)

    def test_without_a_dead_letter_topic_a_skipped_record_unblocks_its_key(self):
        self.queue("skipped", {"share.ordering": "key", **RETRIES})
        self.send(self.producer(compression_type="snappy"), values_of("k", "poison", "ok", "bad", "ok"))
        worker = self.start(self.confluent_kafka)
        self.expect_deliveries(worker, self.sent)
        self.assert_key_order(worker)

    def test_delayed_records_come_in_offset_order_and_a_future_timestamp_blocks_none(self):
        self.queue("delayed", {"share.delivery.delay.ms": DELAY_MS})
        producer, worker = self.producer(), self.start(self.confluent_kafka)
        self.send(producer, ["ok-old-0"])
        self.expect_deliveries(worker, self.sent)  # the worker is ready, so only the delay can hold back the next ones
        timestamp = self.send(producer, ["ok-young-0"], age_ms=0)
        self.send(producer, ["ok-old-1"])
        self.send(producer, ["ok-future-0"], age_ms=-30 * MINUTE_MS)
        last_timestamp = self.send(producer, ["ok-young-1"], age_ms=0)
        self.expect_deliveries(worker, self.sent)
        first = first_receipts(worker)
        self.assertGreaterEqual(min(first[value] for value in self.sent[1:]), timestamp + DELAY_MS)
        self.assertGreaterEqual(first["ok-young-1"], last_timestamp + DELAY_MS)

    def test_a_delay_of_days_ends_when_the_setting_is_lowered(self):
        self.queue("days", {"share.delivery.delay.ms": 2 * DAY_MS})
        producer = self.producer()
        self.send(producer, ["ok-due-0"], age_ms=3 * DAY_MS)
        self.send(producer, ["ok-waiting-0"], age_ms=DAY_MS)
        worker = self.start(self.confluent_kafka)
        self.expect_deliveries(worker, ["ok-due-0"])
        lowered = now_ms()
        self.configure("days", {"share.delivery.delay.ms": MINUTE_MS})
        self.expect_deliveries(worker, self.sent)
        self.assertGreaterEqual(first_receipts(worker)["ok-waiting-0"], lowered)


if __name__ == "__main__":
    harness.main()
