"""Renders docs/reference/limits.md from limits.tsv and the constants that it names."""

import itertools
import math
import os
import re
from pathlib import Path

from page_tools import table

TABLE = Path(os.path.abspath(__file__)).with_name("limits.tsv")
# Under Bazel the table is a link into the tree, which has the sources.
SOURCES = Path(os.environ.get("BARNABAS_SOURCES") or TABLE.resolve().parents[2])
INTRODUCTION = """# Limits

The limits that are built in. [Settings](settings.md) lists those that you can change, and
[Quotas](../guide/quotas.md#without-a-quota) says what a client sees at a limit. The
[console](../guide/console.md#limits) has limits of its own.
"""


def expression_of(path: str, name: str) -> str:
    found = re.findall(rf"\b{name}(?: = ([^;0][^;]*)|(\{{\d+\}}));", (SOURCES / path).read_text(encoding="utf-8"))
    if len(found) != 1:
        raise ValueError(f"{path} defines {name} {len(found)} times")
    return "".join(found[0]).replace("'", "")


def number_of(expression: str) -> int:
    product, _, shift = re.sub(r"\w*\{(\d+)\}", r"\1", expression).partition("<<")
    return math.prod(int(factor) for factor in product.split("*")) << int(shift or 0)


def shown(expression: str, unit: str) -> str:
    if unit == "t":
        duration = re.fullmatch(r"std::chrono::(milliseconds|seconds|minutes)\((\d+)\)", expression)
        symbols = {"milliseconds": "ms", "seconds": "s", "minutes": "min"}
        return f"{duration[2]} {symbols[duration[1]]}" if duration else f"{number_of(expression)} s"
    number = number_of(expression)
    if unit != "B":
        return f"{number:,}"
    name, size = next((name, size)
                      for name, size in (("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("bytes", 1))
                      if number % size == 0)
    return f"{number // size:,} {name}"


def render(_binaries: Path) -> str:
    rows = [line.split("\t") for line in TABLE.read_text(encoding="utf-8").splitlines() if not line.startswith("#")]
    return INTRODUCTION + "".join(
        f"\n## {section}\n\n" + table(("Limit", "Value"), (
            (what, shown(expression_of(path, name), unit)) for _, path, name, unit, what in group))
        for section, group in itertools.groupby(rows, key=lambda row: row[0]))
