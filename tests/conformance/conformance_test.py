"""The runner reads outputs, compares results and gives its verdict correctly. No cluster is started."""

import contextlib
import io
import sys
import tempfile
import types
import unittest
from pathlib import Path
from unittest import mock

import conformance
import harness
import layouts
import outputs
import results
import worker
from model import FAILED, PASSED, SKIPPED, Job, Suite


class ExampleSuite(Suite):
    name, client, version, tests, layout = "client", "Client", "1.0", "its own", layouts.SINGLE


SUITE = ExampleSuite()


def result(**cases):
    return {"cases": cases, "repeated": [], "seconds": 1, "cpu": 1}


class Outputs(unittest.TestCase):
    def test_go_counts_the_innermost_tests(self):
        output = ("=== RUN   A\n=== RUN   A/one\n=== RUN   A/two\n--- FAIL: A (1s)\n    --- PASS: A/one (0s)\n"
                  "    --- FAIL: A/two (0s)\n=== RUN   AB\n--- SKIP: AB (0s)\n"
                  "=== RUN   C\n=== RUN   C/one\n--- FAIL: C (0s)\n    --- PASS: C/one (0s)\n=== RUN   D\npanic: x\n")
        self.assertEqual(outputs.go_test(output),
                         {"A/one": PASSED, "A/two": FAILED, "AB": SKIPPED, "C": FAILED, "C/one": PASSED, "D": FAILED})

    def test_pytest_counts_a_failed_teardown_and_a_test_that_never_ended(self):
        output = ("x.py::a[lz4] PASSED [ 25%]\nx.py::b SKIPPED (why) [ 50%]\nx.py::c PASSED [ 75%]\n"
                  "x.py::c ERROR [ 75%]\nx.py::d ")
        self.assertEqual(outputs.pytest(output), {"a[lz4]": PASSED, "b": SKIPPED, "c": FAILED, "d": FAILED})

    def test_librdkafka_passes_a_subtest_only_if_it_ran(self):
        summary = "|\x1b[32m 0001_a      |     PASSED |   1.0s \x1b[0m|\n"
        self.assertEqual(outputs.librdkafka(summary, ["0001_a", "0001_b"]), {"0001_a": PASSED, "0001_b": FAILED})
        self.assertEqual(outputs.librdkafka(summary, ["0001_a"], "f"), {"0001_a": SKIPPED})
        for lines, outcome in (("[ f:12 ]\n[ f:12: PASS (1.00s) ]\n", PASSED), ("[ f:12 ]\n", PASSED),
                               ("[ f:12 ]\n[ f:12: SKIP: why ]\n", SKIPPED), ("[ ff:12 ]\n", SKIPPED)):
            self.assertEqual(outputs.librdkafka(lines + summary, ["0001_a"], "f"), {"0001_a": outcome})

    def test_librdkafka_may_abort_before_its_summary(self):
        output = '== Test 0001_a PASSED ==\n### Test "0001_b (f:12)" failed\n== Test 0001_b PASSED ==\n'
        self.assertEqual(outputs.librdkafka(output, ["0001_a", "0001_b"]), {"0001_a": PASSED, "0001_b": FAILED})


class Jobs(unittest.TestCase):
    def cases_of(self, program, seconds=60):
        job = Job("job", lambda _: [sys.executable, "-uc", program], outputs.go_test, seconds=seconds)
        with tempfile.TemporaryDirectory(dir=harness.temporary()) as folder:
            return worker.execute(job, [], Path(folder) / "log")["cases"]

    def test_a_job_fails_if_it_reports_nothing_crashes_or_hangs(self):
        self.assertEqual(self.cases_of("print('--- PASS: a')"), {"a": PASSED})
        self.assertEqual(self.cases_of("pass"), {"job": FAILED})
        self.assertEqual(self.cases_of("print('--- PASS: a'); exit(3)"), {"a": PASSED, "job": FAILED})
        self.assertEqual(self.cases_of("import signal; signal.pause()", seconds=1), {"job": FAILED})

    def test_a_second_attempt_changes_only_the_repeated_cases(self):
        merged = worker.with_second_attempt(result(a=PASSED, b=FAILED, c=FAILED, listed=FAILED),
                                            result(a=FAILED, b=PASSED, listed=PASSED), ["b", "c"])
        self.assertEqual(merged["cases"], {"a": PASSED, "b": PASSED, "c": FAILED, "listed": FAILED})
        self.assertEqual(merged["repeated"], ["b"])


