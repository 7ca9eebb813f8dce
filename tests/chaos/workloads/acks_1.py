"""acks=1 without retries: a record may be lost until it is consumed, but is stored at most once."""

from history import Guarantee
from kafka_clients import follow, produce

from workloads import Workload

# When a broker leaves the metadata, librdkafka resends the requests that it had sent there, even without retries.
WORKLOAD = Workload("acks-1", Guarantee(durable=False, resends=True, ordered=False),
                    [lambda context: produce(context, {"acks": 1, "retries": 0}), follow])
