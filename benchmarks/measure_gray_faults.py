"""Injects the chaos suite's gray faults into Barnabas and Apache Kafka, and prints each outage as a Markdown table.

    sudo PATH=~/.cache/barnabas-python/bin:$PATH benchmarks/run.sh gray-faults [FAULT ...]

It needs root, nftables, loop devices, a JDK, Maven and confluent-kafka, which tests/chaos/run.sh installs into
~/.cache/barnabas-python. docs/reference/performance.md#gray-faults has the method.
"""

import argparse
import contextlib
import dataclasses
import functools
import json
import random
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench import Cluster, ClusterError, build
from gray import producers
from gray.clusters import BarnabasCluster, KafkaCluster
from kafka_cluster import START_SECONDS_MAX, VERSION, fetch_jars

# isort: split
import outage  # gray puts the chaos suite on the path
from faults import Steps, gray, partition
from gray_round import HEALTHY_SECONDS, ONSET_SECONDS, has_committed
from host import CannotRun
from network import CLIENTS

WARM_UP_SECONDS, KAFKA_WARM_UP_SECONDS = 1, 20
HEALTHY_ATTEMPTS = 10
BARNABAS, KAFKA = "Barnabas", "Kafka"
Outages = dict[str, outage.Outage]  # by client


def vanish(cluster: BarnabasCluster, rng: random.Random) -> Steps:
    node = cluster.pick(rng, "leader")
    others = [CLIENTS, *partition.addresses(cluster.nodes, node)]
    return partition.cut(cluster, f"dropped all packets of {node.name}", ([node.address], others),
                         (others, [node.address]))


FAULTS: dict[str, tuple[str, Callable[[BarnabasCluster, random.Random], Steps]]] = {
    "link": ("The link between two brokers is cut", functools.partial(gray.cut_leader, 1)),
    "leader-cut": ("A leader is cut off from both followers", functools.partial(gray.cut_leader, 2)),
    "broker-cut": ("A broker is cut off from the active controller", functools.partial(gray.cut_controller, 1)),
    "controller-cut": ("The active controller is cut off from two brokers", functools.partial(gray.cut_controller, 2)),
    "slow-link": ("The link between two brokers is slow", gray.slow_link),
    "slow-disk": ("A broker's disk is slow", functools.partial(gray.stall_disk, "leader")),
    "flapping": ("A broker flaps", gray.flap),
    "vanish": ("A leader's host vanishes", vanish),
    # Last, because the Kafka broker exits, and would be cold for the next fault.
    "full-disk": ("A broker's disk is full", functools.partial(gray.fill_disk, "leader")),
}


def watch(cluster: BarnabasCluster, writes: dict[str, outage.Writes], began: int, limit: int) -> Outages:
    """Returns when each client has recovered, or can no longer do so within `limit` seconds."""
    outages: Outages = {}

    def is_decided(client: str) -> bool:
        seen, now = writes[client].read(), time.monotonic_ns()
        measured = outages[client] = outage.measure(seen, began, now)
        stalls = any(write.ended is None and now - write.sent >= outage.STALL_NS for write in seen)
        return bool(measured.recovery_seconds is not None or measured.watched_seconds >= limit
                    or stalls and now - began > limit * outage.SECOND)

    def within_limit(seconds: float | None) -> float | None:
        return seconds if seconds is not None and seconds <= limit else None

    cluster.pass_time(ONSET_SECONDS)
    cluster.poll_until(lambda: all([is_decided(client) for client in writes]), 2 * limit + 60, every=0.5)
    return {client: dataclasses.replace(one, watched_seconds=limit, resume_seconds=within_limit(one.resume_seconds),
                                        recovery_seconds=within_limit(one.recovery_seconds))
            for client, one in outages.items()}


def follow_healthy_writes(cluster: BarnabasCluster, paths: dict[str, Path]) -> dict[str, outage.Writes]:
    """Returns after a period in which no write has stalled."""
    for _ in range(HEALTHY_ATTEMPTS):
        writes = {client: outage.Writes([path]) for client, path in paths.items()}
        cluster.pass_time(HEALTHY_SECONDS)
        waits = [[(write.ended or time.monotonic_ns()) - write.sent for write in one.read()] for one in writes.values()]
        if all(max(one, default=outage.STALL_NS) < outage.STALL_NS for one in waits):
            return writes
    raise CannotRun("writes stall without a fault; the machine is too busy")


