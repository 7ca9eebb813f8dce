"""The workloads of the comparison, and their measures."""

import concurrent.futures
import contextlib
import functools
import glob
import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

import interference
from bench import ClusterError, each
from kafka_cluster import JARS, fetch_jars
from systems import PATIENCE_MS, Figures, Run, System, client_figures

PARTITIONS = 6
MANY_PARTITIONS = 1000
FEW_PARTITIONS = 300  # Kafka takes minutes to get warm at creating 1,000
MANY_RATE = 25  # at 100 records/s, Kafka can run out of two cores, and the row would measure its backlog
CATCH_UP_RECORDS = 1_000_000
READERS = 5
FAN_OUT_RECORDS = 50_000  # for each of --seconds
# They undo the short waits that the other workloads use.
LIBRDKAFKA_DEFAULTS = ("retry.backoff.ms=100", "reconnect.backoff.ms=100", "reconnect.backoff.max.ms=10000",
                       "topic.metadata.refresh.fast.interval.ms=250")
REPLAY_PRODUCERS, REPLAY_IN_FLIGHT = 12, 5
TRANSACTIONAL_PRODUCERS, TRANSACTIONS_PER_SECOND = 50, 50

Session = contextlib.AbstractContextManager[Run]


@dataclass(frozen=True)
class Measure:
    key: str
    label: str
    higher_is_better: bool = False


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    session: Callable[[System], Session]
    measures: tuple[Measure, ...]  # the first one decides when Kafka is warm
    setups: tuple[str, ...] = ("local",)
    writes: bool = True  # also measured with acks.durability=replicated, and on request with flush.messages=1
    interferes: bool = False  # Kafka gets one run to warm up, because its tails never agree, and counts as cold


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
def paced(system: System, rate: int, partitions: int, longer: int = 1) -> Iterator[Run]:
    with system.topic(partitions) as topic:
        yield lambda seconds: kload_run(system, topic, longer * seconds + 1, "e2e", 1024, "--rate", rate,
                                        "--linger-ms", 0, "--warmup", 1, "--set", "socket.nagle.disable=true")


@contextlib.contextmanager
def replay(system: System, size: int, batch_records: int) -> Iterator[Run]:
    def run(seconds: int) -> Figures:
        with system.topic(PARTITIONS) as topic:
            return kload_run(system, topic, seconds, "crowd", size, "--batch-records", batch_records,
                             "--producers", REPLAY_PRODUCERS, "--in-flight", REPLAY_IN_FLIGHT)
    yield run


@contextlib.contextmanager
def transactions(system: System) -> Iterator[Run]:
    with system.topic(PARTITIONS) as topic:
        def run(seconds: int) -> Figures:
            system.settle()
            result = system.kload("txn", topic, "--producers", TRANSACTIONAL_PRODUCERS, "--partitions", PARTITIONS,
                                  "--rate", TRANSACTIONS_PER_SECOND, "--seconds", 3 * seconds, "--warmup", 2)
            return client_figures(result) | {"transactions_s": result["transactions_s"]}
        yield lambda seconds: system.with_jit_share(lambda: run(seconds))


@contextlib.contextmanager
def catch_up(system: System, mode: str = "consume") -> Iterator[Run]:
    with system.topic(PARTITIONS) as topic:
        system.kload("produce", topic, "--count", CATCH_UP_RECORDS)
        yield lambda seconds: system.metered(lambda: system.kload(mode, topic, "--count", CATCH_UP_RECORDS))


def write_to_readers(system: System, topic: str, records: int) -> dict[str, Any]:
    """The rate is that of the slowest reader."""
    with contextlib.ExitStack() as stack:
        readers = []
        for _ in range(READERS):
            readers.append(stack.enter_context(system.start_kload("consume", topic, "--count", PARTITIONS + records)))
            stack.callback(readers[-1].kill)  # it would wait for ever if the writer fails
        system.kload("produce", topic, "--count", records)
        return {"records": records, "mb_s": min(system.result_of(reader)["mb_s"] for reader in readers)}


