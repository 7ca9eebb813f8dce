"""Writes the results of `benchmarks/run.sh compare` into the performance page and its chart.

    benchmarks/run.sh publish /tmp/comparison.json

The file is kept as benchmarks/suite/results.json. Review the text around the tables, and the README's, by hand.
"""

import argparse
import json
import sys
from pathlib import Path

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


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file", type=Path)
    path = parser.parse_args().file
    try:
        results = json.loads(path.read_text(encoding="utf-8"))
        page, chart = with_results(PAGE.read_text(encoding="utf-8"), results), report.chart(results)
    except (OSError, ValueError, KeyError, TypeError) as error:
        print(f"publish: cannot use {path}: {error}", file=sys.stderr)
        return 1
    PAGE.write_text(page, encoding="utf-8")
    CHART.write_text(chart, encoding="utf-8")
    RESULTS.write_text(json.dumps(results, separators=(",", ":")) + "\n", encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
