"""Controllers that are put back to a snapshot: "The metadata was rolled back" in docs/guide/recovery.md."""

import os
import shutil
import subprocess

import harness
from clicase import CliTest
from harness import wait_until


class Rollback(CliTest):
    controllers = 1
    settings = {"log.dirs.stray.retention.ms": "0"}

    def roll_back(self):
        controller = self.cluster.node("controller", 1)
        data = os.path.join(self.cluster.directory, controller.name)
        self.create("older")
        self.run_cli("produce", "older", stdin="1\n")
        self.cluster.stop([controller])
        shutil.copytree(data, data + ".snapshot")
        self.cluster.up()
        self.run_cli("config", "set", "--topic", "older", "retention.ms=-1")
        self.create("newer")
        for topic in ("older", "newer"):
            self.run_cli("produce", topic, stdin="2\n")
        self.before_the_rollback()
        self.cluster.kill(controller)
        shutil.rmtree(data)
        os.rename(data + ".snapshot", data)
        self.cluster.start(controller)
        return controller

    def advice(self, *words, knows_controllers=True):
        environment = {**os.environ, "BARNABAS_CONTROLLERS": self.cluster.controllers}
        if not knows_controllers:
            del environment["BARNABAS_CONTROLLERS"]
        ran = subprocess.run(self.cluster.tool("barnabas", *words), text=True, capture_output=True, timeout=100,
                             env=environment, check=False)
        return ran.returncode, ran.stdout + ran.stderr

    def assert_reported(self):
        wait_until("status names all brokers", lambda: "brokers 1, 2, 3 have applied" in self.advice("status")[1],
                   every=0.2)
        self.assertNotEqual(self.advice("status")[0], 0)
        self.assert_diagnosed()

    def assert_diagnosed(self, **options):
        said = self.advice("doctor", f"127.0.0.1:{self.cluster.node('broker', 1).port}", **options)[1]
        self.assertIn("the controllers lack metadata that broker", said)
        self.assertIn("bring back the controllers' newest data, or run barnabas quorum recover", said)
        self.assertNotIn("most of the controllers are down", said)

    def recover(self, controller):
        self.cluster.stop([controller])
        for broker in self.cluster.of("broker"):
            self.cluster.kill(broker)
        self.run_cli("quorum", "recover", "--yes", "-c",
                     os.path.join(self.cluster.directory, "controller-1.properties"))
        for node in self.cluster.nodes:
            self.cluster.start(node)
        wait_until("the brokers have reported",
                   lambda: self.asked("quorum", "resume", "--dry-run")["reported"] == [1, 2, 3])
        plan = self.asked("quorum", "resume", "--yes", "--timeout", "30s")
        self.assertEqual([(topic["name"], topic["outcome"]) for topic in plan["topics"]], [("newer", "adopted")])
        self.assertEqual(plan["settings"], ["topic older: retention.ms=-1"])
        for topic, expected in (("older", "123"), ("newer", "23")):
            self.cluster.wait_settled(topic)
            self.run_cli("produce", topic, stdin="3\n")
            self.assertEqual(self.run_cli("consume", topic, "-o", "start", "-e").split(), list(expected))
        self.assertNotIn("metadata_rolled_back", self.advice("status")[1])


class UnderRunningBrokers(Rollback):
    def before_the_rollback(self):
        pass

    def test_they_keep_serving_and_a_recovery_loses_nothing(self):
        controller = self.roll_back()
        self.assert_reported()
        self.assert_diagnosed(knows_controllers=False)
        self.assertEqual(self.run_cli("consume", "newer", "-o", "start", "-e", "-b", self.cluster.bootstrap), "2\n")
        self.recover(controller)


class UnderStoppedBrokers(Rollback):
    def before_the_rollback(self):
        self.cluster.stop(self.cluster.of("broker"))

    def test_they_refuse_a_quorum_that_has_overtaken_them(self):
        controller = self.roll_back()
        self.cluster.active_controller()
        wait_until("the brokers are fenced",
                   lambda: all(node["state"] == "fenced" for node in self.asked("node", "list")["brokers"]), every=0.2)
        for number in range(40):
            self.run_cli("config", "set", "--topic", "older", f"max.message.bytes={2_000_000 + number}")
        for broker in self.cluster.of("broker"):
            self.cluster.start(broker)
        self.assert_reported()
        self.recover(controller)


if __name__ == "__main__":
    harness.main()
