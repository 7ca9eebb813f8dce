"""Prints each record of `signups` in the shape of the given schema, whichever version wrote it.

    consume.py BOOTSTRAP SCHEMA_FILE GROUP
"""

import io
import json
import signal
import sys
import threading
from pathlib import Path

import fastavro
import registry
from confluent_kafka import Consumer, KafkaException


def main(bootstrap: str, schema_file: str, group: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    reader_schema = fastavro.parse_schema(json.loads(Path(schema_file).read_text()))
    writer_schemas = {}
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

            body = io.BytesIO(message.value() or b"")
            prefix = body.read(10)
            if prefix not in writer_schemas:  # The schema may be newer than this process.
                for known, schema in registry.load(bootstrap, "signups").items():
                    writer_schemas[known] = fastavro.parse_schema(schema)
            if prefix not in writer_schemas:
                sys.exit(f"partition {message.partition()}, offset {message.offset()}: unknown schema {prefix.hex()}")
            print(json.dumps(fastavro.schemaless_reader(body, writer_schemas[prefix], reader_schema)), flush=True)
            consumer.store_offsets(message)


if __name__ == "__main__":
    main(*sys.argv[1:])
