"""Delivers webhooks as a member of a share group. The broker schedules the retries and writes the dead letters.

    worker.py BOOTSTRAP URL
"""

import http.client
import logging
import signal
import sys
import threading
import urllib.error
import urllib.request

from confluent_kafka import AcknowledgeType, Message, ShareConsumer

log = logging.getLogger("worker")


def deliver(url: str, message: Message) -> None:
    # A crash or an expired lock can repeat a delivery. The key lets the receiver detect that.
    request = urllib.request.Request(url, message.value() or b"", {"Idempotency-Key": (message.key() or b"").decode()})
    urllib.request.urlopen(request, timeout=5).close()


def is_transient(failure: Exception) -> bool:
    if isinstance(failure, urllib.error.HTTPError):
        return failure.code >= 500 or failure.code in (408, 429)
    return isinstance(failure, OSError | http.client.HTTPException)


def process(url: str, message: Message) -> AcknowledgeType:
    if error := message.error():
        log.warning("%s", error)
        return AcknowledgeType.RELEASE
    try:
        deliver(url, message)
    except Exception as failure:
        log.warning("%r: attempt %s failed (%s)", message.key(), message.delivery_count(), failure)
        return AcknowledgeType.RELEASE if is_transient(failure) else AcknowledgeType.REJECT
    return AcknowledgeType.ACCEPT


def main(bootstrap: str, url: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    with ShareConsumer({
        "bootstrap.servers": bootstrap,
        "group.id": "webhook-workers",
        # By default the next poll() accepts every record, including those that failed.
        "share.acknowledgement.mode": "explicit",
        # Ask for few records: their locks expire after 30 s, and one delivery can take 5 s.
        "max.poll.records": 5,
    }) as consumer:
        consumer.subscribe(["webhooks"])
        while not stopping.is_set():
            for message in consumer.poll(0.2):
                consumer.acknowledge(message, process(url, message))
            for partition, failure in consumer.commit_sync().items():
                if failure:
                    log.warning("records of partition %d may be delivered again: %s", partition.partition, failure)


if __name__ == "__main__":
    logging.basicConfig(format="%(message)s")
    main(*sys.argv[1:])
