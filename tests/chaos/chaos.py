"""Runs a cluster under faults, checks the clients' history, and prints a verdict.

Exit codes: 0 clean, 1 violation, 2 could not run. See docs/guide/chaos.md.
"""

import argparse
import contextlib
import json
import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import traceback
from pathlib import Path
from typing import NoReturn

import build
import checks
import faults
import harness
import report
import workloads
from cluster import Cluster, ClusterError
from endurance import verdict as endurance_verdict
from endurance.run import Endurance
from faults.gray import EVERY_LINK
from history import History
from host import CannotRun, run
from runner import Plan, Runner
from testbed import draw_settings

MAX_MINUTES = 24 * 60
ENDURANCE_MINUTES = 60
GRAY_ROUND_SECONDS = 30  # an estimate, for the size of the disks
MAX_RATE = 100_000
MAX_DISKS = 8
MAX_NETWORK_THREADS = 64
ENDURANCE_THREADS = 4
NOT_FOR_ENDURANCE = ["faults", "workloads", "disks", "topic_config", "mirror", "check", "json"]
BINARIES = ["barnabas", "barnabas-broker", "barnabas-controller"]
INTERRUPTS = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise CannotRun(f"{message} (see --help)")


def parse_options() -> argparse.Namespace:
    lists = [textwrap.fill(f"{kind}: {', '.join(names)}", subsequent_indent="  ", break_on_hyphens=False)
             for kind, names in (("faults", faults.load()), ("workloads", workloads.load()))]
    parser = Parser(prog="tests/chaos/run.sh", description=__doc__, epilog="\n".join(lists),
                    formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--minutes", type=float, metavar="N",
        help=f"how long to inject faults (default: 1, or one pass if all are gray), or to endure (default: "
             f"{ENDURANCE_MINUTES})")
    add("--seed", type=int, default=random.randrange(1 << 31), metavar="S", help="fault schedule (default: random)")
    add("--faults", default="kill-leader", metavar="LIST|all",
        help="comma-separated; gray stands for all gray-* faults, and every-link for gray-link on each link in each "
             "direction (default: kill-leader)")
    add("--workloads", default="all", metavar="LIST|all", help="comma-separated (default: all)")
    add("--disks", type=int, metavar="N", help="log directories per broker (default: 2 if a fault needs it, else 1)")
    add("--network-threads", type=int, metavar="N",
        help=f"num.network.threads of each broker (default: by the seed, or {ENDURANCE_THREADS} to endure)")
    add("--bin", type=Path, metavar="DIR", help="directory with the three binaries (default: build them)")
    add("--report", type=Path, metavar="FILE.html", help="default: report.html in the run's directory")
    add("--json", type=Path, metavar="FILE", help="also write the verdict, the faults and their outages as JSON")
    add("--rate", type=int, default=200, metavar="N", help="records per second of each producer (default: 200)")
    add("--topic-config", action="append", default=[], metavar="KEY=VALUE", help="for every workload's topic")
    add("--secure", action="store_true", help="use TLS, SASL and ACLs on every port; with an odd seed nodes log in too")
    add("--mirror", action="store_true", help="copy all topics to a second cluster, compare them, and promote it")
    add("--endurance", action="store_true", help="in place of faults: churn on a secured cluster, whose memory, files "
        "and latency must level off")
    add("--keep", action="store_true", help="keep the history, logs and data of a clean run too")
    add("--check", type=Path, metavar="DIR", help="only check the history of a kept run")
    options = parser.parse_args()
    options.is_timed = options.minutes is not None
    if not options.is_timed:
        options.minutes = ENDURANCE_MINUTES if options.endurance else 1
    if options.network_threads is None:
        drawn = draw_settings(options.seed)["num.network.threads"]
        options.network_threads = ENDURANCE_THREADS if options.endurance else drawn
    for name in NOT_FOR_ENDURANCE if options.endurance else ():
        if getattr(options, name) != parser.get_default(name):
            parser.error(f"--endurance does not take --{name.replace('_', '-')}")
    if not 0 < options.minutes <= MAX_MINUTES:
        parser.error(f"--minutes must be above 0 and at most {MAX_MINUTES}")
    if not 1 <= options.rate <= MAX_RATE:
        parser.error(f"--rate must be from 1 to {MAX_RATE}")
    if options.disks is not None and not 1 <= options.disks <= MAX_DISKS:
        parser.error(f"--disks must be from 1 to {MAX_DISKS}")
    if not 1 <= options.network_threads <= MAX_NETWORK_THREADS:
        parser.error(f"--network-threads must be from 1 to {MAX_NETWORK_THREADS}")
    if not all("=" in config for config in options.topic_config):
        parser.error("--topic-config takes KEY=VALUE")
    for path in filter(None, (options.report, options.json)):
        if path.is_dir() or not os.access(path.parent, os.W_OK):
            parser.error(f"cannot write the report to {path}")
    for name in BINARIES if options.bin else []:
        if not os.access(options.bin / name, os.X_OK):
            parser.error(f"{options.bin} has no executable {name}")
    return options


def choose[Item](kind: str, text: str, known: dict[str, Item]) -> list[Item]:
    names = set(known if text == "all" else text.split(","))
    for name in sorted(names - known.keys()):
        raise CannotRun(f"there is no {kind} {name!r}; choose from all, {', '.join(known)}")
    return [item for name, item in known.items() if name in names]


