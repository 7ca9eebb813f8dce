"""A cluster for tests of transactions, and ways to leave a transaction open or hanging."""

import shutil
import subprocess
from pathlib import Path

import confluent_kafka
from clicase import CliTest
from harness import wait_until

STATE = "__transaction_state"


class TransactionTest(CliTest):
    settings = {"group.initial.rebalance.delay.ms": "200", "group.min.session.timeout.ms": "1000",
                "offsets.topic.num.partitions": "4", "transaction.state.log.num.partitions": "4"}

    def client_config(self):
        return {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 300}

    def open_transaction(self, transactional_id, topic, values):
        """Returns the producer, once partition 0 has the records."""
        producer = confluent_kafka.Producer({**self.client_config(), "transactional.id": transactional_id,
                                             "transaction.timeout.ms": 600_000})
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.list_topics(topic, 60)
        for value in values:
            producer.produce(topic, value, partition=0)
        self.assertEqual(producer.flush(60), 0)
        return producer

    def lose_transaction_state(self):
        """Makes every open transaction hang: restarts the brokers without the coordinators' records."""
        self.cluster.stop([self.cluster.node("broker", number + 1) for number in range(self.brokers)])
        for path in Path(self.cluster.directory).glob(f"broker-*/{STATE}-*"):
            shutil.rmtree(path)
        # Otherwise the brokers would notice the loss, and keep the coordinators from loading.
        for path in Path(self.cluster.directory).glob("broker-*/re*-offset-checkpoint*"):
            path.unlink()
        self.heal()
        wait_until("the coordinators have loaded", lambda: self.asked("txn", "list") == {"transactions": []})

    def read(self, topic, *words):
        return self.run_cli("consume", topic, "-e", *(words if "-o" in words else ("-o", "start", *words))).split()

    def wait_stable(self, topic):
        """A commit is acknowledged before its markers are written."""
        wait_until(f"{topic} has no open transaction",
                   lambda: not self.asked("txn", "find-hanging", "--all", "--topic", topic)["transactions"])

    def drop_in(self, *words, tool="kafka-transactions", exit_code=0):
        ran = subprocess.run(self.cluster.tool("barnabas", tool, "--bootstrap-server", self.cluster.bootstrap, *words),
                             capture_output=True, text=True, timeout=100)
        self.said = ran.stderr
        self.assertEqual(ran.returncode, exit_code, ran.stdout + ran.stderr)
        return ran.stdout
