"""The verdict of an endurance run, and its report."""

from html import escape

from plots import linear_axis, plot
from report import STYLE, table

from endurance.levels import MEASURES, MIN_JUDGED_SECONDS, Measure, levels
from endurance.run import Result

COLOURS = ("#1f5fbf", "#d9822b", "#1a7f4b", "#8e3bb5", "#b42318", "#0e8a96", "#566070")


def verdict(result: Result) -> tuple[int, str]:
    """The exit code and the last line of the output."""
    counts = f"{result.records:,} records, " + ", ".join(f"{count:,} {name}" for name, count in
                                                         sorted(result.steps.items()))
    if result.failures:
        return 1, f"VIOLATION: failed: {', '.join(name for name, _ in result.failures)}; {counts}"
    if result.times[-1] < MIN_JUDGED_SECONDS:
        minutes = MIN_JUDGED_SECONDS // 60
        return 2, f"COULD NOT RUN: nothing failed, but growth takes {minutes} minutes to judge; {counts}"
    if growing := [level for level in levels(result.samples) if level.grows]:
        named = "; ".join(f"{level.subject}: {level.measure.title} from {level.middle:.1f} to {level.last:.1f}"
                          for level in growing)
        return 1, f"VIOLATION: still growing: {named}; {counts}"
    return 0, f"CLEAN: every measure has levelled off; {counts}"


def section(result: Result, measure: Measure) -> str:
    found = [level for level in levels(result.samples) if level.measure == measure]
    if not found:
        return ""
    lines = {colour: [sample.get((measure, level.subject)) for sample in result.samples]
             for colour, level in zip(COLOURS, found, strict=False)}
    highest = max(value or 0 for values in lines.values() for value in values)
    legend = " ".join(f'<span style="color: {colour}">{escape(level.subject)}</span>'
                      for colour, level in zip(COLOURS, found, strict=False))
    return (f"<h2>{escape(measure.title)}</h2><p class=note>{legend}</p>"
            + plot(measure.title, result.times, result.times[-1], *linear_axis(highest), lines)
            + table(["Of", ">p90, middle third", ">p90, last third", "Beyond its limit"],
                    [(level.subject, f"{level.middle:.1f}", f"{level.last:.1f}", "yes" if level.grows else "")
                     for level in found]))


def render(result: Result, command: str) -> str:
    status, line = verdict(result)
    word, _, summary = line.partition(": ")
    return f"""<!doctype html>
<html lang=en><meta charset=utf-8><meta name=viewport content="width=device-width, initial-scale=1">
<title>Barnabas endurance run: {escape(word.lower())}</title><style>{STYLE}</style>
<header class="{'bad' if status else ''}"><h1>Barnabas endurance run: {escape(word.lower())}</h1>
<p>{escape(summary)}</p></header><pre>{escape(command)}</pre>
{"<h2>Failures</h2>" + table(["Step", "Error"], result.failures) if result.failures else ""}
{"".join(section(result, measure) for measure in MEASURES)}
</html>
"""
