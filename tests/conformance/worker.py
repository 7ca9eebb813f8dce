"""Runs jobs side by side on one cluster, and stores their results. conformance.py starts it in new namespaces.

    worker.py SYSTEM RESULTS PARALLEL SUITE=JOB,JOB...
"""

import concurrent.futures
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import clusters
import results
import suites
from model import CACHE, FAILED, HERE, PASSED, CannotRun


def execute(job, only, log):
    """Runs the job once, for the named cases or for all."""
    log.parent.mkdir(parents=True, exist_ok=True)
    began = time.monotonic()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch, log.open("w") as output:
        # Not the caller's environment: its proxies and Kafka settings must not reach the tests.
        environment = {"PATH": os.environ["PATH"], "HOME": scratch, "TMPDIR": scratch, **job.environment}
        process = subprocess.Popen([shutil.which("timeout"), "-s", "KILL", str(job.seconds), *job.command(only)],
                                   cwd=job.directory or scratch, env={k: str(v) for k, v in environment.items()},
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    cases = job.parse(log.read_text(errors="replace"))
    if not cases or (process.returncode != 0 and FAILED not in cases.values()):
        cases[job.name] = FAILED
    return {"cases": cases, "repeated": [], "seconds": round(time.monotonic() - began, 1),
            "cpu": round(usage.ru_utime + usage.ru_stime, 1)}


def with_second_attempt(first, second, cases):
    """The first result, updated for the repeated cases and for those that the first attempt did not reach."""
    merged = {case: outcome for case, outcome in first["cases"].items() if case not in cases}
    for case, outcome in second["cases"].items():
        merged.setdefault(case, outcome)
    # A case that the second attempt lacks keeps its failure, unless that attempt passed as a whole.
    if FAILED in second["cases"].values():
        for case in cases:
            merged.setdefault(case, FAILED)
    return {**first, "cases": merged, "repeated": [case for case in cases if merged.get(case, PASSED) == PASSED]}


def unexpected_failures(system, suite, job_name, store, reasons):
    """The cases that get a second attempt: many tests assert times, which a busy machine misses."""
    cases = store.jobs(system, suite)[job_name]["cases"]
    failed = [case for case, outcome in cases.items() if outcome == FAILED]
    if system == "kafka":
        return failed
    kafka = results.cases_of(store.jobs("kafka", suite))
    return [case for case in failed if kafka.get(case) != FAILED and not reasons.of_case(suite.name, case)]


class Worker:
    def __init__(self, system, store):
        self.system, self.store, self.lock = system, store, threading.Lock()
        self.reasons = results.Reasons((HERE / "differences.toml").read_text())

    def attempt(self, suite, job):
        """A job with a stored result gets its second attempt."""
        first = self.store.jobs(self.system, suite).get(job.name)
        if first is None:
            result = execute(job, [], self.store.log(self.system, suite, job.name))
        else:
            failed = unexpected_failures(self.system, suite, job.name, self.store, self.reasons)
            log = self.store.log(self.system, suite, job.name + ".second")
            result = with_second_attempt(first, execute(job, [] if job.name in failed else failed, log), failed)
        outcomes = list(result["cases"].values())
        counts = ", ".join(f"{outcomes.count(outcome)} {outcome}" for outcome in sorted(set(outcomes)))
        with self.lock:
            self.store.set_jobs(self.system, suite, {**self.store.jobs(self.system, suite), job.name: result})
            print(f"{self.system} {suite.name} {job.name}: {counts} ({result['seconds']:.0f} s)", flush=True)

    def run(self, work, parallel):
        seconds = {(suite.name, name): job["seconds"] for suite in {suite for suite, _ in work}
                   for system in ("kafka", "barnabas") for name, job in self.store.jobs(system, suite).items()}
        work.sort(key=lambda item: -seconds.get((item[0].name, item[1].name), item[1].seconds / 10))
        with concurrent.futures.ThreadPoolExecutor(parallel) as pool:
            for done in [pool.submit(self.attempt, suite, job) for suite, job in work]:
                done.result()


def main(system, folder, parallel, *selections):
    if os.getpid() != 1 or subprocess.check_output(["ip", "-o", "link", "show", "up"]):
        raise CannotRun("the worker needs new PID and network namespaces")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    work = []
    for name, _, jobs in (selection.partition("=") for selection in selections):
        work += [(suites.BY_NAME[name], job) for job in suites.BY_NAME[name].jobs() if job.name in jobs.split(",")]
    layout, store = work[0][0].layout, results.Store(Path(folder))
    # It stays until the layout is started again, for its logs.
    data = CACHE / "clusters" / f"{system}-{layout.name}"
    shutil.rmtree(data, ignore_errors=True)
    data.mkdir(parents=True)
    cluster = clusters.start(system, layout, data)
    store.set_apis(system, clusters.api_versions(layout))
    Worker(system, store).run(work, int(parallel))
    if dead := cluster.dead():
        raise CannotRun(f"ended during the tests, see {data}: {'; '.join(dead)}")


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except CannotRun as error:
        sys.exit(str(error))
