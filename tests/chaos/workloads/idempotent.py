"""Idempotent producers: every acknowledged record is stored once, in the order sent."""

from history import Guarantee
from kafka_clients import follow, produce

from workloads import Workload

WORKLOAD = Workload("idempotent", Guarantee(), [
    lambda context: produce(context, {"enable.idempotence": True}, number=1),
    lambda context: produce(context, {"enable.idempotence": True, "compression.type": "lz4"}, number=2),
    follow,
])
