"""A store that is down, damaged or not shared loses no record, and shows in `status` and `doctor`."""

import re
from pathlib import Path

import harness
from confluent_kafka import KafkaError
from datapath import EARLIEST, EARLIEST_LOCAL, LATEST
from harness import wait_until
from tiercase import LATEST_TIERED, SECONDS, TierTest, first_offset, new_directory, time_of, value_of


class Outage(TierTest):
    def test_reads_wait_and_the_broker_keeps_its_segments(self):
        topic = self.topic("orders")
        local = topic.fill_and_tier(0, 100)
        empty = new_directory()
        self.point_store_at(empty / "missing")
        self.restart_brokers()
        topic.wait_served()
        waiting = topic.consumer(0)
        topic.fill(100, 200)
        self.assertRegex(self.wait_status("tiered_store_failing"), "failing for .* wait for upload; the disk is")
        self.assertIn("tiered_store_failing", self.cluster.barnabas("doctor", self.cluster.bootstrap,
                                                                    check=False).stdout)

        # The second is a mount point without its file system.
        for place in (empty / "missing", empty):
            self.point_store_at(place)
            fetched = topic.raw().fetch(0, min_bytes=1, wait_ms=1500)
            self.assertEqual((fetched.error, fetched.records, fetched.log_start), (0, [], 0))
            self.assertEqual(topic.offsets(EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, LATEST), [0, local, local - 1, 200])
        self.assertEqual(list(empty.iterdir()), [])
        self.assertIsNone(waiting.poll(0))
        self.assertEqual(topic.segments(1)[0], local)
        topic.assert_holds(local, 200, topic.consumer(local))
        self.assertEqual(topic.delete_below(10), 10)
        waiting = topic.consumer(10)

        self.point_store_at(self.store)
        topic.assert_holds(10, 200, waiting)
        self.assertEqual(topic.offset(time_of(20)), 20)
        self.assertGreater(topic.wait_tiered(), 150)
        self.wait_no_tier_condition()

    def test_dead_letters_of_local_records_do_not_wait_for_the_store(self):
        topic = self.topic("jobs")
        topic.fill_and_tier(0, 100)
        topic.fill(100, 101)
        self.run_cli("config", "set", "--group", "workers", "share.auto.offset.reset=earliest",
                     "errors.deadletterqueue.topic.name=dlq.jobs", "errors.deadletterqueue.copy.record.enable=true")
        self.run_cli("share", "consume", "workers", "jobs", "-n", 101, "--idle", "60s", "--ack", "reject")
        self.point_store_at(new_directory() / "missing")
        self.restart_brokers()
        topic.wait_served()
        local = topic.offset(EARLIEST_LOCAL)
        self.topic("dlq.jobs", (1,), {"errors.deadletterqueue.group.enable": "true",
                                      "remote.storage.enable": "false", "local.retention.bytes": -2})

        def letters(count):
            return self.run_cli("consume", "dlq.jobs", "-o", "start", "-n", count).splitlines()

        values = [value_of(n).decode() for n in range(101)]
        self.assertCountEqual(letters(101 - local), values[local:])
        wait_until("the error names the store",
                   lambda: "is in the object store" in str(self.asked("share", "describe", "workers")), SECONDS)
        self.point_store_at(self.store)
        self.assertCountEqual(letters(101), values)


class Damage(TierTest):
    def test_a_missing_or_damaged_object_is_reported_and_never_skipped(self):
        topic = self.topic("orders")
        for first in range(0, 200, 50):
            topic.fill_and_tier(first, first + 50)
        self.verify_store()
        _, missing, flipped, intact, *_ = self.objects(topic.folders(), ".log")
        contents = {path: path.read_bytes() for path in (missing, flipped)}
        missing.unlink()
        flipped.write_bytes(contents[flipped].replace(b"....", b"..!.", 1))

        for path in contents:
            self.assertEqual(topic.raw().fetch(first_offset(path), min_bytes=1, wait_ms=15_000).error,
                             KafkaError.INVALID_MSG)  # librdkafka's name for CORRUPT_MESSAGE
        consumer, messages = topic.consumer(0), []
        wait_until("the consumer gets an error", lambda: messages.extend(consumer.consume(1, 0.1)) or
                   messages[-1].error(), SECONDS)
        self.assertEqual(messages.pop().error().code(), KafkaError.INVALID_MSG)
        self.assertEqual([message.offset() for message in messages], list(range(first_offset(missing))))
        consumer.unassign()
        topic.assert_holds(first_offset(intact), 200, topic.consumer(first_offset(intact)))
        self.wait_status("tiered_object_damaged")
        said = self.verify_store(exit_code=1)
        self.assertEqual([path.name in said for path in (missing, flipped, intact)], [True, True, False], said)

        # The condition names two remedies.
        flipped.write_bytes(contents[flipped])
        topic.delete_below(first_offset(flipped))
        wait_until("the object is read again", lambda: topic.raw().fetch(first_offset(flipped)).records, SECONDS)
        topic.assert_holds(first_offset(flipped), 200)
        self.wait_no_tier_condition()
        self.verify_store()


