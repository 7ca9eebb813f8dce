"""`barnabas disk`, `balance --disks` and Kafka's tools on a broker with three log directories."""

import json
import os

import clicase
import harness
from harness import wait_until

USAGE, NOT_FOUND, PRECONDITION = 2, 3, 8
RECORDS = ("x" * 9999 + "\n") * 200
THROTTLE = "replica.alter.log.dirs.io.max.bytes.per.second"


class DiskCommands(clicase.CliTest):
    @classmethod
    def setUpClass(cls):
        """Each case has its own cluster."""

    def setUp(self):
        self.cluster = harness.Barnabas(1, 1, {"balance.disk.reserve.bytes": 0}, disks=3)
        self.addCleanup(lambda: [self.cluster.kill(node) for node in self.cluster.nodes])
        self.broker = self.cluster.node("broker", 1)
        self.a, self.b, self.c = self.cluster.log_dirs(self.broker)
        self.cluster.settings["cordoned.log.dirs"] = f"{self.b},{self.c}"
        self.cluster.up()
        self.create("t", partitions=3, replicas=1)
        for partition in range(3):
            self.run_cli("produce", "t", "-p", partition, stdin=RECORDS)
        self.run_cli("disk", "uncordon", 1, self.b)

    def column(self, field):
        return [disk[field] for disk in self.asked("disk", "list")["disks"]]

    def moves(self):
        return [(move["partition"], move["to"]) for move in self.asked("disk", "list", 1)["moves"]]

    def tool(self, name, *words, **options):
        return self.run_cli(name, "--bootstrap-server", self.cluster.bootstrap, *words, **options)

    def log_dirs(self):
        return json.loads(self.tool("kafka-log-dirs", "--describe").splitlines()[-1])["brokers"][0]["logDirs"]

    def copies(self):
        return [len(log["replicas"]) for log in self.asked("topic", "describe", "t")["logs"]]

    def test_cordon_balance_and_drain(self):
        self.assertEqual(self.column("state"), ["online", "online", "cordoned"])
        self.assertIn(self.a, self.problem("disk", "cordon", 1, self.a + "x", exit_code=NOT_FOUND)["came_back"])
        self.assertIn("uncordon", self.problem("disk", "move", 1, "t:0", self.c, exit_code=PRECONDITION)["next"])
        self.problem("disk", "move", 1, "t:9", self.b, exit_code=NOT_FOUND)
        self.problem("disk", "list", 9, exit_code=NOT_FOUND)
        self.run_cli("disk", "move", 1, "t", self.b, exit_code=USAGE)
        self.run_cli("disk", "uncordon", 1, self.c + "/")

        self.run_cli("balance", "--disks", stdin="", exit_code=PRECONDITION)
        self.assertEqual(self.column("replicas"), [3, 0, 0])
        self.assertEqual(len(self.asked("balance", "--disks", "--yes")["moves"]), 2)
        self.assertEqual(self.column("replicas"), [1, 1, 1])
        self.assertEqual(self.asked("balance", "--disks", "--plan")["moves"], [])

        self.run_cli("disk", "drain", 1, self.a)
        self.run_cli("disk", "drain", 1, self.b)
        self.assertIn("do not fit", self.problem("disk", "drain", 1, self.c, exit_code=PRECONDITION)["came_back"])
        self.assertEqual(self.column("state"), ["cordoned", "cordoned", "online"])
        self.assertEqual(self.column("replicas"), [0, 0, 3])
        self.assertTrue(self.run_cli("consume", "t", "-o", "start", "-e") == RECORDS * 3)

    def test_a_throttled_drain_is_listed_and_cancelled(self):
        self.run_cli("disk", "drain", 1, self.a, "--throttle", 1, "--no-wait")
        self.assertEqual(self.moves(), [(0, self.b), (1, self.b), (2, self.b)])
        self.assertEqual(self.copies(), [1, 1, 1])
        self.assertEqual([one["isFuture"] for one in self.log_dirs()[1]["partitions"]], [True] * 3)
        self.assertEqual(self.run_cli("disk", "move", 1, "t:2", "--cancel"), "cancelled 1 move\n")
        self.assertEqual(self.run_cli("disk", "drain", 1, self.a, "--cancel"), "cancelled 2 moves\n")
        self.assertEqual(self.moves(), [])
        self.assertEqual(self.column("state")[0], "online")
        self.run_cli("disk", "move", 1, "t:0", self.b, "--throttle", "off")
        self.assertEqual(self.column("replicas"), [2, 1, 0])

    def test_kafka_reassign_partitions_moves_between_directories(self):
        def reassign(paths, *words, **options):
            file = os.path.join(self.cluster.directory, "plan.json")
            with open(file, "w", encoding="utf-8") as out:
                json.dump({"partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": paths}]}, out)
            return self.tool("kafka-reassign-partitions", "--reassignment-json-file", file, *words, **options)

        for paths, said in (([self.a + "x"], "LogDirNotFound"), ([self.c], "cordoned"), ([self.a, self.b], "size")):
            self.assertIn(said, reassign(paths, "--execute", exit_code=1))
        started = reassign([self.b], "--execute", "--replica-alter-log-dirs-throttle", 1)
        self.assertIn(f'"log_dirs":["{self.a}"]', started)
        self.assertIn(f"started moving log directory to {self.b} for replica t-0 with broker 1", started)
        self.assertIn("replica t-0-1 is still in progress", reassign([self.b], "--verify"))
        self.assertIn(THROTTLE, self.run_cli("config", "diff", "--node", 1))
        reassign([self.b], "--cancel")
        self.assertIn(f"is not being moved from log dir {self.a}", reassign([self.b], "--verify"))
        self.assertNotIn(THROTTLE, self.run_cli("config", "diff", "--node", 1))
        reassign([self.b], "--execute")
        wait_until("it has moved", lambda: "t-0-1 completed successfully" in reassign([self.b], "--verify"))
        self.assertEqual(self.column("replicas"), [2, 1, 0])

    def test_an_offline_directory_is_reported_and_left_out(self):
        self.run_cli("disk", "move", 1, "t:0", self.b)
        self.cluster.stop([self.broker])
        os.rename(self.b, self.b + ".away")
        self.cluster.restart(self.broker)
        self.assertEqual(self.column("state"), ["online", "offline", "cordoned"])
        self.assertEqual(self.copies(), [1, 1])  # of the partitions that have a leader
        self.assertIn("KafkaStorageException", self.log_dirs()[1]["error"])
        self.problem("disk", "drain", 1, self.b, exit_code=PRECONDITION)
        self.problem("disk", "move", 1, "t:1", self.b, exit_code=PRECONDITION)
        self.assertEqual(self.asked("balance", "--disks")["moves"], [])
        advice = self.run_cli("doctor", self.cluster.bootstrap, exit_code=PRECONDITION)
        self.assertIn("is not mounted", advice)
        self.assertNotIn("start their brokers", advice)


if __name__ == "__main__":
    harness.main()
