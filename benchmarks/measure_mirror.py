#!/usr/bin/env python3
"""Measures the mirror beside MirrorMaker 2. In turn, both copy from one Apache Kafka broker into one Barnabas cluster.

    PATH=~/.cache/barnabas-python/bin:$PATH benchmarks/run.sh mirror            builds first
    PATH=~/.cache/barnabas-python/bin:$PATH benchmarks/run.sh mirror delay --bin DIR

Sections: throughput (catching up with a full topic, and the CPU of the destination's brokers plus Connect), delay (from
a producer on Kafka to a consumer on Barnabas, at --rate) and memory (the brokers' resident memory with idle mirrored
partitions, less that with as many ordinary ones). Copies have three replicas. Records are 1,000 bytes, uncompressed.

MirrorMaker is one source connector on a standalone worker, with a task for each core, batches of 512 KiB and
linger.ms=0. Its first run is a warm-up, and the CPU of its JIT compilers is not counted. Start-up is counted for
neither side. If the disk limits both, use --dir /dev/shm. It needs Java, Maven and confluent-kafka, which tests/run.sh
installs into ~/.cache/barnabas-python.
"""

import argparse
import itertools
import json
import os
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from functools import cached_property
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import ROOT, Bench, ClusterError, main, processes, wait_until
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec  # type: ignore[attr-defined]
from kafka_cluster import JVM
from suite import machine

# isort: split
from apache_kafka import Server, write_properties  # bench puts it on the path

JARS = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "barnabas-kafka")
RECORD_BYTES = 1000
PARTITIONS = 6
IDLE_TOPIC_PARTITIONS = 100
SECONDS_MAX = 300
SETTINGS = {"auto.create.topics.enable": "false", "log.segment.delete.delay.ms": 0}
MIRROR, MIRROR_MAKER = "mirror", "MirrorMaker"
THROUGHPUT_RATIO = "throughput: mirror / MirrorMaker"
CPU_RATIO = "CPU per GB: mirror / MirrorMaker"
DELAY_RATIO = "p99 delay: mirror / MirrorMaker"
IDLE_KIB = "memory per idle mirrored partition, KiB"


def wait(what: str, condition: Callable[[], object]) -> None:
    wait_until(what, condition, SECONDS_MAX, every=0.02)


class Client:
    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self.config: dict[str, Any] = {"bootstrap.servers": bootstrap, "log_level": 0, "socket.nagle.disable": True}
        self.admin = AdminClient(self.config)

    def create(self, topics: list[str], partitions: int, replicas: int) -> None:
        for future in self.admin.create_topics([NewTopic(name, partitions, replicas) for name in topics]).values():
            future.result(SECONDS_MAX)
        for name in topics:
            self.wait_served(name, partitions)

    def wait_served(self, topic: str, partitions: int) -> None:
        wait(f"{topic} exists", lambda: topic in self.admin.list_topics(timeout=SECONDS_MAX).topics)
        wait(f"{topic} has leaders", lambda: self.records(topic, partitions) >= 0)

    def records(self, topic: str, partitions: int = PARTITIONS) -> int:
        """The sum of the end offsets; -1 while a leader is not ready."""
        ends = self.admin.list_offsets({TopicPartition(topic, index): OffsetSpec.latest()
                                        for index in range(partitions)}, request_timeout=5)
        try:
            return sum(int(future.result().offset) for future in ends.values())
        except KafkaException:
            return -1


