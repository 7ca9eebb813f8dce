#!/usr/bin/env python3
"""Measures what a second log directory costs, with and without log.dirs.isolate.hangs.

    benchmarks/run.sh disks --runs 3 --seconds 4

Sections: bulk (1 KiB records at full rate, then a catch-up read of them) and single (one record in flight). Each run
measures the three layouts in turn. All directories are on one device, so the figures show costs and no gain.
"""

import os
import sys
from collections.abc import Callable
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, main

PARTITIONS = 6
BASE = "one directory"
LAYOUTS = {BASE: (1, "true"), "two": (2, "true"), "two, not isolated": (2, "false")}


class Disks(Bench):  # type: ignore[misc]
    def compare(self, measure: Callable[[Any], dict[str, float]]) -> None:
        for run in range(self.args.runs):
            figures = {}
            for layout in reversed(LAYOUTS) if run % 2 else LAYOUTS:
                disks, isolated = LAYOUTS[layout]
                cluster = self.fresh({"log.dirs.isolate.hangs": isolated})
                cluster.disks = disks
                cluster.up()
                self.create(cluster, "load", PARTITIONS)
                os.sync()
                figures[layout] = measure(cluster)
                self.end(cluster)
            base = figures.pop(BASE)
            for name, value in base.items():
                self.note(f"{name}: {BASE}", value)
                for layout, other in figures.items():
                    self.note(f"{name}: {layout} / one", round(other[name] / value, 2))

    def write(self, cluster: Any, mode: str) -> Any:
        return self.kload(cluster, mode, "--topic", "load", "--size", 1024, "--seconds", self.args.seconds)

    def bulk(self) -> None:
        self.compare(lambda cluster: {"produce, MB/s": self.write(cluster, "produce")["mb_s"],
                                      "catch-up, MB/s": self.kload(cluster, "consume", "--topic", "load")["mb_s"]})

    def single(self) -> None:
        self.compare(lambda cluster: {"one in flight, p50 us": self.write(cluster, "sync")["ack_us"]["p50"]})


if __name__ == "__main__":
    sys.exit(main(Disks, ["bulk", "single"], __doc__, {"kload": "benchmarks/kload"}))