class Repairs(TierTest):
    def test_local_damage_is_repaired_from_the_store(self):
        topic = self.topic("scratched", configs={"local.retention.bytes": -2})
        topic.fill(0, 100)
        wait_until("the records are uploaded", lambda: topic.offset(LATEST_TIERED) > 50, SECONDS)
        self.cluster.stop([self.cluster.node("broker", 1)])
        segment = sorted(Path(self.cluster.directory, "broker-1", "scratched-0").glob("*.log"))[1]
        sound = segment.read_bytes()
        segment.write_bytes(sound.replace(b"....", b"..!.", 1))
        self.cluster.up()
        topic.wait_served()
        wait_until("the segment is repaired", lambda: topic.raw().fetch(int(segment.stem)).records, SECONDS)
        topic.assert_holds(0, 100)
        self.assertEqual(segment.read_bytes(), sound)

    def test_a_lost_manifest_is_rebuilt_and_a_missing_object_is_reported_without_a_read(self):
        topic = self.topic("unlisted")
        for first in (0, 50):
            topic.fill_and_tier(first, first + 50)
        folders = topic.folders()
        self.cluster.stop([self.cluster.node("broker", 1)])
        for manifest in self.objects(folders, ".manifest"):
            manifest.unlink()
        self.cluster.up()
        topic.wait_served()
        wait_until("tiered records are served", lambda: topic.raw().fetch(0).records, SECONDS)
        topic.assert_holds(0, 100)
        self.wait_no_tier_condition()

        contents = {path: path.read_bytes() for path in self.objects(folders, ".log") if first_offset(path) == 0}
        for path in contents:
            path.unlink(missing_ok=True)
        self.restart_brokers()
        advice = re.search(r"barnabas (topic trim unlisted\S* .*?--before \d+)",
                           self.wait_status("tiered_object_damaged"))
        self.assertIn("would go", self.run_cli(*advice[1].split(), "--dry-run"))
        for path, data in contents.items():
            path.write_bytes(data)
        self.wait_no_tier_condition()


class EmptiedStore(TierTest):
    def test_the_broker_keeps_its_segments_and_uploads_them_again_after_a_claim(self):
        topic = self.topic("orders", configs={"local.retention.bytes": -2})
        topic.fill(0, 100)
        wait_until("the closed segments are uploaded",
                   lambda: topic.offset(LATEST_TIERED) == topic.segments(1)[-1] - 1, SECONDS)
        self.point_store_at(emptied := new_directory())
        topic.configure({"local.retention.bytes": 1})
        self.wait_status("tiered_store_mismatch")
        self.assertEqual((topic.segments(1)[0], list(emptied.iterdir())), (0, []))

        self.run_cli("tier", "claim", "--yes", "--url", f"file://{emptied}")
        topic.wait_tiered()
        topic.assert_holds(0, 100)
        self.wait_no_tier_condition()
        self.verify_store()


class PrivateDirectories(TierTest):
    brokers = 2

    def restart_second(self, directory):
        self.cluster.settings["remote.storage.url"] = f"file://{directory}"
        self.cluster.stop([self.cluster.node("broker", 2)])
        self.cluster.up()

    def test_no_segment_is_deleted_until_the_replicas_share_a_store(self):
        self.restart_second(new_directory())
        topics = [self.topic("first", (1, 2)), self.topic("second", (2, 1))]
        for topic in topics:
            topic.fill(0, 100)
        self.wait_status("tiered_store_mismatch")
        # Raised after 5 s, by the leader that cannot upload.
        self.wait_status("tiered_store_failing")
        for topic in topics:
            self.assertEqual((topic.offset(LATEST_TIERED), topic.segments(1)[0], topic.segments(2)[0]), (-1, 0, 0))

        self.restart_second(self.link)
        for topic in topics:
            topic.wait_served()
            topic.wait_tiered()
            topic.assert_holds(0, 100)
        self.wait_no_tier_condition()


if __name__ == "__main__":
    harness.main()
