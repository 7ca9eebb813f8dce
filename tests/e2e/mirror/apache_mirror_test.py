"""Apache Kafka as the source: the copy is exact through kills, and applications continue after the promotion."""

import collections
import concurrent.futures
import itertools
import json
import os
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

import datapath
import harness
from confluent_kafka import ElectionType, KafkaException
from confluent_kafka.admin import AlterConfigOpType, ConfigEntry, ConfigResource
from groupcase import Member
from mirrorcase import SECONDS, SETTINGS, MirrorTest, Side, causes, numbered, wait, wait_equal

# isort: split
import apache_kafka  # harness puts it on the path

JARS = os.environ.get("BARNABAS_KAFKA", "")
PARTITIONS = 3
KEYS = 30
CONTROLLER, BROKERS = 9, (1, 2)


def new_directory():
    return Path(tempfile.mkdtemp(dir=harness.temporary()))


def java(*classes):
    return ["java", *apache_kafka.QUICK_START, "-Xmx256m", f"-Djava.io.tmpdir={harness.temporary()}",
            "-cp", ":".join([f"{JARS}/*", *map(str, classes)])]


class Kafka(Side):
    """One controller and two brokers."""

    def __init__(self, add_cleanup):
        directory, port = new_directory(), harness.free_ports(3)
        common = {**SETTINGS, "controller.listener.names": "CONTROLLER",
                  "controller.quorum.voters": f"{CONTROLLER}@127.0.0.1:{port}",
                  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                  "broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500,
                  "log.cleaner.backoff.ms": 500, "log.cleaner.dedupe.buffer.size": 4 << 20,
                  "offsets.topic.replication.factor": 2,
                  **{f"{topic}.{key}": value for topic in ("transaction.state.log", "share.coordinator.state.topic")
                     for key, value in (("replication.factor", 2), ("min.isr", 1))}}
        self.servers, self.files = {}, {}
        for number in (CONTROLLER, *BROKERS):
            own = ({"process.roles": "controller", "listeners": f"CONTROLLER://127.0.0.1:{port}"}
                   if number == CONTROLLER else
                   {"process.roles": "broker", "listeners": f"PLAINTEXT://127.0.0.1:{port + number}"})
            self.files[number] = apache_kafka.write_properties(directory / f"{number}.properties", {
                **common, **own, "node.id": number, "log.dirs": directory / f"data-{number}"})
            self.servers[number] = apache_kafka.Server(java(), directory / f"{number}.log", harness.Ended)
            add_cleanup(self.servers[number].kill)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(apache_kafka.Server.format, self.servers.values(), self.files.values()))
        super().__init__(",".join(f"127.0.0.1:{port + number}" for number in BROKERS))

    def start(self, *numbers):
        stopped = [number for number in numbers if not self.servers[number].alive()]
        for number in stopped:
            self.servers[number].start(self.files[number])
        for number in stopped:
            self.servers[number].wait_until_started(2 * SECONDS)

    def up(self):
        self.start(CONTROLLER, *BROKERS)
        wait("Apache Kafka has both brokers, and all replicas are in sync", lambda: (
            len((metadata := self.admin.list_topics(timeout=10)).brokers) == len(BROKERS)
            and all(len(partition.isrs) == len(partition.replicas)
                    for topic in metadata.topics.values() for partition in topic.partitions.values())))

    def leaders(self, topic):
        return {partition.leader for partition in self.topics()[topic].partitions.values()}


class Load(threading.Thread):
    """Transactions on `ledger` and the compacted `state`. Every fourth aborts, and some values are tombstones."""

    def __init__(self, side, name):
        super().__init__(daemon=True)
        self.producer = side.producer(transactional_id=name, compression_type="lz4", transaction_timeout_ms=120_000)
        self.label, self.committed, self.failure, self.stopping = name, [], None, threading.Event()
        self.start()

    def run(self):
        try:
            for number in itertools.count():
                self.transact(number)
                if self.stopping.wait(0.05):
                    return
        except Exception as error:
            self.failure = error

    def transact(self, number):
        values = numbered(f"{self.label}-{number}", 6)
        self.producer.begin_transaction()
        try:
            for index, value in enumerate(values):
                key = str((7 * number + index) % KEYS)
                self.producer.produce("ledger", value, key, index % PARTITIONS, headers={"number": str(number)})
                self.producer.produce("state", None if (number + index) % 11 == 0 else value, key)
            self.producer.flush(SECONDS)
            if number % 4 != 3:
                self.producer.commit_transaction(SECONDS)
                self.committed += values
                return
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
        self.producer.abort_transaction(SECONDS)

    def wait_progress(self):
        wanted = len(self.committed) + 30
        wait(f"{self.label} commits", lambda: self.failure or len(self.committed) >= wanted)
        assert self.failure is None, self.failure

    def finish(self):
        self.stopping.set()
        self.join(2 * SECONDS)
        assert not self.is_alive() and self.failure is None, self.failure
        return self.committed


