"""Starts Apache Kafka for the tests, examples and benchmarks that run it beside Barnabas."""

import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

CLUSTER_ID = "kQ3sD1l0QDmKcC0b1a2c3w"
# JVM flags that trade peak speed for a quick start. Not for benchmarks.
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
EXIT_TIMEOUT_SECONDS = 120


def write_properties(path: Path, settings: Mapping[str, object]) -> Path:
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8")
    return path


class Server:
    """One JVM that runs Apache Kafka. The caller must end it with stop() or kill().

    `java` is the command up to the main class, and `options` go to Popen. A failure raises `error(message)`.
    """

    def __init__(self, java: Sequence[str], log: Path, error: Callable[[str], Exception] = RuntimeError,
                 **options: Any) -> None:
        self._java, self._log, self._error, self._options = java, log, error, options
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int | None:
        return self._process.pid if self._process else None

    def alive(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def check_alive(self) -> None:
        if not self.alive():
            raise self._failure("Apache Kafka exited")

    def format(self, properties: Path) -> None:
        tool = self._spawn("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", properties)
        try:
            if tool.wait(EXIT_TIMEOUT_SECONDS):
                raise self._failure("formatting failed")
        except subprocess.TimeoutExpired:
            raise self._failure(f"formatting took more than {EXIT_TIMEOUT_SECONDS} s") from None
        finally:
            tool.kill()
            tool.wait()

    def start(self, *arguments: str | Path, main: str = "kafka.Kafka") -> None:
        """Does not wait, because a node may need others to start. kafka.Kafka takes one properties file."""
        self._process = self._spawn(main, *arguments)

    def wait_until_started(self, seconds: float, message: str = "Kafka Server started") -> None:
        """Waits for `message` in the log. Apache Kafka logs the default one at level INFO."""
        deadline = time.monotonic() + seconds
        while message not in self._output():
            self.check_alive()
            if time.monotonic() > deadline:
                raise self._failure(f"Apache Kafka did not start in {seconds} s")
            time.sleep(0.2)

    def stop(self) -> None:
        if self._process:
            self._process.terminate()
            self._process.wait(EXIT_TIMEOUT_SECONDS)

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def _spawn(self, *words: str | Path) -> subprocess.Popen[bytes]:
        # Truncates the log, so that a restart does not find the previous start's message.
        with self._log.open("wb") as log:
            try:
                return subprocess.Popen([*self._java, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                        **self._options)
            except FileNotFoundError as error:
                raise self._error(f"{error}; run deploy/install_deps.sh --only=java") from error

    def _output(self) -> str:
        return self._log.read_text(encoding="utf-8", errors="replace")

    def _failure(self, reason: str) -> Exception:
        return self._error(f"{reason}: {self._output()[-3000:]}")
