"""Commands that visit all groups, with more groups than fit into one request."""

import os
import sys
import time

import commits
import harness
from clicase import CliTest

COUNT = int(os.environ.get("BARNABAS_TEST_GROUPS", "2500"))


class ManyGroups(CliTest):
    controllers, brokers = 1, 2

    def timed(self, *words):
        begun = time.monotonic()
        out = self.run_cli(*words)
        print(f"{COUNT} groups, {' '.join(words[:4])}: {time.monotonic() - begun:.1f} s", file=sys.stderr)
        return out

    def groups_tool(self, *words):
        return self.timed("kafka-consumer-groups", *words, "--bootstrap-server", self.cluster.bootstrap)

    def test_each_group_gets_its_own_lag(self):
        # Group i has committed offset i, and record i is i seconds younger than record 0.
        self.cluster.create("events", replicas=1, retention_ms=-1)
        self.run_cli("produce", "events", "-f", "%T %v", "-X", "batch.num.messages=100",
                     stdin="".join(f"{1_700_000_000_000 + 1000 * i} x\n" for i in range(COUNT)))
        names = [f"g{i:06}" for i in range(COUNT)]
        commits.commit([node.port for node in self.cluster.nodes if node.role == "broker"], "events",
                       {name.encode(): i for i, name in enumerate(names)})

        self.assertEqual(self.timed("group", "list", "-q").split(), names)
        self.assertEqual(self.timed("group", "lag", "-q").splitlines(),
                         [f"{name}\t{COUNT - i}" for i, name in enumerate(names)])
        groups = self.asked("group", "lag")["groups"]
        self.assertEqual([round(groups[0]["lag_seconds"] - group["lag_seconds"]) for group in groups],
                         list(range(COUNT)))
        self.assertEqual(self.timed("group", "describe").count("\nevents "), COUNT)

        described = [line.split() for line in self.groups_tool("--describe", "--all-groups").splitlines()]
        self.assertEqual([(row[0], int(row[5])) for row in described if row and row[0] != "GROUP"],
                         [(name, COUNT - i) for i, name in enumerate(names)])
        exported = self.groups_tool("--reset-offsets", "--all-groups", "--all-topics", "--to-current", "--export")
        self.assertEqual(exported.split(), [f"{name},events,0,{i}" for i, name in enumerate(names)])
        self.assertIn("was successful", self.groups_tool("--delete", "--all-groups")[-100:])
        self.assertEqual(self.run_cli("group", "list", "-q"), "")


if __name__ == "__main__":
    harness.main()