def latest_values(records):
    return {key: value for key, value in {one.key: one.value for one in records.values()}.items() if value is not None}


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class FromKafka(MirrorTest):
    controllers, brokers = 1, 3
    settings = {**SETTINGS, "log.cleaner.backoff.ms": 500}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = Kafka(cls.addClassCleanup)

    def setUp(self):
        self.source.up()
        self.heal()

    def on_source(self, *words):
        ran = subprocess.run(self.cluster.tool("barnabas", *words, "--bootstrap", self.source.bootstrap),
                             capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran.stdout

    def start_load(self, side, *names):
        loads = [Load(side, name) for name in names]
        for load in loads:
            self.addCleanup(load.stopping.set)
        return loads

    def wait_copying(self, loads):
        """Waits until records that were committed after this call have arrived."""
        for load in loads:
            load.wait_progress()
        wanted = wait("the source has leaders", lambda: self.source.ends("ledger"))
        wait(f"the copy reaches {wanted}",
             lambda: all(end >= least for end, least in zip(self.copy.ends("ledger"), wanted, strict=True)))

    def copy_through_kills(self):
        """Returns the committed values of `ledger`."""
        self.source.create("ledger", PARTITIONS, 2)
        self.source.create("state", PARTITIONS, 2, cleanup_policy="compact", segment_ms=1000,
                           min_cleanable_dirty_ratio=0.01)
        loads = self.start_load(self.source, "first", "second")
        wait("the source has compacted offsets to skip", lambda: any(
            later.base > batch.base + batch.last_delta + 1
            for log in self.source.batches("state") for batch, later in itertools.pairwise(log)))
        self.mirror("kafka", "ledger|state")
        self.wait_copying(loads)

        for number in BROKERS:
            wait(f"broker {number} of the source leads", lambda n=number: n in self.source.leaders("ledger"))
            leader = self.cluster.leader_node("ledger", number)
            self.source.servers[number].kill()
            self.wait_copying(loads)
            self.cluster.kill(leader)
            self.wait_copying(loads)
            self.heal()
            self.source.up()
            self.source.admin.elect_leaders(ElectionType.PREFERRED).result(SECONDS)
            self.wait_copying(loads)

        committed = [value for load in loads for value in load.finish()]
        self.wait_copied("ledger", "state")
        self.assertEqual(causes(self.cluster, "kafka"), {})
        self.assert_same_batches("ledger")
        self.assertCountEqual(self.copy.values("ledger"), committed)
        theirs, ours = (side.read("state", "read_uncommitted") for side in (self.source, self.copy))
        self.assertGreaterEqual(len(theirs.keys() & ours.keys()), KEYS)
        self.assertEqual([place for place in theirs.keys() & ours.keys() if theirs[place] != ours[place]], [])
        self.assertEqual(latest_values(self.copy.read("state")), latest_values(self.source.read("state")))
        return committed

    def order(self, side, count):
        """Writes `count` records to each partition of `orders`, with a new producer."""
        producer = side.producer(enable_idempotence=True)
        for partition in range(PARTITIONS):
            values = [f"item{number % 5}-{len(self.orders) + number}".encode() for number in range(count)]
            offsets = side.write("orders", values, partition, producer)
            self.orders |= {(partition, offset): value for offset, value in zip(offsets, values, strict=True)}

    def start_java(self, main, *arguments):
        program = Member(main, [*java(self.classes), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", main,
                                *map(str, arguments)])
        self.addCleanup(program.kill)
        return program

    def run_java_applications(self, side, unread):
        """Runs a consumer and the Streams application until they have caught up. Returns the consumer's records."""
        consumer = self.start_java("Member", side.bootstrap, "java", "orders", 30_000, "range")
        streams = self.start_java("CountWords", side.bootstrap, new_directory())
        wait("the Java consumer has caught up", lambda: consumer.alive() and consumer.records >= unread)
        consumer.leave()
        wait("its output is complete", lambda: "ended" in consumer.lines)
        wait("Streams runs", lambda: streams.alive() and "RUNNING" in streams.lines)
        wait("Streams has caught up", lambda: streams.alive() and len(side.read("counts")) >= len(self.orders))
        streams.leave()
        return consumer.records

    def test_the_copy_is_exact_through_kills_and_applications_continue_after_the_promotion(self):
        self.classes, self.orders = new_directory(), {}
        subprocess.run(["javac", *(f"-J{flag}" for flag in apache_kafka.QUICK_START), "-proc:none", "-cp", f"{JARS}/*",
                        "-d", self.classes, Path(__file__).with_name("CountWords.java"),
                        Path(harness.ROOT, "tests/clients/Member.java")], check=True, capture_output=True, timeout=180)
        # Only the source's kills raise the leader epochs of these topics. Java consumers commit those epochs.
        for topic in ("orders", "counts"):
            self.source.create(topic, PARTITIONS, 2)
        committed = self.copy_through_kills()

        self.cluster.barnabas("mirror", "set", "kafka", "--topics", "ledger|state|orders|counts|count-words-.*")
        self.order(self.source, 50)
        read_by_java = self.run_java_applications(self.source, set(self.orders))
        self.order(self.source, 20)
        read_by_librdkafka = self.source.consume("librdkafka", "orders", 100)
        self.promote("kafka")

        self.order(self.copy, 30)
        self.assertEqual({place: record.value for place, record in self.copy.read("orders").items()}, self.orders)
        unread = self.orders.keys() - read_by_java
        self.assertEqual(self.run_java_applications(self.copy, unread), unread)
        read_by_librdkafka += self.copy.consume("librdkafka", "orders", len(self.orders) - 100)
        self.assertCountEqual(read_by_librdkafka, self.orders.values())
        self.copy.settled_ends("counts")
        updates = collections.defaultdict(list)
        for record in self.copy.read("counts").values():
            updates[record.key].append(int(record.value))
        totals = collections.Counter(value.partition(b"-")[0] for value in self.orders.values())
        self.assertEqual(updates, {item: list(range(1, total + 1)) for item, total in totals.items()})

        for load in self.start_load(self.copy, "third", "fourth"):
            load.wait_progress()
            committed += load.finish()
        self.copy.settled_ends("ledger")
        self.assertCountEqual(self.copy.values("ledger"), committed)

    def test_a_log_start_inside_a_batch_is_followed(self):
        self.source.create("trimmed", retention_ms=-1)
        batch = datapath.batch([datapath.Record(delta, 10**12, None, value)
                                for delta, value in enumerate(numbered("record", 10))])
        for base in (0, 10, 20):
            self.assertEqual(self.source.partitions("trimmed")[0].produce(batch), (0, base))
        self.source.trim("trimmed", 13)
        self.mirror("trimmed", "trimmed")
        self.wait_copied("trimmed")
        for start in (13, 27):
            self.source.trim("trimmed", start)
            wait_equal("the log start follows", lambda: self.copy.starts("trimmed"), [start])
            self.assertEqual([offset for _, offset in self.copy.read("trimmed")], list(range(start, 30)))
            self.assert_same_batches("trimmed")

    def test_a_recreated_topic_stops(self):
        self.source.create("recreated")
        self.source.write("recreated", numbered("old", 3))
        self.mirror("recreated", "recreated")
        self.wait_copied("recreated")
        self.source.delete("recreated")
        self.source.create("recreated")
        self.source.write("recreated", numbered("new", 6))
        self.wait_stopped("recreated", {("recreated", 0): "source_recreated"})
        self.assertEqual(self.copy.values("recreated"), numbered("old", 3))

    def test_a_share_group_continues_at_its_start_offset(self):
        def start_offsets(described):
            return [int(partition["start_offset"]) for partition in described["partitions"]]

        # A broker that knows the topic knows the earlier setting too.
        group = ConfigResource("group", "workers", incremental_configs=[
            ConfigEntry("share.auto.offset.reset", "earliest", incremental_operation=AlterConfigOpType.SET)])
        self.source.admin.incremental_alter_configs([group])[group].result(SECONDS)
        self.source.create("jobs")
        self.source.write("jobs", numbered("done", 7))
        self.on_source("share", "consume", "workers", "jobs", "-n", 7)
        self.source.write("jobs", numbered("waiting", 3))
        # Apache Kafka's reported start offset trails the acknowledgements, so a reset makes it exact.
        self.on_source("share", "reset", "workers", "--to", 7, "--execute")
        wait_equal("the source has the start offset", lambda: start_offsets(
            json.loads(self.on_source("share", "describe", "workers", "--format", "json"))), [7])
        self.mirror("jobs", "jobs")
        self.promote("jobs")
        self.assertEqual(start_offsets(self.cluster.asked("share", "describe", "workers")), [7])
        taken = self.cluster.barnabas("share", "consume", "workers", "jobs", "-n", 3).stdout
        self.assertEqual(taken.encode().split(), numbered("waiting", 3))

    def test_truncation_by_an_unclean_election_stops_the_partition(self):
        self.source.create("unclean", 1, 2, unclean_leader_election_enable="true")
        self.source.write("unclean", numbered("kept", 3))
        self.mirror("unclean", "unclean")
        self.wait_copied("unclean")
        leader, = self.source.leaders("unclean")
        follower, = set(BROKERS) - {leader}
        self.source.servers[follower].kill()
        self.source.write("unclean", numbered("dropped", 3))
        self.wait_copied("unclean")

        # The new leader's log grows beyond the copy first, so only the leader epochs show the truncation.
        self.cluster.barnabas("mirror", "pause", "unclean")
        self.source.servers[leader].kill()
        self.source.start(follower)
        wait_equal("the follower leads", lambda: self.source.ends("unclean"), [3])
        self.source.write("unclean", numbered("other", 5))
        self.cluster.barnabas("mirror", "resume", "unclean")
        self.wait_stopped("unclean", {("unclean", 0): "source_truncated"})
        self.assertEqual(self.copy.values("unclean"), numbered("kept", 3) + numbered("dropped", 3))


if __name__ == "__main__":
    harness.main()
