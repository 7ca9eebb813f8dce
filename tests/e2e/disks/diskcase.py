"""Brokers with two log directories, seen through kafka-python and librdkafka. Each case has its own cluster."""

import contextlib
import http.client
import os
import subprocess
from pathlib import Path

import confluent_kafka
import harness
from clicase import CliTest
from harness import wait_until
from kafka.errors import NoError, ReplicaNotAvailableError

import kafka

STORAGE_ERROR = 56
OFFSETS = "__consumer_offsets"


class DiskTest(CliTest):
    """The methods act on broker 1, unless they take a broker."""

    controllers, brokers, disks = 1, 1, 2
    settings = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
                "flush.journal.bytes": 1 << 20, "log.segment.bytes": 1 << 20}
    controller_settings = {"balance.disk.reserve.bytes": 0}

    @classmethod
    def setUpClass(cls):
        """Each case starts its cluster itself."""

    def setUp(self):
        self.cluster = harness.Barnabas(self.controllers, self.brokers, self.settings, self.controller_settings,
                                        self.disks)
        for node in self.cluster.nodes:
            self.addCleanup(self.cluster.kill, node)
        self.broker = self.cluster.node("broker", 1)
        self.first, self.second = self.cluster.log_dirs(self.broker)
        self.written = {}
        self.connected = None, None
        self.clients = self.enterContext(contextlib.ExitStack())

    @property
    def admin(self):
        """A new client after each restart, because kafka-python does not repeat a request on a dead connection."""
        processes = [node.pid for node in self.cluster.of("broker")]
        if self.connected[0] != processes:
            self.clients.close()
            client = kafka.KafkaAdminClient(bootstrap_servers=f"127.0.0.1:{self.broker.port}")
            self.connected = processes, self.clients.enter_context(contextlib.closing(client))
        return self.connected[1]

    def mount(self, path, size):
        """Only this test and its children see the file system (run.sh)."""
        os.mkdir(path)
        if not os.environ.get("BARNABAS_OWN_NETWORK") or subprocess.run(
                ["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", path], timeout=60).returncode != 0:
            self.skipTest("a tmpfs needs a mount namespace")

    @contextlib.contextmanager
    def stopped(self):
        self.assertEqual(self.cluster.stop([self.broker], 60), [])
        yield
        self.cluster.up()

    def unplug(self, path):
        """Leaves an empty mount point."""
        os.rename(path, path + ".unplugged")
        os.makedirs(path, exist_ok=True)

    def plug_in(self, path):
        os.rename(path, path + ".mount-point")
        os.rename(path + ".unplugged", path)

    # ---- log directories

    def log_dirs(self, broker=1):
        return {found["log_dir"]: found for found in self.admin.describe_log_dirs(brokers=[broker])[0]["log_dirs"]}

    def replicas(self, path, topic, future=False, broker=1):
        """By partition index."""
        return {replica["partition_index"]: replica for found in self.log_dirs(broker)[path]["topics"]
                for replica in found["partitions"] if found["name"] == topic and replica["is_future_key"] == future}

    def wait_holds(self, path, topic, partitions, broker=1):
        wait_until(f"{path} holds {topic} {partitions}",
                   lambda: sorted(self.replicas(path, topic, broker=broker)) == sorted(partitions), 60, every=0.05)

    def folders(self, path, pattern):
        return sorted(found.name for found in Path(path).glob(pattern))

    def request_move(self, topic, partition, path, broker=1):
        (error,) = self.admin.alter_replica_log_dirs({(topic, partition, broker): path}).values()
        return error

    def move(self, topic, partition, path, broker=1):
        """As Kafka's tool does, repeats the request until the broker has opened the replica."""
        errors = wait_until(f"{topic}-{partition} is available", lambda: {
            self.request_move(topic, partition, path, broker)} - {ReplicaNotAvailableError})
        self.assertEqual(errors, {NoError})
        wait_until(f"{topic}-{partition} is in {path}",
                   lambda: partition in self.replicas(path, topic, broker=broker), 60, every=0.05)

    def create_in(self, path, topic):
        """One partition with one replica and some records."""
        self.run_cli("topic", "create", topic, "--assign", "0=1")
        self.move(topic, 0, path)
        self.write(topic)

    def cordon(self, *paths):
        self.run_cli("config", "set", "--node", 1, "cordoned.log.dirs=" + ",".join(paths))
        wait_until("the broker has the cordons", lambda: self.cordoned() == list(paths))

    def cordoned(self):
        return [path for path, found in self.log_dirs().items() if found["is_cordoned"]]

    # ---- reports

    def wait_offline(self, topic, partitions):
        """Until Metadata lists broker 1 as an offline replica of exactly these partitions."""
        wait_until(f"the offline replicas of {topic} are {partitions}", lambda: {
            found["partition_index"]: found["offline_replicas"]
            for found in self.admin.describe_topics([topic])[0]["partitions"] if found["offline_replicas"]
        } == {partition: [1] for partition in partitions}, 60, every=0.05)

    def status(self):
        return " ".join(self.cluster.barnabas("status", check=False).stdout.split())

    def wait_status(self, text):
        wait_until(f"status says {text}", lambda: text in self.status(), 60, every=0.2)

    def wait_healthy(self):
        wait_until("the cluster is healthy", lambda: self.cluster.barnabas("status"), 60, every=0.2)

    def metrics(self):
        with contextlib.closing(http.client.HTTPConnection(self.cluster.metrics_of(self.broker), timeout=30)) as port:
            port.request("GET", "/metrics")
            return port.getresponse().read().decode().splitlines()

    # ---- records

    def client_config(self):
        return {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0, "retry.backoff.ms": 20,
                "retry.backoff.max.ms": 100}

    def write(self, topic, count=20):
        """Appends records of 1,000 bytes to partition 0."""
        values, errors = self.written.setdefault(topic, []), []
        producer = confluent_kafka.Producer({**self.client_config(), "enable.idempotence": True})
        producer.list_topics(topic, 60)
        for _ in range(count):
            values.append(f"{topic} {len(values)}".encode().ljust(1000))
            producer.produce(topic, values[-1], partition=0, on_delivery=lambda error, _: errors.append(error))
        producer.flush(60)
        self.assertEqual(errors, [None] * count)

    def consumer(self):
        return contextlib.closing(confluent_kafka.Consumer({
            **self.client_config(), "group.id": "readers", "enable.auto.commit": False, "check.crcs": True,
            "enable.partition.eof": True, "fetch.wait.max.ms": 10, "isolation.level": "read_committed"}))

    def read(self, topic):
        values = []
        with self.consumer() as consumer:
            consumer.list_topics(topic, 60)
            consumer.assign([confluent_kafka.TopicPartition(topic, 0, confluent_kafka.OFFSET_BEGINNING)])
            while not (message := consumer.poll(60)).error():
                values.append(message.value())
        self.assertEqual(message.error().code(), confluent_kafka.KafkaError._PARTITION_EOF)
        return values

    def assert_serves(self, *topics):
        """Each topic takes records, and has exactly those that write() has sent."""
        for topic in topics:
            self.write(topic)
            self.assertEqual(self.read(topic), self.written[topic])
