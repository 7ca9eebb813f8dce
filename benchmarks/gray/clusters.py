"""Barnabas and Apache Kafka at their defaults, each on the chaos suite's namespaces and loop devices."""

import contextlib
import json
import re
from pathlib import Path
from typing import Any

import apache_kafka
from host import CannotRun
from kafka_cluster import JARS, JVM, START_SECONDS_MAX
from testbed import NODES_PER_ROLE, Server, Testbed

DISK_BYTES = 8 << 30  # sparse
PARTITIONS = 2 * NODES_PER_ROLE
FIRST_KAFKA_CONTROLLER = 100  # Kafka's controllers and brokers share one range of ids
KAFKA_JAVA = ["java", *JVM, "-cp", f"{JARS}/*"]


class BarnabasCluster(Testbed):  # type: ignore[misc, unused-ignore]
    def __init__(self, directory: Path, binaries: Path, cleanup: contextlib.ExitStack) -> None:
        super().__init__(directory, binaries, 0, cleanup)
        self.settings = self.controller_settings = {"allow.insecure.listener": "true"}
        self.history.mkdir()
        self.prepare({"network", "disk"}, DISK_BYTES)
        for reason in self.unavailable.values():
            raise CannotRun(reason)

    def properties_of(self, node: Server) -> dict[str, Any]:
        """The test harness sets a number of threads."""
        return {key: value for key, value in super().properties_of(node).items() if key != "num.network.threads"}

    def try_tool(self, *words: object) -> str:
        """Empty if the command fails."""
        try:
            return str(self.kafka_tool(*words))
        except CannotRun:
            return ""

    def create_topics(self, names: list[str]) -> None:
        """Starts the nodes that are stopped. Returns when all replicas are in sync, and the preferred ones lead."""
        replicas = [[(first + place) % NODES_PER_ROLE + 1 for place in range(NODES_PER_ROLE)]
                    for first in range(PARTITIONS)]
        assignment = ",".join(":".join(map(str, brokers)) for brokers in replicas)

        def is_ready(name: str) -> bool:
            self.try_tool("kafka-topics", "--create", "--if-not-exists", "--topic", name, "--replica-assignment",
                          assignment, "--config", "min.insync.replicas=2")
            self.try_tool("kafka-leader-election", "--election-type", "preferred", "--all-topic-partitions")
            described = self.try_tool("kafka-topics", "--describe", "--topic", name)
            return [(int(leader), len(isr.split(","))) for leader, isr in re.findall(
                r"Leader: (\d+).*Isr: ([\d,]+)", described)] == [(brokers[0], NODES_PER_ROLE) for brokers in replicas]

        self.start_nodes(self.nodes)
        for name in names:
            if not self.poll_until(lambda name=name: is_ready(name), START_SECONDS_MAX, every=0.5):
                raise CannotRun(f"{name} was not in sync within {START_SECONDS_MAX} s:\n"
                                + "\n".join(f"{node.name}: {self.last_words(node)}" for node in self.nodes))


class KafkaCluster(BarnabasCluster):
    def __init__(self, directory: Path, binaries: Path, cleanup: contextlib.ExitStack) -> None:
        super().__init__(directory, binaries, cleanup)
        formatter = apache_kafka.Server(["java", *apache_kafka.QUICK_START, "-cp", f"{JARS}/*"],
                                        directory / "log" / "format.out", CannotRun)
        for node in self.nodes:
            formatter.format(apache_kafka.write_properties(directory / "format.properties", self.properties_of(node)))

    @staticmethod
    def id_of(node: Server) -> int:
        return int(node.number + (FIRST_KAFKA_CONTROLLER if node.role == "controller" else 0))

    def properties_of(self, node: Server) -> dict[str, Any]:
        listener = "CONTROLLER" if node.role == "controller" else "PLAINTEXT"
        return {"process.roles": node.role, "node.id": self.id_of(node), "log.dirs": self.directories_of(node)[0],
                "listeners": f"{listener}://{node.address}:{node.port}", "controller.listener.names": "CONTROLLER",
                "controller.quorum.voters": ",".join(f"{self.id_of(voter)}@{voter.address}:{voter.port}"
                                                     for voter in self.of("controller"))}

    def command_of(self, node: Server, properties: Path) -> list[str]:
        return [*KAFKA_JAVA, "kafka.Kafka", str(properties)]

    def find_roles(self) -> None:
        states = [json.loads((self.directories_of(node)[0] / "__cluster_metadata-0" / "quorum-state").read_bytes())
                  for node in self.of("controller")]
        _, active = max((state["leaderEpoch"], state["leaderId"]) for state in states)
        self.roles = {"leader": self.of("broker"),
                      "controller": [node for node in self.of("controller") if self.id_of(node) == active]}
