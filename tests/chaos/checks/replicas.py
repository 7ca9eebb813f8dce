"""Compares the replicas on the brokers' disks."""

import itertools
from collections.abc import Iterator
from pathlib import Path

from history import BATCH, REPLICA, History, operations

from checks.findings import Example, Findings


def batches(path: Path, wanted: int, start: int, end: int) -> Iterator[tuple[int, int]]:
    return ((offset, checksum) for kind, partition, _, _, checksum, offset in operations(path)
            if kind == BATCH and partition == wanted and start <= offset < end)


def check(history: History, topic: str, ends: dict[int, int], findings: Findings) -> None:
    """Compares batches, from the highest trim to the end of the final read."""
    if history.topics[topic].compacted:
        return  # see check_compacted
    trims = history.trims(topic)
    replicas = {name: path for name, path in history.clients(topic).items() if name.startswith(REPLICA)}
    for partition, end in ends.items():
        start = trims.get(partition, 0)
        for row in itertools.zip_longest(*(batches(path, partition, start, end) for path in replicas.values())):
            if len(set(row)) > 1:
                held = "; ".join(f"{name} has " + (f"checksum {batch[1]:08x} at offset {batch[0]}" if batch else
                                                   "no more batches")
                                 for name, batch in zip(replicas, row, strict=True))
                findings.add("diverged replicas", Example(f"{topic}-{partition}: {held}"))
                break


def check_compacted(history: History, findings: Findings) -> None:
    """Each replica compacts on its own schedule, so only the last committed record of each key is compared."""
    for event in history.events("compacted replicas"):
        if len(set(event["replicas"].values())) > 1:
            held = "; ".join(f"{name} has {state}" for name, state in event["replicas"].items())
            findings.add("diverged replicas", Example(f"{event['partition']}: {held}"))
