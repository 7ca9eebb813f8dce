"""One broker's disk is slow. The controller demotes that broker, says so, and restores it."""

import json
import os
from unittest import mock

import harness
import slow_disk
from clicase import CliTest
from harness import wait_until


class OneSlowDisk(CliTest):
    controllers = 1

    def health(self):
        status = json.loads(self.cluster.barnabas("status", "--format", "json", check=False).stdout)
        return status["cluster"]["brokers"][2].get("health", {})

    def in_sync(self):
        return sorted(self.cluster.partitions("board")[0]["in_sync"])

    def test_it_leaves_the_isr_unless_the_setting_forbids_that_and_returns_when_it_is_healthy(self):
        slow = self.cluster.node("broker", 3)
        self.run_cli("topic", "create", "board", "--assign", "0=3,1,2", "-c", "min.insync.replicas=2")
        self.run_cli("config", "set", "--cluster", "broker.demotion.enable=false")
        self.cluster.kill(slow)
        with mock.patch.dict(os.environ, slow_disk.environment(sync_ms=300)):
            self.cluster.restart(slow)
        health = wait_until("the slow disk is reported", self.health, 60, 0.2)
        self.assertEqual((health["demoted"], health["findings"][0]["cause"]), (False, "slow_disk"))
        self.cluster.wait_settled("board")

        self.run_cli("config", "set", "--cluster", "--unset", "broker.demotion.enable")
        wait_until("broker 3 has left the ISR", lambda: self.in_sync() == [1, 2], 60, 0.2)
        self.run_cli("produce", "board", stdin="one\n")
        self.assertIn("broker 3 is demoted: slow_disk: syncs in", self.run_cli("status", exit_code=1))
        self.assertIn("broker 3 is demoted", self.run_cli("doctor", self.cluster.bootstrap))
        self.assertIn("slow_disk: syncs in", self.run_cli("events", "--type", "broker_demoted"))
        self.run_cli("node", "may-restart", 3, "--role", "broker")

        self.cluster.kill(slow)
        self.cluster.restart(slow)
        self.cluster.wait_settled("board")
        self.assertEqual(self.health(), {})
        self.assertIn("healthy for", self.run_cli("events", "--type", "broker_restored"))
        self.assertEqual(self.run_cli("consume", "board", "-o", "start", "-e").split(), ["one"])


if __name__ == "__main__":
    harness.main()
