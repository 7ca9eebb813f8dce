"""Three controllers and three brokers of Apache Kafka, to compare with. The jars stay in ~/.cache/barnabas-kafka."""

import os
import subprocess
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from bench import ClusterError

# isort: split
from apache_kafka import Server, write_properties  # bench puts it on the path

START_SECONDS_MAX = 180
VERSION = "4.4.0"
JARS = os.path.expanduser(f"~/.cache/barnabas-kafka/{VERSION}")
POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>barnabas</groupId><artifactId>kafka</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>%s</dependencies>
</project>"""
ARTIFACTS = [("org.apache.kafka", "kafka_2.13", VERSION), ("org.apache.kafka", "kafka-server", VERSION),
             *(("org.apache.logging.log4j", name, "2.25.1")
               for name in ("log4j-api", "log4j-core", "log4j-slf4j-impl"))]
# As Kafka's own scripts start it.
JVM = ["-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
       "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true", "-Xms1g", "-Xmx1g"]


def fetch_jars() -> None:
    if os.path.exists(os.path.join(JARS, "complete")):
        return
    print(f"  fetching Apache Kafka {VERSION}", flush=True)
    os.makedirs(JARS, exist_ok=True)
    pom = os.path.join(JARS, "pom.xml")
    with open(pom, "w", encoding="utf-8") as file:
        file.write(POM % "".join(
            f"<dependency><groupId>{group}</groupId><artifactId>{artifact}</artifactId>"
            f"<version>{version}</version></dependency>" for group, artifact, version in ARTIFACTS))
    run(["mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", "-DincludeScope=runtime",
         f"-DoutputDirectory={JARS}"])
    open(os.path.join(JARS, "complete"), "w", encoding="utf-8").close()


def run(command: list[str]) -> None:
    try:
        ran = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError as error:
        raise ClusterError(f"run {command[0]}", f"{error}; install it, or measure without Kafka") from error
    if ran.returncode != 0:
        raise ClusterError(f"run {' '.join(command[:1] + command[-3:])}", ran.stdout + ran.stderr)


class Kafka:
    """As much of a Cluster as Bench uses."""

    def __init__(self, directory: str, kafka_port: int, controller_port: int,
                 more_settings: Callable[[str, int, int], Mapping[str, object]] = lambda role, number, port: {},
                 environment: Mapping[str, str] | None = None) -> None:
        self.directory = directory
        self.nodes: list[Any] = []
        self.files: list[Path] = []
        self.bootstrap = ",".join(f"127.0.0.1:{kafka_port + i}" for i in range(3))
        voters = ",".join(f"{100 + i}@127.0.0.1:{controller_port + i}" for i in range(3))
        os.makedirs(directory)
        for i in range(6):
            controller = i < 3
            name, port = ("CONTROLLER", controller_port + i) if controller else (
                "PLAINTEXT", kafka_port + i - 3)
            role = "controller" if controller else "broker"
            self.files.append(write_properties(Path(directory, f"{i}.properties"), {
                "process.roles": role,
                "node.id": 100 + i if controller else i,
                "listeners": f"{name}://127.0.0.1:{port}",
                "controller.listener.names": "CONTROLLER",
                "controller.quorum.voters": voters,
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "log.dirs": os.path.join(directory, str(i)),
                "min.insync.replicas": 2,
                "log.retention.check.interval.ms": 1000,
                **more_settings(role, i % 3 + 1, port),
            }))
        for file in self.files:
            node = Server(["java", *JVM, "-cp", f"{JARS}/*"], Path(f"{file}.out"),
                          lambda reason: ClusterError("start Apache Kafka", reason), env=environment)
            node.format(file)
            self.nodes.append(node)
        for node, file in zip(self.nodes, self.files, strict=True):
            node.start(file)

    @staticmethod
    def kill(node: Any) -> None:
        node.kill()

    def create_topic(self, bench: Any, topic: str, partitions: int, config: str = "") -> None:
        """Waits for the brokers to start."""
        words = ["--topic", topic, "--partitions", partitions, "--rf", 3, *(["--config", config] if config else [])]
        deadline = time.monotonic() + START_SECONDS_MAX
        while True:
            try:
                bench.kload(self, "create", *words)
                return
            except ClusterError:
                if time.monotonic() > deadline or not all(node.alive() for node in self.nodes):
                    raise
                time.sleep(0.2)
