"""What bad input gets: a clear answer, nothing lost, nothing leaked, and a broker that goes on serving
others."""

import contextlib
import gzip
import os
import struct

import harness
import wire
from harness import wait_until

CORRUPT, UNKNOWN_TOPIC, TOO_LARGE, INVALID_TOPIC, INVALID_RECORD = 2, 3, 10, 17, 87
INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_CONFIG = 37, 38, 40
GOOD = wire.batch(wire.record(b"good"))
CUT = gzip.compress(wire.record(b"x" * 1000))[:-12]
# Codec and what is said to be compressed with it.
RUBBISH = ((1, b"no gzip"), (1, CUT), (2, b"\xff" * 20), (3, b"no lz4"), (4, b"no zstd"))
HUGE_COUNT = wire.header(3, 1) + struct.pack(">i", 2 ** 31 - 1)
# What no client can open lies in "unopened", so none can read it to its end.
READABLE, KNOWN = ("plain", "strict", "coded"), 1000


class BadInput(harness.ClusterTest):
    settings = {"message.max.bytes": 1_000_000}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.create("plain", replicas=3, min_insync_replicas=2)
        cls.cluster.create("strict", replicas=3)
        cls.cluster.create("coded", replicas=3, compression_type="lz4")
        cls.cluster.create("unopened", replicas=3, produce_validation="relaxed")
        for topic in READABLE:
            producer = cls.cluster.start_producer(topic, cls.ledger_of(topic), "--count", KNOWN)
            cls.addClassCleanup(producer.abandon)
            producer.process.wait(60)
            producer.finish()

    @classmethod
    def tearDownClass(cls):
        # Whatever was sent since: each record from before is there once, unchanged, where it was.
        for topic in READABLE:
            found = cls.cluster.verify(cls.ledger_of(topic))
            assert (found["acknowledged"], found["violations"]) == (KNOWN, 0), (topic, found)

    @classmethod
    def ledger_of(cls, topic):
        return os.path.join(cls.cluster.directory, topic + ".ledger")

    def setUp(self):
        self.broker = self.cluster.leader_node("plain")
        self.pids = [node.pid for node in self.cluster.nodes]

    def tearDown(self):
        super().tearDown()
        # Whatever was sent: the same processes live, and the topic takes and gives records.
        self.assertEqual([node.pid for node in self.cluster.nodes if node.alive()], self.pids)
        with wire.Connection(self.broker.port) as other:
            self.assertEqual(other.produce_error("plain", GOOD), 0)

    def connect(self, topic="plain"):
        connection = wire.Connection(self.cluster.leader_node(topic).port)
        self.addCleanup(connection.socket.close)
        return connection

    @staticmethod
    def memory(broker, what="VmRSS"):
        """KiB: now, or with VmHWM the most that it ever had."""
        with open(f"/proc/{broker.pid}/status", encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.startswith(what))

    @contextlib.contextmanager
    def takes_at_most(self, kib, topic="plain"):
        """Also not for a moment: what was taken and given back counts as well."""
        broker = self.cluster.leader_node(topic)
        with open(f"/proc/{broker.pid}/clear_refs", "w", encoding="ascii") as file:
            file.write("5")  # the highest mark begins anew
        before = self.memory(broker)
        yield
        self.assertLess(self.memory(broker, "VmHWM") - before, kib)

    def replicas(self, topic):
        [partition] = self.cluster.partitions(topic)
        return partition["leader"], sorted(partition["in_sync"])

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.broker.pid}/fd"))

    def test_a_wrong_length_closes_the_connection(self):
        for length in (-1, -(2 ** 31), 2 ** 31 - 1, 200_000_000):
            with self.subTest(length=length):
                connection = self.connect()
                connection.send(b"\0" * 64, length)
                self.assertIsNone(connection.answer())

    def test_a_length_that_is_promised_and_not_sent_takes_no_memory(self):
        held = [self.connect() for _ in range(20)]
        with self.takes_at_most(50_000):
            for connection in held:
                connection.send(b"\0\0", 90_000_000)
            with wire.Connection(self.broker.port) as other:
                self.assertEqual(other.produce_error("plain", GOOD), 0)

    def test_a_huge_count_closes_the_connection_and_takes_no_memory(self):
        for count in (2 ** 31 - 1, 100_000_000):
            with self.subTest(count=count), self.takes_at_most(50_000):
                connection = self.connect()
                self.assertIsNone(connection.ask(wire.header(3, 1) + struct.pack(">i", count)))

    def test_a_truncated_request_closes_the_connection(self):
        whole = wire.produce("plain", GOOD)
        for length in (3, 8, 12, 20, len(whole) // 2, len(whole) - 1):
            with self.subTest(length=length):
                self.assertIsNone(self.connect().ask(whole[:length]))

    def test_an_unknown_api_closes_the_connection(self):
        for api in (999, -1, 15000):
            with self.subTest(api=api):
                self.assertIsNone(self.connect().ask(wire.header(api, 0) + b"\0" * 16))

    def test_an_unknown_version_of_api_versions_is_answered_in_version_0(self):
        answer = self.connect().ask(wire.header(18, 99))
        self.assertEqual(struct.unpack_from(">ih", answer), (7, 35))
        # One entry: which versions of ApiVersions there are, so that the client can ask again.
        count, api, low, high = struct.unpack_from(">ihhh", answer, 10 - 4)
        self.assertEqual((count, api, low), (1, 18, 0))
        self.assertGreaterEqual(high, 3)

    def test_an_unknown_version_of_anything_else_closes_the_connection(self):
        self.assertIsNone(self.connect().ask(wire.header(3, 99) + b"\0" * 16))

    def test_a_damaged_batch_is_refused_and_nothing_of_it_is_kept(self):
        end = self.end("plain")
        damaged = bytearray(GOOD)
        damaged[-2] ^= 1
        wrong_crc = wire.batch(wire.record(b"x"), crc=12345)
        for name, records in {"one bit": bytes(damaged), "crc": wrong_crc}.items():
            with self.subTest(name):
                self.assertEqual(self.connect().produce_error("plain", records), CORRUPT)
        self.assertEqual(self.end("plain"), end)

    def test_a_truncated_batch_is_refused(self):
        for length in (1, 11, 12, 60, 61, len(GOOD) - 1):
            with self.subTest(length=length):
                self.assertIn(self.connect().produce_error("plain", GOOD[:length]),
                              (CORRUPT, INVALID_RECORD))

    def test_a_batch_whose_count_is_a_lie_is_refused(self):
        body = wire.record(b"one")
        for count in (2, 1_000_000, 2 ** 31 - 1, 0, -5):
            with self.subTest(count=count):
                self.assertIn(self.connect().produce_error("plain", wire.batch(body, count=count)),
                              (CORRUPT, INVALID_RECORD))

    def test_a_compression_bomb_is_refused_where_batches_are_opened(self):
        records = wire.bomb(900_000_000)
        self.assertLess(len(records), 1_000_000)
        # 128 MiB is the most that a batch may become.
        with self.takes_at_most(300_000, "strict"):
            self.assertIn(self.connect("strict").produce_error("strict", records),
                          (CORRUPT, TOO_LARGE, INVALID_RECORD))

    def test_compressed_rubbish_is_refused_where_batches_are_opened(self):
        for codec, data in (*RUBBISH, (5, b"no codec at all")):
            with self.subTest(codec=codec):
                # Before version 7 zstd is refused unseen.
                self.assertEqual(self.connect("strict").produce_error(
                    "strict", wire.batch(data, codec=codec), version=7), INVALID_RECORD)

    def test_a_topics_own_codec_opens_batches_and_takes_no_replica_out_of_service(self):
        before = self.replicas("coded")
        rubbish = [wire.batch(data, codec=codec) for codec, data in RUBBISH if codec != 3]
        for records in (*rubbish, wire.bomb(900_000_000)):
            self.assertEqual(self.connect("coded").produce_error("coded", records, version=7),
                             INVALID_RECORD)
        self.assertEqual(self.connect("coded").produce_error("coded", GOOD), 0)
        self.assertEqual(self.replicas("coded"), before)

    def test_rubbish_that_nobody_opened_takes_no_replica_out_of_service(self):
        before = self.replicas("unopened")
        batches = [wire.batch(data, codec=codec) for codec, data in RUBBISH]
        batches += [wire.bomb(900_000_000), wire.batch(gzip.compress(wire.record(b"x")), 3, 1)]
        for offset, records in enumerate(batches):
            connection = self.connect("unopened")
            self.assertEqual(connection.produce_error("unopened", records, version=7), 0)
            for timestamp in (1_700_000_000_000, -3):
                with self.subTest(offset=offset, timestamp=timestamp):
                    self.assertEqual(connection.offset_at("unopened", timestamp)[0], 0)
        self.assertEqual(self.replicas("unopened"), before)

    def test_a_record_over_the_limit_is_refused_with_the_limits_own_code(self):
        records = wire.batch(wire.record(b"x" * 1_000_000), crc=0)
        self.assertEqual(self.connect().produce_error("plain", records), TOO_LARGE)

    def test_a_topic_that_does_not_exist_is_said_to_be_unknown(self):
        self.assertEqual(self.connect().produce_error("nowhere", GOOD), UNKNOWN_TOPIC)

    def test_an_invalid_topic_name_is_refused_with_its_code_and_a_sentence(self):
        for name in ("a/b", "..", "x" * 250, "naïve", "a b"):
            with self.subTest(name):
                ran = self.cluster.barnabas("topic", "create", name, "-p", 1, "-r", 1, check=False)
                self.assertEqual(ran.returncode, 1, ran.stderr)
                self.assertIn("INVALID_TOPIC_EXCEPTION 17: ", ran.stderr)

    def test_more_replicas_than_brokers_are_refused(self):
        ran = self.cluster.barnabas("topic", "create", "many", "-p", 1, "-r", 4, check=False)
        self.assertEqual(ran.returncode, 8, ran.stderr)
        self.assertIn("INVALID_REPLICATION_FACTOR 38: ", ran.stderr)

    def test_an_unknown_topic_setting_is_refused_with_the_nearest_one(self):
        ran = self.cluster.barnabas("topic", "create", "odd", "-p", 1, "-r", 1, "-c",
                                    "retention.mss=5", check=False)
        self.assertEqual(ran.returncode, 1, ran.stderr)
        self.assertIn("INVALID_CONFIG 40", ran.stderr)
        self.assertIn("retention.ms", ran.stderr)

    def test_what_no_topic_can_be_gets_kafkas_code_and_a_sentence_on_the_wire(self):
        connection = self.connect()
        for code, name, changes, said in (
                (INVALID_TOPIC, "a/b", {}, "a/b"),
                (INVALID_TOPIC, "x" * 250, {}, "249"),
                (INVALID_PARTITIONS, "none", {"partitions": 0}, "0"),
                (INVALID_REPLICATION_FACTOR, "many", {"replicas": 4}, "4"),
                (INVALID_CONFIG, "odd", {"configs": {"retention.mss": "5"}}, "retention.ms"),
                (INVALID_CONFIG, "late", {"configs": {"retention.ms": "soon"}}, "soon")):
            with self.subTest(name):
                error, message = connection.create_topic(name, **changes)
                self.assertEqual(error, code, message)
                self.assertIn(said, message)
                self.assertNotIn(name, [topic["name"] for topic in
                                        self.cluster.asked("topic", "list")["topics"]])

    def test_a_connection_that_says_nothing_holds_nobody_up(self):
        for _ in range(50):
            self.connect()
        with wire.Connection(self.broker.port) as other:
            self.assertEqual(other.produce_error("plain", GOOD), 0)

    def test_nothing_of_it_leaks(self):
        # 68 KiB each: if any one of the three stayed, 100 rounds would take three times the bound.
        damaged = wire.batch(wire.record(b"x" * 70_000), crc=12345)
        rubbish = wire.batch(b"no zstd" * 10_000, codec=4)
        cut = wire.produce("plain", damaged)[:-1]
        strict = self.cluster.leader_node("strict").port

        def everything():
            for payload, length in ((b"\0" * 64, 200_000_000), (HUGE_COUNT, None),
                                    (cut, None), (wire.header(999, 0), None),
                                    (b"\0\0", 90_000_000)):  # the last is never finished
                with wire.Connection(self.broker.port) as connection:
                    connection.send(payload, length)
                    if length != 90_000_000:
                        self.assertIsNone(connection.answer())
            with wire.Connection(self.broker.port) as connection:
                self.assertEqual(connection.produce_error("plain", damaged), CORRUPT)
                self.assertEqual(connection.produce_error("nowhere", GOOD), UNKNOWN_TOPIC)
                self.assertEqual(connection.create_topic("a/b")[0], INVALID_TOPIC)
            with wire.Connection(strict) as connection:
                self.assertEqual(connection.produce_error("strict", rubbish, version=7),
                                 INVALID_RECORD)

        def memory():  # "plain" and "strict" may be led by two brokers
            return sum(self.memory(node) for node in self.cluster.of("broker"))

        for _ in range(20):
            everything()
        descriptors, before = self.descriptors(), memory()
        for _ in range(100):
            everything()
        wait_until("all connections are gone", lambda: self.descriptors() <= descriptors + 2)
        grown = memory() - before
        print(f"900 bad requests later: {grown} KiB more")
        self.assertLess(grown, 2000)

    def end(self, topic):
        ran = self.cluster.barnabas("consume", topic, "-o", "start", "-e", "-f", "%o\\n",
                                    "--bootstrap", self.cluster.bootstrap)
        return len(ran.stdout.splitlines())


if __name__ == "__main__":
    harness.main()
