"""Logins to a secured cluster with our own commands, the drop-in tools, librdkafka and HTTP."""

import base64
import glob
import json
import os
import stat
import subprocess
import tempfile
import time
import unittest

import confluent_kafka
import harness
from harness import wait_until
from logins import CLIENT_SECRET, MECHANISMS, PASSWORD, LoginTest

import kafka

UNAUTHORISED = 5


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


class Logins(LoginTest):
    def audit(self):
        paths = glob.glob(f"{self.cluster.directory}/*/**/audit.log", recursive=True)
        lines = []
        for path in paths:
            with open(path, encoding="utf-8") as file:
                lines += file.readlines()
        return "".join(lines)

    def test_each_mechanism_works_for_brokers_controllers_and_records(self):
        for mechanism in MECHANISMS:
            with self.subTest(mechanism):
                login = ["--command-config", self.java_settings("own", mechanism)]
                self.run_cli("topic", "create", mechanism, "-r", 2, *login)
                self.run_cli("produce", mechanism, *login, stdin="hello\n")
                self.assertEqual(self.run_cli("consume", mechanism, "-o", "start", "-n", 1, *login), "hello\n")
                self.assertIn(f"logged in with {mechanism}", self.run_cli("doctor", *login))

    def test_librdkafka_logs_in_with_each_mechanism(self):
        self.cluster.create("rdkafka", replicas=2)
        for mechanism in MECHANISMS:
            login = {"sasl.username": "alice", "sasl.password": PASSWORD}
            if mechanism == "OAUTHBEARER":
                login = {"oauth_cb": lambda _: (self.provider.token("alice"), time.time() + 600)}
            producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap, "acks": "all",
                                                 "security.protocol": "SASL_SSL", "ssl.ca.location": self.ca,
                                                 "sasl.mechanism": mechanism, **login})
            producer.produce("rdkafka", mechanism)
            self.assertEqual(producer.flush(30), 0, mechanism)
        read = subprocess.run(["kcat", "-C", "-e", "-q", "-t", "rdkafka"], capture_output=True, text=True, timeout=60,
                              env={**os.environ, **self.cluster.security.client_files()}, check=True)
        self.assertEqual(read.stdout.split(), MECHANISMS)

    def test_kafka_python_logs_in(self):
        consumer = kafka.KafkaConsumer(bootstrap_servers=self.cluster.bootstrap, security_protocol="SASL_SSL",
                                       ssl_cafile=self.ca, sasl_mechanism="SCRAM-SHA-256",
                                       sasl_plain_username="alice", sasl_plain_password=PASSWORD)
        self.addCleanup(consumer.close)
        self.cluster.create("python", replicas=2)
        wait_until("it sees the topic", lambda: "python" in consumer.topics())

    def test_doctor_names_a_wrong_password_mechanism_or_protocol(self):
        wrong = self.java_settings("wrong", "SCRAM-SHA-512", password="guess-4711")
        for words in (["doctor"], ["produce", "any"], ["group", "list"]):
            said = self.run_cli(*words, "--command-config", wrong, exit_code=UNAUTHORISED)
            self.assertIn("wrong user name or password", said)
        for words in (["topic", "list"], ["status"]):
            self.assertIn("SASL_AUTHENTICATION_FAILED",
                          self.run_cli(*words, "--command-config", wrong, exit_code=UNAUTHORISED))
        anonymous = ["--command-config", self.java_settings("anonymous", "PLAIN", security_protocol="SSL")]
        for words in (["doctor"], ["consume", "any"], ["topic", "list"]):
            self.assertIn("requires a SASL login", self.run_cli(*words, *anonymous, exit_code=UNAUTHORISED))
        self.assertIn("requires a password", self.run_cli("topic", "list", *anonymous, "--controllers",
                                                          self.cluster.controllers, exit_code=UNAUTHORISED))
        self.assertIn("does not offer GSSAPI", self.run_cli(
            "doctor", "--command-config", self.java_settings("k", "GSSAPI"), exit_code=UNAUTHORISED))
        wait_until("the audit log has the failure", lambda: any(
            "User:alice" in line and "wrong password" in line and "SCRAM-SHA-512" in line
            for line in self.audit().splitlines()))

    def test_a_token_needs_a_known_key_and_the_right_claims(self):
        def doctor(token, exit_code):
            settings = self.java_settings("token", "OAUTHBEARER",
                                          sasl_oauthbearer_token_endpoint_url="file:" + self.write("jwt", token))
            self.run_cli("doctor", "--command-config", settings, "--timeout", "20s", exit_code=exit_code)

        doctor(self.provider.token("alice", exp=int(time.time()) - 3600), UNAUTHORISED)
        doctor(self.provider.token("alice", aud="other"), UNAUTHORISED)
        self.provider.add_key("second")
        doctor(self.provider.token("alice", key="second"), 0)

    def test_a_user_is_added_changed_and_deleted(self):
        def logs_in(password, exit_code):
            self.wait_applied()
            for mechanism in ("PLAIN", "SCRAM-SHA-256"):
                self.run_cli("group", "list", "--command-config",
                             self.java_settings("bob", mechanism, "bob", password), exit_code=exit_code)

        first = self.cluster.barnabas("user", "add", "bob", "--generate").stdout.strip()
        logs_in(first, 0)
        self.assertEqual(self.cluster.barnabas("user", "add", "bob", stdin="other", check=False).returncode, 4)
        self.run_cli("user", "delete", "alice", "--command-config",
                     self.java_settings("bob", "PLAIN", "bob", first), "--yes", exit_code=UNAUTHORISED)
        self.cluster.barnabas("user", "passwd", "bob", "--iterations", 8192, stdin="second-4711\n")
        logs_in(first, UNAUTHORISED)
        logs_in("second-4711", 0)
        self.assertIn({"name": "bob", "credentials": [{"mechanism": "SCRAM-SHA-256", "iterations": 8192},
                                                      {"mechanism": "SCRAM-SHA-512", "iterations": 8192}]},
                      self.cluster.asked("user", "list")["users"])
        self.cluster.barnabas("user", "delete", "bob", "--yes")
        logs_in("second-4711", UNAUTHORISED)
        self.assertEqual(self.cluster.barnabas("user", "delete", "bob", "--yes", check=False).returncode, 3)

    def test_the_drop_in_tools_manage_credentials_and_move_records(self):
        server = ["--bootstrap-server", self.cluster.bootstrap]
        java = self.cluster.security.client_files()["COMMAND_CONFIG"]
        configs = ["kafka-configs", *server, "--command-config", java, "--entity-type", "users", "--entity-name", "eve"]
        credential = "SCRAM-SHA-256=[iterations=5000,password=a,b]"
        self.assertEqual(self.run_cli(*configs, "--alter", "--add-config", credential),
                         "Completed updating config for user eve.\n")
        self.assertEqual(self.run_cli(*configs, "--describe"),
                         "SCRAM credential configs for user-principal 'eve' are SCRAM-SHA-256=iterations=5000\n")
        self.wait_applied()
        self.run_cli("kafka-topics", *server, "--list", "--command-config",
                     self.java_settings("eve", "SCRAM-SHA-256", "eve", "a,b"))
        self.assertNotIn("hunter2", self.run_cli(*configs, "--alter", "--add-config",
                                                 "SCRAM-SHA-256=[iterations=1,password=hunter2]", exit_code=1))
        self.run_cli(*configs, "--alter", "--delete-config", "SCRAM-SHA-256")
        self.assertEqual(self.run_cli(*configs, "--describe"), "")
        self.cluster.create("console", replicas=2)
        self.run_cli("kafka-console-producer", *server, "--topic", "console", "--producer.config", java, stdin="one\n")
        self.assertEqual(self.run_cli("kafka-console-consumer", *server, "--topic", "console", "--partition", 0,
                                      "--consumer.config", java, "--from-beginning", "--max-messages", 1), "one\n")

    def test_a_profile_holds_a_login(self):
        self.run_cli("profile", "add", "work", "--use", "--ca", self.ca, "--user", "alice", stdin=PASSWORD)
        self.addCleanup(self.run_cli, "profile", "delete", "work")
        self.assertIn("alice", self.run_cli("user", "list"))
        self.assertIn("sasl.password=[hidden]", self.run_cli("profile", "show"))
        saved = os.path.join(self.cluster.directory, ".config/barnabas/profiles/work.properties")
        self.assertEqual(stat.S_IMODE(os.stat(saved).st_mode), 0o600)
        self.assertIn("no profile is named home", self.run_cli("user", "list", "--profile", "home", exit_code=2))

    def test_metrics_take_a_password_or_a_token(self):
        for node in (self.cluster.node("broker", 1), self.cluster.node("controller", 1)):
            self.assertEqual(self.get(node, "/healthz/live")[0], 200)
            self.assertEqual(self.get(node, "/metrics")[0], 403)
            self.assertEqual(self.get(node, "/metrics", basic("alice", "guess-4711"))[0], 401)
            self.assertEqual(self.get(node, "/metrics", "Bearer " + self.provider.token("nobody"))[0], 403)
            for header in (basic("alice", PASSWORD), "Bearer " + self.provider.token("alice")):
                status, body = self.get(node, "/metrics", header)
                self.assertEqual(status, 200)
                self.assertRegex(body, r'barnabas_login_failures_total\{mechanism="header"\} [1-9]')

    def test_z_users_survive_a_restart_and_no_secret_was_written(self):
        for node in self.cluster.nodes:
            self.cluster.kill(node)
        self.cluster.up()
        self.run_cli("group", "list", "--command-config", self.java_settings("again", "SCRAM-SHA-512"))
        written = self.audit() + "".join(self.cluster.log_of(node) for node in self.cluster.nodes)
        for secret in (PASSWORD, self.admin["sasl.password"], "guess-4711", "second-4711", CLIENT_SECRET, "eyJ"):
            self.assertNotIn(secret, written)


