"""Kafka Streams in a streams group copies an idempotent producer's records, exactly once (ChaosStreams.java).

The workload's topic is the output. The producer's operations are recorded as if it wrote there, so the check of
records compares the acknowledged input with the read_committed output.
"""

import dataclasses
import math
import os
import subprocess
import threading
import time
from collections.abc import Iterator

import history
from host import DIES_WITH_SUITE
from kafka_clients import Context, follow, produce

from workloads import Workload, java, transactions

NAME, INPUT = "streams", "streams-input"
GUARANTEE = history.Guarantee(transactional=True, copied=True)
IDLE_SECONDS, MAX_DRAIN_SECONDS = 60, 900
SETUP = [
    ["topic", "create", INPUT, "-p", str(GUARANTEE.partitions), "-r", "3"],
    ["config", "set", "--group", NAME, "streams.num.standby.replicas=1", "streams.initial.rebalance.delay.ms=0"],
]
drained = threading.Event()  # stops the application and the consumer, which outlast the producer


def program() -> list[str]:
    return java.command("ChaosStreams.java", os.environ.get("BARNABAS_KAFKA", ""), "kafka-streams")


def last_values(context: Context, client: str, wanted: int) -> Iterator[dict[int, int]]:
    """The highest value of each partition so far, each time that it is asked for."""
    values: dict[int, int] = {}
    position = 0
    while True:
        for kind, partition, _, _, value, _ in history.operations(
                context.history / f"{context.topic}.{client}.ops", position):
            position += 1
            if kind == wanted:
                values[partition] = max(value, values.get(partition, value))
        yield dict(values)


def feed(context: Context) -> None:
    """Produces, and then waits while the output grows. The checker reports the remaining records as lost."""
    produce(context, {"enable.idempotence": True}, through=INPUT)
    acked = next(last_values(context, "producer-1", history.ACK))
    earlier, deadline = None, math.inf
    for read in last_values(context, "consumer", history.READ):
        if read != earlier:
            earlier, deadline = read, time.monotonic() + IDLE_SECONDS
        if time.monotonic() > deadline or all(read.get(partition, -1) >= value for partition, value in acked.items()):
            break
        time.sleep(0.2)
    drained.set()


def run_application(context: Context) -> None:
    words = [*DIES_WITH_SUITE, *program(), str(context.history.parent), context.bootstrap, INPUT, context.topic]
    with subprocess.Popen(words, stdin=subprocess.PIPE) as application:
        while application.poll() is None and not drained.wait(0.2):
            pass
    if application.returncode != 0:
        os._exit(application.returncode)


WORKLOAD = Workload(NAME, GUARANTEE, [
    feed,
    run_application,
    lambda context: follow(dataclasses.replace(context, stopping=drained)),
], program=program, setup=SETUP, needs_cpu=True, drain_seconds=MAX_DRAIN_SECONDS, settle=transactions.settle)
