"""Runs one workload on several systems in turn, so that a change in the machine's speed cancels out."""

import argparse
import contextlib
import time
from collections.abc import Callable, Iterator
from typing import Any

import report
from bench import Bench
from report import KAFKA
from systems import Figures, Run, System
from workloads import Session

AGREEMENT = 1.15
AGREEING_RUNS = 3
JIT_SHARE_MAX = 0.15
FIRST_WARM_UP_FACTOR = 2.5  # a new JVM has the most to compile


def is_warm(runs: list[Figures], key: str) -> bool:
    """Runs also agree while the compilers take a steady share of the CPU, so that share must be small too."""
    last = [run[key] for run in runs[-AGREEING_RUNS:]]
    return (len(last) == AGREEING_RUNS and max(last) <= AGREEMENT * min(last)
            and runs[-1].get("jit_share", 0) <= JIT_SHARE_MAX)


class Turns(Bench):  # type: ignore[misc, unused-ignore]
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        self.kafka_is_new = True
        self.warm_up: dict[str, Any] | None = None  # of Kafka, before the last turns

    def turns(self, session: Callable[[System], Session], systems: list[System],
              warm_by: str | None = None) -> Iterator[dict[str, Figures]]:
        """Kafka runs first until its figure `warm_by` is steady. Any other system gets one run for that."""
        self.warm_up = None
        with contextlib.ExitStack() as stack:
            runs = {system.name: stack.enter_context(session(system)) for system in systems}
            if warm_by and KAFKA in runs:
                self.warm(runs[KAFKA], warm_by)
            for name, run in runs.items():
                if name != KAFKA or self.warm_up is None:
                    run(1)
            for number in range(self.args.runs):
                yield {name: runs[name](self.args.seconds) for name in sorted(runs, reverse=number % 2 == 1)}

    def warm(self, run: Run, key: str) -> None:
        runs: list[Figures] = []
        deadline = time.monotonic() + self.args.warm_up * (FIRST_WARM_UP_FACTOR if self.kafka_is_new else 1)
        self.kafka_is_new = False
        while not is_warm(runs, key) and time.monotonic() < deadline:
            runs.append(run(self.args.seconds))
            print(f"  warming Kafka: {report.brief(runs[-1])}", flush=True)
        self.warm_up = {"warm": is_warm(runs, key), "runs": runs}
