"""Brokers without node certificates log in to each other with SASL."""

import re

import harness
import wire
from confluent_kafka import Producer
from harness import wait_until
from logins import openssl
from tls_cluster import TlsCluster

MECHANISM = "sasl.mechanism.inter.broker.protocol"
PLAIN_LOGIN = {
    MECHANISM: "PLAIN", "inter.broker.listener.name": "INSIDE", "sasl.enabled.mechanisms": "PLAIN",
    "sasl.jaas.config": "org.apache.kafka.common.security.plain.PlainLoginModule required username=broker "
                        "password=secret user_broker=secret user_alice=secret user_admin=secret;"}
UNKNOWN_TOPIC, CLUSTER_AUTHORIZATION_FAILED = 3, 31


def scram_line(password):
    return {"listener.name.inside.scram-sha-512.sasl.jaas.config":
            f"org.apache.kafka.common.security.scram.ScramLoginModule required username=broker password={password};"}


class TwoListeners(TlsCluster):
    """Clients and controllers use plaintext. Each broker also has the listener INSIDE."""

    def __init__(self, brokers, protocol, settings):
        super().__init__(1, brokers, settings)
        self.cli_flags, self.inside_protocol = [], protocol
        self.inside = {node.number: harness.free_ports(1) for node in self.of("broker")}

    def security_of(self, node):
        if node.role != "broker":
            return {}
        return {"listeners": f"PLAINTEXT://127.0.0.1:{node.port},INSIDE://127.0.0.1:{self.inside[node.number]}",
                "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,INSIDE:{self.inside_protocol}"}


class BrokerLogins(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        """Each case has a cluster of its own."""

    def define(self, brokers, protocol, settings):
        self.cluster = TwoListeners(brokers, protocol, settings)
        for node in self.cluster.nodes:
            self.addCleanup(self.cluster.kill, node)

    def restart(self, broker, changes):
        self.cluster.changes[broker.name] |= changes
        self.cluster.stop([broker])
        self.cluster.restart(broker)

    def status(self):
        return self.cluster.barnabas("status", check=False).stdout

    def marker_error(self, user, context=None):
        """What broker 1 answers to a commit marker, which only brokers may send."""
        with wire.Connection(self.cluster.inside[1]) as connection:
            if context:
                connection.socket = context.wrap_socket(connection.socket, server_hostname="127.0.0.1")
            connection.log_in("PLAIN", f"\0{user}\0secret")
            return connection.commit_marker_error()

    def test_running_brokers_move_to_scram_and_lose_nothing(self):
        self.define(3, "SASL_PLAINTEXT", {
            MECHANISM: "SCRAM-SHA-512", **scram_line("secret"), "super.users": "User:broker",
            "connections.max.reauth.ms": 1000, "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 3})
        self.cluster.up()
        self.cluster.barnabas("user", "add", "broker", stdin="secret")
        self.cluster.create("orders", 3, min_insync_replicas=2)
        producer = self.produce("orders")
        for broker in self.cluster.of("broker"):
            self.restart(broker, {"inter.broker.listener.name": "INSIDE"})
            self.cluster.wait_in_sync("orders")
            producer.wait_progress()
        self.assertIn("clients of the listener PLAINTEXT can pose as brokers", self.status())
        leader = self.cluster.leader_node("orders")
        wait_until("its followers re-authenticate", lambda: re.search(
            r"reauthentications_total [1-9]", self.cluster.get(leader, "/metrics")[1]), every=0.2)
        self.cluster.kill(leader)
        producer.wait_progress()
        self.heal()
        self.assert_faithful(producer.finish())

        self.cluster.create("paid", 3)
        payer = Producer({"bootstrap.servers": self.cluster.bootstrap, "transactional.id": "payer"})
        payer.init_transactions(60)
        payer.begin_transaction()
        for partition in range(3):
            payer.produce("paid", b"x", partition=partition)
        payer.commit_transaction(60)
        read = self.cluster.barnabas("consume", "paid", "-o", "start", "-n", 3, "-X", "isolation.level=read_committed")
        self.assertEqual(read.stdout, "x\n" * 3)

        self.restart(leader, scram_line("wrong"))
        wait_until("status says why", lambda: "does not know the user broker" in self.status(), every=0.1)
        self.restart(leader, scram_line("secret"))
        self.cluster.wait_in_sync("orders")

    def test_under_acls_only_the_brokers_user_and_super_users_are_brokers(self):
        self.define(2, "SASL_PLAINTEXT", {**PLAIN_LOGIN, "authorizer.class.name": "StandardAuthorizer",
                                          "super.users": "User:ANONYMOUS;User:admin"})
        self.cluster.up()
        self.assertEqual(self.marker_error("broker"), CLUSTER_AUTHORIZATION_FAILED)
        for user in ("alice", "broker"):
            self.cluster.barnabas("acl", "add", user, "--cluster", "--op", "cluster-action")
        wait_until("the ACL applies", lambda: self.marker_error("broker") == UNKNOWN_TOPIC)
        self.assertEqual(self.marker_error("alice"), CLUSTER_AUTHORIZATION_FAILED)
        self.assertEqual(self.marker_error("admin"), UNKNOWN_TOPIC)
        self.cluster.create("orders", 2, 2, min_insync_replicas=2)
        self.assert_faithful(self.produce_some("orders"))

    def produce_some(self, topic):
        producer = self.produce(topic)
        producer.wait_progress()
        return producer.finish()

    def certify(self, address):
        """An ordinary certificate, which names no node, for both brokers."""
        key, certificate = self.cluster.tls_file("own.key"), self.cluster.tls_file("own.pem")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=kafka",
                "-addext", f"subjectAltName=IP:{address}", "-keyout", key, "-out", certificate)
        self.cluster.settings |= {"ssl.keystore.location": certificate, "ssl.keystore.key.location": key,
                                  "ssl.truststore.location": certificate}

    def test_over_tls_the_password_goes_only_to_a_host_that_its_certificate_names(self):
        self.define(2, "SASL_SSL", PLAIN_LOGIN)
        self.certify("127.0.0.9")
        self.cluster.up()
        self.cluster.barnabas("topic", "create", "orders", "--assign", "0=1,2", "-c", "min.insync.replicas=2")
        leader, follower = self.cluster.of("broker")
        wait_until("the follower refuses it", lambda: "the TLS handshake failed" in self.status(), every=0.1)
        self.assertNotRegex(self.cluster.get(leader, "/metrics")[1], r"barnabas_login(s|_failures)_total\S* [1-9]")
        self.certify("127.0.0.1")
        for broker in (leader, follower):
            self.restart(broker, {})
        self.cluster.wait_in_sync("orders")
        self.assert_faithful(self.produce_some("orders"))
        wait_until("the condition ends", lambda: "replication_impossible" not in self.status(), every=0.2)

    def test_with_node_certificates_no_login_is_a_broker(self):
        self.define(2, "SASL_SSL", {**PLAIN_LOGIN, "super.users": "User:admin"})
        for broker in self.cluster.of("broker"):
            self.cluster.changes[broker.name] = {**self.cluster.stores_of(broker), "ssl.client.auth": None}
        self.cluster.up()
        for user in ("broker", "admin"):
            self.assertEqual(self.marker_error(user, self.cluster.context(None)), CLUSTER_AUTHORIZATION_FAILED)
        self.cluster.create("orders", 2, 2, min_insync_replicas=2)
        self.assert_faithful(self.produce_some("orders"))
        self.assertIn("has a node certificate", self.status())


if __name__ == "__main__":
    harness.main()
