"""One producer and one consumer that last for the whole run."""

import math
import queue
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, KafkaError, Message, Producer, TopicPartition
from testbed import Testbed

from endurance.churn import PATIENCE_SECONDS, STEADY, Failed, client_config, consumer_of, receive


class Steady:
    def __init__(self, bed: Testbed, rate: int, stopping: threading.Event) -> None:
        self.bed, self.rate, self.stopping = bed, rate, stopping
        self.latencies: queue.SimpleQueue[float] = queue.SimpleQueue()
        self.acknowledged = self.read = 0
        self.produced_all = threading.Event()

    def produce(self) -> None:
        def delivered(error: KafkaError | None, message: Message) -> None:
            if error:
                raise Failed(f"a record was not acknowledged: {error}")
            self.acknowledged += 1
            self.latencies.put(message.latency() or 0)

        producer = Producer({**client_config(self.bed, STEADY), "enable.idempotence": True, "linger.ms": 0})
        sent = 0
        try:
            while not self.stopping.is_set():
                due = time.monotonic() + 1 / self.rate
                producer.produce(STEADY, b"%100d" % sent, partition=0, on_delivery=delivered)
                sent += 1
                if producer.flush(PATIENCE_SECONDS):
                    raise Failed(f"a record was not acknowledged within {PATIENCE_SECONDS} s")
                self.stopping.wait(due - time.monotonic())
        finally:
            self.produced_all.set()

    def consume(self) -> None:
        with consumer_of(self.bed, STEADY) as consumer:
            consumer.assign([TopicPartition(STEADY, 0, OFFSET_BEGINNING)])
            while not self.produced_all.is_set() or self.read < self.acknowledged:
                if self.read >= self.acknowledged:
                    self.produced_all.wait(0.5)
                elif (number := int(receive(consumer).value() or b"-1")) != self.read:
                    raise Failed(f"the consumer got record {number} in place of {self.read}")
                else:
                    self.read += 1

    def take_p99_ms(self) -> float | None:
        """Of the records since the last call."""
        taken = sorted(self.latencies.get() for _ in range(self.latencies.qsize()))
        return 1000 * taken[math.ceil(0.99 * len(taken)) - 1] if taken else None
