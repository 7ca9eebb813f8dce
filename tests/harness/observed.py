"""A node's metrics, conditions and audit log."""

import contextlib
import http.client
import json
import re
from pathlib import Path

import security
from harness import wait_until
from registry import basic


def metrics(cluster, node):
    address = cluster.metrics_of(node)
    connection = (http.client.HTTPSConnection(address, timeout=20, context=cluster.security.context())
                  if cluster.secure else http.client.HTTPConnection(address, timeout=20))
    headers = {}
    if cluster.secure:
        admin = security.read_settings(cluster.security.client_files()["BARNABAS_CONFIG"])
        headers["Authorization"] = basic(admin["sasl.username"], admin["sasl.password"])
    with contextlib.closing(connection):
        connection.request("GET", "/metrics", headers=headers)
        response = connection.getresponse()
        assert response.status == 200, response.status
        return response.read().decode()


def samples(cluster, node, name, **labels):
    """The values of the series that have these labels, among others."""
    return [float(value) for found, value in re.findall(rf"^{name}(\{{.*\}})? (\S+)$", metrics(cluster, node), re.M)
            if all(f'{key}="{text}"' in found for key, text in labels.items())]


def has_condition(cluster, node, name):
    return any(samples(cluster, node, "barnabas_condition", condition=name))


def wait_condition(cluster, node, name, raised=True):
    wait_until(f"{node.name} {'raises' if raised else 'clears'} {name}",
               lambda: has_condition(cluster, node, name) == raised, every=0.1)


def audit_lines(cluster):
    """Of all nodes."""
    return [json.loads(line) for path in Path(cluster.directory).glob("*/logs/audit.log")
            for line in path.read_text(encoding="utf-8").splitlines(keepends=True) if line.endswith("\n")]


def wait_audited(cluster, reason="", **fields):
    """The first line that has these fields, and whose reason matches that pattern."""
    def find():
        lines = audit_lines(cluster)
        for line in lines:
            if fields.items() <= line.items() and re.search(reason, line.get("reason", "")):
                return line
        raise LookupError(lines[-5:])
    return wait_until(f"an audit log has {fields} {reason}", find, every=0.05)


def all_logs(cluster):
    return "".join(map(cluster.log_of, cluster.nodes)) + json.dumps(audit_lines(cluster))
