"""Data of the release 31ae2deb migrates, is whole, and gets its checksums."""

import glob
import os
import tarfile
import unittest

import all_features as released
import confluent_kafka
import harness
from harness import wait_until


def damages(data):
    """Each kind of damage to a file's bytes; None: the file is missing."""
    middle = len(data) // 2
    yield "bit", data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1:]
    yield "zeros", bytes(len(data))
    yield "cut", data[:-1]
    yield "missing", None


def assert_whole(case, cluster):
    # A second after a start, coordinators return to their preferred brokers. librdkafka's committed() fails on that.
    cluster.wait_settled("__consumer_offsets")
    for topic in ("events", "orders", "table", "moved"):
        cluster.wait_in_sync(topic)
    case.assertEqual(released.consume(cluster, "events"), released.EVENTS[released.TRIMMED:])
    case.assertEqual(released.consume(cluster, "orders"), released.COMMITTED)
    case.assertEqual(released.consume(cluster, "table", "%k=%v"), released.LATEST)
    case.assertEqual(released.consume(cluster, "moved"), released.EVENTS)
    case.assertEqual(cluster.partitions("moved")[0]["replicas"], [2])
    for group, offset in released.GROUPS.items():
        reader = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap,
                                           "group.id": group})
        committed = reader.committed([confluent_kafka.TopicPartition("events", 0)], 30)
        reader.close()
        case.assertEqual(committed[0].offset, offset)
    wait_until("the share group has its lag", lambda: cluster.asked(
        "share", "describe", "workers")["lag"] == len(released.EVENTS) - released.SHARED)
    for command, expected in (("acl", "alice"), ("user", "SCRAM-SHA-512"), ("quota", "123456")):
        case.assertIn(expected, str(cluster.asked(command, "list")))


class AllFeatures(unittest.TestCase):
    def unpack(self, ending):
        cluster = harness.Barnabas(1, released.BROKERS, released.SETTINGS)
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        with tarfile.open(released.archive_of(ending)) as archive:
            archive.extractall(cluster.directory)
        return cluster

    def upgrade(self, ending):
        cluster = self.unpack(ending)
        brokers = [os.path.join(cluster.directory, node.name) for node in cluster.of("broker")]
        cluster.up()
        assert_whole(self, cluster)
        self.assertEqual(cluster.asked("upgrade", "status")["finalized"], 10)
        wait_until("the files have copies", lambda: all(
            os.path.exists(f"{broker}/topic-checkpoint.copy") for broker in brokers))
        self.assertEqual(cluster.stop(cluster.of("broker")), [])
        cluster.barnabas("log", "verify", *brokers)
        return cluster

    def test_after_a_kill_it_opens_whole_and_again_after_a_restart(self):
        cluster = self.upgrade("killed")
        cluster.up()
        assert_whole(self, cluster)

    def test_after_a_stop_it_opens_whole_and_log_verify_finds_damage_to_each_file(self):
        cluster = self.upgrade("stopped")
        broker = os.path.join(cluster.directory, "broker-2")
        patterns = ("meta.properties*", "broker-epoch*", "*-checkpoint*", ".kafka_cleanshutdown",
                    "moved-0/*", "orders-0/*.txnindex")
        for path in [path for pattern in patterns for path in glob.glob(f"{broker}/{pattern}")]:
            with open(path, "rb") as file:
                data = file.read()
            for kind, damaged in damages(data) if data else ():
                # A broker may lack these without any damage.
                if damaged is None and path.endswith((".snapshot", "cleanshutdown")):
                    continue
                os.unlink(path)
                if damaged is not None:
                    with open(path, "wb") as file:
                        file.write(damaged)
                with self.subTest(path=path, kind=kind):
                    ran = cluster.barnabas("log", "verify", broker, check=False)
                    # A topic id needs no line end.
                    sound = kind == "cut" and path.endswith("partition.metadata")
                    self.assertEqual(ran.returncode, 0 if sound else 1, ran.stdout)
                with open(path, "wb") as file:
                    file.write(data)
        cluster.up()
        assert_whole(self, cluster)


if __name__ == "__main__":
    harness.main()