class Mirror(Bench):  # type: ignore[misc]
    targets = {THROUGHPUT_RATIO: ">= 3", CPU_RATIO: "<= 0.1", DELAY_RATIO: "<= 0.2", IDLE_KIB: "<= 8"}

    def run_sections(self, names: list[str]) -> None:
        self.numbers = itertools.count()
        if subprocess.run([os.path.join(ROOT, "tests/differential/fetch_kafka.sh"), JARS]).returncode:
            raise ClusterError("fetch Apache Kafka", "fetch_kafka.sh failed")
        with ExitStack() as self.cleanup:
            super().run_sections(names)

    def java(self, name: str, cleanup: ExitStack, jars: Path = JARS) -> Any:
        server = Server(["java", *JVM, "-cp", f"{jars}/*"], Path(self.args.dir, f"{name}.out"),
                        lambda reason: ClusterError(f"start {name}", reason))
        cleanup.callback(server.kill)
        return server

    @cached_property
    def source(self) -> Client:
        port, controller = self.args.kafka_port + 10, self.args.controller_port + 10
        properties = write_properties(Path(self.args.dir, "kafka.properties"), {
            "process.roles": "broker,controller", "node.id": 1, "log.dirs": Path(self.args.dir, "kafka"),
            "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
            "controller.listener.names": "CONTROLLER", "controller.quorum.voters": f"1@127.0.0.1:{controller}",
            "offsets.topic.replication.factor": 1, "auto.create.topics.enable": "false"})
        server = self.java("kafka", self.cleanup)
        server.format(properties)
        server.start(properties)
        server.wait_until_started(SECONDS_MAX)
        return Client(f"127.0.0.1:{port}")

    @contextmanager
    def destination(self, with_connect: bool = True) -> Iterator[None]:
        with ExitStack() as cleanup:
            self.cluster = self.fresh(SETTINGS)
            cleanup.callback(self.end, self.cluster)
            self.cluster.up()
            self.copy = Client(self.cluster.bootstrap)
            if with_connect:
                self.connect_url = f"http://127.0.0.1:{self.args.kafka_port + 11}"
                converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
                self.connect = self.java("connect", cleanup, JARS / "connect")
                self.connect.start(write_properties(Path(self.args.dir, "connect.properties"), {
                    "bootstrap.servers": self.cluster.bootstrap, "listeners": self.connect_url,
                    "plugin.discovery": "service_load",
                    "offset.storage.file.filename": Path(tempfile.mkdtemp(dir=self.args.dir), "offsets"),
                    **{f"{part}.converter": converter for part in ("key", "value", "header")},
                    "producer.batch.size": 512 << 10, "producer.linger.ms": 0, "producer.enable.idempotence": "true",
                }), main="org.apache.kafka.connect.cli.ConnectStandalone")
                self.connect.wait_until_started(SECONDS_MAX, "Kafka Connect started")
            yield

    def call_connect(self, method: str, path: str, body: object = None) -> None:
        request = urllib.request.Request(f"{self.connect_url}/connectors/{path}", method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={"Content-Type": "application/json"})
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=SECONDS_MAX).close()

    def create_mirror(self, name: str, topics: str) -> None:
        self.barnabas(self.cluster, "mirror", "create", name, "--from", self.source.bootstrap, "--topics", topics,
                      "--prefix", f"{name}.", "--replication-factor", 3, "--no-check")

    def prepare(self, tool: str, topic: str) -> str:
        """Creates an empty copy, NAME.TOPIC, and returns NAME. The source's topic must still be empty."""
        name = f"run{next(self.numbers)}"
        if tool == MIRROR:
            self.create_mirror(name, topic)
            self.copy.wait_served(f"{name}.{topic}", PARTITIONS)
            self.barnabas(self.cluster, "mirror", "pause", name)
        else:
            self.copy.create([f"{name}.{topic}"], PARTITIONS, 3)
        return name

    @contextmanager
    def copying(self, tool: str, name: str, topic: str) -> Iterator[str]:
        """Starts a prepared copy, yields its topic, and deletes it afterwards."""
        copy = f"{name}.{topic}"
        if tool == MIRROR:
            self.barnabas(self.cluster, "mirror", "resume", name)
            yield copy
            self.barnabas(self.cluster, "mirror", "delete", name, "--delete-topics", "--yes")
            return
        self.call_connect("PUT", f"{name}/config", {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": topic,
            "tasks.max": min(os.cpu_count() or 1, PARTITIONS), "source.cluster.alias": name,
            "source.cluster.bootstrap.servers": self.source.bootstrap,
            "target.cluster.bootstrap.servers": self.cluster.bootstrap,
            **{f"{job}.enabled": "false" for job in ("sync.topic.configs", "sync.topic.acls", "emit.offset-syncs")}})
        yield copy
        self.call_connect("DELETE", name)
        self.barnabas(self.cluster, "topic", "delete", copy, "--yes")

    def cpu_seconds(self, tool: str) -> float:
        brokers = sum(machine.cpu_seconds(node.pid) for node in self.cluster.of("broker"))
        pid = self.connect.pid
        return float(brokers + (machine.cpu_seconds(pid) - machine.jit_seconds(pid) if tool == MIRROR_MAKER else 0))

    def catch_up(self, tool: str, name: str, total: int) -> tuple[float, float]:
        """MB/s and CPU seconds per GB, from the first copied records to the last."""
        machine.settle(5)
        with self.copying(tool, name, "bulk") as copy:
            wait(f"{tool} has begun", lambda: self.copy.records(copy) > 0)
            first, start, cpu = self.copy.records(copy), time.monotonic(), self.cpu_seconds(tool)
            if first > total / 2:
                raise ClusterError(f"measure {tool}", "the copy was half done at once", "", "raise --megabytes")
            wait(f"{tool} has caught up", lambda: self.copy.records(copy) >= total)
            copied = (total - first) * RECORD_BYTES
            return copied / 1e6 / (time.monotonic() - start), (self.cpu_seconds(tool) - cpu) / (copied / 1e9)

    def throughput(self) -> None:
        total = self.args.megabytes * 1_000_000 // RECORD_BYTES
        self.source.create(["bulk"], PARTITIONS, 1)
        with self.destination():
            warm_up = self.prepare(MIRROR_MAKER, "bulk")
            runs = [{tool: self.prepare(tool, "bulk") for tool in (MIRROR, MIRROR_MAKER)}
                    for _ in range(self.args.runs)]
            subprocess.run(self.tool("barnabas", "bench", "produce", "bulk", "--records", total, "--size", RECORD_BYTES,
                                     "--bootstrap", self.source.bootstrap), check=True, capture_output=True)
            self.catch_up(MIRROR_MAKER, warm_up, total)
            for names in runs:
                rates, costs = {}, {}
                for tool, name in names.items():
                    rates[tool], costs[tool] = self.catch_up(tool, name, total)
                    self.note(f"throughput, MB/s: {tool}", round(rates[tool], 1))
                    self.note(f"CPU-s per GB: {tool}", round(costs[tool], 2))
                self.note(THROUGHPUT_RATIO, round(rates[MIRROR] / rates[MIRROR_MAKER], 2))
                self.note(CPU_RATIO, round(costs[MIRROR] / costs[MIRROR_MAKER], 3))

    def delays_ms(self, topic: str, reader: Client, copy: str, seconds: int) -> list[float]:
        """The percentiles of the time from when a record was due until it is read. One more second warms up."""
        rate, producer = self.args.rate, Producer({**self.source.config, "linger.ms": 0})

        def send(due: float, partition: int) -> None:
            producer.produce(topic, struct.pack("d", due).ljust(RECORD_BYTES, b"x"), partition=partition)

        def send_paced() -> None:
            start = time.monotonic()
            for number in range((seconds + 1) * rate):
                due = start + number / rate
                time.sleep(max(0, due - time.monotonic()))
                send(due, number % PARTITIONS)
                producer.poll(0)

        with closing(Consumer({**reader.config, "group.id": "unused", "enable.auto.commit": False})) as consumer:
            def receive() -> float:
                message = consumer.poll(SECONDS_MAX)
                if message is None or message.error():
                    raise ClusterError(f"read {copy}", str(message.error()) if message else "no record arrived")
                return float(time.monotonic() - struct.unpack_from("d", message.value() or b"")[0]) * 1000

            consumer.assign([TopicPartition(copy, index, 0) for index in range(PARTITIONS)])
            for index in range(PARTITIONS):  # every partition is being copied before the clock starts
                send(0, index)
                receive()
            sender = threading.Thread(target=send_paced, daemon=True)
            sender.start()
            delays = [receive() for _ in range((seconds + 1) * rate)]
            sender.join()
        return statistics.quantiles(delays[rate:], n=100)

    def paced(self, tool: str | None, seconds: int) -> list[float]:
        """Without a tool, the consumer reads the source itself."""
        topic = f"paced{next(self.numbers)}"
        self.source.create([topic], PARTITIONS, 1)
        machine.settle(2)
        if tool is None:
            return self.delays_ms(topic, self.source, topic, seconds)
        with self.copying(tool, self.prepare(tool, topic), topic) as copy:
            return self.delays_ms(topic, self.copy, copy, seconds)

    def delay(self) -> None:
        with self.destination():
            self.paced(MIRROR_MAKER, 5 * self.args.seconds)
            self.note("p99 delay, ms: the source alone", round(self.paced(None, self.args.seconds)[98], 2))
            for _ in range(self.args.runs):
                p99 = {}
                for tool in (MIRROR, MIRROR_MAKER):
                    percentiles = self.paced(tool, self.args.seconds)
                    p99[tool] = percentiles[98]
                    self.note(f"p50 delay, ms: {tool}", round(percentiles[49], 2))
                    self.note(f"p99 delay, ms: {tool}", round(p99[tool], 2))
                self.note(DELAY_RATIO, round(p99[MIRROR] / p99[MIRROR_MAKER], 3))

    def idle_kib(self, topics: list[str]) -> int:
        for topic in topics:
            self.copy.wait_served(topic, IDLE_TOPIC_PARTITIONS)
        time.sleep(self.args.idle_seconds)  # jemalloc returns freed pages within ten seconds
        return sum(processes.memory_kib(node.pid)[0] for node in self.cluster.of("broker"))

    def memory(self) -> None:
        topics = [f"idle{number}" for number in range(max(1, self.args.partitions // IDLE_TOPIC_PARTITIONS))]
        copies, partitions = [f"idle.{topic}" for topic in topics], len(topics) * IDLE_TOPIC_PARTITIONS
        self.source.create(topics, IDLE_TOPIC_PARTITIONS, 1)

        def is_current() -> bool:
            ran = subprocess.run(self.tool("barnabas", "mirror", "status", "idle", "--format", "json", "--controllers",
                                           self.cluster.controllers), capture_output=True, text=True)
            (mirror,) = json.loads(ran.stdout)["mirrors"]
            return int(mirror["partitions"]) == partitions and int(mirror["unknown_partitions"]) == 0

        with self.destination(with_connect=False):
            self.copy.create(copies, IDLE_TOPIC_PARTITIONS, 3)
            ordinary = self.idle_kib(copies)
        with self.destination(with_connect=False):
            self.create_mirror("idle", r"idle\d+")
            wait("every partition is mirrored", is_current)
            mirrored = self.idle_kib(copies)
        self.note(f"three brokers with {partitions} ordinary partitions, MiB", round(ordinary / 1024, 1))
        self.note(f"three brokers with {partitions} mirrored partitions, MiB", round(mirrored / 1024, 1))
        self.note(IDLE_KIB, round((mirrored - ordinary) / partitions, 2))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--megabytes", type=int, default=500, help="size of the topic that is copied")
    parser.add_argument("--rate", type=int, default=200, help="records per second while the delay is measured")
    parser.add_argument("--partitions", type=int, default=3000, help="idle partitions")
    parser.set_defaults(runs=3, seconds=5, idle_seconds=12)


if __name__ == "__main__":
    sys.exit(main(Mirror, ["throughput", "delay", "memory"], __doc__, {}, options))
