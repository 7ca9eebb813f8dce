#!/usr/bin/env python3
"""Measures this build beside others: one cluster of each, the same load on one after the other.

    benchmarks/beside_build.py --other /tmp/before          /tmp/before holds the two daemons
    benchmarks/beside_build.py sync --other /tmp/before --runs 15 --seconds 1

Sections: sync throughput paced.
A shared machine changes its speed by more than most changes gain. So the runs are short and many,
and what counts is the median of the ratios within a turn.
"""

import os
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, main  # noqa: E402


class BesideBuild(Bench):
    def sync(self):
        self.in_turn("sync", 1, {"CPU us per record": lambda out: out["server_cpu_us_per_record"],
                                 "p50 us": lambda out: out["ack_us"]["p50"]})

    def throughput(self):
        self.in_turn("produce", 6, {"CPU-s per GB": lambda out: out["server_cpu_s_per_gb"],
                                    "MB/s": lambda out: out["mb_s"]})

    def paced(self):
        self.in_turn("e2e", 6, {"end to end p50 us": lambda out: out["e2e_us"]["p50"],
                                "end to end p99 us": lambda out: out["e2e_us"]["p99"]},
                     "--rate", 1000, "--linger-ms", 0, "--warmup", 1, "--set", "max.in.flight=5")

    def in_turn(self, mode, partitions, figures, *words):
        def load(cluster):
            return self.kload(cluster, mode, "--topic", "load", "--seconds", self.args.seconds, *words)

        clusters = {}
        for name, binaries in [("this", self.binaries), *zip(self.args.other, self.args.other)]:
            cluster = clusters[name] = self.fresh()
            cluster.bin = os.path.abspath(binaries)
            cluster.up()
            self.create(cluster, "load", partitions, "-c", f"acks.durability={self.args.durability}")
            load(cluster)  # files and memory are made
        order = list(clusters)
        for _ in range(self.args.runs):
            order.reverse()
            turn = {name: load(clusters[name]) for name in order}
            for figure, of in figures.items():
                for name in clusters:
                    self.note(f"{figure}: {name}", of(turn[name]))
                for name in self.args.other:
                    self.note(f"{figure}: this / {name}", round(of(turn["this"]) / of(turn[name]), 3))
        for cluster in clusters.values():
            self.end(cluster)


def options(parser):
    parser.add_argument("--other", action="append", required=True, metavar="DIRECTORY",
                        help="the binaries of another build; may be given several times")
    parser.add_argument("--durability", choices=["durable", "replicated"], default="durable")
    parser.set_defaults(runs=11, seconds=2)


if __name__ == "__main__":
    sys.exit(main(BesideBuild, ["sync", "throughput", "paced"], __doc__,
                  {"kload": "benchmarks/kload"}, options))
