"""Each step takes something with a new name through its whole life, and raises an exception if a part of it fails."""

import contextlib
import functools
import os
import socket
import struct
import time
from collections.abc import Callable, Iterator
from typing import Any

import history
import wire
from confluent_kafka import (
    OFFSET_BEGINNING,
    AcknowledgeType,
    Consumer,
    KafkaError,
    Message,
    Producer,
    ShareConsumer,
    TopicPartition,
)
from confluent_kafka.admin import AclBinding, AclBindingFilter, AdminClient, ConfigResource, NewTopic
from kafka_clients import Context
from registry import avro
from testbed import NODES_PER_ROLE, Testbed
from workloads.admin import acl_of
from workloads.schemas import registries

from endurance.admin_api import AdminApi

STEADY, SHARED = "steady", "shared"  # topics that last
PATIENCE_SECONDS = 60
ACLS_AT_ONCE, ACL_NAME_BYTES = 200, 240
SHORT_RETENTION = {"segment.ms": "10000", "retention.ms": "20000"}
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1"}
TOPIC_KINDS = ({}, {"cleanup.policy": "compact"}, TIERED | {"segment.bytes": "2000"})


class Failed(Exception):
    """No fault is injected, so every request must succeed."""


def context_of(bed: Testbed) -> Context:
    return Context(bed.history, bed.bootstrap, SHARED, history.Guarantee())


def client_config(bed: Testbed, name: str) -> dict[str, Any]:
    return {**context_of(bed).config(), "client.id": name, "log_level": 2}


def send(producer: Producer, topic: str, count: int = 1) -> None:
    errors: list[KafkaError | None] = []
    for _ in range(count):
        producer.produce(topic, bytes(1000), b"key", partition=0, on_delivery=lambda error, _: errors.append(error))
        producer.flush(PATIENCE_SECONDS)
    if len(errors) < count or any(errors):
        raise Failed(f"{topic} did not acknowledge {count} records: {errors}")


@contextlib.contextmanager
def consumer_of(bed: Testbed, group: str, **settings: str) -> Iterator[Consumer]:
    with contextlib.closing(context_of(bed).consumer(**client_config(bed, group), **{"group.id": group},
                                                     **settings)) as consumer:
        yield consumer


def receive(consumer: Consumer) -> Message:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        if (message := consumer.poll(1)) is not None and not message.error():
            return message
    raise Failed(f"a consumer got no record for {PATIENCE_SECONDS} s")


def topic(bed: Testbed, number: int) -> None:
    name = f"topic-{number}"
    admin = AdminClient(client_config(bed, name))
    admin.create_topics([NewTopic(name, 2, NODES_PER_ROLE, config=TOPIC_KINDS[number % len(TOPIC_KINDS)])]
                        )[name].result(PATIENCE_SECONDS)
    send(Producer(client_config(bed, name)), name, 3)
    with consumer_of(bed, "reader-of-topics") as consumer:
        consumer.assign([TopicPartition(name, 0, OFFSET_BEGINNING)])
        consumer.commit(message=receive(consumer), asynchronous=False)
    admin.delete_topics([name])[name].result(PATIENCE_SECONDS)


def group(bed: Testbed, number: int) -> None:
    """The group is left to expire."""
    with consumer_of(bed, f"group-{number}", **{"group.protocol": ("classic", "consumer")[number % 2]}) as consumer:
        consumer.subscribe([STEADY])
        consumer.commit(message=receive(consumer), asynchronous=False)


def share_records(bed: Testbed, name: str) -> None:
    """A new member takes one batch. It releases every other record on its first delivery, and accepts the rest."""
    config = {**client_config(bed, name), "group.id": name, "share.acknowledgement.mode": "explicit"}
    with contextlib.closing(ShareConsumer(config)) as member:
        member.subscribe([SHARED])
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not (messages := [message for message in member.poll(1) if not message.error()]):
            if time.monotonic() > deadline:
                raise Failed(f"share group {name} got no record for {PATIENCE_SECONDS} s")
            # A new group starts at the end of the log, and the other steps stop writing when the run ends.
            send(Producer(client_config(bed, name)), SHARED)
        for index, message in enumerate(messages):
            retry = index % 2 == 0 and message.delivery_count() == 1
            member.acknowledge(message, AcknowledgeType.RELEASE if retry else AcknowledgeType.ACCEPT)
        if failures := [failure for failure in member.commit_sync(PATIENCE_SECONDS).values() if failure]:
            raise Failed(f"share group {name} could not acknowledge: {failures}")


