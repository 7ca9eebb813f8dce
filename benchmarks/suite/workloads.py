"""The workloads of the comparison, their measures and their targets."""

import contextlib
import functools
import glob
import json
import os
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from bench import ClusterError
from beside_kafka import JARS, fetch_jars
from systems import Figures, System

PARTITIONS = 6
MANY_PARTITIONS = 1000
CATCH_UP_RECORDS = 1_000_000

Run = Callable[[int], Figures]  # takes seconds
Session = contextlib.AbstractContextManager[Run]


@dataclass(frozen=True)
class Measure:
    key: str
    label: str
    target: float | None  # Barnabas / Kafka
    higher_is_better: bool = False


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    session: Callable[[System], Session]
    measures: tuple[Measure, ...]  # the first one decides when Kafka is warm
    disk_bound: bool = False  # repeated on tmpfs
    writes: bool = True  # repeated with flush.messages=1


def kload_run(system: System, topic: str, seconds: int, mode: str, size: int, *words: object) -> Figures:
    return system.metered(lambda: system.kload(mode, topic, "--size", size, "--seconds", seconds, *words), size)


@contextlib.contextmanager
def full_rate(system: System, size: int = 1024, partitions: int = PARTITIONS, *words: object) -> Iterator[Run]:
    """Each run has a new topic, so that the disk does not fill."""
    def run(seconds: int) -> Figures:
        with system.topic(partitions) as topic:
            return kload_run(system, topic, seconds, "produce", size, *words)
    yield run


@contextlib.contextmanager
def one_in_flight(system: System) -> Iterator[Run]:
    with system.topic(1) as topic:
        yield lambda seconds: kload_run(system, topic, seconds, "sync", 1024)


@contextlib.contextmanager
def paced(system: System, rate: int, partitions: int) -> Iterator[Run]:
    with system.topic(partitions) as topic:
        yield lambda seconds: kload_run(system, topic, seconds + 1, "e2e", 1024, "--rate", rate, "--linger-ms", 0,
                                        "--warmup", 1, "--set", "socket.nagle.disable=true")


@contextlib.contextmanager
def catch_up(system: System) -> Iterator[Run]:
    with system.topic(PARTITIONS) as topic:
        system.kload("produce", topic, "--count", CATCH_UP_RECORDS)
        yield lambda seconds: system.metered(lambda: system.kload("consume", topic, "--count", CATCH_UP_RECORDS))


@contextlib.contextmanager
def create(system: System) -> Iterator[Run]:
    def run(seconds: int) -> Figures:
        system.settle()
        topic, led = system.create(MANY_PARTITIONS)
        written = system.touch(topic, MANY_PARTITIONS)
        system.delete(topic)
        return {"led_s": led, "written_s": led + written}
    yield run


@functools.cache
def java_producer() -> "subprocess.Popen[str]":
    """Ends when this process closes its input."""
    fetch_jars()
    jars = [jar for name in ("kafka-clients", "slf4j-api") for jar in glob.glob(f"{JARS}/{name}-*.jar")]
    source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "JavaLoad.java")
    return subprocess.Popen(["java", "-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-cp", ":".join(jars), source],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)


def java_load(system: System, topic: str, seconds: int) -> dict[str, Any]:
    producer = java_producer()
    assert producer.stdin is not None and producer.stdout is not None
    print(system.cluster.bootstrap, topic, seconds, file=producer.stdin, flush=True)
    result: dict[str, Any] = json.loads(producer.stdout.readline() or '{"errors": "it has ended"}')
    if result["errors"]:
        raise ClusterError(f"run the Java producer on {system.name}", f"errors: {result['errors']}")
    return result


@contextlib.contextmanager
def java_defaults(system: System) -> Iterator[Run]:
    def run(seconds: int) -> Figures:
        with system.topic(PARTITIONS) as topic:
            return system.metered(lambda: java_load(system, topic, seconds))
    yield run


def throughput(target: float) -> Measure:
    return Measure("mb_s", "MB/s", target, higher_is_better=True)


def cpu_per_gb(target: float) -> Measure:
    return Measure("cpu_s_per_gb", "CPU-s per GB", target)


def latency(p50: float, p99: float) -> tuple[Measure, Measure]:
    return Measure("p50_ms", "p50, ms", p50), Measure("p99_ms", "p99, ms", p99)


WORKLOADS = (
    Workload("bulk", "1 KiB records, full rate", full_rate, (throughput(2), cpu_per_gb(0.3)), disk_bound=True),
    Workload("small", "100 B records, full rate", lambda system: full_rate(system, 100),
             (Measure("records_s", "records/s", 2.5, higher_is_better=True), cpu_per_gb(0.2)), disk_bound=True),
    Workload("lz4", "LZ4 text, full rate",
             lambda system: full_rate(system, 1024, PARTITIONS, "--compression", "lz4", "--payload", "words"),
             (cpu_per_gb(0.3),)),
    Workload("java", "Java producer at its defaults", java_defaults, (throughput(2.5), cpu_per_gb(0.15)),
             disk_bound=True),
    Workload("single", "One record in flight", one_in_flight,
             (*latency(0.7, 0.8), Measure("cpu_us_per_record", "CPU µs per record", 0.3)), disk_bound=True),
    Workload("paced", "200 records/s, end to end", lambda system: paced(system, 200, PARTITIONS), latency(0.5, 0.25)),
    Workload("catch_up", "Catch-up read", catch_up, (throughput(1.3), cpu_per_gb(0.5)), disk_bound=True,
             writes=False),
    Workload("create", "Create 1,000 partitions", create,
             (Measure("written_s", "s until each has a record", None),
              Measure("led_s", "s until all have leaders", 0.3)), writes=False),
    Workload("many", "1,000 partitions, full rate", lambda system: full_rate(system, 1024, MANY_PARTITIONS),
             (throughput(15), cpu_per_gb(0.03))),
    Workload("many_paced", "1,000 partitions, 100 records/s", lambda system: paced(system, 100, MANY_PARTITIONS),
             latency(0.15, 0.1)),
)
MEMORY_TITLE = "Memory of six processes"
MEMORY_MEASURES = (Measure("idle_mib", "MiB, idle", 0.07), Measure("loaded_mib", "MiB, after all loads", 0.02))
