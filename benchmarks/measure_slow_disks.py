#!/usr/bin/env python3
"""Measures three brokers on slow disks.

    tools/bazel build //broker:barnabas-broker //controller:barnabas-controller //cli:barnabas //tests/harness
    benchmarks/measure_slow_disks.py [first_writes] [create] [uncached]

It needs confluent-kafka, which tests/run.sh installs into ~/.cache/barnabas-python.
"""

import contextlib
import os
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any
from unittest import mock

from confluent_kafka import Producer

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "harness"))

import harness  # noqa: E402
import slow_disk  # noqa: E402


@contextlib.contextmanager
def running(environment: dict[str, str]) -> Iterator[Any]:
    cluster = harness.Barnabas()
    try:
        with mock.patch.dict(os.environ, environment):
            cluster.up()
        yield cluster
        brokers = [node for node in cluster.nodes if node.role == "broker"]
        print(f"  brokers that exited: {sum(not node.alive() for node in brokers)}, "
              f"fences: {sum(cluster.log_of(node).count('was fenced') for node in brokers)}")
    finally:
        for node in cluster.nodes:
            cluster.kill(node)
        subprocess.run(["rm", "-rf", cluster.directory], check=True)


def write_to_all(cluster: Any, topic: str, partitions: int, acks: str) -> float:
    """Seconds until one record in each partition is acknowledged."""
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": acks, "log_level": 3})
    producer.list_topics(topic, timeout=30)
    errors: list[object] = []
    begun = time.monotonic()
    for partition in range(partitions):
        producer.produce(topic, b"x", partition=partition,
                         on_delivery=lambda error, _: errors.append(error))
    if producer.flush(120) or any(errors):
        raise RuntimeError(f"writes to {topic} failed")
    return time.monotonic() - begun


@contextlib.contextmanager
def bystander(cluster: Any, label: str) -> Iterator[None]:
    """Writes to the topic `other`, one record at a time with acks=all, and prints the latency."""
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "linger.ms": 0})
    waits: list[float] = []
    done = threading.Event()

    def write(number: int) -> float:
        begun = time.monotonic()
        producer.produce("other", b"x", partition=number % 3)
        producer.flush(60)
        return (time.monotonic() - begun) * 1000

    def keep_writing() -> None:
        while not done.wait(0.01):
            waits.append(write(len(waits)))

    for number in range(30):
        write(number)
    thread = threading.Thread(target=keep_writing)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    print(f"  other topic {label}: p50 {statistics.median(waits):.1f} ms, longest {max(waits):.0f} ms")


def first_writes() -> None:
    with running(slow_disk.environment(sync_ms=5)) as cluster:
        for acks in ("1", "all"):
            cluster.create(f"wide-{acks}", 1000)
            took = write_to_all(cluster, f"wide-{acks}", 1000, acks)
            print(f"  1,000 partitions at 5 ms per sync, acks={acks}: {took:.1f} s (target: 10 s)")


def create() -> None:
    with running({}) as cluster:
        cluster.create("other", 3)
        with bystander(cluster, "while 10,000 partitions are created (target: under 1,000 ms)"):
            cluster.create("wide", 10_000)
            time.sleep(15)  # the replicas open, and two checkpoints pass
        with bystander(cluster, "while they are deleted"):
            cluster.barnabas("topic", "delete", "wide", "--purge")
            time.sleep(5)


def uncached() -> None:
    with running(slow_disk.environment(read_ms=30, read_path="/cold-")) as cluster:
        cluster.create("other", 3)
        cluster.create("cold", 3, replicas=1)
        kcat = ["kcat", "-b", cluster.bootstrap, "-t", "cold"]
        subprocess.run([*kcat, "-P", "-X", "batch.size=16000"], input=(b"x" * 999 + b"\n") * 50_000,
                       check=True)
        with bystander(cluster, "alone"):
            time.sleep(3)
        with subprocess.Popen([*kcat, "-C", "-q", "-X", "fetch.message.max.bytes=32000"],
                              stdout=subprocess.DEVNULL) as consumer:
            with bystander(cluster, "beside 30 ms reads"):
                time.sleep(3)
            consumer.kill()


if __name__ == "__main__":
    sections = {section.__name__: section for section in (first_writes, create, uncached)}
    if unknown := set(sys.argv[1:]) - set(sections):
        sys.exit(f"unknown section {min(unknown)}; choose from {', '.join(sections)}")
    for name in sys.argv[1:] or sections:
        print(name, flush=True)
        sections[name]()
