"""Retention, DeleteRecords, topic deletion and both ways of disabling, and the settings that are refused."""

import harness
from confluent_kafka import KafkaError
from confluent_kafka.admin import AdminClient
from datapath import EARLIEST, EARLIEST_LOCAL, LATEST
from harness import wait_until
from tiercase import LATEST_TIERED, SECONDS, TIERED, TierTest, first_offset, try_configure, try_create


class DeletionCase(TierTest):
    def setUp(self):
        self.admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0})

    def assert_refused(self, error, text):
        self.assertEqual(error and error.code(), KafkaError.INVALID_CONFIG, error)
        self.assertIn(text, error.str())


class Deletion(DeletionCase):
    brokers = 2

    def wait_no_objects(self, folders, suffix=""):
        wait_until("the objects are deleted", lambda: not self.objects(folders, suffix), SECONDS)

    def test_delete_records_hides_records_at_once_and_then_deletes_their_objects(self):
        topic = self.topic("trimmed", (1, 2))
        boundary = topic.fill_and_tier(0, 50)
        topic.fill_and_tier(50, 150)
        folders = topic.folders()
        self.assertEqual(topic.delete_below(boundary + 2), boundary + 2)
        self.assertEqual(topic.offsets(EARLIEST, 0), [boundary + 2] * 2)
        self.assertEqual(topic.raw().fetch(boundary + 1).error, KafkaError.OFFSET_OUT_OF_RANGE)
        wait_until("the older objects are deleted",
                   lambda: first_offset(self.objects(folders, ".log")[0]) == boundary, SECONDS)
        self.restart_brokers()
        topic.wait_served()
        topic.assert_holds(boundary + 2, 150)

        self.assertEqual(topic.delete_below(148), 148)
        self.wait_no_objects(folders, ".log")
        topic.assert_holds(148, 150)
        topic.fill_and_tier(150, 200)
        topic.assert_holds(148, 200)

    def test_total_retention_by_time_deletes_both_tiers(self):
        topic = self.topic("aged", (1, 2))
        topic.fill_and_tier(0, 100)
        topic.configure({"retention.ms": 60_000})
        wait_until("all records have expired", lambda: topic.offsets(EARLIEST, LATEST) == [100, 100], SECONDS)
        self.wait_no_objects(topic.folders(), ".log")
        topic.configure({"retention.ms": -1})
        topic.fill_and_tier(100, 150)
        topic.assert_holds(100, 150)

    def test_total_retention_by_size_counts_both_tiers(self):
        topic = self.topic("large", (1, 2))
        topic.fill_and_tier(0, 100)
        boundary = topic.fill_and_tier(100, 200)
        topic.fill_and_tier(200, 300)
        folders = topic.folders()
        kept = sum(path.stat().st_size for path in self.objects(folders, ".log") if first_offset(path) >= boundary)
        topic.configure({"retention.bytes": kept})
        start = wait_until("the oldest records are gone", lambda: topic.offset(EARLIEST), SECONDS)
        self.assertLessEqual(start, boundary)
        wait_until("their objects are deleted", lambda: first_offset(self.objects(folders, ".log")[0]) == start,
                   SECONDS)
        topic.assert_holds(start, 300)

    def test_deleting_a_topic_empties_only_its_folder(self):
        doomed, other = self.topic("doomed", (1, 2)), self.topic("other")
        for topic in (doomed, other):
            topic.fill_and_tier(0, 50)
        folders = doomed.folders()
        self.assertTrue(self.objects(folders))
        self.run_cli("topic", "delete", "doomed", "--yes")
        again = self.topic("doomed", (2, 1))
        again.fill_and_tier(0, 30)
        self.wait_no_objects(folders)
        again.assert_holds(0, 30)
        other.assert_holds(0, 50)

    def test_copy_disable_stops_uploads_and_keeps_the_records(self):
        topic = self.topic("frozen", (1, 2))
        local = topic.fill_and_tier(0, 100)
        self.assert_refused(try_configure(self.admin, "frozen", {"remote.log.copy.disable": "true"}),
                            "local.retention.bytes")
        topic.configure({"remote.log.copy.disable": "true", "local.retention.bytes": -2})
        topic.fill(100, 200)
        self.topic("witness").fill_and_tier(0, 50)  # by now the same leader would have uploaded the first topic
        self.assertEqual(topic.offsets(EARLIEST_LOCAL, LATEST_TIERED), [local, local - 1])
        topic.assert_holds(0, 200)
        topic.configure({"remote.log.copy.disable": "false", "local.retention.bytes": 1})
        self.assertGreater(topic.wait_tiered(), 150)
        topic.assert_holds(0, 200)

    def test_disabling_deletes_the_objects_and_enabling_starts_again(self):
        topic = self.topic("disabled", (1, 2))
        local = topic.fill_and_tier(0, 100)
        for value in ("false", None):
            self.assert_refused(try_configure(self.admin, "disabled", {"remote.storage.enable": value}),
                                "remote.log.delete.on.disable")
        topic.configure({"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
        wait_until("only the local records remain",
                   lambda: topic.offsets(EARLIEST, LATEST_TIERED) == [local, -1], SECONDS)
        self.wait_no_objects(topic.folders())
        topic.fill(100, 150)
        topic.assert_holds(local, 150)
        topic.configure({"remote.storage.enable": "true"})
        self.assertGreater(topic.wait_tiered(), 100)
        topic.assert_holds(local, 150)

    def test_contradicting_settings_are_refused(self):
        self.topic("valid")
        for configs, text in [({"cleanup.policy": "compact"}, "compacted"),
                              ({"cleanup.policy": "compact,delete"}, "compacted"),
                              ({"retention.ms": 1000, "local.retention.ms": 1001}, "exceeds retention.ms"),
                              ({"retention.ms": 1000, "local.retention.ms": -1}, "exceeds retention.ms"),
                              ({"retention.bytes": 10, "local.retention.bytes": 11}, "exceeds retention.bytes")]:
            with self.subTest(configs):
                self.assert_refused(try_create(self.admin, "invalid", TIERED | configs), text)
                self.assert_refused(try_configure(self.admin, "valid", configs), text)
        self.assertIsNone(try_create(self.admin, "table", {"cleanup.policy": "compact"}))
        self.assert_refused(try_configure(self.admin, "table", {"remote.storage.enable": "true"}), "compacted")

    def test_an_internal_topic_is_refused(self):
        self.topic("read")
        self.run_cli("group", "seek", "readers", "--topic", "read", "--to", "end", "--execute")
        self.assert_refused(try_configure(self.admin, "__consumer_offsets",
                                          {"remote.storage.enable": "true", "cleanup.policy": "delete"}), "internal")


class BrokerWithoutAStore(DeletionCase):
    brokers = 2

    def test_tiering_is_refused_until_every_broker_has_a_store(self):
        def restart_second(enabled):
            self.cluster.settings["remote.log.storage.system.enable"] = enabled
            self.cluster.stop([self.cluster.node("broker", 2)])
            self.cluster.up()

        restart_second("false")
        self.assert_refused(try_create(self.admin, "early", TIERED), "disabled on broker 2")
        self.assertIsNone(try_create(self.admin, "plain", {}))
        self.assert_refused(try_configure(self.admin, "plain", TIERED), "disabled on broker 2")
        restart_second("true")
        self.topic("late", (2, 1)).fill_and_tier(0, 50)


if __name__ == "__main__":
    harness.main()
