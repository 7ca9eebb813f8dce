"""Prints the ERROR lines of one site's log. To fail over, restart it with the central cluster's address.

    alerts.py BOOTSTRAP SITE
"""

import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException


def main(bootstrap: str, site: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    with Consumer({
        "bootstrap.servers": bootstrap,
        "group.id": "alerts",
        # If MirrorMaker has not translated an offset yet, repeat lines instead of skipping them.
        "auto.offset.reset": "earliest",
        "enable.auto.offset.store": False,
        "auto.commit.interval.ms": 1000,
    }) as consumer:
        # Matches `logs` on the site's own cluster, and its copy on the central one.
        consumer.subscribe([rf"^({site}\.)?logs$"])
        while not stopping.is_set():
            message = consumer.poll(0.2)
            if message is None:
                continue
            if error := message.error():
                if error.fatal():
                    raise KafkaException(error)
                print(error, file=sys.stderr)
                continue
            line = (message.value() or b"").decode(errors="replace")
            if line.startswith("ERROR"):
                print(line, flush=True)
            consumer.store_offsets(message)


if __name__ == "__main__":
    main(*sys.argv[1:])
