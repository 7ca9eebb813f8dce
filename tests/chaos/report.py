"""The report: one HTML page with no scripts and no external files. All text passes through escape()."""

import collections
import itertools
import math
import statistics
from collections.abc import Callable, Iterable, Sequence
from html import escape

from checks.findings import ANOMALIES, Findings
from history import Event, Guarantee, History
from outage import Outage
from plots import BOTTOM, HEIGHT, TOP, WIDTH, linear_axis, plot, x_of
from timeline import MIN_GAP_NS, Timeline

LANE = 15
OUTAGE_HEADINGS = ["Fault", "Action", "Clients", ">Writes resumed", ">p99 recovered", ">Longest wait", ">Healthy p99",
                   ">Last p99", "Demoted"]
STYLE = """
body { font: 15px/1.45 system-ui, sans-serif; color: #1c2430; background: #fff; max-width: 1000px;
       margin: 24px auto; padding: 0 16px }
h1 { font-size: 22px; margin: 0 } h2 { font-size: 17px; margin: 22px 0 6px } h3 { font-size: 15px; margin: 14px 0 2px }
p { margin: 4px 0 } .note { color: #566070; font-size: 13px }
header { padding: 12px 16px; border-left: 6px solid #1a7f4b; background: #e9f6ee }
header.bad { border-color: #b42318; background: #fdecea }
pre { background: #f3f5f8; padding: 8px 12px; margin: 8px 0; white-space: pre-wrap; overflow-wrap: anywhere }
.table { overflow-x: auto } table { border-collapse: collapse; width: 100%; font-size: 14px }
th, td { text-align: left; padding: 3px 10px 3px 0; border-bottom: 1px solid #e2e6ec; vertical-align: top }
td { white-space: pre-wrap } .number { text-align: right; font-variant-numeric: tabular-nums }
svg { width: 100%; display: block } svg text { font-size: 12px; fill: #566070 } summary { cursor: pointer }
"""


def verdict(history: History, findings: Findings) -> tuple[int, str]:
    """The exit code and the last line of the output."""
    faults = history.events("fault")
    confirmed = sum(fault["confirmed"] for fault in faults)
    counts = (f"{findings.acknowledged:,} records acknowledged, {confirmed} faults injected, "
              f"{len(faults) - confirmed} unconfirmed, {len(history.events('skipped'))} skipped")
    if hung := len(history.events("hung client")) + len(history.events("hung close")):
        counts += f", {hung} hung client{'s' if hung > 1 else ''}"
    if findings.counts:
        found = ", ".join(f"{count:,} {name}" for name, count in findings.counts.items())
        return 1, f"VIOLATION: {found}; {counts}"
    if not confirmed:
        return 2, f"COULD NOT RUN: no fault took effect; {counts}"
    return 0, f"CLEAN: 0 anomalies; {counts}"


