"""Completes each example with the operations on its records and the faults around them."""

from history import (
    ACCEPT_CONFIRMED,
    ACK,
    DELIVERED,
    FAIL,
    HELD,
    READ,
    RECEIVED,
    SEND,
    UNKNOWN,
    History,
    operations,
    value_name,
)

from checks.findings import Findings

MAX_STEPS = 24
MAX_FAULTS = 3
RECENT_NS = 5 * 10**9
PHRASES = {
    SEND: "sent {record}",
    ACK: "got an acknowledgement of {record} at offset {offset}",
    FAIL: "got error {detail} for {record}: not written",
    UNKNOWN: "got error {detail} for {record}: outcome unknown",
    READ: "read {record} at offset {offset}",
    DELIVERED: "began to wait for delivery {detail} of {record}",
    RECEIVED: "received {record}",
    HELD: "still had the lock on {record}",
    ACCEPT_CONFIRMED: "got the confirmation of its accept of {record}",
}


def add_operations(history: History, findings: Findings) -> None:
    for example in findings.examples.values():
        for client, path in history.clients(example.topic).items() if example.values else ():
            for kind, _, detail, at, value, offset in operations(path):
                if value in example.values and kind in PHRASES and len(example.steps) < MAX_STEPS:
                    phrase = PHRASES[kind].format(record=value_name(value), offset=offset, detail=detail)
                    example.steps.append((at, f"{client} {phrase}"))
        if example.steps:
            first = min(example.steps)[0]
            # A record can be lost in a fault that comes after all of its operations.
            latest = first + RECENT_NS if example.values else max(example.steps)[0]
            faults = [fault for fault in history.events("fault")
                      if fault["time"] >= first - RECENT_NS and fault["began"] <= latest]
            faults.sort(key=lambda fault: max(fault["began"] - first, first - fault["time"]))
            example.steps += [(fault["began"], f"fault {fault['name']}: {fault['text']}")
                              for fault in faults[:MAX_FAULTS]]
        example.steps.sort()
