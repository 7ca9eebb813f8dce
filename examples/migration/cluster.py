"""The questions that migrate.py asks a cluster. They use only the Kafka protocol, so they work on both sides."""

import sys
from collections.abc import Iterator
from typing import Any

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    ConsumerGroupTopicPartitions,
    IsolationLevel,
    KafkaError,
    KafkaException,
    Message,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, ConfigResource, ConfigSource, OffsetSpec  # type: ignore[attr-defined]

TIMEOUT_SECONDS = 30
Partition = tuple[str, int]


class Cluster:
    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        config: dict[str, Any] = {"bootstrap.servers": bootstrap}  # Add TLS and SASL settings here.
        self.admin = AdminClient(config)
        self.consumer = Consumer({**config, "group.id": "migrate", "enable.auto.commit": False,
                                  "auto.offset.reset": "earliest", "enable.partition.eof": True,
                                  "isolation.level": "read_committed", "fetch.wait.max.ms": 10})
        self.id = self.admin.list_topics(timeout=TIMEOUT_SECONDS).cluster_id

    def partitions(self, topics: list[str]) -> list[Partition]:
        known = self.admin.list_topics(timeout=TIMEOUT_SECONDS).topics
        if missing := set(topics) - set(known):
            sys.exit(f"{self.bootstrap} has no topic {', '.join(sorted(missing))}")
        return [(topic, number) for topic in topics for number in sorted(known[topic].partitions)]

    def settings(self, topic: str) -> dict[str, str]:
        """The settings that the topic has, or inherits from the brokers. Leaves out built-in defaults."""
        (future,) = self.admin.describe_configs([ConfigResource("topic", topic)]).values()
        return {name: entry.value for name, entry in future.result().items()
                if ConfigSource(entry.source) != ConfigSource.DEFAULT_CONFIG}

    def ends(self, partitions: list[Partition], committed: bool = False) -> dict[Partition, int]:
        """The end offsets, or with `committed` the offsets at which open transactions start."""
        futures = self.admin.list_offsets(
            {TopicPartition(*partition): OffsetSpec.latest() for partition in partitions},
            isolation_level=IsolationLevel.READ_COMMITTED if committed else IsolationLevel.READ_UNCOMMITTED)
        return {(one.topic, one.partition): future.result().offset for one, future in futures.items()}

    def records(self, partition: Partition, offset: int) -> Iterator[Message]:
        """The committed records from an offset to the end."""
        self.consumer.assign([TopicPartition(*partition, offset)])
        while (message := self.consumer.poll(TIMEOUT_SECONDS)) is not None:
            if error := message.error():
                if error.code() == KafkaError._PARTITION_EOF:
                    return
                raise KafkaException(error)
            yield message
        raise TimeoutError(f"cannot read {partition} from {self.bootstrap}")

    def find(self, partition: Partition, original: Message) -> int | None:
        """The offset of the first record with the same timestamp, key and value."""
        wanted = (original.timestamp()[1], original.key(), original.value())
        (start,) = self.consumer.offsets_for_times([TopicPartition(*partition, wanted[0])], TIMEOUT_SECONDS)
        return next((copy.offset() for copy in self.records(partition, start.offset)
                     if (copy.timestamp()[1], copy.key(), copy.value()) == wanted), None)

    def has_members(self, group: str) -> bool:
        return bool(self.admin.describe_consumer_groups([group])[group].result().members)

    def offsets(self, group: str) -> dict[Partition, int]:
        futures = self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)], require_stable=True)
        return {(one.topic, one.partition): one.offset for one in checked(futures[group].result()) if one.offset >= 0}

    def commit(self, group: str, offsets: dict[Partition, int]) -> None:
        request = ConsumerGroupTopicPartitions(group, [TopicPartition(*key, offset) for key, offset in offsets.items()])
        checked(self.admin.alter_consumer_group_offsets([request])[group].result())


def translate(source: Cluster, target: Cluster, partition: Partition, offset: int) -> int:
    """Offsets differ between the clusters, so look for the copy of the first unread record."""
    end = target.ends([partition])[partition]
    unread = next(source.records(partition, offset), None)
    if unread is None:
        return end
    if (found := target.find(partition, unread)) is not None:
        return found
    print(f"{partition}: offset {offset} has no copy; the group will read from the start", file=sys.stderr)
    return next((first.offset() or 0 for first in target.records(partition, OFFSET_BEGINNING)), end)


def checked(result: ConsumerGroupTopicPartitions) -> list[TopicPartition]:
    """A request about a group can succeed and still fail for some partitions."""
    partitions = result.topic_partitions or []
    for partition in partitions:
        if partition.error:
            raise KafkaException(partition.error)
    return partitions
