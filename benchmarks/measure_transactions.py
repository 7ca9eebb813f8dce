#!/usr/bin/env python3
"""Measures transactions on Barnabas and on Apache Kafka in turn, both at their default durability.

    benchmarks/measure_transactions.py                     builds first
    benchmarks/measure_transactions.py --bin DIR --short   under 3 minutes; DIR also needs kload

Sections: rate memory. A transaction writes two records of 1 KiB to two of six partitions, waits for them and commits.
The client is librdkafka, which has the original protocol. The commit time is that of EndTxn. Memory is the growth of
the brokers per new transactional id: resident memory for Barnabas, and the live heap for Kafka. Needs a JDK and Maven.
"""

import argparse
import concurrent.futures
import os
import re
import socket
import struct
import subprocess
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402
from kafka_cluster import Kafka, fetch_jars  # noqa: E402

TOPIC, PARTITIONS = "transactions", 6
PRODUCERS = {"1 producer": 1, "50 producers": 50}
FIND_COORDINATOR, INIT_PRODUCER_ID = 10, 22
RETRIABLE = {14, 15, 16, 51}
CONNECTIONS, WINDOW = 16, 250
MEMORY = "bytes per idle transactional id"


def string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def exchange(port: int, api: int, bodies: list[bytes]) -> list[bytes]:
    """Pipelines requests of version 1. Returns the responses without correlation id and throttle time."""
    header = struct.pack(">hhi", api, 1, 0) + string("bench")
    with socket.create_connection(("127.0.0.1", port), timeout=120) as link, link.makefile("rb") as stream:
        link.sendall(b"".join(struct.pack(">i", len(header + body)) + header + body for body in bodies))
        return [stream.read(struct.unpack(">i", stream.read(4))[0])[8:] for _ in bodies]


def create_ids(bootstrap_port: int, ids: list[str]) -> None:
    """A client library would need a producer, with threads and connections, for each id."""
    deadline = time.monotonic() + 120
    while ids:
        by_port: dict[int, list[str]] = {}
        found = exchange(bootstrap_port, FIND_COORDINATOR, [string(name) + b"\1" for name in ids])
        for name, response in zip(ids, found, strict=True):
            port = struct.unpack(">i", response[-4:])[0] if response[:2] == b"\0\0" else bootstrap_port
            by_port.setdefault(port, []).append(name)
        ids = []
        for port, names in by_port.items():
            responses = exchange(port, INIT_PRODUCER_ID, [string(name) + struct.pack(">i", 60_000) for name in names])
            for name, response in zip(names, responses, strict=True):
                code = struct.unpack_from(">h", response)[0]
                if code and (code not in RETRIABLE or time.monotonic() > deadline):
                    raise ClusterError(f"create the transactional id {name}", f"error code {code}")
                if code:
                    ids.append(name)


def live_heap(pid: int) -> int:
    histogram = subprocess.run(["jcmd", str(pid), "GC.class_histogram"], capture_output=True, text=True).stdout
    if not (total := re.search(r"^Total +\d+ +(\d+)", histogram, re.MULTILINE)):
        raise ClusterError("measure Kafka's heap with jcmd", histogram[-500:])
    return int(total[1])


class Transactions(Bench):  # type: ignore[misc, unused-ignore]
    targets = {**{f"{name}, per second: Barnabas / Kafka": ">= 1.5" for name in PRODUCERS},
               **{f"{name}, commit p99 ms: Barnabas / Kafka": "<= 0.5" for name in PRODUCERS},
               f"{MEMORY}: Barnabas": "<= 1024"}

    def __init__(self, args: argparse.Namespace) -> None:
        if args.short:
            args.runs, args.seconds, args.warm_up, args.ids = 2, 3, 25, 20_000
        super().__init__(args)
        self.systems: dict[str, Any] = {}

    def both(self) -> None:
        if self.systems:
            return
        ours = self.systems["Barnabas"] = self.fresh()
        ours.up()
        self.create(ours, TOPIC, PARTITIONS)
        if self.args.without_kafka:
            return
        fetch_jars()
        self.kafka = self.systems["Kafka"] = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10,
                                                   self.args.controller_port + 10)
        self.clusters.append(self.kafka)
        self.kafka.create_topic(self, TOPIC, PARTITIONS)
        print(f"  warming Kafka up for {self.args.warm_up} s", flush=True)
        self.load(self.kafka, 50, max(self.args.warm_up, 1))

    def load(self, cluster: Any, producers: int, seconds: int) -> Any:
        return self.kload(cluster, "txn", "--topic", TOPIC, "--partitions", PARTITIONS, "--producers", producers,
                          "--seconds", seconds)

    def compare(self, figure: str, values: dict[str, float]) -> None:
        for name, value in values.items():
            self.note(f"{figure}: {name}", round(value, 2))
        if values.get("Kafka", 0) > 0:
            self.note(f"{figure}: Barnabas / Kafka", round(values["Barnabas"] / values["Kafka"], 3))

    def rate(self) -> None:
        self.both()
        for label, producers in PRODUCERS.items():
            for _ in range(self.args.runs):
                runs = {name: self.load(cluster, producers, self.args.seconds)
                        for name, cluster in self.systems.items()}
                self.compare(f"{label}, per second", {name: run["transactions_s"] for name, run in runs.items()})
                for key in ("commit", "transaction"):
                    self.compare(f"{label}, {key} p99 ms",
                                 {name: run[f"{key}_us"]["p99"] / 1000 for name, run in runs.items()})
                self.compare(f"{label}, CPU us each",
                             {name: run["server_cpu_us_per_transaction"] for name, run in runs.items()})

    def growth_per_id(self, name: str, cluster: Any) -> float:
        port = int(cluster.bootstrap.split(",")[0].rsplit(":", 1)[1])

        def create(prefix: str, count: int) -> int:
            """Returns the brokers' memory afterwards."""
            ids = [f"{prefix}-application-instance-{number:09}" for number in range(count)]
            with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
                list(pool.map(lambda at: create_ids(port, ids[at:at + WINDOW]), range(0, count, WINDOW)))
            if name == "Kafka":
                return sum(live_heap(node.pid) for node in cluster.nodes[3:])
            return sum(1024 * int(processes.memory_kib(node.pid)[0])
                       for node in cluster.nodes if node.name.startswith("broker"))

        before = create("warm", self.args.ids // 4)  # opens every partition and fills the buffers
        return float((create("idle", self.args.ids) - before) / self.args.ids)

    def memory(self) -> None:
        self.both()
        self.compare(MEMORY, {name: self.growth_per_id(name, cluster) for name, cluster in self.systems.items()})


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=120, help="seconds of load before Kafka counts")
    parser.add_argument("--ids", type=int, default=200_000, help="transactional ids of the section memory")
    parser.add_argument("--short", action="store_true", help="2 runs of 3 s, 25 s of warm-up and 20,000 ids")
    parser.add_argument("--without-kafka", action="store_true", help="measure only Barnabas")


if __name__ == "__main__":
    sys.exit(main(Transactions, ["rate", "memory"], __doc__, {"kload": "benchmarks/kload"}, options))
