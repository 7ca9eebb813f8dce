"""Admin operations: creates a topic, adds a partition, changes a config, and usually deletes the topic."""

import itertools
from collections.abc import Callable
from typing import Any

import history
from confluent_kafka import KafkaException
from confluent_kafka.admin import (  # type: ignore[attr-defined]
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
)
from kafka_clients import Context

from workloads import Workload

PREFIX, CONFIG = "admin-", "retention.bytes"
FIRST, SECOND = "1000000", "2000000"
PAUSE_SECONDS = 0.3
REQUEST_SECONDS = 5
KEEP_EVERY = 5
Step = tuple[dict[str, Any] | None, Callable[[], dict[Any, Any]]]


def steps(admin: AdminClient, topic: str) -> list[Step]:
    """The state after each change, and the request that makes it."""
    entry = ConfigEntry(CONFIG, SECOND, incremental_operation=AlterConfigOpType.SET)
    limit = {"request_timeout": REQUEST_SECONDS}
    return [
        ({"partitions": 1, CONFIG: FIRST},
         lambda: admin.create_topics([NewTopic(topic, 1, 3, config={CONFIG: FIRST})], **limit)),
        ({"partitions": 2, CONFIG: FIRST}, lambda: admin.create_partitions([NewPartitions(topic, 2)], **limit)),
        ({"partitions": 2, CONFIG: SECOND}, lambda: admin.incremental_alter_configs(
            [ConfigResource("topic", topic, incremental_configs=[entry])], **limit)),
        (None, lambda: admin.delete_topics([topic], **limit)),
    ]


def change_topics(context: Context) -> None:
    admin = AdminClient({**context.config(), "log_level": 4})
    for number in itertools.count():
        topic = f"{PREFIX}{number}"
        for state, request in steps(admin, topic)[:-1 if number % KEEP_EVERY == 0 else None]:
            if context.stopping.wait(PAUSE_SECONDS):
                return
            history.add_event(context.history, "admin", "change sent", topic=topic, state=state)
            try:
                for future in request().values():
                    future.result()
            except KafkaException:
                break  # the change may still take effect, so this topic gets no further change
            history.add_event(context.history, "admin", "change acked", topic=topic, state=state)


def read_topics(context: Context) -> None:
    admin = AdminClient({**context.config(), "log_level": 0})
    states = {name: {"partitions": len(topic.partitions)}
              for name, topic in admin.list_topics(timeout=30).topics.items() if name.startswith(PREFIX)}
    if states:
        for resource, future in admin.describe_configs([ConfigResource("topic", name) for name in states]).items():
            states[resource.name][CONFIG] = future.result()[CONFIG].value
    history.add_event(context.history, "admin", "final topics", states=states)


WORKLOAD = Workload("admin", None, [change_topics], finish=read_topics)
