"""TLS on one broker and one controller: the CLI, HTTPS, reloads, and what `doctor` says of mistakes."""

import json
import os
import shutil
import socket
import ssl
import subprocess
import time

import harness
import wire
from harness import wait_until
from tls_cluster import TlsTest

HTTPS = {"metrics.security.protocol": "SSL", "ssl.reload.interval.ms": 50}


def serial_at(cluster, port):
    context = cluster.context()
    context.set_alpn_protocols(["h2"])
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 20), server_hostname="localhost") as tls:
        return tls.getpeercert()["serialNumber"]


class Serving(TlsTest):
    settings = {**HTTPS, "ssl.principal.mapping.rules": "RULE:^CN=(admin|alice)$/$1/U", "super.users": "User:ADMIN",
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "listener.name.metrics.ssl.principal.mapping.rules": "RULE:^CN=alice$/ADMIN/",
                "ssl.key.password": "hunter2"}
    controller_settings = HTTPS

    def test_the_cli_works_over_both_protocols_and_acls_see_the_mapped_name(self):
        self.cluster.create("board", replicas=1)
        large = "x" * 900_000
        self.cluster.barnabas("produce", "board", stdin=f"one\n{large}\n")
        self.assertEqual(self.cluster.barnabas("consume", "board", "-o", "start", "-n", 2).stdout.split(),
                         ["one", large])
        with self.cluster.connect(self.cluster.node("broker", 1).port) as alice:
            self.assertEqual(alice.produce_error("board", wire.batch(wire.record(b"no"))), 29)
        self.wait_audited("User:ALICE")

    def wait_audited(self, words):
        def audited():
            with open(os.path.join(self.cluster.directory, "broker-1/logs/audit.log"), encoding="utf-8") as log:
                return words in log.read()
        wait_until(f"the audit log has {words}", audited)

    def test_a_client_without_a_certificate_or_a_mapping_is_refused_and_audited(self):
        self.cluster.tls_init("--client", "unmapped")
        for keystore, reason in ((None, "sent no certificate"), ("client-unmapped", "gives no name for CN=unmapped")):
            with self.assertRaisesRegex(ssl.SSLError, "alert"):
                with self.cluster.connect(self.cluster.node("broker", 1).port, keystore) as connection:
                    connection.ask(wire.metadata())
            self.wait_audited(reason)

    def test_metrics_need_a_certificate_and_health_does_not(self):
        for node in self.cluster.nodes:
            self.assertEqual(self.cluster.get(node, "/healthz/ready", None)[0], 200)
            self.assertEqual(self.cluster.get(node, "/metrics", None)[0], 401)
            for kind, days in (("own", 825), ("ca", 3650)):
                expiry = self.cluster.metric(node, "barnabas_tls_certificate_expiry_timestamp_seconds"
                                                   f'{{listener="CONTROLLER",certificate="{kind}"}}')
                self.assertAlmostEqual(expiry, time.time() + days * 86_400, delta=3600)

    def test_no_output_has_a_secret(self):
        """CVE-2019-12399."""
        broker = self.cluster.node("broker", 1)
        shown = self.cluster.barnabas("config", "describe", "--node", 1, "--format", "json").stdout
        self.assertIn("ssl.key.password", shown)
        for text in (shown, self.cluster.log_of(broker), self.cluster.get(broker, "/metrics/full")[1]):
            self.assertNotIn("hunter2", text)
            self.assertNotIn("PRIVATE KEY", text)

    def test_certificates_reload_and_a_bad_pair_leaves_the_old_one_in_use(self):
        failing = 'barnabas_tls_reload_failing{listener="%s"}'
        with self.cluster.connect(self.cluster.node("broker", 1).port) as connection:
            for node, listener in zip(self.cluster.nodes, ("CONTROLLER", "SSL"), strict=True):
                first = serial_at(self.cluster, node.port)
                path = self.cluster.tls_file(f"{node.name}.pem")
                other_key = self.cluster.tls_file("ca.key")
                with open(path, encoding="ascii") as own, open(other_key, encoding="ascii") as key:
                    text = own.read()
                    mismatched = key.read() + text[text.index("-----BEGIN CERTIFICATE"):]
                with open(path, "w", encoding="ascii") as own:
                    own.write(mismatched)
                wait_until("the reload fails", lambda n=node, name=listener: self.cluster.metric(n, failing % name))
                self.assertEqual(serial_at(self.cluster, node.port), first)
                self.cluster.tls_init(f"--{node.role}", 1, "--renew")
                wait_until("the new one is served", lambda n=node, old=first: serial_at(self.cluster, n.port) != old)
                wait_until("it says so", lambda n=node, name=listener: not self.cluster.metric(n, failing % name))
            self.assertIsNotNone(connection.ask(wire.metadata()))
        self.assertEqual(self.cluster.log_of(self.cluster.node("broker", 1)).count("attached to the active"), 0)
        self.cluster.create("after-reload", replicas=1)


