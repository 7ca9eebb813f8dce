"""The systems under test, behind one interface that uses only the Kafka protocol and /proc."""

import argparse
import contextlib
import itertools
import json
import os
import secrets
import subprocess
import time
import unittest.mock
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, ClassVar

import machine
from bench import FAST, Cluster, ClusterError, each, processes, wait_until
from kafka_cluster import START_SECONDS_MAX, Kafka, fetch_jars
from report import BARNABAS, KAFKA, KAFKA_SYNCED, OTHER_BUILD, REPLICATED
from setups import TOPIC_PREFIX, Local

# A cluster on other machines may have topics of its own, or of another run.
TOPIC_STEM = f"{TOPIC_PREFIX}{secrets.token_hex(3)}-"
TOPIC_NUMBERS = itertools.count()
APART = 20  # the ports of the second cluster, as in Bench.fresh()
# For both systems: a compaction starts soon after it is asked for, and deleted segments do not fill the disk.
QUICK_CLEANUP = {"log.cleaner.backoff.ms": 500, "log.segment.delete.delay.ms": 100}
REPLICAS = 3
PATIENCE_MS = 300_000  # with many partitions, Kafka can take a minute to acknowledge a full queue

Figures = dict[str, float]
Run = Callable[[int], Figures]  # takes seconds


def client_figures(result: dict[str, Any]) -> Figures:
    figures: Figures = {key: result[key] for key in ("mb_s", "records_s") if key in result}
    if latency := result.get("e2e_us") or result.get("ack_us") or result.get("commit_us"):
        figures |= {"p50_ms": latency["p50"] / 1000, "p99_ms": latency["p99"] / 1000, "samples": latency["n"]}
    return figures


