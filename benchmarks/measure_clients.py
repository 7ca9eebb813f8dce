#!/usr/bin/env python3
"""Measures what a broker spends on its clients: CPU for client accounting, and memory for telemetry (KIP-714).

    benchmarks/measure_clients.py             builds first
    benchmarks/measure_clients.py --bin DIR   DIR also needs kload

Sections: cpu memory. Accounting cannot be switched off, so its cost is the share of the three brokers' `perf record`
samples, kernel included, that have one of its functions on the stack. That counts its locks, but not the few
instructions that are inlined into its callers. 100 connections each keep one Produce of one 100-byte record in flight.
Needs perf, and the right to sample the kernel.

Memory is the growth of one broker's resident memory per client, including the client's plaintext connection and its
account. Each client has its own client.id and pushes twice, uncompressed. A Java producer 4.3.1 with one topic on three
brokers pushes 138 points; the larger push has more points than a broker keeps.
"""

import argparse
import contextlib
import hashlib
import os
import re
import resource
import socket
import struct
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402
from measure_consumer_groups import compact, create_topic, frame, retry, varint  # noqa: E402
from measure_transactions import string  # noqa: E402

ALTER_CONFIGS, GET_SUBSCRIPTIONS, PUSH, CLIENT_METRICS = 44, 71, 72, 16
ACCOUNTING = re.compile(r"barnabas::clients::|Connection::identify|count_batch")
POINTS, PUSH_INTERVAL = {"a Java producer's push": 138, "the largest push": 400}, 2
CPU, MEMORY = "accounting, % of broker CPU", "KiB per client"


def perf(*words: str) -> str:
    try:
        return subprocess.run(["perf", *words], capture_output=True, text=True, check=True).stdout
    except FileNotFoundError as error:
        raise ClusterError("run perf", f"{error}; install linux-perf") from None
    except subprocess.CalledProcessError as error:
        raise ClusterError(f"run perf {words[0]}", error.stderr) from None


def nested(number: int, data: bytes) -> bytes:
    return bytes(varint(number << 3 | 2) + varint(len(data)) + data)


def otlp(points: int) -> bytes:
    """MetricsData like the Java producer's: names have 46 bytes, and every second point has an attribute."""
    data = b""
    for number in range(points):
        name = b"org.apache.kafka.producer." + hashlib.sha256(b"%d" % number).hexdigest()[:20].encode()
        attribute = nested(7, nested(1, b"node_id") + nested(2, nested(1, b"node-1"))) * (number % 2)
        point = struct.pack("<BQBd", 3 << 3 | 1, time.time_ns(), 4 << 3 | 1, number) + attribute
        data += nested(1, nested(2, nested(2, nested(1, name) + nested(5, nested(1, point)))))
    return data


def subscribe_to_all(port: int) -> None:
    settings = {"metrics": "*", "interval.ms": str(1000 * PUSH_INTERVAL)}
    body = (struct.pack(">ib", 1, CLIENT_METRICS) + string("all") + struct.pack(">i", len(settings))
            + b"".join(string(key) + b"\0" + string(value) for key, value in settings.items()) + b"\0")
    retry("create a subscription", port, frame(ALTER_CONFIGS, 0, body), lambda response: response[4:6] == b"\0\0")
    retry("wait for the subscription", port, frame(GET_SUBSCRIPTIONS, 0, bytes(18)),
          lambda response: compact("*") in response[-4:])


class Client:
    def __init__(self, link: socket.socket, name: str) -> None:
        self.link, self.name = link, name
        self.terms = self.ask(GET_SUBSCRIPTIONS, bytes(16))[:20]  # the instance id and the subscription id

    def ask(self, api: int, body: bytes) -> bytes:
        """Returns the response after its error code."""
        request = struct.pack(">hhi", api, 0, 0) + string(self.name) + b"\0" + body + b"\0"
        self.link.sendall(struct.pack(">i", len(request)) + request)
        with self.link.makefile("rb") as stream:
            response = stream.read(int.from_bytes(stream.read(4), "big"))
        if response[9:11] != b"\0\0":
            raise ClusterError(f"send a request with API key {api}", f"the response is {response!r}")
        return response[11:]

    def push(self, metrics: bytes) -> None:
        self.ask(PUSH, self.terms + b"\0\0" + varint(len(metrics) + 1) + metrics)


