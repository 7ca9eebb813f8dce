"""A slow disk delays its own partitions and causes a warning. It ends and fences no broker."""

import os
import subprocess
from unittest import mock

import harness
import slow_disk
import wire
from harness import wait_until

RECORD = wire.batch(wire.record(b"x"))


class SlowDisk(harness.ClusterTest):
    """The brokers' disks are slow; the controller's is not."""

    controllers, brokers = 1, 1
    disk = {}

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Barnabas(cls.controllers, cls.brokers, cls.settings)
        cls.addClassCleanup(cls._end)
        cls.broker = cls.cluster.node("broker", 1)
        cls.cluster.restart(cls.cluster.node("controller", 1))
        cls.start_broker()

    @classmethod
    def start_broker(cls):
        with mock.patch.dict(os.environ, slow_disk.environment(**cls.disk)):
            cls.cluster.start(cls.broker)
        cls.cluster.wait_node(cls.broker)

    def create(self, topic, partitions):
        """Returns once the broker has opened the last partition."""
        self.cluster.create(topic, partitions, replicas=1)
        with wire.Connection(self.broker.port) as connection:
            wait_until(f"{topic} accepts records", lambda: connection.produce_error(
                topic, RECORD, partition=partitions - 1, acks=1) == 0, 60)

    def assert_undisturbed(self):
        self.assertTrue(self.broker.alive())
        self.assertNotIn(") is fenced", self.cluster.log_of(self.cluster.node("controller", 1)))


class ManyPartitions(SlowDisk):
    disk = {"sync_ms": 5}

    def test_first_writes_to_a_thousand_partitions_are_flushed(self):
        self.create("wide", 1000)
        with wire.Connection(self.broker.port) as connection:
            for acks in (1, -1):
                for partition in range(0, 1000, 1 if acks == 1 else 100):
                    self.assertEqual(
                        connection.produce_error("wide", RECORD, partition=partition, acks=acks), 0)
        self.assert_undisturbed()


class VerySlowSyncs(SlowDisk):
    disk = {"sync_ms": 600}

    def test_checkpoints_do_not_delay_heartbeats_and_the_operator_is_warned(self):
        self.create("board", 1)
        # The last of the files that a checkpoint writes.
        checkpoint = os.path.join(self.cluster.directory, self.broker.name,
                                  "recovery-point-offset-checkpoint")
        wait_until("a checkpoint is complete", lambda: os.path.exists(checkpoint), 60)
        wait_until("the controller knows of the slow disk", lambda: int(
            self.cluster.asked("status")["cluster"]["brokers"][0]["disk_wait_ms"]) >= 600)
        self.assertIn("the disk is slow", self.cluster.log_of(self.broker))
        self.assertIn("the disk of broker 1 is slow", self.cluster.barnabas("status").stdout)
        self.assertIn("the disk of broker 1 is slow", subprocess.check_output(
            self.cluster.tool("barnabas", "doctor", self.cluster.bootstrap), text=True, timeout=60))
        self.assert_undisturbed()


class UncachedReads(SlowDisk):
    disk = {"read_ms": 30, "read_path": "/cold-"}

    def test_records_that_are_read_on_other_threads_arrive_complete_and_in_order(self):
        self.cluster.create("cold", 3, replicas=1)
        kcat = ["kcat", "-b", self.cluster.bootstrap, "-t", "cold"]
        lines = b"".join(b"%0999d\n" % number for number in range(2000))
        for partition in "012":
            subprocess.run([*kcat, "-P", "-p", partition], input=lines, check=True, timeout=60)
        self.cluster.kill(self.broker)
        self.start_broker()
        self.cluster.wait_led("cold")
        read = subprocess.check_output([*kcat, *harness.KCAT_TO_END, "-q", "-f", "%p%s\n"], timeout=60)
        for partition in (b"0", b"1", b"2"):
            found = [line[1:] for line in read.splitlines(keepends=True) if line.startswith(partition)]
            self.assertEqual(len(found), 2000)
            self.assertTrue(lines == b"".join(found), "the records differ, or their order does")


class UncachedReadsOnOneThread(UncachedReads):
    settings = harness.ONE_THREAD


if __name__ == "__main__":
    harness.main()
