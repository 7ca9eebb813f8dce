#!/usr/bin/env python3
"""Measures Barnabas and Apache Kafka in turn on one machine, so that its speed cancels out.

    benchmarks/beside_kafka.py                 both sections, builds with --config=opt first
    benchmarks/beside_kafka.py sync --runs 3

Sections: sync throughput. Both clusters run all the time, with three controllers, three brokers and
the same topics. Replicated is what Kafka does by default; on disk is flush.messages=1 there. Kafka is
warmed up first: a JVM gets faster for minutes. Needs java, Maven and 25 GB of disk. The jars stay in
~/.cache/barnabas-kafka.
"""

import os
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402
from apache_kafka import Server, write_properties  # noqa: E402

VERSION = "4.3.1"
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
MODES = {"replicated": ("acks.durability=replicated", ""),
         "on disk": ("acks.durability=durable", "flush.messages=1")}


def fetch_jars():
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


def run(command):
    try:
        ran = subprocess.run(command, capture_output=True, text=True)
    except FileNotFoundError as error:
        raise ClusterError(f"run {command[0]}", f"{error}; install it, or measure.py without Kafka")
    if ran.returncode != 0:
        raise ClusterError(f"run {' '.join(command[:1] + command[-3:])}", ran.stdout + ran.stderr)


class Kafka:
    """As much of a Cluster as Bench uses."""

    def __init__(self, directory, kafka_port, controller_port, more_settings=lambda role, number, port: {},
                 environment=None):
        self.directory = directory
        self.nodes = []
        self.bootstrap = ",".join(f"127.0.0.1:{kafka_port + i}" for i in range(3))
        voters = ",".join(f"{100 + i}@127.0.0.1:{controller_port + i}" for i in range(3))
        os.makedirs(directory)
        files = self.files = []
        for i in range(6):
            controller = i < 3
            name, port = ("CONTROLLER", controller_port + i) if controller else (
                "PLAINTEXT", kafka_port + i - 3)
            role = "controller" if controller else "broker"
            files.append(write_properties(Path(directory, f"{i}.properties"), {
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
        for file in files:
            node = Server(["java", *JVM, "-cp", f"{JARS}/*"], Path(f"{file}.out"),
                          lambda reason: ClusterError("start Apache Kafka", reason), env=environment)
            node.format(file)
            self.nodes.append(node)
        for node, file in zip(self.nodes, files):
            node.start(file)

    @staticmethod
    def kill(node):
        node.kill()


class BesideKafka(Bench):
    kafka = ours = None

    def both(self):
        """Starts both clusters, creates the topics and warms Kafka up, once."""
        if self.kafka is not None:
            return
        fetch_jars()
        self.ours = self.fresh()
        self.ours.up()
        self.kafka = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10,
                           self.args.controller_port + 10)
        self.clusters.append(self.kafka)
        for (mode, (own, theirs)) in MODES.items():
            for name, partitions in (("one", 1), ("load", 6)):
                topic = f"{name}-{mode.replace(' ', '-')}"
                self.create(self.ours, topic, partitions, "-c", own)
                self.kafka_topic(topic, partitions, theirs)
        # Small enough to stay small.
        self.kafka_topic("warm", 6, "retention.bytes=33554432,segment.bytes=16777216,"
                         "file.delete.delay.ms=1000")
        print(f"  warming Kafka up for {self.args.warm_up} s", flush=True)
        until = time.monotonic() + self.args.warm_up
        while time.monotonic() < until:
            self.kload(self.kafka, "produce", "--topic", "warm", "--seconds", 5)
            for mode in MODES:
                self.kload(self.kafka, "sync", "--topic", f"one-{mode.replace(' ', '-')}",
                           "--seconds", 5)

    def kafka_topic(self, topic, partitions, config):
        words = ["--topic", topic, "--partitions", partitions, "--rf", 3]
        deadline = time.monotonic() + 60
        while True:
            try:
                return self.kload(self.kafka, "create", *words, *(["--config", config] if config else []))
            except ClusterError:
                if time.monotonic() > deadline or not all(node.alive() for node in self.kafka.nodes):
                    raise
                time.sleep(0.2)

    def in_turn(self, load, mode, figure, value, *words):
        """The same load on one after the other, and how the two figures compare."""
        topic = f"{load[0]}-{mode.replace(' ', '-')}"
        for _ in range(self.args.runs):
            used = []
            for name, cluster in (("Barnabas", self.ours), ("Kafka", self.kafka)):
                out = self.kload(cluster, load[1], "--topic", topic, *words)
                if out["errors"] or not all(node.alive() for node in cluster.nodes):
                    raise ClusterError(f"measure {name}", f"{out['errors']} records failed")
                used.append(out[value])
                self.note(f"{figure}, {mode}: {name}", out[value], detail=out)
            self.note(f"{figure}, {mode}: Barnabas / Kafka", round(used[0] / used[1], 3))

    def sync(self):
        self.both()
        for mode in MODES:
            self.in_turn(("one", "sync"), mode, "CPU us of a record in flight alone",
                         "server_cpu_us_per_record", "--seconds", self.args.seconds)

    def throughput(self):
        self.both()
        for mode in MODES:
            self.in_turn(("load", "produce"), mode, "CPU-s per GB at full rate", "server_cpu_s_per_gb",
                         "--size", 1024, "--count", 500_000)


def options(parser):
    parser.add_argument("--warm-up", type=int, default=120, help="seconds of load before Kafka counts")


if __name__ == "__main__":
    sys.exit(main(BesideKafka, ["sync", "throughput"], __doc__, {"kload": "benchmarks/kload"}, options))
