#!/usr/bin/env python3
"""Restarts every broker and then every controller, one at a time, without an outage.

Before each node it waits for `barnabas node may-restart`, and afterwards until the node has caught
up. The active controller comes last. A restart command must return only after the old process has
ended. It runs without a shell, with {id} and {host} replaced:

  deploy/rolling_restart.py --broker 'ssh {host} sudo systemctl restart barnabas-broker' \\
      --controller 'ssh {host} sudo systemctl restart barnabas-controller'
"""

import argparse
import dataclasses
import json
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

POLL_SECONDS = 0.2
NOT_NOW, UNREACHABLE, TIMED_OUT = 8, 6, 7  # exit codes of barnabas
HOST = re.compile(r"[\w:][\w.:%-]*", re.ASCII)


class RestartError(Exception):
    """Ends the rolling restart. Nodes that were not restarted keep running."""


class NotYet(RestartError):
    """A state that may pass, such as an election."""


@dataclasses.dataclass(frozen=True)
class Node:
    role: str
    id: int
    address: str  # [NAME://]host:port

    @property
    def name(self) -> str:
        return f"{self.role}-{self.id}"

    @property
    def host(self) -> str:
        return self.address.rpartition("://")[2].rpartition(":")[0].strip("[]")


class RollingRestart:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.done: list[str] = list(options.skip)

    def ask(self, *words: str) -> Any:
        """The JSON output of a barnabas command."""
        command = [self.options.barnabas, *words, "--format", "json", *self.options.flags]
        ran = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if ran.returncode == 0 or (ran.returncode == NOT_NOW and ran.stdout):
            return json.loads(ran.stdout)
        raise (NotYet if ran.returncode in (UNREACHABLE, TIMED_OUT) else RestartError)(ran.stderr.strip())

    def wait(self, what: str, check: Callable[[], Any]) -> Any:
        """Repeats `check` while it raises NotYet, and returns its result."""
        deadline = time.monotonic() + self.options.timeout
        reported = False
        while True:
            try:
                return check()
            except NotYet as obstacle:
                if time.monotonic() > deadline:
                    raise RestartError(f"timed out waiting {what}: {obstacle}") from None
                if not reported:
                    print(f"  waiting {what}: {obstacle}", flush=True)
                    reported = True
            time.sleep(POLL_SECONDS)

    def cluster(self) -> Any:
        return self.wait("for the controllers", lambda: self.ask("node", "list"))

    def quorum_now(self) -> Any:
        quorum = self.ask("quorum", "status")
        if quorum["leader"] != quorum["answered_by"]:
            raise NotYet("no controller is active")
        return quorum

    def check_may_restart(self, node: Node) -> list[str]:
        verdict = self.ask("node", "may-restart", str(node.id), "--role", node.role)
        if not verdict["allowed"]:
            raise NotYet("; ".join(verdict["reasons"]))
        return list(verdict["warnings"])

    def command_for(self, node: Node) -> list[str]:
        words: list[str] = getattr(self.options, node.role)
        if any("{host}" in word for word in words) and not HOST.fullmatch(node.host):
            raise RestartError(f"{node.name} has no usable host name: {node.address!r}")
        return [word.replace("{id}", str(node.id)).replace("{host}", node.host) for word in words]

    def restart(self, node: Node) -> None:
        command = self.command_for(node)
        print(f"{node.name}: {shlex.join(command)}", flush=True)
        if self.options.dry_run:
            return
        before = self.cluster()
        for warning in self.wait("until it may restart", lambda: self.check_may_restart(node)):
            print(f"  warning: {warning}", flush=True)
        try:
            subprocess.run(command, stdin=subprocess.DEVNULL, timeout=self.options.timeout, check=True)
        except subprocess.SubprocessError as error:
            raise RestartError(f"{node.name}: {error}") from None
        restarted_at = time.monotonic()
        if node.role == "broker":
            self.wait("for it to catch up", lambda: self.check_broker(node, before))
        else:
            self.wait("for it to catch up", lambda: self.check_voter(node, int(before["index"]), restarted_at))

    def check_broker(self, node: Node, before: Any) -> None:
        now = self.ask("node", "list")
        old, new = (next((one for one in cluster["brokers"] if one["id"] == node.id), None)
                    for cluster in (before, now))
        if old is None or new is None:
            raise RestartError(f"{node.name} is no longer registered")
        if int(new["epoch"]) <= int(old["epoch"]) or new["state"] != "running":
            raise NotYet("its new process is not running yet")
        if now["under_replicated"] > before["under_replicated"]:
            raise NotYet(f"{now['under_replicated']} partitions are under-replicated")

    def check_voter(self, node: Node, index: int, restarted_at: float) -> None:
        # A contact from before the restart was with the old process.
        since_restart_ms = (time.monotonic() - restarted_at) * 1000
        if not any(voter["id"] == node.id and int(voter["match"]) >= index and
                   0 <= int(voter["since_contact_ms"]) < since_restart_ms for voter in self.quorum_now()["voters"]):
            raise NotYet("the active controller has not heard from its new process")

    def next_node(self) -> Node | None:
        """Stopped, demoted and sick brokers come first, in that order, because the others may wait for them."""
        nodes = []
        if self.options.broker:
            brokers = sorted(self.cluster()["brokers"], key=lambda one: (
                one["state"] == "running", not one.get("health", {}).get("demoted"), not one.get("health"), one["id"]))
            nodes += [Node("broker", one["id"], next(iter(one["listeners"]), "")) for one in brokers]
        if self.options.controller:
            quorum = self.wait("for the controllers", self.quorum_now)
            voters = sorted(quorum["voters"], key=lambda one: (one["id"] == quorum["leader"], one["id"]))
            nodes += [Node("controller", one["id"], one["endpoint"]) for one in voters]
        return next((node for node in nodes if node.name not in self.done), None)

    def run(self) -> int:
        try:
            while node := self.next_node():
                self.restart(node)
                self.done.append(node.name)
        except (RestartError, OSError, KeyboardInterrupt) as error:
            print(f"rolling restart stopped: {str(error) or 'interrupted'}", file=sys.stderr)
            if self.done:
                print(f"to continue, repeat it with --skip {' '.join(self.done)}", file=sys.stderr)
            return 1
        print("dry run: no node was restarted" if self.options.dry_run else "rolling restart complete")
        return 0


def node_name(text: str) -> str:
    if not re.fullmatch(r"(broker|controller)-\d+", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not broker-ID or controller-ID")
    return text


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--broker", type=shlex.split, metavar="COMMAND", help="restarts one broker")
    parser.add_argument("--controller", type=shlex.split, metavar="COMMAND", help="restarts one controller")
    parser.add_argument("--skip", type=node_name, nargs="+", action="extend", default=[], metavar="NODE",
                        help="nodes to leave alone, such as broker-1")
    parser.add_argument("--timeout", type=float, default=600, metavar="SECONDS",
                        help="limit for each wait and each command (default: %(default)s)")
    parser.add_argument("--dry-run", action="store_true", help="print the commands in order")
    parser.add_argument("--barnabas", default="barnabas", metavar="PATH", help="the CLI (default: %(default)s)")
    parser.add_argument("--flags", type=shlex.split, default=[],
                        help="for the CLI, such as --flags='--controllers HOST:PORT'")
    options = parser.parse_args()
    if not options.broker and not options.controller:
        parser.error("give --broker, --controller or both")
    return RollingRestart(options).run()


if __name__ == "__main__":
    sys.exit(main())
