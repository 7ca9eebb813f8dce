"""Apache Kafka and Barnabas give the same results, and wait alike, for the same operations.

BARNABAS_SEEDS=FIRST-LAST chooses the seeds. Each seed is one topic; the restarts are shared.
"""

import os
import unittest

import harness
from kafka_node import JARS, KafkaNode
from scenario import Scenario

FIRST, _, LAST = os.environ.get("BARNABAS_SEEDS", "1-24").partition("-")
STEPS = 120


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class Differential(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"log.retention.check.interval.ms": 200, "log.cleaner.backoff.ms": 200,
                "producer.id.expiration.ms": 2**31 - 1}

    def setUp(self):
        self.kafka = KafkaNode(self.settings)
        self.addCleanup(self.kafka.server.kill)
        self.kafka.start()
        self.broker = self.cluster.node("broker", 1)
        directories = (self.kafka.data, os.path.join(self.cluster.directory, self.broker.name))
        self.scenarios = [Scenario(seed, self.kafka.port, self.broker.port, directories)
                          for seed in range(int(FIRST), int(LAST or FIRST) + 1)]

    def each(self, operation, *arguments):
        """A scenario ends at its first difference; the others continue."""
        remaining = []
        for scenario in self.scenarios:
            with self.subTest(seed=scenario.seed):
                operation(scenario, *arguments)
                remaining.append(scenario)
        self.scenarios = remaining

    def restart(self, kill):
        # Apache Kafka is stopped cleanly: a kill loses log start offsets that it has not checkpointed.
        self.kafka.server.stop()
        if kill:
            self.cluster.kill(self.broker)
        else:
            self.cluster.stop([self.broker])
        self.cluster.restart(self.broker)
        self.kafka.start()
        self.each(Scenario.restarted)

    def test_the_same_operations_give_the_same_results(self):
        self.each(Scenario.create)
        self.each(Scenario.write_and_read, STEPS)
        self.restart(kill=True)
        self.each(Scenario.write_and_read, STEPS)
        self.each(Scenario.start_cleaning)
        self.each(Scenario.read, STEPS // 2)
        self.restart(kill=False)
        self.each(Scenario.read, STEPS // 2)


if __name__ == "__main__":
    harness.main()
