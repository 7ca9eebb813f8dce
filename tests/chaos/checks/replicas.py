"""Compares the batches on the brokers' disks, below the end of the final read."""

import itertools
from collections.abc import Iterator
from pathlib import Path

from history import BATCH, REPLICA, History, operations

from checks.findings import Example, Findings


def batches(path: Path, wanted: int, end: int) -> Iterator[tuple[int, int]]:
    return ((offset, checksum) for kind, partition, _, _, checksum, offset in operations(path)
            if kind == BATCH and partition == wanted and offset < end)


def check(history: History, topic: str, ends: dict[int, int], findings: Findings) -> None:
    if history.topics[topic].compacted:
        return  # each replica compacts on its own schedule
    replicas = {name: path for name, path in history.clients(topic).items() if name.startswith(REPLICA)}
    for partition, end in ends.items():
        for row in itertools.zip_longest(*(batches(path, partition, end) for path in replicas.values())):
            if len(set(row)) > 1:
                held = "; ".join(f"{name} has " + (f"checksum {batch[1]:08x} at offset {batch[0]}" if batch else
                                                   "no more batches")
                                 for name, batch in zip(replicas, row, strict=True))
                findings.add("diverged replicas", Example(f"{topic}-{partition}: {held}"))
                break
