"""Checks the schema registry's ids, and the records of a topic that validates them."""

from history import Event, History

from checks.findings import Example, Findings


def check(history: History, findings: Findings) -> None:
    check_ids(history, findings)
    check_validation(history, findings)


def check_ids(history: History, findings: Findings) -> None:
    """The clients delete no schema, and look an id up only after it was acknowledged."""
    by_id: dict[int, Event] = {}
    by_text: dict[str, Event] = {}

    def acknowledged(event: Event) -> tuple[int, str]:
        return event["time"], f"id {event['id']} was acknowledged for {event['text']}"

    for event in history.events("schema acked"):
        for first in (by_id.setdefault(event["id"], event), by_text.setdefault(event["text"], event)):
            if (first["id"], first["text"]) != (event["id"], event["text"]):
                text = f"two schemas got id {event['id']}" if first["id"] == event["id"] else "a schema got two ids"
                findings.add("schema id conflict", Example(text, steps=[acknowledged(first), acknowledged(event)]))
    for event in history.events("schema read"):
        if event["text"] != (first := by_id[event["id"]])["text"]:
            text = f"{event['url']} returned {event['text'] or 'no schema'} for id {event['id']}"
            findings.add("schema id conflict" if event["text"] else "lost schema",
                         Example(text, steps=[acknowledged(first), (event["time"], text)]))


def check_validation(history: History, findings: Findings) -> None:
    accepted = history.events("record accepted")
    invalid = {event["key"] for event in accepted if not event["valid"]}
    for final in history.events("final validated"):
        invalid |= {key for key in final["keys"] if not key.startswith("valid-")}
        for key in sorted({event["key"] for event in accepted} - set(final["keys"])):
            findings.add("lost", Example(f"the acknowledged record {key} is not in the validating topic"))
    for key in sorted(invalid):
        findings.add("wrong validation", Example(f"the record {key} was accepted"))
    for event in history.events("record refused"):
        if event["valid"]:
            findings.add("wrong validation", Example(f"the record {event['key']} was refused"))
    healed = max((event["time"] for event in history.events("healed")), default=0)
    if accepted and accepted[-1]["time"] <= healed:
        findings.add("no progress", Example("the validating topic accepted no record after the last fault"))
