"""What clients are told of where a broker is, changed while it runs: through a port that only a proxy
opens, as a published port of a container is one."""

import contextlib
import json
import os
import select
import socket
import subprocess
import threading
import unittest
import uuid
import warnings

import harness
from harness import wait_until

try:
    import confluent_kafka.admin as confluent
    from confluent_kafka import Consumer, ConsumerGroupState, KafkaError, KafkaException, Producer
except ModuleNotFoundError:
    confluent = None

KEY = "advertised.listeners"


class Forwarder:
    """Gives every connection to its port to another port; counts them."""

    def __init__(self, to):
        self.to = to
        self.connections = 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self._accept, daemon=True)
        self.thread.start()

    def _accept(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            self.connections += 1
            threading.Thread(target=self._carry, args=(client,), daemon=True).start()

    def _carry(self, client):
        with client, contextlib.suppress(OSError):
            with socket.create_connection(("127.0.0.1", self.to), timeout=10) as server:
                server.settimeout(None)
                other = {client: server, server: client}
                while True:
                    for end in select.select([client, server], [], [])[0]:
                        data = end.recv(1 << 16)
                        if not data:
                            return
                        other[end].sendall(data)

    def close(self):
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        self.thread.join(10)


@unittest.skipIf(confluent is None, "tests/run.sh installs tests/requirements.txt")
class Advertised(harness.ClusterTest):
    controllers, brokers = 1, 2
    settings = {"group.initial.rebalance.delay.ms": 0}

    def setUp(self):
        self.node = self.cluster.node("broker", 2)
        self.forwarder = Forwarder(self.node.port)
        self.addCleanup(self.forwarder.close)
        self.told = f"127.0.0.1:{self.forwarder.port}"
        self.addCleanup(self.cluster.barnabas, "config", "set", "--node", 2, "--unset", "advertised",
                        check=False)

    def address(self, number):
        return f"127.0.0.1:{self.cluster.node('broker', number).port}"

    def admin(self, number=1):
        return confluent.AdminClient({"bootstrap.servers": self.address(number)})

    def said_by(self, number):
        """What broker `number` tells a client of both brokers, by Metadata and DescribeCluster."""
        admin = self.admin(number)
        metadata = {broker.id: f"{broker.host}:{broker.port}"
                    for broker in admin.list_topics(timeout=30).brokers.values()}
        described = {node.id: f"{node.host}:{node.port}"
                     for node in admin.describe_cluster(request_timeout=30).result(30).nodes}
        self.assertEqual(metadata, described)
        return metadata

    def wait_said(self, second):
        for number in (1, 2):
            wait_until(f"broker {number} tells it", lambda number=number: self.said_by(number) ==
                       {1: self.address(1), 2: second})

    def set(self, *words, **options):
        return self.cluster.barnabas("config", "set", "--node", 2, *words, **options)

    def test_every_broker_tells_it_at_once_and_clients_go_there(self):
        self.cluster.create("board", partitions=4, replicas=2)
        said = self.set(f"advertised={self.told}").stdout
        self.assertEqual(said, f"node 2  {KEY}: as its file says -> PLAINTEXT://{self.told} (node)\n")
        self.wait_said(self.told)
        before = self.forwarder.connections
        producer = Producer({"bootstrap.servers": self.address(1)})
        for n in range(100):
            producer.produce("board", key=str(n), value=str(n))
        self.assertEqual(producer.flush(60), 0)
        self.assertGreater(self.forwarder.connections, before)
        consumer = Consumer({"bootstrap.servers": self.address(1), "group.id": str(uuid.uuid4()),
                             "auto.offset.reset": "earliest"})
        self.addCleanup(consumer.close)
        consumer.subscribe(["board"])
        got = set()

        def read_all():
            message = consumer.poll(0.2)
            if message is not None and message.error() is None:
                got.add(int(message.value()))
            return len(got) == 100

        wait_until("everything is read", read_all, 60)
        # Brokers go on finding each other where they were.
        self.cluster.wait_in_sync("board")

    def test_coordinators_are_told_too(self):
        self.set(f"advertised={self.told}")
        self.wait_said(self.told)
        admin = self.admin()
        seen = {}

        def both_seen():
            group = str(uuid.uuid4())
            told = admin.describe_consumer_groups([group], request_timeout=30)[group].result(30)
            self.assertEqual(told.state, ConsumerGroupState.DEAD)
            seen[told.coordinator.id] = f"{told.coordinator.host}:{told.coordinator.port}"
            return len(seen) == 2

        wait_until("groups have coordinators on both brokers", both_seen, 60)
        self.assertEqual(seen, {1: self.address(1), 2: self.told})

    def test_it_outlives_restarts_and_goes_when_it_is_taken_back(self):
        self.set(f"advertised={self.told}")
        self.wait_said(self.told)
        self.cluster.down()
        self.cluster.up()
        self.wait_said(self.told)
        self.assertIn(f"PLAINTEXT://{self.told}, which was set at runtime",
                      self.cluster.log_of(self.node))
        self.set("--unset", "advertised")
        self.wait_said(self.address(2))

    def test_it_is_shown_with_what_it_goes_before(self):
        self.set(f"advertised={self.told}")
        (shown,) = self.cluster.asked("config", "get", "--node", 2, "advertised")["configs"]
        self.assertEqual((shown["key"], shown["value"], shown["source"]),
                         (KEY, f"PLAINTEXT://{self.told}", "node"))
        differs = {one["key"]: one for one in
                   self.cluster.asked("config", "diff", "--node", 2)["configs"]}
        self.assertEqual(differs[KEY]["source"], "node")
        explained = self.cluster.barnabas("config", "explain", "advertised").stdout
        self.assertIn(f"barnabas config set --node ID {KEY}=VALUE", explained)
        status = self.cluster.barnabas("status", "--wide", check=False).stdout
        self.assertRegex(status, rf"broker 2 +PLAINTEXT +everywhere +{self.told} +config set")
        self.said_by(1)
        wait_until("the guess of broker 1 is shown", lambda: "broker 1  PLAINTEXT  this machine" in
                   self.cluster.barnabas("status", "--wide", check=False).stdout)

    def change(self, operation, value):
        resource = confluent.ConfigResource(confluent.ResourceType.BROKER, "2", incremental_configs=[
            confluent.ConfigEntry(KEY, value, incremental_operation=operation)])
        admin = self.admin()  # must live as long as what it is asked for
        (future,) = admin.incremental_alter_configs([resource]).values()
        try:
            future.result(30)
            return None
        except KafkaException as error:
            return error.args[0]

    def described(self):
        resource = confluent.ConfigResource(confluent.ResourceType.BROKER, "2")
        admin = self.admin()
        (future,) = admin.describe_configs([resource]).values()
        return future.result(30)[KEY]

    def test_kafkas_own_clients_set_it_and_take_it_back(self):
        operation = confluent.AlterConfigOpType
        self.assertIsNone(self.change(operation.SET, f"PLAINTEXT://{self.told}"))
        self.wait_said(self.told)
        told = self.described()
        self.assertEqual((told.value, told.source, told.is_read_only),
                         (f"PLAINTEXT://{self.told}", 2, False))
        self.assertEqual([(one.value, one.source) for one in told.synonyms.values()], [(told.value, 2)])
        for wrong in (f"OUTSIDE://{self.told}", "PLAINTEXT://0.0.0.0:9092", "PLAINTEXT://x:0",
                      "PLAINTEXT://x:99999", "nonsense", "auto",
                      f"PLAINTEXT://{self.told},PLAINTEXT://{self.told}"):
            error = self.change(operation.SET, wrong)
            self.assertIsNotNone(error, wrong)
            self.assertEqual(error.code(), KafkaError.INVALID_CONFIG, wrong)
        self.assertEqual(self.described().value, f"PLAINTEXT://{self.told}")
        self.assertIsNone(self.change(operation.DELETE, None))
        self.wait_said(self.address(2))

    def test_the_older_way_of_setting_replaces_it(self):
        admin = self.admin()
        for told in ({KEY: f"PLAINTEXT://{self.told}"}, {}):
            resource = confluent.ConfigResource(confluent.ResourceType.BROKER, "2", set_config=told)
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", DeprecationWarning)
                (future,) = admin.alter_configs([resource]).values()
            self.assertIsNone(future.result(30))
            self.wait_said(self.told if told else self.address(2))

    def kafka_configs(self, *words):
        link = os.path.join(self.cluster.directory, "kafka-configs.sh")
        if not os.path.lexists(link):
            os.symlink(os.path.join(self.cluster.bin, "barnabas"), link)
        ran = subprocess.run([link, "--bootstrap-server", self.address(1), "--entity-type", "brokers",
                              "--entity-name", "2", *words], capture_output=True, text=True,
                             timeout=60)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return ran.stdout

    def test_the_script_that_people_know_does_it(self):
        self.assertEqual(
            self.kafka_configs("--alter", "--add-config", f"{KEY}=[PLAINTEXT://{self.told}]"),
            "Completed updating config for broker 2.\n")
        self.wait_said(self.told)
        self.assertIn(f"  {KEY}=PLAINTEXT://{self.told} sensitive=false synonyms="
                      f"{{DYNAMIC_BROKER_CONFIG:{KEY}=PLAINTEXT://{self.told}",
                      self.kafka_configs("--describe"))
        self.kafka_configs("--alter", "--delete-config", KEY)
        self.wait_said(self.address(2))

    def test_what_cannot_be_is_refused_in_four_parts(self):
        for wrong, why in (("OUTSIDE://x:9092", "has no listener of that name, only PLAINTEXT"),
                           ("broker.lan", "NAME://HOST:PORT"),
                           ("broker.lan:0", "from 1 to 65535"),
                           ("0.0.0.0:9092", "no client can connect to that"),
                           ("auto", "only in the broker's file")):
            ran = self.set(f"advertised={wrong}", check=False)
            self.assertEqual(ran.returncode, 1, wrong)
            self.assertIn("change the settings of node 2", ran.stderr)
            self.assertIn("INVALID_CONFIG 40", ran.stderr)
            self.assertIn(why, ran.stderr)
            self.assertIn("barnabas config", ran.stderr)
        ran = self.cluster.barnabas("config", "set", "--cluster", f"advertised={self.told}",
                                    check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("a per-broker setting", ran.stderr)
        self.assertEqual(json.loads(self.cluster.barnabas(
            "config", "get", "--node", 2, "advertised", "--format", "json").stdout)["configs"][0]
            ["value"], "auto")


if __name__ == "__main__":
    harness.main()
