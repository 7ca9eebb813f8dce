"""Runs an example's processes, checks its results and cleans up. The applications do not import this."""

import json
import os
import random
import shutil
import signal
import string
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NoReturn

from deploy.cluster.ports import is_free

ROOT = Path(__file__).resolve().parents[2]
PATIENCE_SECONDS = 120
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

Word = str | int | Path


class Failed(Exception):
    """The example did not behave as described."""


def step(text: str) -> None:
    print(f"\n== {text}")


def check(claim: str, found: object, expected: object = True) -> None:
    if found != expected:
        raise Failed(f"{claim}\n  expected: {expected!r:.1000}\n  found:    {found!r:.1000}")
    print(f"ok: {claim}")


class Process:
    """A child process. Its output goes to PREFIX.out and PREFIX.err."""

    def __init__(self, prefix: Path, command: list[str], **options: Any) -> None:
        self.name = prefix.name
        self.out, self.err = Path(f"{prefix}.out"), Path(f"{prefix}.err")
        self.must_run = True
        with self.out.open("w") as out, self.err.open("w") as err:
            # In its own session, it does not get the terminal's Ctrl-C. We stop the processes in order.
            self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=err, text=True,
                                          start_new_session=True, **options)

    def write(self, lines: list[str]) -> None:
        assert self.child.stdin
        self.child.stdin.writelines(f"{line}\n" for line in lines)
        self.child.stdin.flush()

    def lines(self) -> list[str]:
        """The complete lines of its output so far."""
        return self.out.read_text().split("\n")[:-1]

    def finish(self, expected_code: int = 0) -> list[str]:
        """Closes its input, waits for its exit and returns its output."""
        self.must_run = False
        self.child.communicate(timeout=PATIENCE_SECONDS)
        if self.child.returncode != expected_code:
            self.fail()
        return self.lines()

    def stop(self) -> list[str]:
        self.child.terminate()
        return self.finish()

    def kill(self) -> None:
        self.must_run = False
        self.child.kill()
        self.child.wait()

    def fail(self) -> NoReturn:
        raise Failed(f"{self.name} exited with {self.child.returncode}\n{self.err.read_text()[-3000:]}")


class Example:
    def __init__(self) -> None:
        self.source = Path(sys.argv[0]).parent
        self.directory = Path(tempfile.mkdtemp(prefix=f"barnabas-{self.source.name}-"))
        self.cleanup = ExitStack()
        # wait() calls these. Each raises Failed if its server has exited.
        self.health_checks: list[Callable[[], None]] = []
        # The user's settings must not send a command to another cluster, or through a proxy.
        self.environment = {key: value for key, value in os.environ.items()
                            if not key.startswith(("BARNABAS_", "KAFKA_", "PG"))}
        self.environment.update(no_proxy="127.0.0.1", XDG_CONFIG_HOME=str(self.directory))
        self._processes: list[Process] = []
        self._ports: set[int] = set()

    def start(self, name: str, *command: Word, **options: Any) -> Process:
        options = {"cwd": self.directory, "env": self.environment, **options}
        prefix = self.directory / f"{len(self._processes):02}-{name}"
        process = Process(prefix, [str(word) for word in command], **options)
        self.cleanup.callback(process.kill)
        self._processes.append(process)
        return process

    def python(self, script: str, *arguments: Word) -> Process:
        """Starts a script of this example."""
        return self.start(Path(script).stem, sys.executable, self.source / script, *arguments)

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not condition():
            for process in self._processes:
                if process.must_run and process.child.poll() is not None:
                    process.fail()
            for health_check in self.health_checks:
                health_check()
            if time.monotonic() > deadline:
                raise Failed(f"waited {PATIENCE_SECONDS} s until {what}")
            time.sleep(0.2)

    def free_ports(self, count: int = 1) -> int:
        """The first of `count` consecutive free ports, below the range of outgoing connections."""
        while True:
            first = random.randrange(10000, 32000)
            ports = set(range(first, first + count))
            if not ports & self._ports and all(map(is_free, ports)):
                self._ports |= ports
                return first

    def render(self, template: str, **values: Word) -> Path:
        """Copies a file of this example and fills in each ${NAME}."""
        descriptor, path = tempfile.mkstemp(suffix=f"-{template}", dir=self.directory)
        with open(descriptor, "w") as file:
            file.write(string.Template((self.source / template).read_text()).substitute(values))
        return Path(path)


def parse(lines: list[str]) -> list[Any]:
    return [json.loads(line) for line in lines]


def run(demo: Callable[[Example], None]) -> NoReturn:
    """Runs the demo, stops all that it started, and exits. Keeps the logs unless it passed or was interrupted."""
    def ignore_signals() -> None:
        for number in STOP_SIGNALS:
            signal.signal(number, signal.SIG_IGN)

    def interrupt(number: int, _: object) -> None:
        ignore_signals()
        sys.exit(128 + number)

    example = Example()
    for number in STOP_SIGNALS:
        signal.signal(number, interrupt)
    try:
        with example.cleanup:
            try:
                demo(example)
            finally:
                ignore_signals()
                step("Stop all processes")
    except SystemExit:
        shutil.rmtree(example.directory)
        raise
    except Exception as error:
        print(f"FAILED: {error}\nThe logs are in {example.directory}", file=sys.stderr)
        if isinstance(error, Failed):
            sys.exit(1)
        raise
    shutil.rmtree(example.directory)
    print("PASSED")
    sys.exit(0)
