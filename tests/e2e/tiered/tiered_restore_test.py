"""`tier restore` in a second cluster, and `quorum recover` from a backup that is older than the objects."""

import harness
from datapath import EARLIEST, EARLIEST_LOCAL, LATEST
from harness import wait_until
from tiercase import SECONDS, TierTest, Topic, time_of


class Restore(TierTest):
    def test_a_second_cluster_continues_the_offsets_and_leaves_the_original_alone(self):
        original = self.topic("orders")
        original.fill_and_tier(0, 100)
        original.delete_below(3)
        folders = original.folders()
        # A manifest without the deleted records replaces the earlier ones.
        manifests = self.objects(folders, ".manifest")
        end = original.fill_and_tier(100, 150)
        wait_until("one new manifest remains", lambda: len(found := self.objects(folders, ".manifest")) == 1
                   and found[0] not in manifests, SECONDS)
        before = {path: path.read_bytes() for path in self.objects(folders)}

        second = harness.Barnabas(1, 1, self.cluster.settings)
        self.addCleanup(lambda: [second.kill(node) for node in second.nodes])
        second.up()
        restored = second.barnabas("tier", "restore", "--url", f"file://{self.store}")
        self.assertIn("Import the schemas before any is registered", restored.stdout)
        copy = Topic(self, second, "orders")
        copy.wait_served()
        self.assertEqual(copy.offsets(EARLIEST, LATEST, time_of(50)), [3, end, 50])
        # This producer gets the id and the sequence numbers of the original's first one.
        copy.fill(end, end + 100)
        self.assertGreater(copy.wait_tiered(), end)
        copy.assert_holds(3, end + 100)
        second.barnabas("tier", "verify", "--full", "--url", f"file://{self.store}")

        own = copy.folders()
        self.assertTrue(self.objects(own, ".log"))
        copy.delete_below(end + 100)
        wait_until("the copy's objects are deleted", lambda: not self.objects(own, ".log"), SECONDS)
        owner = self.objects(own)[0].relative_to(self.store).parts[0]
        self.assertEqual(second.asked("node", "list")["tier_owner"], owner)
        second.barnabas("topic", "delete", "orders", "--yes")
        wait_until("the copy's folder is empty", lambda: not self.objects(own), SECONDS)
        self.assertEqual({path: path.read_bytes() for path in self.objects(folders)}, before)
        original.fill_and_tier(150, 200)
        original.assert_holds(3, 200)


class Recovery(TierTest):
    brokers = 2

    def test_an_old_backup_finds_the_newer_objects(self):
        cluster = self.cluster
        topic = self.topic("orders", (1, 2))
        topic.fill_and_tier(0, 50)
        trashed = self.topic("trashed", (1, 2), {"file.delete.delay.ms": 3_600_000})
        trashed.fill(0, 50)
        wait_until("its first records are only in the store", lambda: trashed.offset(EARLIEST_LOCAL) > 0, SECONDS)
        self.run_cli("topic", "delete", "trashed", "--yes")
        backup = f"{cluster.directory}/metadata.backup"
        tiered_later = self.topic("later", (1, 2), {"remote.storage.enable": "false"})
        self.run_cli("quorum", "backup", backup)
        tiered_later.configure({"remote.storage.enable": "true"})
        tiered_later.fill_and_tier(0, 50)
        old_end = topic.fill_and_tier(50, 200)
        self.assertGreater(old_end, 150)
        cluster.down()
        for marker in self.store.glob("owners/*.id"):  # as a lifecycle rule would
            marker.unlink()

        self.run_cli("quorum", "recover", "-c", f"{cluster.directory}/controller-1.properties", "--from", backup,
                     "--yes")
        for node in cluster.nodes:
            cluster.start(node)
        wait_until("the brokers have reported",
                   lambda: self.asked("quorum", "resume", "--dry-run")["reported"] == [1, 2], SECONDS)
        plan = self.asked("quorum", "resume", "--dry-run")["topics"]
        self.assertIn(("later", "tiered"), [(one["name"], one["outcome"]) for one in plan])
        self.run_cli("quorum", "resume", "--yes", "--timeout", "30s", "--revive", "trashed")
        self.heal()
        trashed.wait_served()
        trashed.assert_holds(0, 50)
        tiered_later.wait_served()
        tiered_later.assert_holds(0, 50)
        topic.wait_served()
        topic.assert_holds(0, 200)
        self.assertGreater(topic.fill_and_tier(200, 300), 250)
        topic.assert_holds(0, 300)
        self.verify_store()

        # The old owner's folder can be restored beside the topic that has imported it.
        self.run_cli("tier", "restore", "--url", f"file://{self.store}", "--prefix", "old-")
        copy = Topic(self, cluster, "old-orders")
        copy.wait_served()
        copy.assert_holds(0, old_end)


if __name__ == "__main__":
    harness.main()
