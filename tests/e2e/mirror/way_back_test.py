"""examples/migration/migrate.py takes applications back to Apache Kafka, through restarts and failures."""

import json
import os
import random
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

import harness
from apache_cluster import ApacheCluster, java
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AlterConfigOpType, ConfigEntry, ConfigResource
from mirrorcase import SECONDS, MirrorTest, numbered, wait, wait_equal

# isort: split
import apache_kafka  # harness puts it on the path

JARS = os.environ.get("BARNABAS_KAFKA", "")
EXAMPLE = Path(harness.ROOT, "examples/migration")
LARGE = 4_000_000


class Worker:
    """A Connect worker with the example's settings."""

    def __init__(self, bootstrap, add_cleanup):
        directory, port = Path(tempfile.mkdtemp(dir=harness.temporary())), harness.free_ports(1)
        self.url, self.offsets = f"http://127.0.0.1:{port}", directory / "mirror.offsets"
        self.file = directory / "worker.properties"
        self.file.write_text((EXAMPLE / "worker.properties").read_text()
                             .replace("${BOOTSTRAP}", bootstrap).replace("${REST_PORT}", str(port)))
        self.server = apache_kafka.Server(java(f"{JARS}/connect", "512m"), directory / "log", harness.Ended,
                                          cwd=directory)
        add_cleanup(self.server.kill)

    def launch(self):
        if not self.server.alive():
            self.server.start(self.file, main="org.apache.kafka.connect.cli.ConnectStandalone")

    def up(self):
        self.launch()
        self.server.wait_until_started(3 * SECONDS, "Kafka Connect started")
        wait("the worker is healthy", lambda: self.call("/health"))

    def call(self, path, body=None):
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=SECONDS) as response:
            return json.load(response)


