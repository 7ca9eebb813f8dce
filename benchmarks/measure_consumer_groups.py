#!/usr/bin/env python3
"""Measures the consumer group protocol (KIP-848) on Barnabas and on Apache Kafka in turn, at their default durability.

    benchmarks/measure_consumer_groups.py                     builds first
    benchmarks/measure_consumer_groups.py --bin DIR --short   about 2 minutes

Sections: cpu memory. A group has 1,000 members on 10 topics of 500 partitions. The members are simulated: they send
heartbeats, acknowledge assignments at once and fetch nothing. One run has four phases: all join, all idle, ten members
a second are replaced, all leave. Each member has its own connection and sends two heartbeats a second. CPU is that of
the three brokers, less what they use without a group. Memory is the brokers' growth per idle member, without its
connection: resident memory for Barnabas, and the live heap for Kafka. Needs a JDK and Maven.
"""

import argparse
import collections
import dataclasses
import heapq
import itertools
import os
import random
import resource
import selectors
import socket
import struct
import sys
import time
import uuid
from collections.abc import Callable
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402
from kafka_cluster import Kafka, fetch_jars  # noqa: E402
from measure_transactions import live_heap, string  # noqa: E402

TOPICS, PARTITIONS, MEMBERS = [f"events-{number}" for number in range(10)], 500, 1000
SHARE = len(TOPICS) * PARTITIONS // MEMBERS
INTERVAL, REPLACED_PER_SECOND, GROUPS_AT_ONCE = 0.5, 10, 5
SETTINGS = {"group.consumer.heartbeat.interval.ms": 500, "group.consumer.min.heartbeat.interval.ms": 500,
            "group.consumer.session.timeout.ms": 1_800_000, "group.consumer.max.session.timeout.ms": 1_800_000,
            "log.retention.check.interval.ms": 300_000}
FIND_COORDINATOR, CREATE_TOPICS, HEARTBEAT = 10, 19, 68
LOADING, TOPIC_EXISTS = {14, 15, 16}, 36
CPU, MEMORY = "broker CPU ms, whole run", "bytes per idle member"


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    """Returns the number and the position after it."""
    if data[at] < 128:
        return data[at], at + 1
    rest, end = read_varint(data, at + 1)
    return data[at] & 127 | rest << 7, end


def compact(text: str) -> bytes:
    return varint(len(text) + 1) + text.encode()


def frame(api: int, version: int, body: bytes) -> bytes:
    request: bytes = struct.pack(">hhi", api, version, 0) + string("bench") + body
    return struct.pack(">i", len(request)) + request


def retry(what: str, port: int, request: bytes, succeeded: Callable[[bytes], bool]) -> bytes:
    """Repeats a request until it succeeds. Returns the response without correlation id and throttle time."""
    deadline, last = time.monotonic() + 120, ""
    while time.monotonic() < deadline:
        try:
            with socket.create_connection(("127.0.0.1", port), timeout=90) as link, link.makefile("rb") as stream:
                link.sendall(request)
                response = stream.read(struct.unpack(">i", stream.read(4))[0])[8:]
            if succeeded(response):
                return response
            last = repr(response[:300])
        except (OSError, struct.error) as error:  # the broker is still starting
            last = str(error)
        time.sleep(0.2)
    raise ClusterError(what, last)


def create_topic(port: int, name: str, partitions: int, replicas: int) -> None:
    body = struct.pack(">i", 1) + string(name) + struct.pack(">ihiii?", partitions, replicas, 0, 0, 60_000, False)
    retry(f"create the topic {name}", port, frame(CREATE_TOPICS, 2, body),
          lambda response: struct.unpack_from(">h", response, 6 + len(name))[0] in (0, TOPIC_EXISTS))


def coordinator_port(port: int, group: str) -> int:
    response = retry(f"find the coordinator of {group}", port, frame(FIND_COORDINATOR, 1, string(group) + b"\0"),
                     lambda response: response[:2] == b"\0\0")
    return int(struct.unpack(">i", response[-4:])[0])


SUBSCRIPTION = varint(len(TOPICS) + 1) + b"".join(map(compact, TOPICS))


@dataclasses.dataclass(eq=False)
class Link:
    socket: socket.socket
    waiting: collections.deque[Member] = dataclasses.field(default_factory=collections.deque)
    received: bytes = b""


