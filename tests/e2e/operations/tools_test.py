"""Tools that others wrote for gRPC and Prometheus, on what Barnabas serves and ships."""

import json
import os
import subprocess
import unittest

import harness
from fetched import HOME, needs
from pages import typed


@needs("grpcurl")
class Grpcurl(harness.ClusterTest):
    controllers, brokers = 3, 1

    def grpcurl(self, node, *words, data=None, expected=0):
        flags = ["-plaintext", "-max-time", "20", *(("-d", data) if data else ())]
        ran = subprocess.run([os.path.join(HOME, "grpcurl"), *flags, f"127.0.0.1:{node.port}", *words],
                             capture_output=True, text=True, timeout=60)
        self.assertEqual(ran.returncode == 0, expected == 0, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def test_reflection_names_the_services_and_their_messages(self):
        controller = self.cluster.node("controller", 1)
        services = self.grpcurl(controller, "list").split()
        self.assertIn("grpc.health.v1.Health", services)
        self.assertIn("barnabas.AdminService", services)
        self.assertIn("rpc Call", self.grpcurl(controller, "describe", "barnabas.AdminService"))
        self.assertIn("describe_quorum",
                      self.grpcurl(controller, "describe", "barnabas.proto.AdminRequest"))

    def test_health_is_that_of_the_process_and_of_the_active_controller(self):
        check = "grpc.health.v1.Health/Check"
        asked = '{"service": "barnabas.AdminService"}'
        serving = []
        active = self.cluster.active_controller()
        for number in (1, 2, 3):
            controller = self.cluster.node("controller", number)
            whole = json.loads(self.grpcurl(controller, check))
            self.assertEqual(whole["status"], "SERVING")
            if json.loads(self.grpcurl(controller, check, data=asked))["status"] == "SERVING":
                serving.append(controller)
        self.assertEqual(serving, [active])
        self.assertIn("NotFound", self.grpcurl(
            active, check, data='{"service": "nobody"}', expected=1))

    def test_a_call_that_was_typed_is_answered(self):
        said = json.loads(self.grpcurl(self.cluster.active_controller(), "barnabas.AdminService/Call",
                                       data='{"describe_quorum": {}}'))
        self.assertEqual(len(said.get("describe_quorum", {}).get("voters", [])), 3, said)

    def test_the_commands_of_the_page_on_metrics(self):
        active = f"127.0.0.1:{self.cluster.active_controller().port}"
        said = []
        for command, _ in typed("docs/guide/monitoring.md"):
            ran = subprocess.run(["bash", "-c", command.replace("127.0.0.1:9640", active)],
                                 env={**os.environ, "PATH": HOME + ":" + os.environ["PATH"]},
                                 capture_output=True, text=True, timeout=60)
            self.assertEqual(ran.returncode, 0, f"{command}\n{ran.stdout}{ran.stderr}")
            said.append(ran.stdout)
        services, process, admin, quorum = said
        self.assertIn("barnabas.AdminService", services)
        self.assertEqual([json.loads(one)["status"] for one in (process, admin)], ["SERVING"] * 2)
        self.assertIn("describe_quorum", json.loads(quorum))


@needs("promtool")
class Promtool(unittest.TestCase):
    def promtool(self, *words):
        ran = subprocess.run([os.path.join(HOME, "promtool"), *words], capture_output=True, text=True,
                             timeout=300, cwd=harness.ROOT)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_it_takes_both_files(self):
        self.promtool("check", "config", "deploy/prometheus/prometheus.yml")
        self.promtool("check", "rules", "deploy/prometheus/barnabas.rules.yml")

    def test_each_alert_fires_when_it_should_and_only_then(self):
        self.promtool("test", "rules", "tests/e2e/operations/alerts/rules_test.yml")


if __name__ == "__main__":
    harness.main()
