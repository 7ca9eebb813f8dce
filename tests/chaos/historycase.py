"""The base of the checker's tests, which write their histories by hand."""

import itertools
import json
import tempfile
import unittest
from pathlib import Path

import checks
import harness
from history import (
    ACK,
    COMMIT_ACKED,
    COMMIT_READ,
    COMMIT_SENT,
    END,
    READ,
    SEND,
    Guarantee,
    History,
    Writer,
    write_run,
)

LAST = 999_999_999  # a record that is written and read after healing


class HistoryTest(unittest.TestCase):
    """Writes a history of one topic with one partition. Each step happens after the one before."""

    def setUp(self):
        self.begin()

    def begin(self, **guarantee):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=harness.temporary())))
        self.guarantee = Guarantee(partitions=1, **guarantee)
        self.clock, self.writers = itertools.count(1_000_000, 1_000_000), {}
        write_run(self.directory, {"t": self.guarantee}, command="run.sh")
        self.event("start")

    def add(self, client, kind, value=0, offset=-1, detail=0, partition=0):
        if client not in self.writers:
            self.writers[client] = self.enterContext(Writer(self.directory, "t", client))
        self.writers[client].add(kind, partition, value, offset, detail, at=next(self.clock))

    def event(self, kind, **fields):
        with open(self.directory / "suite.jsonl", "a") as file:
            file.write(json.dumps({"kind": kind, "time": next(self.clock), **fields}) + "\n")

    def fault(self, name="kill-leader", text="killed broker-1", confirmed=True):
        self.event("fault", name=name, text=text, began=next(self.clock), confirmed=confirmed, evidence=text)

    def send(self, value, outcome=ACK, offset=-1, key=0):
        self.add("producer", SEND, value, detail=key)
        if outcome:
            self.add("producer", outcome, value, offset)

    def commit(self, offset, acked=True):
        began = next(self.clock)
        self.add("member", COMMIT_SENT, began, offset)
        if acked:
            self.add("member", COMMIT_ACKED, began, offset)
        return began

    def fetch(self, offset, began=None):
        self.add("observer", COMMIT_READ, began or next(self.clock), offset)

    def change(self, state, acked=True, kind="change"):
        for step in ["sent", "acked"][:1 + acked]:
            self.event(f"{kind} {step}", topic="a", state=state)

    def finish(self, log=(), end=True):
        """Heals, makes progress, and reads `log`: the records from offset 0, with None for a hole."""
        self.event("healed")
        self.send(LAST, offset=LAST, key=LAST)
        self.add("probe-1", READ, LAST, LAST)
        self.commit(LAST)
        for offset, value in enumerate(log):
            if value is not None:
                self.add("final", READ, value, offset)
        if end:
            self.add("final", READ, LAST, LAST)
            self.add("final", END, offset=LAST + 1)

    def check(self):
        for writer in self.writers.values():
            writer.flush()
        return checks.check(History(self.directory))

    def expect(self, counts):
        findings = self.check()
        self.assertEqual(dict(findings.counts), counts, findings.examples)
        return findings
