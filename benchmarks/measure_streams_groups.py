#!/usr/bin/env python3
"""Measures how long a streams group (KIP-1071) takes to settle, on Barnabas and on Apache Kafka in turn.

    benchmarks/measure_streams_groups.py             builds with --config=opt first
    benchmarks/measure_streams_groups.py --bin DIR   about 5 minutes

A group has 100 members and 2,000 stateless tasks, and both systems have their default settings for streams groups.
The members are simulated. Like the Java client, they send heartbeats at the interval of the last response, and at once
after their tasks have changed. Opening and closing a task takes no time. One run has three phases: all members start
within half a second, one more joins, one leaves. Before the last two, the members' heartbeats are spread over the
interval, as if they had started at different times. The group has settled when all members have the same epoch and
some tasks, and every task has one owner that has acknowledged it. Needs a JDK and Maven.
"""

import argparse
import dataclasses
import os
import socket
import struct
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import ClusterError, main  # noqa: E402
from kafka_cluster import Kafka, fetch_jars  # noqa: E402
from measure_consumer_groups import (  # noqa: E402
    LOADING,
    ConsumerGroups,
    Link,
    Member,
    Swarm,
    compact,
    coordinator_port,
    create_topic,
    frame,
    read_varint,
    varint,
)

MEMBERS, TASKS, STREAMS_HEARTBEAT = 100, 2000, 88
SOURCES = [f"events-{number}" for number in range(4)]
NULL, EMPTY, NULL_STRUCT, NO_TAGS = b"\0", b"\1", b"\xff", b"\0"
# Epoch 0, and one subtopology for each source topic.
TOPOLOGY = b"\1" + struct.pack(">i", 0) + varint(len(SOURCES) + 1) + b"".join(
    compact(str(number)) + varint(2) + compact(topic) + 5 * EMPTY + NO_TAGS
    for number, topic in enumerate(SOURCES)) + NO_TAGS
FIGURES = [f"seconds to settle, {phase}" for phase in ("from nothing", "one joins", "one leaves")]


def skip_string(data: bytes, at: int) -> int:
    length, start = read_varint(data, at)
    return int(start + max(length - 1, 0))


@dataclasses.dataclass(eq=False)
class StreamsMember(Member):  # type: ignore[misc, unused-ignore]
    tasks: set[tuple[bytes, int]] | None = None  # None until the first assignment
    interval: float = 0.1  # until the first response, the client's retry.backoff.ms
    endpoint_epoch: int = 0

    def request(self) -> bytes:
        self.sent_leave: bool = self.leaving
        joining = self.epoch == 0
        active = EMPTY if joining else self.to_acknowledge
        return bytes(frame(STREAMS_HEARTBEAT, 0, b"".join([
            NO_TAGS, compact(self.group), compact(self.id),
            struct.pack(">ii", -1 if self.leaving else self.epoch, self.endpoint_epoch), NULL, NULL,
            struct.pack(">i", 300_000 if joining else -1), TOPOLOGY if joining else NULL_STRUCT,
            active + 2 * EMPTY if active else 3 * NULL, compact(self.id) if joining else NULL, NULL_STRUCT,
            EMPTY if joining else NULL, NULL, NULL, struct.pack("?", False), NO_TAGS])))

    def handle(self, response: bytes) -> bool:
        """False if the coordinator is not ready yet."""
        error = struct.unpack_from(">h", response, 9)[0]
        if error in LOADING:
            return False
        if error:
            raise ClusterError(f"send a heartbeat to {self.group}", f"error code {error}: {response[11:300]!r}")
        at = skip_string(response, skip_string(response, 11))  # the error message and the member id
        self.epoch: int = struct.unpack_from(">i", response, at)[0]
        self.interval = struct.unpack_from(">i", response, at + 4)[0] / 1000
        self.endpoint_epoch = struct.unpack(">i", response[-6:-2])[0]  # no member has an endpoint to follow it
        statuses, at = read_varint(response, at + 16)
        for _ in range(statuses - 1):
            at = skip_string(response, at + 1) + 1
        subtopologies, end = read_varint(response, at)
        tasks = set()
        for _ in range(subtopologies - 1):
            name = response[end:skip_string(response, end)]
            count, end = read_varint(response, end + len(name))
            tasks |= {(name, partition) for partition in struct.unpack_from(f">{count - 1}i", response, end)}
            end += 4 * (count - 1) + 1
        self.to_acknowledge: bytes = b""
        if subtopologies and tasks != self.tasks:
            self.tasks, self.to_acknowledge = tasks, response[at:end]
        return True