@dataclasses.dataclass(eq=False)
class Member:
    group: str
    link: Link
    id: str = dataclasses.field(default_factory=lambda: uuid.uuid4().hex[:22])
    epoch: int = 0
    partitions: int = 0
    to_acknowledge: bytes = b""  # a request lists its partitions in the encoding of the response
    leaving: bool = False
    sent_leave: bool = False

    def request(self) -> bytes:
        self.sent_leave = self.leaving
        joining = self.epoch == 0 and not self.leaving
        return frame(HEARTBEAT, 1, b"".join([
            b"\0", compact(self.group), compact(self.id),
            struct.pack(">ibbi", -1 if self.leaving else self.epoch, 0, 0, 300_000 if joining else -1),
            SUBSCRIPTION if joining else b"\0", b"\0\0", b"\1" if joining else self.to_acknowledge or b"\0", b"\0"]))

    def handle(self, response: bytes) -> bool:
        """False if the coordinator is not ready yet."""
        error = struct.unpack_from(">h", response, 9)[0]
        if error in LOADING:
            return False
        if error and not self.sent_leave:
            raise ClusterError(f"send a heartbeat to {self.group}", f"error code {error}: {response[11:300]!r}")
        at = 11
        for _ in ("error message", "member id"):
            length, at = read_varint(response, at)
            at += max(length - 1, 0)
        self.epoch, _, assigned = struct.unpack_from(">iib", response, at)
        self.to_acknowledge = b""
        if assigned > 0:
            topics, end = read_varint(response, at + 9)
            self.partitions = 0
            for _ in range(topics - 1):
                count, end = read_varint(response, end + 16)
                self.partitions += count - 1
                end += 4 * (count - 1) + 1
            self.to_acknowledge = response[at + 9:end]
        return True


class Swarm:
    """Drives the members of some groups from one thread."""

    def __init__(self, port: int, groups: list[str], links_per_group: int) -> None:
        self.selector = selectors.DefaultSelector()
        self.members: dict[Member, None] = {}  # oldest first
        self.due: list[tuple[float, int, Member]] = []
        self.order = itertools.count()
        self.links: dict[str, list[Link]] = {}
        for group in groups:
            address = ("127.0.0.1", coordinator_port(port, group))
            self.links[group] = [Link(socket.create_connection(address, timeout=60)) for _ in range(links_per_group)]
            for link in self.links[group]:
                link.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.selector.register(link.socket, selectors.EVENT_READ, link)

    def close(self) -> None:
        self.selector.close()
        for link in itertools.chain(*self.links.values()):
            link.socket.close()

    def schedule(self, member: Member, delay: float) -> None:
        heapq.heappush(self.due, (time.monotonic() + delay, next(self.order), member))

    def start(self, group: str, link: Link) -> None:
        member = Member(group, link)
        self.members[member] = None
        self.schedule(member, random.uniform(0, INTERVAL))

    def receive(self, link: Link) -> None:
        if not (more := link.socket.recv(1 << 16)):
            raise ClusterError("send heartbeats", "the broker closed a connection")
        data = link.received + more
        while len(data) >= 4 and len(data) >= (end := 4 + struct.unpack_from(">i", data)[0]):
            member = link.waiting.popleft()
            served, data = member.handle(data[4:end]), data[end:]
            if served and member.sent_leave:
                del self.members[member]
            else:
                self.schedule(member, 0 if served and member.to_acknowledge else INTERVAL)
        link.received = data

    def run_for(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while (now := time.monotonic()) < until:
            while self.due and self.due[0][0] <= now:
                member = heapq.heappop(self.due)[2]
                member.link.waiting.append(member)
                member.link.socket.sendall(member.request())
            for key, _ in self.selector.select(min(until, self.due[0][0] if self.due else until) - now):
                self.receive(key.data)

    def run_until(self, what: str, done: Callable[[], bool]) -> None:
        deadline = time.monotonic() + 120
        while not done():
            if time.monotonic() > deadline:
                raise ClusterError(f"wait until {what}", "not within 120 s")
            self.run_for(0.1)

    def is_stable(self) -> bool:
        return (all(each.partitions == SHARE and not each.to_acknowledge and not each.leaving for each in self.members)
                and len({(each.group, each.epoch) for each in self.members}) == len(self.links))

    def join(self) -> None:
        for group, links in self.links.items():
            for number in range(MEMBERS):
                self.start(group, links[number % len(links)])
        self.run_until("the groups are stable", self.is_stable)

    def replace(self, seconds: int) -> None:
        for member in list(self.members)[:seconds * REPLACED_PER_SECOND]:
            member.leaving = True
            self.start(member.group, member.link)
            self.run_for(1 / REPLACED_PER_SECOND)
        self.run_until("the group is stable again", self.is_stable)

    def leave(self) -> None:
        for member in self.members:
            member.leaving = True
        self.run_until("all members have left", lambda: not self.members)


class System:
    def __init__(self, name: str, bootstrap: str, brokers: list[int]) -> None:
        self.name, self.brokers = name, brokers
        self.port = int(bootstrap.split(",")[0].rsplit(":", 1)[1])
        self.groups = (f"application-{number}" for number in itertools.count())

    def cpu_seconds(self) -> float:
        """From Linux's CPU clock of each process: /proc counts only in ticks of 10 ms."""
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.brokers)

    def busy(self, seconds: float) -> float:
        """The cores that the brokers use during the next seconds."""
        before = self.cpu_seconds()
        time.sleep(seconds)
        return (self.cpu_seconds() - before) / seconds

    def create_topics(self) -> None:
        create_topic(self.port, "three-brokers-are-up", 1, 3)
        for topic in TOPICS:
            create_topic(self.port, topic, PARTITIONS, 1)
        coordinator_port(self.port, "creates-the-offsets-topic")
        deadline = time.monotonic() + 60
        while self.busy(0.5) > 0.2 and time.monotonic() < deadline:  # the brokers are still opening partitions
            pass

    def run(self, seconds: int, idle: float) -> dict[str, float]:
        """Returns the CPU milliseconds of each phase, and the seconds that joining took."""
        # Always the same group, so that the warm-up runs warm the broker that is measured.
        swarm = Swarm(self.port, ["measured"], MEMBERS)
        phases: dict[str, Callable[[], None]] = {
            "join": swarm.join, "idle": lambda: swarm.run_for(seconds), "replace": lambda: swarm.replace(seconds),
            "leave": swarm.leave}
        figures = {CPU: 0.0}
        for name, phase in phases.items():
            began, before = time.monotonic(), self.cpu_seconds()
            phase()
            took = time.monotonic() - began
            figures[f"broker CPU ms, {name}"] = used = 1000 * (self.cpu_seconds() - before - idle * took)
            figures[CPU] += used
            if name == "join":
                figures["seconds until 1,000 members are stable"] = took
        swarm.close()
        return figures

    def add_idle_members(self, batches: int) -> int:
        """Returns the brokers' memory afterwards."""
        for _ in range(batches):
            swarm = Swarm(self.port, list(itertools.islice(self.groups, GROUPS_AT_ONCE)), 100)
            swarm.join()
            swarm.close()
        if self.name == "Kafka":
            return sum(live_heap(pid) for pid in self.brokers)
        return sum(1024 * int(processes.memory_kib(pid)[0]) for pid in self.brokers)