class Clients(Bench):  # type: ignore[misc, unused-ignore]
    targets = {**{f"{CPU}, RF {replicas}": "< 1" for replicas in (3, 1)},
               **{f"{MEMORY}, {push}": "<= 16" for push in POINTS}}

    def cpu(self) -> None:
        cluster = self.fresh()
        cluster.up()
        brokers = ",".join(str(node.pid) for node in cluster.of("broker"))
        profile = os.path.join(self.args.dir, "perf.data")
        for replicas in (3, 1):
            topic = f"replicas-{replicas}"
            create_topic(cluster.node("broker", 1).port, topic, 6, replicas)
            load = ["--topic", topic, "--size", "100", "--producers", "100"]
            self.kload(cluster, "crowd", *load, "--seconds", 1)
            for _ in range(self.args.runs):
                # Frame pointers would miss the caller of a lock, because libc has none.
                output = perf("record", "-e", "cpu-clock", "-F", "2000", "--call-graph", "dwarf,1024", "-p", brokers,
                              "-o", profile, "--no-buildid-cache", "--", *self.tool(
                                  "kload", "crowd", "--bootstrap", cluster.bootstrap, *load, "--seconds",
                                  self.args.seconds))
                stacks = perf("script", "-i", profile, "-F", "ip,sym", "--no-inline").strip().split("\n\n")
                if not (found := sum(bool(ACCOUNTING.search(stack)) for stack in stacks)):
                    raise ClusterError("find accounting in the profile", f"none of {len(stacks)} samples: {output}")
                print(f"  {found} of {len(stacks)} samples; {output.strip()}", flush=True)
                self.note(f"{CPU}, RF {replicas}", round(100 * found / len(stacks), 2))
        self.end(cluster)

    def memory(self) -> None:
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        for push, points in list(POINTS.items()) * self.args.runs:
            connected, pushed = self.growth_per_client(otlp(points))
            self.note(f"{MEMORY}, before its first push", round(connected, 1))
            self.note(f"{MEMORY}, {push}", round(pushed, 1))

    def growth_per_client(self, metrics: bytes) -> tuple[float, float]:
        """KiB on a new broker, before and after the pushes."""
        cluster = self.fresh()
        cluster.up()
        broker = cluster.node("broker", 1)
        subscribe_to_all(broker.port)
        with contextlib.ExitStack() as links:
            def connect(name: str) -> Client:
                return Client(links.enter_context(socket.create_connection(("127.0.0.1", broker.port), 60)), name)

            for number in range(100):  # fills the buffers
                connect(f"warm-up-{number}").push(metrics)
            before = processes.memory_kib(broker.pid)[0]
            clients = [connect(f"application-{number}") for number in range(self.args.clients)]
            connected = processes.memory_kib(broker.pid)[0]
            for _ in range(2):
                time.sleep(PUSH_INTERVAL)
                for client in clients:
                    client.push(metrics)
            pushed = processes.memory_kib(broker.pid)[0]
        self.end(cluster)
        return (connected - before) / len(clients), (pushed - before) / len(clients)


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--clients", type=int, default=4000, choices=range(1, 4900), metavar="COUNT",
                        help="in the section memory; below 4,900, so that the broker evicts none")
    parser.set_defaults(runs=3, seconds=5)


if __name__ == "__main__":
    sys.exit(main(Clients, ["cpu", "memory"], __doc__, {"kload": "benchmarks/kload"}, options))
