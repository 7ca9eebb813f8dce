"""The saved history of a run, which is the checker's only input.

    run.json            the command, and each topic with its guarantee
    NAME.jsonl          rare events: faults, process exits, admin operations
    TOPIC.CLIENT.ops    one client's operations, 32 bytes each (OPERATION)
    mirror/*            with --mirror: the final reads of both clusters, one MirrorRecord a line

Times are nanoseconds of CLOCK_MONOTONIC, which all clients share. A client flushes SEND and
COMMIT_SENT before it sends the request, so a killed client leaves no unexplained write.
ChaosClient.java writes the same format.
"""

import contextlib
import dataclasses
import json
import struct
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

# kind, partition, detail, time, value, offset
OPERATION = struct.Struct("<BxHiqqq")
Operation = tuple[int, int, int, int, int, int]
Event = dict[str, Any]

SEND = 1  # detail: the key. Without a later ACK or FAIL, the outcome is unknown
ACK = 2  # detail: latency in microseconds. offset: -1 if the client was not told
FAIL = 3  # certainly not written. detail: the error code
UNKNOWN = 4  # possibly written. detail: the error code
READ = 5  # value: CORRUPT if the bytes are not those of any record of this partition
ASSIGN = 6  # the consumer may restart this partition at any offset
END = 7  # the final read reached the end of the partition
COMMIT_SENT = 8  # value: the time at which the request began
COMMIT_ACKED = 9  # value: that of its COMMIT_SENT
COMMIT_READ = 10  # value: the time at which the request began. offset: -1 if there is no commit
BATCH = 11  # a batch on a broker's disk. value: its checksum. offset: its base offset
TXN_BEGIN = 12  # value: the transaction's first record. detail: the number of its records, which are consecutive
TXN_COMMIT_SENT = 13  # the client's current transaction may commit from now on. Its records get ACK once it has
TXN_OFFSET = 14  # offset: the group's stable offset after the client's last transaction ended; -1 if there is none
STABLE = 15  # at the end of the run. value: the high watermark. offset: the last stable offset
DELIVERED = 16  # to a share group. time: the earliest at which its fetch can have begun. detail: the delivery count
ACCEPT_SENT = 17
ACCEPT_CONFIRMED = 18
DEAD_LETTER = 19  # partition and offset: those of the original
DRAINED = 20  # at the end of the run. offset: the share group was given time to finish all records before it
TRIM_SENT = 21  # the records below the offset may be deleted from now on
RECEIVED = 22  # by a share group's member. time: the latest at which the broker can have delivered the record
HELD = 23  # an accept or reject was confirmed. time: before it was sent, so the record was not yet done

CORRUPT = -2
# Client names with a special meaning. A probe reads only a part of a partition.
FINAL, REPLICA, PROBE = "final", "replica-", "probe-"
READ_BYTES = OPERATION.size << 11


def value_of(producer: int, sequence: int) -> int:
    return producer << 32 | sequence


def value_name(value: int) -> str:
    return "a corrupt record" if value == CORRUPT else f"record {value >> 32}:{value & 0xFFFFFFFF}"


@dataclasses.dataclass(frozen=True)
class Guarantee:
    """The promises for one topic. A record that a consumer has read must survive in every topic."""

    partitions: int = 3
    durable: bool = True  # an acknowledged record survives, at its acknowledged offset
    unique: bool = True  # a record is stored at most once
    resends: bool = False  # but one that is in flight during a fault may be stored again
    ordered: bool = True  # a producer's acknowledged records are stored in the order sent
    compacted: bool = False  # a record may disappear once a later one has its key
    group: bool = False  # a consumer group commits offsets
    transactional: bool = False  # the records and the offset of a transaction are committed together, or not at all
    shared: bool = False  # a share group accepts or dead-letters each record, and a confirmed accept is final
    key_ordered: bool = False  # the share group gets a record only when every earlier record with its key is done
    tiered: bool = False  # the object store alone has every record that was uploaded
    copied: bool = False  # a streams group copies the records from another topic, which acknowledged them


