#!/usr/bin/env python3
"""Measures what 10,000 ACLs cost a producer: two clusters take turns, one without an authorizer.

    benchmarks/measure_acls.py             builds with --config=opt first
    benchmarks/measure_acls.py --bin DIR   DIR also needs kload

Half of the ACLs are literal and half are prefixed, with 25 prefix lengths. 100 principals have ACLs on the measured
topic and on each of its prefixes. The producer and the followers are no super users.
"""

import os
import subprocess
import sys
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, each, main  # noqa: E402

TOPIC = "payments.europe.orders.created"
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
THROUGHPUT = "MB/s: 10,000 ACLs / no authorizer"


class Acls(Bench):  # type: ignore[misc, unused-ignore]
    targets = {THROUGHPUT: ">= 0.97"}

    def add_acls(self, cluster: Any) -> None:
        self.barnabas(cluster, "acl", "add", "ANONYMOUS", "--cluster", "--topic", TOPIC, "--op", "all")
        cluster.wait("the brokers have the first ACLs", lambda: self.kafka_acls(cluster, "--list") == 0)
        principals = each("--allow-principal", [f"User:service-{number}" for number in range(100)])
        literal = [TOPIC] + [f"topic-{number}" for number in range(49)]
        prefixes = [start[:length] for start in (TOPIC, "x" * 25) for length in range(1, 26)]
        for pattern, names in (("literal", literal), ("prefixed", prefixes)):
            if self.kafka_acls(cluster, "--add", "--operation", "Write", "--resource-pattern-type", pattern,
                               *principals, *each("--topic", names)):
                raise ClusterError("add the ACLs", "kafka-acls failed")

    def kafka_acls(self, cluster: Any, *words: str) -> int:
        command = self.tool("barnabas", "kafka-acls", "--bootstrap-server", cluster.bootstrap, *words)
        return subprocess.run(command, stdout=subprocess.DEVNULL).returncode

    def produce(self) -> None:
        plain, guarded = self.fresh(), self.fresh(AUTHORIZER)
        plain.up()
        guarded.up()
        self.add_acls(guarded)
        for cluster in (plain, guarded):
            self.create(cluster, TOPIC, 6, "-c", "acks.durability=replicated")
        for _ in range(self.args.runs):
            without, with_acls = (self.kload(cluster, "produce", "--topic", TOPIC, "--size", 1024, "--seconds",
                                             self.args.seconds) for cluster in (plain, guarded))
            self.note("MB/s: no authorizer", without["mb_s"])
            self.note("MB/s: 10,000 ACLs", with_acls["mb_s"])
            self.note(THROUGHPUT, round(with_acls["mb_s"] / without["mb_s"], 3))
            self.note("CPU per GB: 10,000 ACLs / no authorizer",
                      round(with_acls["server_cpu_s_per_gb"] / without["server_cpu_s_per_gb"], 3))


if __name__ == "__main__":
    sys.exit(main(Acls, ["produce"], __doc__, {"kload": "benchmarks/kload"}))
