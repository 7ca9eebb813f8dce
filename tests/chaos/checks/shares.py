"""Checks that a share group finishes every record, and that a confirmed accept is final.

An accept with an unknown outcome may have taken effect or not. A response can be late, so a delivery counts from the
earliest time at which its fetch can have begun.
"""

import collections
from collections.abc import Iterator

from history import (
    ACCEPT_CONFIRMED,
    ACCEPT_SENT,
    DEAD_LETTER,
    DELIVERED,
    DRAINED,
    FINAL,
    READ,
    History,
    Operation,
    operations,
    value_name,
)

from checks.column import ABSENT, Column
from checks.findings import Example, Findings


def check(history: History, topic: str, findings: Findings) -> None:
    if not history.topics[topic].shared:
        return

    def each_operation() -> Iterator[tuple[str, Operation]]:
        return ((client, operation) for client, path in history.clients(topic).items()
                for operation in operations(path))

    def report(anomaly: str, partition: int, text: str, value: int) -> None:
        findings.add(anomaly, Example(f"{topic}-{partition}: {text}", topic, (value,)))

    # By partition and offset.
    stored: dict[int, Column] = collections.defaultdict(Column)
    finished: dict[int, Column] = collections.defaultdict(lambda: Column("b"))
    confirmed: dict[int, Column] = collections.defaultdict(Column)  # the time of the first confirmation
    drained: dict[int, int] = {}
    for client, (kind, partition, _, at, value, offset) in each_operation():
        if kind == READ and client == FINAL:
            stored[partition].set(offset, value)
        elif kind in (ACCEPT_SENT, DEAD_LETTER):
            finished[partition].set(offset, 1)
        elif kind == ACCEPT_CONFIRMED:
            findings.topics[topic].commits += 1
            if (first := confirmed[partition].get(offset)) != ABSENT:
                report("returned after accept", partition, f"two accepts of offset {offset} were confirmed", value)
            confirmed[partition].set(offset, at if first == ABSENT else min(first, at))
        elif kind == DRAINED:
            drained[partition] = offset

    for client, (kind, partition, _, at, value, offset) in each_operation():
        if kind not in (DELIVERED, DEAD_LETTER):
            continue
        if stored[partition].get(offset) not in (ABSENT, value):
            report("phantom", partition, f"{client} got {value_name(value)} for offset {offset}", value)
        accepted = confirmed[partition].get(offset)
        if accepted != ABSENT and kind == DEAD_LETTER:
            report("returned after accept", partition, f"offset {offset} was accepted, and is a dead letter", value)
        elif accepted != ABSENT and at > accepted:
            report("returned after accept", partition, f"{client} got offset {offset} after its accept", value)

    for partition, end in drained.items():
        for offset, value in stored[partition].items():
            if offset < end and finished[partition].get(offset) == ABSENT:
                report("unfinished record", partition, f"offset {offset} is neither accepted nor a dead letter", value)
    if len(drained) < history.topics[topic].partitions and not history.events("stuck"):
        findings.add("no progress", Example(f"{topic}: the share group could not be drained"))
