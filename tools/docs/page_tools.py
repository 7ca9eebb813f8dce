"""Helpers that the page generators share."""

import os
import re
import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path


def barnabas(binaries: Path, *words: str, stdin: str = "", check: bool = True) -> str:
    """Runs the CLI, without the caller's cluster settings, and returns its stdout."""
    environment = {key: value for key, value in os.environ.items() if not key.startswith(("BARNABAS_", "KAFKA_"))}
    ran = subprocess.run([binaries / "barnabas", *words], input=stdin, env=environment, capture_output=True,
                         text=True, timeout=120)
    if check and ran.returncode != 0:
        raise RuntimeError(f"barnabas {' '.join(words)} exited with {ran.returncode}: {ran.stderr}")
    return ran.stdout


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def prose(text: str) -> str:
    """Escapes the characters that Markdown would interpret in a description."""
    return re.sub(r"([*<]|__|(?<=\])\()", r"\\\1", text)


def table(titles: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in [titles, *rows]]
    lines.insert(1, "|" + "---|" * len(titles))
    return "\n".join(lines) + "\n"
