"""`barnabas topic apply` and `topic export`."""

import os
import pty
import subprocess

import harness
import yaml
from clicase import CliTest
from pages import blocks

EXAMPLE = next(text for info, text in blocks("docs/guide/topics-as-code.md") if info == "yaml")


class TopicApply(CliTest):
    controllers = 1

    def setUp(self):
        self.apply("topics: []", "--prune", "--yes")

    def apply(self, text, *words, exit_code=0, encoding="utf-8"):
        self.file = os.path.join(self.cluster.directory, "topics.yaml")
        with open(self.file, "w", encoding=encoding, newline="") as file:
            file.write(text)
        return self.run_cli("topic", "apply", "-f", self.file, *words, exit_code=exit_code, stdin="")

    def exported(self):
        return {topic.pop("name"): topic for topic in yaml.safe_load(self.run_cli("topic", "export"))["topics"]}

    def test_the_example_of_the_guide_converges_and_its_export_changes_nothing(self):
        self.assertIn("create", self.apply(EXAMPLE, "--dry-run"))
        self.assertEqual(self.exported(), {})
        self.apply(EXAMPLE)
        self.assertEqual(self.exported()["orders"], {
            "partitions": 6, "replication_factor": 3,
            "configs": {"min.insync.replicas": 2, "retention.ms": 2592000000}})
        self.assertEqual(self.apply(EXAMPLE), "no changes\n")
        self.assertEqual(self.apply(EXAMPLE.replace("\n", "\r\n"), encoding="utf-8-sig"), "no changes\n")
        for words in ((), ("--format", "json")):
            exported = self.run_cli("topic", "export", *words)
            self.assertEqual(self.run_cli("topic", "apply", "-f", "-", "--prune", stdin=exported), "no changes\n")

    def test_it_adds_partitions_and_sets_and_unsets_configs(self):
        self.apply("topics: [{name: '007', partitions: 1, configs: {retention.ms: 5000, segment.ms: 9000}}]")
        self.apply("topics: [{name: 007, partitions: 2, configs: {retention.ms: 6000}}]")
        topic = self.exported()["007"]
        self.assertEqual((topic["partitions"], topic["configs"]), (2, {"retention.ms": 6000}))

    def test_a_key_that_is_left_out_deletes_no_records(self):
        kept = {"retention.ms": -1, "cleanup.policy": "compact", "min.compaction.lag.ms": 9000,
                "delete.retention.ms": 10**9}
        self.apply(yaml.safe_dump({"topics": [{"name": "ledger", "configs": kept | {"segment.ms": 9000}},
                                              {"name": "short", "configs": {"retention.ms": 9000}}]}))
        bare = "topics: [{name: ledger}, {name: short}]"
        self.apply(bare, "--yes")
        self.assertIn("topic ledger keeps retention.ms=-1", self.said)
        self.assertEqual([topic.get("configs", {}) for topic in self.exported().values()], [kept, {}])
        self.assertEqual(self.apply(bare), "no changes\n")
        self.apply("topics: [{name: ledger, configs: {cleanup.policy: delete}}]", "--yes")
        self.assertEqual(self.exported()["ledger"]["configs"], kept | {"cleanup.policy": "delete"})

    def test_the_clusters_default_decides_whether_a_key_is_reset(self):
        self.run_cli("config", "set", "--cluster", "log.retention.ms=5000", "log.retention.bytes=5000", "--yes")
        self.addCleanup(self.run_cli, "config", "set", "--cluster", "--unset", "log.retention.ms",
                        "--unset", "log.retention.bytes")
        self.apply("topics: [{name: t, configs: {retention.ms: 9000, retention.bytes: 4000}}]")
        self.apply("topics: [{name: t}]", "--yes")
        self.assertEqual(self.exported()["t"]["configs"], {"retention.ms": 9000})

    def test_one_brokers_shorter_default_keeps_a_key_too(self):
        self.run_cli("config", "set", "--node", 2, "log.retention.ms=5000", "--yes")
        self.addCleanup(self.run_cli, "config", "set", "--node", 2, "--unset", "log.retention.ms")
        self.apply("topics: [{name: t, configs: {retention.ms: 9000}}]")
        self.apply("topics: [{name: t}]", "--yes")
        self.assertEqual(self.exported()["t"]["configs"], {"retention.ms": 9000})

    def test_one_error_prevents_every_change(self):
        self.apply("topics: [{name: old, partitions: 2, replication_factor: 1}, {name: other}]")
        before = self.exported()
        for wrong, exit_code, words in (
                ("name: x, partitons: 1", 2, "did you mean partitions"),
                ("name: x, replication_factor: 9", 8, "only 3 broker(s)"),
                ("name: x, configs: {retention.mss: 1}", 8, "retention.ms"),
                ("name: old, configs: {retention.ms: soon}", 8, "soon"),
                ("name: old, partitions: 1", 8, "cannot be reduced"),
                ("name: old, replication_factor: 2", 8, "partition move"),
                ("name: a b", 8, "INVALID_TOPIC")):
            self.apply(f"topics:\n- name: fine\n- {{{wrong}}}\n", "--prune", "--yes", exit_code=exit_code)
            self.assertIn("line 3", self.said)
            self.assertIn(words, self.said)
        self.apply("", "--prune", "--yes", exit_code=2)
        self.assertEqual(self.exported(), before)

    def test_pruning_lists_the_topics_and_needs_confirmation(self):
        self.apply("topics: [{name: keep}, {name: drop}]")
        self.run_cli("group", "seek", "readers", "--topic", "keep", "--to", "start", "--execute")
        wanted = "topics: [{name: keep}, {name: new}]"
        self.assertRegex(self.apply(wanted, "--prune", exit_code=8), r"delete +drop")
        for reply, topics in ((b"no\n", ["drop", "keep"]), (b"yes\n", ["keep", "new"])):
            keyboard, terminal = pty.openpty()
            os.write(keyboard, reply)
            ran = subprocess.run(self.cluster.tool("barnabas", "topic", "apply", "-f", self.file, "--prune",
                                                   "--controllers", self.cluster.controllers),
                                 stdin=terminal, capture_output=True, text=True, timeout=60, check=False)
            os.close(keyboard)
            os.close(terminal)
            self.assertIn("Type yes to delete 1 topic", ran.stderr)
            self.assertEqual(sorted(self.exported()), topics)
        self.run_cli("topic", "describe", "__consumer_offsets")

    def test_the_schemas_are_not_pruned(self):
        self.apply("topics: [{name: _schemas}, {name: obsolete}]")
        self.addCleanup(self.run_cli, "topic", "delete", "_schemas", "--yes")
        plan = self.apply("topics: [{name: other}]", "--prune", "--dry-run")
        self.assertRegex(plan, r"delete +obsolete")
        self.assertNotIn("_schemas", plan)


if __name__ == "__main__":
    harness.main()