def measure_fault(cluster: BarnabasCluster, name: str, options: argparse.Namespace, classes: Path,
                  warm_up_seconds: int) -> Outages:
    """New topics and producers, so that no earlier fault has left them a backlog or an unbalanced leadership."""
    topics = {client: f"{name}-{client.lower()}" for client in producers.CLIENTS}
    cluster.create_topics(list(topics.values()))
    with contextlib.ExitStack() as stack:
        paths = {client: stack.enter_context(producers.running(client, cluster, topic, classes, options.timeout_ms))
                 for client, topic in topics.items()}
        if not cluster.poll_until(lambda: all(path.exists() and has_committed(path) for path in paths.values()),
                                  START_SECONDS_MAX, every=0.2):
            raise CannotRun(f"a producer got no acknowledgement within {START_SECONDS_MAX} s")
        cluster.pass_time(warm_up_seconds)
        cluster.find_roles()
        writes = follow_healthy_writes(cluster, paths)
        began, steps = time.monotonic_ns(), FAULTS[name][1](cluster, random.Random(name))
        print(f"  {name}: {next(steps)}", flush=True)
        outages = watch(cluster, writes, began, options.limit)
    if not (effect := next(steps)).confirmed:
        raise CannotRun(f"{name} had no effect: {effect.evidence}")
    for client, one in outages.items():
        print(f"    {client}: writes {one.resumed}, p99 {one.recovered} (healthy {one.healthy_p99_ms or 0:.1f} ms, "
              f"last {one.last_p99_ms or 0:.1f} ms), longest wait {one.longest_wait_seconds:.1f} s", flush=True)
    return outages


def measure_system(system: str, options: argparse.Namespace, directory: Path) -> dict[str, Outages]:
    """Barnabas gets a new cluster for each fault, because it remembers sick brokers. Kafka stays warm."""
    print(system, flush=True)
    kind = KafkaCluster if system == KAFKA else BarnabasCluster
    results: dict[str, Outages] = {}
    for names in [options.faults] if system == KAFKA else [[name] for name in options.faults]:
        with tempfile.TemporaryDirectory(dir=directory) as place, contextlib.ExitStack() as cleanup:
            cluster = kind(Path(place), options.bin, cleanup)
            for name in names:
                is_cold = system == KAFKA and not results
                results[name] = measure_fault(cluster, name, options, directory,
                                              KAFKA_WARM_UP_SECONDS if is_cold else WARM_UP_SECONDS)
    return results


def table(results: dict[str, dict[str, Outages]], names: list[str]) -> str:
    headings = ["Fault", "Producer", *(f"{system}: {what}" for system in results
                                       for what in ("writes resume", "p99 recovers"))]
    rows = [[FAULTS[name][0] if client == producers.CLIENTS[0] else "", client,
             *(cell for faults in results.values() for cell in (faults[name][client].resumed,
                                                                faults[name][client].recovered))]
            for name in names for client in producers.CLIENTS]
    return "\n".join(f"| {' | '.join(row)} |" for row in [headings, ["---"] * len(headings), *rows])


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("faults", nargs="*", metavar="FAULT", help=f"{', '.join(FAULTS)} (default: all)")
    add("--limit", type=int, default=15, metavar="SECONDS", help="the longest outage to wait for (default: 15)")
    add("--only", choices=[BARNABAS.lower(), KAFKA.lower()], help="measure one system")
    add("--timeout-ms", type=int, metavar="N",
        help="librdkafka's socket.timeout.ms and Java's request.timeout.ms (default: their own)")
    add("--bin", type=Path, metavar="DIR", help="a directory with the binaries: build nothing")
    add("--dir", help="where the clusters' data goes")
    add("--out", type=Path, metavar="FILE", help="a JSON file for all figures")
    options = parser.parse_args()
    for name in sorted(set(options.faults) - FAULTS.keys()):
        parser.error(f"there is no fault {name}; there are {', '.join(FAULTS)}")
    if options.limit < 1 or options.timeout_ms is not None and options.timeout_ms < 1000:
        parser.error("--limit must be at least 1, and --timeout-ms at least 1000")
    options.faults = [name for name in FAULTS if name in options.faults or not options.faults]
    return options


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the clusters are stopped
    results: dict[str, dict[str, Outages]] = {}
    try:
        with tempfile.TemporaryDirectory(prefix="barnabas-measure-", dir=options.dir) as place:
            directory = Path(place).resolve()
            fetch_jars()  # the clusters' namespaces have no network
            producers.compile_java(directory)
            if not options.bin:
                build(Cluster(directory), "opt")
            options.bin = (options.bin or directory / "bin").resolve()
            for system in (BARNABAS, KAFKA):
                if options.only in (None, system.lower()):
                    results[system] = measure_system(system, options, directory)
    except (CannotRun, ClusterError) as error:
        print(f"gray-faults: {error}", file=sys.stderr)
        return 1
    print(f"\nKafka {VERSION}\n" if KAFKA in results else "", table(results, options.faults), sep="\n")
    if options.out:
        options.out.write_text(json.dumps(results, default=dataclasses.asdict, indent=1) + "\n", encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