class StreamsSwarm(Swarm):  # type: ignore[misc, unused-ignore]
    def __init__(self, port: int, group: str) -> None:
        super().__init__(port, [group], MEMBERS + 1)
        self.group = group

    def schedule(self, member: StreamsMember, delay: float) -> None:
        """Swarm asks for no delay or for its fixed interval, which the member's own replaces."""
        super().schedule(member, member.interval if delay else 0)

    def add(self, link: Link, delay: float) -> None:
        member = StreamsMember(self.group, link)
        self.members[member] = None
        super().schedule(member, delay)

    def is_stable(self) -> bool:
        owned = [task for member in self.members for task in member.tasks or ()]
        return (all(each.tasks and not each.to_acknowledge and not each.leaving for each in self.members)
                and len({each.epoch for each in self.members}) == 1 and len(owned) == len(set(owned)) == TASKS)

    def spread_heartbeats(self) -> None:
        """Waits until every member has the interval of a stable group. The oldest member is due at once."""
        self.run_for(1.5)
        self.run_until("no heartbeat is in flight", lambda: len(self.due) == len(self.members))
        self.due.clear()
        for number, member in enumerate(self.members):
            super().schedule(member, member.interval * number / len(self.members))

    def start_all(self) -> None:
        for number, link in enumerate(self.links[self.group][:MEMBERS]):
            self.add(link, 0.5 * number / MEMBERS)

    def add_one(self) -> None:
        self.spread_heartbeats()
        self.add(self.links[self.group][MEMBERS], 0)

    def remove_one(self) -> None:
        self.spread_heartbeats()
        next(iter(self.members)).leaving = True


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def run(port: int, group: str) -> dict[str, float]:
    """Returns the seconds that each phase took."""
    swarm, figures = StreamsSwarm(port, group), {}
    for figure, change in zip(FIGURES, (swarm.start_all, swarm.add_one, swarm.remove_one), strict=True):
        change()
        began = time.monotonic()
        swarm.run_until("the group has settled", swarm.is_stable)
        figures[figure] = time.monotonic() - began
    swarm.leave()
    swarm.close()
    return figures


class StreamsGroups(ConsumerGroups):  # type: ignore[misc, unused-ignore]
    targets = {f"{figure}: Barnabas / Kafka": "<= 0.5" for figure in FIGURES}

    def start_clusters(self) -> dict[str, int]:
        """Returns a broker's port for each system."""
        ours = self.fresh()
        ours.up()
        ports = {"Barnabas": self.args.kafka_port}
        if not self.args.without_kafka:
            fetch_jars()
            ports["Kafka"] = self.args.kafka_port + 10
            self.clusters.append(Kafka(os.path.join(self.args.dir, "kafka"), ports["Kafka"],
                                       self.args.controller_port + 10,
                                       lambda *_: {"log.retention.check.interval.ms": 300_000}))
            ours.wait("Apache Kafka listens", lambda: listens(ports["Kafka"]), 600)
        for port in ports.values():
            create_topic(port, "three-brokers-are-up", 1, 3)
            coordinator_port(port, "creates-the-offsets-topic")
            for topic in SOURCES:
                create_topic(port, topic, TASKS // len(SOURCES), 1)
        return ports

    def settle(self) -> None:
        ports = self.start_clusters()
        for number in range(-self.args.warm_up_runs, self.args.runs):
            runs = {name: run(port, f"application-{number}") for name, port in ports.items()
                    if number >= 0 or name == "Kafka"}
            for figure in FIGURES if number >= 0 else ():
                self.compare(figure, {name: figures[figure] for name, figures in runs.items()})


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up-runs", type=int, default=1, help="runs before Kafka counts")
    parser.add_argument("--without-kafka", action="store_true", help="measure only Barnabas")
    parser.set_defaults(short=False, runs=3)


if __name__ == "__main__":
    sys.exit(main(StreamsGroups, ["settle"], __doc__, {}, options))
