"""Reads the outcomes of cases from the output of test programs. A case that began and did not end has failed."""

import re

from model import FAILED, PASSED, SKIPPED

_COLOURS = re.compile(r"\x1b\[[0-9;]*m")
_WORDS = {"PASS": PASSED, "FAIL": FAILED, "SKIP": SKIPPED,
          "PASSED": PASSED, "FAILED": FAILED, "SKIPPED": SKIPPED, "ERROR": FAILED, "XFAIL": SKIPPED, "XPASS": PASSED}


def go_test(output):
    """Output of `go test -v`, which the Java and JavaScript scenarios print too.

    Only the innermost tests count. An outer one counts if it failed and none of its subtests did.
    """
    cases = dict.fromkeys(re.findall(r"=== RUN +(\S+)", output), FAILED)
    cases.update((name, _WORDS[word]) for word, name in re.findall(r"--- (PASS|FAIL|SKIP): (\S+)", output))

    def counts(name):
        inner = [outcome for other, outcome in cases.items() if other.startswith(name + "/")]
        return not inner or (cases[name] == FAILED and FAILED not in inner)

    return {name: outcome for name, outcome in cases.items() if counts(name)}


def pytest(output):
    """Output of `pytest -v`. A test whose teardown failed has two lines, and the second counts."""
    lines = re.findall(r"^\S+\.py::(\S+) ?(PASSED|FAILED|SKIPPED|ERROR|XFAIL|XPASS)?", output, re.M)
    return {name: _WORDS.get(word, FAILED) for name, word in lines}


def librdkafka(output, tests, subtest=None):
    """Output of librdkafka's test-runner for these tests, or for one subtest of a single test."""
    output = _COLOURS.sub("", output)
    # After a failure the runner may abort before its summary.
    summary = dict(re.findall(r"= Test (\w+) (PASSED|SKIPPED) =", output))
    summary.update((test, "FAILED") for test in re.findall(r'^### Test "(\w+)', output, re.M))
    summary.update(re.findall(r"^\| (\w+) +\| +(\w+) \|", output, re.M))
    cases = {test: _WORDS.get(summary.get(test), FAILED) for test in tests}
    if subtest is None:
        return cases
    outcome = cases[tests[0]]
    lines = re.findall(rf"\[ {subtest}:\d+.*", output)  # one at the start of each call, and usually one at its end
    if outcome == PASSED and len(lines) <= 2 * sum(": SKIP: " in line for line in lines):
        outcome = SKIPPED
    return {tests[0]: outcome}
