#!/usr/bin/env python3
"""Measures a paced producer's p99 beside clients that send the costliest requests without a pause.

    benchmarks/measure_neighbours.py             builds with --config=opt first
    benchmarks/measure_neighbours.py --bin DIR   DIR also needs kload

The producer sends 1,000 records a second to six partitions with three replicas. Each bad client has one connection to
each broker, and is measured in turn with a quiet run.
"""

import contextlib
import functools
import os
import struct
import sys
import threading
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import ROOT, Bench, ClusterError, main  # noqa: E402

sys.path.insert(0, os.path.join(ROOT, "tests", "harness"))

import wire  # noqa: E402

PARTITIONS = 3
NAMES = 99_000


def compressed_produce() -> bytes:
    batch = wire.bomb(127 << 20)
    return bytes(wire.header(0, 7) + struct.pack(">hhii", -1, 1, 30_000, 1) + wire.string("flood")
                 + struct.pack(">i", PARTITIONS)
                 + b"".join(struct.pack(">ii", index, len(batch)) + batch for index in range(PARTITIONS)))


def many_names() -> bytes:
    return bytes(wire.header(3, 4) + struct.pack(">i", NAMES)
                 + b"".join(wire.string(f"t{number}") for number in range(NAMES)) + b"\0")


REQUESTS = {"batches of 127 MiB of zeros": compressed_produce, "Metadata of 99,000 topics": many_names}


@contextlib.contextmanager
def flooding(cluster: Any, request: bytes) -> Iterator[None]:
    done = threading.Event()

    def repeat(port: int) -> None:
        with wire.Connection(port) as connection:
            while not done.is_set():
                connection.ask(request)

    threads = [threading.Thread(target=functools.partial(repeat, node.port)) for node in cluster.of("broker")]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        done.set()
        for thread in threads:
            thread.join()


class Neighbours(Bench):  # type: ignore[misc, unused-ignore]
    targets = {f"p99 beside {name} / quiet": "<= 5" for name in REQUESTS}

    def p99(self, cluster: Any) -> float:
        out = self.kload(cluster, "produce", "--topic", "paced", "--rate", 1000, "--linger-ms", 0,
                         "--seconds", self.args.seconds + 1, "--warmup", 1)
        if out["errors"]:
            raise ClusterError("measure latency", f"{out['errors']} records failed")
        return float(out["ack_us"]["p99"])

    def latency(self) -> None:
        cluster = self.fresh()
        cluster.up()
        self.create(cluster, "paced", 6)
        self.create(cluster, "flood", PARTITIONS)
        requests = {name: make() for name, make in REQUESTS.items()}
        for _ in range(self.args.runs):
            quiet = self.p99(cluster)
            self.note("p99, us: quiet", quiet)
            for name, request in requests.items():
                with flooding(cluster, request):
                    self.note(f"p99 beside {name} / quiet", round(self.p99(cluster) / quiet, 2))


if __name__ == "__main__":
    sys.exit(main(Neighbours, ["latency"], __doc__, {"kload": "benchmarks/kload"}))
