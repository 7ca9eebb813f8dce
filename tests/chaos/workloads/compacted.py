"""A compacted topic with tombstones: the last record of every key survives, at its offset."""

from history import Guarantee
from kafka_clients import follow, produce

from workloads import Workload

WORKLOAD = Workload(
    "compacted", Guarantee(compacted=True),
    [lambda context: produce(context, {"enable.idempotence": True}), follow],
    topic_configs={"cleanup.policy": "compact", "segment.ms": "3000", "min.cleanable.dirty.ratio": "0.1"})
