"""Throughput, latency and write gaps over time, from the acknowledgements in a history."""

import collections
import dataclasses
import math

from history import ACK, History, operations

MAX_POINTS = 400
MIN_STEP_NS = 500_000_000
BINS_PER_DOUBLING = 8
MIN_GAP_NS = 50_000_000
GRACE_NS = 200_000_000  # a gap that starts this soon after healing still belongs to the fault


@dataclasses.dataclass(frozen=True)
class Point:
    seconds: float
    per_second: float
    p50_ms: float | None
    p99_ms: float | None


def quantile_ms(bins: collections.Counter[int], share: float) -> float | None:
    remaining = bins.total() * share
    for number in sorted(bins):
        remaining -= bins[number]
        if remaining <= 0:
            return float(2 ** ((number + 0.5) / BINS_PER_DOUBLING) / 1000)
    return None


class Timeline:
    """Covers only acks=all outside transactions: other acknowledgements wait for less, or for more."""

    def __init__(self, history: History) -> None:
        end = max((event["time"] for event in history.events("healed") or history.all_events), default=0)
        step = max(MIN_STEP_NS, (end - history.start) // MAX_POINTS)
        latencies: dict[int, collections.Counter[int]] = collections.defaultdict(collections.Counter)
        self.gaps: list[tuple[int, int]] = []
        for topic in (topic for topic, guarantee in history.topics.items()
                      if guarantee.durable and not guarantee.transactional):
            for path in history.clients(topic).values():
                previous: dict[int, int] = {}
                for kind, partition, latency, at, _, _ in operations(path):
                    if kind != ACK:
                        continue
                    latencies[(at - history.start) // step][int(math.log2(max(latency, 1)) * BINS_PER_DOUBLING)] += 1
                    if at - previous.get(partition, at) >= MIN_GAP_NS:
                        self.gaps.append((previous[partition], at))
                    previous[partition] = at
        self.seconds = max(history.seconds(end), 1.0)
        self.points = [Point((number + 0.5) * step / 1e9, latencies[number].total() * 1e9 / step,
                             quantile_ms(latencies[number], 0.5), quantile_ms(latencies[number], 0.99))
                       for number in range((end - history.start) // step)]

    def write_gap(self, began: int, healed: int) -> float:
        """The longest time, in seconds, that a partition acknowledged nothing during a fault."""
        return max((end - start for start, end in self.gaps if end > began and start < healed + GRACE_NS),
                   default=0) / 1e9
