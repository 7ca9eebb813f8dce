"""A cluster under load goes from each release to this one, back, and forward for good."""

import os
import subprocess
import unittest

import harness
from harness import wait_until


class RollingUpgrade(harness.ClusterTest):
    release, level = os.environ.get("BARNABAS_RELEASE_BIN", ""), 1
    settings = {"min.insync.replicas": 2}

    @classmethod
    def setUpClass(cls):
        if not cls.release:
            raise unittest.SkipTest("needs the release: tests/run.sh --full=long builds it")
        cls.cluster = harness.Barnabas(3, 3, cls.settings)
        cls.addClassCleanup(cls._end)
        current, cls.cluster.bin = cls.cluster.bin, cls.release
        cls.cluster.up()
        cls.cluster.bin = current

    def start(self, node, binaries):
        current, self.cluster.bin = self.cluster.bin, binaries
        self.cluster.start(node)
        self.cluster.bin = current

    def roll(self, nodes, binaries, producer):
        for node in nodes:
            self.assertEqual(self.cluster.stop([node]), [])
            self.start(node, binaries)
            self.cluster.wait_writable(watched=[node])
            self.cluster.wait_in_sync("load")
            producer.wait_progress()
            self.made += 1
            self.cluster.create(f"made-{self.made}")

    def finalize(self):
        return self.cluster.barnabas("upgrade", "finalize", check=False).returncode

    def test_a_command_stays_with_the_controllers_of_the_release(self):
        other = harness.Barnabas(1, 1, {})
        for node in other.nodes:
            self.addCleanup(other.kill, node)
        other.up()
        other.create("kept", replicas=1)
        ran = subprocess.run(
            other.tool("barnabas", "topic", "trim", "kept", "--before=end", "--controllers", self.cluster.controllers),
            env={**os.environ, "BARNABAS_BROKERS": other.bootstrap, "BARNABAS_CONTROLLERS": ""},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=100, check=False)
        self.assertEqual(ran.returncode, 8, ran.stderr)
        self.assertIn("another cluster", ran.stderr)

    def test_nothing_is_lost_and_the_release_is_refused_once_finalized(self):
        cluster, self.made = self.cluster, 0
        current, nodes = cluster.bin, cluster.nodes
        cluster.create("load", partitions=6)
        producer = self.produce("load", "--rate", 2000)
        producer.wait_progress()

        # The first release cannot finalize. A later one is at its own newest level already.
        self.assertEqual(self.finalize(), 8 if self.level == 1 else 0)
        self.roll(nodes[:-1], current, producer)
        self.assertEqual(self.finalize(), 8)
        self.roll(nodes[-1:], current, producer)
        self.assertEqual(cluster.asked("upgrade", "status")["finalized"], self.level)
        self.roll(nodes, self.release, producer)
        self.roll(nodes[::-1], current, producer)
        wait_until("every node is known", lambda: not cluster.asked("upgrade", "status")["obstacles"])
        self.assertEqual(self.finalize(), 0)
        producer.wait_progress()

        for node in (cluster.node("broker", 1), cluster.active_controller()):
            cluster.stop([node])
            self.start(node, self.release)
            wait_until(f"the old {node.name} exits", lambda node=node: not node.alive())
            self.roll([node], current, producer)
        names = {topic["name"] for topic in cluster.asked("topic", "list")["topics"]}
        for name in names:
            cluster.wait_settled(name)
        self.assert_faithful(producer.finish())
        self.assertEqual(cluster.asked("verify")["findings"], [])
        self.assertLessEqual({f"made-{n + 1}" for n in range(self.made)}, names)


class FromTheSecondRelease(RollingUpgrade):
    release, level = os.environ.get("BARNABAS_SECOND_RELEASE_BIN", ""), 7


class FromTheThirdRelease(RollingUpgrade):
    release, level = os.environ.get("BARNABAS_THIRD_RELEASE_BIN", ""), 9


if __name__ == "__main__":
    harness.main()
