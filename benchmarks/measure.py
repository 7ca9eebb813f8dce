#!/usr/bin/env python3
"""Measures Barnabas alone, on a cluster of three controllers and three brokers.

    benchmarks/measure.py                      all sections, builds first
    benchmarks/measure.py start failover       some of them
    benchmarks/measure.py --runs 5 --out /tmp/figures.json

Sections: start idle failover controller throughput sync paced. The last three are workloads of
`run.sh compare`, on durable and on replicated topics.
Each run's figure goes to --out as JSON; the table at the end shows median (lowest-highest). The
machine should do nothing else: the load average before each run is kept with it.
"""

import json
import os
import statistics
import subprocess
import sys
import time

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), folder) for folder in ("", "suite")]

from bench import FAST, each, main, processes  # noqa: E402
from report import BARNABAS  # noqa: E402
from systems import add_options, start_barnabas  # noqa: E402
from turns import Turns  # noqa: E402
from workloads import PARTITIONS, full_rate, one_in_flight, paced  # noqa: E402

# librdkafka as it is: kload has settings of its own.
DEFAULTS = ["retry.backoff.ms=100", "reconnect.backoff.ms=100", "linger.ms=5",
            "sticky.partitioning.linger.ms=10"]
TARGETS = {
    "start: six processes to the first acknowledged record, s": "<= 1",
    "idle: resident memory of the largest process, MiB": "<= 40",
    "idle: processor, six processes, % of a core": "<= 3",
    "failover: produce gap, leader SIGKILL, fast client, ms": "<= 500",
    "controller: SIGKILL to the next topic created, ms": "<= 500",
    "throughput: 1 KiB on disk, CPU-s per GB": "<= 5",
    "sync: on disk, CPU us per record": "<= 200",
    "sync: replicated, CPU us per record": "<= 200",
}


