"""A cluster, and the `barnabas` command on it: its output, its exit code, what it says of an error."""

import json
import os
import subprocess

import harness


class CliTest(harness.ClusterTest):
    settings = {"group.initial.rebalance.delay.ms": "0"}

    def run_cli(self, *words, exit_code=0, stdin=None, controllers=None, environment=None):
        """stdout of the command, which has to end with that exit code."""
        variables = {**os.environ, "BARNABAS_CONTROLLERS": controllers or self.cluster.controllers,
                     "BARNABAS_BROKERS": "", **(environment or {})}
        ran = subprocess.run(self.cluster.tool("barnabas", *words), input=stdin, text=True,
                             capture_output=True, timeout=100, env=variables)
        self.said = ran.stderr
        self.assertEqual(ran.returncode, exit_code,
                         f"{' '.join(map(str, words))}\n{ran.stdout}{ran.stderr}")
        return ran.stdout

    def asked(self, *words, **options):
        return json.loads(self.run_cli(*words, "--format", "json", **options))

    def problem(self, *words, exit_code):
        """The four parts of what stands on stderr."""
        self.run_cli(*words, "--format", "json", exit_code=exit_code)
        error = json.loads(self.said.splitlines()[0])["error"]
        self.assertEqual(sorted(error), ["came_back", "cause", "exit", "next", "tried"])
        self.assertTrue(all(error.values()), error)
        return error

    def create(self, topic, partitions=1, replicas=3):
        self.run_cli("topic", "create", topic, "-p", partitions, "-r", replicas, "-q")
        self.cluster.wait_led(topic)
