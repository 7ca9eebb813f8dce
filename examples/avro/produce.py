"""Writes each JSON line of stdin to `signups` as Avro.

    produce.py BOOTSTRAP SCHEMA_FILE
"""

import io
import json
import sys
from pathlib import Path

import fastavro
import registry
from confluent_kafka import KafkaError, KafkaException, Message, Producer


def on_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def main(bootstrap: str, schema_file: str) -> None:
    schema = json.loads(Path(schema_file).read_text())
    prefix, parsed = registry.prefix_of(schema), fastavro.parse_schema(schema)
    if prefix not in registry.load(bootstrap, "signups"):
        sys.exit("the schema is not registered for `signups`")

    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    try:
        for line in sys.stdin:
            signup, body = json.loads(line), io.BytesIO()
            fastavro.schemaless_writer(body, parsed, signup, strict_allow_default=True)
            while len(producer) > 10_000:  # Wait for the cluster instead of overflowing the client's queue.
                producer.poll(0.1)
            producer.produce("signups", key=str(signup["id"]), value=prefix + body.getvalue(), on_delivery=on_delivery)
            producer.poll(0)
    finally:
        producer.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
