"""A failed, hung, full or missing disk takes only its own replicas out of service."""

import os
import shutil
import time
from pathlib import Path
from unittest import mock

import datapath
import harness
import logfiles
import slow_disk
import wire
from diskcase import STORAGE_ERROR, DiskTest
from harness import wait_until
from kafka.errors import KafkaStorageError, NoError

RECORD = wire.batch(wire.record(b"x"))
PARTITIONS = range(4)


class UnderLoad(DiskTest):
    brokers = 3

    def start_load(self, bad, good):
        """Broker 1 leads partition 0 and follows 1 in `bad`, and the same with 2 and 3 in `good`."""
        self.faults = slow_disk.SyncFaults(self.cluster.directory)
        with mock.patch.dict(os.environ, self.faults.environment()):
            self.cluster.up()
        self.run_cli("topic", "create", "load", "-c", "min.insync.replicas=2",
                     *(f"--assign={replicas}" for replicas in ("0=1,2,3", "1=2,3,1", "2=1,3,2", "3=3,1,2")))
        for partition, path in enumerate((bad, bad, good, good)):
            self.move("load", partition, path)
        self.create_in(good, "sole")
        self.producer = self.produce("load", "--rate", "500")
        self.producer.wait_progress()

    def assert_reported(self, bad, good):
        self.wait_status("log_directory_offline")
        self.assertIn(bad + ":", self.run_cli("status", exit_code=1))
        self.assertIn("log_directory_offline",
                      self.cluster.barnabas("doctor", self.cluster.bootstrap, check=False).stdout)
        self.assertEqual({path: found["error_code"] for path, found in self.log_dirs().items()},
                         {bad: STORAGE_ERROR, good: 0})
        self.assertLessEqual({f'barnabas_log_dir_online{{path="{bad}"}} 0',
                              f'barnabas_log_dir_online{{path="{good}"}} 1',
                              'barnabas_condition{condition="log_directory_offline",severity="degraded"} 1',
                              "kafka_log_logmanager_offlinelogdirectorycount 1"}, set(self.metrics()))

    def assert_rebuilt(self, bad, good):
        """Then repairs the disk, which returns with outdated copies."""
        self.wait_holds(good, "load", PARTITIONS)
        self.cluster.wait_in_sync("load")
        self.wait_offline("load", [])
        self.producer.wait_progress()
        self.assert_faithful(self.producer.finish())
        with self.stopped():
            self.faults.heal()
        self.wait_healthy()
        wait_until("the outdated copies are set aside", lambda: len(self.folders(bad, "load-*-stray")) == 2)
        self.wait_holds(good, "load", PARTITIONS)
        self.assertEqual(logfiles.damage_between(self.cluster, "load", len(PARTITIONS)), [])
        self.assert_serves("sole")

    def test_after_eio_the_replicas_are_offline_until_there_is_room_to_rebuild_them(self):
        bad, good = self.first, self.second
        self.start_load(bad, good)
        self.run_cli("config", "set", "--cluster", f"balance.disk.reserve.bytes={1 << 60}")
        self.faults.fail(bad)
        self.wait_offline("load", [0, 1])
        self.wait_status("waits for a directory with room")
        self.assert_reported(bad, good)
        self.assertIs(self.request_move("load", 0, good), KafkaStorageError)
        self.assertIs(self.request_move("load", 2, bad), KafkaStorageError)
        self.producer.wait_progress()
        self.assert_serves("sole")

        # The decision that places this replica also considers the offline ones.
        self.create_in(good, "later")
        self.assertEqual(sorted(self.replicas(good, "load")), [2, 3])
        self.assertEqual([1 in found["in_sync"] for found in self.cluster.partitions("load")[:2]], [False, False])
        self.run_cli("config", "set", "--cluster", "balance.disk.reserve.bytes=0")
        self.assert_rebuilt(bad, good)

    def test_a_disk_that_hangs_in_fsync_goes_offline_while_the_other_serves(self):
        bad, good = self.second, self.first
        self.cluster.settings["flush.journal.bytes"] = 0  # journal writes would not hang
        self.start_load(bad, good)
        self.faults.hang(bad)
        self.assert_serves("sole")
        self.assert_reported(bad, good)
        self.assertIn("the disk hangs", self.cluster.log_of(self.broker))
        self.assert_rebuilt(bad, good)

    def test_a_disk_that_hangs_in_every_call_goes_offline_although_it_has_the_brokers_log(self):
        bad, good = self.first, self.second
        self.start_load(bad, good)
        self.faults.freeze(bad)
        self.wait_status("the disk hangs")
        self.assert_serves("sole")
        self.assert_reported(bad, good)
        self.assert_rebuilt(bad, good)


