"""Placement, cordons, adding and removing a disk, the upgrade, and disaster recovery with several log directories."""

import os
import shutil
import tarfile

import harness
from diskcase import DiskTest
from harness import wait_until
from kafka.admin import NewTopic
from kafka.errors import InvalidReplicationAssignmentError, InvalidReplicationFactorError

RELEASED_DATA = os.path.join(harness.ROOT, "tests/e2e/upgrades/349bd24-stopped.tar.xz")


class Layout(DiskTest):
    def counts(self, topic):
        return [len(self.replicas(path, topic)) for path in (self.first, self.second)]

    def test_equal_disks_get_equal_shares_and_keep_them_after_a_crash(self):
        self.cluster.up()
        self.create("wide", 8, replicas=1)
        producer = self.produce("wide", "--count", "1000")
        producer.process.wait(60)
        wait_until("each has four replicas", lambda: self.counts("wide") == [4, 4])
        placed = {path: sorted(self.replicas(path, "wide")) for path in (self.first, self.second)}
        self.cluster.kill(self.broker)
        self.cluster.up()
        self.assert_faithful(producer.finish())
        for path, partitions in placed.items():
            self.wait_holds(path, "wide", partitions)
            self.assertEqual(self.folders(path, "wide-*"), [f"wide-{index}" for index in partitions])

    def test_a_disk_with_three_times_the_room_gets_three_times_the_replicas(self):
        self.mount(self.first, 1 << 30)
        self.mount(self.second, 3 << 30)
        self.cluster.up()
        wait_until("both are measured",
                   lambda: [found["total_bytes"] for found in self.log_dirs().values()] == [1 << 30, 3 << 30])
        self.create("wide", 8, replicas=1)
        wait_until("they have two and six", lambda: self.counts("wide") == [2, 6])

    def test_cordoned_directories_serve_their_replicas_and_get_no_new_ones(self):
        self.cluster.settings["cordoned.log.dirs"] = self.first
        self.cluster.up()
        self.assertEqual(self.cordoned(), [self.first])
        self.create("old", 4, replicas=1)
        self.wait_holds(self.second, "old", range(4))

        def can_create():
            try:
                return bool(self.admin.create_topics([NewTopic("new", 4, 1)], validate_only=True))
            except InvalidReplicationFactorError:
                return False

        self.cordon(self.first, self.second)
        wait_until("the controller knows of the cordons", lambda: not can_create())
        with self.assertRaisesRegex(InvalidReplicationFactorError, "cordoned"):
            self.admin.create_topics([NewTopic("new", 4, 1)])
        with self.assertRaisesRegex(InvalidReplicationAssignmentError, "cordoned"):
            self.admin.create_topics([NewTopic("new", replica_assignments={0: [1]})])
        self.assert_serves("old")

        self.cordon(self.second)  # overrides the file
        wait_until("the broker takes replicas again", can_create)
        self.create("new", 4, replicas=1)
        self.wait_holds(self.first, "new", range(4))

    def test_a_broker_gets_a_second_disk_and_gives_up_its_emptied_first_one(self):
        self.cluster.disks = 1
        self.cluster.up()
        self.create_in(self.first, "old")
        with self.stopped():
            self.cluster.disks = 2
        self.write("old")
        self.create("new", replicas=1)
        self.wait_holds(self.second, "new", [0])
        self.write("new")

        self.move("old", 0, self.second)
        self.assertEqual(self.cluster.stop([self.broker], 60), [])
        shutil.rmtree(self.first)
        self.cluster.settings["log.dirs"] = self.second
        self.cluster.restart(self.broker)
        self.assertEqual(list(self.log_dirs()), [self.second])
        self.assert_serves("old", "new")
        self.wait_healthy()

    @harness.plaintext_only("the first release had no security")
    def test_data_of_the_first_release_migrates_beside_a_new_directory(self):
        with tarfile.open(RELEASED_DATA) as archive:
            archive.extractall(self.cluster.directory)
        self.cluster.settings["log.retention.ms"] = -1
        self.cluster.up()
        self.written["wide"] = self.read("wide")
        self.assertEqual(len(self.written["wide"]), 10)
        self.move("wide", 0, self.second)
        self.assert_serves("wide")

    def test_a_recovered_quorum_needs_every_directory_and_finds_replicas_that_moved_after_the_backup(self):
        cluster, controller = self.cluster, self.cluster.node("controller", 1)
        backup = os.path.join(cluster.directory, "metadata.backup")
        cluster.up()
        self.create_in(self.first, "stayed")
        self.create_in(self.first, "moved")
        self.run_cli("quorum", "backup", backup)
        self.move("moved", 0, self.second)
        self.write("moved")
        self.create_in(self.second, "newer")
        cluster.down()
        (data,) = cluster.log_dirs(controller)
        shutil.rmtree(data)
        self.run_cli("quorum", "recover", "-c", data + ".properties", "--from", backup, "--yes")
        cluster.restart(controller)

        self.unplug(self.second)
        cluster.start(self.broker)
        wait_until("the report is refused", lambda: "needs all of this broker's logs" in cluster.log_of(self.broker))
        self.assertEqual(self.asked("quorum", "resume", "--dry-run")["reported"], [])
        cluster.kill(self.broker)
        self.plug_in(self.second)
        cluster.start(self.broker)
        plan = self.asked("quorum", "resume", "--yes", "--timeout", "60s")
        self.assertEqual([(topic["name"], topic["outcome"]) for topic in plan["topics"]], [("newer", "adopted")])
        cluster.up()
        self.assert_serves("stayed", "moved", "newer")
        self.assertEqual([self.counts(topic) for topic in ("stayed", "moved", "newer")], [[1, 0], [0, 1], [0, 1]])


if __name__ == "__main__":
    harness.main()
