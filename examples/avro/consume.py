"""Prints each record of `signups` in the shape of the given schema, whichever version wrote it.

    consume.py BOOTSTRAP REGISTRY_URLS SCHEMA_FILE GROUP
"""

import json
import signal
import sys
import threading
from pathlib import Path

from confluent_kafka import Consumer, KafkaException
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext


def main(bootstrap: str, registry_urls: str, schema_file: str, group: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    deserialize = AvroDeserializer(SchemaRegistryClient({"url": registry_urls}), Path(schema_file).read_text())
    with Consumer({"bootstrap.servers": bootstrap, "group.id": group, "auto.offset.reset": "earliest",
                   "enable.auto.offset.store": False}) as consumer:
        consumer.subscribe(["signups"])
        while not stopping.is_set():
            message = consumer.poll(0.2)
            if message is None:
                continue
            if error := message.error():
                if error.fatal():
                    raise KafkaException(error)
                print(error, file=sys.stderr)
                continue

            signup = deserialize(message.value(), SerializationContext("signups", MessageField.VALUE))
            print(json.dumps(signup), flush=True)
            consumer.store_offsets(message)


if __name__ == "__main__":
    main(*sys.argv[1:])
