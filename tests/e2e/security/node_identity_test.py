"""On a secured cluster only a node can act as a node, and only as itself. There is no authorizer."""

import os
import shutil
import struct
import subprocess
from pathlib import Path

import harness
import wire
from fetched import HOME, needs
from harness import wait_until
from tls_cluster import TlsTest

CLUSTER_AUTHORIZATION_FAILED, STALE_BROKER_EPOCH = 31, 77
NO_SUCH_EPOCH = 1 << 40


def replica_fetch(connection, broker):
    response = connection.ask(wire.header(1, 15) + b"\0" + struct.pack(">iiibii", 0, 0, 1000, 0, 0, -1)
                              + b"\1\1\1" + b"\1\1\x0d" + struct.pack(">iq", broker, NO_SUCH_EPOCH) + b"\0")
    return struct.unpack_from(">h", response, 9)[0]


def durable_report(connection, broker):
    response = connection.ask(wire.header(15000, 0) + b"\0" + struct.pack(">iq", broker, NO_SUCH_EPOCH) + b"\1\0")
    return struct.unpack_from(">h", response, 9)[0]


def marker(connection, commit):
    """For a topic that does not exist, so a marker that is let through gets error 3."""
    response = connection.ask(wire.header(27, 1) + b"\0\2" + struct.pack(">qh?", 7, 0, commit) + b"\2\5none\2"
                              + struct.pack(">i", 0) + b"\0" + struct.pack(">i", -1) + b"\0\0")
    return struct.unpack_from(">h", response, 25)[0]


def add_partitions_as_broker(connection):
    return struct.unpack_from(">h", connection.ask(wire.header(24, 4) + b"\0\1\0"), 9)[0]


