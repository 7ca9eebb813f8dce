"""A cluster with an object store in a directory, and ways to fill, read and inspect tiered topics.

Every topic has one partition. The value and the timestamp of a record follow from its number.
"""

import struct
import tempfile
import time
from pathlib import Path

import confluent_kafka
import datapath
import harness
import wire
from clicase import CliTest
from confluent_kafka import KafkaError, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic, ResourceType
from datapath import EARLIEST, EARLIEST_LOCAL, LATEST
from harness import wait_until

LATEST_TIERED, EARLIEST_PENDING_UPLOAD = -5, -6
NEW_LEADER_ERRORS = (KafkaError.NOT_LEADER_FOR_PARTITION, KafkaError.OFFSET_NOT_AVAILABLE)
SECONDS = 60
BATCH_RECORDS = 5
# A segment holds three batches.
TIERED = {"remote.storage.enable": "true", "segment.bytes": 4000, "local.retention.bytes": 1,
          "file.delete.delay.ms": 0}
FIRST_MS = int(time.time() - 3600) * 1000


def value_of(number):
    return str(number).rjust(200, ".").encode()


def time_of(number):
    return FIRST_MS + 10 * number


def list_offset(port, topic, timestamp):
    """The error code, the timestamp, the offset and the leader epoch. librdkafka does not send -4 to -6."""
    request = (wire.header(2, 11) + wire.list_offsets(topic, timestamp)[len(wire.header(2, 7)):-1]
               + struct.pack(">ib", 10_000, 0))
    return datapath.Partition(port, topic).ask(request, 12 + len(topic)).unpack("hqqi")


def admin_error(futures):
    """The error of an admin call for one resource, or None."""
    (future,) = futures.values()
    try:
        future.result(SECONDS)
    except KafkaException as error:
        return error.args[0]
    return None


def try_create(admin, topic, configs):
    return admin_error(admin.create_topics([NewTopic(topic, 1, 1, config={k: str(v) for k, v in configs.items()})]))


def try_configure(admin, topic, configs):
    """A value of None deletes the config."""
    entries = [ConfigEntry(key, None, incremental_operation=AlterConfigOpType.DELETE) if value is None else
               ConfigEntry(key, str(value), incremental_operation=AlterConfigOpType.SET)
               for key, value in configs.items()]
    return admin_error(admin.incremental_alter_configs([
        ConfigResource(ResourceType.TOPIC, topic, incremental_configs=entries)]))


def new_directory():
    return Path(tempfile.mkdtemp(prefix="store-", dir=harness.temporary()))


