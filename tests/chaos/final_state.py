"""Adds the end state to the history: every record as a consumer reads it, and every batch on disk."""

import collections
import struct
import time
import zlib
from collections.abc import Iterator
from pathlib import Path

import history
import logfiles
from confluent_kafka import OFFSET_BEGINNING, KafkaError, TopicPartition
from kafka.record.default_records import DefaultRecordBatch
from kafka_clients import Context, position, record_read
from testbed import RECOVERY_SECONDS, Stuck, Testbed

BATCH_PREFIX = struct.Struct(">qi")  # base offset, length of the rest
INTERNAL_TOPICS = ["__consumer_offsets", "__transaction_state", "__share_group_state", "_schemas"]


def context_of(bed: Testbed, topic: str) -> Context:
    return Context(bed.history, bed.bootstrap, topic, bed.topics[topic])


def has_records(segment: Path) -> bool:
    try:
        with open(segment, "rb") as file:
            return any(file.read(BATCH_PREFIX.size))
    except FileNotFoundError:
        return False


def leave_records_only_in_store(bed: Testbed) -> None:
    """Makes every replica of the tiered topics delete all its records, so that the final read gets none from a disk."""
    topics = [topic for topic, guarantee in bed.topics.items() if guarantee.tiered]
    if not topics:
        return

    def local_segments() -> list[str]:
        return [str(path.relative_to(bed.path)) for node in bed.of("broker") for topic in topics
                for partition in range(bed.topics[topic].partitions)
                for path in bed.replica_path(node.number, f"{topic}-{partition}").glob("*.log") if has_records(path)]

    if "error" in (response := bed.query("topic", "alter", *topics, "-clocal.retention.bytes=0", seconds=30)):
        raise Stuck("local retention could not be lowered", response["error"])
    if not bed.poll_until(lambda: not local_segments(), RECOVERY_SECONDS, every=0.1):
        raise Stuck("the brokers did not upload and delete all tiered records", ", ".join(local_segments()))


def read_topic(bed: Testbed, topic: str, idle_seconds: float) -> None:
    """Reads to the end of each partition, or until no record arrives for `idle_seconds`."""
    context = context_of(bed, topic)
    unfinished = set(range(context.guarantee.partitions))
    consumer = context.consumer(**{"enable.partition.eof": True, "log_level": 0, "fetch.queue.backoff.ms": 10})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in unfinished])
    with context.writer(history.FINAL) as writer:
        deadline = time.monotonic() + idle_seconds
        while unfinished and time.monotonic() < deadline:
            for message in consumer.consume(10_000, 0.1):
                if record_read(context, writer, message):
                    deadline = time.monotonic() + idle_seconds
                elif (error := message.error()) and error.code() == KafkaError._PARTITION_EOF:
                    partition, offset = position(message)
                    writer.add(history.END, partition, offset=offset)
                    unfinished.discard(partition)
    consumer.close()


def read_one(bed: Testbed, topic: str, partition: int, offset: int, client: str, seconds: float) -> None:
    """Reads the first fetch from an offset. librdkafka verifies no checksum, so damage shows in the history."""
    context = context_of(bed, topic)
    consumer = context.consumer(log_level=0)
    consumer.assign([TopicPartition(topic, partition, offset)])
    with context.writer(client) as writer:
        bed.poll_until(lambda: sum(record_read(context, writer, message) for message in consumer.consume(10_000, 0.2)),
                       seconds)
    consumer.close()


def stored_batches(directory: Path) -> Iterator[tuple[str, int, int, bytes]]:
    """The file, position, base offset and bytes of each batch of a stopped broker's replica."""
    for path in logfiles.segments(directory) if directory.exists() else []:
        size = Path(path).stat().st_size
        with open(path, "rb") as file:
            while len(prefix := file.read(BATCH_PREFIX.size)) == BATCH_PREFIX.size:
                offset, length = BATCH_PREFIX.unpack(prefix)
                if not 0 < length <= size - file.tell():
                    break
                yield path, file.tell() - BATCH_PREFIX.size, offset, prefix + file.read(length)


def compacted_replicas(bed: Testbed) -> dict[str, list[int]]:
    """The brokers of each partition of the compacted and internal topics."""
    names = [*INTERNAL_TOPICS, *(name for name, guarantee in bed.topics.items() if guarantee.compacted)]
    return {f"{name}-{partition['index']}": partition["replicas"] for name in names
            for topic in bed.query("topic", "describe", name).get("topics", []) for partition in topic["partitions"]}


def latest_records(batches: list[DefaultRecordBatch]) -> str:
    """A count and a checksum of what no compaction removes: each key's last committed record, unless a tombstone."""
    committed = []
    pending = collections.defaultdict(list)  # by producer id
    for batch in batches:
        if not batch.validate_crc():
            return f"a damaged batch at offset {batch.base_offset}"
        for record in batch:
            if batch.is_control_batch:
                ended = pending.pop(batch.producer_id, [])
                committed += ended if record.commit else []
            else:
                target = pending[batch.producer_id] if batch.is_transactional else committed
                target.append((record.offset, record.key, record.value))
    latest = {key: (offset, key, value) for offset, key, value in sorted(committed)}
    live = sorted(record for record in latest.values() if record[2] is not None)
    return f"{len(live)} keys with checksum {zlib.crc32(repr(live).encode()):08x}"


def read_compacted_replicas(bed: Testbed, partition: str, brokers: list[int]) -> None:
    """Reads up to the shortest log's end, because coordinators write until their broker stops."""
    logs = {f"broker-{number}": [DefaultRecordBatch(batch)
                                 for *_, batch in stored_batches(bed.replica_path(number, partition))]
            for number in brokers}
    end = min(batches[-1].next_offset if batches else 0 for batches in logs.values())
    bed.record("compacted replicas", partition=partition, replicas={
        name: latest_records([batch for batch in batches if batch.base_offset < end])
        for name, batches in logs.items()})


def read_replicas(bed: Testbed, topic: str) -> None:
    for node in bed.of("broker"):
        with history.Writer(bed.history, topic, f"{history.REPLICA}{node.number}") as writer:
            for partition in range(bed.topics[topic].partitions):
                for _, _, offset, batch in stored_batches(bed.replica_path(node.number, f"{topic}-{partition}")):
                    writer.add(history.BATCH, partition, zlib.crc32(batch), offset)
