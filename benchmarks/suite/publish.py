"""Writes the results of `benchmarks/run.sh compare` into the performance page and its chart.

    benchmarks/run.sh publish /tmp/comparison.json [/tmp/again.json ...]

A later file replaces the workloads that it has measured again. Rows with a cold Kafka are refused.
The result is kept as benchmarks/suite/results.json. Review the text around the tables, and the README's, by hand.
"""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

import report

ROOT = Path(__file__).absolute().parents[2]
PAGE = ROOT / "docs/reference/performance.md"
CHART = ROOT / "docs/reference/comparison.svg"
RESULTS = ROOT / "benchmarks/suite/results.json"
BEGIN, END = "<!-- benchmarks/run.sh publish: begin -->\n", "<!-- benchmarks/run.sh publish: end -->\n"


def with_results(page: str, results: report.Results) -> str:
    if not all(report.KAFKA in row.values for row in report.rows(results)):
        raise ValueError("it has no figures of Kafka")
    tables = "\n".join([report.conditions(results), report.table(results), report.writes_table(results)])
    return f"{page[:page.index(BEGIN)]}{BEGIN}\n{tables}\n{page[page.index(END):]}"


def merged(files: list[report.Results]) -> report.Results:
    """Memory stays that of the first file, because it depends on the workloads before it."""
    if any(results.get("remote") for results in files):
        raise ValueError("the page describes clusters on one machine")
    workloads: dict[str, Any] = {}
    for workload in (each for results in files for each in results["workloads"]):
        if workload["title"] not in workloads or workload["warm_up"] is not None:
            workloads[workload["title"]] = workload
    failed = {title for results in files for title in results.get("failed", [])} - workloads.keys()
    return files[0] | {"workloads": list(workloads.values()), "failed": sorted(failed)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", type=Path, nargs="+", metavar="FILE")
    parser.add_argument("--allow-cold", action="store_true", help="publish rows with a cold Kafka, marked as such")
    args = parser.parse_args()
    try:
        results = merged([json.loads(path.read_text(encoding="utf-8")) for path in args.files])
        page, chart = with_results(PAGE.read_text(encoding="utf-8"), results), report.chart(results)
        if not args.allow_cold and (cold := sorted({row.workload for row in report.rows(results) if not row.warm})):
            raise ValueError(f"Kafka was not warm in: {'; '.join(cold)}. Measure these again, or pass --allow-cold")
    except (OSError, ValueError, KeyError, TypeError) as error:
        print(f"publish: cannot use {', '.join(map(str, args.files))}: {error}", file=sys.stderr)
        return 1
    PAGE.write_text(page, encoding="utf-8")
    CHART.write_text(chart, encoding="utf-8")
    RESULTS.write_text(json.dumps(results, separators=(",", ":")) + "\n", encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