@contextlib.contextmanager
def fan_out(system: System) -> Iterator[Run]:
    def run(seconds: int) -> Figures:
        with system.topic(PARTITIONS) as topic:
            return system.metered(lambda: write_to_readers(system, topic, seconds * FAN_OUT_RECORDS))
    yield run


@contextlib.contextmanager
def create(system: System, partitions: int = MANY_PARTITIONS) -> Iterator[Run]:
    def run() -> Figures:
        system.settle()
        topic, led = system.create(partitions)
        try:
            written = system.touch(topic, partitions)
        finally:
            system.delete(topic)
        return {"led_s": led, "written_s": led + written}
    yield lambda seconds: system.with_jit_share(run)


def exercise(system: System, seconds: int) -> Figures:
    """Writes and reads in many small requests, and then in large ones. It works in every setup."""
    with system.topic(PARTITIONS) as topic:
        small = system.kload("e2e", topic, "--batch-records", 4, "--queue", 400, "--linger-ms", 0,
                             "--seconds", 3 * seconds)
        system.kload("sync", topic, "--seconds", seconds)
        system.kload("produce", topic, "--queue", 20_000, "--seconds", seconds)
        system.kload("consume", topic, "--set", "consumer.max.partition.fetch.bytes=65536")
    return {"records_s": small["records_s"]}


@functools.cache
def java_producer() -> subprocess.Popen[str]:
    """Ends when this process closes its input."""
    fetch_jars()
    jars = [jar for name in ("kafka-clients", "slf4j-api") for jar in glob.glob(f"{JARS}/{name}-*.jar")]
    source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "JavaLoad.java")
    return subprocess.Popen(["java", "-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-cp", ":".join(jars), source],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)


def java_load(system: System, topic: str, seconds: int, pause_ms: int = 0) -> dict[str, Any]:
    producer = java_producer()
    assert producer.stdin is not None and producer.stdout is not None
    print(system.cluster.bootstrap, topic, seconds, pause_ms, file=producer.stdin, flush=True)
    result: dict[str, Any] = json.loads(producer.stdout.readline() or '{"errors": "it has ended"}')
    if result["errors"]:
        raise ClusterError(f"run the Java producer on {system.name}", f"errors: {result['errors']}")
    return result


@contextlib.contextmanager
def java_defaults(system: System, partitions: int = PARTITIONS) -> Iterator[Run]:
    def run(seconds: int) -> Figures:
        with system.topic(partitions) as topic:
            return system.metered(lambda: java_load(system, topic, seconds))
    yield run


@contextlib.contextmanager
def failover(system: System) -> Iterator[Run]:
    """Two producers at their defaults send 200 records/s each, and a broker gets SIGKILL after 2 s."""
    broker = system.broker_ids[0]
    with system.topic(PARTITIONS) as topic, concurrent.futures.ThreadPoolExecutor() as pool:
        java_load(system, topic, 1, 5)

        def run(seconds: int) -> Figures:
            system.elect_preferred_leaders()
            java = pool.submit(java_load, system, topic, 3, 5)
            native = pool.submit(system.kload, "produce", topic, "--rate", 200, "--seconds", 3, "--warmup", 1,
                                 *each("--set", LIBRDKAFKA_DEFAULTS))
            time.sleep(2)
            system.stop(broker, cleanly=False)
            try:
                return {"java_ms": java.result()["longest_ms"],
                        "librdkafka_ms": native.result()["ack_us"]["max"] / 1000}
            finally:
                system.start(broker, topic)
        yield run


THROUGHPUT = Measure("mb_s", "MB/s", higher_is_better=True)
CPU_PER_GB = Measure("cpu_s_per_gb", "CPU-s per GB")
RATE_AND_CPU = (THROUGHPUT, CPU_PER_GB)
RECORDS_AND_CPU = (Measure("records_s", "records/s", higher_is_better=True), CPU_PER_GB)
LATENCY = (Measure("p50_ms", "p50, ms"), Measure("p99_ms", "p99, ms"))
CREATION = (Measure("written_s", "s until each has a record"), Measure("led_s", "s until all have leaders"))
TAILS = (LATENCY[1], Measure("p999_ms", "p99.9, ms"), Measure("work_s", "s that it took"))


