#!/usr/bin/env python3
"""Measures this build beside any number of others, with three workloads of `run.sh compare`.

    benchmarks/beside_build.py --other /tmp/before          /tmp/before holds the two daemons
    benchmarks/beside_build.py sync --other /tmp/before --runs 15 --seconds 1

Sections: sync throughput paced.
A shared machine changes its speed by more than most changes gain. So the runs are short and many,
and what counts is the median of the ratios within a turn.
"""

import os
import sys

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), folder) for folder in ("", "suite")]

from bench import main  # noqa: E402
from systems import add_options, start_barnabas  # noqa: E402
from turns import Turns  # noqa: E402
from workloads import PARTITIONS, full_rate, one_in_flight, paced  # noqa: E402


class BesideBuild(Turns):
    def sync(self):
        self.in_turn(one_in_flight, {"CPU us per record": ("cpu_us_per_record", 1), "p50 us": ("p50_ms", 1000)})

    def throughput(self):
        self.in_turn(full_rate, {"CPU-s per GB": ("cpu_s_per_gb", 1), "MB/s": ("mb_s", 1)})

    def paced(self):
        self.in_turn(lambda system: paced(system, 1000, PARTITIONS),
                     {"end to end p50 us": ("p50_ms", 1000), "end to end p99 us": ("p99_ms", 1000)})

    def in_turn(self, session, figures):
        builds = {"this": None, **{other: other for other in self.args.other}}
        systems = [start_barnabas(self, other=binaries).with_config(f"acks.durability={self.args.durability}", name)
                   for name, binaries in builds.items()]
        for turn in self.turns(session, systems):
            for figure, (key, scale) in figures.items():
                for name in builds:
                    self.note(f"{figure}: {name}", round(turn[name][key] * scale, 3))
                for name in self.args.other:
                    self.note(f"{figure}: this / {name}", round(turn["this"][key] / turn[name][key], 3))
        for system in systems:
            self.end(system.cluster)


def options(parser):
    parser.add_argument("--other", action="append", required=True, metavar="DIRECTORY",
                        help="the binaries of another build; may be given several times")
    parser.add_argument("--durability", choices=["durable", "replicated"], default="durable")
    add_options(parser, runs=11, seconds=2)


if __name__ == "__main__":
    sys.exit(main(BesideBuild, ["sync", "throughput", "paced"], __doc__,
                  {"kload": "benchmarks/kload"}, options))