@dataclass
class System:
    name: str
    bench: Any
    cluster: Any
    setup: Local
    topic_config: str = "min.insync.replicas=2"
    last_metered: dict[str, Any] = field(default_factory=dict)  # as the client printed it
    broker_ids: ClassVar[tuple[int, ...]] = (1, 2, 3)

    def with_config(self, config: str, name: str = "") -> System:
        """The same cluster, whose new topics get one more setting."""
        return replace(self, name=name or self.name, topic_config=f"{self.topic_config},{config}")

    def admin(self, tool: str, *words: object) -> str:
        """Runs our version of kafka-TOOL, which works with both systems."""
        ports = [int(address.rpartition(":")[2]) for address in self.cluster.bootstrap.split(",")]
        command = self.bench.tool("barnabas", f"kafka-{tool}", *self.setup.admin_options(ports), *words)
        ran = subprocess.run(command, capture_output=True, text=True, check=False)
        if ran.returncode != 0:
            raise ClusterError(f"run kafka-{tool} on {self.name}", ran.stdout + ran.stderr)
        return ran.stdout

    def stop(self, broker: int, cleanly: bool) -> None:
        node = self.cluster.node("broker", broker)
        if cleanly:
            self.cluster.stop([node])
        self.cluster.kill(node)

    def spawn(self, broker: int) -> None:
        self.cluster.start(self.cluster.node("broker", broker))

    def start(self, broker: int, topic: str) -> None:
        """Returns when all replicas of the topic are in sync."""
        self.spawn(broker)
        wait_until("all replicas are in sync",
                   lambda: not self.admin("topics", "--describe", "--topic", topic, "--under-replicated-partitions"))

    def elect_preferred_leaders(self) -> None:
        self.admin("leader-election", "--election-type", "preferred", "--all-topic-partitions")

    def start_kload(self, mode: str, topic: str, *words: object) -> subprocess.Popen[str]:
        settings = each("--set", [*FAST, *self.setup.client_settings()])
        pids = ",".join(str(node.pid) for node in self.cluster.nodes if node.alive())
        return subprocess.Popen(self.bench.tool("kload", mode, "--bootstrap", self.cluster.bootstrap, "--topic", topic,
                                                "--pids", pids, *settings, *words),
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def result_of(self, kload: subprocess.Popen[str]) -> dict[str, Any]:
        output, errors = kload.communicate()
        result: dict[str, Any] = json.loads(output or "{}")
        if kload.returncode != 0:
            raise ClusterError(f"measure {self.name}",
                               errors or f"{result.get('errors')} records failed: {result.get('last_error')}")
        return result

    def kload(self, mode: str, topic: str, *words: object) -> dict[str, Any]:
        return self.result_of(self.start_kload(mode, topic, *words))

    def create(self, partitions: int, replicas: int = REPLICAS, config: str = "") -> tuple[str, float]:
        """The new topic's name, and the seconds until a client saw all its leaders."""
        name = f"{TOPIC_STEM}{next(TOPIC_NUMBERS)}"
        result = self.kload("create", name, "--partitions", partitions, "--rf", replicas,
                            "--config", ",".join(filter(None, (self.topic_config, config))))
        return name, result["leaders_s"]

    def touch(self, topic: str, partitions: int) -> float:
        """Writes a record to each partition. Returns the seconds that took."""
        return float(self.kload("produce", topic, "--count", partitions, "--size", 100,
                                "--timeout-ms", PATIENCE_MS)["seconds"])

    def delete(self, topic: str) -> None:
        """Returns when the files are gone."""
        self.kload("delete", topic)
        wait_until(f"{self.name} has deleted {topic}", lambda: not self.replica_directories(topic))

    def replica_directories(self, topic: str) -> list[Path]:
        return list(Path(self.cluster.directory).glob(f"*/{topic}-*"))

    @contextlib.contextmanager
    def topic(self, partitions: int, replicas: int = REPLICAS, config: str = "") -> Iterator[str]:
        """A topic whose replicas all exist and hold a record."""
        name, _ = self.create(partitions, replicas, config)
        try:
            self.touch(name, partitions)
            yield name
        except ClusterError:
            self.delete(name)  # it would slow the workloads that follow
            raise
        self.delete(name)

    def cpu_seconds(self) -> float:
        return sum(machine.cpu_seconds(node.pid) for node in self.cluster.nodes)

    def jit_seconds(self) -> float:
        return sum(machine.jit_seconds(node.pid) for node in self.cluster.nodes)

    def with_jit_share(self, load: Callable[[], Figures]) -> Figures:
        """Adds the compilers' share of the CPU, for a load that is not metered."""
        jit, cpu = self.jit_seconds(), self.cpu_seconds()
        figures = load()
        cpu = self.cpu_seconds() - cpu
        return figures | {"jit_share": max(0, self.jit_seconds() - jit) / cpu} if cpu > 0 else figures

    def memory_mib(self) -> float:
        return float(sum(processes.memory_kib(node.pid)[0] for node in self.cluster.nodes) / 1024)

    def settle(self) -> None:
        machine.settle(self.bench.args.settle)

    def metered(self, load: Callable[[], dict[str, Any]], record_bytes: int = 1024) -> Figures:
        """Runs `load` on a settled machine. CPU is that of all six processes, less their JIT compilers."""
        self.settle()
        writes, jit, cpu = machine.device_writes(self.cluster.directory), self.jit_seconds(), self.cpu_seconds()
        result = self.last_metered = load()
        cpu, jit = self.cpu_seconds() - cpu, max(0, self.jit_seconds() - jit)
        records = result["records"]
        figures = client_figures(result)
        figures |= {"cpu_s_per_gb": (cpu - jit) / (records * record_bytes / 1e9),
                    "cpu_us_per_record": (cpu - jit) / records * 1e6, "jit_share": jit / cpu}
        if writes is not None:
            if self.bench.args.settle:
                os.sync()  # counts the writeback that a system has put off
            now = machine.device_writes(self.cluster.directory) or writes
            figures["device_writes_per_record"] = (now.requests - writes.requests) / records
            figures["device_bytes_per_byte"] = (now.size - writes.size) / (records * record_bytes * REPLICAS)
        return figures


def add_options(parser: argparse.ArgumentParser, **defaults: object) -> None:
    parser.add_argument("--settle", type=float, default=5, metavar="SECONDS",
                        help="the longest wait for a quiet machine before a run (default: %(default)s)")
    parser.set_defaults(**defaults)


class OwnCluster(Cluster):  # type: ignore[misc, unused-ignore]
    setup: Local

    def properties_of(self, node: Any) -> dict[str, Any]:
        return {**super().properties_of(node), **self.setup.node_settings(node.role, node.number, node.port)}

    def start(self, node: Any) -> None:
        with unittest.mock.patch.dict(os.environ, self.setup.node_environment()):
            super().start(node)

    def knows(self, port: int, ids: set[int]) -> bool:
        """The client port may need a login."""
        return all(self.metrics_of(node) and self.ready(node) for node in self.of("broker"))


class KafkaSystem(System):
    broker_ids = (3, 4, 5)

    def stop(self, broker: int, cleanly: bool) -> None:
        if cleanly:
            self.cluster.nodes[broker].stop()
        self.cluster.nodes[broker].kill()

    def spawn(self, broker: int) -> None:
        self.cluster.nodes[broker].start(self.cluster.files[broker])


@dataclass
class RemoteCluster:
    bootstrap: str
    topics: set[str] = field(default_factory=set)  # that this run has created and not deleted
    nodes: tuple[()] = ()


class RemoteSystem(System):
    """A cluster on other machines. Its CPU, memory and files are unknown."""

    def create(self, partitions: int, replicas: int = REPLICAS, config: str = "") -> tuple[str, float]:
        name, seconds = super().create(partitions, replicas, config)
        self.cluster.topics.add(name)
        return name, seconds

    def delete(self, topic: str) -> None:
        self.cluster.topics.discard(topic)
        self.kload("delete", topic)

    def metered(self, load: Callable[[], dict[str, Any]], record_bytes: int = 1024) -> Figures:
        self.settle()
        self.last_metered = load()
        return client_figures(self.last_metered)


@contextlib.contextmanager
def reach(bench: Any, name: str, bootstrap: str) -> Iterator[System]:
    system = RemoteSystem(name, bench, RemoteCluster(bootstrap), Local(bench.binaries, bench.args.dir))
    try:
        yield system.with_config("file.delete.delay.ms=100")
    finally:
        for topic in sorted(system.cluster.topics):
            system.delete(topic)


def once_serving(system: System) -> System:
    deadline = time.monotonic() + START_SECONDS_MAX
    while True:
        try:
            system.setup.admit_clients(system)
            system.delete(system.create(1)[0])
            return system
        except ClusterError:
            if time.monotonic() > deadline or not all(node.alive() for node in system.cluster.nodes):
                raise
            time.sleep(0.5)


def start_barnabas(bench: Any, setup: Local | None = None, other: str | None = None,
                   settings: dict[str, int] | None = None) -> System:
    """`other`: the binaries of another build."""
    cluster = bench.fresh(QUICK_CLEANUP | (settings or {}), OwnCluster)
    cluster.setup = setup or Local(bench.binaries, bench.args.dir)
    cluster.bin = os.path.abspath(other or cluster.bin)
    cluster.patience = START_SECONDS_MAX
    cluster.up()
    return once_serving(System(OTHER_BUILD if other else BARNABAS, bench, cluster, cluster.setup))


def start_kafka(bench: Any, setup: Local) -> System:
    fetch_jars()
    settings = {"log.initial.task.delay.ms": 100, "log.retention.check.interval.ms": 300_000, **QUICK_CLEANUP}
    cluster = Kafka(os.path.join(bench.args.dir, "kafka"), bench.args.kafka_port + APART,
                    bench.args.controller_port + APART, lambda *node: settings | setup.node_settings(*node),
                    os.environ | setup.node_environment())
    bench.clusters.append(cluster)
    return once_serving(KafkaSystem(KAFKA, bench, cluster, setup))


def without_fsync(barnabas: System) -> System:
    return barnabas.with_config("acks.durability=replicated", REPLICATED)


def with_fsync(kafka: System) -> System:
    return kafka.with_config("flush.messages=1", KAFKA_SYNCED)
