"""A deleted topic comes back with its records, its settings and its groups' offsets."""

from pathlib import Path

import harness
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient
from harness import wait_until
from txncase import TransactionTest

NOT_FOUND, EXISTS = 3, 4
OFFSETS = "__consumer_offsets"


class Undelete(TransactionTest):
    controllers, brokers = 1, 3
    settings = {**TransactionTest.settings, "auto.create.topics.enable": "false"}

    def readers(self):
        consumer = Consumer({**self.client_config(), "group.id": "readers", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        return consumer

    def committed(self, topic):
        return self.readers().committed([TopicPartition(topic, 0)], 60)[0].offset

    def commit(self, topic, offset):
        self.readers().commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)

    def deleted(self):
        return [topic["name"] for topic in self.asked("topic", "list", "--deleted")["topics"]]

    def status(self):
        return self.cluster.barnabas("status", check=False).stdout

    def copies(self, topic):
        return len(list(Path(self.cluster.directory).glob(f"broker-*/{topic}-0*")))

    def test_a_topic_returns_beside_its_namesake_after_a_restart(self):
        self.cluster.create("orders", retention_ms=86400123)
        self.run_cli("produce", "orders", stdin="a\nb\nc\n")
        self.commit("orders", 2)
        producer = self.open_transaction("interrupted", "orders", [b"open"])
        admin = AdminClient(self.client_config())
        admin.delete_topics(["orders"])["orders"].result(60)
        producer.abort_transaction(60)
        self.assertEqual(self.deleted(), ["orders"])

        self.cluster.create("orders")
        self.run_cli("produce", "orders", stdin="new\n")
        self.assertLess(self.committed("orders"), 0)
        self.commit("orders", 1)
        self.cluster.down()
        self.cluster.up()

        self.assertIn("--as", self.problem("topic", "undelete", "orders", exit_code=EXISTS)["next"])
        self.run_cli("topic", "undelete", "orders", "--as", "old-orders")
        self.cluster.wait_in_sync("old-orders")
        self.run_cli("produce", "old-orders", stdin="d\n")
        self.wait_stable("old-orders")
        self.assertEqual(self.read("old-orders", "--isolation", "read_committed"), ["a", "b", "c", "d"])
        self.assertEqual(self.read("orders"), ["new"])
        self.assertEqual((self.committed("old-orders"), self.committed("orders")), (2, 1))
        self.assertIn("86400123", self.run_cli("config", "diff", "--topic", "old-orders"))
        self.assertEqual(self.deleted(), [])

    def test_a_transaction_that_commits_meanwhile_keeps_its_records_and_its_offset(self):
        self.cluster.create("steps")
        self.run_cli("produce", "steps", stdin="a\nb\n")
        self.commit("steps", 1)
        producer = self.open_transaction("commits", "steps", [b"c"])
        producer.send_offsets_to_transaction([TopicPartition("steps", 0, 2)],
                                             self.readers().consumer_group_metadata(), 60)
        self.run_cli("topic", "delete", "steps", "--yes")
        producer.commit_transaction(60)
        self.run_cli("topic", "undelete", "steps", "--as", "old-steps")
        self.cluster.wait_in_sync("old-steps")
        self.wait_stable("old-steps")
        self.assertEqual(self.read("old-steps", "--isolation", "read_committed"), ["a", "b", "c"])
        self.assertEqual(self.committed("old-steps"), 2)

    def test_the_offsets_topic_replaces_the_one_that_clients_have_created(self):
        self.cluster.create("read")
        self.commit("read", 7)
        self.run_cli("topic", "delete", OFFSETS, "--yes")
        wait_until("a client has created the topic again", lambda: self.committed("read") < 0)
        self.commit("read", 1)
        self.assertIn("--replace", self.problem("topic", "undelete", OFFSETS, exit_code=EXISTS)["next"])
        self.run_cli("topic", "undelete", OFFSETS, "--replace", "--yes")
        wait_until("the coordinator has loaded the old offset", lambda: self.committed("read") == 7)
        self.run_cli("topic", "purge", OFFSETS, "--yes")

    def test_status_reports_an_only_replica_that_returns_empty(self):
        self.run_cli("topic", "create", "alone", "--assign", "0=1")
        self.run_cli("produce", "alone", stdin="a\n")
        self.run_cli("topic", "delete", "alone", "--yes")
        folder = Path(self.cluster.directory, "broker-1")
        wait_until("the replica is in the trash", lambda: list(folder.glob("alone-0.*-trash")))
        broker = self.cluster.node("broker", 1)
        self.cluster.stop([broker])
        for path in folder.glob("deleted-checkpoint*"):
            path.unlink()
        self.run_cli("topic", "undelete", "alone")
        self.cluster.start(broker)
        wait_until("status reports the loss", lambda: "undeleted_empty" in self.status())
        self.run_cli("topic", "delete", "alone", "--purge", "--yes")
        self.heal()
        wait_until("the deletion ends the condition", lambda: "undeleted_empty" not in self.status())

    def test_a_purge_removes_the_files_at_the_deletion_or_later(self):
        for topic in ("at-once", "later"):
            self.cluster.create(topic)
            self.run_cli("produce", topic, stdin="a\n")
        self.run_cli("topic", "delete", "later", "--yes")
        self.run_cli("topic", "delete", "at-once", "--purge", "--yes")
        wait_until("the purged topic's files are gone", lambda: self.copies("at-once") == 0)
        self.assertEqual((self.deleted(), self.copies("later")), (["later"], 3))
        self.run_cli("topic", "purge", "later", "--yes")
        wait_until("the other topic's files are gone", lambda: self.copies("later") == 0)
        self.run_cli("topic", "undelete", "later", exit_code=NOT_FOUND)


if __name__ == "__main__":
    harness.main()
