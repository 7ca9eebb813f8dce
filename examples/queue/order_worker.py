"""Charges orders as a member of a share group, and prints each attempt. The broker keeps each key in order.

    order_worker.py BOOTSTRAP
"""

import json
import logging
import signal
import sys
import threading
import time
from typing import Any

from confluent_kafka import AcknowledgeType, Message, ShareConsumer

log = logging.getLogger("order_worker")


def charge(order: dict[str, Any]) -> bool:
    """Stands for a call to a payment service."""
    time.sleep(0.005)
    return bool(order["card"] == "valid")


def process(message: Message) -> AcknowledgeType:
    if error := message.error():
        log.warning("%s", error)
        return AcknowledgeType.RELEASE
    order = json.loads(message.value() or b"")
    charged = charge(order)
    print(json.dumps({"customer": (message.key() or b"").decode(), "order": order["order"], "charged": charged,
                      "ordered_ms": message.timestamp()[1], "time_ms": time.time() * 1000}), flush=True)
    # A released order is retried. Until it is done, no worker gets a later order of this customer.
    return AcknowledgeType.ACCEPT if charged else AcknowledgeType.RELEASE


def main(bootstrap: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    with ShareConsumer({"bootstrap.servers": bootstrap, "group.id": "order-workers",
                        "share.acknowledgement.mode": "explicit", "max.poll.records": 10}) as consumer:
        consumer.subscribe(["orders"])
        while not stopping.is_set():
            for message in consumer.poll(0.2):
                consumer.acknowledge(message, process(message))
            # Commit at once: these customers' next orders wait for it.
            for partition, failure in consumer.commit_sync().items():
                if failure:
                    log.warning("orders of partition %d may be delivered again: %s", partition.partition, failure)


if __name__ == "__main__":
    logging.basicConfig(format="%(message)s")
    main(*sys.argv[1:])
