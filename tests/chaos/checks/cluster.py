"""Checks metadata changes, process exits, and progress after the last fault."""

import json
from typing import Any

from history import ACCEPT_CONFIRMED, ACK, COMMIT_ACKED, FINAL, READ, Event, History, operations

from checks.findings import Example, Findings


def check_progress(history: History, topic: str, ends: dict[int, int], findings: Findings) -> None:
    guarantee = history.topics[topic]
    healed = max((event["time"] for event in history.events("healed")), default=0)
    wanted = {ACK: "no record was acknowledged", READ: "no record was consumed"}
    if guarantee.group:
        wanted[COMMIT_ACKED] = "no offset was committed"
    if guarantee.shared:
        wanted[ACCEPT_CONFIRMED] = "no accept was confirmed"
    seen = {(kind, partition) for client, path in history.clients(topic).items() if client != FINAL
            for kind, partition, _, at, _, _ in operations(path) if at > healed}
    for partition in range(guarantee.partitions):
        missing = [text for kind, text in wanted.items() if (kind, partition) not in seen]
        if partition not in ends:
            missing.append("the final read did not reach the end")
        if missing:
            findings.add("no progress", Example(f"{topic}-{partition}: {missing[0]} after the last fault",
                                                steps=[(healed, "all faults were healed")]))


def check_metadata(history: History, findings: Findings) -> None:
    check_changes(history, "change", "topic", history.events("final topics"), findings)
    check_changes(history, "setting", "broker key", history.events("final settings"), findings)
    check_changes(history, "level", "log level", [], findings)


def check_changes(history: History, kind: str, noun: str, finals: list[Event], findings: Findings) -> None:
    """A resource must be in the state of its last acknowledged change, or of a change with an unknown outcome.

    The field `topic` of an event names the resource.
    """
    acked: dict[str, dict[str, Any]] = {}
    pending: dict[str, list[Any]] = {}
    for event in history.all_events:
        if event["kind"] == f"{kind} sent":
            pending.setdefault(event["topic"], []).append(event["state"])
        elif event["kind"] == f"{kind} acked":
            pending[event["topic"]].remove(event["state"])
            acked[event["topic"]] = event
            findings.metadata_changes += 1
    for final in finals:
        reporter = f"broker-{final['broker']}" if "broker" in final else "the brokers"
        for topic in sorted({*pending, *final["states"]}):
            state, last = final["states"].get(topic), acked.get(topic)
            expected = last["state"] if last else None
            if state != expected and state not in pending.get(topic, []):
                steps = [(last["time"], f"the change to {describe(expected)} was acknowledged")] if last else []
                findings.add("lost metadata change", Example(
                    f"{noun} {topic} should be {describe(expected)}, but is {describe(state)}",
                    steps=[*steps, (final["time"], f"{reporter} reported {describe(state)}")]))
    healed = max((event["time"] for event in history.events("healed")), default=0)
    if pending and not any(event["time"] > healed for event in acked.values()):
        findings.add("no progress", Example(f"no change of a {noun} was acknowledged after the last fault"))


def check_recreated(history: History, findings: Findings) -> None:
    for event in history.events("final recreated"):
        if event["end"] > 0 or event["committed"] >= 0:
            findings.add("outlived its topic", Example(
                f"{event['topic']} was never written to, but has end offset {event['end']} and committed offset "
                f"{max(event['committed'], -1)}"))


def check_undeleted(history: History, findings: Findings) -> None:
    for event in history.events("final undeleted"):
        if event["end"] != 1 or event["committed"] != 1:
            findings.add("incomplete undelete", Example(
                f"{event['topic']} had one record and committed offset 1, but has end offset {event['end']} and "
                f"committed offset {max(event['committed'], -1)}"))


def describe(state: Any) -> str:
    return "absent" if state is None else json.dumps(state)


def check_processes(history: History, findings: Findings) -> None:
    for event in history.events("exit"):
        if not event["expected"]:
            findings.add("unexpected exit", Example(f"{event['process']} exited with status {event['status']}",
                                                    steps=[(event["time"], event["log"])]))
    for event in history.events("stuck"):
        findings.add("no progress", Example(event["text"], steps=[(event["time"], event["detail"])]))


def check_gray_rounds(history: History, findings: Findings) -> None:
    for anomaly in ("lasting outage", "needless demotion"):
        for event in history.events(anomaly):
            findings.add(anomaly, Example(event["text"]))
