"""A small cluster of the release 31ae2deb with every feature in use, and what it must hold.

To write the archives again, with the binaries of that commit:
    BARNABAS_BIN=DIR tests/e2e/run.sh tests/e2e/upgrades/all_features.py
"""

import os
import tarfile

import confluent_kafka
import harness
import released_data
from harness import wait_until

RELEASE = "31ae2deb"
BROKERS = 2
SETTINGS = {**released_data.SETTINGS, "offsets.topic.replication.factor": BROKERS,
            "transaction.state.log.num.partitions": 1,
            "share.coordinator.state.topic.num.partitions": 1, "log.cleaner.backoff.ms": 100,
            "group.initial.rebalance.delay.ms": 0, "group.share.heartbeat.interval.ms": 300,
            "transactional.id.expiration.ms": 2**31 - 1}
EVENTS = [f"event {number}" for number in range(20)]
TRIMMED = 5  # records at the start of events-0
GROUPS = {"classic": 8, "consumer": 12}  # protocol and group id: committed offset in events-0
SHARED = 6  # records of moved-0 that the share group has accepted
COMMITTED = ["first", "second"]
LATEST = ["a=3", "b=3", "end=0"]


def archive_of(ending: str) -> str:
    return os.path.join(released_data.HERE, f"{RELEASE}-{ending}.tar.xz")


def lines(values: list[str]) -> str:
    return "".join(f"{value}\n" for value in values)


def consume(cluster: harness.Barnabas, topic: str, layout: str = "%v") -> list[str]:
    ran = cluster.barnabas("consume", topic, "-o", "start", "-e", "-f", layout + "\\n")
    return str(ran.stdout).splitlines()


def write_transactions(cluster: harness.Barnabas) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap,
                                         "transactional.id": "writer"})
    producer.init_transactions(30)
    for value in (COMMITTED[0], "aborted", COMMITTED[1]):
        producer.begin_transaction()
        producer.produce("orders", value)
        assert producer.flush(30) == 0
        if value in COMMITTED:
            producer.commit_transaction(30)
        else:
            producer.abort_transaction(30)


def join_and_commit(cluster: harness.Barnabas, protocol: str, offset: int) -> None:
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": cluster.bootstrap, "group.id": protocol, "group.protocol": protocol,
        "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe(["events"])
    assert not consumer.poll(30).error()
    consumer.commit(offsets=[confluent_kafka.TopicPartition("events", 0, offset)],
                    asynchronous=False)
    consumer.close()


def use_every_feature(cluster: harness.Barnabas) -> None:
    cluster.create("events", 1, BROKERS, segment_ms=1)
    cluster.create("orders", 1, BROKERS, segment_ms=1)
    cluster.create("table", 1, BROKERS, segment_ms=1, cleanup_policy="compact",
                   min_cleanable_dirty_ratio=0)
    cluster.barnabas("topic", "create", "moved", "--assign", "0=1")
    for start in range(0, len(EVENTS), 4):
        cluster.barnabas("produce", "events", stdin=lines(EVENTS[start:start + 4]))
    cluster.barnabas("topic", "trim", "events", "--before", TRIMMED)
    write_transactions(cluster)
    for pairs in (["a=1", "b=1"], ["a=2", "b=2"], LATEST[:2], LATEST[2:]):
        cluster.barnabas("produce", "table", "-k", "=", stdin=lines(pairs))
    wait_until("compaction", lambda: consume(cluster, "table", "%k=%v") == LATEST)
    for protocol, offset in GROUPS.items():
        join_and_commit(cluster, protocol, offset)
    cluster.barnabas("produce", "moved", stdin=lines(EVENTS[:SHARED]))
    cluster.barnabas("config", "set", "--group", "workers", "share.auto.offset.reset=earliest")
    cluster.barnabas("share", "consume", "workers", "moved", "-n", SHARED)
    cluster.barnabas("produce", "moved", stdin=lines(EVENTS[SHARED:]))
    cluster.barnabas("partition", "move", "moved", "--to", 2)
    cluster.barnabas("acl", "add", "alice", "--consumer", "--topic", "events", "--group", "classic")
    cluster.barnabas("user", "add", "alice", "--generate")
    cluster.barnabas("quota", "set", "--user", "alice", "producer_byte_rate=123456")


def write_archive(ending: str) -> None:
    cluster = harness.Barnabas(1, BROKERS, SETTINGS)
    try:
        cluster.up()
        use_every_feature(cluster)
        if ending == "stopped":
            assert not cluster.stop(cluster.of("broker")) + cluster.stop(cluster.of("controller"))
    finally:
        for node in cluster.nodes:
            cluster.kill(node)
    with tarfile.open(archive_of(ending), "w:xz") as archive:
        for node in cluster.nodes:
            archive.add(os.path.join(cluster.directory, node.name), node.name,
                        filter=released_data.kept)


if __name__ == "__main__":
    write_archive("stopped")
    write_archive("killed")
