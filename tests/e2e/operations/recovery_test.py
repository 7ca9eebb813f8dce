"""Disaster recovery, as docs/guide/recovery.md describes it."""

import glob
import http.client
import os
import shutil
import stat

import harness
from clicase import CliTest
from harness import wait_until


class Disaster(CliTest):
    settings = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "2",
                "log.dirs.stray.retention.ms": "0"}

    def path(self, name):
        return os.path.join(self.cluster.directory, name)

    def broker(self, number):
        return self.cluster.node("broker", number)

    def write(self, topic, first, count):
        self.run_cli("produce", topic, stdin="".join(f"{n}\n" for n in range(first, first + count)))

    def assert_records(self, topic, count):
        self.cluster.wait_led(topic)
        read = self.run_cli("consume", topic, "-o", "start", "-e").split()
        self.assertEqual(sorted(map(int, read)), list(range(count)))

    def lose(self, *nodes):
        for node in nodes:
            self.cluster.kill(node)
            shutil.rmtree(self.path(node.name))

    def recover(self, *words, exit_code=0):
        return self.run_cli("quorum", "recover", "-c", self.path("controller-1.properties"), *words,
                            exit_code=exit_code)

    def wait_reports(self, *numbers):
        wait_until("the brokers have reported",
                   lambda: self.asked("quorum", "resume", "--dry-run")["reported"] == list(numbers))

    def resume(self, *words):
        plan = self.asked("quorum", "resume", "--yes", "--timeout", "30s", *words)
        return {(topic["name"], topic["outcome"]) for topic in plan["topics"]}

    def metrics(self, node):
        connection = http.client.HTTPConnection(self.cluster.metrics_of(node), timeout=5)
        self.addCleanup(connection.close)
        connection.request("GET", "/metrics")
        return connection.getresponse().read().decode()


class LostMajority(Disaster):
    def test_one_survivor_takes_over_with_an_outdated_isr(self):
        survivor, *lost = self.cluster.of("controller")
        self.run_cli("topic", "create", "orders", "--assign", "0=1,2,3")
        self.write("orders", 0, 10)
        wait_until("the survivor has the topic", lambda: all(
            int(voter["lag"]) == 0 for voter in self.asked("quorum", "status")["voters"]))
        self.recover("--yes", exit_code=8)
        self.assertIn("is running", self.said)

        # The survivor never learns that broker 1 fell behind, or of the second topic.
        self.cluster.stop([survivor])
        self.cluster.active_controller()
        self.cluster.stop([self.broker(1)])
        self.write("orders", 10, 10)
        self.run_cli("topic", "create", "newer", "--assign", "0=2,3", "--assign", "1=3,2")
        self.write("newer", 0, 7)
        self.recover("--yes", exit_code=8)
        for node in lost:
            self.cluster.kill(node)

        files = sorted(glob.glob(self.path("controller-1/**"), recursive=True))
        self.assertIn("what may be lost", self.recover("--dry-run"))
        self.recover(exit_code=8)
        self.assertIn("--yes", self.said)
        self.assertEqual(sorted(glob.glob(self.path("controller-1/**"), recursive=True)), files)
        self.recover("--yes")
        self.cluster.start(survivor)

        # The running brokers have newer metadata than the quorum, and exit.
        wait_until("the brokers exit", lambda: not any(node.alive() for node in self.cluster.of("broker")))
        self.assertIn("quorum recover", self.cluster.log_of(self.broker(2)))
        self.cluster.start(self.broker(1))
        self.wait_reports(1)
        self.assertIn("barnabas quorum resume", self.run_cli("status", exit_code=2))
        self.assertIn("barnabas quorum resume",
                      self.run_cli("doctor", f"127.0.0.1:{self.broker(1).port}", exit_code=6))
        self.assertIn("barnabas_recovery_pending 1", self.metrics(survivor))
        self.run_cli("quorum", "resume", "--yes", "--timeout", "1s", exit_code=8)
        self.assertIn("--without 2 --without 3", self.said)

        self.cluster.start(self.broker(2))
        self.cluster.start(self.broker(3))
        self.assertEqual(self.resume(), {("newer", "adopted")})
        for topic in ("orders", "newer"):
            self.cluster.wait_settled(topic)
        self.write("orders", 20, 5)  # with a new producer id
        self.assert_records("orders", 25)
        self.assert_records("newer", 7)
        self.run_cli("verify", "orders", "newer")

        # A broker refuses the old quorum if that comes back.
        self.cluster.stop([self.broker(3), survivor])
        for node in [*lost, self.broker(3)]:
            self.cluster.start(node)
        wait_until("broker 3 refuses it",
                   lambda: "does not follow the controllers" in self.cluster.log_of(self.broker(3)))
        self.cluster.kill(self.broker(3))

        self.lose(*lost)
        for node in self.cluster.of("controller"):
            self.cluster.start(node)
        wait_until("they are observers", lambda: len(self.asked("quorum", "status")["observers"]) == 2)
        for node in lost:
            self.run_cli("quorum", "add", node.number)
        self.cluster.kill(survivor)
        self.cluster.active_controller()
        for node in self.cluster.of("broker"):
            self.cluster.kill(node)
        self.heal()
        self.assert_records("orders", 25)


