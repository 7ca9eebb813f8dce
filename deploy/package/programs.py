"""Runs the programs that packaging needs."""

import os
import shlex
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The Bazel package of each binary.
BINARIES = {"barnabas": "cli", "barnabas-broker": "broker", "barnabas-controller": "controller"}
TIMEOUT_SECONDS = 1800


class PackageError(Exception):
    """Ends the build with a message."""


def execute(*words: str | Path, cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
    """Runs a program without the caller's cluster settings, locale and library paths."""
    environment = {key: value for key, value in os.environ.items()
                   if not key.startswith(("BARNABAS_", "KAFKA_", "GLOG_", "LD_"))}
    try:
        return subprocess.run(words, cwd=cwd, env={**environment, "LC_ALL": "C"}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise PackageError(f"cannot run {words[0]}: {error}") from error


def run(*words: str | Path, cwd: Path | None = None) -> str:
    """The stdout of a program that must succeed."""
    ran = execute(*words, cwd=cwd)
    if ran.returncode != 0:
        raise PackageError(f"{shlex.join(map(str, words))} exited with {ran.returncode}:\n{ran.stderr.strip()}")
    return ran.stdout
