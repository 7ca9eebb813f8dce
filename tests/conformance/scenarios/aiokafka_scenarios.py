"""Scenarios for aiokafka, for pytest."""

import asyncio
import contextlib
import functools
import os
import uuid

import pytest
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition, errors
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType

CLUSTER = {"bootstrap_servers": os.environ["BOOTSTRAP"]}


def scenario(function):
    return functools.wraps(function)(lambda: asyncio.run(function()))


def unique():
    return f"aiokafka-{uuid.uuid4().hex[:8]}"


@contextlib.asynccontextmanager
async def admin():
    client = AIOKafkaAdminClient(**CLUSTER)
    await client.start()
    try:
        yield client
    finally:
        await client.close()


async def wait_for_partitions(client, topic, count):
    """pytest's timeout ends the wait."""
    while len((await client.describe_topics([topic]))[0]["partitions"]) != count:
        await asyncio.sleep(0.1)


async def new_topic(partitions=1, **configs):
    topic = unique()
    async with admin() as client:
        response = await client.create_topics([NewTopic(topic, partitions, 2, topic_configs=configs)])
        assert response.topic_errors[0][1] == 0
        await wait_for_partitions(client, topic, partitions)
    return topic


async def send(topic, values, **settings):
    async with AIOKafkaProducer(**{**CLUSTER, **settings}) as producer:
        for value in values:
            await producer.send_and_wait(topic, value.encode(), partition=0)


def consumer_of(topic, **settings):
    return AIOKafkaConsumer(topic, **CLUSTER, auto_offset_reset="earliest", heartbeat_interval_ms=500, **settings)


async def read(topic, count, **settings):
    async with consumer_of(topic, **settings) as consumer:
        return [(await consumer.getone()).value.decode() for _ in range(count)]


@scenario
async def test_every_codec():
    topic, codecs = await new_topic(), ["gzip", "snappy", "lz4", "zstd"]
    for codec in codecs:
        await send(topic, [codec * 100], compression_type=codec)
    assert await read(topic, len(codecs)) == [codec * 100 for codec in codecs]


@scenario
async def test_every_acks_level_and_idempotence():
    topic = await new_topic()
    await send(topic, "ab", enable_idempotence=True)
    for acks in (1, 0):
        await send(topic, [str(acks)], acks=acks)
    assert await read(topic, 4) == list("ab10")


@scenario
async def test_headers_timestamps_and_tombstones():
    topic = await new_topic()
    async with AIOKafkaProducer(**CLUSTER) as producer:
        await producer.send_and_wait(topic, None, key=b"k", timestamp_ms=1234, headers=[("a", b"1")])
    async with consumer_of(topic) as consumer:
        record, partition = await consumer.getone(), TopicPartition(topic, 0)
        assert (record.key, record.value, record.timestamp, list(record.headers)) == (b"k", None, 1234, [("a", b"1")])
        assert (await consumer.offsets_for_times({partition: 1234}))[partition].offset == 0
        assert await consumer.end_offsets([partition]) == {partition: 1}


@scenario
async def test_oversized_batch_is_rejected():
    topic = await new_topic(**{"max.message.bytes": "1000"})
    with pytest.raises(errors.MessageSizeTooLargeError):
        await send(topic, ["v" * 2000])


@scenario
async def test_group_resumes_after_its_commit():
    topic, group = await new_topic(), unique()
    for value in "ab":
        await send(topic, [value])
        assert await read(topic, 1, group_id=group) == [value]


@scenario
async def test_members_join_and_leave():
    topic, group = await new_topic(4), unique()
    async with consumer_of(topic, group_id=group) as stays:
        async with consumer_of(topic, group_id=group) as leaves, admin() as client:
            while not len(stays.assignment()) == len(leaves.assignment()) == 2:
                await asyncio.sleep(0.1)
            assert not stays.assignment() & leaves.assignment()
            assert (group, "consumer") in await client.list_consumer_groups()
        while len(stays.assignment()) != 4:
            await asyncio.sleep(0.1)


@scenario
async def test_transactions_with_offsets():
    topic, group = await new_topic(), unique()
    async with AIOKafkaProducer(**CLUSTER, transactional_id=unique()) as producer:
        for offset, end in ((2, producer.abort_transaction), (1, producer.commit_transaction)):
            await producer.begin_transaction()
            await producer.send_and_wait(topic, str(offset).encode())
            await producer.send_offsets_to_transaction({TopicPartition(topic, 0): offset}, group)
            await end()
    assert await read(topic, 1, isolation_level="read_committed") == ["1"]
    async with AIOKafkaConsumer(**CLUSTER, group_id=group) as consumer:
        assert await consumer.committed(TopicPartition(topic, 0)) == 1


@scenario
async def test_topic_administration():
    topic = await new_topic(**{"retention.ms": "1234567"})
    await send(topic, "abc", acks="all")  # only committed records can be deleted
    async with admin() as client:
        (response,) = await client.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
        assert ("retention.ms", "1234567") in [entry[:2] for entry in response.resources[0][4]]
        partition = TopicPartition(topic, 0)
        assert await client.delete_records({partition: RecordsToDelete(2)}) == {partition: 2}
        await client.create_partitions({topic: NewPartitions(3)})
        await wait_for_partitions(client, topic, 3)


@scenario
async def test_sasl_scram():
    user, password = os.environ["SCRAM_512_USER"].split(":")
    topic = await new_topic()
    await send(topic, ["v"], bootstrap_servers=os.environ["SASL_BOOTSTRAP"], security_protocol="SASL_PLAINTEXT",
               sasl_mechanism="SCRAM-SHA-512", sasl_plain_username=user, sasl_plain_password=password)
    assert await read(topic, 1) == ["v"]
