"""Compares the mirror with its source, and checks the writes that follow its promotion."""

from collections.abc import Iterable
from typing import Any

from history import Event, History, MirrorRecord

from checks.findings import Example, Findings

ISOLATIONS = ["read_uncommitted", "read_committed"]
# After these stops, an offset may hold different records on the two sides.
OTHER_LOG = {"source_recreated", "source_truncated"}


def check(history: History, findings: Findings) -> None:
    for state in history.events("mirror state"):
        for row in state["partitions"]:
            name = f"{row['topic']}-{row['partition']}"
            if delay := delay_of(row):
                findings.add("mirror behind", Example(f"{name}: {delay}"))
            if row["cause"] and not is_explained(history, state, row):
                findings.add("mirror stopped", Example(f"{name} stopped with {row['cause']}: {row['problem']}"))
            if is_compared(row):
                compacted = "compact" in state["configs"][row["topic"]]["cleanup.policy"]
                for isolation in ISOLATIONS:
                    if difference := compare(history, row, isolation, compacted):
                        findings.add("mirror differs", Example(f"{name}, {isolation}: {difference}"))
    for event in history.events("mirror offsets"):
        for one in event["offsets"]:
            if not is_copied_offset(one):
                findings.add("mirror differs", Example(
                    f"after the promotion, group {one['group']} is at offset {one['copy']} in {one['partition']}, and "
                    f"at {one['source']} in the source"))
    for event in history.events("mirror written"):
        name = f"the promoted {event['topic']}-{event['partition']}"
        for key in event["sent"]:
            if (count := event["stored"].count(key)) != 1:
                findings.add("duplicated" if count else "lost", Example(f"{name} has {key} {count} times"))
        for key in sorted(set(event["stored"]) - set(event["sent"])):
            findings.add("phantom", Example(f"{name} has the key {key} after the end of the copy"))


def is_copied_offset(one: dict[str, Any]) -> bool:
    """The source's offset, moved into the copy's log. `starts` has that log's start before and after the promotion."""
    lowest, highest = (min(max(one["source"], start), one["end"]) for start in one["starts"])
    return one["copy"] is not None and bool(lowest <= one["copy"] <= highest)


def is_compared(row: dict[str, Any]) -> bool:
    return bool(row["source"] and row["copy"] and row["copy"]["end"] > 0 and row["cause"] not in OTHER_LOG)


def delay_of(row: dict[str, Any]) -> str:
    """Why the partition has neither caught up nor stopped; empty if it has."""
    source, copy = row["source"], row["copy"]
    if not copy:
        return "the mirror has not created it"
    if row["cause"]:
        return ""
    if not source:
        return "the source has deleted it, but it has not stopped"
    if copy["end"] != source["end"] or copy["start"] < source["start"]:
        return (f"the copy has the offsets {copy['start']} to {copy['end']}, and the source {source['start']} to "
                f"{source['end']}. {row['problem']}").rstrip(". ")
    return row["problem"] or ("" if row["confirmed"] else "the mirror's status still shows a lag")


def source_start(history: History, row: dict[str, Any]) -> int:
    """A new leader's log may start below a trim that the mirror has seen."""
    return int(max(row["source"]["start"], history.trims(row["topic"]).get(row["partition"], 0)))


def is_explained(history: History, state: Event, row: dict[str, Any]) -> bool:
    if not row["source"]:
        return bool(row["cause"] == "source_recreated")
    configs = state["configs"][row["topic"]]
    match row["cause"]:
        case "source_recreated":
            return bool(row["topic"].startswith(("recreated-", "undeleted-")))
        case "source_overtook":
            return bool(row["copy"] and row["copy"]["end"] < source_start(history, row))
        case "source_truncated":
            return configs["unclean.leader.election.enable"] == "true" or any(
                fault["name"] == "lose-quorum" for fault in history.events("fault"))
        case "compaction_lag":
            return ("compact" in configs["cleanup.policy"]
                    and int(configs["delete.retention.ms"]) < history.seconds(state["time"]) * 1000)
    return False


def live_records(records: Iterable[MirrorRecord]) -> dict[str, MirrorRecord]:
    """Each key's last record, unless it is a tombstone."""
    return {key: record for key, record in {record.key: record for record in records}.items() if not record.tombstone}


def compare(history: History, row: dict[str, Any], isolation: str, compacted: bool) -> str:
    """The first difference between the two reads; empty if there is none."""
    source, copy = ({record.offset: record
                     for record in history.mirror_records(row["topic"], row["partition"], side, isolation)}
                    for side in ("source", "copy"))
    start, end = source_start(history, row), min(row["source"][isolation], row["copy"][isolation])
    for offset in sorted(source.keys() | copy.keys()):
        if offset in source and offset in copy:
            if source[offset] != copy[offset]:
                return f"the records at offset {offset} differ"
        elif start <= offset < end and not compacted:
            return f"only the {'source' if offset in source else 'copy'} has a record at offset {offset}"
    if row["cause"] or delay_of(row):
        return ""
    if row["source"][isolation] != row["copy"][isolation]:
        return f"the source ends at offset {row['source'][isolation]}, and the copy at {row['copy'][isolation]}"
    if compacted:
        latest = [set(live_records(side.values()).values()) for side in (source, copy)]
        if differing := [record for record in latest[0] ^ latest[1] if record.offset >= start]:
            return f"the record at offset {min(differing).offset} is its key's latest value on only one side"
    return ""
