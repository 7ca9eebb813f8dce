"""Scenarios for confluent-kafka, for pytest. librdkafka's own tests cover the library under it."""

import contextlib
import os
import time
import uuid

import pytest
from confluent_kafka import (
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
    admin,
)

CLUSTER = {"bootstrap.servers": os.environ["BOOTSTRAP"]}
ADMIN = admin.AdminClient(CLUSTER)
both_protocols = pytest.mark.parametrize("protocol", ["classic", "consumer"])


def unique():
    return f"confluent-{uuid.uuid4().hex[:8]}"


def only(futures):
    (future,) = futures.values()
    return future.result(60)


def until(condition):
    """An error counts as false: brokers learn of a change at different times. pytest's timeout ends the wait."""
    while True:
        with contextlib.suppress(KafkaException):
            if condition():
                return
        time.sleep(0.1)


def new_topic(partitions=1, **configs):
    topic = unique()
    only(ADMIN.create_topics([admin.NewTopic(topic, partitions, config=configs)]))
    until(lambda: len(ADMIN.list_topics(topic, 10).topics[topic].partitions) == partitions)
    return topic


def send(topic, values, settings=None, **fields):
    """The errors of the deliveries."""
    producer, errors = Producer({**CLUSTER, **(settings or {})}), []
    for value in values:
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error and error.code()), **fields)
    producer.flush()
    return errors


@contextlib.contextmanager
def member(topic, group=None, protocol="classic"):
    consumer = Consumer({**CLUSTER, "group.id": group or unique(), "group.protocol": protocol,
                         "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])
    with contextlib.closing(consumer):
        yield consumer


def poll(consumer, count):
    records = []
    while len(records) < count:
        records += [record for record in consumer.consume(count, 0.2) if not record.error()]
    return records


def values(records):
    return [record.value().decode() for record in records]


def test_every_codec():
    topic, codecs = new_topic(), ["none", "gzip", "snappy", "lz4", "zstd"]
    for codec in codecs:
        assert send(topic, [codec * 100], {"compression.type": codec, "enable.idempotence": True}) == [None]
    with member(topic) as consumer:
        assert values(poll(consumer, len(codecs))) == [codec * 100 for codec in codecs]


def test_headers_timestamps_and_tombstones():
    topic, headers = new_topic(), [("a", b"1"), ("a", None)]
    assert send(topic, [None], key="k", timestamp=1234, headers=headers) == [None]
    with member(topic) as consumer:
        (record,) = poll(consumer, 1)
        assert (record.key(), record.value(), record.timestamp()[1], record.headers()) == (b"k", None, 1234, headers)
        assert consumer.offsets_for_times([TopicPartition(topic, 0, 1234)])[0].offset == 0


def test_invalid_records_are_rejected():
    topic = new_topic(**{"max.message.bytes": "1000", "cleanup.policy": "compact"})
    assert send(topic, ["v" * 2000], key="k") == [KafkaError.MSG_SIZE_TOO_LARGE]
    assert send(topic, ["no key"]) == [KafkaError.INVALID_RECORD]


@both_protocols
def test_group_resumes_after_its_commit(protocol):
    topic, group = new_topic(), unique()
    for value in "ab":
        send(topic, [value])
        with member(topic, group, protocol) as consumer:
            assert values(poll(consumer, 1)) == [value]
            consumer.commit(asynchronous=False)


@both_protocols
def test_members_share_partitions(protocol):
    topic, group = new_topic(4), unique()
    with member(topic, group, protocol) as one, member(topic, group, protocol) as two:
        def shared():
            one.poll(0.1), two.poll(0.1)
            return len(one.assignment()) == len(two.assignment()) == 2

        until(shared)
        assert sorted(owned.partition for owned in one.assignment() + two.assignment()) == [0, 1, 2, 3]
        described = only(ADMIN.describe_consumer_groups([group]))
        assert (described.type.name, len(described.members)) == (protocol.upper(), 2)


@both_protocols
def test_transactions_with_offsets(protocol):
    source, target, group = new_topic(), new_topic(), unique()
    send(source, ["input"])
    producer = Producer({**CLUSTER, "transactional.id": unique()})
    producer.init_transactions()
    with member(source, group, protocol) as consumer:
        poll(consumer, 1)
        for offset, end in ((2, producer.abort_transaction), (1, producer.commit_transaction)):
            producer.begin_transaction()
            producer.produce(target, str(offset))
            producer.send_offsets_to_transaction([TopicPartition(source, 0, offset)],
                                                 consumer.consumer_group_metadata())
            producer.flush()
            end()
    offsets = only(ADMIN.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)], require_stable=True))
    assert [partition.offset for partition in offsets.topic_partitions] == [1]
    with member(target) as consumer:
        assert values(poll(consumer, 1)) == ["1"]


def test_topic_settings_and_delete_records():
    topic = new_topic(**{"retention.ms": "1234567"})
    assert only(ADMIN.describe_configs([admin.ConfigResource("topic", topic)]))["retention.ms"].value == "1234567"
    send(topic, "abc")
    assert only(ADMIN.delete_records([TopicPartition(topic, 0, 2)])).low_watermark == 2


def test_sasl_scram():
    user, password = os.environ["SCRAM_512_USER"].split(":")
    login = {"bootstrap.servers": os.environ["SASL_BOOTSTRAP"], "security.protocol": "SASL_PLAINTEXT",
             "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user, "sasl.password": password}
    assert send(new_topic(), ["v"], login) == [None]