def contents(side, topic):
    return [(partition, record) for (partition, _), record in side.read(topic).items()]


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class WayBack(MirrorTest):
    """`source` is Apache Kafka, and `copy` is Barnabas, as for the mirror. The way back runs from `copy`."""

    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.worker = Worker(cls.cluster.bootstrap, cls.addClassCleanup)
        cls.worker.launch()
        cls.source = ApacheCluster(JARS, cls.addClassCleanup, heap="384m")

    def setUp(self):
        self.cluster.up()
        self.source.up()
        self.worker.up()

    def migrate(self, command, topics, *words, code=0):
        """Returns the output, with single spaces."""
        ran = subprocess.run([sys.executable, "-B", EXAMPLE / "migrate.py", command, "--source", self.copy.bootstrap,
                              "--target", self.source.bootstrap, "--connect", self.worker.url,
                              "--topics", *topics.split(), *map(str, words)],
                             capture_output=True, text=True, timeout=3 * SECONDS)
        output = ran.stdout + ran.stderr
        self.assertEqual(ran.returncode, code, output)
        self.assertNotIn("Traceback", output)
        return " ".join(output.split())

    def move(self, name, topics):
        """Mirrors and promotes topics that exist on Apache Kafka."""
        self.mirror(name, "|".join(topics))
        self.wait_copied(*topics)
        self.promote(name)

    def wait_same(self, *topics):
        for topic in topics:
            count = len(expected := contents(self.copy, topic))
            wait(f"{topic} has {count} records", lambda t=topic, n=count: len(self.source.read(t)) >= n)
            self.assertTrue(contents(self.source, topic) == expected, f"{topic} differs")

    def set_on_kafka(self, topic, key, value):
        resource = ConfigResource("topic", topic, incremental_configs=[
            ConfigEntry(key, str(value), incremental_operation=AlterConfigOpType.SET)])
        self.source.admin.incremental_alter_configs([resource])[resource].result(SECONDS)
        wait_equal(f"{topic} has its {key}", lambda: self.source.setting(topic, key), str(value))

    def test_applications_start_and_finish_one_at_a_time(self):
        for topic in ("board", "payments"):
            self.source.create(topic)
            self.source.write(topic, numbered("old", 100))
        self.source.commit("lagging", "board", 40)
        self.mirror("apps", "board|payments")
        self.wait_copied("board", "payments")
        self.promote("apps", "--topic", "board")
        self.migrate("start", "board", "--from-end")
        self.assertIn("promote it first", self.migrate("start", "payments", "--from-end", code=1))

        # The second application writes before its way back starts.
        self.promote("apps", "--topic", "payments")
        self.copy.write("payments", numbered("early", 5))
        self.migrate("start", "payments", "--from-end")
        producer, now = self.copy.producer(transactional_id="board"), int(time.time() * 1000)
        for end in (producer.commit_transaction, producer.abort_transaction, producer.commit_transaction):
            producer.begin_transaction()
            offsets = self.copy.write("board", [b"same"] * 10, 0, producer, timestamp=now)
            end(SECONDS)
        with self.copy.consumer("reader") as consumer:
            consumer.commit(offsets=[TopicPartition("board", 0, offsets[7], "stream time")], asynchronous=False)
        self.copy.settled_ends("board")

        self.assertIn("not moved: lagging", self.migrate("finish", "board", "--groups", "reader"))
        self.assertNotIn("warning", self.migrate("finish", "board", "--groups", "reader", "lagging"))
        self.wait_same("board")
        with self.source.consumer("reader") as consumer:
            committed, = consumer.committed([TopicPartition("board", 0)], SECONDS)
        self.assertEqual((committed.offset, committed.metadata), (117, "stream time"))
        self.assertEqual(self.source.committed("lagging"), {("board", 0): 40})
        self.source.write("board", [b"back on Kafka"])
        self.assertIn("no copy runs", self.migrate("finish", "board", "--groups", "reader", code=1))

        self.copy.write("payments", numbered("late", 5))
        self.wait_same("payments")
        self.assertIn("board absent ? payments running", self.migrate("status", "board payments", code=1))
        self.migrate("finish", "payments")

    def test_large_records_return_and_a_rejected_one_stops_only_its_topic(self):
        self.source.create("large", max_message_bytes=LARGE)
        self.source.create("packed")
        self.move("sizes", ["large", "packed"])
        self.migrate("start", "large packed", "--from-end")
        producer = self.copy.producer(message_max_bytes=2 * LARGE, compression_type="lz4")
        self.copy.write("large", [b"a", random.randbytes(3_900_000), b"b"], 0, producer)
        self.copy.write("packed", [b"fits only when compressed " * 200_000], 0, producer)
        self.wait_same("large", "packed")

        self.set_on_kafka("large", "max.message.bytes", 1_000_000)
        self.copy.write("large", [random.randbytes(1_500_000)], 0, producer)
        wait("the copy fails",
             lambda: "large failed 1 packed running" in self.migrate("status", "large packed", code=1))
        self.assertIn("RecordTooLargeException", self.migrate("finish", "large", code=1))
        for topic in ("large", "packed"):
            self.copy.write(topic, [b"after the failure"])
        self.wait_same("packed")
        self.set_on_kafka("large", "max.message.bytes", LARGE)
        self.migrate("start", "large packed", "--from-end")
        self.migrate("finish", "large packed")
        self.wait_same("large", "packed")

    def test_restarts_lose_and_repeat_nothing(self):
        self.source.create("orders", 2)
        self.source.create("purged")
        self.source.write("orders", numbered("old", 50))  # Partition 1 is empty at the cutover.
        self.move("restarts", ["orders", "purged"])

        def write(label):
            for partition in (0, 1):
                self.copy.write("orders", numbered(label, 20) + [b"same"] * 5, partition, headers={"label": label})

        # The worker crashes before it has stored the offsets of what it copied.
        self.migrate("start", "orders purged", "--from-end")
        stored = self.worker.offsets.read_bytes()
        write("copied")
        self.wait_same("orders")
        self.worker.server.kill()
        self.worker.offsets.write_bytes(stored)
        write("no worker")
        self.copy.write("purged", numbered("record", 5))
        self.copy.trim("purged", 3)
        self.assertIn("cannot reach the Connect worker", self.migrate("status", "orders", code=1))
        self.worker.up()
        self.assertIn("run `start`", self.migrate("status", "orders", code=1))
        self.assertIn("the target lacks the records", self.migrate("finish", "orders", code=1))
        self.assertIn("purged: the source deleted offsets 0 to 2",
                      self.migrate("start", "orders purged", "--from-end", code=1))
        self.wait_same("orders")
        self.migrate("start", "purged", "--from-end", "--skip-deleted")
        self.migrate("finish", "purged")
        self.wait_same("purged")

        self.source.servers[1].stop()
        write("no Kafka")
        self.assertIn("cannot reach", self.migrate("status", "orders", "--timeout", 2, code=1))
        self.source.up()
        self.wait_same("orders")

        for node in self.cluster.nodes:
            self.cluster.kill(node)
        self.assertIn("cannot reach", self.migrate("status", "orders", "--timeout", 2, code=1))
        self.cluster.up()
        write("restarted")
        read = self.copy.consume("shipping", "orders", 130)
        self.migrate("finish", "orders", "--groups", "shipping")
        self.wait_same("orders")
        values = self.source.values("orders")
        self.assertCountEqual(read + self.source.consume("shipping", "orders", len(values) - len(read)), values)

    def test_a_task_that_runs_without_progress_is_reported(self):
        for side in (self.source, self.copy):
            side.create("stuck")
        settings = self.worker.file.with_name("connector.properties")
        settings.write_text(f"producer.override.bootstrap.servers=127.0.0.1:{harness.free_ports(1)}\n")
        self.migrate("start", "stuck", "--connector-config", settings)
        self.copy.write("stuck", [b"waits"])
        self.assertIn("stuck stalled 1", self.migrate("status", "stuck", "--timeout", 5, code=1))
        self.assertIn("made no progress", self.migrate("finish", "stuck", "--timeout", 5, code=1))
        self.migrate("start", "stuck")
        self.migrate("finish", "stuck")
        self.wait_same("stuck")

    def test_an_ordinary_user_of_a_secured_cluster_has_a_way_back(self):
        secured = harness.Barnabas(1, 1, self.settings)
        secured.secure = True
        self.addCleanup(lambda: [secured.kill(node) for node in secured.nodes])
        secured.up()
        secured.barnabas("user", "add", "back", stdin="way-back-secret")
        secured.barnabas("acl", "add", "back", "--topic", "private", "--op", "read", "--op", "describe-configs")
        secured.barnabas("acl", "add", "back", "--group", "auditor", "--op", "describe")
        secured.create("private", 1, 1)
        secured.barnabas("produce", "private", stdin="a\nb\nc\n")
        secured.barnabas("group", "seek", "auditor", "--topic", "private", "--to", 2, "--execute")
        self.source.create("private")

        common, ca = {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512"}, secured.security.store("ca")
        client = apache_kafka.write_properties(Path(secured.directory, "client.conf"), {
            **common, "ssl.ca.location": ca, "sasl.username": "back", "sasl.password": "way-back-secret"})
        connector = apache_kafka.write_properties(Path(secured.directory, "connector.properties"), {
            f"source.cluster.{key}": value for key, value in {
                **common, "ssl.truststore.type": "PEM", "ssl.truststore.location": ca,
                "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                    'username="back" password="way-back-secret";'}.items()})
        words = ("--source", secured.bootstrap, "--source-config", client, "--connector-config", connector)
        self.assertIn("cannot check that no mirror", self.migrate("start", "private", *words))
        self.migrate("finish", "private", "--groups", "auditor", *words)
        self.assertEqual(self.source.values("private"), [b"a", b"b", b"c"])
        self.assertEqual(self.source.committed("auditor"), {("private", 0): 2})


if __name__ == "__main__":
    harness.main()
