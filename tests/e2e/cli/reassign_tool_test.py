"""kafka-reassign-partitions: the same cases for the drop-in and for Apache Kafka's own tool."""

import json
import os
import subprocess
import unittest

import clicase
import harness
from harness import wait_until

JARS = os.environ.get("BARNABAS_KAFKA", "")


class DropIn(clicase.CliTest):
    controllers, brokers = 1, 2

    def replicas(self, topic):
        return [partition["replicas"] for partition in self.cluster.partitions(topic)]

    def command(self):
        return self.cluster.tool("barnabas", "kafka-reassign-partitions")

    def tool(self, *words, exit_code=0):
        ran = subprocess.run([*self.command(), "--bootstrap-server", self.cluster.bootstrap, *words,
                              *harness.command_config()],
                             capture_output=True, text=True, timeout=120)
        self.assertEqual(ran.returncode, exit_code, ran.stdout + ran.stderr)
        return ran.stdout

    def file(self, name, text):
        path = os.path.join(self.cluster.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def test_generate_execute_list_cancel_verify_and_roll_back(self):
        self.run_cli("topic", "create", "t", "--assign", "0=1")
        # Many batches, because a throttle lets the first one pass.
        self.run_cli("produce", "t", "-X", "batch.num.messages=5", stdin="record\n" * 100)
        generated = self.tool("--generate", "--broker-list", "2", "--topics-to-move-json-file",
                              self.file("topics.json", '{"topics": [{"topic": "t"}], "version": 1}')).splitlines()
        self.assertEqual(json.loads(generated[-1])["partitions"][0]["replicas"], [2])
        move = ["--reassignment-json-file", self.file("move.json", generated[-1])]

        self.assertIn("throttle limit was set to 1 B/s", self.tool("--execute", "--throttle", "1", *move))
        self.assertEqual(self.tool("--list"),
                         "Current partition reassignments:\nt-0: replicas: 2,1. adding: 2. removing: 1.\n")
        described = self.cluster.tool("barnabas", "kafka-topics", "--bootstrap-server", self.cluster.bootstrap,
                                      "--describe")
        self.assertRegex(subprocess.check_output(described, text=True),
                         "(?s)ReplicationFactor: 1.*Adding Replicas: 2\tRemoving Replicas: 1")
        self.assertIn("cancelled partition reassignment for: t-0", self.tool("--cancel", "--preserve-throttles", *move))
        self.assertEqual(self.replicas("t"), [[1]])

        started = self.tool("--execute", *move)
        self.assertIn("Successfully started partition reassignment for t-0", started)
        self.assertIn("t-0 is still in progress", self.tool("--verify", *move))
        self.tool("--execute", "--additional", "--throttle", "10000000", *move)
        wait_until("it has moved", lambda: self.replicas("t") == [[2]])
        self.assertIn("Reassignment of partition t-0 is completed.", self.tool("--verify", *move))
        self.assertNotIn("throttled", self.run_cli("config", "diff", "--topic", "t"))

        rollback = next(line for line in started.splitlines() if line.startswith("{"))
        self.tool("--execute", "--reassignment-json-file", self.file("rollback.json", rollback))
        wait_until("it has moved back", lambda: self.replicas("t") == [[1]])
        self.assertEqual(self.run_cli("consume", "t", "-o", "start", "-n", 100), "record\n" * 100)

    def test_a_bad_file_changes_nothing(self):
        self.run_cli("topic", "create", "u", "--assign", "0=1")
        for replicas, said in (("[]", "empty|at least one"), ("[2, 2]", "duplicate|twice"), ("[9]", "Unknown broker"),
                               ("[1, 2]", "replication factor")):
            entry = f'{{"topic": "u", "partition": 0, "replicas": {replicas}}}'
            path = self.file("bad.json", f'{{"partitions": [{entry}]}}')
            self.assertRegex(self.tool("--execute", "--additional", "--disallow-replication-factor-change",
                                       "--reassignment-json-file", path, exit_code=1), said)
        self.assertEqual(self.replicas("u"), [[1]])


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class ApacheTool(DropIn):
    def command(self):
        return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{JARS}/*",
                "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"]


if __name__ == "__main__":
    harness.main()