def share_group(bed: Testbed, number: int) -> None:
    """A share group never expires, so it is deleted."""
    name = f"share-{number}"
    share_records(bed, name)
    bed.barnabas("share", "delete", name, "--yes")


def share_member(bed: Testbed, _: int) -> None:
    share_records(bed, "lasting-share")


def producer(bed: Testbed, number: int) -> None:
    send(Producer({**client_config(bed, f"producer-{number}"), "enable.idempotence": True}), SHARED)


def transactional_id(bed: Testbed, number: int) -> None:
    """Commits, aborts, or leaves the transaction to time out."""
    name = f"transactional-{number}"
    client = Producer({**client_config(bed, name), "transactional.id": name, "transaction.timeout.ms": 20_000})
    client.init_transactions(PATIENCE_SECONDS)
    client.begin_transaction()
    send(client, SHARED)
    if number % 3 < 2:
        (client.commit_transaction, client.abort_transaction)[number % 3](PATIENCE_SECONDS)


def schema(bed: Testbed, number: int) -> None:
    registry = registries(context_of(bed), PATIENCE_SECONDS)[number % NODES_PER_ROLE]
    path = f"/subjects/subject-{number}"
    for request in (("POST", f"{path}/versions", {"schema": avro(f"Record{number}", flag="boolean")}),
                    ("DELETE", path), ("DELETE", f"{path}?permanent=true")):
        if (response := registry.call(*request))[0] != 200:
            raise Failed(f"{request[0]} {request[1]}: {response}")
    if number == 0:  # the registry has created its topic, which keeps tombstones for a day
        bed.barnabas("config", "set", "--topic", "_schemas", "delete.retention.ms=10000")


def connections(bed: Testbed, number: int) -> None:
    """One is reset after a request. The other ends before its TLS handshake."""
    broker = bed.of("broker")[number % NODES_PER_ROLE]
    with bed.connect(broker) as connection:
        if not connection.ask(wire.metadata()):
            raise Failed(f"{broker.name} closed a connection")
        connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    socket.create_connection((broker.address, broker.port), PATIENCE_SECONDS).close()


def user(bed: Testbed, number: int) -> None:
    name = f"user-{number}"
    rule = (name, "--op", "read", "--topic", SHARED)
    bed.barnabas("user", "add", name, stdin="a password")
    bed.barnabas("acl", "add", *rule)
    bed.barnabas("acl", "remove", *rule)
    bed.barnabas("user", "delete", name, "--yes")


def acls(bed: Testbed, number: int) -> None:
    """Writes enough metadata that the Raft log's segments and RocksDB's write buffers turn over every few minutes."""
    admin = AdminClient(client_config(bed, "acls"))
    rules = [acl_of(f"acl-{number}-{index}".ljust(ACL_NAME_BYTES, "-")) for index in range(ACLS_AT_ONCE)]
    for change, kind in ((admin.create_acls, AclBinding), (admin.delete_acls, AclBindingFilter)):
        for result in change([kind(*rule) for rule in rules]).values():
            result.result(PATIENCE_SECONDS)


admin_api_of = functools.cache(AdminApi)


def admin_client(bed: Testbed, number: int) -> None:
    """Every node remembers the last change of 10,000 clients. These fill that table in the first third of an hour."""
    change = {"key": "flush.messages", "value": str(1_000_000 + number)}
    response = admin_api_of(bed).call(
        PATIENCE_SECONDS, client=os.urandom(16), sequence=1,
        alter_configs={"resources": [{"type": ConfigResource.Type.TOPIC.value, "name": SHARED, "changes": [change]}]})
    if [resource.error.code for resource in response.alter_configs.resources] != [0]:
        raise Failed(f"a config was not changed: {response}")


def certificates(bed: Testbed, _: int) -> None:
    bed.barnabas("tls", "init", bed.path / "tls", "--renew")


# Each step, and the seconds from one to the next.
STEPS: dict[str, tuple[Callable[[Testbed, int], None], float]] = {
    "topics": (topic, 2), "groups": (group, 1), "producers": (producer, 1), "transactional ids": (transactional_id, 1),
    "schemas": (schema, 1), "connections": (connections, 0.2), "users": (user, 3), "ACL batches": (acls, 2),
    "admin clients": (admin_client, 0.08), "certificates": (certificates, 20), "share groups": (share_group, 2),
    "share members": (share_member, 1)}
