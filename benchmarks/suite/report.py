"""Turns the results of compare.py into a Markdown table and an SVG chart."""

import html
import math
import statistics
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

BARNABAS, KAFKA, KAFKA_SYNCED = "Barnabas", "Kafka", "Kafka, flush.messages=1"
OTHER_BUILD = "Other build"
DEVICE_KEYS = ("device_writes_per_record", "device_bytes_per_byte")
Results = dict[str, Any]


@dataclass(frozen=True)
class Row:
    workload: str
    label: str
    higher_is_better: bool
    values: dict[str, list[float]]  # by system, in the order of the turns
    warm: bool

    def median(self, system: str) -> float | None:
        return statistics.median(self.values[system]) if system in self.values else None

    def ratios(self) -> list[float]:
        """Barnabas / the other system within each turn, so that a change in the machine's speed cancels out."""
        other = self.values.get(KAFKA) or self.values.get(OTHER_BUILD, [])
        return [ours / theirs for ours, theirs in zip(self.values[BARNABAS], other, strict=False)]

    def advantage(self) -> float:
        """Above 1 where Barnabas is better."""
        ratio = statistics.median(self.ratios())
        return ratio if self.higher_is_better else 1 / ratio


def rows(results: Results) -> Iterator[Row]:
    for workload in results["workloads"]:
        warm = workload["warm_up"] is None or workload["warm_up"]["warm"]
        for measure in workload["measures"]:
            values = {system: [run[measure["key"]] for run in runs] for system, runs in workload["runs"].items()}
            yield Row(workload["title"], measure["label"], measure["higher_is_better"], values, warm)


def number(value: float | None, digits: int = 3) -> str:
    if value is None:
        return ""
    rounded = float(f"{value:.{digits}g}")
    return f"{rounded:,.0f}" if rounded >= 1000 else f"{rounded:g}"


def brief(figures: dict[str, float]) -> str:
    return ", ".join(f"{key} {number(value)}" for key, value in figures.items())


def markdown(header: list[str], lines: list[list[str]]) -> str:
    return "".join(f"| {' | '.join(line)} |\n" for line in [header, ["---"] * len(header), *lines])


def ratio_cell(row: Row) -> str:
    ratios = row.ratios()
    if not ratios:
        return ""
    middle = number(statistics.median(ratios), 2)
    spread = f" ({number(min(ratios), 2)}-{number(max(ratios), 2)})" if len(ratios) > 1 else ""
    return (f"*{middle}*" if row.advantage() < 1 else middle) + spread


def table(results: Results) -> str:
    other = OTHER_BUILD if any(OTHER_BUILD in row.values for row in rows(results)) else KAFKA
    lines, last = [], ""
    for row in rows(results):
        title = "" if row.workload == last else row.workload + ("" if row.warm else " †")
        last = row.workload
        lines.append([title, row.label, *(number(row.median(name)) for name in (BARNABAS, other, KAFKA_SYNCED)),
                      ratio_cell(row)])
    return markdown(["Workload", "Measure", BARNABAS, other, "Kafka with fsync", f"Barnabas / {other}"], lines)


def writes_table(results: Results) -> str:
    def cell(runs: list[dict[str, float]]) -> str:
        keys = [key for key in DEVICE_KEYS if key in runs[0]]
        return "; ".join(number(statistics.median(run[key] for run in runs), 2) for key in keys)

    lines = [[workload["title"], *(cell(workload["runs"][name]) for name in (BARNABAS, KAFKA, KAFKA_SYNCED))]
             for workload in results["workloads"] if KAFKA_SYNCED in workload["runs"]]
    title = "Device writes per record; bytes per uncompressed value byte and replica"
    return markdown([title, BARNABAS, KAFKA, "Kafka with fsync"], [line for line in lines if line[1]])


def conditions(results: Results) -> str:
    def probed(key: str) -> str:
        return " and ".join(number(probe[key]) for probe in results["disk"])

    machine = results["machine"]
    return (f"Measured on {results['date']} against Kafka {results['kafka']}, with `--seconds {results['seconds']} "
            f"--warm-up {results['warm_up']}`:\n"
            f"{machine['cores']} cores of an {machine['cpu']}, {machine['memory_gib']} GiB, Linux {machine['linux']}.\n"
            f"Before and after, the disk wrote {probed('mb_s')} MB/s, which three replicas share. A synced 4 KiB write "
            f"took {probed('sync_write_p50_us')} µs at p50, and {probed('sync_write_p99_us')} µs at p99.\n"
            + "".join(f"Not measured, because it failed: {title}.\n" for title in results.get("failed", [])))


def chart(results: Results) -> str:
    """One bar per measure on a logarithmic scale. Bars to the left of 1 are rows that Kafka wins."""
    shown = [row for row in rows(results) if row.ratios()]
    width, step, top, labels, axis, per_doubling = 900, 20, 60, 440, 560, 45
    height = top + step * len(shown) + 12

    def x_of(factor: float) -> float:
        return axis + per_doubling * min(max(math.log2(factor), -2), 6)

    def text(x: float, y: float, words: str, anchor: str = "start") -> str:
        return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{html.escape(words)}</text>'

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" '
             'font-family="sans-serif" font-size="12" fill="#24292f">',
             f'<rect width="{width}" height="{height}" fill="#ffffff"/>',
             text(width / 2, 22, f"Barnabas with fsync on every replica, against Apache Kafka {results['kafka']} "
                                 "without fsync: times better", "middle")]
    if not all(row.warm for row in shown):
        parts.append(text(labels, top - 12, "† Kafka was not fully warm", "end"))
    for factor in (0.25, 0.5, 1, 2, 4, 8, 16, 32, 64):
        colour = "#24292f" if factor == 1 else "#e1e4e8"
        parts += [f'<path d="M{x_of(factor):.0f} {top - 6}V{height - 8}" stroke="{colour}"/>',
                  text(x_of(factor), top - 12, f"{factor:g}", "middle")]
    for index, row in enumerate(shown):
        y, end = top + step * index, x_of(row.advantage())
        colour = "#1f77b4" if row.advantage() >= 1 else "#d95f02"
        parts += [text(labels, y + 11, f"{row.workload}{'' if row.warm else ' †'}: {row.label}", "end"),
                  f'<rect x="{min(axis, end):.0f}" y="{y}" width="{abs(end - axis):.0f}" height="14" fill="{colour}"/>',
                  text(max(axis, end) + 5, y + 11, number(row.advantage(), 2))]
    return "\n".join([*parts, "</svg>\n"])
