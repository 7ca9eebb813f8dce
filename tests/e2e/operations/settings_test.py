"""A setting in a properties file takes effect, or the log and `doctor` say what overrides it."""

import json
import shlex
import subprocess
import unittest

import harness
from harness import wait_until


class FileSettings(unittest.TestCase):
    def up(self, settings, brokers=1, controller_settings=None):
        self.cluster = harness.Barnabas(1, brokers, settings, controller_settings)
        self.addCleanup(lambda: [self.cluster.kill(node) for node in self.cluster.nodes])
        self.cluster.up()

    def restart(self, role, number=1):
        node = self.cluster.node(role, number)
        self.cluster.stop([node])
        self.cluster.restart(node)
        return node

    def value(self, key, *target):
        (config,) = self.cluster.asked("config", "get", *target, key)["configs"]
        return config["value"], config["source"]

    def doctor_warnings(self):
        ran = subprocess.run(self.cluster.tool("barnabas", "doctor", self.cluster.bootstrap, "--format", "json"),
                             capture_output=True, text=True, timeout=60, check=True)
        return [step for step in json.loads(ran.stdout)["steps"] if step["step"] == "settings"]

    def records(self, topic):
        return self.cluster.barnabas("consume", topic, "-o", "start", "-e").stdout.split()

    def wait_for_upkeep(self, topic):
        """A new record that expires proves that the broker's periodic work has run."""
        self.cluster.create(topic, replicas=1, retention_ms=100)
        self.cluster.barnabas("produce", topic, stdin="later\n")
        wait_until("retention has run", lambda: self.records(topic) == [])

    def test_raising_retention_in_the_file_keeps_records(self):
        self.up({"log.retention.ms": 100, "log.roll.ms": 100, "log.retention.check.interval.ms": 100})
        self.cluster.create("kept", replicas=1)
        self.cluster.barnabas("produce", "kept", stdin="old\n")
        wait_until("the file's retention deletes the record", lambda: self.records("kept") == [])

        self.cluster.settings["log.retention.ms"] = -1
        self.restart("broker")
        self.assertEqual(self.value("retention.ms", "--topic", "kept"), ("-1", "file"))
        self.cluster.barnabas("produce", "kept", stdin="new\n")
        self.wait_for_upkeep("witness")
        self.assertEqual(self.records("kept"), ["new"])
        self.assertEqual(self.doctor_warnings(), [])

    def test_the_log_and_doctor_name_a_shadowed_line_and_their_command_clears_it(self):
        self.up({"log.retention.hours": 2})
        self.cluster.barnabas("config", "set", "--cluster", "log.retention.ms=5000", "--yes")
        wait_until("the broker applies it",
                   lambda: self.value("log.retention.ms", "--node", 1) == ("5000", "cluster"))
        (warning,) = self.doctor_warnings()
        self.assertIn("log.retention.hours=2 is shadowed on broker 1", warning["text"])
        broker = self.cluster.node("broker", 1)
        wait_until("the log names the line", lambda: warning["fix"] in self.cluster.log_of(broker))
        self.assertRegex(self.cluster.log_of(broker), r"properties:\d+: log.retention.hours=2 is shadowed")

        self.cluster.barnabas(*shlex.split(warning["fix"])[1:])
        wait_until("the file applies again",
                   lambda: self.value("log.retention.ms", "--node", 1) == ("7200000", "file"))
        self.assertEqual(self.doctor_warnings(), [])

    def test_controllers_follow_edits_of_both_kinds_of_file(self):
        self.up({"min.insync.replicas": 2}, brokers=2, controller_settings={"num.partitions": 2})
        self.cluster.controller_settings["num.partitions"] = 3
        self.restart("controller")
        self.cluster.barnabas("topic", "create", "board", "-r", 2)
        self.assertEqual(len(self.cluster.partitions("board")), 3)

        self.cluster.settings["min.insync.replicas"] = 1
        self.restart("broker", 1)
        self.assertEqual(self.value("min.insync.replicas", "--topic", "board"), ("2", "file"))
        (warning,) = self.doctor_warnings()
        self.assertIn("another broker's file sets min.insync.replicas=2", warning["cause"])
        self.restart("broker", 2)
        self.assertEqual(self.value("min.insync.replicas", "--topic", "board"), ("1", "file"))

    def test_the_cleaner_waits_until_its_rate_allows_the_next_partition(self):
        self.up({"log.cleaner.io.max.bytes.per.second": 1.0, "log.cleaner.backoff.ms": 1, "log.roll.ms": 100,
                 "log.retention.check.interval.ms": 100})
        self.cluster.create("latest", partitions=2, replicas=1, cleanup_policy="compact")
        for partition in (0, 1):
            self.cluster.barnabas("produce", "latest", "-p", partition, "-k", ":", stdin="k:1\nk:2\n")
        wait_until("one partition is compacted", lambda: len(self.records("latest")) == 3)
        self.wait_for_upkeep("first")
        self.wait_for_upkeep("second")
        self.assertEqual(len(self.records("latest")), 3)

    def test_a_topic_setting_without_effect_gets_a_warning(self):
        self.up({})
        ran = self.cluster.barnabas("topic", "create", "board", "-c", "preallocate=true")
        self.assertIn("preallocate is stored but has no effect", ran.stderr)


if __name__ == "__main__":
    harness.main()
