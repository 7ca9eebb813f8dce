#!/usr/bin/env python3
"""Measures the undelete of a topic beside its creation, on three controllers and three brokers.

    benchmarks/run.sh undelete --partitions 1000 --megabytes 200

Each time runs from the command until all partitions respond to ListOffsets and have a full ISR. The topic has three
replicas. It is undeleted twice: empty, and then with records.
"""

import argparse
import glob
import os
import subprocess
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, wait_until

TOPIC = "many"
RECORD_BYTES = 1000


class Undelete(Bench):  # type: ignore[misc]
    targets = {"undelete, empty / create": "<= 1", "undelete, with records / create": "<= 1"}

    def end_offsets(self, cluster: Any) -> list[int]:
        """Of the partitions that respond."""
        ran = subprocess.run(self.tool("barnabas", "kafka-get-offsets", "--bootstrap-server", cluster.bootstrap,
                                       "--topic", TOPIC), capture_output=True, text=True, check=False)
        return [int(line.rpartition(":")[2]) for line in ran.stdout.splitlines()]

    def seconds_until_served(self, cluster: Any, records: int, *command: object) -> float:
        os.sync()
        begun = time.monotonic()
        self.barnabas(cluster, "topic", *command)
        wait_until("all partitions respond", lambda: len(self.end_offsets(cluster)) == self.args.partitions, every=0.02)
        self.in_sync(cluster, TOPIC)
        seconds = time.monotonic() - begun
        if (found := sum(self.end_offsets(cluster))) != records:
            raise ClusterError(f"{command[0]} {TOPIC}", f"it has {found} records, not {records}")
        return seconds

    def delete(self, cluster: Any) -> None:
        self.barnabas(cluster, "topic", "delete", TOPIC, "--yes")
        wait_until("all replicas are in the trash", lambda: len(
            glob.glob(f"{cluster.directory}/broker-*/{TOPIC}-*-trash")) == 3 * self.args.partitions)

    def undelete(self) -> None:
        for _ in range(self.args.runs):
            cluster = self.fresh()
            cluster.up()
            created = self.seconds_until_served(cluster, 0, "create", TOPIC, "-p", self.args.partitions, "-r", 3)
            self.note("create, s", round(created, 3))
            for label, records in (("empty", 0), ("with records", self.args.megabytes * 10**6 // RECORD_BYTES)):
                if records:
                    self.barnabas(cluster, "bench", "produce", TOPIC, "-n", records, "-s", RECORD_BYTES, "--interval",
                                  "1h", "-X", "sticky.partitioning.linger.ms=0")
                self.delete(cluster)
                seconds = self.seconds_until_served(cluster, records, "undelete", TOPIC)
                self.note(f"undelete, {label}, s", round(seconds, 3))
                self.note(f"undelete, {label} / create", round(seconds / created, 2))
            self.end(cluster)


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=1000)
    parser.add_argument("--megabytes", type=int, default=200, help="of records, before replication")
    parser.set_defaults(runs=2)


if __name__ == "__main__":
    sys.exit(main(Undelete, ["undelete"], __doc__, {}, options))
