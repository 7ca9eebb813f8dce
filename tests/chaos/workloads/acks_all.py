"""acks=all with retries but no idempotence: duplicates and reordering are allowed, loss is not."""

from history import Guarantee
from kafka_clients import follow, produce

from workloads import Workload

WORKLOAD = Workload("acks-all", Guarantee(unique=False, ordered=False),
                    [lambda context: produce(context, {"acks": "all"}), follow])
