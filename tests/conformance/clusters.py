"""Starts a layout on Apache Kafka or Barnabas.

Call this only in a network and PID namespace of its own: ports are fixed, and the processes end with the namespace.
"""

import json
import os
import struct
import subprocess

import fetch
import harness
import layouts
import wire
from apache_kafka import CLUSTER_ID, Server, write_properties
from cluster import Cluster
from confluent_kafka import Consumer, Producer, TopicPartition, admin
from model import HERE, CannotRun

CONTROLLER_PORT = 9000
TOXIPROXY = "127.0.0.1:8474"
# Sarama's tests expect the proxy of broker N on port 29090 + N.
PROXY_PORTS, BEHIND_PROXY_PORTS = 29090, 19090
_LOGIN_MODULES = "org.apache.kafka.common.security"


def kafka_class_path():
    return fetch.java_classes("kafka-nodes", [HERE / "KafkaNodes.java"])


def toxiproxy():
    def make(folder):
        source = fetch.go_module("github.com/Shopify/toxiproxy/v2", "v2.13.0", checksum, folder)
        fetch.run("go", "build", "-buildvcs=false", "-o", folder / "toxiproxy", "./cmd/server", directory=source)

    checksum = "h1:+SASZmq0GBNEc38gHzWvWkntJCk7olgfZr1sP6O/Bhk="
    return fetch.cached("toxiproxy", checksum, make) / "toxiproxy"


def broker_settings(layout, broker):
    ports = {"PLAINTEXT": (layout.port(broker),) * 2, "SASL_PLAINTEXT": (layout.sasl_port(broker),) * 2}
    if layout.proxied:
        ports["PROXIED"] = (BEHIND_PROXY_PORTS + broker, PROXY_PORTS + broker)
    replicas = min(layout.brokers, 3)
    user, password = layouts.PLAIN_USER
    return {
        "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, (port, _) in ports.items()),
        "advertised.listeners": ",".join(f"{name}://{layout.host}:{port}" for name, (_, port) in ports.items()),
        "listener.security.protocol.map":
            "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "PLAINTEXT",
        **({"broker.rack": broker} if layout.brokers > 1 else {}),
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config":
            f'{_LOGIN_MODULES}.plain.PlainLoginModule required user_{user}="{password}";',
        "offsets.topic.num.partitions": 5,
        "offsets.topic.replication.factor": replicas,
        "transaction.state.log.num.partitions": 5,
        "transaction.state.log.replication.factor": replicas,
        "transaction.state.log.min.isr": min(replicas, 2),
        "log.cleaner.dedupe.buffer.size": 4 << 20,
        **layout.settings,
    }


class Kafka:
    """Node 1 is also the controller."""

    def __init__(self, layout, folder):
        # Kafka syncs several files for each new partition, and tests give it only seconds to create their topics.
        (folder / "data").mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", folder / "data"], check=True)
        files = [folder / f"kafka-{broker}.properties" for broker in range(1, layout.brokers + 1)]
        for broker, file in enumerate(files, 1):
            settings = {**broker_settings(layout, broker), **self.own_settings(layout),
                        "node.id": broker, "log.dirs": folder / f"data/{broker}"}
            if broker == 1:
                settings["process.roles"] += ",controller"
                settings["listeners"] += f",CONTROLLER://127.0.0.1:{CONTROLLER_PORT}"
            write_properties(file, settings)
        java = [*fetch.JAVA, "-Xms1g", "-Xmx3g", f"-Djava.io.tmpdir={folder}", "-cp", kafka_class_path()]
        self.server = Server(java, folder / "kafka.log", start_new_session=True)
        self.server.start(CLUSTER_ID, *files, main="KafkaNodes")
        self.server.wait_until_started(300, "All nodes started")

    @staticmethod
    def own_settings(layout):
        replicas = min(layout.brokers, 3)
        return {
            "process.roles": "broker",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@127.0.0.1:{CONTROLLER_PORT}",
            "share.coordinator.state.topic.num.partitions": 5,
            "share.coordinator.state.topic.replication.factor": replicas,
            "share.coordinator.state.topic.min.isr": min(replicas, 2),
            "log.initial.task.delay.ms": 0,
            "num.network.threads": 1,
            "num.io.threads": 4,
            **{f"listener.name.sasl_plaintext.scram-sha-{bits}.sasl.jaas.config":
               f"{_LOGIN_MODULES}.scram.ScramLoginModule required;" for bits in (256, 512)},
        }

    def dead(self):
        return [] if self.server.alive() else ["Apache Kafka"]


class Barnabas(Cluster):
    def __init__(self, layout, folder):
        super().__init__(folder)
        self.layout, self.bin, self.patience = layout, os.environ["BARNABAS_BIN"], 120
        # As long as Apache Kafka's: the tests keep every core busy.
        self.controller_settings = {"broker.session.timeout.ms": 9000}
        self.define(1, layout.brokers, CONTROLLER_PORT, layout.port(1))
        self.up()

    def properties_of(self, node):
        settings = broker_settings(self.layout, node.number) if node.role == "broker" else {}
        return {**super().properties_of(node), **settings}

    def dead(self):
        return [f"{node.name}: {self.last_words(node)}" for node in self.nodes if not node.alive()]


def start_proxies(layout, folder):
    proxies = [{"name": f"kafka{broker}", "enabled": True, "listen": f"127.0.0.1:{PROXY_PORTS + broker}",
                "upstream": f"127.0.0.1:{BEHIND_PROXY_PORTS + broker}"} for broker in range(1, layout.brokers + 1)]
    (folder / "toxiproxy.json").write_text(json.dumps(proxies))
    host, port = TOXIPROXY.split(":")
    subprocess.Popen([toxiproxy(), "-host", host, "-port", port, "-config", folder / "toxiproxy.json"],
                     env={"LOG_LEVEL": "fatal"}, stdout=subprocess.DEVNULL)


def set_up(layout):
    """Adds the users and creates the internal topics, so that the first tests do not wait for them."""
    users = ((layouts.SCRAM_256_USER, admin.ScramMechanism.SCRAM_SHA_256),
             (layouts.SCRAM_512_USER, admin.ScramMechanism.SCRAM_SHA_512))
    settings = {"bootstrap.servers": layout.bootstrap, "log_level": 0}
    client = admin.AdminClient(settings)
    changes = [admin.UserScramCredentialUpsertion(user, admin.ScramCredentialInfo(mechanism, 4096), password.encode())
               for (user, password), mechanism in users]
    for done in client.alter_user_scram_credentials(changes).values():
        done.result(60)
    consumer = Consumer({**settings, "group.id": "set-up"})
    harness.wait_until("the group coordinator serves", lambda: consumer.committed([TopicPartition("set-up", 0)], 10),
                       120, every=0.5)
    consumer.close()
    Producer({**settings, "transactional.id": "set-up"}).init_transactions(120)


def api_versions(layout):
    """{key: [lowest, highest]}, as broker 1 announces them."""
    with wire.Connection(layout.port(1)) as connection:
        response = connection.ask(wire.header(18, 0))
    return {key: [low, high] for key, low, high in struct.iter_unpack(">hhh", response[10:])}


def start(system, layout, folder):
    """The running cluster. Its dead() names the processes that have ended."""
    try:
        if layout.proxied:
            start_proxies(layout, folder)
        cluster = (Kafka if system == "kafka" else Barnabas)(layout, folder)
        set_up(layout)
    except Exception as error:
        raise CannotRun(f"cannot start the cluster {layout.name} on {system}: {str(error) or repr(error)}") from error
    return cluster
