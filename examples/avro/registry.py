"""Keeps Avro schemas in the compacted topic `schemas`, which has one partition. As a command, it registers one.

    registry.py BOOTSTRAP TOPIC SCHEMA_FILE
"""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from fastavro.schema import fingerprint, to_parsing_canonical_form

TIMEOUT_SECONDS = 30
Schema = dict[str, Any]


def prefix_of(schema: Schema) -> bytes:
    """The 10 bytes in front of each record in Avro's single-object encoding: a marker and a fingerprint."""
    return b"\xc3\x01" + bytes.fromhex(fingerprint(to_parsing_canonical_form(schema), "CRC-64-AVRO"))


def load(bootstrap: str, topic: str) -> dict[bytes, Schema]:
    """The schemas that are registered for a topic, by their prefix."""
    schemas: dict[bytes, Schema] = {}
    with Consumer({"bootstrap.servers": bootstrap, "group.id": "schema-readers", "enable.auto.commit": False,
                   "enable.partition.eof": True, "isolation.level": "read_committed"}) as consumer:
        consumer.assign([TopicPartition("schemas", 0, OFFSET_BEGINNING)])
        while (message := consumer.poll(TIMEOUT_SECONDS)) is not None:
            if error := message.error():
                if error.code() == KafkaError._PARTITION_EOF:
                    return schemas
                raise KafkaException(error)
            if (message.key() or b"").startswith(f"{topic}/".encode()) and (value := message.value()):
                schema = json.loads(value)
                schemas[prefix_of(schema)] = schema
    raise TimeoutError("cannot read the topic `schemas`")


def conflicts(old: Schema, new: Schema) -> Iterator[str]:
    """Why a reader with one of the schemas could not read the other's records. Stricter than Avro's own rules."""
    if (old.get("namespace"), old["name"]) != (new.get("namespace"), new["name"]):
        yield "the record's name changes"
    before, after = ({field["name"]: field for field in schema["fields"]} for schema in (old, new))
    for name, field in (before | after).items():
        if name in before and name in after:
            if before[name]["type"] != field["type"]:
                yield f"`{name}` changes from {before[name]['type']} to {field['type']}"
        elif "default" not in field:
            yield f"`{name}` is {'added' if name in after else 'removed'} without a default"


def register(bootstrap: str, topic: str, schema: Schema) -> None:
    prefix = prefix_of(schema)
    # The transactional id works as a lock. If another registration starts after ours, our commit fails.
    # So two schemas that conflict with each other cannot both pass the check.
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "schema-registry"})
    producer.init_transactions(TIMEOUT_SECONDS)
    # Check against every version: the topic still has their records, and their readers may still run.
    if problems := {problem for old in load(bootstrap, topic).values() for problem in conflicts(old, schema)}:
        sys.exit(f"incompatible schema: {'; '.join(sorted(problems))}")
    producer.begin_transaction()
    # Each version has its own key, so compaction removes only repeated registrations.
    producer.produce("schemas", key=f"{topic}/{prefix[2:].hex()}", value=json.dumps(schema), partition=0)
    producer.commit_transaction(TIMEOUT_SECONDS)
    while prefix not in load(bootstrap, topic):  # Readers see a transaction shortly after its commit returns.
        pass


if __name__ == "__main__":
    register(sys.argv[1], sys.argv[2], json.loads(Path(sys.argv[3]).read_text()))
