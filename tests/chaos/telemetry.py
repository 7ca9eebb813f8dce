"""A client metrics subscription (KIP-714), so that all clients push their metrics during the faults."""

import observed
from testbed import RECOVERY_SECONDS, Stuck, Testbed

INTERVAL_MS = 1000


def subscribe(bed: Testbed) -> None:
    """Must precede the clients, which learn of the telemetry APIs only when they connect."""
    bed.kafka_tool("kafka-client-metrics", "--alter", "--name", "chaos", "--metrics", "*", "--interval", INTERVAL_MS)


def count_pushes(bed: Testbed) -> float:
    return sum(sum(observed.samples(bed, node, "barnabas_client_telemetry_pushes_total", result="accepted"))
               for node in bed.of("broker") if bed.serves(node))


def wait_for_push(bed: Testbed) -> None:
    before = count_pushes(bed)
    if not bed.poll_until(lambda: count_pushes(bed) > before, RECOVERY_SECONDS, every=0.2):
        raise Stuck(f"no broker accepted a push of client metrics for {RECOVERY_SECONDS} s", "see the clients' logs")
