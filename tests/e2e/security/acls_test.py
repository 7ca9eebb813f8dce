"""ACLs with librdkafka, Apache Kafka's kafka-acls.sh and our own tools, and the audit log."""

import http.client
import json
import os
import subprocess
import tempfile

import harness
import wire
from clicase import CliTest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import (
    AclBinding,
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    NewTopic,
    ResourcePatternType,
    ResourceType,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)
from fetched import HOME, needs
from harness import wait_until

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
BATCH = wire.batch(wire.record(b"x"))


def audit_of(cluster, node):
    try:
        with open(os.path.join(cluster.directory, node.name, "logs", "audit.log"), encoding="utf-8") as file:
            return [json.loads(line) for line in file if line.endswith("\n")]
    except FileNotFoundError:
        return []


def wait_audited(cluster, node, **fields):
    return wait_until(f"{node.name} has audited {fields}", lambda: next(
        (line for line in audit_of(cluster, node) if fields.items() <= line.items()), None))


def status_of(cluster, node, path):
    connection = http.client.HTTPConnection(cluster.metrics_of(node), timeout=20)
    try:
        connection.request("GET", path)
        return connection.getresponse().status
    finally:
        connection.close()


class Anonymous(CliTest):
    """A plaintext cluster whose brokers alone have an authorizer."""

    controllers, brokers = 1, 2
    settings = {**AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}

    def produce_error(self, node, topic):
        with wire.Connection(node.port) as connection:
            return connection.produce_error(topic, BATCH)

    def test_acls_of_an_admin_client_are_enforced_and_survive_restarts(self):
        for topic in ("open", "closed.a"):
            self.cluster.create(topic, replicas=2)
        admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        binding = AclBinding(ResourceType.TOPIC, "closed.", ResourcePatternType.PREFIXED, "User:bob", "*",
                             AclOperation.READ, AclPermissionType.ALLOW)
        admin.create_acls([binding])[binding].result(30)
        for node in self.cluster.nodes:
            self.cluster.kill(node)
        self.cluster.up()
        for node in self.cluster.of("broker"):
            self.assertEqual([self.produce_error(node, topic) for topic in ("closed.a", "closed.absent")], [29, 29])
        wait_until("the other topic takes records", lambda: 0 in [
            self.produce_error(node, "open") for node in self.cluster.of("broker")])
        wait_audited(self.cluster, self.cluster.node("broker", 1), event="denied", principal="User:ANONYMOUS",
                     host="127.0.0.1", api="Produce", operation="Write", resource="closed.a")
        admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        listed = admin.list_topics(timeout=30).topics
        self.assertEqual(("open" in listed, "closed.a" in listed), (True, False))
        self.assertEqual(self.run_cli("acl", "test", "ANONYMOUS", "--op", "write", "--topic", "closed.a", exit_code=5),
                         "denied: the resource has ACLs, and none of them allows this\n")
        self.assertEqual(self.asked("acl", "test", "bob", "--op", "describe", "--topic", "closed.a")["decisions"][0][
            "acl"]["resource_name"], "closed.")
        matching = AclBindingFilter(ResourceType.TOPIC, "closed.a", ResourcePatternType.MATCH, None, None,
                                    AclOperation.ANY, AclPermissionType.ANY)
        self.assertEqual(admin.describe_acls(matching).result(30), [binding])
        self.assertEqual(admin.delete_acls([matching])[matching].result(30), [binding])
        wait_until("the topic takes records", lambda: 0 in [
            self.produce_error(node, "closed.a") for node in self.cluster.of("broker")])
        removal = wait_audited(self.cluster, self.cluster.node("controller", 1), event="change", api="DeleteAcls",
                               principal="User:ANONYMOUS")
        self.assertEqual(removal["request"]["filters"][0]["pattern_type"], "MATCH")

    def test_an_acl_on_the_cluster_closes_metrics_and_may_not_stop_replication_by_accident(self):
        words = ["acl", "add", "monitor", "--cluster", "--op", "describe"]
        self.assertIn("would refuse replica fetches", self.problem(*words, exit_code=8)["came_back"])
        self.addCleanup(self.run_cli, "acl", "remove", "monitor", "--all")
        self.addCleanup(self.run_cli, "acl", "remove", "ANONYMOUS", "--all", "--force")
        self.run_cli(*words, "--force")
        broker = self.cluster.node("broker", 1)
        wait_until("metrics are denied", lambda: status_of(self.cluster, broker, "/metrics") == 403)
        self.assertEqual(status_of(self.cluster, broker, "/metrics/full"), 403)
        self.assertEqual([status_of(self.cluster, broker, "/healthz/" + name) for name in ("live", "ready", "startup")],
                         [200] * 3)
        self.assertIn("lacks Describe on the cluster", self.run_cli("doctor", self.cluster.bootstrap))
        self.run_cli("acl", "add", "ANONYMOUS", "--cluster", "--op", "describe,describe-configs")
        for node in self.cluster.of("broker"):
            wait_until("metrics are allowed", lambda n=node: status_of(self.cluster, n, "/metrics") == 200)
        said = self.run_cli("doctor", self.cluster.bootstrap, exit_code=8)
        self.assertIn("replica fetches are denied on brokers 1, 2", said)
        self.assertIn("the controllers do not enforce ACLs", said)
        self.run_cli("acl", "add", "ANONYMOUS", "--cluster", "--op", "cluster-action", "--host", "127.0.0.0/8")
        self.run_cli("doctor", self.cluster.bootstrap)
        self.cluster.create("replicated", replicas=2)
        self.assertEqual(self.produce_error(self.cluster.leader_node("replicated"), "replicated"), 0)

    def test_a_controller_with_an_authorizer_enforces_acls_on_grpc(self):
        controller = self.cluster.node("controller", 1)

        def restart(settings):
            self.cluster.controller_settings = settings
            self.cluster.kill(controller)
            self.cluster.up()

        self.cluster.create("hidden", replicas=1)
        self.run_cli("acl", "add", "carol", "--topic", "hidden", "--op", "all")
        self.addCleanup(restart, {})
        restart(self.settings)
        self.assertNotIn("hidden", [topic["name"] for topic in self.asked("topic", "list")["topics"]])
        self.assertIn("TOPIC_AUTHORIZATION_FAILED", self.problem(
            "topic", "alter", "hidden", "-c", "retention.ms=1", "--yes", exit_code=5)["came_back"])
        wait_audited(self.cluster, controller, event="denied", host="127.0.0.1", resource="hidden")
        self.assertEqual(status_of(self.cluster, controller, "/metrics"), 200)

    def test_mistakes_are_refused_with_a_reason(self):
        for words, said in [("--topic orders* --op read", "--prefix"), ("--group g --op write", "its operations are"),
                            ("--topic t --op read --host kafka.local", "names never match"),
                            ("--topic t", "needs --op"), ("--op read", "needs --topic"),
                            ("--topic t --op fly", "no such operation")]:
            self.assertIn(said, self.problem("acl", "add", "dave", *words.split(), exit_code=2)["cause"])
        self.problem("acl", "remove", "dave", "--topic", "t", "--op", "read", exit_code=3)
        self.assertEqual(self.asked("acl", "list", "dave"), {"acls": []})


