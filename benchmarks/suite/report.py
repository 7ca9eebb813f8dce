"""Turns the results of compare.py into a Markdown table and an SVG chart."""

import html
import math
import statistics
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

BARNABAS, KAFKA, KAFKA_SYNCED = "Barnabas", "Kafka", "Kafka, flush.messages=1"
REPLICATED, OTHER_BUILD = "Barnabas, replicated", "Other build"
HEADINGS = {KAFKA_SYNCED: "Kafka with fsync"}
DEVICE_KEYS = ("device_writes_per_record", "device_bytes_per_byte")
Results = dict[str, Any]


@dataclass(frozen=True)
class Row:
    workload: str
    label: str
    higher_is_better: bool
    values: dict[str, list[float]]  # by system, in the order of the turns; empty: unknown
    warm: bool

    def median(self, system: str) -> float | None:
        return statistics.median(self.values[system]) if self.values.get(system) else None

    def cell(self, system: str) -> str:
        return "unknown" if self.values.get(system) == [] else number(self.median(system))

    def ratios(self, system: str = BARNABAS) -> list[float]:
        """Barnabas / the other system within each turn, so that a change in the machine's speed cancels out."""
        other = self.values.get(KAFKA) or self.values.get(OTHER_BUILD, [])
        return [ours / theirs for ours, theirs in zip(self.values.get(system, []), other, strict=False)]

    def advantage(self, system: str = BARNABAS) -> float:
        """Above 1 where Barnabas is better."""
        ratio = statistics.median(self.ratios(system))
        return ratio if self.higher_is_better else 1 / ratio


def rows(results: Results) -> Iterator[Row]:
    for workload in results["workloads"]:
        warm = workload["warm_up"] is None or workload["warm_up"]["warm"]
        for measure in workload["measures"]:
            values = {system: [run[measure["key"]] for run in runs if measure["key"] in run]
                      for system, runs in workload["runs"].items()}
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


def ratio_cell(row: Row, system: str) -> str:
    ratios = row.ratios(system)
    if not ratios:
        return ""
    middle = number(statistics.median(ratios), 2)
    spread = f" ({number(min(ratios), 2)}-{number(max(ratios), 2)})" if len(ratios) > 1 else ""
    return (f"*{middle}*" if row.advantage(system) < 1 else middle) + spread


def measured(results: Results, *systems: str) -> list[str]:
    return [name for name in systems if any(name in workload["runs"] for workload in results["workloads"])]


def table(results: Results) -> str:
    other = OTHER_BUILD if measured(results, OTHER_BUILD) else KAFKA
    ours = [BARNABAS, *measured(results, REPLICATED)]
    systems = [*ours, other, *measured(results, KAFKA_SYNCED)]
    lines, last = [], ""
    for row in rows(results):
        title = "" if row.workload == last else row.workload + ("" if row.warm else " †")
        last = row.workload
        lines.append([title, row.label, *map(row.cell, systems), *(ratio_cell(row, name) for name in ours)])
    return markdown(["Workload", "Measure", *(HEADINGS.get(name, name) for name in systems),
                     *(f"{name} / {other}" for name in ours)], lines)


def writes_table(results: Results) -> str:
    def cell(runs: list[dict[str, float]]) -> str:
        keys = [key for key in DEVICE_KEYS if runs and key in runs[0]]
        return "; ".join(number(statistics.median(run[key] for run in runs), 2) for key in keys)

    systems = measured(results, BARNABAS, REPLICATED, KAFKA, KAFKA_SYNCED)
    lines = [[workload["title"], *(cell(workload["runs"].get(name, [])) for name in systems)]
             for workload in results["workloads"] if workload["runs"].keys() & {REPLICATED, KAFKA_SYNCED}]
    title = "Device writes per record; bytes per uncompressed value byte and replica"
    return markdown([title, *(HEADINGS.get(name, name) for name in systems)], [line for line in lines if line[1]])


def conditions(results: Results) -> str:
    def probed(key: str) -> str:
        return " and ".join(number(probe[key]) for probe in results["disk"])

    machine = results["machine"]
    samples = [run["samples"] for workload in results["workloads"] for runs in workload["runs"].values() for run in runs
               if "samples" in run and any(measure["key"] == "p99_ms" for measure in workload["measures"])]
    return (f"Measured on {results['date']} against Kafka {results['kafka']}, with `--seconds {results['seconds']} "
            f"--warm-up {results['warm_up']}`:\n"
            f"{machine['cores']} cores of an {machine['cpu']}, {machine['memory_gib']} GiB, Linux {machine['linux']}.\n"
            f"Before and after, the disk wrote {probed('mb_s')} MB/s, which three replicas share. A synced 4 KiB write "
            f"took {probed('sync_write_p50_us')} µs at p50, and {probed('sync_write_p99_us')} µs at p99.\n"
            + (f"Each turn of a row with a p99 has at least {min(samples):,.0f} samples.\n" if samples else "")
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
