"""Gives each dead letter a new set of attempts. A group's offsets record which ones were already replayed.

    replay.py BOOTSTRAP
"""

import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

DEAD = "webhooks.dead"
TIMEOUT_SECONDS = 30


def on_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def replay(consumer: Consumer, producer: Producer, partition: TopicPartition, end: int) -> None:
    consumer.assign([partition])  # Starts at the committed offset.
    while (message := consumer.poll(TIMEOUT_SECONDS)) is not None:
        error = message.error()
        if error and error.code() != KafkaError._PARTITION_EOF:
            raise KafkaException(error)
        if error or (message.offset() or 0) >= end:
            return
        # Not to `webhooks`: other groups that read that topic would get the record twice.
        producer.produce("webhooks.retry.1", key=message.key(), value=message.value(), on_delivery=on_delivery,
                         headers={**dict(message.headers() or []), "attempts": "0"})
        producer.flush()
        consumer.commit(message=message, asynchronous=False)
        print("replayed", (message.key() or b"").decode(errors="replace"))
    raise TimeoutError(f"cannot read {partition}")


def main(bootstrap: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    with Consumer({"bootstrap.servers": bootstrap, "group.id": "webhook-replay", "auto.offset.reset": "earliest",
                   "enable.auto.commit": False, "enable.partition.eof": True}) as consumer:
        topic = consumer.list_topics(DEAD, TIMEOUT_SECONDS).topics[DEAD]
        if topic.error:
            raise KafkaException(topic.error)
        # Stop at the current end. A record that fails again would otherwise be replayed in a loop.
        partitions = [TopicPartition(DEAD, number) for number in topic.partitions]
        ends = [consumer.get_watermark_offsets(partition, TIMEOUT_SECONDS)[1] for partition in partitions]
        for partition, end in zip(partitions, ends, strict=True):
            replay(consumer, producer, partition, end)


if __name__ == "__main__":
    main(*sys.argv[1:])
