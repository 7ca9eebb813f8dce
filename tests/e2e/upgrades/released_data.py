"""A small data directory of the first release, and what it must hold.

To write the archives again:
    BARNABAS_BIN=$(tests/e2e/upgrades/build_release.sh 349bd24) \\
        tests/e2e/run.sh tests/e2e/upgrades/released_data.py
"""

import os
import tarfile

import confluent_kafka
import harness

HERE = os.path.dirname(os.path.abspath(__file__))
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
PER_CODEC = 40
TRIMMED = 15  # records at the start of codecs-0
COMMITTED = 123
# The archives get old, so nothing in them may expire.
SETTINGS = {"log.retention.ms": -1, "offsets.retention.minutes": 2**31 - 1,
            "offsets.topic.num.partitions": 2, "flush.journal.bytes": 1 << 20}
WIDE_PARTITIONS = 4


def value(topic: str, number: int) -> bytes:
    return f"{topic} {number} ".encode() * 8


def produce(cluster: harness.Barnabas) -> None:
    for index, codec in enumerate(CODECS):
        producer = confluent_kafka.Producer({
            "bootstrap.servers": cluster.bootstrap, "compression.type": codec,
            "enable.idempotence": True, "batch.num.messages": 10})
        for number in range(index * PER_CODEC, (index + 1) * PER_CODEC):
            producer.produce("codecs", value("codecs", number), key=str(number), partition=0,
                             headers={"codec": codec})
        assert producer.flush(30) == 0


def produce_wide(cluster: harness.Barnabas) -> None:
    """Small writes to several partitions at once go through the journal."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
    for number in range(10):
        for partition in range(WIDE_PARTITIONS):
            producer.produce("wide", value("wide", number), partition=partition)
        assert producer.flush(30) == 0


def kept(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    name = os.path.basename(entry.name)
    if name in ("logs", "reserve", "metrics.address", ".lock") or name.startswith("LOG"):
        return None
    entry.uname = entry.gname = ""
    return entry


def write_archive(ending: str) -> None:
    cluster = harness.Barnabas(1, 1, SETTINGS)
    try:
        cluster.up()
        cluster.create("codecs", 1, 1, segment_ms=1)
        cluster.create("wide", WIDE_PARTITIONS, 1, max_message_bytes=54321)
        produce(cluster)
        cluster.barnabas("topic", "trim", "codecs", "--before", TRIMMED)
        cluster.barnabas("group", "seek", "readers", "--topic", "codecs", "--to", COMMITTED,
                         "--execute")
        produce_wide(cluster)
        if ending == "stopped":
            assert not cluster.stop(cluster.of("broker")) + cluster.stop(cluster.of("controller"))
    finally:
        for node in cluster.nodes:
            cluster.kill(node)
    if ending == "killed":
        # As after a power failure: the last batch of wide-0 is only in the journal.
        segment = os.path.join(cluster.directory, "broker-1", "wide-0", f"{0:020}.log")
        with open(segment, "r+b") as file:
            file.truncate(len(file.read().rstrip(b"\0")) - 20)
    with tarfile.open(os.path.join(HERE, f"349bd24-{ending}.tar.xz"), "w:xz") as archive:
        for node in cluster.nodes:
            archive.add(os.path.join(cluster.directory, node.name), node.name, filter=kept)


if __name__ == "__main__":
    write_archive("stopped")
    write_archive("killed")
