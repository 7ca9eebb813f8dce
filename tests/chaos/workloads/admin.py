"""Admin operations: creates a topic, adds a partition, changes a config, and usually deletes the topic.

On a secured cluster it also adds an ACL for the topic, and deletes it before the topic.
Every third topic is changed by `barnabas` commands that brokers relay, and gets no ACL.
Meanwhile it changes runtime keys of all brokers, and the log levels of one broker at a time.
"""

import functools
import itertools
import os
import random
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
    ConfigSource,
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
SETTING_PAUSE_SECONDS = 1
# Runtime keys, each with a value that does not hinder the other workloads. The last one has no effect here.
KEYS = {"max.connections": 100_000, "log.cleaner.backoff.ms": 1000, "producer.id.expiration.ms": 86_400_000,
        "log.cleaner.dedupe.buffer.size": 1 << 24, "max.connections.per.ip": 100_000,
        "remote.log.manager.copy.max.bytes.per.second": 1 << 30, "log.cleaner.io.max.bytes.per.second": 1 << 30,
        "num.io.threads": 8}
# None is above INFO, because faults find their proof in the logs.
LEVELS = ["root=DEBUG,kafka.request.logger=DEBUG", "root=INFO,kafka.request.logger=INFO"]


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


def barnabas(context: Context, *words: str) -> bool:
    """Returns whether the command was acknowledged."""
    login = context.history.parent / "clients" / "kcat.conf"
    try:
        ran = subprocess.run(
            [Path(os.environ["BARNABAS_BIN"]) / "barnabas", *words,
             "--command-config", login if login.exists() else os.devnull],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=2 * REQUEST_SECONDS)
    except subprocess.TimeoutExpired:  # Kafka's tools have no --timeout
        return False
    if ran.returncode in (ALREADY_EXISTS, NOT_AUTHORISED) or ran.returncode < 0:
        raise KafkaException(f"barnabas {' '.join(words)}: status {ran.returncode}: {ran.stderr}")
    return ran.returncode == 0


def relay(context: Context, *words: str) -> bool:
    return barnabas(context, *words, "--bootstrap", context.bootstrap, "--timeout", f"{REQUEST_SECONDS}s")


def relayed_steps(context: Context, topic: str) -> list[Step]:
    run = functools.partial(relay, context, "topic")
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


def change_keys(context: Context) -> None:
    """Only a key's last change is checked. Each key changes half as often as the one before, so some are old."""
    for number in itertools.count(1):
        if context.stopping.wait(SETTING_PAUSE_SECONDS):
            return
        key = list(KEYS)[((number & -number).bit_length() - 1) % len(KEYS)]
        value = str(KEYS[key] + number % 1000)
        history.add_event(context.history, "settings", "setting sent", topic=key, state=value)
        if relay(context, "config", "set", "--cluster", "--yes", f"{key}={value}"):
            history.add_event(context.history, "settings", "setting acked", topic=key, state=value)


def change_log_levels(context: Context) -> None:
    """A restart resets the levels, so they have no end state to check."""
    admin = AdminClient({**context.config(), "log_level": 4})
    while not context.stopping.wait(SETTING_PAUSE_SECONDS):
        try:
            brokers = list(admin.list_topics(timeout=REQUEST_SECONDS).brokers)
        except KafkaException:
            continue
        for broker, levels in itertools.product(random.sample(brokers, min(1, len(brokers))), LEVELS):
            history.add_event(context.history, "levels", "level sent", topic=f"broker-{broker}", state=levels)
            if barnabas(context, "kafka-configs", "--bootstrap-server", context.bootstrap, "--alter",
                        "--broker-logger", str(broker), "--add-config", levels):
                history.add_event(context.history, "levels", "level acked", topic=f"broker-{broker}", state=levels)
            context.stopping.wait(PAUSE_SECONDS)


def read_state(context: Context) -> None:
    admin = AdminClient({**context.config(), "log_level": 0})
    for broker in admin.list_topics(timeout=30).brokers:
        (future,) = admin.describe_configs([ConfigResource("broker", str(broker))]).values()
        history.add_event(context.history, "settings", "final settings", broker=broker, states={
            key: entry.value for key, entry in future.result().items()
            if key in KEYS and ConfigSource(entry.source) == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG})
    states = {name: {"partitions": len(topic.partitions)}
              for name, topic in admin.list_topics(timeout=30).topics.items() if name.startswith(PREFIX)}
    if states:
        for resource, future in admin.describe_configs([ConfigResource("topic", name) for name in states]).items():
            states[resource.name][CONFIG] = future.result()[CONFIG].value
    if is_secured(context):
        for acl in admin.describe_acls(AclBindingFilter(*acl_of(None))).result():
            states.setdefault(acl.name, {})["acl"] = True
    history.add_event(context.history, "admin", "final topics", states=states)


WORKLOAD = Workload("admin", None, [change_topics, change_keys, change_log_levels], finish=read_state)
