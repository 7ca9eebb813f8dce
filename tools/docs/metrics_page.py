"""The metrics reference, scraped from a temporary cluster on loopback."""

import http.client
import random
import re
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path

import ports
from cluster import Cluster
from page_tools import barnabas, code, prose, table

INTRODUCTION = """\
# Metrics

[Monitoring](../guide/monitoring.md) explains the endpoints and how to read the values.

Two more gauges of a broker appear only when they have a value. `barnabas_damaged_offsets` counts the offsets in a
damaged range, with the labels `topic`, `partition`, `first_offset`, `last_offset` and `state`.
`barnabas_client_metric` has the [metrics that clients push](../guide/client-activity.md).
"""

# These appear only after the activity in exercise(), some of them a scrape later.
LATE_METRICS = {"barnabas_errors_total", "barnabas_group_lag_seconds", "barnabas_group_state",
                "barnabas_mirror_partitions"}


@dataclass
class Metric:
    description: str
    kind: str = ""
    labels: list[str] = field(default_factory=list)


Metrics = dict[str, Metric]


def parse(text: str) -> Metrics:
    """Reads the Prometheus text format, in which samples follow their HELP and TYPE lines."""
    metrics: Metrics = {}
    current = Metric("")
    for line in text.splitlines():
        if line.startswith("# HELP "):
            _, _, name, description = line.split(" ", 3)
            current = metrics[name] = Metric(description)
        elif line.startswith("# TYPE "):
            current.kind = line.split()[3]
        else:
            labels = re.findall(r'[{,](\w+)="', line)
            current.labels += [label for label in labels if label != "le" and label not in current.labels]
    return metrics


def scrape(address: str, path: str) -> Metrics:
    connection = http.client.HTTPConnection(address, timeout=20)
    try:
        connection.request("GET", path)
        return parse(connection.getresponse().read().decode())
    finally:
        connection.close()


def exercise(binaries: Path, controllers: str, bootstrap: str) -> None:
    """Creates topics, a lagging group, a mirror and a failed request, so that every metric has a sample."""
    def run(command: str, stdin: str = "", check: bool = True) -> None:
        barnabas(binaries, *command.split(), "--controllers", controllers, "--timeout", "60s", stdin=stdin,
                 check=check)

    run("topic create sample -c max.message.bytes=1000")
    run("topic create tiered -c remote.storage.enable=true")
    run("produce sample", "record\n")
    run("produce sample", "x" * 2000 + "\n", check=False)
    run("group seek readers --topic sample --to start --execute")
    run(f"mirror create sample --from {bootstrap} --no-check")  # copies nothing, because the source is this cluster


def collect(binaries: Path, directory: str) -> tuple[Metrics, Metrics, Metrics]:
    """Returns the broker's default set, the broker's full set and the controller's metrics."""
    candidates = random.sample(range(10000, 32000, 2), 100)
    port = next(port for port in candidates if ports.is_free(port) and ports.is_free(port + 1))
    cluster = Cluster(directory)
    cluster.bin = str(binaries)
    cluster.tiered = True
    Path(cluster.store).mkdir()
    cluster.define(1, 1, port, port + 1)
    try:
        cluster.up()
        exercise(binaries, cluster.controllers, cluster.bootstrap)
        broker, controller = (cluster.metrics_of(cluster.node(role, 1)) for role in ("broker", "controller"))
        deadline = time.monotonic() + 60
        while missing := LATE_METRICS - set(default := scrape(broker, "/metrics")):
            if time.monotonic() > deadline:
                raise RuntimeError(f"the broker does not serve {sorted(missing)}")
            time.sleep(0.1)
        return default, scrape(broker, "/metrics/full"), scrape(controller, "/metrics")
    finally:
        cluster.down()


def section(heading: str, metrics: Metrics, names: set[str]) -> str:
    rows = [[code(name), metric.kind, ", ".join(metric.labels), prose(metric.description)]
            for name, metric in sorted(metrics.items()) if name in names]
    body = table(["Name", "Type", "Labels", "Description"], rows)
    return f"## {heading}\n\n{body}"


def render(binaries: Path) -> str:
    with tempfile.TemporaryDirectory() as directory:
        broker, full, controller = collect(binaries, directory)
    return "\n".join([
        INTRODUCTION,
        section("Brokers", broker, set(broker) - set(controller)),
        section("Brokers, full set only", full, set(full) - set(broker)),
        section("Controllers", controller, set(controller) - set(broker)),
        section("Brokers and controllers", broker, set(broker) & set(controller)),
    ])
