"""MirrorMaker 2's source connector, controlled through Kafka Connect's REST API.

Each topic has a connector of its own, so topics start, fail and finish independently.
"""

import json
import re
import urllib.error
import urllib.request
from typing import Any

from cluster import Cluster, Failure, Partition
from positions import Began

# The worker answers some requests only after it has stopped a task, and gives up after 90 s.
REST_TIMEOUT_SECONDS = 120
# A record that was compressed in the source may exceed max.message.bytes by this much once it is decompressed.
DECOMPRESSED_EXTRA_BYTES = 16 << 20
BATCH_BYTES = 128 << 10


class Worker:
    def __init__(self, url: str) -> None:
        self.url = url.rstrip("/")

    def call(self, method: str, path: str, body: object = None) -> Any:
        request = urllib.request.Request(f"{self.url}/connectors{path}", method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=REST_TIMEOUT_SECONDS) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            raise Failure(f"{method} {request.full_url}: {error.read().decode()}") from None
        except OSError as error:
            raise Failure(f"cannot reach the Connect worker at {self.url}: {error}") from None

    def names(self) -> list[str]:
        return list(self.call("GET", ""))

    def remove(self, name: str) -> None:
        """Connect keeps a deleted connector's offsets, and a later copy must not resume from them."""
        self.call("PUT", f"/{name}/stop")
        self.call("DELETE", f"/{name}/offsets")
        self.call("DELETE", f"/{name}")


def connector_name(source: Cluster, target: Cluster, topic: str) -> str:
    return f"{source.id}-to-{target.id}-{topic}"


class Connector:
    def __init__(self, worker: Worker, source: Cluster, target: Cluster, topic: str) -> None:
        self.worker, self.source, self.target, self.topic = worker, source, target, topic
        self.name = connector_name(source, target, topic)
        # The worker stores offsets by alias, so those of a deleted topic do not apply to a new one of the same name.
        self.alias = "source-" + source.topic_id(topic)
        self.partitions = source.partitions([topic])
        if target.partitions([topic]) != self.partitions:
            raise Failure(f"{topic} must have the same partitions on both clusters; add those that are missing")

    def exists(self) -> bool:
        return self.name in self.worker.names()

    def create_stopped(self, overrides: dict[str, str]) -> None:
        """Replaces a connector that exists, and keeps its offsets."""
        limit = int(self.source.settings(self.topic, defaults=True)["max.message.bytes"])
        if self.exists():
            self.worker.call("PUT", f"/{self.name}/stop")
            self.worker.call("DELETE", f"/{self.name}")
        self.worker.call("POST", "", {"name": self.name, "initial_state": "STOPPED", "config": {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
            "topics": re.escape(self.topic),
            "topics.exclude": "",
            "refresh.topics.interval.seconds": "30",  # Finds new partitions before `status` calls them stalled.
            "source.cluster.alias": self.alias,
            "source.cluster.bootstrap.servers": self.source.bootstrap,
            "target.cluster.bootstrap.servers": self.target.bootstrap,
            "producer.override.bootstrap.servers": self.target.bootstrap,
            "producer.override.enable.idempotence": "true",
            # The producer limits a record's own size, and the target its compressed size. All clients can read gzip.
            "producer.override.max.request.size": str(limit + DECOMPRESSED_EXTRA_BYTES),
            "producer.override.buffer.memory": str(limit + DECOMPRESSED_EXTRA_BYTES),
            "producer.override.batch.size": str(min(BATCH_BYTES, limit // 2)),
            "producer.override.compression.type": "gzip",
            # Keep the topics' names, and leave out the records of aborted transactions.
            "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            "source.consumer.isolation.level": "read_committed",
            # Copy records and nothing else.
            "sync.topic.configs.enabled": "false",
            "sync.topic.acls.enabled": "false",
            "emit.offset-syncs.enabled": "false",
            "heartbeats.replication.enabled": "false",
            **overrides,
        }})

    def positions(self) -> dict[Partition, int]:
        """The source offsets below which everything is copied. They trail the copy by up to a second."""
        positions: dict[Partition, int] = {}
        for one in self.worker.call("GET", f"/{self.name}/offsets")["offsets"]:
            alias, partition = one["partition"]["cluster"], (self.topic, one["partition"]["partition"])
            if alias == self.alias:
                positions[partition] = one["offset"]["offset"] + 1
            elif alias == f"{self.alias}-from-zero":
                positions.setdefault(partition, 0)
        return positions

    def beginnings(self) -> dict[Partition, Began]:
        """They are stored with the connector's offsets, under aliases that it does not read."""
        stored = {(one["partition"]["cluster"], one["partition"]["partition"]): one["offset"]["offset"]
                  for one in self.worker.call("GET", f"/{self.name}/offsets")["offsets"]}
        return {key: Began(*(stored[f"{self.alias}-began-{side}", key[1]] for side in Began._fields))
                for key in self.partitions if (f"{self.alias}-began-target", key[1]) in stored}

    def resume_at(self, positions: dict[Partition, int], beginnings: dict[Partition, Began]) -> None:
        # The connector stores the offset of the last copied record, and refuses -1. Position 0 has its own key.
        offsets = []
        for (topic, number), position in positions.items():
            key = {"cluster": self.alias, "topic": topic, "partition": number}
            offsets.append({"partition": key, "offset": {"offset": position - 1} if position else None})
            if not position:
                offsets.append({"partition": {**key, "cluster": f"{self.alias}-from-zero"}, "offset": {"offset": 0}})
        for (topic, number), began in beginnings.items():
            for side, offset in began._asdict().items():
                key = {"cluster": f"{self.alias}-began-{side}", "topic": topic, "partition": number}
                offsets.append({"partition": key, "offset": {"offset": offset}})
        self.worker.call("PATCH", f"/{self.name}/offsets", {"offsets": offsets})
        self.worker.call("PUT", f"/{self.name}/resume")

    def state(self) -> tuple[str, str]:
        """One of absent, stopped, failed, starting and running, and the cause of a failure."""
        if not self.exists():
            return "absent", ""
        if self.worker.call("GET", f"/{self.name}/config")["source.cluster.alias"] != self.alias:
            return "failed", "the topic was deleted and created again on the source"
        status = self.worker.call("GET", f"/{self.name}/status")
        parts = [status["connector"], *status["tasks"]]
        for part in parts:
            if part["state"] == "FAILED":
                causes = [line for line in part.get("trace", "").splitlines() if not line.startswith("\t")]
                return "failed", "".join(causes[-1:]).removeprefix("Caused by: ")
        if status["connector"]["state"] in ("STOPPED", "PAUSED"):
            return "stopped", ""
        return "running" if status["tasks"] and all(part["state"] == "RUNNING" for part in parts) else "starting", ""
