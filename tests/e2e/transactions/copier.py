"""Copies a topic exactly once with librdkafka, until it is killed.

    copier.py BOOTSTRAP INPUT OUTPUT TRANSACTIONAL_ID

The group is named after OUTPUT. A record goes to the partition that its key, a number, selects. Every fifth
transaction is aborted on purpose and its records are read again. The program prints `written` when a transaction's
records are in the log, and then `committed` or `aborted`. Copier.java and tests/clients/franz_copier.go do the same.
"""

import itertools
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

PARTITIONS, RECORDS_PER_TRANSACTION, ABORT_EVERY = 3, 20, 5


def retried(call, *arguments):
    while True:
        try:
            return call(*arguments)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def main():
    bootstrap, source, target, transactional_id = sys.argv[1:]
    common = {"bootstrap.servers": bootstrap, "log_level": 3, "reconnect.backoff.max.ms": 300,
              "retry.backoff.ms": 20, "retry.backoff.max.ms": 200}
    # The idle limit ends a hang of send_offsets_to_transaction; see docs/guide/clients.md.
    producer = Producer({**common, "transactional.id": transactional_id, "connections.max.idle.ms": 3000})
    retried(producer.init_transactions)
    consumer = Consumer({**common, "group.id": target, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                         "session.timeout.ms": 4000, "heartbeat.interval.ms": 300, "fetch.wait.max.ms": 100})
    batch = []
    consumer.subscribe([source], on_revoke=lambda *_: batch.clear())
    for number in itertools.count(1):
        while len(batch) < RECORDS_PER_TRANSACTION:
            message = consumer.poll(0.05)
            if message is None and batch:
                break
            if message is not None and not message.error():
                batch.append(message)
        ends = {message.partition(): message.offset() + 1 for message in batch}
        offsets = [TopicPartition(source, *end) for end in ends.items()]
        committed = False
        producer.begin_transaction()
        try:
            for message in batch:
                producer.produce(target, message.value(), message.key(), int(message.key()) % PARTITIONS)
            retried(producer.send_offsets_to_transaction, offsets, consumer.consumer_group_metadata())
            producer.flush()
            print("written", flush=True)
            if number % ABORT_EVERY:
                retried(producer.commit_transaction)
                committed = True
        except KafkaException as error:
            if not error.args[0].txn_requires_abort() and error.args[0].code() != KafkaError._STATE:
                raise
        if not committed:
            retried(producer.abort_transaction)
            for partition in ends:
                first = min(message.offset() for message in batch if message.partition() == partition)
                consumer.seek(TopicPartition(source, partition, first))
        print("committed" if committed else "aborted", flush=True)
        batch.clear()


if __name__ == "__main__":
    main()
