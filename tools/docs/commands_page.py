"""The command reference: the output of `--help` for every subcommand."""

import re
from collections.abc import Iterator
from pathlib import Path

from page_tools import barnabas

INTRODUCTION = """\
# Commands

The `--help` text of every subcommand. The options of `barnabas` itself apply to all of them.
See also the [CLI guide](../guide/cli.md) and [exit codes and JSON output](cli-output.md).
"""


def subcommands(help_text: str) -> list[str]:
    listing = help_text.partition("\nSubcommands:\n")[2].partition("\n\n")[0]
    return re.findall(r"^  (\S+)", listing, re.MULTILINE)


def leaves(binaries: Path, words: list[str]) -> Iterator[tuple[list[str], str]]:
    """Yields the words and the help text of each runnable subcommand at or below `words`."""
    help_text = barnabas(binaries, *words, "--help")
    children = subcommands(help_text)
    if not children:
        yield words, help_text
    for child in children:
        yield from leaves(binaries, [*words, child])


def section(words: list[str], help_text: str) -> str:
    lines = "\n".join(line.rstrip() for line in help_text.strip().splitlines())
    return f"## {' '.join(['barnabas', *words])}\n\n```text\n{lines}\n```\n"


def render(binaries: Path) -> str:
    top = barnabas(binaries, "--help")
    footer = top.strip().rpartition("\n\n")[2]
    sections = [INTRODUCTION, section([], top)]
    for words, help_text in leaves(binaries, []):
        # Every subcommand repeats the footer and the line for --help. Show them once, at the top.
        own = re.sub(r"^  -h,--help .*\n", "", help_text.replace(footer, ""), flags=re.MULTILINE)
        sections.append(section(words, own.replace("Options:\n\n", "")))
    return "\n".join(sections)
