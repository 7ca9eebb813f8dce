"""A small cluster of the release 4e457c19: all of all_features.py, and each feature of level 9.

To write the archives again:
    BARNABAS_BIN=$(tests/e2e/upgrades/build_release.sh 4e457c19) \\
        tests/e2e/run.sh tests/e2e/upgrades/third_release.py
"""

import os
import subprocess
import tarfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import all_features
import calls
import harness
import registry
import released_data
import wire
from all_features import EVENTS, lines
from cluster import Node
from harness import wait_until

FOREVER_MS = 100 * 365 * 86_400_000
SETTINGS = {**all_features.SETTINGS, "log.retention.check.interval.ms": 100,
            "sasl.enabled.mechanisms": "SCRAM-SHA-512", "delegation.token.secret.key": "not a secret",
            "delegation.token.expiry.time.ms": FOREVER_MS, "delegation.token.max.lifetime.ms": FOREVER_MS,
            "group.streams.initial.rebalance.delay.ms": 0, "schema.registry.security.protocol": "PLAINTEXT"}
SCHEMA = registry.avro("Order", id="long")
PASSWORD = "the owner's password"
STREAMS_OFFSET = 9  # committed by the streams group in events-0
CONNECTIONS = "4321"  # max.connections.per.ip, set at run time


def archive_of(ending: str, release: str = "4e457c19") -> str:
    return os.path.join(released_data.HERE, f"{release}-{ending}.tar.xz")


class Cluster(harness.Barnabas):
    """Broker 1 also has a listener with logins, because a token needs one."""

    def __init__(self) -> None:
        super().__init__(1, all_features.BROKERS, SETTINGS, {"balance.disk.reserve.bytes": 0}, disks=2)
        self.tiered = True
        os.mkdir(self.store)
        self.login_port = harness.free_ports(1)
        self.enable_registry()

    def properties_of(self, node: Node) -> dict[str, object]:
        properties: dict[str, object] = super().properties_of(node)
        if node.name == "broker-1":
            properties["listeners"] = f"{properties['listeners']},SASL_PLAINTEXT://127.0.0.1:{self.login_port}"
        return properties

    def kafka_tool(self, name: str, *words: object) -> str:
        return run(self, name, "--bootstrap-server", self.bootstrap, *words)

    def tokens(self, *words: object) -> str:
        """Runs kafka-delegation-tokens as the user `owner`."""
        login = Path(self.directory, "owner.properties")
        login.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
                         f"sasl.username=owner\nsasl.password={PASSWORD}\n")
        return run(self, "kafka-delegation-tokens", "--bootstrap-server", f"127.0.0.1:{self.login_port}",
                   "--command-config", login, *words)

    def schemas(self) -> registry.Registry:
        return registry.Registry.of(self, self.node("broker", 1))

    def local_start(self, topic: str) -> int:
        """The lowest base offset of any replica's files."""
        return min(int(path.stem) for path in Path(self.directory).glob(f"broker-*/{topic}-0/*.log"))


def run(cluster: Cluster, *words: object) -> str:
    return subprocess.run(cluster.tool("barnabas", *words), capture_output=True, text=True, timeout=60,
                          check=True).stdout


def join_and_leave_a_streams_group(cluster: Cluster) -> None:
    topology = {"subtopologies": [{"subtopologyId": "0", "sourceTopics": ["events"],
                                   "stateChangelogTopics": [{"name": "count-changelog"}]}]}

    def heartbeat(**fields: object) -> dict[str, Any]:
        response: dict[str, Any] = calls.call(connection, "StreamsGroupHeartbeat", groupId="count",
                                              memberId="member", **fields)
        assert response["errorCode"] == 0, response
        return response

    with wire.Connection(cluster.node("broker", 1).port) as connection:
        port = calls.call(connection, "FindCoordinator", key="count")["port"]
    with wire.Connection(port) as connection:
        last = heartbeat(processId="process", rebalanceTimeoutMs=60_000, topology=topology,
                         activeTasks=[], standbyTasks=[], warmupTasks=[])
        while not last["activeTasks"]:
            last = heartbeat(memberEpoch=last["memberEpoch"])
        heartbeat(memberEpoch=-1)
    cluster.barnabas("group", "seek", "count", "--topic", "events", "--to", STREAMS_OFFSET, "--execute")


def mirror_another_cluster(cluster: Cluster) -> None:
    """The mirror is paused, because its source is not in the archive."""
    source = harness.Barnabas(1, 1)
    try:
        source.up()
        source.create("copied", 1, 1, retention_ms=-1)
        source.barnabas("produce", "copied", stdin=lines(EVENTS))
        cluster.barnabas("mirror", "create", "old", "--from", source.bootstrap)
        wait_until("the copy", lambda: all_features.consume(cluster, "copied") == EVENTS)
        cluster.barnabas("mirror", "pause", "old")
    finally:
        for node in source.nodes:
            source.kill(node)


def use_every_feature(cluster: Cluster) -> None:
    all_features.use_every_feature(cluster)
    cluster.create("tiered", 1, all_features.BROKERS, remote_storage_enable="true", segment_ms=1,
                   local_retention_bytes=1, file_delete_delay_ms=0)
    for start in range(0, len(EVENTS), 4):
        cluster.barnabas("produce", "tiered", stdin=lines(EVENTS[start:start + 4]))
    wait_until("the first records are only in the store", lambda: cluster.local_start("tiered") > 8)
    assert wait_until("the registry", lambda: cluster.schemas().register("checked-value", SCHEMA)) == 1
    cluster.create("checked", 1, all_features.BROKERS, confluent_value_schema_validation="true")
    mirror_another_cluster(cluster)
    join_and_leave_a_streams_group(cluster)
    cluster.barnabas("user", "add", "owner", stdin=PASSWORD)
    wait_until("a token", lambda: cluster.tokens("--create", "--max-life-time-period", -1))
    cluster.kafka_tool("kafka-client-metrics", "--alter", "--name", "basics", "--metrics", "org.apache.kafka.")
    cluster.barnabas("config", "set", "--cluster", f"max.connections.per.ip={CONNECTIONS}")


def write_archive(ending: str, release: str = "4e457c19",
                  use_features: Callable[[Cluster], None] = use_every_feature) -> None:
    cluster = Cluster()
    try:
        cluster.up()
        use_features(cluster)
        if ending == "stopped":
            assert not cluster.stop(cluster.of("broker")) + cluster.stop(cluster.of("controller"))
    finally:
        for node in cluster.nodes:
            cluster.kill(node)
    with tarfile.open(archive_of(ending, release), "w:xz") as archive:
        for path in [cluster.store, *(path for node in cluster.nodes for path in cluster.log_dirs(node))]:
            archive.add(path, os.path.basename(path), filter=released_data.kept)


if __name__ == "__main__":
    write_archive("stopped")
    write_archive("killed")
