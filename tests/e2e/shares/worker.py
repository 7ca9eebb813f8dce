"""Runs two of confluent-kafka's share consumers, as workercase.py describes: worker.py BOOTSTRAP TOPIC GROUP."""

import os
import sys
import threading
import time
import traceback

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer


def outcome(value, count):
    if value.startswith("bad"):
        return AcknowledgeType.REJECT
    fails = value.startswith("poison") or (value.startswith("flaky") and count < 3)
    return AcknowledgeType.RELEASE if fails else AcknowledgeType.ACCEPT


def work(bootstrap, topic, group):
    consumer = ShareConsumer({"bootstrap.servers": bootstrap, "group.id": group, "log_level": 0,
                              "share.acknowledgement.mode": "explicit", "max.poll.records": 7,
                              "fetch.wait.max.ms": 200, "reconnect.backoff.max.ms": 300})
    consumer.subscribe([topic])
    while True:
        records = [record for record in consumer.poll(0.2) if not record.error()]
        received = time.time_ns() // 1_000_000
        if not records:
            continue
        for record in records:
            consumer.acknowledge(record, outcome(record.value().decode(), record.delivery_count()))
        try:
            confirmed = {key.partition for key, failure in consumer.commit_sync(10).items() if failure is None}
        except KafkaException as error:
            if error.args[0].fatal():
                raise
            confirmed = set()
        for record in records:
            words = record.value().decode(), record.delivery_count(), received, record.partition() in confirmed
            os.write(sys.stdout.fileno(), " ".join(map(str, words)).lower().encode() + b"\n")


def fail(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


if __name__ == "__main__":
    threading.excepthook = fail
    for _ in range(2):
        threading.Thread(target=work, args=sys.argv[1:]).start()
