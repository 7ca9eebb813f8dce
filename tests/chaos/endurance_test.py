"""The verdict of an endurance run, on made-up samples."""

import os
import tempfile
import unittest
from pathlib import Path

import harness
from endurance import levels, verdict
from endurance.run import Result


def run_with(memory_at, minutes=60):
    return Result(times=[60.0 * minute for minute in range(1, minutes + 1)],
                  samples=[{(levels.MEMORY, "broker-1"): memory_at(minute)} for minute in range(minutes)])


class Verdict(unittest.TestCase):
    def test_a_steady_leak_is_a_violation(self):
        status, line = verdict.verdict(run_with(lambda minute: 40 + minute / 4))
        self.assertEqual(status, 1)
        self.assertIn("still growing: broker-1: Memory, MiB from 49.2 to 54.2", line)

    def test_early_growth_a_sawtooth_and_a_spike_are_clean(self):
        for memory_at in (lambda minute: 40 + 5 * min(minute, 15), lambda minute: 40 + 10 * (minute % 4),
                          lambda minute: 40 + 2 * ((minute + 2) % 12), lambda minute: 400 if minute == 58 else 40):
            self.assertEqual(verdict.verdict(run_with(memory_at))[0], 0)

    def test_a_short_run_is_not_called_clean(self):
        self.assertEqual(verdict.verdict(run_with(lambda _: 40, minutes=29))[0], 2)

    def test_a_failed_step_is_a_violation_and_its_error_stays_text(self):
        result = Result(failures=[("topics", "<script>")])
        self.assertEqual(verdict.verdict(result)[0], 1)
        self.assertIn("&lt;script&gt;", verdict.render(result, ""))

    def test_the_report_plots_each_sample(self):
        self.assertEqual(verdict.render(run_with(float), "").count("h0"), 60)


class Samples(unittest.TestCase):
    def test_files_count_except_the_text_logs(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=harness.temporary())))
        for name in ("t-0/0.log", "logs/broker.INFO"):
            (directory / name).parent.mkdir()
            (directory / name).write_bytes(bytes(1 << 19))
        self.assertEqual(levels.sample_directories("b", [directory], levels.DATA),
                         {(levels.FILES, "b"): 2, (levels.DATA, "b"): 0.5})

    def test_an_open_file_is_one_more_descriptor(self):
        before = levels.sample_process("p", os.getpid())
        with open(os.devnull, "rb"):
            after = levels.sample_process("p", os.getpid())
        self.assertEqual(after[levels.DESCRIPTORS, "p"], before[levels.DESCRIPTORS, "p"] + 1)


if __name__ == "__main__":
    harness.main()
