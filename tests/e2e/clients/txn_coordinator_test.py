"""The transaction coordinator on three brokers: error codes on the wire for both protocols, and
confluent-kafka through a kill of all processes."""

import struct

import confluent_kafka
import harness
import wire
from harness import wait_until

LOADING, NOT_AVAILABLE, NOT_COORDINATOR, CONCURRENT = 14, 15, 16, 51
UNKNOWN_PARTITION, ILLEGAL_GENERATION, TOPIC_AUTHORIZATION, INVALID_REQUEST, POLICY = 3, 22, 29, 42, 44
INVALID_EPOCH, INVALID_STATE, INVALID_MAPPING, INVALID_TIMEOUT, NOT_ATTEMPTED = 47, 48, 49, 50, 55
UNSTABLE, FENCED, NOT_FOUND, ABORTABLE, INVALID_PATTERN = 88, 90, 105, 120, 128
TAGS = b"\0"


def compact(text):
    return bytes([len(text) + 1]) + text.encode()


def one(item):
    """A compact array of one struct."""
    return b"\2" + item + TAGS


class Coordinated:
    """Raw requests for one transactional id, whose group has the same name."""

    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name

    def find(self, key_type):
        def node():
            with wire.Connection(self.cluster.node("broker", 1).port) as connection:
                response = connection.ask(wire.header(10, 1) + wire.string(self.name) + bytes([key_type]))
            error, length = struct.unpack_from(">hh", response, 8)
            return not error and struct.unpack_from(">i", response, 12 + max(length, 0))[0]
        return wait_until("there is a coordinator", node)

    def call(self, api, version, body, parse, flexible=True, key_type=1, broker=None):
        """Returns parse(body of the response), whose first item is the error. Retries like a client."""
        def attempt():
            with wire.Connection(self.cluster.node("broker", broker or self.find(key_type)).port) as connection:
                tags = TAGS if flexible else b""
                result = parse(connection.ask(wire.header(api, version) + tags + body + tags)[8 + len(tags):])
            return (broker or result[0] not in (LOADING, NOT_AVAILABLE, NOT_COORDINATOR, CONCURRENT)) and result
        return wait_until(f"API {api} has a final result", attempt)

    def init(self, timeout=60_000, expected=(-1, -1), version=4, **options):
        error, *producer = self.call(22, version, compact(self.name) + struct.pack(">iqh", timeout, *expected),
                                     lambda data: struct.unpack_from(">hqh", data), **options)
        return error or tuple(producer)

    def add(self, producer, topic, partitions, version=2):
        body = (wire.string(self.name) + struct.pack(">qhi", *producer, 1) + wire.string(topic)
                + struct.pack(f">i{len(partitions)}i", len(partitions), *partitions))
        return list(self.call(24, version, body, lambda data: struct.unpack_from(
            ">" + "ih" * len(partitions), data, 10 + len(topic))[1::2], flexible=False))

    def add_offsets(self, producer):
        body = wire.string(self.name) + struct.pack(">qh", *producer) + wire.string(self.name)
        return self.call(25, 2, body, lambda data: struct.unpack_from(">h", data), flexible=False)[0]

    def end(self, producer, commit, version=2):
        body = wire.string(self.name) + struct.pack(">qh?", *producer, commit)
        return self.call(26, version, body, lambda data: struct.unpack_from(">h", data), flexible=False)[0]

    def end_and_bump(self, producer, commit):
        error, *bumped = self.call(26, 5, compact(self.name) + struct.pack(">qh?", *producer, commit),
                                   lambda data: struct.unpack_from(">hqh", data))
        return error or tuple(bumped)

    def commit_offset(self, producer, offset, version, generation=-1):
        body = (compact(self.name) * 2 + struct.pack(">qhi", *producer, generation) + compact("") + b"\0"
                + one(compact("wire") + one(struct.pack(">iqi", 0, offset, -1) + compact(""))))
        return self.call(28, version, body, lambda data: struct.unpack_from(">h", data, 11), key_type=0)[0]

    def offset(self, stable):
        """The error of partition 0, and its offset."""
        def parse(data):
            group_error = struct.unpack_from(">h", data, len(data) - 3)[0]
            if group_error:
                return group_error, -1
            offset, _, _, error = struct.unpack_from(">qibh", data, 11)
            return error, offset
        body = compact(self.name) + one(compact("wire") + b"\2" + struct.pack(">i", 0)) + bytes([stable])
        return self.call(9, 7, body, parse, key_type=0)

    def state(self):
        def parse(data):
            at = 4 + len(self.name)
            return struct.unpack_from(">h", data, 1)[0], data[at + 1:at + data[at]].decode()
        error, state = self.call(65, 0, b"\2" + compact(self.name), parse)
        return error or state

    def is_listed(self, state, pattern):
        body = b"\2" + compact(state) + b"\1" + struct.pack(">q", -1) + compact(pattern)
        error, data = self.call(66, 2, body, lambda data: (struct.unpack_from(">h", data)[0], data))
        return error or compact(self.name) in data


