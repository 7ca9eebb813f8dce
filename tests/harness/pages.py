"""The pages of the documentation, as tests read them."""

import os
import re

import harness

FENCE = re.compile(r"^```([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FENCE_OR_CODE = re.compile(FENCE.pattern + r"|`([^`\n]+)`", FENCE.flags)


def read(page):
    with open(os.path.join(harness.ROOT, page), encoding="utf-8") as file:
        return file.read()


def all_pages():
    """The path of every page under docs/, relative to the root."""
    return sorted(os.path.relpath(os.path.join(directory, name), harness.ROOT)
                  for directory, _, names in os.walk(os.path.join(harness.ROOT, "docs"))
                  for name in names if name.endswith(".md"))


def blocks_of(text):
    """(what the fence says, text) of each block."""
    return [(match.group(1).strip(), match.group(2)) for match in FENCE.finditer(text)]


def blocks(page):
    return blocks_of(read(page))


def typed(page):
    """(command, what the page shows below it) of all that a reader types, in the order in which it
    stands. A `console` block has prompts and what was answered; lines of an `sh` block and commands in
    a sentence show nothing (None)."""
    for match in FENCE_OR_CODE.finditer(read(page)):
        info, block, code = match.groups()
        if code is not None:
            if re.match(r"barnabas |source <\(barnabas ", code):
                yield code, None
        elif info == "sh":
            yield from ((line, None) for line in block.splitlines())
        elif info == "console":
            for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                command, _, shown = step.partition("\n")
                yield command, shown
