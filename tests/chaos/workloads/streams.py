"""Kafka Streams in a streams group copies an idempotent producer's records, exactly once (ChaosStreams.java).

The workload's topic is the output. The producer's operations are recorded as if it wrote there, so the check of
records compares the acknowledged input with the read_committed output.
"""

import dataclasses
import os
import subprocess
import threading
import time

import history
from host import DIES_WITH_SUITE
from kafka_clients import Context, follow, produce

from workloads import Workload, java, transactions

NAME, INPUT = "streams", "streams-input"
GUARANTEE = history.Guarantee(transactional=True, copied=True)
DRAIN_SECONDS = 60
SETUP = [
    ["topic", "create", INPUT, "-p", str(GUARANTEE.partitions), "-r", "3"],
    ["config", "set", "--group", NAME, "streams.num.standby.replicas=1", "streams.initial.rebalance.delay.ms=0"],
]
drained = threading.Event()  # stops the application and the consumer, which outlast the producer


def program() -> list[str]:
    return java.command("ChaosStreams.java", os.environ.get("BARNABAS_KAFKA", ""), "kafka-streams")


def last_values(context: Context, client: str, wanted: int) -> dict[int, int]:
    operations = history.operations(context.history / f"{context.topic}.{client}.ops")
    return {partition: value for kind, partition, _, _, value, _ in operations if kind == wanted}


def feed(context: Context) -> None:
    produce(context, {"enable.idempotence": True}, through=INPUT)
    acked, deadline = last_values(context, "producer-1", history.ACK), time.monotonic() + DRAIN_SECONDS
    while time.monotonic() < deadline:  # after it, the checker reports the remaining records as lost
        read = last_values(context, "consumer", history.READ)
        if all(read.get(partition, -1) >= value for partition, value in acked.items()):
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
], program=program, setup=SETUP, drain_seconds=DRAIN_SECONDS, settle=transactions.settle)
