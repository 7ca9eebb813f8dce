"""Checks the records of one topic against its guarantee.

Every read, and every acknowledgement of a durable topic, states that a record is at an offset. The
check merges these statements into one log per partition, and compares that log with the final read.
A send with an unknown outcome states nothing: the record may be stored or not.
"""

import collections
from pathlib import Path

from history import ACK, ASSIGN, CORRUPT, END, FAIL, FINAL, PROBE, READ, SEND, History, operations, value_name

from checks.column import ABSENT, Column
from checks.findings import Example, Findings

# A record's state is its flags, then its partition, then its key.
ACKED, FAILED, CONSUMED, STORED, MAYBE_RESENT = 1, 2, 4, 8, 16
PARTITION_SHIFT, KEY_SHIFT, PARTITION_MASK = 8, 24, 0xFFFF


class TopicCheck:
    def __init__(self, history: History, topic: str, findings: Findings) -> None:
        self.topic, self.findings = topic, findings
        self.guarantee = history.topics[topic]
        self.counts = findings.topics[topic]
        self.states = Column()  # by record
        self.offsets = Column()  # by record: the first offset at which it was seen
        self.logs: dict[int, Column] = collections.defaultdict(Column)  # by partition and offset: the record
        self.consumed: dict[int, Column] = collections.defaultdict(lambda: Column("b"))
        self.highest_consumed: dict[int, int] = collections.defaultdict(lambda: -1)
        self.highest_stored: dict[int, int] = collections.defaultdict(lambda: -1)
        self.latest_of_key: dict[int, Column] = collections.defaultdict(Column)  # in the final log
        self.ends: dict[int, int] = {}
        self.trims = history.trims(topic)
        self.faults = [(fault["began"], fault["time"]) for fault in history.events("fault") if self.guarantee.resends]

    def report(self, anomaly: str, partition: int, text: str, *values: int) -> None:
        self.findings.add(anomaly, Example(f"{self.topic}-{partition}: {text}", self.topic, values))

    def load_sends(self, path: Path) -> None:
        states, counts = self.states, self.counts
        for kind, partition, detail, time, value, offset in operations(path):
            if kind == SEND:
                states.set(value, detail << KEY_SHIFT | partition << PARTITION_SHIFT)
                counts.sent += 1
            elif kind in (ACK, FAIL):
                state = states.get(value)
                if state == ABSENT:
                    raise ValueError(f"{path}: {value_name(value)} has an outcome but was not sent")
                if kind == ACK and any(time - 1000 * detail < end and began < time for began, end in self.faults):
                    state |= MAYBE_RESENT
                states.set(value, state | (ACKED if kind == ACK else FAILED))
                counts.acknowledged += kind == ACK
                counts.failed += kind == FAIL
                if kind == ACK and offset >= 0 and self.guarantee.durable:
                    self.place(partition, offset, value)

    def place(self, partition: int, offset: int, value: int) -> None:
        log = self.logs[partition]
        there = log.get(offset)
        if there == value:
            return
        if there == ABSENT:
            log.set(offset, value)
        else:
            self.report("offset conflict", partition,
                        f"offset {offset} holds both {value_name(there)} and {value_name(value)}", there, value)
        first = self.offsets.get(value)
        if first == ABSENT:
            self.offsets.set(value, offset)
        elif first != offset and self.guarantee.unique and not self.states.get(value) & MAYBE_RESENT:
            self.report("duplicated", partition, f"{value_name(value)} is at offsets {first} and {offset}", value)
        elif first != offset:
            self.counts.allowed_duplicates += 1

    def load_reads(self, client: str, path: Path) -> None:
        final, probe = client == FINAL, client.startswith(PROBE)
        positions: dict[int, tuple[int, int]] = {}
        for kind, partition, _, _, value, offset in operations(path):
            if kind == ASSIGN:
                positions.pop(partition, None)
            elif kind == END:
                self.ends[partition] = offset
            elif kind == READ:
                previous = positions.get(partition)
                if previous and offset <= previous[0]:
                    self.report("repeated read", partition, f"{client} read offset {offset} after {previous[0]}",
                                previous[1], value)
                positions[partition] = offset, value
                self.read(client, partition, offset, value, STORED if final else CONSUMED)
                if final:
                    self.store(partition, offset, value)
                elif not probe:
                    self.consumed[partition].set(offset, 1)
                    if offset > self.highest_consumed[partition]:
                        self.highest_consumed[partition] = offset

    def read(self, client: str, partition: int, offset: int, value: int, flag: int) -> None:
        state = self.states.get(value)
        if state == ABSENT or state >> PARTITION_SHIFT & PARTITION_MASK != partition or state & FAILED:
            why = ("" if value == CORRUPT else
                   ", which the broker rejected" if state != ABSENT and state & FAILED else
                   ", which was never sent to this partition")
            self.report("phantom", partition, f"at offset {offset}, {client} read {value_name(value)}{why}", value)
            return
        self.states.set(value, state | flag)
        self.place(partition, offset, value)

    def store(self, partition: int, offset: int, value: int) -> None:
        self.counts.stored += 1
        self.highest_stored[partition] = offset
        if self.guarantee.compacted and (state := self.states.get(value)) != ABSENT:
            self.latest_of_key[partition].set(state >> KEY_SHIFT, offset)
        if offset < self.highest_consumed[partition] and self.consumed[partition].get(offset) == ABSENT:
            self.report("skipped read", partition, f"no consumer read offset {offset}, although one reached "
                        f"offset {self.highest_consumed[partition]}", value)

    def find_losses(self) -> None:
        for value, state in self.states.items():
            if state & STORED or not state & (ACKED | CONSUMED):
                continue
            partition, offset = state >> PARTITION_SHIFT & PARTITION_MASK, self.offsets.get(value)
            if 0 <= offset < self.trims.get(partition, 0):
                continue
            # An unfinished final read proves nothing about the part that it did not reach.
            if partition not in self.ends and (
                    self.guarantee.compacted or not 0 <= offset <= self.highest_stored[partition]):
                continue
            if self.guarantee.compacted and self.latest_of_key[partition].get(state >> KEY_SHIFT) > offset:
                continue
            if state & CONSUMED or self.guarantee.durable:
                how = "acknowledged" if state & ACKED and self.guarantee.durable else "consumed"
                where = f" at offset {offset}" if offset >= 0 else ""
                self.report("lost", partition, f"{value_name(value)} was {how}{where}, but is not in the final log",
                            value)
            else:
                self.counts.allowed_losses += 1

    def find_reordering(self) -> None:
        for partition, log in self.logs.items():
            latest: dict[int, int] = {}  # by producer
            for offset, value in log.items():
                if not self.states.get(value) & ACKED or self.offsets.get(value) != offset:
                    continue
                previous = latest.get(value >> 32, ABSENT)
                if value < previous:
                    self.report("reordered", partition, f"{value_name(value)} at offset {offset} follows "
                                f"{value_name(previous)}, which was sent later", value, previous)
                latest[value >> 32] = value


def check(history: History, topic: str, findings: Findings) -> dict[int, int]:
    """Returns the end offset of each partition that the final read finished."""
    checking = TopicCheck(history, topic, findings)
    clients = history.clients(topic)
    for path in clients.values():
        checking.load_sends(path)
    for client in sorted(clients, key=lambda name: name == FINAL):  # the final read comes last
        checking.load_reads(client, clients[client])
    checking.find_losses()
    if checking.guarantee.ordered:
        checking.find_reordering()
    return checking.ends