def choose_faults(text: str) -> list[faults.Fault]:
    known = faults.load()
    if text == "all":
        return list(known.values())
    lists = {name: [fault] for name, fault in known.items()}
    lists |= {"gray": [fault for fault in known.values() if fault.gray], "every-link": EVERY_LINK}
    return list(dict.fromkeys(fault for chosen in choose("fault", text, lists) for fault in chosen))


def make_plan(options: argparse.Namespace) -> Plan:
    chosen = choose_faults(options.faults)
    one_pass = not options.is_timed and all(fault.gray for fault in chosen)
    seconds = GRAY_ROUND_SECONDS * sum(fault.weight for fault in chosen) if one_pass else options.minutes * 60
    words = ["tests/chaos/run.sh", *([] if one_pass else ["--minutes", f"{options.minutes:g}"]), "--seed", options.seed,
             "--faults", options.faults, "--workloads", options.workloads, "--rate", options.rate,
             "--network-threads", options.network_threads]
    words += [word for config in options.topic_config for word in ("--topic-config", config)]
    words += ["--disks", options.disks] if options.disks else []
    words += ["--secure"] if options.secure else []
    words += ["--mirror"] if options.mirror else []
    words += ["--bin", options.bin] if options.bin else []
    variants = [workload.for_seed(options.seed) if workload.for_seed else workload
                for workload in choose("workload", options.workloads, workloads.load())]
    return Plan(seconds, options.seed, chosen, variants, options.rate,
                dict(config.split("=", 1) for config in options.topic_config), shlex.join(map(str, words)),
                options.network_threads, options.secure, options.disks or max(fault.min_disks for fault in chosen),
                options.mirror, one_pass)


def build_binaries(directory: Path) -> Path:
    if subprocess.run([f"{harness.ROOT}/deploy/install_deps.sh", "--only=build,test"]).returncode != 0:
        raise CannotRun("deploy/install_deps.sh failed")
    build.build(Cluster(directory), "opt")
    return directory / "bin"


def judge(directory: Path, page: Path, json_path: Path | None) -> tuple[int, str]:
    history = History(directory / "history")
    findings = checks.check(history)
    for line in report.outage_lines(history):
        print(line)
    for name, example in findings.examples.items():
        print(f"{name} ({findings.counts[name]:,}): {example.text}")
    page.write_text(report.render(history, findings), encoding="utf-8")
    if json_path:
        json_path.write_text(json.dumps(report.as_json(history, findings), indent=1) + "\n", encoding="utf-8")
    print(f"report: {page}")
    return report.verdict(history, findings)


def endure(plan: Plan, command: str, directory: Path, binaries: Path, page: Path) -> tuple[int, str]:
    with contextlib.ExitStack() as cleanup:
        result = Endurance(directory, binaries, plan.rate, plan.network_threads, cleanup).run(plan.seconds)
    for name, error in result.failures:
        print(f"{name}: {error}")
    page.write_text(endurance_verdict.render(result, command), encoding="utf-8")
    print(f"report: {page}")
    return endurance_verdict.verdict(result)


def handle_interrupts(handler: signal.Handlers | None = None) -> None:
    def interrupt(*_: object) -> None:
        handle_interrupts(signal.SIG_IGN)  # a second Ctrl-C must not cut the cleanup short
        raise KeyboardInterrupt

    for number in INTERRUPTS:
        signal.signal(number, handler or interrupt)


def remove_run(directory: Path, but: Path | None = None) -> None:
    for entry in directory.iterdir():
        if entry.is_dir():
            shutil.rmtree(entry)
        elif entry != but:
            entry.unlink()
    with contextlib.suppress(OSError):
        directory.rmdir()


def run_suite(options: argparse.Namespace) -> tuple[int, str]:
    plan = make_plan(options)
    command = plan.command
    if options.endurance:
        command = (f"tests/chaos/run.sh --endurance --minutes {options.minutes:g} --rate {options.rate} "
                   f"--network-threads {options.network_threads}")
    print(command, flush=True)
    directory = Path(tempfile.mkdtemp(prefix="barnabas-chaos-", dir=harness.temporary())).resolve()
    page = options.report or directory / "report.html"
    keep = options.keep
    try:
        binaries = options.bin.resolve() if options.bin else build_binaries(directory)
        print(run(binaries / "barnabas", "version").splitlines()[0], flush=True)
        if options.endurance:
            keep = True
            status, line = endure(plan, command, directory, binaries, page)
        else:
            with contextlib.ExitStack() as cleanup:
                runner = Runner(plan, directory, binaries, cleanup)
                keep = True  # from here on, the logs explain a failure
                runner.run()
            status, line = judge(directory, page, options.json)
        keep = options.keep or status == 1
        return status, line
    except KeyboardInterrupt:
        keep = options.keep
        raise
    finally:
        if keep:
            print(f"history, logs and data: {directory}")
        else:
            remove_run(directory, but=page)


def main() -> int:
    handle_interrupts()
    try:
        options = parse_options()
        if not options.check:
            status, line = run_suite(options)
        elif (options.check / "history" / "run.json").is_file():
            status, line = judge(options.check, options.report or options.check / "report.html", options.json)
        else:
            raise CannotRun(f"{options.check} has no history/run.json")
    except KeyboardInterrupt:
        status, line = 2, "COULD NOT RUN: interrupted"
    except (CannotRun, ClusterError) as error:
        first, _, details = str(error).partition("\n")
        status, line = 2, f"{details}\nCOULD NOT RUN: {first}".lstrip("\n")
    except Exception as error:  # exit code 1 is reserved for violations
        traceback.print_exc()
        status, line = 2, f"COULD NOT RUN: {error!r}"
    print(line)
    return status


if __name__ == "__main__":
    sys.exit(main())
