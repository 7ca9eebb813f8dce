"""Sums the counters of all sites, from lines such as `requests 17`. Prints the totals after each line.

    totals.py CENTRAL_BOOTSTRAP
"""

import json
import sys
import uuid
from collections import Counter

from confluent_kafka import Consumer, KafkaException


def main(bootstrap: str) -> None:
    totals: Counter[str] = Counter()
    with Consumer({
        "bootstrap.servers": bootstrap,
        # The totals are in memory, so each process reads all partitions from the start and commits nothing.
        "group.id": f"totals-{uuid.uuid4()}",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }) as consumer:
        consumer.subscribe([r"^.+\.metrics$"])  # Also finds sites that are added later.
        while True:
            message = consumer.poll(1)
            if message is None:
                continue
            if error := message.error():
                if error.fatal():
                    raise KafkaException(error)
                print(error, file=sys.stderr)
                continue
            try:
                name, amount = (message.value() or b"").decode().split()
                totals[name] += int(amount)
            except ValueError:
                print(f"skipped a malformed line at offset {message.offset()} of {message.topic()}", file=sys.stderr)
                continue
            print(json.dumps(totals), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
