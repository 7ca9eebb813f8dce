#!/usr/bin/env python3
"""Measures the CPU of Barnabas and Apache Kafka at equal durability, with the workloads of `run.sh compare`.

    benchmarks/beside_kafka.py                 both sections, builds first
    benchmarks/beside_kafka.py sync --runs 3

Sections: sync throughput. Replicated is what Kafka does by default; on disk is flush.messages=1 there.
Needs java, Maven and 25 GB of disk.
"""

import functools
import os
import sys

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), folder) for folder in ("", "suite")]

from bench import main  # noqa: E402
from report import BARNABAS, KAFKA  # noqa: E402
from systems import add_options, start_barnabas, start_kafka  # noqa: E402
from turns import Turns  # noqa: E402
from workloads import full_rate, one_in_flight  # noqa: E402


class BesideKafka(Turns):
    @functools.cached_property
    def modes(self):
        ours = start_barnabas(self)
        kafka = start_kafka(self, ours.setup)
        return {"replicated": [ours.with_config("acks.durability=replicated"), kafka],
                "on disk": [ours, kafka.with_config("flush.messages=1")]}

    def in_turn(self, session, figure, key):
        for mode, systems in self.modes.items():
            for turn in self.turns(session, systems, key):
                for system in systems:
                    self.note(f"{figure}, {mode}: {system.name}", round(turn[system.name][key], 3),
                              detail=system.last_metered)
                self.note(f"{figure}, {mode}: Barnabas / Kafka", round(turn[BARNABAS][key] / turn[KAFKA][key], 3))

    def sync(self):
        self.in_turn(one_in_flight, "CPU us of a record in flight alone", "cpu_us_per_record")

    def throughput(self):
        self.in_turn(full_rate, "CPU-s per GB at full rate", "cpu_s_per_gb")


def options(parser):
    parser.add_argument("--warm-up", type=int, default=120, help="the longest load, in seconds, before Kafka counts")
    add_options(parser)


if __name__ == "__main__":
    sys.exit(main(BesideKafka, ["sync", "throughput"], __doc__, {"kload": "benchmarks/kload"}, options))
