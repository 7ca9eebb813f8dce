"""`barnabas txn`, the other subcommands on transactional topics, and the drop-in tools."""

import os
import signal
import subprocess

import confluent_kafka
import harness
import txncase
from harness import wait_until


class OneBroker(txncase.TransactionTest):
    controllers, brokers = 1, 1

    def commit(self, topic, text):
        self.run_cli("produce", topic, "--txn", topic, stdin=text)
        self.wait_stable(topic)

    def start_producer(self, topic):
        """`produce --txn` with one record written and its input still open."""
        process = self.enterContext(subprocess.Popen(
            self.cluster.tool("barnabas", "produce", topic, "--txn", topic, "--bootstrap", self.cluster.bootstrap),
            stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        process.stdin.write("pending\n")
        process.stdin.flush()
        wait_until("the record is written", lambda: "pending" in self.read(topic, "--isolation", "read_uncommitted"))
        return process


class Records(OneBroker):
    def test_produce_commits_all_lines_or_none_and_readers_count_only_records(self):
        self.create("board", replicas=1)
        self.commit("board", "a\nb\n")
        self.run_cli("produce", "board", "--txn", "board", "-f", "%k=%v", stdin="k=x\nk=y\nmisfit\n", exit_code=1)
        self.assertIn("transaction aborted", self.said)
        self.assertEqual(self.asked("produce", "board", "--txn", "board", stdin="c\n")["transaction"], "committed")
        self.run_cli("produce", "board", "--txn", "board", stdin="z\n" + "x" * 2_000_000 + "\n", exit_code=1)
        self.assertIn("MESSAGE_TOO_LARGE", self.said)
        self.wait_stable("board")

        self.assertEqual(self.read("board"), ["a", "b", "c"])
        self.assertEqual(self.read("board", "-o", "-2"), ["b", "c"])
        self.assertEqual(self.read("board", "-o", "end"), [])
        self.assertIn("3 records exist before", self.said)
        self.assertEqual(self.read("board", "--isolation", "read_uncommitted")[:5], ["a", "b", "x", "y", "c"])
        for level, printed in (("read_committed", "a b c"), ("read_uncommitted", "a b x")):
            self.assertEqual(self.drop_in("--topic", "board", "--partition", 0, "--offset", 0, "--max-messages", 3,
                                          "--isolation-level", level, tool="kafka-console-consumer").split(),
                             printed.split())
        for offset, lag in ((0, 3), (2, 1), (7, 0)):
            self.run_cli("group", "seek", "readers", "--topic", "board", "--to", offset, "--execute")
            group, = self.asked("group", "lag", "readers")["groups"]
            self.assertEqual((group["lag"], group["lag_seconds"] > 0), (lag, lag > 0), offset)
        dump = self.run_cli("log", "dump", os.path.join(self.cluster.directory, "broker-1", "board-0"))
        self.assertRegex(dump, r"offsets 2-2 .* commit  coordinator epoch \d+\n(.*\n)*offsets 5-5 .* abort ")
        self.run_cli("verify", "board")

    def test_an_interrupt_aborts(self):
        self.create("interrupted", replicas=1)
        process = self.start_producer("interrupted")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(60), 1)
        self.assertIn("no record was committed", process.stderr.read())
        self.wait_stable("interrupted")
        self.assertEqual(self.read("interrupted"), [])
        self.assertIn("the topic has no committed records", self.said)

    def test_an_open_transaction_is_shown_and_aborting_it_fences_its_producer(self):
        self.create("held", replicas=1)
        process = self.start_producer("held")
        self.run_cli("produce", "held", stdin="later\n")
        self.assertEqual(self.read("held"), [])
        self.assertIn("an open transaction holds partition 0 at offset 0 of 2", self.said)
        self.assertEqual(self.run_cli("txn", "list", "--open", "-q"), "held\n")
        found, = self.asked("txn", "describe", "held")["transactions"]
        self.assertEqual((found["state"], found["partitions"]), ("Ongoing", [{"topic": "held", "partition": 0}]))
        self.assertEqual(self.asked("txn", "find-hanging")["transactions"], [])
        self.assertRegex(self.drop_in("list", "--transactional-id-pattern", "he.."),
                         r"\ATransactionalId\tCoordinator\tProducerId *\tTransactionState\t\n"
                         r"held +\t1 +\t\d+ *\tOngoing +\t\n\Z")
        self.assertRegex(self.drop_in("describe", "--transactional-id", "held"), r"\tOngoing +\t120000 .*\theld-0 +\t")
        self.assertRegex(self.drop_in("describe-producers", "--topic", "held", "--partition", 0),
                         rf"\n{found['producer_id']} *\t0 +\t-1 +\t0 +\t\d+\t0 +\t\n")
        self.problem("txn", "abort", "--topic", "held:0", "--start-offset", 0, exit_code=8)

        self.assertTrue(self.asked("txn", "abort", "held")["aborted"])
        self.assertEqual(self.read("held"), ["later"])
        self.assertRegex(process.communicate("more\n", 60)[1], "PRODUCER_FENCED|INVALID_PRODUCER_EPOCH")
        self.assertEqual(process.returncode, 1)
        self.assertEqual(self.read("held"), ["later"])

    def test_the_drop_in_terminates_a_transaction_and_prints_the_state_topic(self):
        self.create("forced", replicas=1)
        producer = self.open_transaction("forced", "forced", ["x"])
        self.drop_in("forceTerminateTransaction", "--transactionalId", "forced")
        self.assertRaises(confluent_kafka.KafkaException, producer.commit_transaction, 60)
        self.assertEqual(self.read("forced"), [])
        printed = self.drop_in("--topic", txncase.STATE, "--from-beginning", "--max-messages", 1,
                               "--formatter", "TransactionLogMessageFormatter", tool="kafka-console-consumer")
        self.assertRegex(printed, r'\A{"key":{"type":0,"data":{"transactionalId":"\w+"}},"value":.*"transactionStatus"')

    def test_mistakes_are_named(self):
        self.create("wrong", replicas=1)
        self.assertIn("TRANSACTIONAL_ID_NOT_FOUND", self.problem("txn", "abort", "nobody", exit_code=3)["came_back"])
        self.problem("txn", "find-hanging", "--topic", "nowhere", exit_code=3)
        self.run_cli("produce", "wrong", "--txn", "slow", "--timeout", "1h", stdin="x\n", exit_code=1)
        self.assertIn("transaction.max.timeout.ms", self.said)
        for words, said in ((["describe"], "--transactional-id is required"),
                            (["describe", "--transactional-id", "nobody"], "TRANSACTIONAL_ID_NOT_FOUND"),
                            (["list", "--topic", "wrong"], "does not take --topic"),
                            (["list", "--transactional-id-pattern", "("], "INVALID_REGULAR_EXPRESSION"),
                            (["find-hanging"], "--topic or --broker-id"),
                            (["abort", "--topic", "wrong", "--partition", "x"], "must be an integer"),
                            (["abort", "--topic", "wrong", "--partition", 0, "--start-offset", 5], "Could not find")):
            self.drop_in(*words, exit_code=1)
            self.assertIn(said, self.said)


class Hanging(OneBroker):
    def test_a_hanging_transaction_is_found_named_by_the_doctor_and_aborted(self):
        self.create("board", replicas=1)
        for name in ("first", "second"):
            self.open_transaction(name, "board", [name])
        self.run_cli("produce", "board", stdin="later\n")
        self.lose_transaction_state()

        found = self.asked("txn", "find-hanging", exit_code=1)["transactions"]
        self.assertEqual([(each["topic"], each["start_offset"]) for each in found], [("board", 0), ("board", 1)])
        self.assertEqual(len(self.drop_in("find-hanging", "--topic", "board").splitlines()), 1)
        self.assertRegex(self.drop_in("find-hanging", "--broker-id", 1, "--max-transaction-timeout", 0),
                         r"\nboard\t0 .*\nboard\t0 ")
        steps = self.asked("doctor", self.cluster.bootstrap)["steps"]
        advice = next(step for step in steps if step["step"] == "transactions")
        self.assertIn("blocks read_committed consumers of board:0 at offset 0", advice["text"])

        self.run_cli(*advice["fix"].split()[1:])
        self.drop_in("abort", "--topic", "board", "--partition", 0, "--start-offset", 1)
        self.assertEqual(self.read("board"), ["later"])
        self.run_cli("txn", "find-hanging")


if __name__ == "__main__":
    harness.main()
