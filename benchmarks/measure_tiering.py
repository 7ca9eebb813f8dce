#!/usr/bin/env python3
"""Measures tiered storage against its targets, each as a ratio within one run.

    benchmarks/run.sh tiering --megabytes 10000               builds first
    benchmarks/run.sh tiering --store minio cold --bin DIR    DIR also has kload

Sections: produce (throughput of a tiered and an untiered topic in turn), cold (one reader of tiered records against
the store's own bandwidth, and the brokers' memory), hot (end-to-end p99 of another topic during cold reads) and
replace (decommissioning a broker into a new one, tiered and untiered).

The store is a directory beside the brokers' data, or MinIO on loopback (`tests/run.sh --full=s3` installs it). So it
shares this machine's disk and cores with the brokers. `replace` needs five times --megabytes of disk.
"""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, BinaryIO

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import ROOT, Bench, ClusterError, main, processes

RECORD_BYTES = 1024
PARTITIONS = 6
BLOCK_BYTES = 4 << 20
LONGEST_WAIT_SECONDS = 1800
BUCKET = "tiered"
SETTINGS = {"log.retention.check.interval.ms": 1000}
PRODUCE_RATIO = "produce: tiered / untiered"
COLD_RATIO = "cold read / the store's bandwidth"
COLD_MIB = "cold read: growth of a broker's memory, MiB"
P99_RATIO = "hot p99: during cold reads / before"
REPLACE_RATIO = "replace a broker: tiered / untiered"


def evict(directory: Path) -> None:
    """Drops its files from the page cache, so that the next read comes from the disk."""
    os.sync()
    for path in directory.rglob("*"):
        try:
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        except (FileNotFoundError, IsADirectoryError):
            continue


class Store:
    """A directory, or a bucket of a server that runs until close()."""

    def __init__(self, kind: str, parent: str) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="store-", dir=parent)).resolve()
        self.settings = {"remote.log.storage.system.enable": "true", "remote.storage.url": f"file://{self.directory}"}
        self.server: Any = None
        if kind == "minio":
            sys.path += [os.path.join(ROOT, "tests", folder) for folder in ("harness", "s3")]
            from servers import Minio

            cache = os.environ.get("XDG_CACHE_HOME", os.path.expanduser("~/.cache"))
            os.environ.setdefault("BARNABAS_S3_PATH", f"{os.environ['PATH']}:{cache}/barnabas-s3/bin")
            if not shutil.which("minio", path=os.environ["BARNABAS_S3_PATH"]):
                raise ClusterError("start MinIO", "minio is not on PATH", "", "tests/run.sh --full=s3 installs it")
            self.server = Minio(self.directory)

    def start(self) -> None:
        if self.server:
            self.server.start()
            self.settings = self.server.create_bucket(BUCKET)

    def close(self) -> None:
        if self.server:
            self.server.close()
        shutil.rmtree(self.directory)

    def open_objects(self) -> Iterator[BinaryIO]:
        if self.server:
            return (self.server.request("GET", f"/{BUCKET}/{key}") for key in self.server.keys(BUCKET)
                    if key.endswith(".log"))
        return (open(path, "rb") for path in sorted(self.directory.rglob("*.log")))

    def megabytes_per_second(self) -> float:
        """Reads the record objects whole, one after the other."""
        evict(self.directory)
        block, total, start = bytearray(BLOCK_BYTES), 0, time.monotonic()
        for source in self.open_objects():
            with source:
                while size := source.readinto(block):  # type: ignore[attr-defined]
                    total += size
        return total / (time.monotonic() - start) / 1e6


