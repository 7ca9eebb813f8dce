#!/usr/bin/env python3
"""Measures the schema registry and validation, on three controllers and three brokers.

    benchmarks/measure_schemas.py             builds first
    benchmarks/measure_schemas.py --bin DIR   DIR also needs kload

registry    Registers 10,000 Avro schemas of ten fields. One broker then restarts with and without its listener in turn.
            The load time is from "ready" to the first lookup of the last id, and the memory is the difference between
            the two starts. 32 connections look up random ids on that broker, each with one request in flight.
validation  One producer sends the same 100-byte Avro records of ten fields to three topics in turn: without
            validation, with the id level and with the strict level. Each turn has a new cluster,
            and starts with another topic.
"""

import contextlib
import http.client
import json
import os
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main, processes  # noqa: E402

SCHEMAS, FIELDS = 10_000, 10
WARM_UP_RECORDS = 50_000
REGISTRY_PORT_OFFSET = 10  # from the Kafka ports
VALIDATED = ["-c", "confluent.value.schema.validation=true"]
LEVELS = {"off": [], "id": VALIDATED, "strict": [*VALIDATED, "-c", "schema.validation.level=strict"]}
PAYLOAD = b"\x86\xa4\x3c" * 5 + b"\x1efifteen letters" * 5  # five longs, then five strings


def schema(number: int) -> dict[str, str]:
    fields = [{"name": f"field_{index}", "type": "long" if index < FIELDS / 2 else "string"} for index in range(FIELDS)]
    return {"schema": json.dumps({"type": "record", "name": f"com.example.Event{number}", "fields": fields})}


def call(connection: http.client.HTTPConnection, path: str, body: dict[str, str] | None = None) -> Any:
    connection.request("POST" if body else "GET", path, body and json.dumps(body).encode() or None)
    response = connection.getresponse()
    document = json.load(response)
    if response.status != 200:
        raise ClusterError(f"call {path}", str(document))
    return document


def connect(cluster: Any) -> contextlib.closing[http.client.HTTPConnection]:
    return contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.registry_port, timeout=60))


class Schemas(Bench):  # type: ignore[misc, unused-ignore]
    targets = {"lookups per second of the broker's CPU": ">= 50000", "load after ready, s": "<= 1",
               "memory of the loaded registry, MiB": "<= 50", "registry threads while off": "0",
               "records/s: id / off": ">= 0.97", "CPU per record: id / off": "<= 1.03"}

    def start(self) -> Any:
        cluster = self.fresh()
        cluster.registry_port = cluster.of("broker")[0].port + REGISTRY_PORT_OFFSET
        cluster.up()
        return cluster

    def restart(self, cluster: Any, listens: bool) -> float:
        """Returns the seconds from the start until the broker is ready."""
        broker = cluster.node("broker", 1)
        cluster.stop([broker])
        cluster.settings = {} if listens else {"schema.registry.listener": ""}
        began = time.monotonic()
        cluster.start(broker)
        cluster.wait("the broker is ready", lambda: cluster.metrics_of(broker) and cluster.ready(broker))
        return time.monotonic() - began

    def registry(self) -> None:
        cluster = self.start()
        broker = cluster.node("broker", 1)
        with connect(cluster) as connection:
            began = time.monotonic()
            for number in range(SCHEMAS):
                call(connection, f"/subjects/events-{number}-value/versions", schema(number))
            self.note("registrations per second, one at a time", round(SCHEMAS / (time.monotonic() - began)))
        for _ in range(self.args.runs):
            self.note("start to ready while off, s", round(self.restart(cluster, listens=False), 3))
            without = processes.memory_kib(broker.pid)[0]
            threads = [path.read_text().strip() for path in Path(f"/proc/{broker.pid}/task").glob("*/comm")]
            self.note("registry threads while off", threads.count("registry"))

            ready = self.restart(cluster, listens=True)
            began = time.monotonic()
            with connect(cluster) as connection:
                call(connection, f"/schemas/ids/{SCHEMAS}")
            loaded = time.monotonic() - began
            self.note("load after ready, s", round(loaded, 3))
            self.note("start to loaded, s", round(ready + loaded, 3))
            self.note("memory of the loaded registry, MiB",
                      round((processes.memory_kib(broker.pid)[0] - without) / 1024, 1))

            # The later --pids counts.
            out = self.kload(cluster, "lookups", "--port", cluster.registry_port, "--ids", SCHEMAS,
                             "--pids", broker.pid, "--seconds", self.args.seconds)
            self.note("lookups per second", round(out["lookups"] / out["seconds"]))
            self.note("lookups per second of the broker's CPU", round(out["lookups"] / out["server_cpu_s"]))
        self.end(cluster)

    def produce_in_turn(self, levels: list[str]) -> dict[str, Any]:
        cluster = self.start()
        with connect(cluster) as connection:
            for level in levels:
                schema_id = call(connection, f"/subjects/{level}-value/versions", schema(0))["id"]
                self.create(cluster, level, 6, "-c", "acks.durability=replicated", *LEVELS[level])
        path = Path(cluster.directory, "value")
        size = path.write_bytes(b"\0" + schema_id.to_bytes(4, "big") + PAYLOAD)
        outs = {}
        for level in levels:
            words = ("produce", "--topic", level, "--value-file", path, "--size", size)
            self.kload(cluster, *words, "--count", WARM_UP_RECORDS)
            outs[level] = self.kload(cluster, *words, "--seconds", self.args.seconds)
            if outs[level]["errors"]:
                raise ClusterError(f"produce to {level}", outs[level]["last_error"])
        self.end(cluster)
        return outs

    def validation(self) -> None:
        levels = list(LEVELS)
        for run in range(self.args.runs):
            outs = self.produce_in_turn(levels[run % 3:] + levels[:run % 3])
            self.note("records/s: off", outs["off"]["records_s"])
            for level in ("id", "strict"):
                for label, key in (("records/s", "records_s"), ("CPU per record", "server_cpu_s_per_gb")):
                    self.note(f"{label}: {level} / off", round(outs[level][key] / outs["off"][key], 3))


if __name__ == "__main__":
    sys.exit(main(Schemas, ["registry", "validation"], __doc__, {"kload": "benchmarks/kload"}))
