"""Data and objects of the release 4e457c19 migrate, and are whole."""

import tarfile
import unittest

import all_features
import all_features_test
import calls
import harness
import third_release as released
import wire
from harness import wait_until


def assert_whole(case, cluster):
    all_features_test.assert_whole(case, cluster)
    for topic in ("tiered", "copied"):
        cluster.wait_in_sync(topic)
        case.assertEqual(all_features.consume(cluster, topic), all_features.EVENTS)
    case.assertGreater(cluster.local_start("tiered"), 0)
    cluster.barnabas("tier", "verify", "--full", "--broker-config", f"{cluster.directory}/broker-1.properties")
    case.assertEqual(wait_until("the registry", lambda: cluster.schemas().text_of(1)), released.SCHEMA)
    for topic in ("checked", "copied"):
        case.assertNotEqual(cluster.barnabas("produce", topic, stdin="plain\n", check=False).returncode, 0)
    case.assertIn("paused", cluster.barnabas("mirror", "list").stdout)
    case.assertRegex(cluster.kafka_tool("kafka-groups", "--list"), r"count +Streams")
    case.assertRegex(cluster.barnabas("group", "describe", "count").stdout,
                     rf"events +0 +{released.STREAMS_OFFSET} ")
    case.assertIn("User:owner", cluster.tokens("--describe"))
    case.assertIn("org.apache.kafka.", cluster.kafka_tool("kafka-client-metrics", "--describe", "--name", "basics"))
    with wire.Connection(cluster.node("broker", 1).port) as connection:
        case.assertEqual(calls.describe_configs(connection, calls.BROKER, "1")["max.connections.per.ip"]["value"],
                         released.CONNECTIONS)


class ThirdRelease(unittest.TestCase):
    def upgrade(self, ending):
        cluster = released.Cluster()
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        with tarfile.open(released.archive_of(ending)) as archive:
            archive.extractall(cluster.directory)
        cluster.up()
        assert_whole(self, cluster)
        self.assertEqual(cluster.asked("upgrade", "status")["finalized"], 10)
        self.assertEqual(cluster.stop(cluster.of("broker")) + cluster.stop(cluster.of("controller")), [])
        cluster.barnabas("log", "verify", *(path for node in cluster.of("broker") for path in cluster.log_dirs(node)))
        cluster.up()
        assert_whole(self, cluster)

    def test_after_a_stop(self):
        self.upgrade("stopped")

    def test_after_a_kill(self):
        self.upgrade("killed")


if __name__ == "__main__":
    harness.main()
