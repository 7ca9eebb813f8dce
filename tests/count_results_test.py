"""The last line of tests/run.sh counts what ran, and nothing that did not pass looks like success."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
GOOD = '<testcase classname="A" name="good"/>'
BAD = '<testcase classname="A" name="bad"><failure>no</failure></testcase>'
DISABLED = '<testcase classname="A" name="disabled" status="notrun"/>'
SKIPPED = '<testcase classname="A" name="skipped"><skipped>no mount\nhere</skipped></testcase>'


class CountResults(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory, self.events = directory.name, []

    def path(self, name, text):
        path = os.path.join(self.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def configured(self, label, kind="cc_test rule"):
        self.events.append({"id": {"targetConfigured": {"label": label}},
                            "configured": {"targetKind": kind}})

    def ran(self, label, status, *cases, attempt=1, shard=1):
        self.configured(label)
        out = []
        if cases:
            xml = self.path(f"{len(self.events)}.xml", f"<testsuite>{''.join(cases)}</testsuite>")
            out = [{"name": "test.xml", "uri": "file://" + xml}]
        self.events.append({"id": {"testResult": {"label": label, "attempt": attempt,
                                                  "shard": shard}},
                            "testResult": {"status": status, "testActionOutput": out}})

    def summary(self, label, status):
        self.events.append({"id": {"testSummary": {"label": label}},
                            "testSummary": {"overallStatus": status}})

    def counted(self, bazel_status=0, *more):
        """(last line, exit code, everything printed)"""
        events = self.path("events", "".join(json.dumps(e) + "\n" for e in self.events))
        ran = subprocess.run(
            [sys.executable, "-B", os.path.join(HERE, "count_results.py"), events,
             str(bazel_status), *map(str, more)], capture_output=True, text=True, check=False)
        self.assertEqual(ran.stderr, "")
        return ran.stdout.splitlines()[-1], ran.returncode, ran.stdout

    def test_cases_are_counted_and_the_skipped_ones_apart_by_name_with_the_reason(self):
        self.ran("//a:one_test", "PASSED", GOOD, GOOD, SKIPPED, DISABLED)
        self.ran("//b:two_test", "PASSED", GOOD)
        self.assertEqual(self.counted(), ("3 passed, 0 failed", 0, (
            "SKIPPED //a:one_test A.skipped: no mount here\n"
            "SKIPPED //a:one_test A.disabled: disabled\n"
            "2 skipped\n3 passed, 0 failed\n")))

    def test_what_an_interrupted_run_did_not_come_to_has_failed(self):
        self.ran("//a:one_test", "PASSED", GOOD)
        self.configured("//b:two_test")
        self.events.append({"id": {"testSummary": {"label": "//b:two_test"}},
                            "aborted": {"reason": "USER_INTERRUPTED"}})
        self.assertEqual(self.counted(8)[:2], ("1 passed, 1 failed", 1))

    def test_running_out_of_time_is_reported_and_only_a_finding_fails(self):
        self.configured("//a:waiting_test")
        self.ran("//a:running_test", "INCOMPLETE")
        last, code, said = self.counted(124)
        self.assertEqual((last, code), ("0 passed, 0 failed", 0))
        self.assertIn("SKIPPED //a:waiting_test: out of time", said)
        self.assertIn("SKIPPED //a:running_test: out of time", said)
        self.ran("//a:one_test", "FAILED", GOOD, BAD)
        self.events.append({"id": {"targetCompleted": {"label": "//a:broken_test"}}, "completed": {}})
        self.assertEqual(self.counted(124)[:2], ("1 passed, 2 failed", 1))

    def test_a_failed_case_is_named(self):
        self.ran("//a:one_test", "FAILED", GOOD, BAD)
        self.assertEqual(self.counted(3), (
            "1 passed, 1 failed", 1, "FAILED //a:one_test A.bad\n1 passed, 1 failed\n"))

    def test_a_target_that_crashes_or_times_out_is_a_failure_whatever_its_cases_say(self):
        self.ran("//a:crashed_test", "FAILED", GOOD, GOOD)
        self.ran("//a:hung_test", "TIMEOUT")
        last, code, said = self.counted(3)
        self.assertEqual((last, code), ("2 passed, 2 failed", 1))
        self.assertIn("FAILED //a:hung_test TIMEOUT", said)

    def test_a_target_that_does_not_build_or_never_ran_is_a_failure(self):
        self.ran("//a:one_test", "PASSED", GOOD)
        self.configured("//a:broken_test")
        self.configured("//a:library", "cc_library rule")
        self.summary("//a:never_test", "NO_STATUS")
        last, code, said = self.counted(1)
        self.assertEqual((last, code), ("1 passed, 2 failed", 1))
        self.assertIn("FAILED //a:broken_test FAILED_TO_BUILD", said)
        self.assertIn("FAILED //a:never_test NO_STATUS", said)

    def test_the_last_attempt_counts_and_each_shard(self):
        self.ran("//a:one_test", "FAILED", BAD, attempt=1)
        self.ran("//a:one_test", "PASSED", GOOD, attempt=2)
        self.ran("//a:one_test", "PASSED", GOOD, shard=2)
        self.assertEqual(self.counted()[:2], ("2 passed, 0 failed", 0))

    def test_what_bazel_itself_finds_wrong_is_a_failure(self):
        self.ran("//a:one_test", "PASSED", GOOD)
        for status in (1, 2, 4, 8, 37):
            self.assertEqual(self.counted(status)[:2], ("1 passed, 1 failed", 1))

    def test_nothing_at_all_is_no_success(self):
        self.assertEqual(self.counted()[:2], ("0 passed, 1 failed", 1))

    def test_a_filter_that_matches_no_case_is_no_success(self):
        self.ran("//a:one_test", "PASSED", "<!-- no case -->")
        self.assertEqual(self.counted()[:2], ("0 passed, 1 failed", 1))

    def test_a_run_that_skips_every_case_fails_even_beside_a_step_that_passed(self):
        self.ran("//a:one_test", "PASSED", SKIPPED)
        last, code, said = self.counted(0, "lint", 0)
        self.assertEqual((last, code), ("1 passed, 1 failed", 1))
        self.assertIn("FAILED events ran no test", said)

    def test_a_build_is_one_case(self):
        self.ran("//a:one_test", "PASSED", GOOD)
        self.assertEqual(self.counted(0, "lint", 0)[:2], ("2 passed, 0 failed", 0))
        self.assertEqual(self.counted(0, "lint", 1), (
            "1 passed, 1 failed", 1, "FAILED lint\n1 passed, 1 failed\n"))

    def test_a_step_that_cannot_run_is_named_and_does_not_pass(self):
        self.ran("//a:one_test", "PASSED", GOOD)
        last, code, said = self.counted(0, "lint", 77)
        self.assertEqual((last, code), ("1 passed, 0 failed", 0))
        self.assertIn("SKIPPED lint", said)

    def test_the_script_counts_even_where_nothing_can_be_installed_and_bazel_does_not_start(self):
        for name, text in {
                "deploy/install_deps.sh": "exit 1", "tests/clients/install.sh": "exit 1",
                "tests/requirements.txt": "", "tools/bazel": "exit 2", "tools/build/prune_cache.py": "",
                "bin/python3": f'[ "$2" = venv ] || exec {sys.executable} "$@"\n'
                               'mkdir -p "$3/bin"; ln -s /bin/false "$3/bin/pip"'}.items():
            os.makedirs(os.path.join(self.directory, os.path.dirname(name)), exist_ok=True)
            os.chmod(self.path(name, "#!/bin/sh\n" + text), 0o755)
        for name in ("run.sh", "client_setup.sh", "count_results.py", "part_results.py", "parts.sh", "report_times.py"):
            shutil.copy(os.path.join(HERE, name), os.path.join(self.directory, "tests"))
        ran = subprocess.run(
            [os.path.join(self.directory, "tests", "run.sh"), "--full=clients,lint"], capture_output=True, text=True,
            env={"PATH": f"{self.directory}/bin:{os.environ['PATH']}", "XDG_CACHE_HOME": self.directory})
        self.assertEqual((ran.returncode, ran.stdout.partition("  total\n")[2].splitlines()), (1, [
            "FAILED Debian packages", "FAILED Python clients", "FAILED other clients",
            "FAILED bazel exited with status 2", "FAILED Debian packages", "FAILED C++ lint", "FAILED JavaScript lint",
            "FAILED bazel exited with status 2", "0 passed, 8 failed"]), ran.stderr)

    def test_the_slowest_targets_that_ran_and_the_phases_are_printed(self):
        for label, more in {"//a:fast": {"testAttemptDurationMillis": "2000"},
                            "//a:slow": {"testAttemptDurationMillis": "61000"},
                            "//a:cached": {"testAttemptDurationMillis": "99000", "cachedLocally": True}}.items():
            self.ran(label, "PASSED")
            self.events[-1]["testResult"].update(more)
        self.counted()
        said = subprocess.check_output(
            [sys.executable, "-B", os.path.join(HERE, "report_times.py"), self.directory, "build", "125"], text=True)
        self.assertEqual(said, "Slowest targets:\n   1:01  //a:slow\n   0:02  //a:fast\nPhases:\n   2:05  build\n")

    def test_several_runs_are_added_up(self):
        self.ran("//a:one_test", "FAILED", GOOD, BAD)
        first = self.path("first", "".join(json.dumps(e) + "\n" for e in self.events))
        self.assertEqual(self.counted(3, first, 3)[:2], ("2 passed, 2 failed", 1))


if __name__ == "__main__":
    unittest.main()
