"""Admin operations: creates a topic, adds a partition, changes a config, and usually deletes the topic.

On a secured cluster it also adds an ACL for the topic, and deletes it before the topic.
Every third topic is changed by `barnabas` commands that brokers relay, and gets no ACL.
"""

import itertools
import os
import subprocess
from collections.abc import Callable
from pathlib import Path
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
KEEP_EVERY, RELAY_EVERY = 5, 3
# The cluster must never say that a new name exists, as it would if it applied a retry twice.
ALREADY_EXISTS, NOT_AUTHORISED = 4, 5
# The state after a change, and the call that makes it and tells whether it was acknowledged.
Step = tuple[dict[str, Any] | None, Callable[[], bool]]


def acl_of(topic: str | None) -> tuple[Any, ...]:
    """The arguments of a binding or a filter. In a filter, None matches every topic."""
    return (ResourceType.TOPIC, topic, ResourcePatternType.LITERAL, "User:reader", "*", AclOperation.READ,
            AclPermissionType.ALLOW)


def is_secured(context: Context) -> bool:
    return "sasl.username" in context.config()


def succeeds(futures: dict[Any, Any]) -> bool:
    try:
        for future in futures.values():
            future.result()
    except KafkaException:
        return False
    return True


def api_steps(admin: AdminClient, topic: str, secured: bool) -> list[Step]:
    entry = ConfigEntry(CONFIG, SECOND, incremental_operation=AlterConfigOpType.SET)
    limit = {"request_timeout": REQUEST_SECONDS}
    acl_steps: list[Step] = [
        ({"partitions": 2, CONFIG: SECOND, "acl": True},
         lambda: succeeds(admin.create_acls([AclBinding(*acl_of(topic))], **limit))),
        ({"partitions": 2, CONFIG: SECOND},
         lambda: succeeds(admin.delete_acls([AclBindingFilter(*acl_of(topic))], **limit))),
    ]
    return [
        ({"partitions": 1, CONFIG: FIRST},
         lambda: succeeds(admin.create_topics([NewTopic(topic, 1, 3, config={CONFIG: FIRST})], **limit))),
        ({"partitions": 2, CONFIG: FIRST},
         lambda: succeeds(admin.create_partitions([NewPartitions(topic, 2)], **limit))),
        ({"partitions": 2, CONFIG: SECOND}, lambda: succeeds(admin.incremental_alter_configs(
            [ConfigResource("topic", topic, incremental_configs=[entry])], **limit))),
        *(acl_steps if secured else []),
        (None, lambda: succeeds(admin.delete_topics([topic], **limit))),
    ]


def relayed_steps(context: Context, topic: str) -> list[Step]:
    login = context.history.parent / "clients" / "kcat.conf"

    def run(*words: str) -> bool:
        ran = subprocess.run(
            [Path(os.environ["BARNABAS_BIN"]) / "barnabas", "topic", *words, "--bootstrap", context.bootstrap,
             "--command-config", login if login.exists() else os.devnull, "--timeout", f"{REQUEST_SECONDS}s"],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if ran.returncode in (ALREADY_EXISTS, NOT_AUTHORISED) or ran.returncode < 0:
            raise KafkaException(f"barnabas topic {' '.join(words)}: status {ran.returncode}: {ran.stderr}")
        return ran.returncode == 0

    return [
        ({"partitions": 1, CONFIG: FIRST}, lambda: run("create", topic, "-p1", "-r3", "-c", f"{CONFIG}={FIRST}")),
        ({"partitions": 2, CONFIG: FIRST}, lambda: run("add-partitions", topic, "-p2")),
        ({"partitions": 2, CONFIG: SECOND}, lambda: run("alter", topic, "--yes", "-c", f"{CONFIG}={SECOND}")),
        (None, lambda: run("delete", topic, "--yes")),
    ]


def change_topics(context: Context) -> None:
    admin = AdminClient({**context.config(), "log_level": 4})
    for number in itertools.count():
        topic = f"{PREFIX}{number}"
        relayed = number % RELAY_EVERY == 1
        steps = relayed_steps(context, topic) if relayed else api_steps(admin, topic, is_secured(context))
        # A topic that is kept stops one or two steps before the end, in turn.
        left_out = 0 if number % KEEP_EVERY else 2 - number % 2
        for state, change in steps[:-left_out or None]:
            if context.stopping.wait(PAUSE_SECONDS):
                return
            history.add_event(context.history, "admin", "change sent", topic=topic, state=state)
            if not change():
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
