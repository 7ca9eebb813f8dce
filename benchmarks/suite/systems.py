"""The systems under test, behind one interface that uses only the Kafka protocol and /proc."""

import argparse
import contextlib
import itertools
import os
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

import machine
from bench import ClusterError, processes
from beside_kafka import Kafka, fetch_jars
from report import BARNABAS, KAFKA, KAFKA_SYNCED

START_SECONDS_MAX = 180
TOPIC_NUMBERS = itertools.count()

Figures = dict[str, float]


@dataclass
class System:
    name: str
    bench: Any
    cluster: Any
    topic_config: str = "min.insync.replicas=2"

    def kload(self, mode: str, topic: str, *words: object) -> dict[str, Any]:
        result: dict[str, Any] = self.bench.kload(self.cluster, mode, "--topic", topic, *words)
        if result.get("errors"):
            raise ClusterError(f"measure {self.name}", f"{result['errors']} records failed: {result.get('last_error')}")
        return result

    def create(self, partitions: int, replicas: int = 3) -> tuple[str, float]:
        """The new topic's name, and the seconds until a client saw all its leaders."""
        name = f"load-{next(TOPIC_NUMBERS)}"
        result = self.kload("create", name, "--partitions", partitions, "--rf", replicas, "--config", self.topic_config)
        return name, result["leaders_s"]

    def touch(self, topic: str, partitions: int) -> float:
        """Writes a record to each partition. Returns the seconds that took."""
        return float(self.kload("produce", topic, "--count", partitions, "--size", 100,
                                "--timeout-ms", 300_000)["seconds"])

    def delete(self, topic: str) -> None:
        """Returns when the files are gone."""
        self.kload("delete", topic)
        directories = [entry.path for entry in os.scandir(self.cluster.directory) if entry.is_dir()]
        deadline = time.monotonic() + START_SECONDS_MAX
        while any(name.startswith(f"{topic}-") for directory in directories for name in os.listdir(directory)):
            if time.monotonic() > deadline:
                raise ClusterError(f"delete {topic} on {self.name}", "its directories are still there")
            time.sleep(0.05)

    @contextlib.contextmanager
    def topic(self, partitions: int) -> Iterator[str]:
        """A topic whose replicas all exist and hold a record."""
        name, _ = self.create(partitions)
        self.touch(name, partitions)
        yield name
        self.delete(name)

    def cpu_seconds(self) -> float:
        return sum(machine.cpu_seconds(node.pid) for node in self.cluster.nodes)

    def jit_seconds(self) -> float:
        return sum(machine.jit_seconds(node.pid) for node in self.cluster.nodes)

    def memory_mib(self) -> float:
        return float(sum(processes.memory_kib(node.pid)[0] for node in self.cluster.nodes) / 1024)

    def settle(self) -> None:
        machine.settle(self.bench.args.settle)

    def metered(self, load: Callable[[], dict[str, Any]], record_bytes: int = 1024) -> Figures:
        """Runs `load` on a settled machine. CPU is that of all six processes, less their JIT compilers."""
        self.settle()
        writes, jit, cpu = machine.device_writes(self.cluster.directory), self.jit_seconds(), self.cpu_seconds()
        result = load()
        cpu, jit = self.cpu_seconds() - cpu, max(0, self.jit_seconds() - jit)
        records = result["records"]
        figures: Figures = {key: result[key] for key in ("mb_s", "records_s") if key in result}
        figures |= {"cpu_s_per_gb": (cpu - jit) / (records * record_bytes / 1e9),
                    "cpu_us_per_record": (cpu - jit) / records * 1e6, "jit_share": jit / cpu}
        if latency := result.get("e2e_us") or result.get("ack_us"):
            figures |= {"p50_ms": latency["p50"] / 1000, "p99_ms": latency["p99"] / 1000}
        if writes is not None:
            if self.bench.args.settle:
                os.sync()  # counts the writeback that a system has put off
            written = (machine.device_writes(self.cluster.directory) or 0) - writes
            figures["device_writes_per_record"] = written / records
        return figures


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--settle", type=float, default=5, metavar="SECONDS",
                        help="the longest wait for a quiet machine before a run (default: 5)")
    parser.set_defaults(runs=3, seconds=3, dir="/var/tmp")


def start_barnabas(bench: Any, settings: dict[str, object] | None = None) -> System:
    cluster = bench.fresh(settings)
    cluster.patience = START_SECONDS_MAX
    cluster.up()
    return System(BARNABAS, bench, cluster)


def start_kafka(bench: Any) -> System:
    fetch_jars()
    # Deleted topics must not fill the disk. No measured path reads these settings.
    settings = {"log.segment.delete.delay.ms": 100, "log.initial.task.delay.ms": 100,
                "log.retention.check.interval.ms": 300_000}
    cluster = Kafka(os.path.join(bench.args.dir, "kafka"), bench.args.kafka_port + 10, bench.args.controller_port + 10,
                    lambda role, number, port: settings)
    bench.clusters.append(cluster)
    system = System(KAFKA, bench, cluster)
    deadline = time.monotonic() + START_SECONDS_MAX
    while True:
        try:
            system.delete(system.create(1)[0])
            return system
        except ClusterError:
            if time.monotonic() > deadline or not all(node.alive() for node in cluster.nodes):
                raise
            time.sleep(0.5)


def with_fsync(kafka: System) -> System:
    return System(KAFKA_SYNCED, kafka.bench, kafka.cluster, f"{kafka.topic_config},flush.messages=1")
