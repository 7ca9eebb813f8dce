"""The Java client, Apache's kafka-configs.sh and franz-go against each SASL mechanism."""

import glob
import os
import subprocess
import unittest

import fetched
import harness
from logins import MECHANISMS, PASSWORD, LoginTest

JAVA = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
# Has the whole distribution; tests/run.sh --full fetches it.
KAFKA = os.environ.get("BARNABAS_KAFKA", "")


class OtherClients(LoginTest):
    brokers = 1
    # The Java client renews a session at most once a second.
    settings = {"connections.max.reauth.ms": 1500}

    def output(self, *words):
        ran = subprocess.run(words, capture_output=True, text=True, timeout=200, check=False)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return ran.stdout

    @unittest.skipUnless(glob.glob(f"{KAFKA}/kafka-clients-*.jar"), "needs Apache Kafka in BARNABAS_KAFKA")
    def test_the_java_client_logs_in_and_renews_its_session(self):
        files = [self.java_settings(mechanism, mechanism) for mechanism in MECHANISMS]
        self.cluster.barnabas("topic", "create", *MECHANISMS, "-r", 1)
        files.append(self.java_settings("wrong", "SCRAM-SHA-256", password="guess"))
        said = self.output(*JAVA, f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.provider.url}/token", "-cp",
                           f"{KAFKA}/*", os.path.join(os.path.dirname(__file__), "Logins.java"), "2500", *files)
        self.assertEqual(said.splitlines(), [*(f"{mechanism}: read all, re-authenticated" for mechanism in MECHANISMS),
                                             "wrong: SaslAuthenticationException"])

    @unittest.skipUnless(glob.glob(f"{KAFKA}/kafka_2*.jar"), "needs Apache Kafka in BARNABAS_KAFKA")
    def test_apache_kafka_configs_manages_a_user(self):
        words = ["--bootstrap-server", self.cluster.bootstrap, "--entity-type", "users", "--entity-name", "bob",
                 "--command-config", self.cluster.security.client_files()["COMMAND_CONFIG"]]
        configs = [*JAVA, "-cp", f"{KAFKA}/*", "org.apache.kafka.tools.ConfigCommand", *words]
        self.output(*configs, "--alter", "--add-config", "SCRAM-SHA-512=[iterations=8192,password=from-java]")
        self.run_cli("group", "list", "--command-config",
                     self.java_settings("bob", "SCRAM-SHA-512", "bob", "from-java"))
        described = self.output(*configs, "--describe")
        self.assertIn("SCRAM-SHA-512=iterations=8192", described)
        self.assertEqual(self.run_cli("kafka-configs", *words, "--describe"), described)

    @fetched.needs("goclient")
    def test_franz_go_logs_in(self):
        for mechanism in MECHANISMS:
            self.cluster.create("go-" + mechanism, replicas=1)
            secret = self.provider.token("alice") if mechanism == "OAUTHBEARER" else PASSWORD
            said = self.output(os.path.join(fetched.HOME, "goclient"), "franz-go", "sasl", self.cluster.bootstrap,
                               "go-" + mechanism, self.ca, mechanism, "alice", secret)
            self.assertEqual(said, mechanism + "\n")


if __name__ == "__main__":
    harness.main()