class Users(CliTest):
    """Clients log in with SCRAM. The plaintext listener is for the broker and the test's administrator."""

    @classmethod
    def setUpClass(cls):
        both = {**AUTHORIZER, "super.users": "User:ANONYMOUS"}
        cls.cluster = harness.Barnabas(1, 1, controller_settings=both)
        cls.addClassCleanup(cls._end)
        cls.address = f"127.0.0.1:{harness.free_ports(1)}"
        cls.cluster.settings = {
            **both, "listeners": f"PLAINTEXT://{cls.cluster.bootstrap},SASL_PLAINTEXT://{cls.address}",
            "inter.broker.listener.name": "PLAINTEXT", "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1",
            "transaction.state.log.num.partitions": "1"}
        cls.cluster.up()
        admin = AdminClient({"bootstrap.servers": cls.cluster.bootstrap})
        scram = ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096)
        for done in admin.alter_user_scram_credentials([
                UserScramCredentialUpsertion(user, scram, b"hunter2-hunter2") for user in ("alice", "bob")]).values():
            done.result(30)

    def login(self, user, **more):
        return {"bootstrap.servers": self.address, "security.protocol": "SASL_PLAINTEXT",
                "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": user, "sasl.password": "hunter2-hunter2", **more}

    def grant(self, words):
        """Through the broker, which responds once it enforces the change."""
        self.run_cli("kafka-acls", "--bootstrap-server", self.cluster.bootstrap, "--add", *words.split())

    def assert_refused(self, code, action):
        with self.assertRaises(KafkaException) as raised:
            action()
        self.assertEqual(raised.exception.args[0].code(), code, raised.exception)

    def test_the_producer_and_consumer_roles_suffice_and_give_no_more(self):
        self.grant("--allow-principal User:alice --producer --topic orders --transactional-id pay")
        self.grant("--allow-principal User:bob --consumer --topic orders --group billing")
        admin = AdminClient(self.login("alice"))
        created = admin.create_topics([NewTopic(name, 1, 1) for name in ("other", "orders")])
        created["orders"].result(30)
        self.assert_refused(KafkaError.TOPIC_AUTHORIZATION_FAILED, lambda: created["other"].result(30))
        self.assert_refused(KafkaError.TOPIC_AUTHORIZATION_FAILED,
                            lambda: admin.delete_topics(["orders"])["orders"].result(30))
        producer = Producer(self.login("alice", **{"transactional.id": "pay"}))
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("orders", b"one")
        producer.commit_transaction(60)
        self.assert_refused(KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, lambda: Producer(
            self.login("bob", **{"transactional.id": "pay"})).init_transactions(60))
        for group, expected in (("billing", b"one"), ("other", KafkaError.GROUP_AUTHORIZATION_FAILED)):
            consumer = Consumer(self.login("bob", **{"group.id": group, "auto.offset.reset": "earliest"}))
            consumer.subscribe(["orders"])
            message = consumer.poll(60)
            self.assertEqual(message.error().code() if message.error() else message.value(), expected)
            if not message.error():
                consumer.commit(message, asynchronous=False)
            consumer.close()
        controller = self.cluster.node("controller", 1)
        change = wait_audited(self.cluster, controller, event="change", api="CreateTopics", principal="User:alice")
        self.assertEqual([topic["name"] for topic in change["request"]["topics"]], ["orders"])

    def cli_as(self, user, *words, **options):
        with tempfile.NamedTemporaryFile("w") as file:
            file.write("".join(f"{key}={value}\n" for key, value in self.login(user).items()))
            file.flush()
            return self.run_cli(*words, "--bootstrap", self.address, "--command-config", file.name,
                                environment={"BARNABAS_CONTROLLERS": ""}, **options)

    def test_a_default_that_the_user_may_not_read_counts_as_the_worst_case(self):
        self.run_cli("config", "set", "--cluster", "log.retention.ms=-1")
        self.create("owned", replicas=1)
        self.grant("--allow-principal User:alice --operation All --topic owned")
        self.assertIs(json.loads(self.cli_as("alice", "config", "get", "--topic", "owned", "retention.ms",
                                             "--format", "json"))["configs"][0]["assumed"], True)
        month = "2592000000"  # more than the built-in default
        for words, warning in (([f"retention.ms={month}"], f"the cluster's default -> {month}"),
                               (["--unset", "retention.ms"], f"{month} -> the cluster's default")):
            command = "config", "set", "--topic", "owned", *words
            self.cli_as("alice", *command, exit_code=8)
            self.assertIn(f"delete records of topic owned (retention.ms: {warning})", self.said)
            self.assertIn("the cluster's default", self.cli_as("alice", *command, "--yes"))
        self.cli_as("alice", "config", "set", "--topic", "owned", "retention.ms=-1")

    def test_configs_that_the_user_may_not_read_are_not_taken_for_none(self):
        self.run_cli("topic", "create", "ledger", "-r", 1, "-c", "retention.ms=-1")
        self.grant("--allow-principal User:bob --operation Describe --topic ledger")
        self.assertEqual(self.cli_as("bob", "topic", "export", "ledger", exit_code=5), "")
        self.cli_as("bob", "topic", "apply", "-f", "-", "--dry-run", stdin="topics: [{name: ledger}]")
        self.assertIn("some configs are not compared", self.said)
        self.cli_as("bob", "topic", "describe", "ledger")
        self.assertIn("some configs are not shown", self.said)
        self.grant("--allow-principal User:bob --operation DescribeConfigs --topic ledger")
        self.assertIn("retention.ms", self.cli_as("bob", "topic", "export", "ledger"))

    def test_the_audit_log_has_failed_logins_and_user_changes_but_no_secret(self):
        admin = AdminClient(self.login("alice", **{"sasl.password": "hunter2-wrong"}))
        broker, controller = self.cluster.node("broker", 1), self.cluster.node("controller", 1)
        wait_audited(self.cluster, broker, event="login_failed", principal="User:alice", mechanism="SCRAM-SHA-256")
        del admin
        change = wait_audited(self.cluster, controller, event="change", api="AlterUsers")
        self.assertEqual(change["request"]["users"][0]["set"], [{"mechanism": 1, "iterations": 4096}])
        for node in (broker, controller):
            self.assertNotIn("hunter2", self.cluster.log_of(node))

    @needs("java")
    def test_the_drop_in_prints_what_apache_kafkas_tool_prints(self):
        role = "--allow-principal User:erin --producer --consumer --topic t --group g --transactional-id x " \
               "--resource-pattern-type prefixed"
        steps = [f"--add {role}", "--list --principal User:erin", f"--remove --force {role}"]
        apache = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.path.join(HOME, "java", "*"),
                  "org.apache.kafka.tools.AclCommand"]
        printed = []
        for tool in (apache, self.cluster.tool("barnabas", "kafka-acls")):
            lines = []
            for step, acls in zip(steps, (7, 7, 0), strict=True):
                ran = subprocess.run([*tool, "--bootstrap-server", self.cluster.bootstrap, *step.split()],
                                     text=True, capture_output=True, timeout=120)
                self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
                self.assertEqual(len(self.asked("acl", "list", "erin")["acls"]), acls)
                # Kafka prints sets in the order of their hashes.
                lines.append(sorted(line.strip() for line in ran.stdout.splitlines()))
            printed.append(lines)
        self.assertEqual(printed[0], printed[1])


if __name__ == "__main__":
    harness.main()
