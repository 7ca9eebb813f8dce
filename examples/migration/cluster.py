"""The requests that migrate.py sends to a cluster. They use only the Kafka protocol, so they work on both sides."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from confluent_kafka import (
    Consumer,
    ConsumerGroupTopicPartitions,
    IsolationLevel,
    KafkaError,
    KafkaException,
    TopicCollection,
    TopicPartition,
)
from confluent_kafka.admin import (  # type: ignore[attr-defined]
    AdminClient,
    ConfigResource,
    ConfigSource,
    NewPartitions,
    OffsetSpec,
)
from positions import Content, Record

Partition = tuple[str, int]


class Failure(Exception):
    """Ends the command with this message and exit code 1."""


class Cluster:
    def __init__(self, bootstrap: str, settings: dict[str, str], timeout: int) -> None:
        self.bootstrap, self.timeout = bootstrap, timeout
        errors: list[KafkaError] = []
        config: dict[str, Any] = {**settings, "bootstrap.servers": bootstrap, "log_level": 0, "error_cb": errors.append}
        self.admin = AdminClient({**config, "socket.timeout.ms": 1000 * timeout})
        try:
            self.id = self.admin.list_topics(timeout=timeout).cluster_id
        except KafkaException as error:
            self.admin.poll(0)
            raise Failure(f"cannot reach {bootstrap}: {(errors or error.args)[0].str()}") from None
        self.consumer = Consumer({**config, "group.id": "migrate", "enable.auto.commit": False,
                                  "auto.offset.reset": "earliest", "enable.partition.eof": True,
                                  "isolation.level": "read_committed", "fetch.wait.max.ms": 10,
                                  "queued.min.messages": 1000, "fetch.queue.backoff.ms": 10})

    def partitions(self, topics: list[str]) -> list[Partition]:
        known = self.admin.list_topics(timeout=self.timeout).topics
        if missing := set(topics) - set(known):
            raise Failure(f"{self.bootstrap} has no topic {', '.join(sorted(missing))}, or denies access to it")
        return [(topic, number) for topic in topics for number in sorted(known[topic].partitions)]

    def topic_id(self, topic: str) -> str:
        return str(self.admin.describe_topics(TopicCollection([topic]))[topic].result().topic_id)

    def settings(self, topic: str, defaults: bool = False) -> dict[str, str]:
        """The settings that the topic has, or inherits from the brokers, and with `defaults` the built-in ones."""
        (future,) = self.admin.describe_configs([ConfigResource("topic", topic)]).values()
        return {name: entry.value for name, entry in future.result().items()
                if defaults or ConfigSource(entry.source) != ConfigSource.DEFAULT_CONFIG}

    def is_mirrored(self, topic: str) -> bool | None:
        """Whether a Barnabas mirror writes the topic. None without Alter on the topic.

        Every cluster refuses to grow a topic to one partition, and a mirrored topic's refusal names the mirror.
        """
        error = self.admin.create_partitions([NewPartitions(topic, 1)], validate_only=True)[topic].exception()
        code = error.args[0].code() if error else None
        if error and error.args[0].str().startswith("The mirror "):
            return True
        return False if code == KafkaError.INVALID_PARTITIONS else None

    def _list_offsets(self, partitions: list[Partition], spec: Any, committed: bool = False) -> dict[Partition, int]:
        futures = self.admin.list_offsets(
            {TopicPartition(*partition): spec for partition in partitions},
            isolation_level=IsolationLevel.READ_COMMITTED if committed else IsolationLevel.READ_UNCOMMITTED)
        return {(one.topic, one.partition): future.result().offset for one, future in futures.items()}

    def ends(self, partitions: list[Partition], committed: bool = False) -> dict[Partition, int]:
        """The end offsets, or with `committed` the offsets at which open transactions start."""
        return self._list_offsets(partitions, OffsetSpec.latest(), committed)

    def logs(self, partitions: list[Partition]) -> dict[Partition, "PartitionLog"]:
        starts, ends = self._list_offsets(partitions, OffsetSpec.earliest()), self.ends(partitions, committed=True)
        return {partition: PartitionLog(self, partition, starts[partition], ends[partition])
                for partition in partitions}

    def groups(self) -> list[str]:
        listed = self.admin.list_consumer_groups().result()
        if listed.errors:
            raise Failure(f"cannot list the groups of {self.bootstrap}: {listed.errors[0]}")
        return [group.group_id for group in listed.valid]

    def has_members(self, group: str) -> bool:
        return bool(self.admin.describe_consumer_groups([group])[group].result().members)

    def offsets(self, group: str, stable: bool = True) -> dict[Partition, TopicPartition]:
        futures = self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)], require_stable=stable)
        return {(one.topic, one.partition): one for one in checked(futures[group].result()) if one.offset >= 0}

    def commit(self, group: str, offsets: list[TopicPartition]) -> None:
        checked(self.admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions(group, offsets)])[group].result())


@dataclass(frozen=True)
class PartitionLog:
    """A positions.Log. All logs of a cluster share its consumer."""

    cluster: Cluster
    partition: Partition
    start: int
    end: int

    def records(self, offset: int) -> Iterator[Record]:
        if max(offset, self.start) >= self.end:
            return
        consumer = self.cluster.consumer
        consumer.assign([TopicPartition(*self.partition, max(offset, self.start))])
        while (message := consumer.poll(self.cluster.timeout)) is not None:
            if error := message.error():
                if error.code() == KafkaError._PARTITION_EOF:
                    return
                if error.code() == KafkaError.GROUP_AUTHORIZATION_FAILED:  # librdkafka needs a group, but uses none.
                    continue
                raise KafkaException(error)
            record = Record(message.offset() or 0, Content(message.timestamp()[1], message.key(), message.value()))
            if record.offset < self.end:
                yield record
            if record.offset + 1 >= self.end:
                return
        raise Failure(f"cannot read {label(self.partition)} from {self.cluster.bootstrap}")

    def offset_at(self, timestamp: int) -> int:
        if timestamp <= 0:  # ListOffsets gives negative timestamps other meanings.
            return self.start
        (found,) = self.cluster.consumer.offsets_for_times([TopicPartition(*self.partition, timestamp)],
                                                           self.cluster.timeout)
        if found.error:
            raise KafkaException(found.error)
        return found.offset if found.offset >= 0 else self.end


def label(partition: Partition) -> str:
    return f"{partition[0]}-{partition[1]}"


def checked(result: ConsumerGroupTopicPartitions) -> list[TopicPartition]:
    """A request about a group can succeed and still fail for some partitions."""
    partitions = result.topic_partitions or []
    for partition in partitions:
        if partition.error:
            raise KafkaException(partition.error)
    return partitions
