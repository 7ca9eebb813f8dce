#!/usr/bin/env python3
"""Measures the time and the peak memory of `barnabas mirror verify`, between two clusters of three brokers each.

    PATH=~/.cache/barnabas-python/bin:$PATH benchmarks/run.sh mirror-verify            builds with --config=opt first
    PATH=~/.cache/barnabas-python/bin:$PATH benchmarks/run.sh mirror-verify --bin DIR

Each topic has ten partitions of 50 records, and each group has an offset in every partition of --topics-per-group
topics. It needs confluent-kafka, which tests/run.sh installs into ~/.cache/barnabas-python.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes, wait_until
from confluent_kafka import ConsumerGroupTopicPartitions, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]

PARTITIONS_PER_TOPIC = 10
RECORDS = 50
SECONDS_MAX = 300
SECONDS, PEAK_MIB = "verify, s", "peak memory of the command, MiB"


class MirrorVerify(Bench):  # type: ignore[misc]
    targets = {SECONDS: "<= 5", PEAK_MIB: "<= 64"}

    def fill(self, bootstrap: str) -> None:
        config: dict[str, Any] = {"bootstrap.servers": bootstrap, "log_level": 0}
        admin, producer = AdminClient(config), Producer(config)
        topics = [f"t{number}" for number in range(max(1, self.args.partitions // PARTITIONS_PER_TOPIC))]
        for future in admin.create_topics([NewTopic(name, PARTITIONS_PER_TOPIC, 1) for name in topics]).values():
            future.result(SECONDS_MAX)
        for topic in topics:
            for number in range(PARTITIONS_PER_TOPIC * RECORDS):
                producer.produce(topic, os.urandom(100), partition=number % PARTITIONS_PER_TOPIC)
            if len(producer) > 50_000:
                producer.flush(SECONDS_MAX)
        if producer.flush(SECONDS_MAX):
            raise ClusterError("fill the source", "records were not acknowledged")
        for number in range(self.args.groups):
            read = {topics[(number + step) % len(topics)] for step in range(self.args.topics_per_group)}
            offsets = [TopicPartition(topic, index, RECORDS // 2)
                       for topic in read for index in range(PARTITIONS_PER_TOPIC)]
            request = ConsumerGroupTopicPartitions(f"g{number}", offsets)
            admin.alter_consumer_group_offsets([request])[f"g{number}"].result(SECONDS_MAX)

    def run_verify(self, controllers: str) -> tuple[dict[str, Any], float, float]:
        """The report, the seconds and the peak MiB. getrusage() would include this script's own peak."""
        words = self.tool("barnabas", "mirror", "verify", "m", "--format", "json", "--controllers", controllers)
        with tempfile.TemporaryFile() as output:
            start, peak_kib = time.monotonic(), 0
            with subprocess.Popen(words, stdout=output) as command:
                while command.poll() is None:
                    peak_kib = max(peak_kib, processes.memory_kib(command.pid)[1])
                    time.sleep(0.002)
            seconds = time.monotonic() - start
            output.seek(0)
            if not (printed := output.read()):
                raise ClusterError("run barnabas mirror verify", f"exit code {command.returncode}")
        return json.loads(printed), seconds, peak_kib / 1024

    def verify(self) -> None:
        source, copy = self.fresh(), self.fresh()
        source.up()
        copy.up()
        self.fill(source.bootstrap)
        self.barnabas(copy, "mirror", "create", "m", "--from", source.bootstrap, "--replication-factor", 1)
        wait_until("the copy is equal", lambda: self.run_verify(copy.controllers)[0]["verdict"] == "equal",
                   SECONDS_MAX, every=2)
        for _ in range(self.args.runs):
            report, seconds, peak = self.run_verify(copy.controllers)
            if report["verdict"] != "equal" or report["groups"] != self.args.groups:
                raise ClusterError("verify the mirror", json.dumps(report))
            self.note(SECONDS, round(seconds, 2))
            self.note(PEAK_MIB, round(peak, 1))
            self.note("sampled partitions", report["sampled_partitions"])


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=1000)
    parser.add_argument("--groups", type=int, default=1000)
    parser.add_argument("--topics-per-group", type=int, default=1)


if __name__ == "__main__":
    sys.exit(main(MirrorVerify, ["verify"], __doc__, {}, options))
