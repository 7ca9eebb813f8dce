"""Measures Barnabas and Apache Kafka in turn, each at its defaults, and writes JSON, a table and a chart.

    benchmarks/run.sh                              the twelve published workloads
    benchmarks/run.sh compare --all                every workload in its setups, which takes hours
    benchmarks/run.sh compare java --setup cloud   some of them
    benchmarks/run.sh compare --other DIRECTORY    against another build of Barnabas, in place of Kafka
    benchmarks/run.sh compare --without-kafka      Barnabas alone, for profiling
    benchmarks/run.sh compare --barnabas HOST:PORT --kafka HOST:PORT
                                                   running clusters, each of three or more brokers with a plaintext
                                                   listener. It creates and deletes topics named load-*. CPU is unknown

local    loopback, and the machine's disk
tmpfs    no disk
cloud    1 ms more for a round trip between brokers, and 1.5 ms more for each sync or synced write; no io_uring
secured  SASL_SSL with ACLs for clients, and mutual TLS between nodes

Both clusters have three controllers and three brokers. Topics have three replicas, and producers use acks=all.
Barnabas syncs every replica before it acknowledges, except in the column with acks.durability=replicated.
Kafka does not, except in the column that --kafka-fsync adds.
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
from systems import APART, Figures, System, add_options, reach, start_barnabas, start_kafka, with_fsync, without_fsync
from turns import Turns, stayed_warm
from workloads import MEMORY_MEASURES, MEMORY_TITLE, PUBLISHED, WORKLOADS, Measure, Workload


class Comparison(Turns):  # type: ignore[misc, unused-ignore]
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args)
        self.results: dict[str, Any] = {"date": time.strftime("%Y-%m-%d"), "machine": machine.describe(),
                                        "kafka": VERSION, "seconds": args.seconds, "warm_up": args.warm_up,
                                        "disk": [], "workloads": [], "failed": [], "remote": bool(args.barnabas)}

    def run_sections(self, names: list[str]) -> None:
        if self.args.barnabas or self.args.kafka:
            self.run_remotely(names)
        else:
            self.run_locally(names)
        if self.results["failed"]:
            raise ClusterError("measure every workload", "; ".join(self.results["failed"]))

    def chosen(self, names: list[str], setup: str) -> list[Workload]:
        found = {each.name: each for each in WORKLOADS if each.name in names and setup in each.setups}
        if self.args.all or self.args.sections or self.args.setup:
            return list(found.values())
        return [found[name] for name in PUBLISHED.get(setup, ())]

    def run_remotely(self, names: list[str]) -> None:
        args = self.args
        if not args.barnabas or args.other or args.setup or bool(args.kafka) == args.without_kafka:
            raise ClusterError("measure running clusters", "these options do not fit together", "",
                               "give --barnabas with either --kafka or --without-kafka, and no --other or --setup")
        chosen = self.chosen(names, Local.name)
        if args.sections and (refused := [workload.name for workload in chosen if workload.interferes]):
            raise ClusterError("measure running clusters", f"{refused[0]} needs the brokers' files or processes")
        with contextlib.ExitStack() as stack:
            systems = [stack.enter_context(reach(self, name, address))
                       for name, address in ((report.BARNABAS, args.barnabas), (report.KAFKA, args.kafka)) if address]
            self.warm_any_kafka(systems)
            for workload in (each for each in chosen if not each.interferes):
                self.measure(workload, workload.title, systems)

    def run_locally(self, names: list[str]) -> None:
        self.probe_disk()
        for setup in self.args.setup or SETUPS:
            chosen = self.chosen(names, setup)
            if not chosen or (setup == "tmpfs" and not self.args.tmpfs):
                continue
            with self.systems(setup) as systems:
                if setup == Local.name:
                    self.measure_with_memory(chosen, systems)
                    continue
                self.warm_any_kafka(systems)
                for workload in chosen:
                    self.measure(workload, f"{workload.title} ({setup})", systems)
        machine.settle(self.args.settle)
        self.probe_disk()

    def warm_any_kafka(self, systems: list[System]) -> None:
        if systems[-1].name == report.KAFKA:
            self.warm_new_kafka(systems[-1])

    def probe_disk(self) -> None:
        self.results["disk"].append(machine.probe_disk(self.args.dir, self.args.probe_seconds))
        print(f"disk: {self.results['disk'][-1]}", flush=True)

    def measure_with_memory(self, workloads: list[Workload], systems: list[System]) -> None:
        """Memory is read before the workloads that interfere, because some of them restart the brokers."""
        idle = {system.name: system.memory_mib() for system in systems}
        self.warm_any_kafka(systems)
        for workload in (each for each in workloads if not each.interferes):
            self.measure(workload, workload.title, systems)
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
                yield systems
        finally:
            for cluster in list(self.clusters):
                self.end(cluster)
            shutil.rmtree(self.args.dir)
            self.args.dir = disk

    def measure(self, workload: Workload, title: str, systems: list[System]) -> None:
        """A workload that fails does not end the run."""
        print(title, flush=True)
        try:
            self.measure_in_turns(workload, title, systems)
        except ClusterError as error:
            print(error, flush=True)
            self.results["failed"].append(title)

    def measure_in_turns(self, workload: Workload, title: str, systems: list[System]) -> None:
        has_kafka = systems[-1].name == report.KAFKA
        taking_turns = [*systems, without_fsync(systems[0])] if has_kafka and workload.writes else systems
        has_p99 = any(measure.key == "p99_ms" for measure in workload.measures)
        samples = self.args.samples if has_p99 else 0
        warm_by = None if workload.interferes else workload.measures[0].key
        deadline = time.monotonic() + self.args.warm_up
        while True:
            runs = self.collect(self.turns(workload.session, taking_turns, warm_by, samples))
            warm_up = (self.warm_up or {"warm": False, "runs": []}) if has_kafka else None
            if warm_up is None or not warm_up["warm"] or stayed_warm(runs[report.KAFKA]):
                break
            warm_up["warm"] = False
            if time.monotonic() > deadline:
                break
            print("  Kafka was compiling again, so the turns are repeated", flush=True)
        # Afterwards, because it takes Kafka through other code, which its JIT then compiles.
        if has_kafka and workload.writes and self.args.kafka_fsync:
            runs |= self.collect(self.turns(workload.session, [with_fsync(systems[1])], samples=samples))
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
        advice = "" if self.args.barnabas else f" To update the docs: benchmarks/run.sh publish {out}"
        print(f"Wrote {out} and {out.with_suffix('.svg')}.{advice}")


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=120, metavar="SECONDS",
                        help="the longest time to warm Kafka on each workload; a new Kafka first gets up to 2.5 times "
                             "that (default: 120)")
    parser.add_argument("--all", action="store_true", help="also the workloads that are not published")
    parser.add_argument("--samples", type=int, default=1000,
                        help="a run that reports a p99 lasts until it has this many latencies (default: 1000)")
    parser.add_argument("--kafka-fsync", action="store_true", help="add a column for Kafka with flush.messages=1")
    parser.add_argument("--barnabas", metavar="HOST:PORT", help="the bootstrap address of a running Barnabas cluster")
    parser.add_argument("--kafka", metavar="HOST:PORT", help="the bootstrap address of a running Kafka cluster")
    parser.add_argument("--tmpfs", default="/dev/shm", metavar="DIRECTORY",
                        help="the directory of the setup tmpfs; '' skips it (default: /dev/shm)")
    parser.add_argument("--setup", action="append", choices=list(SETUPS), help="repeatable (default: all)")
    parser.add_argument("--other", metavar="DIRECTORY", help="the daemons of another build")
    parser.add_argument("--without-kafka", action="store_true", help="measure Barnabas alone")
    parser.add_argument("--probe-seconds", type=float, default=3, help="of each disk probe (default: 3)")
    add_options(parser, runs=3, seconds=3, settle=2, dir="/var/tmp",
                out=os.path.join(tempfile.gettempdir(), "comparison.json"))


if __name__ == "__main__":
    sys.exit(main(Comparison, [workload.name for workload in WORKLOADS], __doc__,
                  {"kload": "benchmarks/kload", "libslow_disk.so": "tests/harness"}, options))