class JaasUsers(harness.ClusterTest):
    """A listener as Kafka's documentation configures it, beside a plaintext one."""

    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Barnabas(1, 1)
        cls.address = f"127.0.0.1:{harness.free_ports(1)}"
        line = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_carol="hunter2";'
        cls.cluster.settings = {"listeners": f"PLAINTEXT://{cls.cluster.bootstrap},SASL_PLAINTEXT://{cls.address}",
                                "sasl.enabled.mechanisms": "PLAIN", "sasl.jaas.config": line}
        cls.addClassCleanup(cls._end)
        cls.cluster.up()

    def doctor(self, mechanism, address=None):
        return self.cluster.barnabas("doctor", address or self.address, "-X", "security.protocol=SASL_PLAINTEXT", "-X",
                                     f"sasl.mechanism={mechanism}", "-X", "sasl.username=carol", "-X",
                                     "sasl.password=hunter2", check=False)

    def test_the_jaas_user_logs_in_and_doctor_names_the_offered_mechanism(self):
        self.assertEqual(self.doctor("PLAIN").returncode, 0)
        self.assertIn("wrong mechanism: the listener offers PLAIN", self.doctor("SCRAM-SHA-512").stdout)
        self.assertIn("the listener does not use SASL", self.doctor("PLAIN", self.cluster.bootstrap).stdout)

    def test_describe_configs_hides_the_passwords(self):
        ran = subprocess.run(self.cluster.tool("barnabas", "kafka-configs", "--describe", "--all", "--broker", 1,
                                               "--bootstrap-server", self.cluster.bootstrap),
                             capture_output=True, text=True, timeout=60, check=True)
        self.assertIn("sasl.jaas.config=null sensitive=true", ran.stdout)
        self.assertNotIn("hunter2", ran.stdout)


