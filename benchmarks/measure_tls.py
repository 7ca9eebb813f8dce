#!/usr/bin/env python3
"""Measures throughput and CPU per GB under mutual TLS, on Barnabas and on Apache Kafka in turn.

    benchmarks/measure_tls.py                     builds with --config=opt first
    benchmarks/measure_tls.py --bin DIR --short   under 3 minutes; DIR also needs kload

Clients, replication and the controllers all use TLS 1.3 with AES-128-GCM and the same certificates. Records of 1 KiB
go to six partitions with three replicas and acks=all, and are acknowledged when replicated, as Kafka does by default.
Each run writes a new topic and reads it back. Needs java and Maven.
"""

import argparse
import os
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import FAST, Bench, Cluster, ClusterError, main  # noqa: E402
from kafka_cluster import Kafka, fetch_jars, run  # noqa: E402

PARTITIONS = 6
FIGURES = {"mb_s": "MB/s", "server_cpu_s_per_gb": "CPU-s per GB"}
SMALL_TOPIC = "retention.bytes=33554432,segment.bytes=16777216,file.delete.delay.ms=1000"


def tls_settings(certificates: str, role: str, number: int, port: int) -> dict[str, str]:
    """The same for both systems."""
    settings = {"listeners": f"{'SSL' if role == 'broker' else 'CONTROLLER'}://127.0.0.1:{port}",
                "listener.security.protocol.map": "SSL:SSL,CONTROLLER:SSL", "ssl.client.auth": "required",
                "ssl.cipher.suites": "TLS_AES_128_GCM_SHA256", "ssl.keystore.type": "PEM", "ssl.truststore.type": "PEM",
                "ssl.keystore.location": f"{certificates}/{role}-{number}.pem",
                "ssl.truststore.location": f"{certificates}/ca.pem"}
    if role == "broker":
        settings["inter.broker.listener.name"] = "SSL"
    return settings


class TlsCluster(Cluster):  # type: ignore[misc, unused-ignore]
    certificates = ""

    def properties_of(self, node: Any) -> dict[str, Any]:
        return {**super().properties_of(node), **tls_settings(self.certificates, node.role, node.number, node.port)}

    def knows(self, port: int, ids: set[int]) -> bool:
        return all(self.metrics_of(node) and self.ready(node) for node in self.of("broker"))


class UnderTls(Bench):  # type: ignore[misc, unused-ignore]
    targets = {"produce, MB/s: Barnabas / Kafka": ">= 2", "produce, CPU-s per GB: Barnabas / Kafka": "<= 0.4"}

    def __init__(self, args: argparse.Namespace) -> None:
        if args.short:
            args.runs, args.warm_up, args.records = 2, 40, 400_000
        super().__init__(args)

    def start_systems(self) -> dict[str, Any]:
        certificates = os.path.join(self.args.dir, "tls")
        run(self.tool("barnabas", "tls", "init", certificates))
        with open(os.path.join(certificates, "client-admin.kcat.conf"), encoding="utf-8") as file:
            FAST.extend(file.read().splitlines())
        ours = TlsCluster(os.path.join(self.args.dir, "barnabas"))
        ours.bin, ours.certificates = self.binaries, certificates
        ours.settings = {"log.retention.check.interval.ms": 1000}
        ours.define(3, 3, self.args.controller_port, self.args.kafka_port)
        self.clusters.append(ours)
        ours.up()
        if self.args.without_kafka:
            return {"Barnabas": ours}
        fetch_jars()
        self.kafka = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10,
                           self.args.controller_port + 10,
                           lambda role, number, port: tls_settings(certificates, role, number, port))
        self.clusters.append(self.kafka)
        self.kafka.create_topic(self, "warm", PARTITIONS, SMALL_TOPIC)
        print(f"  warming Kafka up for {self.args.warm_up} s", flush=True)
        until = time.monotonic() + self.args.warm_up
        while time.monotonic() < until:
            self.kload(self.kafka, "e2e", "--topic", "warm", "--seconds", min(5, self.args.warm_up))
        return {"Barnabas": ours, "Kafka": self.kafka}

    def write_and_read(self, name: str, cluster: Any, topic: str) -> dict[str, Any]:
        config = "min.insync.replicas=2" + (",acks.durability=replicated" if name == "Barnabas" else "")
        self.kload(cluster, "create", "--topic", topic, "--partitions", PARTITIONS, "--rf", 3, "--config", config)
        load = ["--topic", topic, "--count", self.args.records, "--seconds", 120]
        results = {mode: self.kload(cluster, mode, *load) for mode in ("produce", "consume")}
        if results["produce"]["errors"] or results["consume"]["records"] < self.args.records:
            raise ClusterError(f"measure {name}", f"records are missing: {results}")
        return results

    def throughput(self) -> None:
        systems = self.start_systems()
        for number in range(self.args.runs):
            results = {name: self.write_and_read(name, cluster, f"load{number}") for name, cluster in systems.items()}
            for mode in ("produce", "consume"):
                for key, label in FIGURES.items():
                    values = {name: result[mode][key] for name, result in results.items()}
                    for name, value in values.items():
                        self.note(f"{mode}, {label}: {name}", value, detail=results[name][mode])
                    if values.get("Kafka", 0) > 0:
                        self.note(f"{mode}, {label}: Barnabas / Kafka", round(values["Barnabas"] / values["Kafka"], 3))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=120, help="seconds of load before Kafka counts")
    parser.add_argument("--records", type=int, default=500_000, help="of one run")
    parser.add_argument("--short", action="store_true", help="two runs and a short warm-up")
    parser.add_argument("--without-kafka", action="store_true", help="measure Barnabas alone")


if __name__ == "__main__":
    sys.exit(main(UnderTls, ["throughput"], __doc__, {"kload": "benchmarks/kload"}, options))
