"""Prints the board's posts. Readers in the same group share the partitions.

    read.py BOOTSTRAP GROUP
"""

import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException, TopicPartition


def on_assign(_: Consumer, partitions: list[TopicPartition]) -> None:
    print("assigned partitions", *(one.partition for one in partitions), file=sys.stderr)


def main(bootstrap: str, group: str) -> None:
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())

    # Closing the consumer commits the stored offsets and leaves the group.
    with Consumer({
        "bootstrap.servers": bootstrap,
        "group.id": group,
        "auto.offset.reset": "earliest",
        # By default the client may commit a post that poll() returned and that we have not printed.
        "enable.auto.offset.store": False,
    }) as consumer:
        consumer.subscribe(["board"], on_assign=on_assign)
        while not stopping.is_set():
            message = consumer.poll(0.2)
            if message is None:
                continue
            if error := message.error():
                if error.fatal():
                    raise KafkaException(error)
                print(error, file=sys.stderr)  # The client recovers from other errors.
                continue
            author, text = ((part or b"").decode(errors="replace") for part in (message.key(), message.value()))
            print(f"{author}: {text}", flush=True)
            consumer.store_offsets(message)


if __name__ == "__main__":
    main(*sys.argv[1:])
