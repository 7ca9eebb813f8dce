"""Registers schemas through random brokers, and produces valid and invalid records to a topic that validates them."""

import contextlib
import functools
import itertools
import random
import ssl

import history
from confluent_kafka import OFFSET_BEGINNING, KafkaError, KafkaException, Message, Producer, TopicPartition
from kafka_clients import FLUSH_SECONDS, Context
from registry import UNREACHABLE, Registry, avro, basic, framed

from workloads import Workload

TOPIC = "schemas"
CONFIGS = {"confluent.value.schema.validation": "true", "schema.validation.level": "strict",
           "confluent.value.subject.name.strategy": "RecordNameStrategy"}
PAUSE_SECONDS, REQUEST_SECONDS, FINAL_SECONDS = 0.25, 5, 30
SCHEMAS_PER_CLIENT, VERSIONS_PER_SUBJECT = 50_000, 20  # within the registry's limits
SHARED_EVERY = 4  # both clients register these schemas
UNUSED_ID = (1 << 31) - 1


def registries(context: Context, seconds: float) -> list[Registry]:
    """Includes those of spare brokers, which may not run."""
    config = context.config()
    login = (ssl.create_default_context(cafile=config["ssl.ca.location"]),
             basic(config["sasl.username"], config["sasl.password"])) if "sasl.username" in config else ()
    urls = (context.history.parent / "registry.urls").read_text(encoding="ascii").split(",")
    return [Registry(url, *login, seconds=seconds) for url in urls]


def look_up(context: Context, registry: Registry, schema_id: int) -> bool:
    """Records the response, unless it is an error other than "not found"."""
    with contextlib.suppress(*UNREACHABLE):
        status, document = registry.call("GET", f"/schemas/ids/{schema_id}")
        if status in (200, 404):
            history.add_event(context.history, TOPIC, "schema read", id=schema_id, text=document.get("schema"),
                              url=registry.url)
            return True
    return False


def register_and_produce(context: Context, client: int) -> None:
    event = functools.partial(history.add_event, context.history, TOPIC)
    brokers = registries(context, REQUEST_SECONDS)
    # A batch is refused as a whole, so valid and invalid records have a producer each.
    producers = {valid: Producer({**context.config(), "message.timeout.ms": 0, "log_level": 2})
                 for valid in (True, False)}

    def send(key: str, value: bytes, valid: bool) -> None:
        def delivered(error: KafkaError | None, _: Message) -> None:
            if not error or error.code() == KafkaError.INVALID_RECORD:
                event("record refused" if error else "record accepted", key=key, valid=valid)

        producers[valid].produce(TOPIC, value, key, on_delivery=delivered)
        producers[valid].poll(0)

    for step in itertools.count():
        if context.stopping.wait(PAUSE_SECONDS):
            break
        number = step % SCHEMAS_PER_CLIENT
        subject = f"Record{number // VERSIONS_PER_SUBJECT}"
        text = avro(subject, f"{number} of {client if number % SHARED_EVERY else 'both'}", flag="boolean")
        try:
            status, document = random.choice(brokers).call("POST", f"/subjects/{subject}/versions", {"schema": text})
        except UNREACHABLE:
            continue
        if status >= 500:
            continue
        if status != 200:
            raise KafkaException(f"the registry refused {text}: {document}")
        event("schema acked", id=document["id"], text=text)
        send(f"valid-{client}-{step}", framed(document["id"], b"\1"), True)
        invalid = (framed(document["id"], b"\2"), framed(UNUSED_ID, b"\1"), b"no id")
        send(f"invalid-{client}-{step}", random.choice(invalid), False)
        look_up(context, random.choice(brokers), document["id"])
    for producer in producers.values():
        producer.flush(FLUSH_SECONDS / 2)


def read_end_state(context: Context) -> None:
    brokers = registries(context, FINAL_SECONDS)
    for schema_id in {event["id"] for event in history.History(context.history).events("schema acked")}:
        if sum(look_up(context, registry, schema_id) for registry in brokers) < 3:
            raise KafkaException(f"a broker did not respond to a lookup of schema {schema_id}")
    keys = []
    with context.consumer(**{"enable.partition.eof": True, "log_level": 0}) as consumer:
        consumer.assign([TopicPartition(TOPIC, 0, OFFSET_BEGINNING)])
        while (message := consumer.poll(FINAL_SECONDS)) is not None:
            if not (error := message.error()):
                keys.append((message.key() or b"").decode())
            elif error.code() == KafkaError._PARTITION_EOF:
                history.add_event(context.history, TOPIC, "final validated", keys=keys)
                return
    raise KafkaException(f"the topic {TOPIC} could not be read to its end")


WORKLOAD = Workload(
    TOPIC, None, [functools.partial(register_and_produce, client=client) for client in (1, 2)], registry=True,
    setup=[["topic", "create", TOPIC, "-p1", "-r3", *(f"-c{key}={value}" for key, value in CONFIGS.items())]],
    finish=read_end_state)