def table(headings: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    """A heading that starts with ">" is right-aligned, with its column."""
    def row(tag: str, cells: Sequence[object]) -> str:
        return "<tr>" + "".join(
            f"<{tag}{' class=number' if heading.startswith('>') else ''}>"
            f"{escape(f'{cell:,}' if isinstance(cell, int) else str(cell))}</{tag}>"
            for heading, cell in zip(headings, cells, strict=True)) + "</tr>"

    return (f"<div class=table><table>{row('th', [heading.lstrip('>') for heading in headings])}"
            f"{''.join(row('td', cells) for cells in rows)}</table></div>")


class Charts:
    def __init__(self, history: History, timeline: Timeline) -> None:
        self.history, self.timeline = history, timeline
        self.faults = sorted(history.events("fault"), key=lambda fault: fault["began"])

    def x(self, seconds: float) -> float:
        return x_of(seconds, self.timeline.seconds)

    def band(self, fault: Event, top: float, height: float, opacity: float) -> str:
        left, right = (self.x(self.history.seconds(fault[key])) for key in ("began", "time"))
        return (f'<rect x="{left:.1f}" y="{top}" width="{max(right - left, 1):.1f}" height="{height}" fill="#d9822b" '
                f'opacity="{opacity}"><title>{escape(fault["name"])}: {escape(fault["text"])}</title></rect>')

    def fault_lanes(self) -> str:
        """One labelled bar per fault. In a long run the labels do not fit, and only the tooltips remain."""
        parts = []
        ends: list[float] = []  # of each lane
        for fault in self.faults:
            left, right = (self.x(self.history.seconds(fault[key])) for key in ("began", "time"))
            label = fault["name"] if len(self.faults) <= 60 else ""
            at = min(left, WIDTH - 7 * len(label))
            lane = next((number for number, end in enumerate(ends) if end <= at), len(ends))
            ends[lane:lane + 1] = [max(right, at + 7.5 * len(label))]
            parts.append(self.band(fault, lane * LANE, LANE - 2, 0.35) +
                         f'<text x="{at + 1:.1f}" y="{lane * LANE + 11}" pointer-events="none">{escape(label)}</text>')
        return f'<svg viewBox="0 0 {WIDTH} {len(ends) * LANE + 1}" role=img aria-label=Faults>{"".join(parts)}</svg>'

    def chart(self, label: str, ticks: dict[float, str], scale: Callable[[float], float],
              lines: dict[str, list[float | None]]) -> str:
        """`scale` maps a value to the range 0 to 1. `lines` has the values of each colour."""
        times = [point.seconds for point in self.timeline.points]
        bands = "".join(self.band(fault, TOP, HEIGHT - TOP - BOTTOM, 0.13) for fault in self.faults)
        return plot(label, times, self.timeline.seconds, ticks, scale, lines, bands)

    def throughput(self) -> str:
        values = [point.per_second for point in self.timeline.points]
        return self.chart("Throughput", *linear_axis(max(values, default=0)), {"#1f5fbf": list(values)})

    def latency(self) -> str:
        points = self.timeline.points
        ticks = {1.0: "1 ms", 10.0: "10 ms", 100.0: "100 ms", 1e3: "1 s", 1e4: "10 s", 1e5: "100 s"}
        return self.chart("Latency", ticks, lambda value: math.log10(value) / 5,
                          {"#8e3bb5": [point.p99_ms for point in points],
                           "#1f5fbf": [point.p50_ms for point in points]})


def anomalies(history: History, findings: Findings) -> str:
    parts = ["<h2>Anomalies</h2>"] if findings.examples else []
    for name, example in findings.examples.items():
        parts.append(f"<h3>{escape(name.capitalize())}: {findings.counts[name]:,}</h3>"
                     f"<p class=note>{escape(ANOMALIES[name])}</p><p>{escape(example.text)}</p>")
        if example.steps:
            parts.append(table([">Time", "Event"],
                               [(f"{history.seconds(at):.3f}\xa0s", text) for at, text in example.steps]))
    return "".join(parts)


def hung_clients(history: History) -> str:
    rows = [(f"{history.seconds(event['time']):.1f}\xa0s", event["topic"], event["client"], event["evidence"],
             ", ".join(f"{partition}: {offset}" for partition, offset in sorted(event["positions"].items())))
            for event in history.events("hung client")]
    if not rows:
        return ""
    return ("<h2>Hung clients</h2><p class=note>librdkafka's own threads stopped in these consumers. Unless the run "
            "was ending, a new consumer had to continue at the same position, or at its group's committed offsets.</p>"
            + table([">Time", "Workload", "Client", "Evidence", "Position by partition"], rows))


def write_gaps(history: History, timeline: Timeline) -> str:
    def seconds(gaps: list[float], summary: Callable[[list[float]], float]) -> str:
        return "" if not gaps else f"{summary(gaps):.2f} s" if summary(gaps) else f"< {MIN_GAP_NS / 1e9:g} s"

    faults = [fault for fault in history.events("fault") if fault["confirmed"]]
    alone: dict[str, list[float]] = collections.defaultdict(list)
    overlapping: dict[str, list[float]] = collections.defaultdict(list)
    for fault in faults:
        overlaps = any(other is not fault and other["began"] < fault["time"] and fault["began"] < other["time"]
                       for other in history.events("fault"))
        (overlapping if overlaps else alone)[fault["name"]].append(timeline.write_gap(fault["began"], fault["time"]))
    return table(["Fault", ">Times alone", ">Median gap", ">Longest gap", ">Times overlapping", ">Longest gap"],
                 [(name, len(alone[name]), seconds(alone[name], statistics.median), seconds(alone[name], max),
                   len(overlapping[name]), seconds(overlapping[name], max)) for name in sorted({*alone, *overlapping})])


def outage_rows(history: History) -> list[tuple[str, ...]]:
    def milliseconds(value: float | None) -> str:
        return "" if value is None else f"{value:,.0f} ms"

    rows = []
    for fault in history.events("fault"):
        for clients, fields in fault.get("outages", {}).items():
            outage = Outage(**fields)
            rows.append((fault["name"], fault["text"], clients, outage.resumed, outage.recovered,
                         f"{outage.longest_wait_seconds:.1f} s", milliseconds(outage.healthy_p99_ms),
                         milliseconds(outage.last_p99_ms), ", ".join(fault["demoted"])))
    return rows


def outage_lines(history: History) -> list[str]:
    """The page's table as text. Each fault has a line of its own above its rows."""
    if not (rows := outage_rows(history)):
        return []
    headings = [heading.lstrip(">") for heading in OUTAGE_HEADINGS]
    widths = [max(map(len, column)) for column in zip(headings, *rows, strict=True)]

    def line(cells: Sequence[str]) -> str:
        return "  " + "  ".join(map(str.ljust, cells[2:], widths[2:], strict=True)).rstrip()

    lines = [line(headings)]
    for (name, text), group in itertools.groupby(rows, key=lambda row: row[:2]):
        lines += [f"{name}: {text}", *map(line, group)]
    return lines


def outages(history: History) -> str:
    if not (rows := outage_rows(history)):
        return ""
    return ("<h2>Outages</h2><p class=note>While each gray fault lasted: the time until the last write that waited for "
            "1 s, or transaction that took 2 s, had ended, and until p99 was within twice its healthy value. The "
            f"times depend on this machine, and do not affect the verdict.</p>{table(OUTAGE_HEADINGS, rows)}")


def as_json(history: History, findings: Findings) -> dict[str, object]:
    status, line = verdict(history, findings)
    faults = [{"start_seconds": history.seconds(fault["began"]), "seconds": (fault["time"] - fault["began"]) / 1e9,
               **{key: value for key, value in fault.items() if key not in ("kind", "began", "time")}}
              for fault in history.events("fault")]
    return {"command": history.run["command"], "exit_code": status, "verdict": line,
            "anomalies": dict(findings.counts), "faults": faults}


def promises(guarantee: Guarantee) -> str:
    unique = "no duplicates outside faults" if guarantee.resends else "no duplicates"
    names = {"no loss": guarantee.durable, unique: guarantee.unique, "order": guarantee.ordered,
             "commits": guarantee.group, "atomicity": guarantee.transactional, "final accepts": guarantee.shared,
             "key order": guarantee.key_ordered}
    return ", ".join(name for name, promised in names.items() if promised)


def render(history: History, findings: Findings) -> str:
    status, line = verdict(history, findings)
    word, _, summary = line.partition(": ")
    timeline = Timeline(history)
    charts = Charts(history, timeline)
    workloads = table(
        ["Workload", "Guarantee", ">Acknowledged", ">Rejected", ">Unknown", ">Stored", ">Commits", ">Allowed losses",
         ">Allowed duplicates"],
        [(name, promises(history.topics[name]), counts.acknowledged, counts.failed, counts.unknown, counts.stored,
          counts.commits, counts.allowed_losses, counts.allowed_duplicates)
         for name, counts in findings.topics.items()])
    skipped = [(event["name"], event["reason"]) for event in history.events("skipped")]
    log = table([">Start", ">Length", "Fault", "Action", "Evidence"], [
        (f"{history.seconds(fault['began']):.1f}\xa0s", f"{(fault['time'] - fault['began']) / 1e9:.1f}\xa0s",
         fault["name"], fault["text"], ("" if fault["confirmed"] else "NOT CONFIRMED: ") + fault["evidence"])
        for fault in charts.faults])
    checked = table(["Anomaly", "Meaning", ">Found"],
                    [(name, text, findings.counts[name]) for name, text in ANOMALIES.items()])
    return f"""<!doctype html>
<html lang=en><meta charset=utf-8><meta name=viewport content="width=device-width, initial-scale=1">
<title>Barnabas chaos run: {escape(word.lower())}</title><style>{STYLE}</style>
<header class="{'bad' if status else ''}"><h1>Barnabas chaos run: {escape(word.lower())}</h1>
<p>{escape(summary)}</p></header>
<p class=note>This command repeats the schedule of faults:</p><pre>{escape(history.run["command"])}</pre>
{anomalies(history, findings)}
{hung_clients(history)}
{outages(history)}
{"<h2>Skipped</h2>" + table(["Fault or workload", "Reason"], skipped) if skipped else ""}
<h2>Throughput</h2><p class=note>Records acknowledged per second with acks=all. Orange marks the faults.</p>
{charts.fault_lanes()}{charts.throughput()}
<h2>Latency</h2><p class=note>From send to acknowledgement: median in blue, 99th percentile in purple.</p>
{charts.latency()}
<h2>Write gaps by fault</h2>
<p class=note>The longest time that one partition acknowledged no acks=all record, including the time that the fault
was held.</p>{write_gaps(history, timeline)}
<h2>Workloads</h2>{workloads}<p class=note>Acknowledged admin operations: {findings.metadata_changes:,}.</p>
<h2>Checks</h2>{checked}
<h2>Faults</h2>{log}
</html>
"""