def interfering(name: str, work: str, session: Callable[[System], Session]) -> Workload:
    return Workload(name, f"{interference.RATE} records/s during {work}", session, TAILS, writes=False, interferes=True)


WORKLOADS = (
    Workload("bulk", "1 KiB records, full rate", full_rate, RATE_AND_CPU, ("local", "tmpfs", "cloud", "secured")),
    Workload("small", "100 B records, full rate", lambda system: full_rate(system, 100), RECORDS_AND_CPU,
             ("local", "tmpfs")),
    Workload("lz4", "LZ4 text, full rate",
             lambda system: full_rate(system, 1024, PARTITIONS, "--compression", "lz4", "--payload", "words"),
             (CPU_PER_GB, THROUGHPUT)),
    Workload("java", "Java producer at its defaults", java_defaults, RATE_AND_CPU, ("local", "tmpfs", "cloud")),
    Workload("replay", "Replay of 16 KiB batches", lambda system: replay(system, 1024, 15), RATE_AND_CPU,
             ("local", "cloud")),
    Workload("replay_small", "Replay of 1 KiB batches", lambda system: replay(system, 100, 9), RECORDS_AND_CPU),
    Workload("single", "One record in flight", one_in_flight,
             (*LATENCY, Measure("cpu_us_per_record", "CPU µs per record")), ("local", "tmpfs", "cloud")),
    Workload("paced", "200 records/s, end to end", lambda system: paced(system, 200, PARTITIONS), LATENCY,
             ("local", "cloud", "secured")),
    Workload("fan_out", "One writer, five reading groups", fan_out, (CPU_PER_GB, THROUGHPUT)),
    Workload("catch_up", "Catch-up read", catch_up, RATE_AND_CPU, ("local", "tmpfs", "secured"), writes=False),
    Workload("reread", "Catch-up read that discards the records", lambda system: catch_up(system, "reread"),
             RATE_AND_CPU, writes=False),
    Workload("transactions", "Commits of 50 transactional producers, 50 per second", transactions, LATENCY,
             writes=False),
    Workload("create_few", f"Create {FEW_PARTITIONS} partitions", lambda system: create(system, FEW_PARTITIONS),
             CREATION, writes=False),
    Workload("create", "Create 1,000 partitions", create, CREATION, writes=False),
    Workload("many", "1,000 partitions, full rate",
             lambda system: full_rate(system, 1024, MANY_PARTITIONS, "--timeout-ms", PATIENCE_MS), RATE_AND_CPU),
    Workload("many_java", "1,000 partitions, Java producer", lambda system: java_defaults(system, MANY_PARTITIONS),
             RATE_AND_CPU, writes=False),
    Workload("many_paced", f"1,000 partitions, {MANY_RATE} records/s",
             lambda system: paced(system, MANY_RATE, MANY_PARTITIONS, longer=4), LATENCY),
    interfering("cold_read", "a cold read", interference.cold_read),
    interfering("move", "a move", interference.move),
    interfering("compaction", "compaction", interference.compaction),
    # The last two leave Kafka cold.
    Workload("failover", "Longest write when a leader is killed", failover,
             (Measure("java_ms", "Java, ms"), Measure("librdkafka_ms", "librdkafka, ms")), writes=False,
             interferes=True),
    interfering("restart", "a rolling restart", interference.rolling_restart),
)
# By setup, in the order of the run: a JVM that has served many small requests is warm for large ones too. Every
# workload in which Kafka wins a row belongs here.
PUBLISHED = {"local": ("replay", "java", "single", "paced", "bulk", "lz4", "fan_out", "catch_up", "reread",
                       "create_few"),
             "cloud": ("single", "paced")}
MEMORY_TITLE = "Memory of six processes"
MEMORY_MEASURES = (Measure("idle_mib", "MiB, idle"), Measure("loaded_mib", "MiB, after load"))
