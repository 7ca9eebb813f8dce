"""Measures Barnabas and Apache Kafka in turn, each at its defaults, and writes JSON, a table and a chart.

    benchmarks/run.sh                              every workload in its setups
    benchmarks/run.sh compare java --setup cloud   some of them
    benchmarks/run.sh compare --other DIRECTORY    against another build of Barnabas, in place of Kafka
    benchmarks/run.sh compare --without-kafka      Barnabas alone, for profiling

local    loopback, and the machine's disk
tmpfs    no disk
cloud    1 ms more for a round trip between brokers, and 1.5 ms more for each sync or synced write; no io_uring
secured  SASL_SSL with ACLs for clients, and mutual TLS between nodes

Both clusters have three controllers and three brokers. Topics have three replicas, and producers use acks=all.
Barnabas syncs every replica before it acknowledges; Kafka does not, except in the flush.messages=1 column.
Needs java, Maven, 25 GB of disk, and 12 GB of tmpfs.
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
from bench import ClusterError, main
from kafka_cluster import VERSION
from setups import SETUPS, Local
from systems import APART, Figures, System, add_options, start_barnabas, start_kafka, with_fsync
from turns import Turns
from workloads import MEMORY_MEASURES, MEMORY_TITLE, WORKLOADS, Measure, Workload


class Comparison(Turns):  # type: ignore[misc, unused-ignore]
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        self.results: dict[str, Any] = {"date": time.strftime("%Y-%m-%d"), "machine": machine.describe(),
                                        "kafka": VERSION, "seconds": args.seconds, "warm_up": args.warm_up,
                                        "disk": [], "workloads": [], "failed": []}

    def run_sections(self, names: list[str]) -> None:
        self.probe_disk()
        for setup in self.args.setup or SETUPS:
            chosen = [workload for workload in WORKLOADS if workload.name in names and setup in workload.setups]
            if not chosen or (setup == "tmpfs" and not self.args.tmpfs):
                continue
            with self.systems(setup) as systems:
                if setup == Local.name:
                    self.measure_with_memory(chosen, systems)
                    continue
                for workload in chosen:
                    self.measure(workload, f"{workload.title} ({setup})", systems)
        machine.settle(self.args.settle)
        self.probe_disk()
        if self.results["failed"]:
            raise ClusterError("measure every workload", "; ".join(self.results["failed"]))

    def probe_disk(self) -> None:
        self.results["disk"].append(machine.probe_disk(self.args.dir, self.args.probe_seconds))
        print(f"disk: {self.results['disk'][-1]}", flush=True)

    def measure_with_memory(self, workloads: list[Workload], systems: list[System]) -> None:
        """Memory is read before the workloads that interfere, because some of them restart the brokers."""
        idle = {system.name: system.memory_mib() for system in systems}
        for workload in (each for each in workloads if not each.interferes):
            self.measure(workload, workload.title, systems, with_synced=workload.writes)
        memory = {each.name: [{"idle_mib": idle[each.name], "loaded_mib": each.memory_mib()}] for each in systems}
        for workload in (each for each in workloads if each.interferes):
            self.measure(workload, workload.title, systems)
        self.keep(MEMORY_TITLE, MEMORY_MEASURES, memory)

    @contextlib.contextmanager
    def systems(self, name: str) -> Iterator[list[System]]:
        disk = self.args.dir
        self.args.dir = tempfile.mkdtemp(prefix="barnabas-measure-", dir=self.args.tmpfs if name == "tmpfs" else disk)
        try:
            setup = SETUPS[name](self.binaries, self.args.dir)
            with setup.network([self.args.kafka_port + apart + i for apart in (0, APART) for i in range(3)]):
                systems = [start_barnabas(self, setup)]
                if self.args.other:
                    systems.append(start_barnabas(self, setup, self.args.other))
                elif not self.args.without_kafka:
                    systems.append(start_kafka(self, setup))
                machine.settle(self.args.settle)
                self.kafka_is_new = True
                yield systems
        finally:
            for cluster in list(self.clusters):
                self.end(cluster)
            shutil.rmtree(self.args.dir)
            self.args.dir = disk

    def measure(self, workload: Workload, title: str, systems: list[System], with_synced: bool = False) -> None:
        """A workload that fails does not end the run, which takes an hour or more."""
        print(title, flush=True)
        try:
            self.measure_in_turns(workload, title, systems, with_synced)
        except ClusterError as error:
            print(error, flush=True)
            self.results["failed"].append(title)

    def measure_in_turns(self, workload: Workload, title: str, systems: list[System], with_synced: bool) -> None:
        runs = self.collect(self.turns(workload.session, systems,
                                       None if workload.interferes else workload.measures[0].key))
        warm_up = self.warm_up
        if workload.interferes and report.KAFKA in runs:
            warm_up = {"warm": False, "runs": []}
        # Afterwards, because it takes Kafka through other code, which its JIT then compiles.
        if with_synced and warm_up is not None:
            runs |= self.collect(self.turns(workload.session, [with_fsync(systems[1])]))
        self.keep(title, workload.measures, runs, warm_up)

    @staticmethod
    def collect(turns: Iterator[dict[str, Figures]]) -> dict[str, list[Figures]]:
        runs: dict[str, list[Figures]] = {}
        for turn in turns:
            for name, figures in turn.items():
                runs.setdefault(name, []).append(figures)
                print(f"  {name}: {report.brief(figures)}", flush=True)
        return runs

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
        if self.args.other:
            return
        out.with_suffix(".svg").write_text(report.chart(self.results), encoding="utf-8")
        print(f"Wrote {out} and {out.with_suffix('.svg')}. To update the docs: benchmarks/run.sh publish {out}")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=120, metavar="SECONDS",
                        help="the longest time to warm Kafka on each workload but the first (default: 120)")
    parser.add_argument("--tmpfs", default="/dev/shm", metavar="DIRECTORY",
                        help="the directory of the setup tmpfs; '' skips it (default: /dev/shm)")
    parser.add_argument("--setup", action="append", choices=list(SETUPS), help="repeatable (default: all)")
    parser.add_argument("--other", metavar="DIRECTORY", help="the daemons of another build")
    parser.add_argument("--without-kafka", action="store_true", help="measure Barnabas alone")
    parser.add_argument("--probe-seconds", type=float, default=3, help="of each disk probe (default: 3)")
    add_options(parser, runs=3, seconds=3, dir="/var/tmp", out=os.path.join(tempfile.gettempdir(), "comparison.json"))


if __name__ == "__main__":
    sys.exit(main(Comparison, [workload.name for workload in WORKLOADS], __doc__,
                  {"kload": "benchmarks/kload", "libslow_disk.so": "tests/harness"}, options))
