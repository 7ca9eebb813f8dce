"""One Apache Kafka node, broker and controller combined, on loopback."""

import os
import tempfile
from collections.abc import Mapping
from pathlib import Path

import harness

# isort: split
import apache_kafka  # harness puts it on the path

JARS = os.environ.get("BARNABAS_KAFKA", "")


class KafkaNode:
    def __init__(self, settings: Mapping[str, object]) -> None:
        directory = Path(tempfile.mkdtemp(prefix="kafka-", dir=harness.temporary()))
        self.port = harness.free_ports(2)
        self.data = str(directory / "data")
        broker, controller = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.port + 1}"
        self.properties = apache_kafka.write_properties(directory / "server.properties", {
            "process.roles": "broker,controller",
            "node.id": 1,
            "listeners": f"PLAINTEXT://{broker},CONTROLLER://{controller}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@{controller}",
            "log.dirs": self.data,
            "log.initial.task.delay.ms": 0,
            "log.cleaner.dedupe.buffer.size": 4 << 20,
            **settings,
        })
        java = ["java", *apache_kafka.QUICK_START, "-Xmx512m", "-cp", f"{JARS}/*"]
        self.server = apache_kafka.Server(java, directory / "output", harness.Ended)
        self.server.format(self.properties)

    def start(self) -> None:
        self.server.start(self.properties)
        self.server.wait_until_started(180)