class MainJob(Turns):
    targets = TARGETS

    def start(self):
        for _ in range(self.args.runs):
            cluster = self.fresh()
            begun = time.monotonic()
            for node in cluster.nodes:
                cluster.start(node)
            cluster.wait_writable(watched=cluster.nodes)
            ready = time.monotonic() - begun
            self.barnabas(cluster, "topic", "create", "first", "-p", 1, "-r", 3)
            subprocess.run(self.tool("barnabas", "produce", "first", "-q", "--bootstrap",
                                     cluster.bootstrap, *each("-X", ["linger.ms=0", *FAST])),
                           input="first\n", text=True, check=True)
            self.note("start: six processes to the first acknowledged record, s",
                      round(time.monotonic() - begun, 3), ready=ready,
                      cpu=sum(processes.cpu_seconds(n.pid) for n in cluster.nodes))
            self.end(cluster)

    def idle(self):
        cluster = self.fresh()
        cluster.up()
        self.create(cluster, "idle", 3)
        self.kload(cluster, "produce", "--topic", "idle", "--count", 1000)
        time.sleep(5)  # what starting left behind is not idleness
        for _ in range(self.args.runs):
            before = {n.name: processes.cpu_seconds(n.pid) for n in cluster.nodes}
            time.sleep(self.args.idle_seconds)
            used = {n.name: processes.cpu_seconds(n.pid) - before[n.name] for n in cluster.nodes}
            memory = {n.name: round(processes.memory_kib(n.pid)[0] / 1024, 1) for n in cluster.nodes}
            self.note("idle: processor, six processes, % of a core",
                      round(sum(used.values()) / self.args.idle_seconds * 100, 2), by_process=used)
            self.note("idle: resident memory of the largest process, MiB", max(memory.values()),
                      by_process=memory)
            for role in ("broker", "controller"):
                self.note(f"idle: resident memory of a {role}, MiB", round(statistics.mean(
                    value for name, value in memory.items() if name.startswith(role)), 1))
        self.end(cluster)

    def failover(self):
        cluster = self.fresh()
        cluster.up()
        self.create(cluster, "fail", 1)
        for client, settings in (("fast client", FAST), ("default client", DEFAULTS)):
            for _ in range(self.args.runs):
                self.in_sync(cluster, "fail")
                producer = subprocess.Popen(
                    self.tool("kload", "produce", "--bootstrap", cluster.bootstrap, "--topic", "fail",
                              "--rate", 500, "--linger-ms", 0, "--seconds", 6, "--timeout-ms", 60000,
                              *each("--set", settings)), stdout=subprocess.PIPE, text=True)
                time.sleep(3)  # by now the preferred replica leads again
                leader = cluster.node("broker", self.topic(cluster, "fail")[0]["leader"])
                cluster.kill(leader)
                out = json.loads(producer.communicate()[0])
                self.note(f"failover: produce gap, leader SIGKILL, {client}, ms",
                          out["max_ack_gap_ms"], errors=out["errors"], records=out["records"])
                begun = time.monotonic()
                cluster.start(leader)
                cluster.wait_node(leader)
                self.in_sync(cluster, "fail")
                self.note("failover: broker restarted to all in sync, s",
                          round(time.monotonic() - begun, 2))
        self.end(cluster)

    def controller(self):
        cluster = self.fresh()
        cluster.up()
        for run in range(self.args.runs):
            self.barnabas(cluster, "topic", "create", f"before-{run}", "-p", 1, "-r", 3)
            active = cluster.node("controller", self.barnabas(cluster, "quorum", "status")["leader"])
            begun = time.monotonic()
            cluster.signal(active, 9)
            self.barnabas(cluster, "topic", "create", f"after-{run}", "-p", 1, "-r", 3)
            self.note("controller: SIGKILL to the next topic created, ms",
                      round((time.monotonic() - begun) * 1000, 1))
            cluster.kill(active)
            cluster.start(active)
            cluster.wait_node(active)
            cluster.wait("the quorum is whole", lambda: all(
                v["id"] == q["leader"] or int(v["lag"]) == 0 and 0 <= int(v["since_contact_ms"]) < 1000
                for q in [self.barnabas(cluster, "quorum", "status")] for v in q["voters"]))
        self.end(cluster)

    def in_both_modes(self, session, figures, peak_memory=None):
        """`figures` maps names, with {} for the mode, to keys. The first one also keeps the client's output."""
        for label, config in (("on disk", "durable"), ("replicated", "replicated")):
            system = start_barnabas(self).with_config(f"acks.durability={config}")
            for turn in self.turns(session, [system]):
                more = {"detail": system.last_metered}
                for figure, key in figures.items():
                    self.note(figure.format(label), round(turn[BARNABAS][key], 3), **more)
                    more = {}
            if peak_memory:
                peak = max(processes.memory_kib(n.pid)[1] for n in system.cluster.nodes) / 1024
                self.note(peak_memory.format(label), round(peak, 1))
            self.end(system.cluster)

    def throughput(self):
        self.in_both_modes(full_rate, {"throughput: 1 KiB {}, MB/s": "mb_s",
                                       "throughput: 1 KiB {}, CPU-s per GB": "cpu_s_per_gb"},
                           "throughput: peak resident memory of a broker, {}, MiB")

    def sync(self):
        self.in_both_modes(one_in_flight, {"sync: {}, p50 ms": "p50_ms", "sync: {}, p99 ms": "p99_ms",
                                           "sync: {}, CPU us per record": "cpu_us_per_record"})

    def paced(self):
        self.in_both_modes(lambda system: paced(system, 1000, PARTITIONS),
                           {"paced: 1,000/s {}, end to end p50 ms": "p50_ms",
                            "paced: 1,000/s {}, end to end p99 ms": "p99_ms"})


SECTIONS = ["start", "idle", "failover", "controller", "throughput", "sync", "paced"]

if __name__ == "__main__":
    sys.exit(main(MainJob, SECTIONS, __doc__, {"kload": "benchmarks/kload"}, add_options))
