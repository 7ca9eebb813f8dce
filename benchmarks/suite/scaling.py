"""Measures how a broker's work grows with partitions and spreads over threads, by counts and CPU time.

    benchmarks/run.sh scaling             about 2 minutes
    benchmarks/run.sh scaling threads

catch-up    A follower, and then a consumer, read a backlog of 1 MB batches over 300 partitions of one leader.
partitions  Batches of 200 bytes go round 300 and 3,000 partitions of one broker, 50 in a request.
threads     Brokers have 16 network threads and 8 fetchers. Shows the busiest thread's share on a leader and on its
            follower, and estimates a 16-core broker from three brokers that share the leaderships.

`benchmarks/run.sh disks bulk` compares two log directories with one.
"""

import argparse
import contextlib
import statistics
import sys
import urllib.request
from collections.abc import Callable, Iterator
from typing import NamedTuple

import machine
from bench import Bench, main, wait_until
from setups import TOPIC_PREFIX
from systems import PATIENCE_MS, System, add_options, start_barnabas

RECORD_BYTES = 1024
LARGE_BATCH_RECORDS = 950
SMALL_BATCH_BYTES, REQUEST_PARTITIONS = 200, 50
CORES, FETCHERS, THREAD_PARTITIONS = 16, 8, 64
NO_SCRUBBER = {"log.scrub.bytes.per.second": 0}  # its reads would count
SPLICED_BYTES = "barnabas_fetch_zero_copy_bytes_total"


class Use(NamedTuple):
    cpu_s_per_gb: float
    busiest_share: float


def estimate_mb_s(use: Use, cores: int) -> float:
    """The rate at which all cores, or the busiest thread, are full."""
    return 1000 / use.cpu_s_per_gb * min(cores, 1 / use.busiest_share)


@contextlib.contextmanager
def placed_topic(system: System, partitions: int, replicas: str) -> Iterator[str]:
    """`replicas`: the brokers of every partition, such as 1:2."""
    name = f"{TOPIC_PREFIX}placed{len(system.bench.runs)}"
    system.admin("topics", "--create", "--topic", name, "--replica-assignment", ",".join([replicas] * partitions),
                 "--config", "min.insync.replicas=1")
    system.touch(name, partitions)
    yield name
    system.delete(name)


def pid_of(system: System, broker: int) -> int:
    return int(system.cluster.node("broker", broker).pid)


def bytes_read_or_spliced(system: System, broker: int) -> float:
    """The kernel does not count spliced bytes as read, so the broker's counter adds those that it has sent."""
    address = system.cluster.metrics_of(system.cluster.node("broker", broker))
    with urllib.request.urlopen(f"http://{address}/metrics", timeout=10) as page:
        [spliced] = [line.split()[-1] for line in page.read().decode().splitlines() if line.startswith(SPLICED_BYTES)]
    return int(machine.bytes_read(pid_of(system, broker))) + float(spliced)


def use_of_brokers(system: System, write: Callable[[], int], brokers: tuple[int, ...]) -> list[Use]:
    """`write` returns the bytes that each of the brokers has stored."""
    system.settle()
    pids = [pid_of(system, broker) for broker in brokers]
    before = [(machine.cpu_seconds(pid), machine.thread_seconds(pid)) for pid in pids]
    gigabytes = write() / 1e9
    uses = []
    for pid, (cpu, threads) in zip(pids, before, strict=True):
        busiest = max(seconds - threads.get(thread, 0) for thread, seconds in machine.thread_seconds(pid).items())
        spent = machine.cpu_seconds(pid) - cpu
        uses.append(Use(spent / gigabytes, busiest / spent))
    return uses


