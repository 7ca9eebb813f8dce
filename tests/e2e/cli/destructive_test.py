"""A command that loses records or offsets asks on a terminal. A script needs --yes."""

import os
import pty
import subprocess

import harness
from clicase import CliTest
from harness import wait_until

NOT_CONFIRMED = 8


class Destructive(CliTest):
    controllers, brokers = 1, 2
    settings = {**CliTest.settings, "offsets.topic.num.partitions": 1}

    def typed(self, reply, *words):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, reply.encode() + b"\n")
        return subprocess.run(self.cluster.tool("barnabas", *words, "--controllers", self.cluster.controllers),
                              stdin=terminal, capture_output=True, text=True, timeout=60, check=False)

    def test_each_asks_and_changes_nothing_without_a_yes(self):
        self.cluster.create("customers", replicas=2, cleanup_policy="compact")
        self.cluster.create("orders", replicas=2)
        self.run_cli("produce", "orders", stdin="one\n")
        self.run_cli("group", "seek", "g", "--topic", "orders", "--to", "start", "--execute")
        file = os.path.join(self.cluster.directory, "topics.yaml")
        with open(file, "w", encoding="utf-8") as out:
            out.write("topics:\n  - {name: customers, configs: {cleanup.policy: delete}}\n")
        before = self.run_cli("topic", "export")
        for words, loss in (
                ("topic delete __consumer_offsets", "loses every group and its committed offsets"),
                ("topic delete orders", "with all records"),
                ("topic purge orders", "cannot be undone"),
                ("topic trim orders --before end", "records of orders"),
                ("topic elect orders --unclean", "lack acknowledged records"),
                ("topic alter orders -c retention.ms=1000", "retention.ms: 604800000 -> 1000"),
                ("topic alter orders -c cleanup.policy=compact", "delete -> compact"),
                ("config set --topic customers --unset cleanup.policy", "compact -> delete"),
                ("config set --cluster log.retention.bytes=1000", "the cluster"),
                (f"topic apply -f {file}", "compact -> delete"),
                ("group delete g", "offsets of g"),
                ("group offset-delete g --topic orders", "offsets of g"),
                ("share delete s", "share group s"),
                ("user delete u", "user u")):
            with self.subTest(words):
                ran = self.typed("no", *words.split())
                self.assertEqual(ran.returncode, NOT_CONFIRMED, ran.stderr)
                self.assertIn(loss, ran.stderr)
        self.assertEqual(self.run_cli("topic", "export"), before)
        self.assertEqual(self.run_cli("group", "lag", "g", "-q"), "1\n")

    def test_a_harmless_change_a_dry_run_and_yes_do_not_ask(self):
        self.cluster.create("calm", replicas=2)
        for words in ("topic alter calm -c retention.ms=-1", "topic alter calm -c retention.ms=1 --validate-only",
                      "topic trim calm --before end --dry-run", "topic delete calm --yes"):
            ran = self.typed("no", *words.split())
            self.assertEqual((ran.returncode, "warning" in ran.stderr), (0, False), ran.stderr)

    def test_a_purge_does_not_take_several_topics_for_one(self):
        for _ in range(2):
            self.cluster.create("twin", replicas=2)
            self.run_cli("topic", "delete", "twin", "--yes")
        ran = self.typed("yes", "topic", "purge", "twin")
        self.assertEqual(ran.returncode, NOT_CONFIRMED, ran.stderr)
        self.assertIn("2 deleted topics have this name", ran.stderr)
        by_id = ("topic", "purge", "twin", "--id", "VsFjLmEBRkCJx9ZcP0JXnQ")
        self.assertIn("'twin' with this id is kept", self.typed("yes", *by_id).stderr)
        self.assertEqual(self.typed("yes", *by_id, "--all").returncode, 2)
        self.assertEqual(self.run_cli("topic", "list", "--deleted", "-q").split().count("twin"), 2)
        self.run_cli("topic", "purge", "twin", "--all", "--yes")
        self.assertNotIn("twin", self.run_cli("topic", "list", "--deleted", "-q").split())

    def test_a_script_needs_the_flag_and_a_typed_yes_goes_on(self):
        for name in ("scripted", "typed"):
            self.cluster.create(name, replicas=2)
        refusal = self.problem("topic", "delete", "scripted", exit_code=NOT_CONFIRMED)
        self.assertIn("this deletes topic scripted", refusal["cause"])
        self.assertIn("--yes", refusal["next"])
        self.assertEqual(self.run_cli("topic", "delete", "scripted", "--yes", stdin=""), "deleted topic scripted\n")
        self.assertEqual(self.typed("yes", "topic", "delete", "typed").stdout, "deleted topic typed\n")

    def test_z_a_lag_without_a_partition_is_a_lower_bound(self):
        self.run_cli("topic", "create", "split", "--assign", "0=1", "--assign", "1=2")
        self.cluster.wait_led("split")
        self.run_cli("group", "seek", "reader", "--topic", "split", "--to", "start", "--execute")
        self.assertNotIn("lower_bound", self.asked("group", "lag", "reader")["groups"][0])
        self.cluster.kill(self.cluster.node("broker", 2))
        wait_until("the partition has no leader", lambda: self.cluster.leader("split", 1) == -1)
        group = self.asked("group", "lag", "reader")["groups"][0]
        self.assertEqual((group["lower_bound"], group["unknown_partitions"]), (True, ["split:1"]))
        self.assertIn(">=0", self.run_cli("group", "lag", "reader"))
        self.assertIn("split:1", self.said)


if __name__ == "__main__":
    harness.main()
