"""The outage that one fault caused, as producers saw it. The benchmark of gray faults uses the same measure."""

import bisect
import dataclasses
import itertools
import math
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

import history

SECOND = 1_000_000_000
STALL_NS = SECOND  # a write that waits this long has stalled, unless healthy writes take half as long
TRANSACTION_STALL_NS = 2 * SECOND  # the workload replaces some producers, which takes librdkafka a second
WINDOW_NS = 5 * SECOND  # at least one period of each recurring fault
SLOWDOWN = 2
ALLOWED_SLOW_SHARE = 0.01


class Write(NamedTuple):
    sent: int
    ended: int | None = None  # None: it still waits
    failed: bool = False


@dataclasses.dataclass(frozen=True)
class Outage:
    """Times count from the start of the fault. None: it did not happen within `watched_seconds`."""

    resume_seconds: float | None  # the end of the last stall; 0 if no write stalled
    recovery_seconds: float | None  # the start of the first window after that whose p99 is within twice the healthy one
    watched_seconds: float  # excludes the last window, which is needed to confirm either time
    longest_wait_seconds: float
    healthy_p99_ms: float | None  # None: no write ended before the fault, so recovery is unknown
    last_p99_ms: float | None  # of the last window

    @property
    def resumed(self) -> str:
        return "no stall" if self.resume_seconds == 0 else self.describe(self.resume_seconds)

    @property
    def recovered(self) -> str:
        return "unknown" if self.healthy_p99_ms is None else self.describe(self.recovery_seconds)

    def describe(self, seconds: float | None) -> str:
        return f"not within {math.floor(self.watched_seconds)} s" if seconds is None else f"{seconds:.1f} s"


def p99(waits: Iterable[int]) -> int | None:
    ordered = sorted(waits)
    return ordered[len(ordered) - 1 - int(len(ordered) * ALLOWED_SLOW_SHARE)] if ordered else None


def first_fast_window(waits: Sequence[tuple[int, int]], limit: int, earliest: int, latest: int) -> int | None:
    """The first start from `earliest` to `latest` of a window whose p99 is at most `limit`. `waits` is sorted."""
    times = [sent for sent, _ in waits]
    slow_before = [0, *itertools.accumulate(int(wait > limit) for _, wait in waits)]
    for start in [earliest, *(sent + 1 for sent, wait in waits if wait > limit and sent >= earliest)]:
        first, end = (bisect.bisect_left(times, at) for at in (start, start + WINDOW_NS))
        if start <= latest and end > first and (slow_before[end] - slow_before[first]
                                                <= (end - first) * ALLOWED_SLOW_SHARE):
            return start
    return None


def measure(writes: Iterable[Write], began: int, now: int, least_stall: int = STALL_NS) -> Outage:
    """`writes` begin shortly before the fault, which has lasted from `began` until `now`."""
    before, during = [], []
    for write in writes:
        if write.ended is not None and write.ended < began:
            before.append(write.ended - write.sent)
        else:
            during.append((write.sent, (now if write.ended is None else write.ended) - write.sent, write.failed))
    healthy = p99(before)
    stall = max(least_stall, SLOWDOWN * (healthy or 0))
    waits = sorted((sent, max(wait, stall) if failed else wait) for sent, wait, failed in during)
    stalls = [(sent, wait) for sent, wait in waits if wait >= stall]
    # A write of the last moments may yet stall, so the last window ends before them.
    latest = now - stall - WINDOW_NS
    resume = max((sent + wait for sent, wait in stalls), default=began)
    recovery = None
    if resume <= latest and healthy is not None:
        recovery = first_fast_window(waits, SLOWDOWN * healthy, resume, latest)
    last = p99(wait for sent, wait in waits if latest <= sent < latest + WINDOW_NS)
    return Outage((resume - began) / SECOND if waits and resume <= latest else None,
                  None if recovery is None else (recovery - began) / SECOND, max(latest - began, 0) / SECOND,
                  max((wait for _, wait in waits), default=0) / SECOND,
                  None if healthy is None else healthy / 1e6, None if last is None else last / 1e6)


class Writes:
    """Follows the operations that producers record from now on.

    With `transactional`, a write lasts from the first transaction after a commit until the next commit.
    """

    def __init__(self, paths: Iterable[Path], transactional: bool = False) -> None:
        self.transactional = transactional
        self.positions = {path: path.stat().st_size // history.OPERATION.size for path in paths}
        self.waiting: dict[tuple[Path, int], int] = {}
        self.ended: list[Write] = []

    def read(self) -> list[Write]:
        for path in self.positions:
            for kind, _, _, at, value, _ in history.operations(path, self.positions[path]):
                self.positions[path] += 1
                key = (path, 0 if self.transactional else value)
                if kind == (history.TXN_BEGIN if self.transactional else history.SEND):
                    self.waiting.setdefault(key, at)
                elif kind in (history.ACK, history.FAIL, history.UNKNOWN) and key in self.waiting:
                    self.ended.append(Write(self.waiting.pop(key), at, kind != history.ACK))
        return [*self.ended, *map(Write, self.waiting.values())]

    def measure(self, began: int, now: int) -> Outage:
        return measure(self.read(), began, now, TRANSACTION_STALL_NS if self.transactional else STALL_NS)