class Mistakes(TlsTest):
    @classmethod
    def prepare(cls):
        cls.other = os.path.join(cls.cluster.directory, "other")
        cls.cluster.tls_init("--client", "stranger", directory=cls.other)
        cls.cluster.tls_init("--broker", 1, "--controller", 1, "--renew", "--days", 10)
        cls.plain = harness.free_ports(1)
        cls.cluster.settings["listeners"] = (f"SSL://0.0.0.0:{cls.cluster.node('broker', 1).port},"
                                             f"PLAINTEXT://127.0.0.1:{cls.plain}")

    def run_with(self, changes, *words):
        """Runs the CLI with the admin's settings and these changes."""
        path = os.path.join(self.cluster.directory, "changed.properties")
        with open(self.cluster.tls_file("client-admin.properties"), encoding="utf-8") as file:
            lines = {**dict(line.split("=", 1) for line in file.read().splitlines()), **changes}
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in lines.items() if value is not None)
        return subprocess.run(self.cluster.tool("barnabas", *words, "--command-config", path), input="x\n",
                              capture_output=True, text=True, timeout=60, check=False)

    def cases(self):
        return (({"ssl.truststore.location": f"{self.other}/ca.pem"}, "127.0.0.1", "wrong CA"),
                ({}, "127.0.0.2", "wrong host name"),
                ({"ssl.keystore.location": None}, "127.0.0.1", "this client has no key store"),
                ({"ssl.keystore.location": f"{self.other}/client-stranger.pem"}, "127.0.0.1", "does not trust"),
                ({"security.protocol": "PLAINTEXT"}, "127.0.0.1", "wrong protocol"))

    def test_doctor_names_each_mistake(self):
        port = self.cluster.node("broker", 1).port
        cases = [(changes, f"{host}:{port}", cause) for changes, host, cause in self.cases()]
        for changes, address, cause in (*cases, ({}, f"127.0.0.1:{self.plain}", "probably plaintext")):
            with self.subTest(cause):
                ran = self.run_with(changes, "doctor", address, "--format", "json")
                self.assertEqual(ran.returncode, 1, ran.stdout + ran.stderr)
                self.assertIn(cause, json.loads(ran.stdout)["steps"][-1]["cause"])
        ran = self.run_with({"ssl.endpoint.identification.algorithm": ""}, "doctor", f"127.0.0.2:{port}")
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_doctor_warns_of_certificates_that_expire(self):
        steps = self.cluster.asked("doctor", self.cluster.bootstrap)["steps"]
        warnings = [step["text"] for step in steps if step.get("warning")]
        self.assertEqual(len(warnings), 2, warnings)
        # Whole days, rounded down: 10 only in the second in which the certificates were made.
        self.assertRegex(warnings[0], "node 1 expires in (9|10) days")
        self.assertRegex(warnings[1], f"the controller at {self.cluster.controllers} expires in (9|10) days")

    def test_other_commands_name_the_mistake_too(self):
        for changes, host, cause in self.cases():
            with self.subTest(cause):
                if host == "127.0.0.1":
                    ran = self.run_with(changes, "topic", "list", "--controllers", self.cluster.controllers)
                    self.assertIn(cause, ran.stderr)
                if cause != "wrong protocol":
                    ran = self.run_with(changes, "produce", "t", "--bootstrap",
                                        f"{host}:{self.cluster.node('broker', 1).port}")
                    self.assertEqual(ran.returncode, 5, ran.stderr)
                    self.assertIn(cause, ran.stderr)

    def test_a_node_with_the_wrong_store_says_so_and_exits(self):
        jks = os.path.join(self.cluster.directory, "server.jks")
        with open(jks, "wb") as file:
            file.write(b"\xfe\xed\xfe\xed\0\0\0\2")
        node = self.cluster.add("broker")
        self.addCleanup(self.cluster.forget, [node])
        foreign = shutil.copy(f"{self.other}/ca.pem", self.cluster.tls_file("foreign.crt"))
        self.cluster.tls_init("--broker", 2)
        file = self.cluster.tls_file
        for changes, words in (({"ssl.keystore.location": jks}, "is a damaged JKS file"),
                               ({"ssl.keystore.location": file("broker-1.pem")}, "belongs to broker-1"),
                               ({"ssl.keystore.location": file("client-alice.pem")}, "names no node"),
                               ({"ssl.truststore.location": foreign}, "other nodes would refuse")):
            self.cluster.changes[node.name] = {"listeners": f"SSL://127.0.0.1:{node.port}", **changes}
            self.cluster.start(node)
            self.addCleanup(self.cluster.kill, node)
            wait_until("it exits", lambda: not node.alive())
            self.assertIn(words, self.cluster.last_words(node))


if __name__ == "__main__":
    harness.main()
