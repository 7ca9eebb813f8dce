"""acks=0 without retries: a record may be lost until it is consumed, but is stored at most once."""

from history import Guarantee
from kafka_clients import follow, produce

from workloads import Workload

WORKLOAD = Workload("acks-0", Guarantee(durable=False, ordered=False),
                    [lambda context: produce(context, {"acks": 0, "retries": 0}), follow])