class Writer:
    """Appends one client's operations."""

    def __init__(self, directory: Path, topic: str, client: str) -> None:
        self.file = open(directory / f"{topic}.{client}.ops", "ab")

    def add(self, kind: int, partition: int, value: int = 0, offset: int = -1, detail: int = 0,
            at: int | None = None) -> None:
        self.file.write(OPERATION.pack(kind, partition, detail, time.monotonic_ns() if at is None else at,
                                       value, offset))

    def flush(self) -> None:
        self.file.flush()

    def __enter__(self) -> Writer:
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()


class MirrorRecord(NamedTuple):
    offset: int
    key: str
    tombstone: bool
    digest: str  # of the key, value, timestamp and headers


def mirror_path(directory: Path, topic: str, partition: int, side: str, isolation: str) -> Path:
    return directory / "mirror" / f"{topic}-{partition}.{side}.{isolation}"


@contextlib.contextmanager
def mirror_writer(directory: Path, topic: str, partition: int, side: str,
                  isolation: str) -> Iterator[Callable[[MirrorRecord], object]]:
    path = mirror_path(directory, topic, partition, side, isolation)
    path.parent.mkdir(exist_ok=True)
    with open(path, "w", encoding="ascii") as file:
        yield lambda record: file.write(json.dumps(record) + "\n")


def add_event(directory: Path, source: str, kind: str, **fields: Any) -> None:
    with open(directory / f"{source}.jsonl", "a", encoding="utf-8") as file:
        file.write(json.dumps({"kind": kind, "time": time.monotonic_ns(), **fields}) + "\n")


def write_run(directory: Path, topics: dict[str, Guarantee], **fields: Any) -> None:
    run = {"topics": {name: dataclasses.asdict(guarantee) for name, guarantee in topics.items()}, **fields}
    (directory / "run.json").write_text(json.dumps(run, indent=1), encoding="utf-8")


def operations(path: Path, start: int = 0) -> Iterator[Operation]:
    """Streams a file from operation number `start`. Ignores a partly written last operation."""
    with open(path, "rb") as file:
        file.seek(start * OPERATION.size)
        while True:
            data = file.read(READ_BYTES)
            yield from OPERATION.iter_unpack(data[:len(data) - len(data) % OPERATION.size])
            if len(data) < READ_BYTES:
                return


class Positions:
    """Follows the reads that a consumer has recorded."""

    def __init__(self, directory: Path, topic: str, client: str) -> None:
        self.path, self.seen = directory / f"{topic}.{client}.ops", 0
        self.offsets: dict[int, int] = {}

    def read(self) -> dict[int, int]:
        """By partition, the offset after the latest read."""
        for kind, partition, _, _, _, offset in operations(self.path, self.seen) if self.path.exists() else ():
            self.seen += 1
            if kind == READ:
                self.offsets[partition] = offset + 1
        return self.offsets


class History:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.run: dict[str, Any] = json.loads((directory / "run.json").read_text(encoding="utf-8"))
        self.topics = {name: Guarantee(**fields) for name, fields in self.run["topics"].items()}
        lines = [line for path in sorted(directory.glob("*.jsonl"))
                 for line in path.read_text(encoding="utf-8").split("\n")[:-1]]
        self.all_events: list[Event] = sorted(map(json.loads, lines), key=lambda event: event["time"])
        self.start: int = self.all_events[0]["time"] if self.all_events else 0

    def events(self, kind: str) -> list[Event]:
        return [event for event in self.all_events if event["kind"] == kind]

    def clients(self, topic: str) -> dict[str, Path]:
        return {path.name[len(topic) + 1:-len(".ops")]: path
                for path in sorted(self.directory.glob(f"{topic}.*.ops"))}

    def trims(self, topic: str) -> dict[int, int]:
        """By partition, the offset below which records may have been deleted."""
        highest: dict[int, int] = {}
        path = self.clients(topic).get("trimmer")
        for kind, partition, _, _, _, offset in operations(path) if path else ():
            if kind == TRIM_SENT:
                highest[partition] = max(offset, highest.get(partition, 0))
        return highest

    def mirror_records(self, topic: str, partition: int, side: str, isolation: str) -> Iterator[MirrorRecord]:
        with open(mirror_path(self.directory, topic, partition, side, isolation), encoding="ascii") as file:
            yield from (MirrorRecord(*json.loads(line)) for line in file)

    def seconds(self, at: int) -> float:
        return (at - self.start) / 1e9
