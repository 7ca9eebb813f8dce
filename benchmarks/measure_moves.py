#!/usr/bin/env python3
"""Measures partition moves against their targets.

    benchmarks/measure_moves.py                     builds first
    benchmarks/measure_moves.py --short --bin DIR   under three minutes; DIR also has kload and plan_bench

Sections: rate (an unthrottled move, in turn with Apache Kafka), throttle (its accuracy), latency (produce p99 on
the partitions that a throttled move copies) and plan (100,000 partitions). Both systems are driven through the Kafka
API. Barnabas syncs the copy before it deletes the old replica; Kafka does not.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main
from kafka_cluster import Kafka, fetch_jars

PARTITIONS = 6
RECORD_BYTES = 1024
OUR_BROKERS, KAFKA_BROKERS = [1, 2, 3], [3, 4, 5]
POLL_SECONDS = 0.05
LONGEST_WAIT_SECONDS = 300
RATE_RATIO = "unthrottled move: Barnabas / Kafka"
THROTTLE_RATIO = "throttled move: rate / throttle"
P99_RATIO = "produce p99: during a throttled move / before"
PLAN_SECONDS, PLAN_MIB = "plan: seconds", "plan: peak MiB"


class Topic:
    """A topic whose replicas each move on to the next of three brokers."""

    def __init__(self, bench: Moves, cluster: Any, brokers: list[int], name: str, replicas: int) -> None:
        self.bench, self.cluster, self.brokers, self.name, self.replicas = bench, cluster, brokers, name, replicas
        self.shift = 0
        self.create()
        bench.kload(cluster, "produce", "--topic", name, "--size", RECORD_BYTES,
                    "--count", bench.args.megabytes * 1_000_000 // RECORD_BYTES)

    def create(self) -> None:
        """Retries while the brokers start."""
        assignment = ",".join(":".join(map(str, each)) for each in self.assignment())
        deadline = time.monotonic() + LONGEST_WAIT_SECONDS
        while True:
            try:
                self.ask("kafka-topics", "--create", "--if-not-exists", "--topic", self.name,
                         "--replica-assignment", assignment, "--config", "min.insync.replicas=1")
                return
            except ClusterError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(1)

    def assignment(self) -> list[list[int]]:
        return [[self.brokers[(index + self.shift + replica) % 3] for replica in range(self.replicas)]
                for index in range(PARTITIONS)]

    def run(self, tool: str, *words: object) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.bench.tool("barnabas", tool, "--bootstrap-server", self.cluster.bootstrap, *words),
                              capture_output=True, text=True)

    def ask(self, tool: str, *words: object) -> str:
        ran = self.run(tool, *words)
        if ran.returncode != 0:
            raise ClusterError(f"run {tool} {words[0]}", ran.stdout + ran.stderr)
        return ran.stdout

    def reassign(self, *words: object) -> None:
        path = os.path.join(self.bench.args.dir, "move.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"partitions": [{"topic": self.name, "partition": index, "replicas": replicas}
                                      for index, replicas in enumerate(self.assignment())]}, file)
        self.ask("kafka-reassign-partitions", *words, "--reassignment-json-file", path)

    def is_moving(self) -> bool:
        return self.name in self.ask("kafka-reassign-partitions", "--list")

    def sizes(self) -> dict[tuple[int, str], int]:
        """By broker and partition."""
        brokers = json.loads(self.ask("kafka-log-dirs", "--describe", "--topic-list", self.name).splitlines()[-1])
        return {(broker["broker"], partition["partition"]): partition["size"] for broker in brokers["brokers"]
                for directory in broker["logDirs"] for partition in directory["partitions"]}

    def move(self, *words: object) -> tuple[dict[int, int], float]:
        """Moves a topic with one replica. Returns the bytes that each broker sent, and the seconds."""
        sizes = self.sizes()
        sent = dict.fromkeys(self.brokers, 0)
        for index, (broker,) in enumerate(self.assignment()):
            sent[broker] += sizes[broker, f"{self.name}-{index}"]
        os.sync()  # writeback of earlier data is not part of the move
        self.shift += 1
        start = time.monotonic()
        self.reassign("--execute", *words)
        wait(f"{self.name} has moved", lambda: not self.is_moving())
        seconds = time.monotonic() - start
        self.reassign("--verify")
        return sent, seconds


def wait(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + LONGEST_WAIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise ClusterError(f"wait until {what}", f"not within {LONGEST_WAIT_SECONDS} s")
        time.sleep(POLL_SECONDS)


class Moves(Bench):  # type: ignore[misc]
    targets = {RATE_RATIO: ">= 1.5", THROTTLE_RATIO: "0.9 to 1.1", P99_RATIO: "<= 2", PLAN_SECONDS: "<= 1",
               PLAN_MIB: "<= 200"}

    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        if args.short:
            args.runs, args.seconds, args.megabytes = 3, 5, min(args.megabytes, 500)

    def our_topic(self, name: str, replicas: int) -> Topic:
        cluster = self.fresh()
        cluster.up()
        return Topic(self, cluster, OUR_BROKERS, name, replicas)

    def rate(self) -> None:
        fetch_jars()
        ours = self.our_topic("bulk", 1)
        kafka = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10, self.args.controller_port + 10,
                      lambda *_: {"log.segment.delete.delay.ms": 1000})
        self.clusters.append(kafka)
        theirs = Topic(self, kafka, KAFKA_BROKERS, "bulk", 1)
        for _ in range(3):  # a JVM is slow at first
            theirs.move()
        for _ in range(self.args.runs):
            rates = []
            for name, topic in (("Barnabas", ours), ("Kafka", theirs)):
                sent, seconds = topic.move()
                rates.append(sum(sent.values()) / seconds / 1e6)
                self.note(f"unthrottled move, MB/s: {name}", round(rates[-1], 1))
            self.note(RATE_RATIO, round(rates[0] / rates[1], 2))
        self.end(kafka)
        self.end(ours.cluster)

    def throttle(self) -> None:
        topic = self.our_topic("throttled", 1)
        limit = self.args.megabytes * 1_000_000 // 3 // (2 * self.args.seconds)
        for _ in range(1 if self.args.short else self.args.runs):
            sent, seconds = topic.move("--throttle", limit)
            self.note(THROTTLE_RATIO, round(max(sent.values()) / seconds / limit, 3), throttle=limit)
        self.end(topic.cluster)

    def latency(self) -> None:
        topic = self.our_topic("busy", 2)
        # Slow enough that the move outlasts the measurement.
        limit = min(10_000_000, self.args.megabytes * 1_000_000 // 3 // (2 * self.args.seconds + 4))

        def p99(figure: str) -> float:
            out = self.kload(topic.cluster, "produce", "--topic", topic.name, "--rate", 1000, "--linger-ms", 0,
                             "--seconds", self.args.seconds + 1, "--warmup", 1)
            if out["errors"]:
                raise ClusterError("measure latency", f"{out['errors']} records failed")
            self.note(f"produce p99, us: {figure}", out["ack_us"]["p99"], throttle=limit)
            return float(out["ack_us"]["p99"])

        for _ in range(self.args.runs):
            os.sync()
            before = p99("before")
            topic.shift = 1
            topic.reassign("--execute", "--throttle", limit)
            during = p99("during a throttled move")
            if not topic.is_moving():
                raise ClusterError("measure latency", "the move ended too early; raise --megabytes")
            topic.reassign("--cancel")
            self.note(P99_RATIO, round(during / before, 2))
            time.sleep(2)  # the brokers delete the cancelled copies
        self.end(topic.cluster)

    def plan(self) -> None:
        for brokers in (6, 30, 120):
            out = json.loads(subprocess.check_output(
                self.tool("plan_bench", f"--brokers={brokers}", f"--partitions={self.args.plan_partitions}")))
            self.note(PLAN_SECONDS, out["seconds"], brokers=brokers, detail=out)
            self.note(PLAN_MIB, out["peak_mib"], brokers=brokers)


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--short", action="store_true", help="three short runs on at most 500 MB")
    parser.add_argument("--megabytes", type=int, default=2000, help="size of the topic that moves")
    parser.add_argument("--plan-partitions", type=int, default=100_000)


if __name__ == "__main__":
    sys.exit(main(Moves, ["rate", "throttle", "latency", "plan"], __doc__,
                  {"kload": "benchmarks/kload", "plan_bench": "benchmarks"}, options))
