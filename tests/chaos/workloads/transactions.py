"""Transactional producers and a read_committed consumer.

Each transaction writes to every partition and commits an offset: the sequence number after its last record. Some are
aborted, some are left to the next producer with the same id, and some are left to time out.
"""

import itertools
import random
import time

import history
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from kafka_clients import MAX_LATENCY_US, Context, encode, follow, key_of

from workloads import Workload

RECORDS = 20  # of one transaction
ENDINGS = ["commit"] * 32 + ["abort"] * 7 + ["abandon"]
TIMEOUT_MS, ABANDONED_TIMEOUT_MS = 10_000, 1000
ABANDON_EVERY_SECONDS = 8
CALL_SECONDS = 5
# librdkafka has the original protocol, in which a delayed request can join the next transaction of the same epoch.
# A transaction this slow may have left such a request behind, so its producer is replaced.
SUSPECT_SECONDS = 1.5
MAX_IDLE_MS = 3000  # ends a hang of send_offsets_to_transaction; see docs/guide/clients.md
SETTLE_SECONDS = 60
FENCED = {KafkaError._FENCED, KafkaError.PRODUCER_FENCED, KafkaError.INVALID_PRODUCER_EPOCH}


def raise_if_unexpected(error: KafkaException) -> None:
    if error.args[0].fatal() and error.args[0].code() not in FENCED:
        raise error


def new_producer(context: Context, transactional_id: str, timeout_ms: int) -> Producer | None:
    """Completes the id's previous transaction. None if the workload stops first."""
    producer = Producer({**context.config(), "transactional.id": transactional_id, "log_level": 3, "linger.ms": 2,
                         "transaction.timeout.ms": timeout_ms, "retry.backoff.ms": 20,
                         "connections.max.idle.ms": MAX_IDLE_MS})
    while not context.stopping.is_set():
        try:
            producer.init_transactions(CALL_SECONDS)
            producer.list_topics(context.topic, CALL_SECONDS)
            return producer
        except KafkaException as error:
            if not error.args[0].retriable():
                raise_if_unexpected(error)
                return None
    return None


def flush(producer: Producer) -> None:
    try:
        producer.flush(CALL_SECONDS)
    except SystemError as error:
        # confluent-kafka wraps a fatal error, such as a fenced producer, if a delivery callback runs after it.
        if isinstance(error.__cause__, KafkaException):
            raise error.__cause__ from None
        raise


def write_records(context: Context, writer: history.Writer, producer: Producer, first: int) -> dict[int, int]:
    """Begins a transaction. Returns the offsets of the records that were delivered, by value."""
    values, offsets = range(first, first + RECORDS), {}
    writer.add(history.TXN_BEGIN, 0, first, detail=RECORDS)
    for value in values:
        writer.add(history.SEND, key_of(value) % context.guarantee.partitions, value, detail=key_of(value))
    writer.flush()
    producer.begin_transaction()
    for value in values:
        partition = key_of(value) % context.guarantee.partitions
        key, payload = encode(context, partition, value)
        producer.produce(context.topic, payload, key, partition, headers=[("id", b"%d" % value)],
                         on_delivery=lambda error, message, value=value: error or offsets.update(
                             {value: message.offset()}))
    flush(producer)
    return offsets


def run_transaction(context: Context, writer: history.Writer, producer: Producer, group: Consumer, first: int,
                    ending: str) -> bool:
    """Returns whether the producer can be used again."""
    began = time.monotonic()
    try:
        offsets = write_records(context, writer, producer, first)
        producer.send_offsets_to_transaction([TopicPartition(context.topic, 0, (first & 0xFFFFFFFF) + RECORDS)],
                                             group.consumer_group_metadata(), CALL_SECONDS)
        if ending == "abandon" or len(offsets) < RECORDS:
            return False
        if ending == "abort":
            producer.abort_transaction(CALL_SECONDS)
        else:
            writer.add(history.TXN_COMMIT_SENT, 0, first)
            writer.flush()
            producer.commit_transaction(CALL_SECONDS)
            latency = min(int((time.monotonic() - began) * 1e6), MAX_LATENCY_US)
            for value, offset in offsets.items():
                writer.add(history.ACK, key_of(value) % context.guarantee.partitions, value,
                           -1 if offset is None else offset, latency)
    except KafkaException as error:
        raise_if_unexpected(error)
        return False
    return time.monotonic() < began + SUSPECT_SECONDS


def transact(context: Context, number: int) -> None:
    name, rng = f"{context.topic}-{number}", random.Random(number)
    group = context.consumer(**{"group.id": name, "retry.backoff.ms": 20})
    producer = None
    with context.writer(f"producer-{number}") as writer:
        for first in itertools.count(history.value_of(number, 0), RECORDS):
            began = time.monotonic()
            if producer and not run_transaction(context, writer, producer, group, first, rng.choice(ENDINGS)):
                producer = None
            producer = producer or new_producer(context, name, TIMEOUT_MS)
            if context.stopping.is_set():
                break
            try:
                if producer and not (found := group.committed([TopicPartition(context.topic, 0)], 1)[0]).error:
                    writer.add(history.TXN_OFFSET, 0, offset=max(found.offset, -1))
            except KafkaException:
                pass  # this transaction's offset stays unobserved
            writer.flush()
            time.sleep(max(0, min(began + RECORDS / context.rate - time.monotonic(), 1)))
    group.close()


def abandon(context: Context, number: int) -> None:
    """Only the coordinator's timeout ends these transactions, because no id is used twice."""
    with context.writer(f"producer-{number}") as writer:
        for first in itertools.count(history.value_of(number, 0), RECORDS):
            if context.stopping.wait(ABANDON_EVERY_SECONDS):
                return
            try:
                if producer := new_producer(context, f"{context.topic}-abandoned-{first}", ABANDONED_TIMEOUT_MS):
                    write_records(context, writer, producer, first)
            except KafkaException as error:
                raise_if_unexpected(error)
            producer = None


def settle(context: Context) -> None:
    """Waits until every transaction has ended, and records the last stable offsets."""
    consumers = [context.consumer(**{"isolation.level": level, "log_level": 0})
                 for level in ("read_uncommitted", "read_committed")]
    deadline = time.monotonic() + SETTLE_SECONDS
    with context.writer("settler") as writer:
        for partition in range(context.guarantee.partitions):
            while time.monotonic() < deadline:
                try:
                    high, stable = (consumer.get_watermark_offsets(TopicPartition(context.topic, partition), 2)[1]
                                    for consumer in consumers)
                    writer.add(history.STABLE, partition, high, stable)
                    if stable >= high:
                        break
                except KafkaException:
                    pass  # the final read reports a partition that does not respond
                time.sleep(0.2)
    for consumer in consumers:
        consumer.close()


WORKLOAD = Workload("transactions", history.Guarantee(transactional=True), [
    lambda context: transact(context, 1),
    lambda context: transact(context, 2),
    lambda context: abandon(context, 3),
    follow,
], settle=settle)
