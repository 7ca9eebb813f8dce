"""A cluster under load goes from the previous release to this one, back, and forward again."""

import os
import subprocess
import unittest

import harness
from harness import wait_until


class RollingUpgrade(harness.ClusterTest):
    release = os.environ.get("BARNABAS_RELEASE_BIN", "")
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
            other.tool("barnabas", "topic", "trim", "kept", "--before=end", "--yes",
                       "--controllers", self.cluster.controllers),
            env={**os.environ, "BARNABAS_BROKERS": other.bootstrap, "BARNABAS_CONTROLLERS": ""},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=100, check=False)
        self.assertEqual(ran.returncode, 8, ran.stderr)
        self.assertIn("another cluster", ran.stderr)

    def test_nothing_is_lost(self):
        cluster, self.made = self.cluster, 0
        current, nodes = cluster.bin, cluster.nodes
        cluster.create("load", partitions=6)
        producer = self.produce("load", "--rate", 2000)
        producer.wait_progress()

        self.roll(nodes, current, producer)
        self.roll(nodes, self.release, producer)
        self.roll(nodes[::-1], current, producer)
        wait_until("every node is known", lambda: not cluster.asked("upgrade", "status")["obstacles"])
        self.assertEqual(self.finalize(), 0)
        producer.wait_progress()

        names = {topic["name"] for topic in cluster.asked("topic", "list")["topics"]}
        for name in names:
            cluster.wait_settled(name)
        self.assert_faithful(producer.finish())
        self.assertEqual(cluster.asked("verify")["findings"], [])
        self.assertLessEqual({f"made-{n + 1}" for n in range(self.made)}, names)


if __name__ == "__main__":
    harness.main()
