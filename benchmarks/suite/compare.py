"""Measures Barnabas and Apache Kafka in turn, each at its defaults, and writes JSON, a table and a chart.

    benchmarks/run.sh                           every workload; about an hour
    benchmarks/run.sh compare single catch_up   some of them
    benchmarks/run.sh compare --without-kafka   Barnabas alone, for profiling

Both clusters have three controllers and three brokers. Topics have three replicas, and producers use acks=all.
Barnabas syncs every replica before it acknowledges; Kafka does not, except in the flush.messages=1 column.
Needs java, Maven, 25 GB of disk, and 12 GB of tmpfs for the repeats without a disk.
"""

import argparse
import contextlib
import json
import os
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import machine
import report
from bench import Bench, main
from beside_kafka import VERSION
from report import KAFKA, KAFKA_SYNCED
from systems import Figures, System, add_options, start_barnabas, start_kafka, with_fsync
from workloads import MEMORY_MEASURES, MEMORY_TITLE, WORKLOADS, Measure, Run, Workload

AGREEMENT = 1.15
AGREEING_RUNS = 3
JIT_SHARE_MAX = 0.15
FIRST_WARM_UP_FACTOR = 2.5  # a new JVM has the most to compile


def is_warm(runs: list[Figures], key: str) -> bool:
    """Runs also agree while the compilers take a steady share of the CPU, so that share must be small too."""
    last = [run[key] for run in runs[-AGREEING_RUNS:]]
    return (len(last) == AGREEING_RUNS and max(last) <= AGREEMENT * min(last)
            and runs[-1].get("jit_share", 0) <= JIT_SHARE_MAX)


class Comparison(Bench):  # type: ignore[misc, unused-ignore]
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        self.kafka_is_new = True
        self.results: dict[str, Any] = {"date": time.strftime("%Y-%m-%d"), "machine": machine.describe(),
                                        "kafka": VERSION, "seconds": args.seconds, "warm_up": args.warm_up,
                                        "disk": [], "workloads": []}

    def run_sections(self, names: list[str]) -> None:
        chosen = [workload for workload in WORKLOADS if workload.name in names]
        self.results["disk"].append(machine.probe_disk(self.args.dir, self.args.probe_seconds))
        print(f"disk: {self.results['disk'][0]}", flush=True)
        with self.systems() as systems:
            idle = {system.name: system.memory_mib() for system in systems}
            for workload in chosen:
                self.measure(workload, workload.title, systems, with_synced=workload.writes)
            memory = {each.name: [{"idle_mib": idle[each.name], "loaded_mib": each.memory_mib()}] for each in systems}
            self.keep(MEMORY_TITLE, MEMORY_MEASURES, memory)
        machine.settle(self.args.settle)
        self.results["disk"].append(machine.probe_disk(self.args.dir, self.args.probe_seconds))
        repeated = [workload for workload in chosen if workload.disk_bound]
        if self.args.tmpfs and repeated:
            self.repeat_on_tmpfs(repeated)

    def repeat_on_tmpfs(self, workloads: list[Workload]) -> None:
        disk, self.args.dir = self.args.dir, tempfile.mkdtemp(prefix="barnabas-measure-", dir=self.args.tmpfs)
        try:
            with self.systems() as systems:
                for workload in workloads:
                    self.measure(workload, f"{workload.title} (tmpfs)", systems)
        finally:
            shutil.rmtree(self.args.dir)
            self.args.dir = disk

    @contextlib.contextmanager
    def systems(self) -> Iterator[list[System]]:
        try:
            systems = [start_barnabas(self)] + ([] if self.args.without_kafka else [start_kafka(self)])
            machine.settle(self.args.settle)
            self.kafka_is_new = True
            yield systems
        finally:
            for cluster in list(self.clusters):
                self.end(cluster)

    def measure(self, workload: Workload, title: str, systems: list[System], with_synced: bool = False) -> None:
        print(title, flush=True)
        with contextlib.ExitStack() as stack:
            sessions = {system.name: stack.enter_context(workload.session(system)) for system in systems}
            warm_up = self.warm_up(sessions[KAFKA], workload.measures[0].key) if KAFKA in sessions else None
            sessions[systems[0].name](1)
            runs = self.in_turn(sessions)
        # Afterwards, because it takes Kafka through other code, which its JIT then compiles.
        if with_synced and warm_up is not None:
            with workload.session(with_fsync(systems[1])) as run:
                run(self.args.seconds)
                runs |= self.in_turn({KAFKA_SYNCED: run})
        self.keep(title, workload.measures, runs, warm_up)

    def in_turn(self, sessions: dict[str, Run]) -> dict[str, list[Figures]]:
        runs: dict[str, list[Figures]] = {name: [] for name in sessions}
        for _ in range(self.args.runs):
            for name, run in sessions.items():
                runs[name].append(run(self.args.seconds))
                print(f"  {name}: {report.brief(runs[name][-1])}", flush=True)
        return runs

    def warm_up(self, run: Run, key: str) -> dict[str, Any]:
        runs: list[Figures] = []
        deadline = time.monotonic() + self.args.warm_up * (FIRST_WARM_UP_FACTOR if self.kafka_is_new else 1)
        self.kafka_is_new = False
        while not is_warm(runs, key) and time.monotonic() < deadline:
            runs.append(run(self.args.seconds))
            print(f"  warming Kafka: {report.brief(runs[-1])}", flush=True)
        return {"warm": is_warm(runs, key), "runs": runs}

    def keep(self, title: str, measures: tuple[Measure, ...], runs: dict[str, list[Figures]],
             warm_up: dict[str, Any] | None = None) -> None:
        self.results["workloads"].append({"title": title, "measures": [vars(measure) for measure in measures],
                                          "warm_up": warm_up, "runs": runs})

    def report(self) -> None:
        if not self.results["workloads"]:
            return
        print(f"\n{report.table(self.results)}")
        out = Path(self.args.out)
        out.write_text(json.dumps(self.results, indent=1) + "\n", encoding="utf-8")
        out.with_suffix(".svg").write_text(report.chart(self.results), encoding="utf-8")
        print(f"Wrote {out} and {out.with_suffix('.svg')}. To update the docs: benchmarks/run.sh publish {out}")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=120, metavar="SECONDS",
                        help="the longest time to warm Kafka on each workload but the first (default: 120)")
    parser.add_argument("--tmpfs", default="/dev/shm", metavar="DIRECTORY",
                        help="where disk-bound workloads are repeated; '' skips that (default: /dev/shm)")
    parser.add_argument("--without-kafka", action="store_true", help="measure Barnabas alone")
    parser.add_argument("--probe-seconds", type=float, default=3, help="of each disk probe (default: 3)")
    add_options(parser)
    parser.set_defaults(out=os.path.join(tempfile.gettempdir(), "comparison.json"))


if __name__ == "__main__":
    sys.exit(main(Comparison, [workload.name for workload in WORKLOADS], __doc__, {"kload": "benchmarks/kload"},
                  options))
