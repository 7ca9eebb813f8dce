"""Data and objects of the release 4e457c19 open whole, before and after level 10 is finalized."""

import tarfile
import unittest

import all_features
import all_features_test
import calls
import harness
import third_release as released
import wire
from harness import wait_until


class ThirdRelease(unittest.TestCase):
    def assert_whole(self, cluster):
        all_features_test.assert_whole(self, cluster)
        for topic in ("tiered", "copied"):
            cluster.wait_in_sync(topic)
            self.assertEqual(all_features.consume(cluster, topic), all_features.EVENTS)
        self.assertGreater(cluster.local_start("tiered"), 0)
        cluster.barnabas("tier", "verify", "--full", "--broker-config", f"{cluster.directory}/broker-1.properties")
        self.assertEqual(wait_until("the registry", lambda: cluster.schemas().text_of(1)), released.SCHEMA)
        for topic in ("checked", "copied"):
            self.assertNotEqual(cluster.barnabas("produce", topic, stdin="plain\n", check=False).returncode, 0)
        self.assertIn("paused", cluster.barnabas("mirror", "list").stdout)
        self.assertRegex(cluster.kafka_tool("kafka-groups", "--list"), r"count +Streams")
        self.assertRegex(cluster.barnabas("group", "describe", "count").stdout,
                         rf"events +0 +{released.STREAMS_OFFSET} ")
        self.assertIn("User:owner", cluster.tokens("--describe"))
        self.assertIn("org.apache.kafka.", cluster.kafka_tool("kafka-client-metrics", "--describe", "--name", "basics"))
        with wire.Connection(cluster.node("broker", 1).port) as connection:
            self.assertEqual(calls.describe_configs(connection, calls.BROKER, "1")["max.connections.per.ip"]["value"],
                             released.CONNECTIONS)

    def upgrade(self, ending):
        cluster = released.Cluster()
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        with tarfile.open(released.archive_of(ending)) as archive:
            archive.extractall(cluster.directory)
        cluster.up()
        self.assert_whole(cluster)
        self.assertEqual(cluster.asked("upgrade", "status")["finalized"], 9)
        cluster.barnabas("upgrade", "finalize")
        self.assertEqual(cluster.stop(cluster.of("broker")) + cluster.stop(cluster.of("controller")), [])
        cluster.barnabas("log", "verify", *(path for node in cluster.of("broker") for path in cluster.log_dirs(node)))
        cluster.up()
        self.assert_whole(cluster)

    def test_after_a_stop(self):
        self.upgrade("stopped")

    def test_after_a_kill(self):
        self.upgrade("killed")


if __name__ == "__main__":
    harness.main()
