"""Maps positions between a partition and its copy. Their offsets differ, so it compares the records."""

from collections.abc import Iterator
from itertools import islice, takewhile
from typing import NamedTuple, Protocol

# How many records from a group's position on must be equal in both logs for the position to count as exact.
COMPARED_RECORDS = 100
MAX_HELD_RECORDS = 4096


class Content(NamedTuple):
    timestamp: int
    key: bytes | None
    value: bytes | None


class Record(NamedTuple):
    offset: int
    content: Content


class Began(NamedTuple):
    """The offsets of both logs at which the copy began."""

    source: int = 0
    target: int = 0


class Log(Protocol):
    """One partition. Only one iterator of a log is valid at a time."""

    @property
    def start(self) -> int: ...

    @property
    def end(self) -> int: ...

    def records(self, offset: int) -> Iterator[Record]:
        """The committed records from an offset to the end."""

    def offset_at(self, timestamp: int) -> int:
        """The first offset with this timestamp or a later one, or else the end."""


def between(log: Log, start: int, end: int) -> Iterator[Record]:
    return takewhile(lambda record: record.offset < end, log.records(start))


def last_before(log: Log, end: int) -> Record | None:
    """Reads back in growing steps, because markers and aborted transactions take offsets too."""
    step = 4
    while end > log.start:
        start = max(log.start, end - step)
        if last := max(between(log, start, end), default=None):
            return last
        end, step = start, 4 * step
    return None


def counterpart(record: Record, own: Log, other: Log) -> int | None:
    """The offset of a record in the other log. The third of several identical records maps to the third."""
    timestamp = record.content.timestamp
    earlier = sum(one.content == record.content for one in between(own, own.offset_at(timestamp), record.offset))
    identical = (one.offset for one in other.records(other.offset_at(timestamp)) if one.content == record.content)
    return next(islice(identical, earlier, None), None)


def ends_with(target: Log, source: Log, start: int, end: int) -> bool:
    """Whether the target's last records are the source's from `start` to `end`. The copy leaves no gaps in offsets."""
    count = sum(1 for _ in between(source, start, end))
    pairs = zip(between(source, start, end), target.records(target.end - count), strict=False)
    return sum(one.content == copy.content for one, copy in pairs) == count


def resume_offset(source: Log, target: Log, stored: int | None) -> int | None:
    """The source offset at which the copy continues, or None if the logs do not show it.

    `stored` is the worker's position. It is missing at the first start, trails the copy after a crash of the worker,
    and is ahead if the target has lost its last records. So the target's last record decides, where it can.
    """
    if target.end == 0:
        return source.start if stored is None or stored > source.start else stored
    last = last_before(target, target.end)
    if last is None or (found := counterpart(last, target, source)) is None:
        return stored
    # A mirror keeps the offsets, so without a stored position the original is expected at the same offset.
    expected = last.offset + 1 if stored is None else stored
    if found < expected:
        # Compaction may have removed an earlier identical record from the target only.
        original = last_before(source, expected)
        return original.offset + 1 if original and original.content == last.content else found + 1
    # When the target rejects a batch, it may still accept the next ones. The rejected batch must not be skipped.
    return found + 1 if stored is None or ends_with(target, source, stored, found + 1) else stored


def shared_end(source: Log, target: Log) -> int:
    """The offset after the last record that both logs have at the same offset, as a mirror leaves them."""
    end, step = min(source.end, target.end), 4
    while end > (lowest := max(source.start, target.start)):
        start = max(lowest, end - step)
        ours = set(between(source, start, end))
        if shared := [one.offset for one in between(target, start, end) if one in ours]:
            return shared[-1] + 1
        end, step = start, min(4 * step, MAX_HELD_RECORDS)
    return min(source.start, target.end)


def last_identical(record: Record, other: Log) -> int | None:
    """The latest possible counterpart of a log's oldest record: retention may have deleted identical ones before it."""
    later = other.records(other.offset_at(record.content.timestamp))
    return max((one.offset for one in later if one.content == record.content), default=None)


def first_missing(source: Log, target: Log, began: Began, compacted: bool) -> int | None:
    """The offset of the first record whose copy the target lacks. The target may have other records in between."""
    start = began.source
    if target.start > began.target:  # The target's retention has deleted copies.
        if (oldest := next(target.records(target.start), None)) is None:
            return None
        found = last_identical(oldest, source)
        start = max(start, source.offset_at(oldest.content.timestamp) if found is None else found)
    latest = {one.content.key: one.offset for one in source.records(start)} if compacted else {}
    copies = (one.content for one in target.records(began.target))
    for offset, content in source.records(start):
        may_be_removed = compacted and (content.value is None or latest[content.key] != offset)
        if not may_be_removed and content not in copies:  # The search consumes `copies`.
            return offset
    return None


def uncopied_offsets(source: Log, target: Log, began: Began) -> int:
    """How many more offsets the source has deleted than the target has taken for them. Markers count too."""
    if source.start <= began.source:
        return 0
    first = next(source.records(source.start), None)
    copy = target.end if first is None else last_identical(first, target)
    return 0 if copy is None else max(0, source.start - began.source - (copy - began.target))


def has_gaps(log: Log) -> bool:
    """Whether markers or compaction leave offsets without a record among the oldest ones."""
    end = min(log.end, log.start + MAX_HELD_RECORDS)
    return sum(1 for _ in between(log, log.start, end)) < end - log.start


def translate(source: Log, target: Log, offset: int, earlier: int | None) -> tuple[int, bool]:
    """A group's offset in a complete copy, and whether it is exact. Otherwise the group repeats records.

    `earlier` is the group's offset in the target from before it moved to the source.
    """
    if offset < source.start:  # The target may still have unread records that the source has deleted.
        return max(target.start, earlier or 0), False
    unread = list(islice(source.records(offset), COMPARED_RECORDS))
    if not unread:
        return target.end, True
    if (found := counterpart(unread[0], source, target)) is not None:
        copies = islice(target.records(found), COMPARED_RECORDS)
        if [one.content for one in copies] == [one.content for one in unread]:
            return found, True
    # Compaction or retention has changed one log. Start at the oldest unread timestamp, which need not be the first.
    oldest = min(one.content.timestamp for one in source.records(offset))
    wanted = {hash(one.content) for one in source.records(offset) if one.content.timestamp == oldest}
    return next((one.offset for one in target.records(target.offset_at(oldest))
                 if one.content.timestamp != oldest or hash(one.content) in wanted), target.end), False
