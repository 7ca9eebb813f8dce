"""A disk that is full. A broker's: produce is refused with a retriable error, reading and deleting go
on, and writing resumes by itself. The one with a controller's metadata store: deciding goes on, the
controller says what it lacks, and stores everything when there is space."""

import errno
import os
import subprocess
import time
import unittest

import harness
import wire
from harness import wait_until

SIZE = 96 << 20
STORAGE_ERROR = 56


# A controller's store is small, and keeps 8 MiB in reserve.
STORE_SIZE = 32 << 20


def fill(path):
    """A file that takes all that is left of its file system."""
    with open(path, "wb", buffering=0) as filler:
        try:
            while True:
                filler.write(bytes(4096))
        except OSError as full:
            if full.errno != errno.ENOSPC:
                raise


def can_mount():
    return bool(os.environ.get("BARNABAS_OWN_NETWORK")) and subprocess.run(
        ["unshare", "--mount", "mount", "-t", "tmpfs", "tmpfs", "/mnt"],
        capture_output=True).returncode == 0


@unittest.skipUnless(can_mount(), "a tmpfs of its own needs a mount namespace")
class FullDisk(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"log.dirs.free.min.bytes": 16 << 20, "log.segment.bytes": 4 << 20}

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Barnabas(1, 1, cls.settings)
        cls.addClassCleanup(cls._end)
        disk = os.path.join(cls.cluster.directory, "broker-1")
        os.makedirs(disk)
        # Seen by this test and its children only (run.sh); gone with the last of them.
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={SIZE}", "tmpfs", disk], check=True)
        cls.cluster.up()

    def test_a_full_disk_refuses_records_keeps_what_it_has_and_recovers_by_itself(self):
        cluster = self.cluster
        cluster.create("small", replicas=1)
        cluster.create("big", replicas=1)
        producer = self.produce("small", "--count", "1000")
        producer.process.wait(60)
        summary = producer.finish()

        begun = time.monotonic()
        lines = "".join("x" * 50_000 + "\n" for _ in range(SIZE // 50_000 + 200))
        ran = cluster.barnabas("produce", "big", "--timeout", "5s", stdin=lines, check=False)
        self.assertNotEqual(ran.returncode, 0)
        self.assertTrue(cluster.node("broker", 1).alive())

        # Kafka's retriable code on the wire; the broker's own sentence is in its log.
        with wire.Connection(cluster.node("broker", 1).port) as connection:
            self.assertEqual(connection.produce_error("small", wire.batch(wire.record(b"one"))),
                             STORAGE_ERROR)
        said = cluster.log_of(cluster.node("broker", 1))
        self.assertIn("the disk is nearly full: produce is refused until there is room in", said)
        self.assertIn("bytes free, the minimum is", said)
        refused = cluster.barnabas("produce", "small", "--timeout", "2s", stdin="one\n", check=False)
        self.assertIn(refused.returncode, (7, 8))
        self.assertIn("disk is full", refused.stderr)
        wait_until("status says whose", lambda: "the disk of broker 1 is full" in cluster.barnabas(
            "status", check=False).stdout, 10)
        self.assert_faithful(summary)
        self.assertGreater(len(cluster.barnabas("topic", "list", "-q").stdout), 0)

        filled = time.monotonic()
        cluster.barnabas("topic", "delete", "big", "--yes")
        wait_until("records are taken again", lambda: cluster.barnabas(
            "produce", "small", "--timeout", "2s", stdin="one\n", check=False).returncode == 0, 60)
        print(f"filled and refused within {filled - begun:.1f} s, records taken again "
              f"{time.monotonic() - filled:.1f} s after the deletion")


@unittest.skipUnless(can_mount(), "a tmpfs of its own needs a mount namespace")
class FullDiskUnderTheMetadataStore(harness.ClusterTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Barnabas(1, 1)
        cls.addClassCleanup(cls._end)
        cls.store = os.path.join(cls.cluster.directory, "controller-1", "store")
        os.makedirs(cls.store)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={STORE_SIZE}", "tmpfs", cls.store],
                       check=True)
        cls.cluster.up()

    def trouble(self):
        return "no disk space" in self.cluster.barnabas("quorum", "status").stdout

    def test_the_controller_goes_on_and_says_so_and_stores_everything_when_there_is_space(self):
        cluster = self.cluster
        controller = cluster.node("controller", 1)
        process = controller.pid
        cluster.create("before", replicas=1)
        self.assertFalse(self.trouble())
        filler = os.path.join(self.store, "filler")
        fill(filler)
        made = []

        def finds_no_space():
            made.append(f"topic-{len(made)}")
            cluster.create(made[-1], partitions=20, replicas=1)
            return self.trouble()
        wait_until("the store finds no space", finds_no_space, 60)
        cluster.create("after", replicas=1)
        self.assertEqual(cluster.barnabas("produce", "after", stdin="one\n").returncode, 0)
        self.assertEqual(controller.pid, process)
        self.assertTrue(controller.alive())

        freed = time.monotonic()
        os.remove(filler)
        wait_until("the store has space again", lambda: not self.trouble(), 60)
        print(f"{len(made)} topics until the store was full; everything stored "
              f"{time.monotonic() - freed:.1f} s after space was made")
        self.assertEqual(controller.pid, process)
        cluster.kill(controller)
        cluster.restart(controller)
        listed = cluster.barnabas("topic", "list", "-q").stdout.split()
        self.assertLessEqual({"before", "after", *made}, set(listed))
        self.assertNotIn("no disk space", cluster.barnabas("quorum", "status").stdout)

        fill(filler)
        cluster.kill(controller)
        cluster.start(controller)
        wait_until("it says what it waits for",
                   lambda: "free some space there: this controller waits" in cluster.log_of(controller), 30)
        self.assertTrue(controller.alive())
        os.remove(filler)
        cluster.wait_node(controller)
        self.assertLessEqual({"after", *made}, set(cluster.barnabas("topic", "list", "-q").stdout.split()))


if __name__ == "__main__":
    harness.main()
