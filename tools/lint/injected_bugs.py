#!/usr/bin/env python3
"""Checks that each injected bug is an INJECTED_BUG statement of its own (common/probe.h).

    tools/lint/injected_bugs.py [DIRECTORY]
"""

import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

# The hook itself, and the tests, which may have variables of that name.
MAY_SAY_PLANTED = re.compile(r"common/probe\.cc|common/sim/.*|tests/.*|.*_test\.cc")
TOKEN = re.compile(
    r"""(?P<comment>//[^\n]*|/\*.*?\*/)
      | (?P<directive>^[ \t]*\#(?:\\\n|[^\n])*)
      | (?:u8|[uUL])?R"(?P<delimiter>\w*)\(.*?\)(?P=delimiter)"
      | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*'
      | \d[\w']* | \w+ | \S""",
    re.DOTALL | re.MULTILINE | re.VERBOSE,
)
# What stands before a bracket that no injected bug may be in, not even in a lambda.
ENCLOSURES = {
    "a condition": re.compile(r"(if|while|for|switch)\("),
    "a CHECK": re.compile(r"([DP]?CHECK\w*|assert|require)\("),
    "a table": re.compile(r"[=\]]\{"),
}


def enclosure(tokens: list[str], brackets: list[int]) -> str | None:
    for at in brackets:
        # `[] {` begins a lambda, and `name[] {` a table.
        if tokens[at - 1] == "]" and not (tokens[at - 2] == "[" and tokens[at - 3].isidentifier()):
            continue
        for name, opening in ENCLOSURES.items():
            if opening.fullmatch(tokens[at - 1] + tokens[at]):
                return name
    return None


def end_of_call(tokens: list[str], name_at: int) -> int:
    depth = 0
    for at in range(name_at + 1, len(tokens)):
        depth += (tokens[at] == "(") - (tokens[at] == ")")
        if depth == 0:
            return at
    return len(tokens)


def misuse(tokens: list[str], at: int, brackets: list[int]) -> str | None:
    """What is wrong with the INJECTED_BUG at `at`, which is inside the open `brackets`."""
    if inside := enclosure(tokens, brackets):
        return f"is inside {inside}"
    end = end_of_call(tokens, at)
    in_block = bool(brackets) and tokens[brackets[-1]] == "{"
    if not in_block or tokens[at - 1] not in (";", "{", "}", ":") or tokens[end + 1 : end + 2] != [";"]:
        return "must be a statement of its own, in a block"
    if not tokens[at + 2].startswith('"'):
        return "must name its bug with a string literal"
    return None


def problems(path: str, text: str) -> Iterator[tuple[int, str]]:
    """Yields the position in `text` and the description of each problem."""
    matches = []
    for match in TOKEN.finditer(text):
        if match["directive"]:
            if re.match(r"\s*#\s*define\b.*\b(INJECTED_BUG|planted)\b", match[0], re.DOTALL):
                yield match.start(), "a macro must not hide an injected bug"
        elif not match["comment"]:
            matches.append(match)
    tokens = [match[0] for match in matches]
    brackets: list[int] = []
    for at, token in enumerate(tokens):
        if token in ("(", "{"):
            brackets.append(at)
        elif token in (")", "}"):
            del brackets[-1:]
        elif token == "planted" and tokens[at + 1 : at + 2] == ["("] and not MAY_SAY_PLANTED.fullmatch(path):
            yield matches[at].start(), 'write INJECTED_BUG("name", statements); in place of planted()'
        elif token == "INJECTED_BUG" and (wrong := misuse(tokens, at, brackets)):
            yield matches[at].start(), f"INJECTED_BUG {wrong}"


def sources(root: Path) -> Iterator[Path]:
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = sorted(name for name in subfolders if not name.startswith("."))
        yield from (Path(folder, name) for name in sorted(names) if name.endswith((".cc", ".h")))


def main() -> int:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parents[2]
    failed = False
    for source in sources(root):
        path, text = source.relative_to(root).as_posix(), source.read_text(encoding="utf-8")
        if path == "common/probe.h" or ("planted" not in text and "INJECTED_BUG" not in text):
            continue
        for position, problem in problems(path, text):
            line = text.count("\n", 0, position) + 1
            print(f"{path}:{line}: {problem}")
            failed = True
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