class Coordinator(harness.ClusterTest):
    controllers = 1
    settings = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
                "transaction.max.partitions": 4, "group.initial.rebalance.delay.ms": 0}
    # Keeps the coordinators in place after the restart: the client calls below are made only once.
    controller_settings = {"auto.leader.rebalance.enable": "false"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.create("wire", partitions=5)

    def test_wrong_requests_get_kafkas_error_codes(self):
        txn = Coordinated(self.cluster, "errors")
        self.assertEqual(txn.state(), NOT_FOUND)
        self.assertEqual(txn.add((0, 0), "wire", [0]), [INVALID_MAPPING])
        self.assertEqual(txn.init(timeout=900_001), INVALID_TIMEOUT)
        self.assertEqual(txn.init(expected=(3, -1)), INVALID_REQUEST)
        self.assertEqual(txn.init(broker=txn.find(1) % 3 + 1), NOT_COORDINATOR)
        old, producer = txn.init(), txn.init()
        self.assertEqual(producer, (old[0], 1))
        self.assertEqual((txn.init(expected=old), txn.init(expected=old, version=3)), (FENCED, INVALID_EPOCH))
        self.assertEqual(txn.add(old, "wire", [0]) + txn.add(old, "wire", [0], 1), [FENCED, INVALID_EPOCH])
        self.assertEqual((txn.end(old, True), txn.end(old, True, 1)), (FENCED, INVALID_EPOCH))
        self.assertEqual(txn.add_offsets(old), FENCED)
        self.assertEqual(txn.end(producer, True), INVALID_STATE)
        self.assertEqual(txn.add(producer, "wire", [0, 9]), [NOT_ATTEMPTED, UNKNOWN_PARTITION])
        self.assertEqual(txn.add(producer, "__transaction_state", [0]), [TOPIC_AUTHORIZATION])
        self.assertEqual(txn.add(producer, "wire", range(5)), [POLICY] * 5)
        self.assertEqual([txn.commit_offset(producer, 1, version) for version in (3, 4)], [INVALID_STATE, ABORTABLE])
        self.assertEqual(txn.commit_offset(old, 1, 3), INVALID_EPOCH)
        self.assertEqual((txn.state(), txn.offset(True)), ("Empty", (0, -1)))

        self.assertEqual(txn.add(producer, "wire", range(4)), [0] * 4)
        self.assertEqual(txn.add(producer, "wire", [4]), [POLICY])
        self.assertEqual([txn.is_listed("Ongoing", "err.*"), txn.is_listed("Empty", "err.*"),
                          txn.is_listed("Ongoing", "err"), txn.is_listed("Ongoing", "(")],
                         [True, False, False, INVALID_PATTERN])
        self.assertEqual([txn.end(producer, commit) for commit in (True, True, False)], [0, 0, INVALID_STATE])
        wait_until("the markers are written", lambda: txn.state() == "CompleteCommit")

    def test_a_timeout_aborts_the_offsets_and_fences_the_producer(self):
        txn = Coordinated(self.cluster, "slow")
        self.assertEqual(txn.offset(True), (0, -1))
        producer = txn.init(timeout=2000)
        self.assertEqual(txn.add_offsets(producer), 0)
        self.assertIn(txn.commit_offset(producer, 5, 3), (0, INVALID_EPOCH))  # fenced already on a slow machine
        wait_until("it has timed out", lambda: txn.state() == "CompleteAbort")
        self.assertEqual((txn.end(producer, True), txn.offset(True)), (FENCED, (0, -1)))

    def test_version_2_adds_partitions_and_bumps_the_epoch_on_every_coordinator(self):
        for number in range(6):
            txn = Coordinated(self.cluster, f"bump-{number}")
            first = txn.init()
            self.assertEqual(txn.commit_offset(first, 1, 5, generation=3), ILLEGAL_GENERATION)
            self.assertEqual(txn.commit_offset(first, 5, 5), 0)
            self.assertEqual((txn.offset(True), txn.offset(False)), ((UNSTABLE, -1), (0, -1)))
            second = txn.end_and_bump(first, True)
            self.assertEqual((second, txn.end_and_bump(first, True)), ((first[0], 1), second))
            self.assertEqual(txn.commit_offset(second, 7, 5), 0)
            self.assertEqual(txn.commit_offset(first, 6, 5), INVALID_EPOCH)
            third = txn.end_and_bump(second, False)
            self.assertEqual(txn.end_and_bump(third, True), INVALID_STATE)
            self.assertEqual(txn.end_and_bump(third, False), (first[0], 3))
            self.assertEqual(txn.offset(True), (0, 5))

    def test_with_a_real_client_a_commit_survives_a_kill_of_everything_and_an_open_one_is_aborted(self):
        self.cluster.create("out", partitions=3)
        config = {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0}

        def consumer():
            made = confluent_kafka.Consumer({**config, "group.id": "copy", "enable.partition.eof": True,
                                             "enable.auto.commit": False})
            self.addCleanup(made.close)
            return made

        def start(name):
            producer = confluent_kafka.Producer({**config, "transactional.id": name})
            producer.init_transactions(60)
            producer.list_topics("out", 60)
            return producer

        def write(producer, value, offset):
            producer.begin_transaction()
            for partition in range(3):
                producer.produce("out", value, partition=partition)
            offsets = [confluent_kafka.TopicPartition("wire", offset % 2, offset)]
            producer.send_offsets_to_transaction(offsets, group, 60)
            self.assertEqual(producer.flush(60), 0)

        group = consumer().consumer_group_metadata()
        writer, unfinished = start("writer"), start("unfinished")
        write(writer, "aborted", 2)
        writer.abort_transaction(60)
        write(unfinished, "open", 3)
        for offset in (4, 6):
            write(writer, f"committed {offset}", offset)
            writer.commit_transaction(60)
        for node in self.cluster.nodes:
            self.cluster.kill(node)
        self.heal()

        start("unfinished")
        with self.assertRaises(confluent_kafka.KafkaException) as refused:
            unfinished.commit_transaction(60)
        self.assertEqual(refused.exception.args[0].name(), "_FENCED")
        wait_until("the commit is complete", lambda: Coordinated(self.cluster, "writer").state() == "CompleteCommit")
        reader = consumer()
        committed = reader.committed([confluent_kafka.TopicPartition("wire", index) for index in (0, 1)], 60)
        self.assertEqual([each.offset for each in committed], [6, confluent_kafka.OFFSET_INVALID])
        reader.assign([confluent_kafka.TopicPartition("out", index, 0) for index in range(3)])
        values = []

        def has_read_all():
            values.extend(record.value() for record in reader.consume(100, 0.1) if not record.error())
            return values.count(b"committed 6") == 3
        wait_until("all is read", has_read_all)
        self.assertEqual(sorted(values), [b"committed 4"] * 3 + [b"committed 6"] * 3)


if __name__ == "__main__":
    harness.main()
