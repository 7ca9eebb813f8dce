"""The `barnabas` command with only a broker's address, or with none."""

import json
import os
import socket
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
from confluent_kafka.admin import AdminClient
from harness import wait_until
from logins import PASSWORD, LoginTest

own_network = unittest.skipUnless(os.environ.get("BARNABAS_OWN_NETWORK"), "the CLI tries the default ports")


def cli(cluster, line, *more, exit_code=0, stdin="", **variables):
    ran = subprocess.run(cluster.tool("barnabas", *line.split(), *more), input=stdin, capture_output=True, text=True,
                         timeout=100, env={"HOME": cluster.directory, **variables}, check=False)
    assert exit_code in (None, ran.returncode), f"{line}: {ran.returncode}\n{ran.stdout}{ran.stderr}"
    return ran.stdout + ran.stderr if exit_code else ran.stdout


def address(cluster, index=0):
    return cluster.bootstrap.split(",")[index]


def topics(cluster):
    return cluster.barnabas("topic", "list", "-q").stdout.split()


@own_network
class ThroughABroker(harness.ClusterTest):
    def setUp(self):
        self.cluster.up()

    def run_cli(self, line, *more, **options):
        # With the wrong protocol, no request can go to a controller directly.
        return cli(self.cluster, line, *more, "--bootstrap", address(self.cluster),
                   "-X", "controller.security.protocol=SSL", **options)

    def test_changes_take_effect_and_queries_match_the_controllers(self):
        for line in ("topic create t -p 2 -r 2", "topic alter t -c retention.ms=86400000 -y",
                     "topic add-partitions t -p 3",
                     "partition move t -r 3", "quota set --user u producer_byte_rate=1000", "user add u --generate",
                     "config set --cluster log.cleaner.delete.retention.ms=5000000",
                     "acl add User:u --op read --topic t",
                     "node drain 1", "node undrain 1", "node may-restart 1", "upgrade finalize", "topic elect t",
                     "node list", "quorum status", "verify t", "balance --plan"):
            self.run_cli(line)
        seen = AdminClient({"bootstrap.servers": self.cluster.bootstrap}).list_topics("t", timeout=30).topics["t"]
        self.assertEqual([len(one.replicas) for one in seen.partitions.values()], [3, 3, 3])
        for line in ("topic list -q", "topic export", "quota list", "user list", "acl list", "config get --cluster",
                     "upgrade status", "events --type topic_created"):
            self.assertEqual(self.run_cli(line), self.cluster.barnabas(*line.split()).stdout, line)
        self.run_cli("topic create t", exit_code=4)
        self.assertIn("2147483650 partitions", self.run_cli("topic add-partitions t --add 2147483647", exit_code=1))
        self.run_cli("topic delete t -y")
        self.assertNotIn("t", topics(self.cluster))

    def test_status_and_doctor_name_what_they_could_not_check(self):
        wait_until("it is healthy", lambda: self.cluster.barnabas("status").stdout, every=0.2)
        self.assertIn("standby controllers were not checked",
                      str(json.loads(self.run_cli("status --format json"))["warnings"]))
        self.assertIn("standby controllers were not checked", self.run_cli("doctor"))
        self.assertNotIn("not checked", cli(self.cluster, "status --bootstrap", address(self.cluster)))

    def test_a_silent_first_broker_leaves_time_for_the_next(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            cli(self.cluster, "topic list --timeout 3s --bootstrap",
                f"127.0.0.1:{silent.getsockname()[1]},{address(self.cluster)}")

    def test_the_mutation_quota_outlasts_a_connection(self):
        self.run_cli("quota set --client greedy controller_mutation_rate=0.01")
        self.run_cli("topic create first -p 3 -r 1 -X client.id=greedy")
        self.assertIn("THROTTLING_QUOTA_EXCEEDED",
                      self.run_cli("topic create second -r 1 -X client.id=greedy", exit_code=8))
        self.assertNotIn("second", topics(self.cluster))

    def test_leadership_moves_once(self):
        before = self.cluster.active_controller()
        target = next(node for node in self.cluster.of("controller") if node is not before)
        self.run_cli("quorum transfer --to", target.number)
        self.assertIs(self.cluster.active_controller(), target)

    def test_a_backup_needs_a_controller(self):
        path = os.path.join(self.cluster.directory, "backup")
        self.assertIn("--controllers", self.run_cli("quorum backup", path, exit_code=8))
        self.assertFalse(os.path.exists(path))

    def test_each_change_applies_once_while_nodes_die(self):
        def create(number):
            cli(self.cluster, f"topic create once-{number} -r 1 --timeout 60s --bootstrap {self.cluster.bootstrap}")
        victims = {10: self.cluster.active_controller(), 20: self.cluster.of("broker")[0]}
        with ThreadPoolExecutor(4) as pool:
            for done, _ in enumerate(pool.map(create, range(60))):
                if done in victims:
                    self.cluster.kill(victims[done])
        self.assertEqual(sum(name.startswith("once-") for name in topics(self.cluster)), 60)

    def test_without_a_quorum_no_change_is_left_waiting(self):
        for node in self.cluster.of("controller"):
            self.cluster.kill(node)
        self.assertIn("no active controller", self.run_cli("topic create late --timeout 2s", exit_code=6))
        self.assertIn("degraded: no controller is active", self.run_cli("status", exit_code=1))
        self.cluster.up()
        self.run_cli("topic create late -r 1")


@own_network
class DefaultPorts(unittest.TestCase):
    def start(self, controller_port, kafka_port):
        cluster = harness.Barnabas(1, 1)
        cluster.of("controller")[0].port, cluster.of("broker")[0].port = controller_port, kafka_port
        for node in cluster.nodes:
            self.addCleanup(cluster.kill, node)
        cluster.up()
        return cluster

    def test_local_controllers_come_first_unless_the_broker_is_of_another_cluster(self):
        kafka_ports = self.start(9093, 9092)
        cli(kafka_ports, "topic create a")
        cli(kafka_ports, "produce a", stdin="one\n")
        self.assertEqual(cli(kafka_ports, "consume a -o start -e"), "one\n")
        local = self.start(9640, 19092)
        cli(local, "topic create b")
        cli(local, "topic create c --bootstrap localhost:9092")
        cli(local, "topic delete b -y --bootstrap localhost:9094", exit_code=6)
        cli(local, "topic delete a -y --bootstrap localhost:19092", exit_code=3,
            BARNABAS_CONTROLLERS=kafka_ports.controllers)
        only_brokers, only_controllers = (Path(local.directory, name) for name in ("brokers", "controllers"))
        only_brokers.write_text("bootstrap.servers=localhost:19092\n")
        only_controllers.write_text(f"bootstrap.controllers={kafka_ports.controllers}\n")
        cli(local, "topic delete a -y --command-config", only_brokers, exit_code=3,
            BARNABAS_CONTROLLERS=kafka_ports.controllers)
        cli(local, "topic delete a -y", exit_code=3, BARNABAS_BROKERS="localhost:19092",
            BARNABAS_CONFIG=str(only_controllers))
        self.assertEqual((topics(kafka_ports), topics(local)), (["a", "c"], ["b"]))
        local.kill(local.of("broker")[0])
        self.assertEqual(cli(local, "topic list -q --bootstrap localhost:19092"), "b\n")


@own_network
class OnlyTheBrokersHaveRules(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "delete.topic.enable": "false"}

    def test_the_relay_grants_nothing_that_the_kafka_apis_deny(self):
        def run_cli(line, **options):
            return cli(self.cluster, line, "--bootstrap", address(self.cluster), **options)
        self.cluster.barnabas("topic", "create", "mine", "secret")
        self.cluster.barnabas("acl", "add", "User:ANONYMOUS", "--op", "all", "--topic", "mine")
        wait_until("the ACL applies", lambda: run_cli("topic list -q") == "mine\n")
        self.assertNotIn("secret", run_cli("topic export"))
        for line in ("topic describe secret", "topic create other", "topic alter secret -c retention.ms=1 -y",
                     "events", "status",
                     "acl list", "acl add User:ANONYMOUS --op all --cluster", "user add u --generate",
                     "node undrain 1"):
            run_cli(line, exit_code=5)
        run_cli("topic delete mine -y", exit_code=None)
        # The controller's own file allows deletion, but the broker has published its line.
        cli(self.cluster, "topic delete mine -y", "--controllers", self.cluster.controllers, exit_code=8)
        self.assertEqual(topics(self.cluster), ["mine", "secret"])


@own_network
class AnOrdinaryUser(LoginTest):
    def test_a_command_needs_only_the_acls_of_its_action(self):
        # Each step adds to the ACLs of the steps before it.
        steps = [
            ("--op create --topic t", ["topic create t -p 2 -r 2"]),
            ("--op describe --topic t",
             ["topic list", "topic describe t", "group list", "share list", "txn list", "doctor"]),
            ("--op write --topic t", ["produce t"]),
            ("--op read --topic t", ["consume t -o start -e", "consume t -p 0 -o start -e"]),
            ("--op read --group g", ["group seek g --topic t --to start --execute", "group describe g", "group lag g"]),
            ("--op delete --group g", ["group offset-delete g --topic t:0 -y", "group delete g -y"]),
            ("--op read --group q",
             ["share consume q t --idle 1s", "share describe q", "share reset q --topic t --to start"]),
            ("--op write --transactional-id x", ["produce t --txn x", "txn describe x"]),
            ("--op alter --topic t", ["topic add-partitions t --add 1"]),
            ("--op describe-configs --topic t", ["config get --topic t", "config describe --topic t", "topic export"]),
            ("--op alter-configs --topic t",
             ["topic alter t -c retention.ms=86400000 -y", "config set --topic t --unset retention.ms -y",
              "topic apply -f - -y"]),
            ("--op delete --topic t", ["topic trim t --before end -y", "topic delete t -y", "topic list --deleted",
                                       "topic undelete t", "topic delete t -y", "topic purge t -y"]),
        ]
        self.cluster.barnabas("user", "add", "bob", stdin=PASSWORD)
        settings = self.java_settings("bob", "SCRAM-SHA-512", "bob")
        topic_file = "topics:\n  - name: t\n    configs: {retention.ms: 172800000}\n"
        for acl, lines in steps:
            self.cluster.barnabas("acl", "add", "User:bob", *acl.split())
            self.wait_applied()
            for line in lines:
                with self.subTest(line):
                    cli(self.cluster, line, "--command-config", settings, stdin=topic_file)
        cli(self.cluster, "node undrain 1 --command-config", settings, exit_code=5)
        with open(os.path.join(self.cluster.directory, "controller-1", "logs", "audit.log"), encoding="utf-8") as audit:
            of_bob = "".join(line for line in audit if "User:bob" in line)
        self.assertIn("CreateTopics", of_bob)
        self.assertIn("UndeleteTopic", of_bob)

    def test_a_wrong_password_is_named(self):
        settings = self.java_settings("wrong", "SCRAM-SHA-512", password="wrong")
        self.assertIn("password", cli(self.cluster, "topic list --command-config", settings, exit_code=5))


if __name__ == "__main__":
    harness.main()
