#!/usr/bin/env python3
"""Measures share.ordering=key on one partition, against a consumer group and an unordered share group.

    benchmarks/run.sh share-ordering --bin DIR               about two minutes
    benchmarks/run.sh share-ordering --bin DIR --other OLD   also the cost while it is off; OLD holds another build

Each run is a new group that reads a backlog. The workers are Java consumers that sleep for each record. The consumer
group has one member, because the others would get no partition. A run is measured from one second after every worker
has its first record. CPU is that of the three brokers. Bytes sent are all that the workers received, and bytes consumed
are keys and values. Needs a JDK and Maven.
"""

import argparse
import glob
import os
import subprocess
import sys
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402
from kafka_cluster import JARS, fetch_jars  # noqa: E402

# They only shorten the wait for a new group's assignment.
SETTINGS = {"group.share.heartbeat.interval.ms": 500, "group.share.min.heartbeat.interval.ms": 500,
            "offsets.topic.num.partitions": 6, "share.coordinator.state.topic.num.partitions": 6}
TOPIC = "orders"
CONSUMER_GROUP, UNORDERED, ORDERED, OTHER = "consumer group", "unordered", "ordered", "other build"
RATE, CPU, BYTES = "records per second", "broker CPU us per record", "bytes sent per byte consumed"
RATIOS = {(RATE, ORDERED, CONSUMER_GROUP): ">= 25", (CPU, ORDERED, UNORDERED): "<= 1.5", (CPU, UNORDERED, OTHER): "1"}
JOIN_SECONDS = 20  # the backlog also lasts this long while the workers join
CONSUMER_GROUP_SECONDS = 2  # its rate hardly varies


class Client:
    """OrderingLoad.java, which reads commands and prints results."""

    def __init__(self, log: str) -> None:
        jars = [jar for name in ("kafka-clients", "slf4j-api") for jar in glob.glob(f"{JARS}/{name}-*.jar")]
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "OrderingLoad.java")
        self.log = log
        with open(log, "w", encoding="utf-8") as errors:
            self.process = subprocess.Popen(
                ["java", "-Xms1g", "-Xmx1g", "-XX:+UseSerialGC", "-cp", ":".join(jars), source],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)

    def send(self, *words: object) -> None:
        assert self.process.stdin
        print(*words, file=self.process.stdin, flush=True)

    def read(self) -> list[str]:
        assert self.process.stdout
        words: list[str] = self.process.stdout.readline().split()
        if not words:
            with open(self.log, encoding="utf-8") as errors:
                raise ClusterError("run OrderingLoad.java", errors.read()[-3000:])
        return words


class ShareOrdering(Bench):  # type: ignore[misc, unused-ignore]
    targets = {f"{figure}: {ours} / {theirs}": target for (figure, ours, theirs), target in RATIOS.items()}

    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        self.records = args.workers * (args.seconds + JOIN_SECONDS) * 1000 // args.work_ms
        self.groups = 0

    def start(self, client: Client, binaries: str) -> Any:
        cluster = self.fresh({**SETTINGS, "group.initial.rebalance.delay.ms": 0})
        cluster.bin = os.path.abspath(binaries)
        cluster.up()
        self.create(cluster, TOPIC, 1)
        client.send("fill", cluster.bootstrap, self.records, self.args.keys, self.args.size, self.args.batch_bytes)
        self.note("records in a producer batch", round(float(client.read()[0]), 1))
        return cluster

    def consume(self, client: Client, cluster: Any, name: str) -> dict[str, float]:
        def cpu_seconds() -> float:
            return float(sum(processes.cpu_seconds(node.pid) for node in cluster.of("broker")))

        self.groups += 1
        args, group = self.args, f"workers-{self.groups}"
        if name == CONSUMER_GROUP:
            client.send("consumer", cluster.bootstrap, group, 1, args.poll_records, args.work_ms,
                        CONSUMER_GROUP_SECONDS)
        else:
            self.barnabas(cluster, "config", "set", "--group", group, "share.auto.offset.reset=earliest",
                          *(["share.ordering=key"] if name == ORDERED else []))
            client.send("share", cluster.bootstrap, group, args.workers, args.poll_records, args.work_ms, args.seconds)
        client.read()
        before = cpu_seconds()
        seconds, records, consumed, sent = map(float, client.read())
        cpu = cpu_seconds() - before
        highest_offset, out_of_order = map(int, client.read())
        if not records or highest_offset == self.records - 1:
            raise ClusterError(f"measure {name}", "the backlog ran out" if records else "no record was delivered")
        if name == ORDERED and out_of_order:
            raise ClusterError(f"measure {name}", f"{out_of_order} records came after a later one with their key")
        if name == CONSUMER_GROUP:  # it fetches far ahead, so a short run says nothing about its CPU and bytes
            return {RATE: records / seconds}
        return {RATE: records / seconds, CPU: cpu * 1e6 / records, BYTES: sent / consumed}

    def measure(self, client: Client) -> None:
        args = self.args
        print(f"  {args.keys} keys, values of {args.size} B, batches of {args.batch_bytes} B; {args.workers} workers, "
              f"max.poll.records={args.poll_records}, {args.work_ms} ms for each record", flush=True)
        clusters = dict.fromkeys((CONSUMER_GROUP, ORDERED, UNORDERED), self.start(client, self.binaries))
        if args.other:
            clusters[OTHER] = self.start(client, args.other)
        print("  warming up", flush=True)  # the JVM, and each cluster's internal topics
        for name in clusters.keys() & {UNORDERED, OTHER}:
            self.consume(client, clusters[name], name)
        for turn in range(args.runs):
            order = reversed(clusters) if turn % 2 else iter(clusters)
            runs = {name: self.consume(client, clusters[name], name) for name in order}
            for name in clusters:
                for figure, value in runs[name].items():
                    self.note(f"{figure}: {name}", round(value, 2))
            for figure, ours, theirs in RATIOS:
                if theirs in runs:
                    self.note(f"{figure}: {ours} / {theirs}", round(runs[ours][figure] / runs[theirs][figure], 3))

    def ordering(self) -> None:
        fetch_jars()
        client = Client(os.path.join(self.args.dir, "client.log"))
        try:
            self.measure(client)
        finally:
            client.process.kill()
            client.process.wait()


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=3, seconds=8)
    parser.add_argument("--other", metavar="DIRECTORY", help="the binaries of another build")
    parser.add_argument("--workers", type=positive, default=32, help="members of a share group")
    parser.add_argument("--keys", type=positive, default=1000, help="each record draws one at random")
    parser.add_argument("--work-ms", type=positive, default=10, help="a worker's sleep for each record")
    parser.add_argument("--size", type=positive, default=256, help="bytes of a value")
    parser.add_argument("--batch-bytes", type=positive, default=16384, help="the producer's batch.size")
    parser.add_argument("--poll-records", type=positive, default=10, help="the workers' max.poll.records")


if __name__ == "__main__":
    sys.exit(main(ShareOrdering, ["ordering"], __doc__, {}, options))