class Tiering(Bench):  # type: ignore[misc]
    targets = {PRODUCE_RATIO: ">= 0.9", COLD_RATIO: ">= 0.8", COLD_MIB: "<= 64", P99_RATIO: "<= 1.5",
               REPLACE_RATIO: "<= 0.05"}

    @contextmanager
    def running(self) -> Iterator[tuple[Any, Store]]:
        store = Store(self.args.store, self.args.dir)
        try:
            store.start()
            cluster = self.fresh(SETTINGS | store.settings)
            cluster.controller_settings = {"balance.disk.reserve.bytes": 0}
            try:
                cluster.up()
                yield cluster, store
            finally:
                self.end(cluster)
        finally:
            store.close()

    def create_topic(self, cluster: Any, name: str, partitions: int, tiered: bool, *more: str) -> None:
        configs = [f"segment.bytes={self.args.segment_megabytes * 1_000_000}", "file.delete.delay.ms=0", *more]
        configs += ["remote.storage.enable=true", "local.retention.bytes=1"] if tiered else []
        self.create(cluster, name, partitions, *(f"-c{config}" for config in configs))

    def load(self, cluster: Any, mode: str, topic: str, *words: object) -> dict[str, Any]:
        out: dict[str, Any] = self.kload(cluster, mode, "--topic", topic, "--size", RECORD_BYTES, *words)
        if out.get("errors"):
            raise ClusterError(f"run kload {mode}", f"{out['errors']} records failed")
        return out

    def wait_uploaded(self, cluster: Any, topic: str, partitions: int) -> None:
        """Waits until every replica has only its active segment."""
        def has_closed_segments() -> bool:
            time.sleep(0.05)
            return len(list(Path(cluster.directory).glob(f"broker-*/{topic}-*/*.log"))) > 3 * partitions

        cluster.wait(f"{topic} is uploaded", lambda: not has_closed_segments(), LONGEST_WAIT_SECONDS)

    def fill(self, cluster: Any, name: str, partitions: int, tiered: bool) -> None:
        self.create_topic(cluster, name, partitions, tiered)
        self.load(cluster, "produce", name, "--count", self.args.megabytes * 1_000_000 // RECORD_BYTES)
        if tiered:
            self.wait_uploaded(cluster, name, partitions)
        os.sync()

    def produce(self) -> None:
        for run in range(self.args.runs):
            rates = {}
            for tiered in (False, True) if run % 2 else (True, False):
                with self.running() as (cluster, _):
                    self.create_topic(cluster, "load", PARTITIONS, tiered)
                    os.sync()
                    out = self.load(cluster, "produce", "load", "--seconds", self.args.seconds)
                    rates[tiered] = out["mb_s"]
                    self.note(f"produce, MB/s: {'tiered' if tiered else 'untiered'}", out["mb_s"], detail=out)
                    if tiered:  # a growing backlog would hide the cost
                        start = time.monotonic()
                        self.wait_uploaded(cluster, "load", PARTITIONS)
                        self.note("produce: seconds until the backlog is uploaded", round(time.monotonic() - start, 1))
            self.note(PRODUCE_RATIO, round(rates[True] / rates[False], 3))

    def cold(self) -> None:
        with self.running() as (cluster, store):
            self.fill(cluster, "cold", 1, tiered=True)
            for _ in range(self.args.runs):
                # A new process has neither cached blocks nor memory left over from the uploads.
                cluster.stop(cluster.of("broker"))
                cluster.up()
                self.in_sync(cluster, "cold")
                bandwidth = store.megabytes_per_second()
                self.note("the store's bandwidth, MB/s", round(bandwidth, 1))
                evict(store.directory)
                before = {node.pid: processes.memory_kib(node.pid)[0] for node in cluster.of("broker")}
                out = self.load(cluster, "consume", "cold")
                self.note("cold read, MB/s", out["mb_s"], detail=out)
                self.note(COLD_RATIO, round(out["mb_s"] / bandwidth, 3))
                growth = max(processes.memory_kib(pid)[1] - kib for pid, kib in before.items())
                self.note(COLD_MIB, round(growth / 1024))
            # The client may be slower than the store. This shows its own limit.
            self.fill(cluster, "local", 1, tiered=False)
            for _ in range(self.args.runs):
                evict(Path(cluster.directory))
                self.note("the same read of an untiered topic, MB/s", self.load(cluster, "consume", "local")["mb_s"])

    def hot(self) -> None:
        with self.running() as (cluster, store):
            self.fill(cluster, "cold", 1, tiered=True)
            self.create_topic(cluster, "hot", PARTITIONS, False)

            def p99(figure: str) -> float:
                out = self.load(cluster, "e2e", "hot", "--rate", 1000, "--linger-ms", 0, "--warmup", 1,
                                "--seconds", self.args.seconds + 1)
                self.note(f"hot p99, us: {figure}", out["e2e_us"]["p99"], detail=out)
                return float(out["e2e_us"]["p99"])

            for _ in range(self.args.runs):
                evict(store.directory)
                before = p99("before")
                with self.reading(cluster, "cold"):
                    during = p99("during cold reads")
                self.note(P99_RATIO, round(during / before, 2))

    @contextmanager
    def reading(self, cluster: Any, topic: str) -> Iterator[None]:
        """Reads the topic again and again. The reader is niced, because it would run on another machine."""
        stopping, statuses = threading.Event(), []

        def read() -> None:
            while not stopping.is_set():
                statuses.append(subprocess.run(
                    ["nice", "-n", "19", *self.tool("kload", "consume", "--bootstrap", cluster.bootstrap, "--topic",
                                                    topic)], stdout=subprocess.DEVNULL).returncode)

        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        try:
            yield
        finally:
            stopping.set()
        reader.join()
        if any(statuses):
            raise ClusterError(f"read {topic}", f"kload exited with {statuses}")

    def replace(self) -> None:
        medians = {}
        for tiered in (True, False):
            figure = f"replace a broker, s: {'tiered' if tiered else 'untiered'}"
            with self.running() as (cluster, _):
                self.fill(cluster, "bulk", PARTITIONS, tiered)
                for _ in range(self.args.runs):
                    old, new = cluster.of("broker")[0], cluster.add("broker")
                    cluster.start(new)
                    cluster.wait_writable(watched=[new])
                    os.sync()
                    start = time.monotonic()
                    self.barnabas(cluster, "node", "decommission", old.number, "--throttle", "off",
                                  "--timeout", f"{LONGEST_WAIT_SECONDS}s")
                    self.note(figure, round(time.monotonic() - start, 2))
                    cluster.kill(old)
                    cluster.forget([old])
                    shutil.rmtree(Path(cluster.directory, old.name))
            medians[tiered] = statistics.median(self.figures[figure])
        self.note(REPLACE_RATIO, round(medians[True] / medians[False], 3))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--megabytes", type=int, default=2000, help="size of the topic that is read or moved")
    parser.add_argument("--segment-megabytes", type=int, default=32, help="segment.bytes of every topic")
    parser.add_argument("--store", choices=["file", "minio"], default="file")


if __name__ == "__main__":
    sys.exit(main(Tiering, ["produce", "cold", "hot", "replace"], __doc__, {"kload": "benchmarks/kload"}, options))
