"""Runs one workload on several systems in turn, so that a change in the machine's speed cancels out."""

import argparse
import contextlib
import math
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

import report
from bench import Bench, ClusterError
from report import KAFKA
from systems import Figures, Run, System
from workloads import Session, exercise

AGREEMENT = 1.15
AGREEING_RUNS = 3
JIT_SHARE_MAX = 0.15
FIRST_WARM_UP_FACTOR = 2.5  # a new JVM has the most to compile
RUN_SECONDS_MAX = 60


def is_warm(runs: list[Figures], key: str) -> bool:
    """Runs also agree while the compilers take a steady share of the CPU, so that share must be small too."""
    last = [run[key] if key in run else run["mb_s"] for run in runs[-AGREEING_RUNS:]]  # CPU can be unknown
    return (len(last) == AGREEING_RUNS and max(last) <= AGREEMENT * min(last)
            and runs[-1].get("jit_share", 0) <= JIT_SHARE_MAX)


def stayed_warm(runs: list[Figures]) -> bool:
    """The compilers can start again after a warm-up, so the measured runs must show it too."""
    return bool(statistics.median(run.get("jit_share", 0) for run in runs) <= JIT_SHARE_MAX)


class Sampled:
    """Makes a system's runs long enough to have `least` latencies."""

    def __init__(self, run: Run, least: int) -> None:
        self.run, self.least, self.seconds_min = run, least, 0

    def warm(self, seconds: int) -> Figures:
        figures = self.run(seconds)
        if self.lacks_samples(figures):
            needed = 1.1 * seconds * self.least / max(figures["samples"], 1)
            self.seconds_min = min(math.ceil(needed), RUN_SECONDS_MAX)
        else:
            self.seconds_min = min(self.seconds_min, seconds)
        return figures

    def measure(self, seconds: int) -> Figures:
        while self.lacks_samples(figures := self.warm(length := max(seconds, self.seconds_min))):
            if length >= RUN_SECONDS_MAX:
                raise ClusterError(f"take {self.least} samples", f"{figures['samples']:.0f} in {length} s")
        return figures

    def lacks_samples(self, figures: Figures) -> bool:
        return bool(figures.get("samples", self.least) < self.least)


class Turns(Bench):  # type: ignore[misc, unused-ignore]
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        self.kafka_is_new = True
        self.warm_up: dict[str, Any] | None = None  # of Kafka, before the last turns

    def turns(self, session: Callable[[System], Session], systems: list[System],
              warm_by: str | None = None, samples: int = 0) -> Iterator[dict[str, Figures]]:
        """Kafka runs first until its figure `warm_by` is steady. Any other system gets one run for that."""
        self.warm_up = None
        with contextlib.ExitStack() as stack:
            runs = {system.name: Sampled(stack.enter_context(session(system)), samples) for system in systems}
            if warm_by and KAFKA in runs:
                self.warm(runs[KAFKA].warm, warm_by)
            for name, run in runs.items():
                if name != KAFKA or self.warm_up is None:
                    run.warm(1)
            for number in range(self.args.runs):
                yield {name: runs[name].measure(self.args.seconds) for name in sorted(runs, reverse=number % 2 == 1)}

    def warm_new_kafka(self, kafka: System) -> None:
        """Many small requests get a JVM's code compiled much sooner than the workloads with few or large ones."""
        deadline = time.monotonic() + self.args.warm_up * FIRST_WARM_UP_FACTOR
        self.kafka_is_new = False
        while time.monotonic() < deadline:
            figures = kafka.with_jit_share(lambda: exercise(kafka, self.args.seconds))
            print(f"  warming a new Kafka: {report.brief(figures)}", flush=True)
            if figures.get("jit_share", 1) <= JIT_SHARE_MAX:
                return

    def warm(self, run: Run, key: str) -> None:
        runs: list[Figures] = []
        deadline = time.monotonic() + self.args.warm_up * (FIRST_WARM_UP_FACTOR if self.kafka_is_new else 1)
        self.kafka_is_new = False
        while not is_warm(runs, key) and time.monotonic() < deadline:
            runs.append(run(self.args.seconds))
            print(f"  warming Kafka: {report.brief(runs[-1])}", flush=True)
        self.warm_up = {"warm": is_warm(runs, key), "runs": runs}
