"""The latency of a paced producer while the brokers do other work."""

import contextlib
import json
import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import machine
from bench import wait_until
from systems import Figures, Run, System

PARTITIONS = 6
RATE = 200
RECORDS = 600_000  # of 1 KiB, in the topic that is read, moved or compacted
SEGMENT_BYTES = 8 << 20  # of a compacted topic: the active segment is not compacted
WARM_UP_SECONDS = 1
SECONDS_MAX = 600
# As the Java producer. Without a limit each record is a request, and they queue in Kafka, which serves one at a time.
IN_FLIGHT, DELIVERY_TIMEOUT_MS = 5, 120_000
REST_SECONDS = 10  # a virtual machine hands free pages back to its host, and only then are they slow to use again


def during(system: System, topic: str, work: Callable[[], object]) -> Figures:
    system.settle()
    with system.start_kload("produce", topic, "--rate", RATE, "--linger-ms", 0, "--seconds", SECONDS_MAX,
                            "--warmup", WARM_UP_SECONDS, "--set", "socket.nagle.disable=true",
                            "--set", f"max.in.flight={IN_FLIGHT}", "--timeout-ms", DELIVERY_TIMEOUT_MS) as producer:
        try:
            time.sleep(WARM_UP_SECONDS)
            begun = time.monotonic()
            work()
            took = time.monotonic() - begun
        finally:
            producer.terminate()
        latency = system.result_of(producer)["ack_us"]
    return {"p99_ms": latency["p99"] / 1000, "p999_ms": latency["p99.9"] / 1000, "work_s": took}


@contextlib.contextmanager
def cold_read(system: System) -> Iterator[Run]:
    """Each run has a new topic, because Barnabas treats the first cold read of a segment differently."""
    with system.topic(PARTITIONS) as topic:
        def run(seconds: int) -> Figures:
            with system.topic(PARTITIONS) as old:
                system.kload("produce", old, "--count", 2 * RECORDS)
                machine.evict(file for replica in system.replica_directories(old) for file in replica.glob("*.log"))
                time.sleep(REST_SECONDS if system.bench.args.settle else 0)
                return during(system, topic, lambda: system.kload("reread", old))
        yield run


@contextlib.contextmanager
def move(system: System) -> Iterator[Run]:
    """One of the two replicas of each partition moves to the third broker, without a throttle."""
    with system.topic(PARTITIONS) as topic, system.topic(PARTITIONS, replicas=2) as moved:
        plan = Path(system.cluster.directory, "plan.json")
        brokers, moves = system.broker_ids, 0

        def reassign() -> None:
            nonlocal moves
            moves += 1
            plan.write_text(json.dumps({"version": 1, "partitions": [
                {"topic": moved, "partition": index,
                 "replicas": [brokers[index % 3], brokers[(index + 1 + moves % 2) % 3]]}
                for index in range(PARTITIONS)]}), encoding="utf-8")
            system.admin("reassign-partitions", "--execute", "--reassignment-json-file", plan)
            wait_until("the move has ended", lambda: moved not in system.admin("reassign-partitions", "--list"))

        reassign()
        system.kload("produce", moved, "--count", RECORDS)
        yield lambda seconds: during(system, topic, reassign)


def size_of(directory: Path) -> int:
    total = 0
    for file in directory.glob("*.log"):
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(file)
    return total


@contextlib.contextmanager
def compaction(system: System) -> Iterator[Run]:
    """Each key has four records. The work has ended when every replica has shrunk to less than half."""
    def compact(topic: str) -> None:
        full = {replica: size_of(replica) for replica in system.replica_directories(topic)}
        system.admin("configs", "--alter", "--topic", topic, "--add-config", "cleanup.policy=compact")
        wait_until("it is compacted", lambda: all(size_of(replica) < size / 2 for replica, size in full.items()))

    with system.topic(PARTITIONS) as topic:
        def run(seconds: int) -> Figures:
            with system.topic(PARTITIONS, config=f"segment.bytes={SEGMENT_BYTES}") as keyed:
                system.kload("produce", keyed, "--count", RECORDS, "--keys", RECORDS // PARTITIONS // 4)
                return during(system, topic, lambda: compact(keyed))
        yield run


@contextlib.contextmanager
def rolling_restart(system: System) -> Iterator[Run]:
    with system.topic(PARTITIONS) as topic:
        def roll() -> None:
            for broker in system.broker_ids:
                system.stop(broker, cleanly=True)
                system.start(broker, topic)

        def run(seconds: int) -> Figures:
            system.elect_preferred_leaders()
            return during(system, topic, roll)
        yield run
