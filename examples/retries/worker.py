"""Delivers webhooks. A failed delivery goes to a retry topic, and finally to the dead letter topic.

    worker.py BOOTSTRAP URL
"""

import http.client
import logging
import random
import signal
import sys
import threading
import time
import urllib.error
import urllib.request

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

MAX_ATTEMPTS = 4
FIRST_BACKOFF_SECONDS = 0.5
MAX_BACKOFF_SECONDS = 60
# One topic for each backoff, so that a long wait is never in front of a short one.
RETRY_TOPICS = [f"webhooks.retry.{attempt}" for attempt in range(1, MAX_ATTEMPTS)]
log = logging.getLogger("worker")


def deliver(url: str, message: Message) -> None:
    # A crash can repeat a delivery. The key lets the receiver detect that.
    request = urllib.request.Request(url, message.value() or b"", {"Idempotency-Key": (message.key() or b"").decode()})
    urllib.request.urlopen(request, timeout=5).close()


def is_transient(failure: Exception) -> bool:
    if isinstance(failure, urllib.error.HTTPError):
        return failure.code >= 500 or failure.code in (408, 429)
    return isinstance(failure, OSError | http.client.HTTPException)


def backoff_seconds(attempts: int) -> float:
    """Doubles with each attempt. The jitter spreads out the retries of records that failed together."""
    return random.uniform(0.5, 1) * min(FIRST_BACKOFF_SECONDS * 2.0 ** (attempts - 1), MAX_BACKOFF_SECONDS)


def on_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)  # The worker exits without storing the offset, so the record is not lost.


def forward(producer: Producer, message: Message, failure: Exception) -> None:
    headers = dict(message.headers() or [])
    attempts = int(headers.get("attempts") or 0) + 1
    headers.setdefault("origin", f"{message.topic()}/{message.partition()}/{message.offset()}")
    headers.update({"attempts": str(attempts), "error": str(failure)})
    if is_transient(failure) and attempts < MAX_ATTEMPTS:
        topic = RETRY_TOPICS[attempts - 1]
        headers["not-before"] = str(time.time() + backoff_seconds(attempts))
    else:
        topic = "webhooks.dead"
        headers.pop("not-before", None)
    log.warning("%r: attempt %d failed (%s), moving it to %s", message.key(), attempts, failure, topic)
    producer.produce(topic, key=message.key(), value=message.value(), headers=headers, on_delivery=on_delivery)
    producer.flush()


def main(bootstrap: str, url: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    paused: dict[TopicPartition, float] = {}  # When to resume each partition.
    with Consumer({
        "bootstrap.servers": bootstrap,
        "group.id": "webhook-workers",
        "auto.offset.reset": "earliest",
        "enable.auto.offset.store": False,
        "fetch.wait.max.ms": 100,  # A resumed partition waits for the current fetch to end.
    }) as consumer:
        consumer.subscribe(["webhooks", *RETRY_TOPICS])
        while not stopping.is_set():
            for partition in [partition for partition, due in paused.items() if due <= time.time()]:
                consumer.resume([partition])
                del paused[partition]

            message = consumer.poll(0.05)
            if message is None:
                continue
            if error := message.error():
                if error.fatal():
                    raise KafkaException(error)
                log.warning("%s", error)
                continue

            due = float(dict(message.headers() or []).get("not-before") or 0)
            if due > time.time():
                # Sleeping would hold up all partitions. Pause this one, and read the record again later.
                partition = TopicPartition(message.topic() or "", message.partition() or 0, message.offset() or 0)
                consumer.pause([partition])
                consumer.seek(partition)
                paused[partition] = due
                continue

            try:
                deliver(url, message)
            except Exception as failure:
                forward(producer, message, failure)
            # Only now is the record either delivered or stored in the next topic.
            consumer.store_offsets(message)


if __name__ == "__main__":
    logging.basicConfig(format="%(message)s")
    main(*sys.argv[1:])
