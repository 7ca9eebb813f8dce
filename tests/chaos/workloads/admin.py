"""Admin operations: creates a topic, adds a partition, changes a config, and usually deletes the topic.

On a secured cluster it also adds an ACL for the topic, and deletes it before the topic.
"""

import itertools
from collections.abc import Callable
from typing import Any

import history
from confluent_kafka import KafkaException
from confluent_kafka.admin import (  # type: ignore[attr-defined]
    AclBinding,
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
    ResourcePatternType,
    ResourceType,
)
from kafka_clients import Context

from workloads import Workload

PREFIX, CONFIG = "admin-", "retention.bytes"
FIRST, SECOND = "1000000", "2000000"
PAUSE_SECONDS = 0.3
REQUEST_SECONDS = 5
KEEP_EVERY = 5
Step = tuple[dict[str, Any] | None, Callable[[], dict[Any, Any]]]


def acl_of(topic: str | None) -> tuple[Any, ...]:
    """The arguments of a binding or a filter. In a filter, None matches every topic."""
    return (ResourceType.TOPIC, topic, ResourcePatternType.LITERAL, "User:reader", "*", AclOperation.READ,
            AclPermissionType.ALLOW)


def is_secured(context: Context) -> bool:
    return "sasl.username" in context.config()


def steps(admin: AdminClient, topic: str, secured: bool) -> list[Step]:
    """The state after each change, and the request that makes it."""
    entry = ConfigEntry(CONFIG, SECOND, incremental_operation=AlterConfigOpType.SET)
    limit = {"request_timeout": REQUEST_SECONDS}
    acl_steps: list[Step] = [
        ({"partitions": 2, CONFIG: SECOND, "acl": True},
         lambda: admin.create_acls([AclBinding(*acl_of(topic))], **limit)),
        ({"partitions": 2, CONFIG: SECOND}, lambda: admin.delete_acls([AclBindingFilter(*acl_of(topic))], **limit)),
    ]
    return [
        ({"partitions": 1, CONFIG: FIRST},
         lambda: admin.create_topics([NewTopic(topic, 1, 3, config={CONFIG: FIRST})], **limit)),
        ({"partitions": 2, CONFIG: FIRST}, lambda: admin.create_partitions([NewPartitions(topic, 2)], **limit)),
        ({"partitions": 2, CONFIG: SECOND}, lambda: admin.incremental_alter_configs(
            [ConfigResource("topic", topic, incremental_configs=[entry])], **limit)),
        *(acl_steps if secured else []),
        (None, lambda: admin.delete_topics([topic], **limit)),
    ]


def change_topics(context: Context) -> None:
    admin = AdminClient({**context.config(), "log_level": 4})
    for number in itertools.count():
        topic = f"{PREFIX}{number}"
        # A topic that is kept stops one or two steps before the end, in turn.
        left_out = 0 if number % KEEP_EVERY else 2 - number % 2
        for state, request in steps(admin, topic, is_secured(context))[:-left_out or None]:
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
    if is_secured(context):
        for acl in admin.describe_acls(AclBindingFilter(*acl_of(None))).result():
            states.setdefault(acl.name, {})["acl"] = True
    history.add_event(context.history, "admin", "final topics", states=states)


WORKLOAD = Workload("admin", None, [change_topics], finish=read_topics)