class ConsumerGroups(Bench):  # type: ignore[misc, unused-ignore]
    targets = {f"{CPU}: Barnabas / Kafka": "<= 0.25", f"{MEMORY}: Barnabas": "<= 2048"}

    def __init__(self, args: argparse.Namespace) -> None:
        if args.short:
            args.runs, args.seconds, args.warm_up_runs, args.batches = 1, 3, 1, 2
        super().__init__(args)
        self.systems: list[System] = []
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))

    def both(self) -> None:
        if self.systems:
            return
        ours = self.fresh(SETTINGS)
        ours.up()
        self.systems.append(System("Barnabas", ours.bootstrap,
                                   [node.pid for node in ours.nodes if node.name.startswith("broker")]))
        if not self.args.without_kafka:
            fetch_jars()
            kafka: Any = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10,
                               self.args.controller_port + 10, lambda role, *_: SETTINGS if role == "broker" else {})
            self.clusters.append(kafka)
            self.systems.append(System("Kafka", kafka.bootstrap, [node.pid for node in kafka.nodes[3:]]))
        for system in self.systems:
            system.create_topics()

    def compare(self, figure: str, values: dict[str, float]) -> None:
        for name, value in values.items():
            self.note(f"{figure}: {name}", round(value, 2))
        if values.get("Kafka", 0) > 0:
            self.note(f"{figure}: Barnabas / Kafka", round(values["Barnabas"] / values["Kafka"], 3))

    def cpu(self) -> None:
        self.both()
        for system in self.systems:
            if system.name == "Kafka":
                print(f"  warming Kafka up with {self.args.warm_up_runs} runs", flush=True)
                for _ in range(self.args.warm_up_runs):
                    system.run(self.args.seconds, 0)
        for _ in range(self.args.runs):
            runs = {system.name: system.run(self.args.seconds, system.busy(2)) for system in self.systems}
            for figure in runs["Barnabas"]:
                self.compare(figure, {name: run[figure] for name, run in runs.items()})

    def memory(self) -> None:
        self.both()
        growth = {}
        for system in self.systems:
            before = system.add_idle_members(1)  # fills the buffers
            added = self.args.batches * GROUPS_AT_ONCE * MEMBERS
            growth[system.name] = (system.add_idle_members(self.args.batches) - before) / added
        self.compare(MEMORY, growth)


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up-runs", type=int, default=6, help="runs before Kafka counts")
    parser.add_argument("--batches", type=int, default=10, help="of 5,000 members, in the section memory")
    parser.add_argument("--short", action="store_true", help="1 run with phases of 3 s, 1 to warm up, 2 batches")
    parser.add_argument("--without-kafka", action="store_true", help="measure only Barnabas")


if __name__ == "__main__":
    sys.exit(main(ConsumerGroups, ["cpu", "memory"], __doc__, {}, options))
