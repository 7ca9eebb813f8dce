"""Measures three real brokers at scale, for the sizing guide.

    benchmarks/run.sh sizing                                  about 10 minutes and 25 GB of disk
    benchmarks/run.sh sizing partitions --partitions 1000 5000

partitions  Each broker holds a replica of every partition: creation, memory, idle CPU and a restart after SIGKILL.
producers   Connections with one 1 KiB record in flight each, over 30 partitions.
log         A restart after SIGKILL with that much in one replica, after its next checkpoint.
"""

import argparse
import sys
import time
from collections.abc import Callable
from typing import Any

from bench import Bench, main, processes
from systems import System, add_options, start_barnabas

TOPIC_PARTITIONS = 1000
CROWD_PARTITIONS = 30
QUIET_SECONDS = 45  # 50,000 replicas need 30 s of ticks to become quiet
CHECKPOINT_SECONDS = 7


class Sizing(Bench):  # type: ignore[misc, unused-ignore]
    def resident_kib(self, system: System, role: str) -> float:
        return float(max(processes.memory_kib(node.pid)[0] for node in system.cluster.of(role)))

    def restart(self, system: System, broker: Any, recovered: Callable[[], object]) -> float:
        system.cluster.kill(broker)
        begun = time.monotonic()
        system.cluster.start(broker)
        system.cluster.wait_node(broker)
        recovered()
        return round(time.monotonic() - begun, 2)

    def partitions(self) -> None:
        for count in self.args.partitions:
            system = start_barnabas(self)
            self.measure_partitions(system, count, f"{count} partitions")
            self.end(system.cluster)

    def measure_partitions(self, system: System, count: int, label: str) -> None:
        system.settle()
        system.touch(system.create(3)[0], 3)
        empty = self.resident_kib(system, "broker")
        sizes = [min(TOPIC_PARTITIONS, count - done) for done in range(0, count, TOPIC_PARTITIONS)]
        begun = time.monotonic()
        topics = [system.create(size)[0] for size in sizes]
        self.note(f"{label}: create, s", round(time.monotonic() - begun, 2))
        self.note(f"{label}: then write to each, s", round(sum(map(system.touch, topics, sizes, strict=True)), 2))
        time.sleep(QUIET_SECONDS)
        before = system.cpu_seconds()
        time.sleep(self.args.idle_seconds)
        self.note(f"{label}: idle CPU of six processes, % of a core",
                  round((system.cpu_seconds() - before) / self.args.idle_seconds * 100, 1))
        for role in ("broker", "controller"):
            self.note(f"{label}: {role}, MiB", round(self.resident_kib(system, role) / 1024))
        self.note(f"{label}: KiB per replica", round((self.resident_kib(system, "broker") - empty) / count, 1))

        def in_sync() -> None:
            for topic in topics:
                self.in_sync(system.cluster, topic)

        self.note(f"{label}: restart to full ISR, s", self.restart(system, system.cluster.of("broker")[0], in_sync))

    def producers(self) -> None:
        for count in self.args.producers:
            system = start_barnabas(self)
            with system.topic(CROWD_PARTITIONS) as topic:
                for _ in range(self.args.runs):
                    self.measure_producers(system, topic, count)
            self.end(system.cluster)

    def measure_producers(self, system: System, topic: str, count: int) -> None:
        figures = system.metered(
            lambda: system.kload("crowd", topic, "--producers", count, "--seconds", self.args.seconds))
        figures["broker peak MiB"] = max(processes.memory_kib(n.pid)[1] for n in system.cluster.of("broker")) / 1024
        for key in ("records_s", "p50_ms", "p99_ms", "cpu_us_per_record", "broker peak MiB"):
            self.note(f"{count} producers: {key}", round(figures[key], 2))

    def log(self) -> None:
        for gigabytes in self.args.gigabytes:
            system = start_barnabas(self)
            self.measure_log(system, gigabytes)
            self.end(system.cluster)

    def measure_log(self, system: System, gigabytes: int) -> None:
        topic, _ = system.create(1, replicas=1)
        broker = system.cluster.node("broker", self.topic(system.cluster, topic)[0]["leader"])
        system.kload("produce", topic, "--count", gigabytes * 10**9 // 1024)
        time.sleep(CHECKPOINT_SECONDS)
        self.note(f"{gigabytes} GB: broker, MiB", round(processes.memory_kib(broker.pid)[0] / 1024))
        self.note(f"{gigabytes} GB: restart to the next record, s",
                  self.restart(system, broker, lambda: system.touch(topic, 1)))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, nargs="+", default=[1000, 10_000, 50_000])
    parser.add_argument("--producers", type=int, nargs="+", default=[1, 100, 2000])
    parser.add_argument("--gigabytes", type=int, nargs="+", default=[2, 20])
    add_options(parser, runs=3, seconds=3, dir="/var/tmp")
    parser.set_defaults(idle_seconds=10)


if __name__ == "__main__":
    sys.exit(main(Sizing, ["partitions", "producers", "log"], __doc__, {"kload": "benchmarks/kload"}, options))