class Topic:
    def __init__(self, case, cluster, name):
        self.case, self.cluster, self.name = case, cluster, name
        self.config = {"bootstrap.servers": cluster.bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 300}

    def create(self, replicas=(1,), configs=None):
        words = [f"-c{key}={value}" for key, value in {**TIERED, **(configs or {})}.items()]
        self.cluster.barnabas("topic", "create", self.name, "--assign", "0=" + ",".join(map(str, replicas)), *words)
        return self

    def wait_served(self):
        wait_until(f"{self.name} is served", lambda: self.offset(LATEST) >= 0, SECONDS, every=0.05)

    def configure(self, configs):
        self.cluster.barnabas("topic", "alter", self.name, "--yes",
                              *(f"-c{key}={value}" for key, value in configs.items()))

        def cluster_state():
            return self.cluster.asked("status", check=False)["cluster"]

        index = int(cluster_state()["index"])
        wait_until("the brokers have the configs", lambda: all(
            int(broker["metadata_index"]) >= index for broker in cluster_state()["brokers"]), SECONDS, every=0.05)

    def move(self, *replicas):
        self.cluster.barnabas("partition", "move", f"{self.name}:0", "--to", ",".join(map(str, replicas)))
        wait_until("the move has ended", lambda: self.state()["replicas"] == list(replicas), SECONDS, every=0.05)
        self.wait_served()

    # ---- writing

    def producer(self, settings=None):
        producer = confluent_kafka.Producer({**self.config, "enable.idempotence": True, "linger.ms": 1000,
                                             **(settings or {})})
        producer.list_topics(self.name, SECONDS)
        return producer

    def send(self, producer, numbers):
        errors = []
        for index, number in enumerate(numbers, 1):
            producer.produce(self.name, value_of(number), partition=0, timestamp=time_of(number),
                             on_delivery=lambda error, _: errors.extend([error] if error else []))
            if index % BATCH_RECORDS == 0 or index == len(numbers):
                self.case.assertEqual((producer.flush(SECONDS), errors), (0, []))

    def fill(self, first, end):
        self.send(self.producer(), range(first, end))

    def fill_and_tier(self, first, end):
        self.fill(first, end)
        return self.wait_tiered()

    def delete_below(self, offset):
        """Follows the leader, as offsets() does. A librdkafka admin client keeps the leader that it saw first."""
        place = TopicPartition(self.name, 0, offset)

        def ask_leader():
            admin = AdminClient(self.config)
            call = admin.delete_records([place], request_timeout=SECONDS)[place]
            error = call.exception(SECONDS)
            return None if error and error.args[0].code() in NEW_LEADER_ERRORS else call

        return wait_until(f"the leader of {self.name} responds", ask_leader, SECONDS, every=0.05).result().low_watermark

    # ---- reading

    def consumer(self, offset=confluent_kafka.OFFSET_BEGINNING, settings=None):
        consumer = confluent_kafka.Consumer({
            **self.config, "group.id": "unused", "enable.auto.commit": False, "auto.offset.reset": "error",
            "enable.partition.eof": True, "check.crcs": True, "fetch.wait.max.ms": 50, **(settings or {})})
        self.case.addCleanup(consumer.close)
        consumer.assign([TopicPartition(self.name, 0, offset)])
        return consumer

    def read_to_end(self, consumer):
        """The offset and the number of each record. Any error fails the test."""
        records, deadline = [], time.monotonic() + SECONDS
        while time.monotonic() < deadline:
            if (message := consumer.poll(0.1)) is None:
                continue
            if message.error() and message.error().code() == KafkaError._PARTITION_EOF:
                consumer.unassign()
                return records
            self.case.assertIsNone(message.error())
            number = int(message.value().lstrip(b"."))
            self.case.assertEqual((message.value(), message.timestamp()[1]), (value_of(number), time_of(number)))
            records.append((message.offset(), number))
        raise AssertionError(f"{self.name} was not read to its end in {SECONDS} s; last records: {records[-3:]}")

    def assert_holds(self, first, end, consumer=None):
        self.case.assertEqual(self.read_to_end(consumer or self.consumer()), [(n, n) for n in range(first, end)])

    # ---- inspecting

    def state(self):
        return self.cluster.partitions(self.name)[0]

    def raw(self):
        return datapath.Partition(self.cluster.leader_node(self.name).port, self.name)

    def offsets(self, *timestamps):
        """Follows the leader as a client does, because a partition may be returning to its preferred one."""
        def ask_leader():
            port = self.raw().port
            found = [list_offset(port, self.name, timestamp) for timestamp in timestamps]
            return all(error not in NEW_LEADER_ERRORS for error, *_ in found) and found

        found = wait_until(f"the leader of {self.name} responds", ask_leader, SECONDS, every=0.05)
        self.case.assertEqual([error for error, *_ in found], [0] * len(found))
        return [offset for _, _, offset, _ in found]

    def offset(self, timestamp):
        return self.offsets(timestamp)[0]

    def segments(self, broker):
        """The base offsets of a replica's files."""
        directory = Path(self.cluster.directory, f"broker-{broker}", f"{self.name}-0")
        return sorted(int(path.stem) for path in directory.glob("*.log"))

    def wait_tiered(self):
        """Waits until every replica has only its active segment, and returns the leader's local start."""
        replicas = self.state()["replicas"]
        wait_until(f"the closed segments of {self.name} have left the brokers",
                   lambda: all(len(bases) == 1 and bases[0] > 0 for bases in map(self.segments, replicas)), SECONDS)
        start, local_start = self.offsets(EARLIEST, EARLIEST_LOCAL)
        self.case.assertLess(start, local_start)
        return local_start

    def folders(self):
        """The pattern of its folders in the store."""
        return f"*/{self.cluster.asked('topic', 'describe', self.name)['topics'][0]['id']}-*"


class TierTest(CliTest):
    controllers, brokers, cluster_class = 1, 1, harness.Barnabas
    settings = {"log.retention.check.interval.ms": 100, "group.initial.rebalance.delay.ms": 0,
                "group.share.heartbeat.interval.ms": 300, "offsets.topic.num.partitions": 1,
                "transaction.state.log.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1}
    # The default reserve would make a move depend on this machine's free disk space.
    controller_settings = {"balance.disk.reserve.bytes": 0}

    @classmethod
    def setUpClass(cls):
        # The brokers reach the store through a link, which a test can point elsewhere in one step.
        cls.store, cls.link = new_directory(), new_directory() / "link"
        cls.link.symlink_to(cls.store)
        cls.start_cluster({"remote.log.storage.system.enable": "true", "remote.storage.url": f"file://{cls.link}"})

    @classmethod
    def start_cluster(cls, store_settings):
        cls.cluster = cls.cluster_class(cls.controllers, cls.brokers, cls.settings | store_settings,
                                        cls.controller_settings)
        cls.addClassCleanup(cls._end)
        cls.cluster.up()

    def point_store_at(self, directory):
        new = self.link.with_name("new")
        new.symlink_to(directory)
        new.replace(self.link)

    def topic(self, name, replicas=(1,), configs=None):
        return Topic(self, self.cluster, name).create(replicas, configs)

    def objects(self, folders, suffix=""):
        """The files below `folders`, by the offset in their names."""
        return sorted(self.store.glob(f"{folders}/0/*{suffix}"), key=first_offset)

    def restart_brokers(self):
        """Also empties their caches."""
        for node in self.cluster.of("broker"):
            self.cluster.kill(node)
        self.cluster.up()

    def verify_store(self, exit_code=0):
        return self.run_cli("tier", "verify", "--full", "--broker-config",
                            f"{self.cluster.directory}/broker-1.properties", exit_code=exit_code)

    def status(self):
        return self.cluster.barnabas("status", check=False).stdout

    def wait_status(self, text, present=True):
        def matching_status():
            said = self.status()
            assert said and (text in said) == present, said
            return said

        return wait_until(f"status {'names' if present else 'no longer names'} {text}", matching_status, SECONDS,
                          every=0.2)

    def wait_no_tier_condition(self):
        self.wait_status("tiered_", present=False)


def first_offset(path):
    """Of an object named VERSION-EPOCH-OFFSET-RANDOM.log."""
    return int(path.name.split("-")[2])
