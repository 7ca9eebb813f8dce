"""Checks a group's committed offset of each partition as a register.

A fetched offset must come from a commit that began before the fetch ended. That commit must not have
been overwritten: acknowledged before the start of another commit that was acknowledged before the fetch
began. A commit with an unknown outcome may take effect at any later time.

As in Kafka, a coordinator that is paused or cut off answers fetches until it learns that it was replaced.
A fetch during such a fault therefore counts as begun when the fault began.
"""

import bisect
import collections
import dataclasses

from history import COMMIT_ACKED, COMMIT_READ, COMMIT_SENT, History, operations

from checks.findings import Example, Findings

NEVER = 1 << 63
ISOLATING_FAULTS = ("pause", "partition", "packet", "slow-disk", "gray-link", "gray-controller-cut", "gray-leader-cut",
                    "gray-slow", "gray-flapping", "gray-large-packets", "gray-stalling-disk", "gray-hang-loop")
# How long after healing a replaced coordinator may still not know.
REJOIN_NANOSECONDS = 3_000_000_000


@dataclasses.dataclass(slots=True)
class Request:
    client: str
    offset: int
    began: int
    ended: int = NEVER


def isolations_of(history: History) -> list[tuple[int, int]]:
    """The periods in which a replaced coordinator may answer."""
    return [(fault["began"], fault["time"] + REJOIN_NANOSECONDS) for fault in history.events("fault")
            if fault["name"].startswith(ISOLATING_FAULTS)]


def check(history: History, topic: str, findings: Findings) -> None:
    if not history.topics[topic].group:
        return
    commits: dict[int, dict[tuple[str, int], Request]] = collections.defaultdict(dict)
    fetches: dict[int, list[Request]] = collections.defaultdict(list)
    isolations = isolations_of(history)
    for client, path in history.clients(topic).items():
        for kind, partition, _, at, began, offset in operations(path):
            if kind == COMMIT_SENT:
                commits[partition][client, began] = Request(client, offset, began)
            elif kind == COMMIT_ACKED:
                commits[partition][client, began].ended = at
                findings.topics[topic].commits += 1
            elif kind == COMMIT_READ:
                earliest = min([began, *(start for start, end in isolations if start <= began <= end)])
                fetches[partition].append(Request(client, offset, earliest, at))
    for partition, fetched in fetches.items():
        check_partition(f"{topic}-{partition}", list(commits[partition].values()), fetched, findings)


def check_partition(name: str, commits: list[Request], fetches: list[Request], findings: Findings) -> None:
    by_offset = collections.defaultdict(list)
    for commit in commits:
        by_offset[commit.offset].append(commit)
    acked = sorted((commit for commit in commits if commit.ended != NEVER), key=lambda commit: commit.ended)
    newest: list[Request] = []  # for each prefix of `acked`, the commit that began last
    for commit in acked:
        newest.append(newest[-1] if newest and newest[-1].began > commit.began else commit)
    for fetch in fetches:
        sources = [commit for commit in by_offset[fetch.offset] if commit.began <= fetch.ended]
        step = (fetch.ended, f"{fetch.client} fetched committed offset {fetch.offset}")
        if fetch.offset >= 0 and not sources:
            findings.add("phantom commit", Example(f"{name}: no member committed offset {fetch.offset}", steps=[step]))
            continue
        before = bisect.bisect_left(acked, fetch.began, key=lambda commit: commit.ended)
        if before and not any(commit.ended >= newest[before - 1].began for commit in sources):
            last = newest[before - 1]
            findings.add("commit went backwards", Example(
                f"{name}: the committed offset went from {last.offset} back to {fetch.offset}",
                steps=[(last.ended, f"{last.client}'s commit of offset {last.offset} was acknowledged"), step]))
