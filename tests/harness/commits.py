"""Creates many consumer groups, or groups with arbitrary bytes in their ids, by committing offsets."""

import struct
from collections.abc import Mapping

import harness
import wire

PIPELINE = 500


def _string(data: bytes) -> bytes:
    return struct.pack(">h", len(data)) + data


def _request(group: bytes, topic: str, offset: int) -> bytes:
    """OffsetCommit v2 for partition 0, from outside the group."""
    return (struct.pack(">hhi", 8, 2, 1) + _string(b"commits") + _string(group)
            + struct.pack(">i", -1) + _string(b"") + struct.pack(">qi", -1, 1)
            + _string(topic.encode()) + struct.pack(">iiq", 1, 0, offset) + _string(b""))


def commit(ports: list[int], topic: str, offsets: Mapping[bytes, int]) -> None:
    """Offers each commit to the brokers in turn until its coordinator accepts it."""
    pending = list(offsets)

    def offer() -> bool:
        for port in ports:
            groups = pending.copy()
            pending.clear()
            with wire.Connection(port) as connection:
                connection.ask(wire.header(10, 0) + _string(b"any"))  # creates __consumer_offsets
                for start in range(0, len(groups), PIPELINE):
                    batch = groups[start:start + PIPELINE]
                    for group in batch:
                        connection.send(_request(group, topic, offsets[group]))
                    pending.extend(group for group in batch if connection.answer()[-2:] != b"\0\0")
        return not pending

    harness.wait_until("all offsets are committed", offer, 300, 0.1)