class NodeIdentity(TlsTest):
    controllers, brokers = 3, 3
    settings = {"super.users": "User:CN=admin"}
    controller_settings = {"ssl.node.mapping.rules": "RULE:^CN=(.*),O=corp$/$1/"}

    def connect(self, keystore):
        connection = self.cluster.connect(self.cluster.node("broker", 1).port, keystore)
        self.addCleanup(connection.socket.close)
        return connection

    def test_clients_cannot_send_the_requests_of_brokers(self):
        """CVE-2018-1288."""
        for keystore in ("client-alice", "client-admin", "controller-2"):
            with self.subTest(keystore):
                connection = self.connect(keystore)
                self.assertEqual([replica_fetch(connection, 2), durable_report(connection, 2),
                                  marker(connection, True), add_partitions_as_broker(connection)],
                                 [CLUSTER_AUTHORIZATION_FAILED] * 4)
                self.assertEqual(marker(connection, False),
                                 3 if keystore == "client-admin" else CLUSTER_AUTHORIZATION_FAILED)

    def test_a_broker_can_act_only_as_itself(self):
        connection = self.connect("broker-2")
        for request in (replica_fetch, durable_report):
            self.assertEqual(request(connection, 2), STALE_BROKER_EPOCH)
            self.assertEqual(request(connection, 3), CLUSTER_AUTHORIZATION_FAILED)
        self.assertEqual((marker(connection, True), add_partitions_as_broker(connection)), (3, 0))

    def test_records_survive_the_death_of_a_leader_and_of_the_active_controller(self):
        self.cluster.create("ledger", min_insync_replicas=2)
        producer = self.produce("ledger", "--rate", "500", "--size", "3000", *self.cluster.ledger_flags())
        for node in (self.cluster.leader_node("ledger"), self.cluster.active_controller()):
            producer.wait_progress()
            self.cluster.kill(node)
        producer.wait_progress()
        self.heal()
        self.assert_kept(producer.finish(), self.ledger())

    def corporate_keystore(self, name):
        """A certificate without a node URI, which only ssl.node.mapping.rules can identify."""
        key, certificate = self.cluster.tls_file(f"{name}.corp.key"), self.cluster.tls_file(f"{name}.corp.crt")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/O=corp/CN={name}",
                        "-addext", "basicConstraints=CA:FALSE", "-CA", self.cluster.tls_file("ca.pem"),
                        "-CAkey", self.cluster.tls_file("ca.key"), "-keyout", key, "-out", certificate],
                       capture_output=True, check=True, timeout=60)
        return {"ssl.keystore.location": certificate, "ssl.keystore.key.location": key}

    def restart_with_certificate_of(self, node, other):
        """The node's own rule takes the other's certificate for its own, so it starts."""
        self.cluster.kill(node)
        self.cluster.changes[node.name] = {**self.corporate_keystore(other),
                                           "ssl.node.mapping.rules": f"RULE:.*/{node.name}/"}
        self.addCleanup(self.heal)
        self.addCleanup(self.cluster.kill, node)
        self.addCleanup(self.cluster.changes[node.name].clear)
        self.cluster.start(node)

    def test_a_broker_cannot_register_with_the_certificate_of_another(self):
        node = self.cluster.node("broker", 3)
        self.restart_with_certificate_of(node, "broker-2")
        wait_until("it exits", lambda: not node.alive())
        self.assertIn("Broker 3 has the certificate of broker 2", self.cluster.log_of(node))

    def test_controllers_ignore_a_voter_with_the_certificate_of_another(self):
        self.restart_with_certificate_of(self.cluster.node("controller", 3), "controller-2")
        for words in ("should be controller 3, but has the certificate of controller 2",
                      "claims to be from controller 3: its sender has the certificate of controller 2"):
            wait_until(words, lambda w=words: w in self.cluster.log_of(self.cluster.node("controller", 1)), every=0.1)

    @needs("grpcurl")
    def test_the_streams_of_nodes_need_the_right_role(self):
        proto = os.path.join(self.cluster.directory, "streams.proto")
        with open(proto, "w", encoding="ascii") as file:
            file.write('syntax = "proto3"; package barnabas; message M {}\n'
                       "service RaftService { rpc Stream(stream M) returns (stream M); }\n"
                       "service ControllerService { rpc Session(stream M) returns (stream M); }\n")
        for keystore, method, role in (("client-admin", "RaftService/Stream", "controller"),
                                       ("broker-1", "RaftService/Stream", "controller"),
                                       ("client-admin", "ControllerService/Session", "broker")):
            pem = self.cluster.tls_file(f"{keystore}.pem")
            ran = subprocess.run([os.path.join(HOME, "grpcurl"), "-cacert", self.cluster.tls_file("ca.pem"),
                                  "-cert", pem, "-key", pem, "-import-path", self.cluster.directory,
                                  "-proto", "streams.proto", self.cluster.controllers.split(",")[0],
                                  f"barnabas.{method}"],
                                 capture_output=True, text=True, timeout=60, check=False)
            self.assertIn(f"it needs a {role}'s certificate", ran.stderr)


class RemovedAuthority(TlsTest):
    @classmethod
    def prepare(cls):
        cluster = cls.cluster
        broker, file, old = cluster.node("broker", 1), cluster.tls_file, Path(cluster.directory, "old")
        cluster.tls_init("--broker", 2, directory=old)
        shutil.copy(old / "broker-2.pem", file("old-broker.pem"))
        Path(file("both.pem")).write_text(Path(file("ca.pem")).read_text() + (old / "ca.pem").read_text())
        cluster.changes[broker.name] = {
            "listeners": f"SSL://127.0.0.1:{broker.port},NODES://127.0.0.1:{harness.free_ports(1)}",
            "listener.security.protocol.map": "CONTROLLER:SSL,SSL:SSL,NODES:SSL",
            "inter.broker.listener.name": "NODES", "ssl.truststore.location": file("both.pem")}

    def test_no_listener_accepts_brokers_of_a_ca_that_the_inter_broker_listener_has_dropped(self):
        cluster, broker, file = self.cluster, self.cluster.node("broker", 1), self.cluster.tls_file

        def commit_marker():
            with cluster.connect(broker.port, "old-broker") as connection:
                return marker(connection, True)

        self.assertEqual(commit_marker(), 3)
        cluster.barnabas("config", "set", "--node", 1, f"listener.name.nodes.ssl.truststore.location={file('ca.pem')}")
        wait_until("it is refused", lambda: commit_marker() == CLUSTER_AUTHORIZATION_FAILED)


if __name__ == "__main__":
    harness.main()
