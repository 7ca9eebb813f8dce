"""The chaos suite's two producers, with their clients' defaults. Run as a module, this is the librdkafka one."""

import contextlib
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import apache_kafka
from history import Guarantee
from host import DIES_WITH_SUITE, run
from kafka_clients import Context, produce
from kafka_cluster import JARS

from gray import ROOT
from gray.clusters import PARTITIONS, BarnabasCluster

RECORDS_PER_SECOND = 200
# Of each client: its default backoffs apply once this timeout has ended a request to a silent broker.
TIMEOUT_KEYS = {"librdkafka": "socket.timeout.ms", "Java": "request.timeout.ms"}
CLIENTS = list(TIMEOUT_KEYS)
LIBRDKAFKA_DEFAULTS = {"linger.ms": 5, "message.timeout.ms": 300_000}  # which produce() would change


def compile_java(classes: Path) -> None:
    run("javac", "-proc:none", "-cp", f"{JARS}/*", "-d", classes, ROOT / "tests/chaos/workloads/ChaosClient.java")


@contextlib.contextmanager
def running(client: str, cluster: BarnabasCluster, topic: str, classes: Path, timeout_ms: int | None) -> Iterator[Path]:
    """Yields the file in which the producer will record its operations."""
    settings = apache_kafka.write_properties(cluster.path / f"{topic}.properties",
                                             {TIMEOUT_KEYS[client]: timeout_ms} if timeout_ms else {})
    program = [sys.executable, "-B", "-m", __name__, settings] if client == "librdkafka" else [
        "java", *apache_kafka.QUICK_START, "-cp", f"{classes}:{JARS}/*", f"-Dproducer={settings}", "ChaosClient"]
    words = [*DIES_WITH_SUITE, *program, cluster.history, cluster.bootstrap, topic, PARTITIONS, RECORDS_PER_SECOND]
    with open(cluster.path / "log" / f"{topic}.out", "wb") as log, subprocess.Popen(
            list(map(str, words)), stdin=subprocess.PIPE, stdout=log, stderr=log, cwd=ROOT / "benchmarks",
            start_new_session=True) as child:
        try:
            yield cluster.history / f"{topic}.producer-1.ops"
        finally:
            child.kill()


class DefaultContext(Context):  # type: ignore[misc, unused-ignore]
    def config(self) -> dict[str, Any]:
        return {"bootstrap.servers": self.bootstrap}


def main(settings: str, directory: str, bootstrap: str, topic: str, partitions: str, rate: str) -> None:
    chosen = dict(line.split("=") for line in Path(settings).read_text(encoding="utf-8").splitlines())
    produce(DefaultContext(Path(directory), bootstrap, topic, Guarantee(int(partitions)), int(rate)),
            {**LIBRDKAFKA_DEFAULTS, **chosen})


if __name__ == "__main__":
    main(*sys.argv[1:])
