"""A client quota throttles every producer and consumer, so that other faults meet muted connections."""

import random

from testbed import Testbed

from faults import Effect, Fault, Steps
from faults.moves import insist

BYTES_PER_SECOND = [2000, 10000]
EFFECT_SECONDS = 15


def count_throttled_brokers(bed: Testbed, log_starts: dict[str, int]) -> int:
    return sum(b"throttling" in bed.log_since(node, log_starts[node.name]) for node in bed.of("broker")
               if node.name in log_starts)


def throttle(bed: Testbed, rng: random.Random) -> Steps:
    rate = rng.choice(BYTES_PER_SECOND)
    log_starts = {node.name: len(bed.log_since(node, 0)) for node in bed.of("broker")}
    insist(bed, "quota", "set", "--default-client", f"producer_byte_rate={rate}", f"consumer_byte_rate={rate}")
    yield f"limited each client id to {rate} bytes per second"
    bed.start_nodes(bed.nodes)
    bed.poll_until(lambda: count_throttled_brokers(bed, log_starts), EFFECT_SECONDS, every=0.5)
    insist(bed, "quota", "delete", "--default-client")
    throttled = count_throttled_brokers(bed, log_starts)
    yield Effect(throttled > 0, f"{throttled} brokers throttled a client")


# Like the faults that remove a copy, it must start first in its round, while the quorum can store the quota.
FAULTS = [Fault("throttle", throttle, removes_copy=True)]
