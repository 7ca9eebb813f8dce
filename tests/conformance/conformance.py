"""Runs the same client tests on Barnabas and Apache Kafka, and writes the compatibility table.

Without --system, Barnabas runs every job, and Apache Kafka those for which no result is stored.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import clusters
import fetch
import page
import results
import suites
import worker
from model import CACHE, FAILED, HERE, ROOT, SYSTEMS, CannotRun

PAGE = ROOT / "docs/reference/compatibility.md"
# Beyond this the suites run one after the other, each on a new cluster. Side by side, their clients starve each other
# of CPU time, and with a few thousand partitions Kafka misses the tests' time limits.
MAX_JOBS_TOGETHER = 150


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/conformance/run.sh", description=__doc__)
    parser.add_argument("--system", choices=SYSTEMS, help="run only this system, whatever is stored")
    parser.add_argument("--suite", metavar="NAME,...", help="run only these suites")
    parser.add_argument("--job", metavar="REGEX", default="", help="run only the jobs whose names match")
    parser.add_argument("--failed", action="store_true", help="run only the jobs with a stored failure or no result")
    parser.add_argument("--once", action="store_true", help="do not repeat unexpected failures on a new cluster")
    parser.add_argument("--parallel", metavar="N", type=int, default=16, help="jobs at a time on each cluster (16)")
    parser.add_argument("--results", metavar="DIR", type=Path, default=CACHE / "results",
                        help="where results and logs are kept (%(default)s)")
    parser.add_argument("--list", action="store_true", help="list the suites and exit")
    parser.add_argument("--report", action="store_true", help="run nothing; judge and publish the stored results")
    arguments = parser.parse_args()
    names = arguments.suite.split(",") if arguments.suite else list(suites.BY_NAME)
    if unknown := [name for name in names if name not in suites.BY_NAME]:
        parser.error(f"unknown suite {unknown[0]}; see --list")
    if arguments.parallel < 1:
        parser.error("--parallel must be at least 1")
    arguments.suites = [suites.BY_NAME[name] for name in names]
    return arguments


def namespace_command():
    """Many upstream tests connect to localhost:9092, so they must not see the machine's network."""
    unshare = ["unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"]
    for command in (unshare, [*unshare, "--map-root-user"]):
        if subprocess.run([*command, "true"], capture_output=True).returncode == 0:
            return command
    raise CannotRun("cannot create network and PID namespaces; run as root, or allow user namespaces")


def build_binaries():
    if not os.environ.get("BARNABAS_BIN"):
        targets = {"barnabas-broker": "broker", "barnabas-controller": "controller", "barnabas": "cli"}
        fetch.run("tools/bazel", "build", *(f"//{package}:{name}" for name, package in targets.items()),
                  directory=ROOT)
        (CACHE / "bin").mkdir(parents=True, exist_ok=True)
        for name, package in targets.items():
            (CACHE / "bin" / name).unlink(missing_ok=True)
            shutil.copy(ROOT / "bazel-bin" / package / name, CACHE / "bin")
    os.environ["BARNABAS_BIN"] = os.path.abspath(os.environ.get("BARNABAS_BIN") or CACHE / "bin")


def select_jobs(system, suite, store, arguments):
    """Also drops the stored results of the selected jobs, and of jobs that no longer exist."""
    stored, names = store.jobs(system, suite), [job.name for job in suite.jobs()]
    selected = [name for name in names if re.search(arguments.job, name)]
    if arguments.failed:
        selected = [name for name in selected if name not in stored or FAILED in stored[name]["cases"].values()]
    if system == "kafka" and not arguments.system:
        selected = [name for name in selected if name not in stored]
    store.set_jobs(system, suite, {name: stored[name] for name in names if name in stored and name not in selected})
    return selected


def run_workers(system, store, parallel, jobs):
    """Runs {suite: job names} on new clusters, one for each layout."""
    selections = {}
    for suite, names in jobs.items():
        if names:
            selections.setdefault(suite.layout.name, []).append(f"{suite.name}={','.join(names)}")
    if selections and system == "kafka":
        clusters.kafka_class_path()
    processes = [subprocess.Popen([*namespace_command(), sys.executable, "-B", HERE / "worker.py", system, store.folder,
                                   str(parallel), *selection]) for selection in selections.values()]
    try:
        if any([process.wait() for process in processes]):
            raise CannotRun(f"a cluster of {system} failed")
    finally:
        for process in processes:
            process.kill()


def run_system(system, store, arguments, reasons):
    jobs = {suite: select_jobs(system, suite, store, arguments) for suite in arguments.suites}
    separately = sum(map(len, jobs.values())) > MAX_JOBS_TOGETHER
    for part in [{suite: names} for suite, names in jobs.items()] if separately else [jobs]:
        run_workers(system, store, arguments.parallel, part)
    failed = {suite: [name for name in names if worker.unexpected_failures(system, suite, name, store, reasons)]
              for suite, names in jobs.items()}
    if not arguments.once:
        run_workers(system, store, (arguments.parallel + 1) // 2, failed)


def run(store, arguments, reasons):
    namespace_command()
    build_binaries()
    for suite in arguments.suites:
        suite.prepare()
        if suite.layout.proxied:
            clusters.toxiproxy()
    for system in [arguments.system] if arguments.system else SYSTEMS:
        run_system(system, store, arguments, reasons)


def judge(store, selected, write_partial=False):
    """Prints the verdict on the selected suites and returns the exit code. Writes the page if all suites have run."""
    reasons = results.Reasons((HERE / "differences.toml").read_text())
    comparisons = [results.Comparison.of(suite, store, reasons) for suite in suites.BY_NAME.values()]
    apis = {system: store.apis(system) for system in SYSTEMS}
    lacking = [one.suite for one in comparisons if one.one_sided or not one.kafka]
    if lacking:
        print(f"not run on both systems: all or part of {', '.join(suite.name for suite in lacking)}")
    if all(apis.values()) and (write_partial or not lacking):
        PAGE.write_text(page.render(comparisons, apis, reasons))
        print(f"wrote {PAGE}")

    unlisted = [f"{one.suite.name} {case}" for one in comparisons if one.suite in selected
                for case, reason in one.differences.items() if not reason]
    if all(apis.values()):
        names = page.api_names()
        unlisted += [f"API {names[key]}" for key in results.missing_apis(apis["kafka"], apis["barnabas"])
                     if names[key] not in reasons.apis]
    for name in unlisted:
        print(f"NOT LISTED in differences.toml: {name}")
    compared = [one for one in comparisons if one.suite in selected]
    print(f"{sum(len(one.kafka) for one in compared)} cases compared, "
          f"{sum(len(one.differences) for one in compared)} pass only on Apache Kafka, "
          f"{len(unlisted)} differences are not listed. Logs: {store.folder}")
    return 1 if unlisted else 2 if write_partial and set(lacking) & set(selected) else 0


def main():
    arguments = parse_arguments()
    if arguments.list:
        for suite in arguments.suites:
            print(f"{suite.name:28} {suite.client} {suite.version}: {suite.tests}")
        return 0
    store = results.Store(arguments.results.resolve())
    try:
        if not arguments.report:
            run(store, arguments, results.Reasons((HERE / "differences.toml").read_text()))
    except (CannotRun, KeyboardInterrupt) as error:
        print(f"COULD NOT RUN: {str(error) or 'interrupted'}", file=sys.stderr)
        return 2
    return judge(store, arguments.suites, write_partial=arguments.report)


if __name__ == "__main__":
    sys.exit(main())