class Verdict(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir=harness.temporary())))
        self.store, self.page = results.Store(self.folder), self.folder / "page.md"
        self.enterContext(mock.patch.multiple(conformance, HERE=self.folder, PAGE=self.page))
        self.enterContext(mock.patch.object(conformance.suites, "BY_NAME", {SUITE.name: SUITE}))
        self.enterContext(mock.patch.object(conformance.page, "api_names", lambda: {0: "Produce"}))
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def judge(self, kafka, barnabas, reasons="", produce=(0, 13)):
        (self.folder / "differences.toml").write_text(reasons)
        for system, jobs, versions in (("kafka", kafka, (0, 13)), ("barnabas", barnabas, produce)):
            self.store.set_jobs(system, SUITE, jobs)
            self.store.set_apis(system, {0: versions})
        return conformance.judge(self.store, [SUITE])

    def test_a_case_that_passes_only_on_kafka_needs_a_reason(self):
        kafka = {"job": result(a=PASSED, b=PASSED)}
        reason = '[[test]]\nsuites = ["client"]\ncases = ["b*"]\nreason = "By design."'
        for cases in ({"b": FAILED}, {"b": SKIPPED}, {}):
            barnabas = {"job": result(a=PASSED, **cases)}
            self.assertEqual(self.judge(kafka, barnabas), 1)
            self.assertIn("| client: `b` | **Not explained.** |", self.page.read_text())
            self.assertEqual(self.judge(kafka, barnabas, reason.replace("client", "other")), 1)
            self.assertEqual(self.judge(kafka, barnabas, reason), 0)
            self.assertIn("| client: `b` | By design. |", self.page.read_text())
            self.assertIn("Of the 2 that pass on Kafka,\n**1 pass on Barnabas**", self.page.read_text())

    def test_a_case_that_fails_on_kafka_needs_none(self):
        self.assertEqual(self.judge({"job": result(a=FAILED, b=FAILED)}, {"job": result(a=FAILED, b=PASSED)}), 0)
        self.assertIn("| fails on both | `a` |\n| `client` | fails only on Kafka | `b` |", self.page.read_text())

    def test_a_missing_api_version_needs_a_reason(self):
        jobs = {"job": result(a=PASSED)}
        self.assertEqual(self.judge(jobs, jobs, produce=(0, 12)), 1)
        self.assertEqual(self.judge(jobs, jobs, '[api]\nProduce = "Later."', produce=(0, 12)), 0)
        self.assertIn("| 0 | Produce | 0-13 | 0-12 | Later. |", self.page.read_text())

    def test_incomplete_results_are_published_only_on_request_and_say_so(self):
        self.judge({"one": result(a=PASSED), "two": result(b=PASSED)}, {"one": result(a=PASSED)})
        self.assertFalse(self.page.exists())
        self.assertIn("not run on both systems: all or part of client", self.printed.getvalue())
        self.assertEqual(conformance.judge(self.store, [SUITE], write_partial=True), 2)
        self.assertIn("not counted: all or part of `client`", self.page.read_text())

    def test_results_of_another_client_version_are_not_used(self):
        self.store.set_jobs("kafka", SUITE, {"job": result(a=PASSED)})
        self.assertEqual(self.store.jobs("kafka", types.SimpleNamespace(name="client", version="2.0")), {})


if __name__ == "__main__":
    harness.main()