class WholeCluster(Disaster):
    controllers = 1

    def test_records_offsets_and_configs_return_from_copies(self):
        self.cluster.create("orders", partitions=3, min_insync_replicas=2)
        self.write("orders", 0, 30)
        self.run_cli("group", "seek", "billing", "--topic", "orders", "--to", "end", "--execute")
        self.write("orders", 30, 12)
        topics = self.run_cli("topic", "export")
        backup = self.path("metadata.backup")
        self.run_cli("quorum", "backup", backup)
        self.assertEqual(stat.S_IMODE(os.stat(backup).st_mode), 0o600)
        self.run_cli("quorum", "backup", self.path("cluster.json"), exit_code=4)
        self.assertNotIn("backup_timestamp_seconds 0\n", self.metrics(self.cluster.active_controller()))

        # One broker at a time, so the copies differ in age. The last has the most records.
        for node in self.cluster.of("broker"):
            if node.number == 3:
                self.write("orders", 42, 8)
            self.run_cli("node", "may-restart", node.number, "--role", "broker", "--wait", "--timeout", "30s")
            self.cluster.stop([node])
            shutil.copytree(self.path(node.name), self.path(f"copy-{node.number}"))
            self.heal()
        self.write("orders", 1000, 5)  # after the backup

        with open(backup, "rb") as whole, open(self.path("cut.backup"), "wb") as cut:
            cut.write(whole.read()[:-1])
        self.lose(*self.cluster.nodes)
        self.recover("--yes", exit_code=3)
        self.recover("--from", self.path("cut.backup"), "--yes", exit_code=8)
        self.assertIn("checksum", self.said)
        self.recover("--from", backup, "--yes")
        for node in self.cluster.of("broker"):
            shutil.copytree(self.path(f"copy-{node.number}"), self.path(node.name))
        for node in self.cluster.nodes:
            self.cluster.start(node)
        self.wait_reports(1, 2, 3)
        self.assertEqual(self.resume(), set())
        self.heal()
        self.assert_records("orders", 50)
        self.assertEqual(self.run_cli("group", "lag", "billing", "-q"), "20\n")
        self.assertEqual(self.run_cli("topic", "export"), topics)
        self.cluster.wait_settled("orders")
        self.write("orders", 50, 5)
        self.assert_records("orders", 55)
        self.run_cli("verify", "orders")


class DeletedTopics(Disaster):
    controllers, brokers = 1, 2

    def test_a_broker_that_missed_a_deletion_revives_nothing(self):
        self.run_cli("topic", "create", "known", "--assign", "0=1,2")
        self.run_cli("quorum", "backup", self.path("old.backup"))
        for topic in ("unknown", "wanted"):
            self.run_cli("topic", "create", topic, "--assign", "0=1,2")
        for topic in ("known", "unknown", "wanted"):
            self.write(topic, 0, 3)
        self.cluster.stop([self.broker(2)])
        for topic in ("known", "unknown", "wanted"):
            self.run_cli("topic", "delete", topic, "--yes")
        self.run_cli("topic", "create", "last", "--assign", "0=1")
        self.write("last", 0, 1)
        self.cluster.down()
        self.recover("--from", self.path("old.backup"), "--yes")
        for node in self.cluster.nodes:
            self.cluster.start(node)
        self.wait_reports(1, 2)
        self.assertEqual(self.resume("--revive", "wanted"), {
            ("known", "deleted"), ("unknown", "deleted"), ("wanted", "revived"), ("wanted", "adopted"),
            ("last", "adopted")})
        self.assert_records("wanted", 3)
        self.assertEqual(self.run_cli("topic", "list", "-q").split(), ["last", "wanted"])
        wait_until("broker 2 keeps their logs", lambda: len(glob.glob(self.path("broker-2/*known-0.*-kept"))) == 2)


class LateBroker(Disaster):
    controllers, brokers = 1, 2

    def test_it_keeps_the_logs_that_the_restored_metadata_does_not_know(self):
        controller = self.cluster.node("controller", 1)
        self.run_cli("topic", "create", "known", "--assign", "0=2")
        self.write("known", 0, 4)
        self.run_cli("quorum", "backup", self.path("old.backup"))
        self.run_cli("topic", "create", "unknown", "--assign", "0=2")
        self.write("unknown", 0, 3)
        self.cluster.down()
        self.assertIn("newer metadata", self.recover("--from", self.path("old.backup"), "--yes"))
        self.cluster.start(controller)
        self.cluster.start(self.broker(1))
        self.wait_reports(1)
        self.assertEqual(self.resume("--without", 2), {("known", "offline")})

        self.cluster.up()
        self.assert_records("known", 4)
        self.cluster.stop([self.broker(2)])
        self.cluster.up()
        kept, = glob.glob(self.path("broker-2/unknown-0.*-kept"))
        self.assertEqual(len(glob.glob(kept + "/*.log")), 1)
        self.assertIn("2", self.run_cli("log", "dump", kept, "--records"))
        doctor = ("doctor", f"127.0.0.1:{self.broker(1).port}")
        wait_until("doctor names it", lambda: "broker 2 keeps 1 log" in self.run_cli(*doctor))
        self.assertIn("barnabas_kept_replicas 1", self.metrics(self.broker(2)))
        shutil.rmtree(kept)
        wait_until("the warning ends", lambda: "keeps" not in self.run_cli(*doctor))


if __name__ == "__main__":
    harness.main()
