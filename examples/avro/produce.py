"""Writes each JSON line of stdin to `signups` as Avro.

    produce.py BOOTSTRAP REGISTRY_URLS SCHEMA_FILE
"""

import json
import sys
from pathlib import Path

from confluent_kafka import KafkaError, KafkaException, Message, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext


def on_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def main(bootstrap: str, registry_urls: str, schema_file: str) -> None:
    # The serializer only looks its schema up. Registering is a step of the release, which can then fail early.
    serialize = AvroSerializer(SchemaRegistryClient({"url": registry_urls}), Path(schema_file).read_text(),
                               conf={"auto.register.schemas": False})
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    try:
        for line in sys.stdin:
            signup = json.loads(line)
            value = serialize(signup, SerializationContext("signups", MessageField.VALUE))
            while len(producer) > 10_000:  # Wait for the cluster instead of overflowing the client's queue.
                producer.poll(0.1)
            producer.produce("signups", key=str(signup["id"]), value=value, on_delivery=on_delivery)
            producer.poll(0)
    finally:
        producer.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
