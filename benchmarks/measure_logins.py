#!/usr/bin/env python3
"""Measures what SASL between the nodes costs, on two clusters in turn that differ only in that.

    benchmarks/measure_logins.py             builds with --config=opt first
    benchmarks/measure_logins.py --bin DIR   DIR also needs kload

The nodes of one cluster log in with SCRAM-SHA-512, at brokers and at controllers. Nothing uses TLS, and clients do not
log in. Records of 1 KiB go to six partitions with three replicas and acks=all, and are acknowledged when replicated.
"""

import argparse
import os
import sys
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Cluster, main  # noqa: E402
from measure_tls import FIGURES, UnderTls  # noqa: E402

LOGIN = {"sasl.mechanism.controller.protocol": "SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
         "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                             "username=node password=benchmark;"}


class TwoListeners(Cluster):  # type: ignore[misc, unused-ignore]
    between_nodes = "PLAINTEXT"

    def properties_of(self, node: Any) -> dict[str, Any]:
        lines = {"listener.security.protocol.map": f"CONTROLLER:{self.between_nodes},INSIDE:{self.between_nodes}",
                 **(LOGIN if self.between_nodes != "PLAINTEXT" else {})}
        if node.role == "broker":
            lines["listeners"] = f"PLAINTEXT://127.0.0.1:{node.port},INSIDE://127.0.0.1:{node.port + 5}"
            lines["inter.broker.listener.name"] = "INSIDE"
        return {**super().properties_of(node), **lines}


class WithLogins(UnderTls):  # type: ignore[misc, unused-ignore]
    targets = {"produce, MB/s: SASL / plaintext": ">= 0.97"}

    def start_system(self, protocol: str, shift: int) -> TwoListeners:
        cluster = TwoListeners(os.path.join(self.args.dir, protocol.lower()))
        cluster.bin, cluster.between_nodes = self.binaries, protocol
        cluster.define(3, 3, self.args.controller_port + shift, self.args.kafka_port + shift)
        self.clusters.append(cluster)
        cluster.up()
        cluster.security.barnabas("user", "add", "node", "--controllers", cluster.controllers, stdin="benchmark")
        return cluster

    def throughput(self) -> None:
        systems = {"plaintext": self.start_system("PLAINTEXT", 0), "SASL": self.start_system("SASL_PLAINTEXT", 10)}
        for number in range(self.args.runs):
            order = sorted(systems, reverse=number % 2 == 1)
            results = {name: self.write_and_read("Barnabas", systems[name], f"load{number}") for name in order}
            for key, label in FIGURES.items():
                plain, sasl = (results[name]["produce"][key] for name in ("plaintext", "SASL"))
                self.note(f"produce, {label}: plaintext", plain)
                self.note(f"produce, {label}: SASL / plaintext", round(sasl / plain, 3))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--records", type=int, default=200_000, help="of one run")
    parser.set_defaults(short=False, warm_up=0, without_kafka=True)


if __name__ == "__main__":
    sys.exit(main(WithLogins, ["throughput"], __doc__, {"kload": "benchmarks/kload"}, options))
