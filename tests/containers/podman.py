"""Tests with real containers. A test file derives from PodmanTest and ends with podman.main()."""

import functools
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import harness
import podman_host
from harness import Ended, wait_until

Word = str | Path
READY = "Kafka Server started"
_skip_reason = "the test file must call podman.main()"


def execute(*words: Word, stdin: str = "", seconds: float = 120) -> subprocess.CompletedProcess[str]:
    return subprocess.run(words, input=stdin, capture_output=True, text=True, errors="replace", timeout=seconds)


def output(*words: Word, stdin: str = "", seconds: float = 120) -> str:
    """The stdout of a command that must succeed."""
    ran = execute(*words, stdin=stdin, seconds=seconds)
    assert ran.returncode == 0, f"{words} exited with {ran.returncode}:\n{ran.stdout[-4000:]}{ran.stderr[-4000:]}"
    return ran.stdout


def new_directory() -> Path:
    """It is removed with podman's storage."""
    return Path(tempfile.mkdtemp(dir=os.environ[podman_host.PLACE_VARIABLE]))


@functools.cache
def build_image() -> Path:
    out = new_directory()
    output(Path(harness.ROOT, "deploy/package.sh"), "--image", "--fast", "--bin", harness.binaries(), "--out", out,
           seconds=900)
    (archive,) = out.iterdir()
    return archive


@functools.cache
def load_image() -> str:
    """Returns its name with the tag."""
    output("podman", "load", "-i", build_image(), seconds=300)
    return "barnabas:" + build_image().name.split("-")[1]


class Container:
    def __init__(self, name: str) -> None:
        self.name = name

    def inspect(self) -> dict[str, Any]:
        return dict(json.loads(output("podman", "container", "inspect", self.name))[0])

    def execute(self, *words: Word, stdin: str = "", seconds: float = 120) -> subprocess.CompletedProcess[str]:
        return execute("podman", "exec", "-i", self.name, *words, stdin=stdin, seconds=seconds)

    def output(self, *words: Word, stdin: str = "", seconds: float = 120) -> str:
        return output("podman", "exec", "-i", self.name, *words, stdin=stdin, seconds=seconds)

    def log(self) -> str:
        ran = execute("podman", "logs", self.name)
        return ran.stdout + ran.stderr

    def wait_for(self, text: str = READY) -> Container:
        def found() -> bool:
            state, log = self.inspect()["State"], self.log()
            if text not in log and state["Status"] == "exited":
                raise Ended(f"exit code {state['ExitCode']}:\n{log[-4000:]}")
            return text in log

        wait_until(f"the log of {self.name} has {text!r}", found, 90, every=0.1)
        return self

    def wait(self) -> int:
        """Returns the exit code."""
        return int(output("podman", "wait", self.name))

    def stop(self) -> int:
        output("podman", "stop", "--time=60", self.name)
        return self.wait()

    def remove(self) -> None:
        output("podman", "rm", "--force", "--ignore", "--volumes", "--time=0", self.name)


class PodmanTest(unittest.TestCase):
    """Skipped, with the reason, on a machine that refuses containers."""

    @classmethod
    def setUpClass(cls) -> None:
        if podman_host.PLACE_VARIABLE not in os.environ:
            raise unittest.SkipTest(_skip_reason)

    def start(self, *words: Word) -> Container:
        """`podman run --detach WORDS`. The container is removed after the case."""
        container = Container(output("podman", "run", "--detach", *words).strip())
        self.addCleanup(container.remove)
        return container


def main(host_network: bool = False) -> None:
    """Runs the calling file again under podman_host.py. With `host_network`, containers can reach apt's sources."""
    global _skip_reason
    if podman_host.PLACE_VARIABLE not in os.environ:
        os.environ.pop("BARNABAS_OWN_NETWORK", None)  # it names another mount namespace
        try:
            sys.exit(podman_host.run([sys.executable, "-B", *sys.argv], host_network))
        except podman_host.RefusedError as error:
            _skip_reason = f"this machine refuses containers: {error}"
    else:
        # harness.main() empties this directory after a success, and podman's mounts must not be in it.
        os.environ["TEST_TMPDIR"] = str(new_directory())
    harness.main()
