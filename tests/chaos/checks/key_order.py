"""Checks that a share group gets a record only when every earlier record with its key is done.

The members do not see when a record becomes done, so the check compares two bounds. A record was not yet done when a
fetch began that delivered it, or when a member was about to send an accept or reject that the broker then confirmed.
A record had been delivered by the time a member received it.

An unconfirmed acknowledgement proves nothing, and neither does the arrival of an earlier record: the member's lock may
have expired long before.
"""

import collections

from history import DELIVERED, FINAL, HELD, READ, RECEIVED, SEND, History, operations

from checks.column import ABSENT, Column
from checks.findings import Example, Findings


def check(history: History, topic: str, findings: Findings) -> None:
    if not history.topics[topic].key_ordered:
        return
    keys = Column()  # by value
    # By partition and offset.
    stored: dict[int, Column] = collections.defaultdict(Column)
    last_open: dict[int, Column] = collections.defaultdict(Column)  # the latest time at which it was certainly not done
    first_received: dict[int, Column] = collections.defaultdict(Column)
    for client, path in history.clients(topic).items():
        for kind, partition, detail, at, value, offset in operations(path):
            if kind == SEND:
                keys.set(value, detail)
            elif kind == READ and client == FINAL:
                stored[partition].set(offset, value)
            elif kind in (DELIVERED, HELD):
                last_open[partition].set(offset, max(at, last_open[partition].get(offset)))
            elif kind == RECEIVED:
                first = first_received[partition].get(offset)
                first_received[partition].set(offset, at if first == ABSENT else min(first, at))

    for partition, log in stored.items():
        blockers = Column()  # by key: the offset of the earlier record that was open the longest
        for offset, value in log.items():
            if (key := keys.get(value)) == ABSENT:
                continue  # a phantom
            blocker = blockers.get(key)
            blocked_until = ABSENT if blocker == ABSENT else last_open[partition].get(blocker)
            received = first_received[partition].get(offset)
            if received != ABSENT and received < blocked_until:
                findings.add("out of key order", Example(
                    f"{topic}-{partition}: offset {offset} was delivered before offset {blocker} was done, "
                    f"and both have key {key}", topic, (log.get(blocker), value)))
            if last_open[partition].get(offset) > blocked_until:
                blockers.set(key, offset)
