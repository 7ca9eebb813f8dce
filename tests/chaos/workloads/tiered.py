"""As `idempotent`, on a tiered topic. Its consumer pauses, so that it reads most records from the object store."""

import time

from confluent_kafka import OFFSET_BEGINNING, TopicPartition
from history import Guarantee
from kafka_clients import Context, position, produce, record_read

from workloads import Workload

# At the default rate a segment closes every second, and is deleted as soon as it is uploaded.
CONFIGS = {"remote.storage.enable": "true", "segment.bytes": "16384", "local.retention.bytes": "1"}
# A batch above segment.bytes is rejected. librdkafka then resets its sequence numbers, and may write duplicates.
PRODUCER = {"enable.idempotence": True, "batch.size": 8192}
READ_SECONDS, PAUSE_SECONDS = 2, 2


def follow_late(context: Context) -> None:
    consumer = context.consumer()
    offsets = dict.fromkeys(range(context.guarantee.partitions), OFFSET_BEGINNING)
    with context.writer("consumer") as writer:
        while not context.stopping.is_set():
            consumer.assign([TopicPartition(context.topic, *place) for place in offsets.items()])
            until = time.monotonic() + READ_SECONDS
            while time.monotonic() < until and not context.stopping.is_set():
                for message in consumer.consume(1000, 0.1):
                    if record_read(context, writer, message):
                        partition, offset = position(message)
                        offsets[partition] = offset + 1
                writer.flush()
            consumer.unassign()  # otherwise it would go on fetching
            context.stopping.wait(PAUSE_SECONDS)
    consumer.close()


WORKLOAD = Workload("tiered", Guarantee(tiered=True), [lambda context: produce(context, PRODUCER), follow_late],
                    topic_configs=CONFIGS)