class OneReplica(DiskTest):
    def start(self):
        self.cluster.up()
        self.create_in(self.first, "one")
        self.create_in(self.second, "two")

    def assert_leaderless(self, topic):
        self.wait_offline(topic, [0])
        self.wait_status("-0 has no leader to copy from")  # it names one replica, which may be of another topic
        self.assertEqual(self.cluster.leader(topic), -1)

    def test_a_full_directory_refuses_only_its_own_partitions(self):
        self.mount(self.second, 64 << 20)
        self.cluster.settings["log.dirs.free.min.bytes"] = 32 << 20
        self.start()
        filler = Path(self.second, "filler")
        filler.write_bytes(bytes(40 << 20))
        self.wait_status("is full")
        with wire.Connection(self.broker.port) as connection:
            self.assertEqual(connection.produce_error("two", RECORD), STORAGE_ERROR)
        self.assertEqual(self.read("two"), self.written["two"])
        self.assert_serves("one")
        self.assertIs(self.request_move("one", 0, self.second), KafkaStorageError)
        self.assertIn(f"barnabas_disk_total_bytes {64 << 20}", self.metrics())
        self.create("new", len(PARTITIONS), replicas=1)
        self.wait_holds(self.first, "new", PARTITIONS)
        filler.unlink()
        self.assert_serves("two")

    def test_a_missing_disk_is_offline_and_returns_with_every_record(self):
        self.start()
        for path, topic, other in ((self.first, "one", "two"), (self.second, "two", "one")):
            self.cluster.kill(self.broker)
            self.unplug(path)
            self.cluster.up()
            self.assert_leaderless(topic)
            self.assertEqual(self.log_dirs()[path]["error_code"], STORAGE_ERROR)
            self.assert_serves(other)
            self.assertEqual(self.folders(self.cluster.directory, f"*/{topic}-0"), [f"{topic}-0"])
            with self.stopped():
                self.plug_in(path)
            self.assert_serves(topic)
        self.wait_healthy()

    def test_only_an_operator_gives_up_a_lost_disk_and_its_records_are_kept_if_it_returns(self):
        self.start()
        self.run_cli("topic", "alter", "two", "-c", "unclean.leader.election.enable=true")
        with self.stopped():
            self.unplug(self.second)
        self.assert_leaderless("two")
        self.assertEqual(self.asked("topic", "elect", "two:0", "--unclean", "--yes")["partitions"],
                         [{"topic": "two", "partition": 0, "leader": 1}])
        self.wait_holds(self.first, "two", [0])
        self.assertEqual(self.read("two"), [])
        del self.written["two"]
        self.write("two", 3)

        with self.stopped():
            self.plug_in(self.second)
        self.assert_serves("one", "two")
        (kept,) = wait_until("the old log is set aside", lambda: self.folders(self.second, "two-0.*-kept"))
        self.assertEqual(logfiles.batches(os.path.join(self.second, kept))[-1]["last"], 19)

    def test_no_empty_log_leads_after_one_of_two_disks_is_removed_from_the_list(self):
        self.start()
        self.run_cli("topic", "alter", "two", "-c", "unclean.leader.election.enable=true")
        with self.stopped():
            self.cluster.disks = 1
        self.assert_leaderless("two")
        with self.stopped():
            self.cluster.disks = 2
        self.assert_serves("one", "two")

    def test_a_replacement_disk_needs_the_file_new_disk(self):
        self.start()
        marker = Path(self.second, "new-disk")
        with self.stopped():
            shutil.rmtree(self.second)
            os.mkdir(self.second)
        self.assertIn(f"create the file {marker}", self.cluster.log_of(self.broker))
        self.assertEqual(os.listdir(self.second), [])
        with self.stopped():
            marker.touch()
        self.assertFalse(marker.exists())
        self.move("one", 0, self.second)
        self.assert_serves("one")
        self.assert_leaderless("two")  # the empty disk does not stand in for the old one

    def test_a_broker_with_all_disks_unmounted_does_not_serve_from_the_mount_points(self):
        self.start()
        self.cluster.stop([self.broker])
        for path in (self.first, self.second):
            self.unplug(path)
        for _ in range(2):
            with self.assertRaisesRegex(Exception, "all its log directories are empty"):
                self.cluster.up()
            Path(self.first, "new-disk").touch()  # does not speak for the other mount point
        self.plug_in(self.first)
        self.cluster.up()
        self.assertEqual(self.log_dirs()[self.second]["error_code"], STORAGE_ERROR)
        with self.stopped():
            self.plug_in(self.second)
        self.assert_serves("one", "two")

        with self.stopped():
            for path in (self.first, self.second):
                shutil.rmtree(path)
                os.mkdir(path)
                Path(path, "new-disk").touch()
        self.create_in(self.second, "new")
        self.assert_leaderless("two")

    def test_status_names_an_only_replica_that_cannot_be_opened(self):
        self.start()
        with self.stopped():
            Path(self.second, "two-0", "damaged").touch()
        self.wait_status("only_replica_offline: two-0")
        self.assertIn("only_replica_offline", self.run_cli("status", exit_code=1))
        self.run_cli("topic", "delete", "two", "--yes")
        self.wait_healthy()

    def test_the_broker_starts_beside_a_failed_directory_and_exits_when_its_last_one_fails(self):
        faults = slow_disk.SyncFaults(self.cluster.directory)
        self.start()
        with mock.patch.dict(os.environ, faults.environment()), self.stopped():
            faults.fail(self.second)
        self.assert_leaderless("two")
        faults.heal()
        faults.fail(self.first)
        wait_until("the broker exits", lambda: not self.broker.alive(), 60)
        faults.heal()
        self.cluster.up()
        self.assert_serves("one", "two")