class OneCommand(unittest.TestCase):
    SCRIPT = ('echo hi | barnabas produce demo && kcat -C -e -q -t demo && '
              'barnabas kafka-topics --bootstrap-server "$BARNABAS_BROKERS" --command-config "$COMMAND_CONFIG" '
              '--list && ! BARNABAS_CONFIG= barnabas topic list')

    def setUp(self):
        self.directory = tempfile.mkdtemp(dir=harness.temporary())
        self.bin = harness.binaries()

    def shell(self, *words):
        ran = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False,
                             env={"PATH": f"{self.bin}:{os.environ['PATH']}", "HOME": self.directory})
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return ran.stdout

    def test_dev_is_secure_and_stays_so(self):
        dev = ["barnabas", "dev", "--dir", self.directory, "--exec"]
        self.assertEqual(self.shell(*dev, self.SCRIPT, "--secure").split(), ["hi", "demo"])
        users = json.loads(self.shell(*dev, "barnabas user list --format json"))["users"]
        self.assertEqual([user["name"] for user in users], ["admin"])

    def test_cluster_sh_prints_the_clients_files(self):
        script, first = os.path.join(harness.ROOT, "deploy", "cluster.sh"), harness.free_ports(2)
        self.addCleanup(subprocess.run, [script, "down", "--dir", self.directory], capture_output=True, check=False)
        printed = self.shell(script, "up", "--secure", "--dir", self.directory, "--bin", self.bin, "--brokers", "1",
                             "--controllers", "1", "--kafka-port", str(first), "--controller-port", str(first + 1))
        self.assertEqual([line.split("=")[0] for line in printed.splitlines()],
                         ["BOOTSTRAP", "CONTROLLERS", "KCAT_CONFIG", "COMMAND_CONFIG", "BARNABAS_CONFIG"])
        exports = "set -a\n" + printed + "BARNABAS_BROKERS=$BOOTSTRAP BARNABAS_CONTROLLERS=$CONTROLLERS\n"
        self.assertEqual(self.shell("sh", "-c", exports + self.SCRIPT).split(), ["hi", "demo"])
        self.shell(script, "down", "--wipe", "--dir", self.directory)
        self.assertFalse(os.path.exists(self.directory))


if __name__ == "__main__":
    harness.main()
