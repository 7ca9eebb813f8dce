"""Holds a gray fault until the cluster has been judged, and measures the outage.

The verdict depends only on progress and demotions within generous limits. The times are only reported.
"""

import dataclasses
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import history
import outage
from clients import Clients
from faults import Fault, Gray
from testbed import RECOVERY_SECONDS, Testbed
from workloads import Workload

HEALTHY_SECONDS = 4  # before the fault, for the healthy p99
ONSET_SECONDS = 6  # earlier progress does not count: a fault may stop writes only after a session has timed out
MEASURE_SECONDS = 12  # the longest wait for p99 to recover, once the verdict is certain
POLL_SECONDS = 1


def has_committed(path: Path) -> bool:
    return any(kind == history.ACK for kind, *_ in history.operations(path))


def follow_producers(directory: Path, workloads: list[Workload]) -> dict[str, outage.Writes]:
    """The acks=all writes of each kind of client."""
    paths: dict[str, list[Path]] = {}
    for workload in workloads:
        guarantee = workload.guarantee
        if guarantee and guarantee.durable and not guarantee.copied:
            kind = "transactions" if guarantee.transactional else "Java" if workload.program else "librdkafka"
            paths.setdefault(kind, []).extend(filter(has_committed, directory.glob(f"{workload.name}.producer-*.ops")))
    return {kind: outage.Writes(found, transactional=kind == "transactions") for kind, found in sorted(paths.items())}


class GrayRound:
    """Create it on a healthy cluster, just before the fault."""

    def __init__(self, bed: Testbed, clients: Clients, workloads: list[Workload]) -> None:
        self.bed, self.clients = bed, clients
        self.writes = follow_producers(bed.history, workloads)
        self.demoted: set[str] = set()
        self.watch(lambda: False, HEALTHY_SECONDS)  # watching costs CPU, and must do so before the fault too

    def hold(self, fault: Fault, text: str, began: int) -> dict[str, Any]:
        """Records each broken promise as an event. Returns more fields for the fault's own event."""
        self.watch(lambda: False, ONSET_SECONDS)
        since = time.monotonic_ns()

        def lacking() -> str:
            if stalled := self.clients.stalled_topics(since):
                return f"no progress in {', '.join(stalled)}"
            return "no broker was demoted" if fault.gray == Gray.DEMOTION and not self.demoted else ""

        def is_measured() -> bool:
            """An overload gets the whole time, so that a wrong demotion can happen."""
            return fault.gray != Gray.NO_DEMOTION and all(one.recovery_seconds is not None
                                                          for one in self.measure(began).values())

        if self.watch(lambda: not lacking(), RECOVERY_SECONDS):
            self.watch(is_measured, MEASURE_SECONDS)
        elif problem := lacking():
            self.bed.record("lasting outage", text=f"{fault.name}, {text}: {problem} within {RECOVERY_SECONDS} s")
        if fault.gray == Gray.NO_DEMOTION and self.demoted:
            self.bed.record("needless demotion", text=f"{fault.name}: {', '.join(sorted(self.demoted))}")
        return {"demoted": sorted(self.demoted),
                "outages": {kind: dataclasses.asdict(one) for kind, one in self.measure(began).items()}}

    def watch(self, condition: Callable[[], bool], seconds: float) -> bool:
        def look() -> bool:
            self.demoted |= self.bed.demoted()
            return condition()

        return self.bed.poll_until(look, seconds, every=POLL_SECONDS)

    def measure(self, began: int) -> dict[str, outage.Outage]:
        now = time.monotonic_ns()
        return {kind: writes.measure(began, now) for kind, writes in self.writes.items()}
