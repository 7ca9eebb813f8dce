"""Posts each line of stdin, such as `alice: hello`, to the board.

    post.py BOOTSTRAP
"""

import sys

from confluent_kafka import KafkaError, KafkaException, Message, Producer


def on_delivery(error: KafkaError | None, _: Message) -> None:
    # The client has already retried for delivery.timeout.ms. The exception comes out of poll() or flush().
    if error:
        raise KafkaException(error)


def main(bootstrap: str) -> None:
    # Idempotence implies acks=all. A retry neither duplicates nor reorders posts.
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    for line in sys.stdin:
        author, _, text = line.rstrip("\n").partition(": ")
        while len(producer) > 10_000:  # Wait for the cluster instead of overflowing the client's queue.
            producer.poll(0.1)
        # Posts with the same key go to the same partition, so each author's posts stay in order.
        producer.produce("board", key=author, value=text, on_delivery=on_delivery)
        producer.poll(0)
    producer.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
