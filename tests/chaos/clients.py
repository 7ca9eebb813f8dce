"""Starts, watches and stops the workloads' client processes."""

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import history
from client_main import KAFKA_ERROR_STATUS
from host import DIES_WITH_SUITE, CannotRun
from testbed import STOP_SECONDS, Stuck, Testbed, log_tail
from workloads import Workload

CLIENT_NICENESS = 5
# Of the workloads that record events instead of operations.
PROGRESS_EVENTS = {"admin": ["change acked", "setting acked", "level acked"], "schemas": ["record accepted"]}


class Clients:
    def __init__(self, bed: Testbed) -> None:
        self.bed = bed
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.acknowledged = 0
        self.positions: dict[Path, int] = {}
        self.latest: dict[tuple[str, int, int], int] = {}  # by topic, kind of operation and partition
        self.last_read: dict[str, int] = {}  # by TOPIC.CLIENT
        bed.cleanup.callback(self.kill)

    def log_path(self, name: str) -> Path:
        return self.bed.path / "log" / f"client-{name}.out"

    def start(self, workload: Workload, rate: int) -> None:
        program = workload.program() if workload.program and not workload.tasks else [
            sys.executable, "-B", str(Path(__file__).with_name("client_main.py"))]
        partitions = workload.guarantee.partitions if workload.guarantee else 0
        words = [self.bed.history, self.bed.bootstrap, workload.name, partitions, rate]
        with open(self.log_path(workload.name), "ab") as output:
            self.running[workload.name] = subprocess.Popen(
                [*DIES_WITH_SUITE, *program, *map(str, words)], stdin=subprocess.PIPE, stdout=output, stderr=output,
                env={**os.environ, "BARNABAS_BIN": self.bed.bin}, start_new_session=True)

    def lower_priority(self, workload: Workload) -> None:
        """Linux may give each session an equal share of the processors, so the many clients starve the brokers."""
        if not workload.needs_cpu and (child := self.running.get(workload.name)):
            with contextlib.suppress(OSError):
                Path(f"/proc/{child.pid}/autogroup").write_text(str(CLIENT_NICENESS), encoding="ascii")

    def note_exits(self) -> None:
        for name, child in list(self.running.items()):
            if (status := child.poll()) is None:
                continue
            del self.running[name]
            log = log_tail(self.log_path(name))
            if status == KAFKA_ERROR_STATUS:
                self.bed.record("exit", process=f"the {name} client", status=status, expected=False, log=log)
            elif status != 0:
                raise CannotRun(f"the {name} client failed with status {status}:\n{log}")

    def follow_history(self) -> None:
        for path in self.bed.history.glob("*.ops"):
            topic, position = path.name.split(".")[0], self.positions.get(path, 0)
            for kind, partition, _, at, _, _ in history.operations(path, position):
                position += 1
                self.acknowledged += kind == history.ACK
                if kind == history.READ:
                    self.last_read[path.stem] = at
                if at > self.latest.get((topic, kind, partition), 0):
                    self.latest[topic, kind, partition] = at
            self.positions[path] = position

    def progressed(self, since: int, writes_only: bool = False) -> bool:
        """Whether every running workload has succeeded on each of its partitions since then."""
        return not self.stalled(since, writes_only)

    def stalled(self, since: int, writes_only: bool = False) -> list[str]:
        """The workloads without such a success, or else the missing events."""
        names = self.stalled_topics(since, writes_only)
        wanted = {kind for name in self.running for kind in PROGRESS_EVENTS.get(name, [])}
        if names or writes_only or not wanted:
            return names
        events = history.History(self.bed.history).all_events
        return sorted(wanted - {event["kind"] for event in events if event["time"] > since})

    def stalled_topics(self, since: int, writes_only: bool = False) -> list[str]:
        self.follow_history()
        names = []
        for topic, guarantee in self.bed.topics.items():
            kinds = [history.ACK, history.READ, history.COMMIT_ACKED][:1 if writes_only else 2 + guarantee.group]
            kinds += [history.ACCEPT_CONFIRMED] if guarantee.shared and not writes_only else []
            if topic in self.running and any(self.latest.get((topic, kind, partition), 0) <= since
                                             for kind in kinds for partition in range(guarantee.partitions)):
                names.append(topic)
        return names

    def idle_successors(self) -> list[str]:
        """The hung clients whose successors have read nothing yet."""
        hangs = history.History(self.bed.history).events("hung client")
        self.follow_history()
        hung_at = {f"{hang['topic']}.{hang['client']}": hang["time"] for hang in hangs}
        return [name for name, at in hung_at.items() if self.last_read.get(name, 0) < at]

    def wait_for_successors(self, seconds: float) -> None:
        """The progress of a group's other members must not hide a successor that never joins."""
        if not self.bed.poll_until(lambda: not self.idle_successors(), seconds, every=0.2):
            raise Stuck("the successor of a hung client consumed nothing", ", ".join(self.idle_successors()))

    def stop(self, workloads: list[Workload]) -> None:
        """A client that hangs as it closes is killed without waiting for the longest drain time."""
        for child in self.running.values():
            assert child.stdin
            child.stdin.close()
        for workload in workloads:
            self.bed.poll_until(lambda name=workload.name: name not in self.running, workload.drain_seconds)
        self.bed.poll_until(lambda: not self.running, STOP_SECONDS)
        self.kill()

    def kill(self) -> None:
        for child in self.running.values():
            child.kill()
            child.wait()
        self.running.clear()
