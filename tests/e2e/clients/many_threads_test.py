"""Secured brokers with eight threads of each kind keep every producer's order, while consumers, logins and topic
changes go on. The part `tsan` runs this under ThreadSanitizer."""

import collections
import concurrent.futures
import contextlib
import itertools
import threading
import time
from pathlib import Path

import confluent_kafka
import harness
import secure_clients
import secure_mode
import wire

THREADS, PARTITIONS, ROUNDS, ABORT_EVERY, SECONDS = 8, 24, 24, 4, 200
TOPIC = "recompressed"
# Too much for a network thread to recompress. The small values around it are appended there.
LARGE = b"x" * 400_000
CODECS = ("lz4", "gzip", "snappy")


class ManyThreads(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        settings = {"num.network.threads": THREADS, "num.io.threads": THREADS, "num.replica.fetchers": THREADS,
                    "client.memory.max.bytes": THREADS * (512 << 20), "group.initial.rebalance.delay.ms": 0,
                    "offsets.topic.num.partitions": 12, "transaction.state.log.num.partitions": 12}
        # ThreadSanitizer slows the brokers down many times.
        cls.cluster = secure_mode.secured(harness.Barnabas)(1, 3, settings, {"broker.session.timeout.ms": 30_000})
        cls.addClassCleanup(cls._end)
        cls.cluster.up()

    def config(self):
        return {**secure_clients.librdkafka(), "bootstrap.servers": self.cluster.bootstrap, "log_level": 3}

    def cpu_by_thread(self):
        """Nanoseconds, of all brokers together."""
        used = collections.Counter()
        for broker in self.cluster.of("broker"):
            for task in Path(f"/proc/{broker.pid}/task").iterdir():
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                    used[(task / "comm").read_text().strip()] += int((task / "schedstat").read_text().split()[0])
        return used

    def write_round(self, producer, name, number):
        for partition in range(PARTITIONS):
            value = LARGE if (partition + number) % 12 == 0 else b"small"
            producer.produce(TOPIC, value, f"{name} {number}", partition)

    def write(self, codec):
        producer = confluent_kafka.Producer({**self.config(), "enable.idempotence": True, "compression.type": codec})
        producer.list_topics(TOPIC, SECONDS)
        for number in range(ROUNDS):
            self.write_round(producer, codec, number)
            producer.poll(0.05)  # each round is another request, and several are in flight
        self.assertEqual(producer.flush(SECONDS), 0)

    def write_transactions(self):
        producer = confluent_kafka.Producer({**self.config(), "transactional.id": "writer", "compression.type": "lz4",
                                             "transaction.timeout.ms": SECONDS * 1000})
        producer.init_transactions(SECONDS)
        producer.list_topics(TOPIC, SECONDS)
        for number in range(ROUNDS):
            producer.begin_transaction()
            self.write_round(producer, "transactional", number)
            self.assertEqual(producer.flush(SECONDS), 0)
            (producer.commit_transaction if number % ABORT_EVERY else producer.abort_transaction)(SECONDS)

    def read(self, protocol, count):
        """The rounds in the order of the log, by writer and partition."""
        consumer = confluent_kafka.Consumer({**self.config(), "group.id": protocol, "group.protocol": protocol,
                                             "auto.offset.reset": "earliest", "auto.commit.interval.ms": 200})
        rounds, deadline = collections.defaultdict(list), time.monotonic() + SECONDS
        with contextlib.closing(consumer):
            consumer.subscribe([TOPIC])
            while count and time.monotonic() < deadline:
                message = consumer.poll(0.5)
                if message is None:
                    continue
                self.assertIsNone(message.error())
                name, number = message.key().decode().split()
                rounds[name, message.partition()].append(int(number))
                count -= 1
        return dict(rounds)

    def is_served(self, broker, password):
        with wire.Connection(broker.port) as connection:
            connection.socket = secure_clients.tls_context().wrap_socket(connection.socket, server_hostname="localhost")
            connection.log_in("PLAIN", f"\0app\0{password}")
            with contextlib.suppress(OSError):
                return connection.ask(wire.metadata()) is not None
        return False

    def log_in(self, broker):
        """Only a wrong password is hashed each time."""
        for _ in range(THREADS):
            self.assertTrue(self.is_served(broker, secure_clients.PASSWORD))
            self.assertFalse(self.is_served(broker, "mistyped"))

    def change_topics(self, done):
        for number in itertools.count():
            topic = f"passing-{number}"
            self.cluster.create(topic, partitions=3)
            self.cluster.barnabas("config", "set", "--cluster", "--yes",
                                  f"num.replica.fetchers={THREADS if number % 2 else 3}")
            self.cluster.barnabas("topic", "add-partitions", topic, "-p6")
            self.cluster.barnabas("topic", "delete", topic, "--yes")
            if number % 2 and done.is_set():
                return

    def test_every_order_holds_and_every_thread_works(self):
        self.cluster.create(TOPIC, partitions=PARTITIONS, compression_type="zstd")
        self.cluster.wait_settled(TOPIC)
        written = {**dict.fromkeys(CODECS, list(range(ROUNDS))),
                   "transactional": [number for number in range(ROUNDS) if number % ABORT_EVERY]}
        expected = {(name, partition): rounds for name, rounds in written.items() for partition in range(PARTITIONS)}
        count = sum(map(len, expected.values()))
        before, done = self.cpu_by_thread(), threading.Event()
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            changes = pool.submit(self.change_topics, done)
            try:
                readers = [pool.submit(self.read, protocol, count) for protocol in ("classic", "consumer")]
                for job in [pool.submit(self.write_transactions), *(pool.submit(self.write, codec) for codec in CODECS),
                            *(pool.submit(self.log_in, broker) for broker in self.cluster.of("broker"))]:
                    job.result()
                for reader in readers:
                    self.assertEqual(reader.result(), expected)
            finally:
                done.set()
            changes.result()
        self.cluster.wait_in_sync(TOPIC)
        used = self.cpu_by_thread() - before
        threads = {f"{kind}-{number}" for kind in ("io", "worker", "tls", "logins") for number in range(THREADS)}
        self.assertEqual(threads - set(used), set())


if __name__ == "__main__":
    harness.main()
