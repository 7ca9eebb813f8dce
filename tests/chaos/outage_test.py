"""The measure of an outage, and the verdict on a gray fault, with made-up times."""

import tempfile
import unittest
from pathlib import Path
from unittest import mock

import gray_round
import harness
import history
from faults import Fault, Gray
from outage import SECOND, Write, Writes, measure

MS = SECOND // 1000
BEGAN = 100 * SECOND


def outage_of(wait_ms, seconds=20):
    """One write each 10 ms. During the fault, `wait_ms` gets the time of a write, and returns None if it never ends."""
    now, writes = BEGAN + seconds * SECOND, []
    for sent in range(BEGAN - 4 * SECOND, now, 10 * MS):
        wait = 5 if sent < BEGAN else wait_ms((sent - BEGAN) / SECOND)
        writes.append(Write(sent, None if wait is None or sent + wait * MS > now else sent + round(wait * MS)))
    return measure(writes, BEGAN, now)


class Measure(unittest.TestCase):
    def expect(self, wait_ms, resumed, recovered):
        outage = outage_of(wait_ms)
        self.assertEqual((outage.resumed, outage.recovered), (resumed, recovered))

    def test_a_fault_without_effect_has_no_outage(self):
        self.expect(lambda at: 10, "no stall", "0.0 s")

    def test_a_stall_that_begins_late_counts_from_the_start_of_the_fault(self):
        self.expect(lambda at: (4 - at) * 1000 if 2 <= at < 4 else 5, "4.0 s", "4.0 s")

    def test_p99_recovers_after_the_writes_have_resumed(self):
        self.expect(lambda at: (3 - at) * 1000 if at < 3 else 50 if at < 8 else 5, "3.0 s", "7.9 s")

    def test_slow_writes_never_recover(self):
        self.expect(lambda at: 11, "no stall", "not within 14 s")

    def test_one_write_that_never_ends_is_a_lasting_stall(self):
        self.expect(lambda at: None if at == 1 else 5, "not within 14 s", "not within 14 s")

    def test_the_quiet_time_between_recurring_stalls_is_no_recovery(self):
        for seconds in range(6, 30):
            outage = outage_of(lambda at: max((2 - at % 5) * 1000, 5), seconds)
            self.assertEqual((outage.resume_seconds, outage.recovery_seconds), (None, None), seconds)

    def test_a_failed_write_is_a_stall(self):
        writes = [Write(BEGAN + SECOND, BEGAN + SECOND + MS, failed=True)]
        self.assertEqual(measure(writes, BEGAN, BEGAN + 20 * SECOND).resumed, "2.0 s")

    def test_without_writes_nothing_is_known(self):
        outage = measure([], BEGAN, BEGAN + 20 * SECOND)
        self.assertEqual((outage.resumed, outage.recovered), ("not within 14 s", "unknown"))


class Following(unittest.TestCase):
    def read(self, operations, transactional):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=harness.temporary())))
        with history.Writer(directory, "t", "p") as writer:
            writer.add(history.SEND, 0, 99, at=0)
            writer.flush()
            writes = Writes([directory / "t.p.ops"], transactional)
            for at, (kind, value) in enumerate(operations, 1):
                writer.add(kind, 0, value, at=at)
        return writes.read()

    def test_writes_from_before_the_start_are_ignored(self):
        operations = [(history.ACK, 99), (history.SEND, 1), (history.SEND, 2), (history.ACK, 1)]
        self.assertEqual(self.read(operations, False), [Write(2, 4), Write(3)])

    def test_a_transaction_that_did_not_commit_counts_towards_the_next(self):
        operations = [(history.TXN_BEGIN, 0), (history.TXN_BEGIN, 20), (history.ACK, 20), (history.ACK, 21)]
        self.assertEqual(self.read(operations, True), [Write(1, 3)])


class Verdict(unittest.TestCase):
    def events(self, gray, stalled=(), demoted=()):
        bed, clients = mock.Mock(), mock.Mock()
        bed.poll_until = lambda condition, seconds, every: condition()
        bed.demoted.return_value, clients.stalled_topics.return_value = set(demoted), stalled
        gray_round.GrayRound(bed, clients, []).hold(Fault("f", None, gray=gray), "text", 0)
        return [call.args[0] for call in bed.record.call_args_list]

    def test_every_gray_fault_needs_progress(self):
        self.assertEqual(self.events(Gray.PROGRESS), [])
        self.assertEqual(self.events(Gray.PROGRESS, stalled=["t"], demoted=["broker-1"]), ["lasting outage"])

    def test_a_fault_that_only_slows_writes_needs_a_demotion(self):
        self.assertEqual(self.events(Gray.DEMOTION, demoted=["broker-1"]), [])
        self.assertEqual(self.events(Gray.DEMOTION), ["lasting outage"])

    def test_an_overload_allows_no_demotion(self):
        self.assertEqual(self.events(Gray.NO_DEMOTION), [])
        self.assertEqual(self.events(Gray.NO_DEMOTION, demoted=["broker-1"]), ["needless demotion"])


if __name__ == "__main__":
    harness.main()