class Scaling(Bench):  # type: ignore[misc, unused-ignore]
    def run_sections(self, names: list[str]) -> None:
        super().run_sections([name.replace("-", "_") for name in names])

    @contextlib.contextmanager
    def system(self, settings: dict[str, int]) -> Iterator[System]:
        system = start_barnabas(self, settings=NO_SCRUBBER | settings)
        yield system
        self.end(system.cluster)

    def catch_up(self) -> None:
        partitions, records = self.args.partitions, self.args.batches * LARGE_BATCH_RECORDS
        with self.system({}) as system, placed_topic(system, partitions, "1:2") as topic:
            system.stop(2, cleanly=True)
            wait_until("the follower has left every ISR", lambda: all(
                len(partition["in_sync"]) == 1 for partition in self.topic(system.cluster, topic)))
            system.kload("produce", topic, "--count", records, "--queue", records, "--linger-ms", 10_000,
                         "--batch-records", LARGE_BATCH_RECORDS, "--timeout-ms", PATIENCE_MS)
            readers: dict[str, Callable[[], object]] = {
                "follower": lambda: system.start(2, topic),
                "consumer": lambda: system.kload("consume", topic, "--count", partitions + records)}
            leader, sent = pid_of(system, 1), records * RECORD_BYTES
            for reader, read in readers.items():
                system.settle()
                before, cpu = bytes_read_or_spliced(system, 1), machine.cpu_seconds(leader)
                read()
                label = f"catch-up over {partitions} partitions, {reader}"
                self.note(f"{label}: CPU-s per GB", round((machine.cpu_seconds(leader) - cpu) / sent * 1e9, 2))
                total = bytes_read_or_spliced(system, 1) - before
                self.note(f"{label}: bytes read per byte sent", round(total / sent, 2))

    def partitions(self) -> None:
        few, many = self.args.partitions, 10 * self.args.partitions
        with_few, with_many = self.batch_cost(few), self.batch_cost(many)
        self.note(f"{many} / {few} active partitions: CPU per batch", round(with_many / with_few, 2))

    def batch_cost(self, partitions: int) -> float:
        with self.system({}) as system, placed_topic(system, partitions, "1") as topic:
            def write() -> int:
                return SMALL_BATCH_BYTES * int(system.kload(
                    "crowd", topic, "--producers", 1, "--spread", REQUEST_PARTITIONS, "--size", SMALL_BATCH_BYTES,
                    "--seconds", self.args.seconds)["records"])

            write()
            costs = [use_of_brokers(system, write, (1,))[0].cpu_s_per_gb * SMALL_BATCH_BYTES / 1000
                     for _ in range(self.args.runs)]
        for cost in costs:
            self.note(f"{partitions} active partitions: CPU us per batch", round(cost, 1))
        return statistics.median(costs)

    def threads(self) -> None:
        with self.system({"num.network.threads": CORES, "num.replica.fetchers": FETCHERS}) as system:
            for kib in self.args.batch_kib:
                label = f"{kib} KiB batches"
                with placed_topic(system, THREAD_PARTITIONS, "1:2") as topic:
                    for uses in self.replay(system, topic, kib, (1, 2)):
                        for role, use in zip(("leader", "follower"), uses, strict=True):
                            self.note(f"{label}, {role}: busiest thread's share, %", round(100 * use.busiest_share, 1))
                with system.topic(3 * THREAD_PARTITIONS) as topic:
                    for uses in self.replay(system, topic, kib, system.broker_ids):
                        self.note_estimate(label, min(uses, key=lambda use: estimate_mb_s(use, CORES)))

    def replay(self, system: System, topic: str, kib: int, brokers: tuple[int, ...]) -> Iterator[list[Use]]:
        """Each partition has a producer."""
        producers = len(self.topic(system.cluster, topic))

        def write() -> int:
            return RECORD_BYTES * int(system.kload("crowd", topic, "--producers", producers, "--batch-records", kib,
                                                   "--seconds", self.args.seconds)["records"])

        for _ in range(self.args.runs):
            yield use_of_brokers(system, write, brokers)

    def note_estimate(self, label: str, use: Use) -> None:
        self.note(f"{label}, one of three: CPU-s per GB stored", round(use.cpu_s_per_gb, 2))
        self.note(f"{label}, one of three: busiest thread's share, %", round(100 * use.busiest_share, 1))
        self.note(f"{label}: estimate for {CORES} cores, MB/s stored", round(estimate_mb_s(use, CORES)))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=300, help="of catch-up, and the fewer of partitions")
    parser.add_argument("--batches", type=int, default=600, help="of catch-up")
    parser.add_argument("--batch-kib", type=int, nargs="+", default=[250, 16, 1], help="of threads")
    add_options(parser, runs=3, seconds=2, settle=2, dir="/var/tmp")


if __name__ == "__main__":
    sys.exit(main(Scaling, ["catch-up", "partitions", "threads"], __doc__, {"kload": "benchmarks/kload"}, options))
