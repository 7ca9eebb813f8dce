"""`barnabas node may-restart` and deploy/rolling_restart.py."""

import json
import os
import re
import shlex
import subprocess
import sys

import harness
from clicase import CliTest
from harness import wait_until


class RollingRestart(CliTest):
    def setUp(self):
        self.heal()

    def roll(self, *words, restart=None):
        self.cluster.save()
        script = [sys.executable, "-B", os.path.join(harness.ROOT, "deploy/cluster/main.py"), "restart"]
        commands = [word for role in ("broker", "controller") for word in (
            f"--{role}", restart or shlex.join([*script, role, "{id}", "--dir", self.cluster.directory]))]
        try:
            return subprocess.run(
                [sys.executable, "-B", os.path.join(harness.ROOT, "deploy/rolling_restart.py"), *commands,
                 "--barnabas", *self.cluster.tool("barnabas"), f"--flags=--controllers {self.cluster.controllers}",
                 *words], capture_output=True, text=True, timeout=150, check=False)
        finally:
            self.cluster.load()  # the new process ids

    def test_it_restarts_every_node_under_load_and_keeps_the_minimum_isr(self):
        self.cluster.create("load", partitions=3, min_insync_replicas=2)
        producer = self.produce("load", "--rate", 300)
        producer.wait_progress(100)
        before = {node.name: node.pid for node in self.cluster.nodes}
        active = self.cluster.active_controller().name
        events = os.path.join(self.cluster.directory, "events")
        with open(events, "w", encoding="utf-8") as file:
            follower = subprocess.Popen(self.cluster.tool(
                "barnabas", "events", "-f", "--topic", "load", "--type", "isr_changed",
                "--controllers", self.cluster.controllers), stdout=file)
        self.addCleanup(follower.wait)
        self.addCleanup(follower.kill)

        ran = self.roll("--timeout", "60")
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        order = re.findall(r"^(\w+-\d):", ran.stdout, re.MULTILINE)
        self.assertEqual((order[:3], order[-1]), (["broker-1", "broker-2", "broker-3"], active))
        self.assertTrue(all(node.alive() and node.pid != before[node.name] for node in self.cluster.nodes))
        producer.wait_progress(100)
        self.assert_faithful(producer.finish())
        self.assertIsNone(follower.poll())
        with open(events, encoding="utf-8") as file:
            sizes = {len(members.split(",")) for members in re.findall(r"ISR (\S+)", file.read())}
        self.assertEqual(sizes, {2, 3})

    def test_a_broker_that_the_minimum_isr_needs_is_not_restarted(self):
        self.cluster.create("tight", min_insync_replicas=2)
        self.cluster.kill(self.cluster.node("broker", 3))
        wait_until("broker 3 has left the ISR", lambda: 3 not in self.cluster.partitions("tight")[0]["in_sync"])
        verdict = self.asked("node", "may-restart", 1, exit_code=8)
        self.assertIn({"topic": "tight", "partition": 0, "in_sync": [2], "required": 2}, verdict["partitions"])
        self.run_cli("node", "may-restart", 3, "--role", "broker")
        self.run_cli("node", "may-restart", 1, "--role", "controller", "--wait")
        self.run_cli("node", "may-restart", 9, exit_code=3)

        marker = os.path.join(self.cluster.directory, "restarted")
        ran = self.roll("--timeout", "0.5", "--skip", "broker-3", restart=shlex.join(["touch", marker]))
        self.assertEqual(ran.returncode, 1)
        self.assertIn("min.insync.replicas", ran.stderr)
        self.assertFalse(os.path.exists(marker))

    def test_a_voter_that_the_majority_needs_must_not_restart(self):
        active = self.cluster.active_controller()
        down = next(node for node in self.cluster.of("controller") if node is not active)
        self.cluster.kill(down)
        words = ("node", "may-restart", active.number, "--role", "controller")
        wait_until("the loss is noticed", lambda: self.cluster.barnabas(*words, check=False).returncode == 8)
        self.assertIn(f"down or behind: {down.number}", self.run_cli(*words, exit_code=8))
        self.run_cli("node", "may-restart", down.number, "--role", "controller")
        self.cluster.start(down)
        self.run_cli(*words, "--wait", "--timeout", "30s")

    def test_a_demoted_broker_comes_before_one_that_is_only_reported(self):
        cluster = self.asked("node", "list")
        cluster["brokers"][1]["health"] = {"demoted": False}
        cluster["brokers"][2]["health"] = {"demoted": True}
        cli = os.path.join(self.cluster.directory, "fixed-node-list")
        with open(cli, "w", encoding="utf-8") as file:
            file.write(f"#!/bin/sh\nprintf %s {shlex.quote(json.dumps(cluster))}\n")
        os.chmod(cli, 0o700)
        output = subprocess.check_output(
            [sys.executable, "-B", os.path.join(harness.ROOT, "deploy/rolling_restart.py"), "--dry-run",
             "--broker", "true", "--barnabas", cli], text=True, timeout=60)
        self.assertEqual(re.findall(r"^broker-(\d):", output, re.MULTILINE), ["3", "2", "1"])

    def test_a_failed_command_ends_it_and_a_dry_run_runs_none(self):
        ran = self.roll(restart="false {host}")
        self.assertEqual((ran.returncode, re.findall(r"^\w+-\d: .*", ran.stdout, re.MULTILINE)),
                         (1, ["broker-1: false 127.0.0.1"]))
        ran = self.roll("--dry-run", restart="false")
        self.assertEqual((ran.returncode, ran.stdout.count(": false")), (0, 6), ran.stderr)


if __name__ == "__main__":
    harness.main()
