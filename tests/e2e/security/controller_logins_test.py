"""Nodes without node certificates log in at the controllers with SASL."""

import os
import unittest

import harness
from harness import wait_until
from logins import openssl
from tls_cluster import TlsCluster

MODULES = {"PLAIN": "plain.PlainLoginModule", "SCRAM-SHA-256": "scram.ScramLoginModule"}
UNAUTHORISED = 5


def login(mechanism="PLAIN", user="node", password="secret"):
    users = " user_node=secret user_alice=secret" if mechanism == "PLAIN" else ""
    return {"sasl.mechanism.controller.protocol": mechanism,
            "listener.name.controller.sasl.enabled.mechanisms": mechanism,
            f"listener.name.controller.{mechanism.lower()}.sasl.jaas.config":
                f"org.apache.kafka.common.security.{MODULES[mechanism]} required username={user} "
                f"password={password}{users};"}


class LoginCluster(TlsCluster):
    """Only the controller listener uses SASL."""

    def __init__(self, controllers, brokers, protocol, shared):
        super().__init__(controllers, brokers)
        self.cli_flags = []
        self.shared = {"listener.security.protocol.map": f"CONTROLLER:{protocol}", **shared}

    def security_of(self, node):
        return self.shared

    def log_in_as(self, *settings):
        self.cli_flags = [word for setting in settings for word in ("-X", setting)]


class LoginCase(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        """Each case has a cluster of its own."""

    def define(self, *shape):
        self.cluster = LoginCluster(*shape)
        for node in self.cluster.nodes:
            self.addCleanup(self.cluster.kill, node)

    def restart(self, node, changes):
        self.cluster.changes[node.name] = changes
        self.cluster.stop([node])
        self.cluster.start(node)

    def status(self):
        return self.cluster.barnabas("status", check=False).stdout

    def wait_logged(self, node, text):
        wait_until(f"{node.name} says: {text}", lambda: text in self.cluster.log_of(node), every=0.1)

    def wait_healthy(self):
        wait_until("the cluster is healthy", lambda: self.cluster.barnabas("status"), 60, every=0.2)


class ControllerLogins(LoginCase):
    def test_a_quorum_forms_with_scram_and_keeps_out_nodes_that_cannot_log_in(self):
        self.define(3, 2, "SASL_PLAINTEXT", login("SCRAM-SHA-256"))
        cluster = self.cluster
        cluster.up()
        self.assertIn("NOT ENFORCED for admin calls", self.status())
        cluster.create("orders", 2, 2)
        producer = self.produce("orders")
        active = cluster.active_controller()
        cluster.kill(active)
        cluster.create("later", 1, 2)
        producer.wait_progress()
        self.assert_faithful(producer.finish())

        self.restart(active, login("SCRAM-SHA-256", password="wrong"))
        wait_until("its metric says why", lambda: cluster.metric(
            active, 'barnabas_condition{condition="node_login_failing",severity="degraded"}'))
        wait_until("it is out of the quorum", lambda: "is not responding" in self.status(), every=0.2)
        self.restart(active, {})

        cluster.barnabas("user", "add", "alice", stdin="secret")
        broker = cluster.node("broker", 2)
        no_login = dict.fromkeys([*login("SCRAM-SHA-256"), "listener.security.protocol.map"])
        for changes, node, text in ((login("SCRAM-SHA-256", "alice"), broker, "the controller's own user"),
                                    (login("SCRAM-SHA-256", password="wrong"), broker, "Invalid username or password"),
                                    (no_login, cluster.active_controller(), "it sent no login")):
            self.restart(broker, changes)
            self.wait_logged(node, text)
            self.assertFalse(cluster.ready(broker))
        self.restart(broker, {})
        self.wait_healthy()

    def test_a_broker_may_have_its_own_user_and_scripts_need_none(self):
        self.define(1, 1, "SASL_PLAINTEXT", login())
        self.cluster.changes["broker-1"] = login(user="alice")
        self.cluster.up()
        self.cluster.log_in_as("security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "sasl.username=client",
                               "sasl.password=unknown-here")
        self.assertEqual(self.cluster.asked("status")["verdict"], "healthy")

    def test_a_running_cluster_moves_from_plaintext_with_its_brokers_first(self):
        self.define(1, 1, "PLAINTEXT", {})
        controller, broker = self.cluster.nodes
        self.cluster.up()
        secured = {**login(), "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT"}
        self.restart(broker, secured)
        self.wait_logged(broker, "it does not accept logins from nodes")
        wait_until("the broker serves", lambda: self.cluster.ready(broker), every=0.2)
        self.restart(controller, secured)
        self.wait_healthy()

    def test_in_strict_mode_admin_calls_need_a_login_and_acls_apply(self):
        self.define(1, 1, "SASL_PLAINTEXT", {**login(), "security.strict": "true"})
        self.cluster.controller_settings = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:node"}
        self.cluster.up()
        refused = self.cluster.barnabas("topic", "create", "orders", check=False)
        self.assertEqual(refused.returncode, UNAUTHORISED)
        self.assertIn("sasl.mechanism=PLAIN", refused.stderr)
        for user, password, code in (("node", "wrong", UNAUTHORISED), ("alice", "secret", UNAUTHORISED),
                                     ("node", "secret", 0)):
            self.cluster.log_in_as("controller.security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
                                   f"sasl.username={user}", f"sasl.password={password}")
            ran = self.cluster.barnabas("topic", "create", "orders", "-r", 1, check=False)
            self.assertEqual(ran.returncode, code, ran.stderr)
        self.assertNotIn("NOT ENFORCED", self.status())

    def certify(self, address):
        """An ordinary server certificate, which names no node."""
        key, certificate = self.cluster.tls_file("own.key"), self.cluster.tls_file("own.pem")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=kafka",
                "-addext", f"subjectAltName=IP:{address}", "-addext", "extendedKeyUsage=serverAuth",
                "-keyout", key, "-out", certificate)
        self.cluster.shared |= {"ssl.keystore.location": certificate, "ssl.keystore.key.location": key,
                                "ssl.truststore.location": certificate}
        self.cluster.log_in_as("controller.security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", "sasl.username=node",
                               "sasl.password=secret", f"ssl.truststore.location={certificate}")

    def test_over_tls_the_password_goes_only_to_a_host_that_its_certificate_names(self):
        self.define(2, 1, "SASL_SSL", login())
        self.certify("127.0.0.9")
        for node in self.cluster.nodes:
            self.cluster.start(node)
        self.wait_logged(self.cluster.node("broker", 1), "cannot connect with TLS to the controller")
        for controller in self.cluster.of("controller"):
            self.wait_logged(controller, "cannot connect with TLS to the controller")
            self.assertNotRegex(self.cluster.get(controller, "/metrics")[1],
                                r"barnabas_login(s|_failures)_total\S* [1-9]")
        self.cluster.down()
        self.certify("127.0.0.1")
        self.cluster.up()
        self.cluster.create("orders", 1, 1)

    def test_with_node_certificates_no_login_is_a_node(self):
        self.define(1, 2, "SASL_SSL", login())
        controller, first, second = self.cluster.nodes
        for node in self.cluster.nodes:
            self.cluster.changes[node.name] = {**self.cluster.stores_of(node), "ssl.client.auth": None}
        self.cluster.up()
        self.cluster.cli_flags = self.cluster.flags_of("admin")
        self.assertIn("this controller has a node certificate", self.status())
        self.restart(second, {**self.cluster.changes[second.name],
                              "ssl.keystore.location": self.cluster.tls_file("client-alice.pem")})
        self.wait_logged(second, "it needs a broker's certificate")
        self.assertEqual([self.cluster.ready(node) for node in (controller, first, second)], [True, True, False])


