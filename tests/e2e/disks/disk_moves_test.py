"""AlterReplicaLogDirs moves replicas between a broker's log directories."""

import concurrent.futures
import threading

import confluent_kafka
import harness
import logfiles
from diskcase import OFFSETS, DiskTest
from harness import wait_until
from kafka.errors import InvalidReplicationAssignmentError, LogDirNotFoundError, NoError, ReplicaNotAvailableError

THROTTLE = "replica.alter.log.dirs.io.max.bytes.per.second"


class UnderLoad(DiskTest):
    brokers = 3

    def transactional_producer(self, name):
        producer = confluent_kafka.Producer({**self.client_config(), "transactional.id": name,
                                             "transaction.timeout.ms": 600_000})
        producer.init_transactions(60)
        producer.list_topics("txn", 60)
        return producer

    def transact(self, committed, stopping):
        """Aborts every third transaction. The group's offset counts the committed records."""
        producer = self.transactional_producer("busy")
        with self.consumer() as consumer:
            group = consumer.consumer_group_metadata()
        number = 0
        while not stopping.wait(0.02):
            number += 1
            values = [b"%d.%d" % (number, index) for index in range(5)]
            producer.begin_transaction()
            for value in values:
                producer.produce("txn", value, partition=0)
            producer.send_offsets_to_transaction(
                [confluent_kafka.TopicPartition("load", 0, len(committed) + len(values))], group, 60)
            self.assertEqual(producer.flush(60), 0)
            if number % 3 == 0:
                producer.abort_transaction(60)
            else:
                producer.commit_transaction(60)
                committed += values

    def move_to_other_directory(self, node, topic):
        paths = self.cluster.log_dirs(node)
        (old,) = wait_until("the replica is open",
                            lambda: [path for path in paths if self.replicas(path, topic, broker=node.number)])
        self.move(topic, 0, paths[1 - paths.index(old)], node.number)
        wait_until("the original is gone", lambda: not self.folders(old, f"{topic}-0"))

    def test_leaders_followers_and_coordinators_move_and_every_record_is_there_once(self):
        self.cluster.up()
        for topic in ("load", "txn"):
            self.cluster.create(topic, min_insync_replicas=2)
        idempotent = self.produce("load", "--rate", "1000", "--size", "500")
        spanning = self.transactional_producer("spanning")
        spanning.begin_transaction()
        spanning.produce("txn", b"open during all moves", partition=0)
        self.assertEqual(spanning.flush(60), 0)

        committed, stopping = [], threading.Event()
        transactions = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(
            self.transact, committed, stopping)
        self.addCleanup(stopping.set)

        def wait_progress():
            before = len(committed)
            idempotent.wait_progress()
            wait_until("a transaction commits", lambda: len(committed) > before or transactions.done(), 60)

        wait_progress()
        for node in self.cluster.of("broker"):
            for topic in ("load", "txn", OFFSETS, "__transaction_state"):
                self.move_to_other_directory(node, topic)
            wait_progress()
        stopping.set()
        transactions.result(120)
        self.assertEqual(self.read("txn"), [])
        spanning.abort_transaction(60)
        wait_until("all markers are written",
                   lambda: not self.asked("txn", "find-hanging", "--all", "--topic", "txn")["transactions"])
        summary = idempotent.finish()

        # The coordinators and the logs then load from the moved files.
        for node in self.cluster.of("broker"):
            self.cluster.kill(node)
        self.heal()
        self.assert_faithful(summary)
        self.write("txn", 1)  # the high watermark is then at the log end
        self.assertEqual(self.read("txn"), committed + self.written["txn"])
        with self.consumer() as consumer:
            (offset,) = consumer.committed([confluent_kafka.TopicPartition("load", 0)], 60)
        self.assertEqual(offset.offset, len(committed))
        self.assertEqual(logfiles.damage_between(self.cluster, "load"), [])


class OneBroker(DiskTest):
    def start_slow_move(self):
        """The copy would take most of an hour."""
        self.cluster.up()
        self.run_cli("config", "set", "--node", 1, f"{THROTTLE}=1024")
        self.create_in(self.first, "big")
        self.write("big", 3000)
        self.assertIs(self.request_move("big", 0, self.second), NoError)
        self.assert_copying()

    def assert_copying(self):
        wait_until("the copy has begun", lambda: self.replicas(self.second, "big", future=True)[0]["partition_size"])
        self.assert_serves("big")
        future, current = self.replicas(self.second, "big", future=True)[0], self.replicas(self.first, "big")[0]
        self.assertLess(future["partition_size"], current["partition_size"])
        self.assertGreater(future["offset_lag"], 0)

    def test_a_request_for_the_current_directory_cancels_a_throttled_move(self):
        self.start_slow_move()
        self.assertIn(f'barnabas_log_dir_future_replicas{{path="{self.second}"}} 1', self.metrics())
        self.assertEqual(len(self.folders(self.second, "*-future")), 1)
        self.assertIs(self.request_move("big", 0, self.first), NoError)
        wait_until("the copy is gone", lambda: not self.folders(self.second, "*-future"))
        self.assertEqual([self.replicas(self.second, "big", future) for future in (False, True)], [{}, {}])
        self.assert_serves("big")

    def test_a_move_resumes_after_sigkill_and_ends_when_the_throttle_is_raised(self):
        self.start_slow_move()
        self.cluster.kill(self.broker)
        self.cluster.up()
        self.assert_copying()
        self.run_cli("config", "set", "--node", 1, f"{THROTTLE}={1 << 30}")
        self.wait_holds(self.second, "big", [0])
        self.assertEqual(self.replicas(self.first, "big"), {})
        self.assert_serves("big")

    def test_a_refused_request_has_kafkas_error_code_and_moves_nothing(self):
        self.cluster.up()
        self.create_in(self.first, "t")
        self.cordon(self.second)
        for topic, partition, path, error in (("t", 0, self.first + "-unknown", LogDirNotFoundError),
                                              ("t", 0, "broker-1", LogDirNotFoundError),
                                              ("t", 1, self.first, ReplicaNotAvailableError),
                                              ("unknown", 0, self.first, ReplicaNotAvailableError),
                                              ("t", 0, self.second, InvalidReplicationAssignmentError),
                                              ("t", 0, self.first + "/", NoError)):
            with self.subTest(topic=topic, partition=partition, path=path):
                self.assertIs(self.request_move(topic, partition, path), error)
        self.assertEqual(self.log_dirs()[self.second]["topics"], [])


if __name__ == "__main__":
    harness.main()
