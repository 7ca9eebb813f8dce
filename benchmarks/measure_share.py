#!/usr/bin/env python3
"""Measures share groups on Barnabas and on Apache Kafka in turn, both at their default durability.

    benchmarks/measure_share.py                     builds with --config=opt first
    benchmarks/measure_share.py --bin DIR --short   under 2 minutes

Each run is a new group that drains a topic of six partitions. The members are Java's KafkaShareConsumer with its
defaults, so each fetch accepts the previous records. The time runs from when every member has its assignment until the
last record has arrived. CPU is that of all brokers and controllers. Needs a JDK and Maven.
"""

import argparse
import glob
import os
import subprocess
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402
from kafka_cluster import JARS, Kafka, fetch_jars  # noqa: E402

MEMBERS = {"1 member": 1, "6 members": 6}
# For both clusters. They only shorten the wait for a new group's assignment.
SETTINGS = {"group.share.heartbeat.interval.ms": 500, "group.share.min.heartbeat.interval.ms": 500,
            "offsets.topic.num.partitions": 6, "share.coordinator.state.topic.num.partitions": 6}


class Client:
    """A Java program of this folder, which reads commands and prints results."""

    def __init__(self, program: str, log: str) -> None:
        jars = [jar for name in ("kafka-clients", "slf4j-api") for jar in glob.glob(f"{JARS}/{name}-*.jar")]
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), program)
        self.program, self.log = program, log
        with open(log, "w", encoding="utf-8") as errors:
            self.process = subprocess.Popen(
                ["java", "-Xms1g", "-Xmx1g", "-XX:+UseSerialGC", "-cp", ":".join(jars), source],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)

    def send(self, *words: object) -> None:
        assert self.process.stdin
        print(*words, file=self.process.stdin, flush=True)

    def read(self) -> list[str]:
        assert self.process.stdout
        words: list[str] = self.process.stdout.readline().split()
        if not words:
            with open(self.log, encoding="utf-8") as errors:
                raise ClusterError(f"run {self.program}", errors.read()[-3000:])
        return words


class Shares(Bench):  # type: ignore[misc, unused-ignore]
    targets = {f"{name}, records per second: Barnabas / Kafka": ">= 1.5" for name in MEMBERS}

    def __init__(self, args: argparse.Namespace) -> None:
        if args.short:
            args.runs, args.warm_up, args.records = 2, 15, 400_000
        super().__init__(args)

    def start(self) -> dict[str, Any]:
        ours = self.fresh(SETTINGS)
        ours.up()
        systems = {"Barnabas": ours}
        if not self.args.without_kafka:
            systems["Kafka"] = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10,
                                     self.args.controller_port + 10, lambda role, number, port: SETTINGS)
            self.clusters.append(systems["Kafka"])
        return systems

    def drain(self, client: Client, cluster: Any, members: int) -> dict[str, float]:
        def cpu_seconds() -> float:
            return float(sum(processes.cpu_seconds(node.pid) for node in cluster.nodes))

        client.send("consume", cluster.bootstrap, self.args.records, members)
        client.read()
        before = cpu_seconds()
        seconds, repeats = map(float, client.read())
        if repeats:
            print(f"  {repeats:.0f} records were delivered again", flush=True)
        return {"records per second": self.args.records / seconds,
                "server CPU us per record": (cpu_seconds() - before) * 1e6 / self.args.records}

    def measure(self, client: Client) -> None:
        systems = self.start()
        for name, cluster in systems.items():
            client.send("fill", cluster.bootstrap, self.args.records, self.args.size)
            client.read()
            seconds = self.args.warm_up if name == "Kafka" else 0
            print(f"  warming {name} up", flush=True)
            until = time.monotonic() + seconds
            self.drain(client, cluster, max(MEMBERS.values()))
            while time.monotonic() < until:
                self.drain(client, cluster, max(MEMBERS.values()))
        for label, members in MEMBERS.items():
            for _ in range(self.args.runs):
                runs = {name: self.drain(client, cluster, members) for name, cluster in systems.items()}
                for figure, ours in runs["Barnabas"].items():
                    for name, run in runs.items():
                        self.note(f"{label}, {figure}: {name}", round(run[figure], 2))
                    if "Kafka" in runs and runs["Kafka"][figure] > 0:
                        self.note(f"{label}, {figure}: Barnabas / Kafka", round(ours / runs["Kafka"][figure], 3))

    def rate(self) -> None:
        fetch_jars()
        client = Client("ShareLoad.java", os.path.join(self.args.dir, "client.log"))
        try:
            self.measure(client)
        finally:
            client.process.kill()
            client.process.wait()


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=120, help="seconds of load before Kafka counts")
    parser.add_argument("--records", type=int, default=2_000_000, help="in the topic")
    parser.add_argument("--size", type=int, default=256, help="bytes of a record")
    parser.add_argument("--short", action="store_true", help="2 runs of 400,000 records, and 15 s of warm-up")
    parser.add_argument("--without-kafka", action="store_true", help="measure only Barnabas")


if __name__ == "__main__":
    sys.exit(main(Shares, ["rate"], __doc__, {}, options))