class UnmountedWhileRunning(DiskTest):
    """The broker usually meets the empty mount point before its next probe does. Both orders must be safe."""

    def remount(self):
        self.wait_status("log_directory_offline")
        with self.stopped():
            self.plug_in(self.second)

    def test_no_replica_moves_into_the_mount_point(self):
        self.cluster.up()
        self.create_in(self.first, "t")
        self.unplug(self.second)
        self.assertIn(self.request_move("t", 0, self.second), (NoError, KafkaStorageError))
        self.remount()
        self.assert_serves("t")

    def test_no_new_replica_takes_records_in_the_mount_point(self):
        self.cluster.up()
        self.create_in(self.first, "old")  # so the next replica goes to the second directory
        self.unplug(self.second)
        errors = []
        with wire.Connection(self.broker.port) as connection:
            self.assertEqual(connection.create_topic("t")[0], 0)
            wait_until("the directory is offline", lambda: errors.append(connection.produce_error("t", RECORD))
                       or self.log_dirs()[self.second]["error_code"], 60, every=0.05)
        self.remount()
        self.assertEqual(len(self.read("t")), errors.count(0))


class LastInSyncReplica(DiskTest):
    brokers = 2

    def test_it_leads_again_after_a_segment_roll_met_an_empty_mount_point(self):
        self.cluster.up()
        self.run_cli("topic", "create", "t", "--assign=0=1,2", "-c", "segment.ms=1", "-c", "min.insync.replicas=1")
        self.move("t", 0, self.second)
        self.cluster.stop([self.cluster.node("broker", 2)])
        self.write("t")
        self.unplug(self.second)
        later = datapath.Record(0, int(time.time() * 1000) + 1000, None, b"needs a new segment")
        self.assertNotEqual(datapath.Partition(self.broker.port, "t").produce(datapath.batch([later]))[0], 0)
        self.wait_status("log_directory_offline")
        with self.stopped():
            self.plug_in(self.second)
        self.cluster.wait_in_sync("t")
        self.assert_serves("t")


if __name__ == "__main__":
    harness.main()
