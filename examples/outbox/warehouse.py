"""Ships each order once, however often its event arrives. It is safe to kill at any time.

    warehouse.py DATABASE BOOTSTRAP INSTANCE_NAME
"""

import json
import logging
import sys

import psycopg
from confluent_kafka import Consumer, KafkaException, Message

log = logging.getLogger("warehouse")


def ship(database: psycopg.Connection, message: Message) -> None:
    event_id, payload = dict(message.headers() or []).get("event-id"), message.value()
    if not isinstance(event_id, bytes) or payload is None:
        raise ValueError(f"partition {message.partition()}, offset {message.offset()}: not an outbox event")

    # The event's id and its effect are committed together, or not at all.
    with database.transaction():
        inserted = database.execute("INSERT INTO processed_events (event_id) VALUES (%s) ON CONFLICT DO NOTHING",
                                    [event_id.decode()])
        if inserted.rowcount == 0:
            log.info("skipped a duplicate")
            return
        log.info("inserted the event id")
        database.execute("INSERT INTO shipments VALUES (%(id)s, %(item)s, %(quantity)s)", json.loads(payload))
        log.info("inserted the shipment")
    log.info("committed the shipment")


def main(url: str, bootstrap: str, instance: str) -> None:
    with psycopg.connect(url, autocommit=True) as database, Consumer({
        "bootstrap.servers": bootstrap,
        "group.id": "warehouse",
        # A static member gets its partitions back after a restart, without waiting for a session timeout.
        "group.instance.id": instance,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }) as consumer:
        consumer.subscribe(["orders"])
        while True:
            message = consumer.poll(1)
            if message is None:
                continue
            if error := message.error():
                if error.fatal():
                    raise KafkaException(error)
                log.warning("%s", error)
                continue
            log.info("received an event")
            ship(database, message)
            # The offset comes last. Committing it first would lose the order in a crash.
            try:
                consumer.commit(message=message, asynchronous=False)
                log.info("committed the offset")
            except KafkaException as failure:
                log.warning("the event may be delivered again: %s", failure)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    main(*sys.argv[1:])
