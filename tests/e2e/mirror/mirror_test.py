"""A mirror between two Barnabas clusters: the copy, its promotion, a failover, a reversal and stopped partitions."""

import os

import datapath
import harness
from confluent_kafka.admin import NewPartitions
from mirrorcase import SECONDS, SETTINGS, MirrorTest, Side, numbered, status, wait, wait_equal
from registry import Registry, avro

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
LONG_RETENTION_MS = "8640000000000"


class TwoClusters(MirrorTest):
    controllers, brokers = 1, 2
    registry = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old = harness.Barnabas(1, 1, {**SETTINGS, "log.retention.ms": LONG_RETENTION_MS})
        cls.addClassCleanup(lambda: [cls.old.kill(node) for node in cls.old.nodes])
        cls.old.enable_registry()
        cls.old.up()
        cls.source = Side(cls.old.bootstrap)

    def setUp(self):
        self.old.up()
        self.cluster.up()

    def fill(self, topic, count, partitions=1, **configs):
        self.source.create(topic, partitions, **configs)
        for partition in range(partitions):
            self.source.write(topic, numbered(f"{topic}-{partition}", count), partition)

    def test_batches_are_equal_at_their_offsets_and_a_write_is_refused(self):
        self.source.create("codecs", 2)
        self.source.create("stamped", message_timestamp_type="LogAppendTime")
        self.source.write("stamped", numbered("stamped", 3))
        for number, codec in enumerate(CODECS):
            self.source.write("codecs", [codec.encode() * 100] * 20, 0, self.source.producer(compression_type=codec),
                              key=codec, headers=[("codec", codec), ("empty", None)], timestamp=10**12 - number)
        self.mirror("faithful", "codecs|stamped")
        producer = self.source.producer(transactional_id="codecs")
        for label, end in (("first", producer.commit_transaction), ("aborted", producer.abort_transaction),
                           ("last", producer.commit_transaction)):
            producer.begin_transaction()
            self.source.write("codecs", numbered(label, 3), 1, producer)
            end(SECONDS)
        self.wait_copied("codecs", "stamped")

        self.assertEqual({batch.attributes & 7 for batch in self.copy.batches("codecs")[0]}, set(range(len(CODECS))))
        for topic in ("codecs", "stamped"):
            self.assert_same_batches(topic)
            for isolation in ("read_committed", "read_uncommitted"):
                self.assertEqual(self.copy.read(topic, isolation), self.source.read(topic, isolation))
        self.assertEqual(self.copy.values("codecs")[100:], numbered("first", 3) + numbered("last", 3))
        self.assert_read_only(self.copy, "codecs", "faithful")
        self.assertIn("a mirror copies the topic", self.cluster.barnabas(
            "topic", "trim", "codecs", "--before", "end", "--yes", check=False).stderr)
        self.assert_same_batches("codecs")

    def test_topics_partitions_settings_log_starts_and_group_offsets_follow(self):
        self.fill("follow-a", 10, max_message_bytes=50_000)
        self.fill("follow-excluded", 1)
        self.source.commit("follow-group", "follow-a", 2)
        self.source.commit("unselected", "follow-a", 2)
        self.mirror("follow", "follow-.*", "--exclude", ".*-excluded", "--groups", "follow-.*")
        self.wait_copied("follow-a")
        self.assertEqual(self.copy.setting("follow-a", "max.message.bytes"), "50000")
        self.assertEqual(self.copy.setting("follow-a", "retention.ms"), LONG_RETENTION_MS)
        self.assertEqual(len(self.cluster.partitions("follow-a")[0]["replicas"]), 2)

        self.fill("follow-b", 3)
        self.source.admin.create_partitions([NewPartitions("follow-a", 2)])["follow-a"].result(SECONDS)
        wait_equal("the source has the partition", lambda: self.source.ends("follow-a"), [10, 0])
        self.source.write("follow-a", numbered("added", 3), 1)
        self.old.barnabas("topic", "alter", "follow-a", "-c", "max.message.bytes=60000")
        self.source.trim("follow-a", 4)
        self.source.commit("follow-group", "follow-a", 7)

        self.wait_copied("follow-a", "follow-b")
        wait_equal("the setting follows", lambda: self.copy.setting("follow-a", "max.message.bytes"), "60000")
        wait_equal("the log start follows", lambda: self.copy.starts("follow-a"), [4, 0])
        wait_equal("the group follows", lambda: self.copy.committed("follow-group"), {("follow-a", 0): 7})
        self.assertEqual(self.copy.read("follow-a"), self.source.read("follow-a"))
        self.assertEqual(self.copy.committed("unselected"), {})
        self.assertNotIn("follow-excluded", self.copy.topics())

    def test_a_paused_mirror_copies_nothing_while_one_with_a_prefix_continues(self):
        self.fill("sites", 3, partitions=2)
        self.source.commit("sites-group", "sites", 2)
        self.mirror("paused", "sites")
        self.wait_copied("sites")
        self.cluster.barnabas("mirror", "pause", "paused")
        self.assertEqual(status(self.cluster, "paused")["state"], "paused")
        # A broker that copies for the later mirror has seen the pause.
        self.mirror("east", "sites", "--prefix", "east.")
        self.wait_copied("sites", prefix="east.")
        self.assertEqual({partition["leader"] for partition in self.cluster.partitions("east.sites")}, {1, 2})

        for partition in range(2):
            self.source.write("sites", numbered("later", 2), partition)
        self.wait_copied("sites", prefix="east.")
        self.assert_same_batches("sites", prefix="east.")
        wait_equal("the group has the prefixed topic", lambda: self.copy.committed("sites-group")["east.sites", 0], 2)
        self.assertEqual(self.copy.ends("sites"), [3, 3])
        self.assert_read_only(self.copy, "sites", "paused")

        self.cluster.barnabas("mirror", "resume", "paused")
        self.wait_copied("sites")
        self.assert_same_batches("sites")

    def test_after_a_promotion_a_group_continues_and_a_producer_with_a_copied_id_stores_all(self):
        # The source gets batches with the id and the sequences that this producer will use after the promotion.
        producer = self.copy.producer(enable_idempotence=True)
        self.copy.create("local")
        self.copy.write("local", [b"first"], producer=producer)
        producer_id = self.copy.batches("local")[0][0].producer
        self.source.create("orders")
        old, late, new = numbered("old", 4), numbered("late", 3), numbered("new", 4)
        for sequence, value in enumerate(old):
            batch = datapath.batch([datapath.Record(0, 10**12, None, value)], producer=(producer_id, 0, sequence))
            self.assertEqual(self.source.partitions("orders")[0].produce(batch), (0, sequence))
        self.mirror("move", "orders")
        self.wait_copied("orders")

        self.source.write("orders", late)
        before = self.source.consume("billing", "orders", 5)
        self.promote("move")
        self.assertEqual(status(self.cluster, "move")["state"], "promoted")
        self.assertEqual(self.copy.committed("billing"), {("orders", 0): 5})

        offsets = [self.copy.write("orders", [value], producer=producer)[0] for value in new]
        self.assertEqual(offsets, [8, 9, 10, 11])  # offset 7 is the marker
        self.assertEqual(self.copy.batches("orders")[0][-1].producer, producer_id)
        self.assertEqual(before + self.copy.consume("billing", "orders", 6), old + late + new)

        self.cluster.barnabas("mirror", "delete", "move")
        self.assertEqual(self.copy.values("orders"), old + late + new)

    def test_schemas_are_read_only_until_their_topic_is_promoted(self):
        theirs, ours = (Registry.of(cluster, cluster.node("broker", 1)) for cluster in (self.old, self.cluster))
        first, second, third = (avro("User", doc, name="string") for doc in ("first", "second", "third"))
        first_id = theirs.register("users-value", first)
        self.fill("users", 1)
        warning = "the copied records' ids name other schemas"
        self.assertIn(warning, self.mirror("registry", "_schemas|users", "--prefix", "east.", "--dry-run").stderr)
        self.assertNotIn(warning, self.mirror("registry", "_schemas|users").stderr)
        self.wait_copied("_schemas", "users")
        second_id = theirs.register("users-value", second)
        wait_equal("the copy serves both schemas", lambda: [ours.text_of(first_id), ours.text_of(second_id)],
                   [first, second])
        code, refusal = ours.call("POST", "/subjects/users-value/versions", {"schema": third})
        self.assertGreaterEqual(code, 400)
        self.assertRegex(refusal["message"], "mirror.*registry")

        self.promote("registry", "--topic", "_schemas")
        self.assertGreater(ours.register("users-value", third), second_id)
        self.assertEqual(ours.ok("GET", "/subjects/users-value/versions"), [1, 2, 3])
        self.assert_read_only(self.copy, "users", "registry")

    def test_a_failover_aborts_an_open_transaction_and_a_reversal_truncates_the_old_source(self):
        self.fill("site", 5)
        kept = self.source.values("site")
        producer = self.source.producer(transactional_id="site", transaction_timeout_ms=600_000)
        producer.begin_transaction()
        self.source.write("site", numbered("open", 3), producer=producer)
        self.mirror("standby", "site")
        wait_equal("the open transaction is copied", lambda: self.copy.ends("site"), [8])
        self.assertEqual(self.copy.ends("site", stable=True), [5])
        for node in self.old.nodes:
            self.old.kill(node)
        wait("status shows that the source is down", lambda: status(self.cluster, "standby")["problems"])
        self.assertEqual(self.cluster.barnabas("mirror", "status", "standby", check=False).returncode, 1)

        self.assertNotEqual(self.cluster.barnabas("mirror", "failover", "standby", stdin="", check=False).returncode, 0)
        self.assert_read_only(self.copy, "site", "standby")
        self.assertEqual(int(self.cluster.asked("mirror", "failover", "standby", "--yes")["missing_records"]), 0)
        self.copy.write("site", numbered("new", 2))
        self.copy.settled_ends("site")
        self.assertEqual(self.copy.values("site"), kept + numbered("new", 2))

        self.old.up()
        self.source.write("site", numbered("stray", 4))
        reverse = ("mirror", "reverse", "standby", "--from", self.copy.bootstrap)
        self.assertIn("transaction is open", self.old.barnabas(*reverse, "--yes", check=False).stderr)
        self.old.barnabas("txn", "abort", "site")
        wait_equal("the transaction is aborted", lambda: self.source.ends("site", stable=True), [13])
        self.source.commit("site-stray", "site", 11)
        self.assertEqual(int(self.old.asked(*reverse, "--dry-run")["truncated_records"]), 5)
        self.assertNotEqual(self.old.barnabas(*reverse, stdin="", check=False).returncode, 0)
        self.assertEqual(self.source.ends("site"), [13])
        self.assertEqual(int(self.old.asked(*reverse, "--yes")["truncated_records"]), 5)
        self.assertEqual(self.source.committed("site-stray"), {("site", 0): 8})
        self.copy.write("site", numbered("newer", 5))
        wait_equal("the old source is the copy", lambda: self.source.ends("site", stable=True), self.copy.ends("site"))
        self.assert_same_batches("site")
        self.assert_read_only(self.source, "site", "standby")

        self.old.barnabas("mirror", "promote", "standby", "--timeout", f"{SECONDS}s")
        self.source.write("site", [b"back"])
        self.assertEqual(self.source.values("site"), kept + numbered("new", 2) + numbered("newer", 5) + [b"back"])

    def test_a_failover_reports_the_records_that_a_throttled_mirror_lacks(self):
        self.source.create("bulk")
        self.source.write("bulk", [os.urandom(900_000) for _ in range(20)])
        self.mirror("slow", "bulk", "--throttle", "1024")

        def has_current_lag():
            end, = self.copy.ends("bulk")
            return end < 20 and int(status(self.cluster, "slow")["lag_records"]) == 20 - end

        wait("status shows the lag", has_current_lag)
        missing = int(self.cluster.asked("mirror", "failover", "slow", "--yes")["missing_records"])
        self.assertEqual(missing, 20 - len(self.copy.read("bulk")))

    def test_an_overtaken_and_a_recreated_topic_stop_and_keep_their_records(self):
        for topic in ("stop-overtaken", "stop-recreated", "stop-healthy"):
            self.fill(topic, 3)
        self.mirror("stops", "stop-.*")
        self.wait_copied("stop-overtaken", "stop-recreated", "stop-healthy")
        before = {topic: self.copy.read(topic) for topic in ("stop-overtaken", "stop-recreated")}

        self.cluster.stop(self.cluster.of("broker"))
        self.source.write("stop-overtaken", numbered("unseen", 7))
        self.source.trim("stop-overtaken", 8)
        self.source.delete("stop-recreated")
        self.fill("stop-recreated", 6)
        self.source.write("stop-healthy", [b"more"])
        self.cluster.up()

        recreated = {("stop-recreated", 0): "source_recreated"}
        self.wait_stopped("stops", {("stop-overtaken", 0): "source_overtook", **recreated})
        self.assertEqual(self.cluster.barnabas("mirror", "status", "stops", check=False).returncode, 1)
        preview = self.cluster.asked("mirror", "failover", "stops", "--dry-run", "--topic", "stop-overtaken")
        self.assertEqual(int(preview["unknown_partitions"]), 1)
        self.wait_copied("stop-healthy")
        self.assertEqual({topic: self.copy.read(topic) for topic in before}, before)

        skipped, = self.cluster.asked("mirror", "resume", "stops", "--skip-deleted")["skipped"]
        self.assertEqual(skipped["topic"], "stop-overtaken")
        self.assertIn("offsets 3 to 7", skipped["problem"])
        self.wait_copied("stop-overtaken")
        wait_equal("the log start follows", lambda: self.copy.starts("stop-overtaken"), [8])
        self.assertEqual(self.copy.read("stop-overtaken"), self.source.read("stop-overtaken"))
        self.wait_stopped("stops", recreated)
        self.assertEqual(self.copy.read("stop-recreated"), before["stop-recreated"])

        self.cluster.barnabas("topic", "delete", "stop-recreated", "--yes")
        self.wait_copied("stop-recreated")
        self.assert_same_batches("stop-recreated")

    def test_a_dry_run_changes_nothing_and_a_deletion_needs_a_flag_for_mirrored_topics(self):
        def mirrors():
            return [mirror["name"] for mirror in self.cluster.asked("mirror", "list")["mirrors"]]

        self.fill("trial-new", 3)
        self.fill("trial-taken", 3)
        self.mirror("trial", "trial-.*", "--dry-run")
        self.assertNotIn("trial", mirrors())
        self.assertNotIn("trial-new", self.copy.topics())

        self.copy.create("trial-taken")
        self.mirror("trial", "trial-.*", "--no-check")
        self.wait_copied("trial-new")
        wait("status names the existing topic", lambda: "trial-taken" in str(status(self.cluster, "trial")["problems"]))
        self.assertEqual(self.copy.write("trial-taken", [b"own"]), [0])

        self.assertNotEqual(self.cluster.barnabas("mirror", "delete", "trial", check=False).returncode, 0)
        self.assertIn("trial", mirrors())
        self.cluster.barnabas("mirror", "delete", "trial", "--delete-topics", "--yes")
        self.assertNotIn("trial", mirrors())
        wait("the copy is deleted", lambda: "trial-new" not in self.copy.topics())
        self.assertEqual(self.copy.values("trial-taken"), [b"own"])
        self.assertEqual(self.source.ends("trial-new"), [3])


if __name__ == "__main__":
    harness.main()
