"""Flags and values that users bring from other tools work, or the error names the way."""

import harness
from clicase import CliTest

USAGE, NOT_FOUND, TIMED_OUT = 2, 3, 7


class Habits(CliTest):
    controllers, brokers = 1, 2
    settings = {"offsets.topic.num.partitions": 1}

    def test_flags_of_other_tools(self):
        self.create("board", replicas=1)
        for flag in "-b", "--bootstrap-server":
            self.assertIn("board", self.run_cli("topic", "list", flag, self.cluster.bootstrap))
        for words in "help topic create", "-q topic help create":
            self.assertEqual(self.run_cli(*words.split()), self.run_cli("topic", "create", "--help"))
        for words, advice in (("topic list -o json", "--format json"), ("consume board --from-beginning", "-o start"),
                              ("consume board -g readers", "kafka-console-consumer"),
                              ("topic alter board --partitions 6", "add-partitions"), ("topic list -z", "--help")):
            self.run_cli(*words.split(), exit_code=USAGE)
            self.assertIn(advice, self.said)

    def test_times_and_sizes_take_units(self):
        self.run_cli("topic", "create", "kept", "-c", "retention.ms=30d", "-c", "segment.bytes=64MiB")
        self.run_cli("topic", "alter", "kept", "-c", "retention.bytes=4.1GB", "--yes")
        self.run_cli("config", "set", "--topic", "kept", "segment.ms=1.5h")
        (topic,) = self.asked("topic", "describe", "kept")["topics"]
        self.assertEqual({one["key"]: int(one["value"]) for one in topic["configs"]}, {
            "retention.ms": 30 * 86_400_000, "segment.bytes": 64 << 20, "retention.bytes": 4_100_000_000,
            "segment.ms": 5_400_000})
        for change in "retention.bytes=off", "retention.bytes=30d", "retention.ms=10GB", "min.insync.replicas=1k":
            self.run_cli("topic", "alter", "kept", "-c", change, "--yes", exit_code=1)
            self.assertIn("whole number", self.said)

    def test_consume_is_bounded_in_time(self):
        self.create("few", replicas=1)
        self.run_cli("produce", "few", stdin="a\n")
        for flag in "--for", "--idle":
            self.assertEqual(self.run_cli("consume", "few", "-o", "start", flag, "3s"), "a\n")
        self.assertEqual(self.run_cli("consume", "few", "-o", "start", "-n", 5, "--timeout", "3s",
                                      exit_code=TIMED_OUT), "a\n")
        self.assertIn("1 of 5 records", self.said)
        self.assertEqual(self.run_cli("consume", "few", "-o", "start", "--idle", "1ms"), "a\n")
        self.assertEqual(self.run_cli("consume", "few", "--for", "1ms"), "")

    def test_a_time_limit_does_not_hide_a_partition_without_a_leader(self):
        self.run_cli("topic", "create", "halves", "--assign", "0=1", "--assign", "1=2")
        self.cluster.kill(self.cluster.node("broker", 2))
        self.addCleanup(self.cluster.up)
        for flag in "--for", "--idle":
            self.run_cli("consume", "halves", "-o", "start", flag, "1s", "--timeout", "4s", exit_code=TIMED_OUT)
            self.assertIn("could not be read", self.said)

    def test_a_command_says_what_it_creates(self):
        self.run_cli("produce", "baord", stdin="a\n")
        self.assertIn("created topic baord", self.said)
        self.run_cli("produce", "baord", stdin="a\n")
        self.assertNotIn("created", self.said)
        self.run_cli("produce", "bord", "-p", 40, stdin="a\n", exit_code=NOT_FOUND)
        self.assertIn("created topic bord", self.said)
        self.assertTrue(self.asked("produce", "another", stdin="a\n")["created_topic"])
        seek = ("group", "seek", "misspelt", "--topic", "baord", "--to", "start", "--execute")
        self.run_cli(*seek)
        self.assertIn("created group misspelt", self.said)
        self.run_cli(*seek)
        self.assertNotIn("created", self.said)


if __name__ == "__main__":
    harness.main()