class MistypedProtocol(unittest.TestCase):
    def test_it_is_an_error_and_not_plaintext(self):
        cluster = harness.Barnabas(1, 0)
        path = os.path.join(cluster.directory, "typo.properties")
        for name, entry, said in (("CONTROLLER", "CONTROLLER:PLAINTEXT", ""),
                                  ("CONTROLLER", "CONTROLLER:TLS", "TLS is not PLAINTEXT"),
                                  ("CONTROLLER", "CONTROLLER=SSL", "NAME:PROTOCOL"),
                                  ("CONTROLLER", "PLAINTEXT:PLAINTEXT,SSL:SSL", ""),
                                  ("CONTROLLER", "CONTROLER:SSL", "the entry for CONTROLER"),
                                  ("CONTROLLER", "CONTROLLER:SSL,CONTROLLER:PLAINTEXT", "listener.security"),
                                  ("CTRL", "CONTROLLER:SSL", "is named CTRL")):
            with open(path, "w", encoding="utf-8") as file:
                file.write(f"process.roles=controller\nnode.id=1\nlog.dirs={cluster.directory}/data\n"
                           f"controller.quorum.voters=1@127.0.0.1:9093\nlisteners={name}://127.0.0.1:9093\n"
                           f"controller.listener.names={name}\nlistener.security.protocol.map={entry}\n")
            ran = cluster.barnabas("config", "check", path, check=False)
            self.assertEqual(ran.returncode != 0, bool(said), ran.stdout + ran.stderr)
            self.assertIn(said, ran.stdout + ran.stderr)

    def test_a_controller_does_not_open_another_listener_than_the_secured_one(self):
        cluster = harness.Barnabas(1, 0)
        path, entries = os.path.join(cluster.directory, "other.properties"), "listener.security.protocol.map"
        for name, line, said in (("PLAINTEXT", f"{entries}=CONTROLLER:PLAINTEXT", ""),
                                 ("PLAINTEXT", f"{entries}=CONTROLLER:SSL", "Name it CONTROLLER"),
                                 ("PLAINTEXT", f"{entries}=CONTROLLER:SASL_PLAINTEXT", "Name it CONTROLLER"),
                                 ("CONTROLLER", "controller.listener.names=SSL", "Name it SSL"),
                                 ("CONTROLLER", f"{entries}=SSL:CONTROLLER", "CONTROLLER is not PLAINTEXT"),
                                 ("CONTROLLER", "sasl.mechanism.controller.protocol=PLAIN", "run in plaintext")):
            with open(path, "w", encoding="utf-8") as file:
                file.write(f"node.id=1\nlog.dirs={cluster.directory}/data\ncontroller.quorum.voters=1@127.0.0.1:9093\n"
                           f"listeners={name}://127.0.0.1:9093\n{line}\n")
            ran = cluster.barnabas("config", "check", path, "--role", "controller", check=False)
            self.assertEqual(ran.returncode != 0, bool(said), ran.stdout + ran.stderr)
            self.assertIn(said, ran.stdout + ran.stderr)


if __name__ == "__main__":
    harness.main()
