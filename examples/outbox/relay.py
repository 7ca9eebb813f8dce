"""Publishes the outbox's events, each at least once. It is safe to kill at any time.

    relay.py DATABASE BOOTSTRAP
"""

import logging
import sys
import time

import psycopg
from confluent_kafka import KafkaError, KafkaException, Message, Producer

BATCH_SIZE = 100
RELAY_LOCK = 1
log = logging.getLogger("relay")


def on_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)  # The relay exits, and the rows stay in the outbox.


def main(url: str, bootstrap: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    with psycopg.connect(url, autocommit=True) as database:
        # Two active relays would reorder events. A second one waits here until the first one's session ends.
        database.execute("SELECT pg_advisory_lock(%s)", [RELAY_LOCK])
        while True:
            rows = database.execute("SELECT position, event_id::text, topic, key, payload::text FROM outbox "
                                    "ORDER BY position LIMIT %s", [BATCH_SIZE]).fetchall()
            if not rows:
                time.sleep(0.1)
                continue
            log.info("read the outbox")

            for _, event_id, topic, key, payload in rows:
                producer.produce(topic, key=key, value=payload, headers={"event-id": event_id},
                                 on_delivery=on_delivery)
            log.info("queued the events")
            producer.flush()
            log.info("received the acknowledgements")

            # Delete exactly these rows. A slow transaction may still commit a row with a lower position.
            database.execute("DELETE FROM outbox WHERE position = ANY(%s)", [[row[0] for row in rows]])
            log.info("deleted the rows")


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    main(*sys.argv[1:])
