"""A cluster in which every listener uses mutual TLS, with certificates from `barnabas tls init`."""

import contextlib
import http.client
import os
import re
import ssl
import subprocess

import harness
import wire


class TlsCluster(harness.Barnabas):
    """`changes` holds each node's own settings by its name; None removes a setting."""

    def __init__(self, controllers=1, brokers=1, settings=None, controller_settings=None):
        super().__init__(controllers, brokers, settings, controller_settings)
        self.certificates = os.path.join(self.directory, "certificates")
        self.changes = {node.name: {} for node in self.nodes}
        self.cli_flags = self.flags_of("admin")
        self.tls_init("--client", "admin", "--client", "alice",
                      *(word for node in self.nodes for word in (f"--{node.role}", node.number)))

    def tls_init(self, *words, directory=None):
        return subprocess.run(self.tool("barnabas", "tls", "init", directory or self.certificates, *words),
                              capture_output=True, text=True, timeout=60, check=True).stdout

    def tls_file(self, name):
        return os.path.join(self.certificates, name)

    def flags_of(self, client):
        return ["--command-config", self.tls_file(f"client-{client}.properties")]

    def stores_of(self, node):
        return {"ssl.keystore.location": self.tls_file(f"{node.name}.pem"),
                "ssl.truststore.location": self.tls_file("ca.pem"), "ssl.client.auth": "required"}

    def security_of(self, node):
        lines = {**self.stores_of(node), "listener.security.protocol.map": "CONTROLLER:SSL"}
        if node.role == "broker":
            lines["listeners"] = f"SSL://127.0.0.1:{node.port}"
        return lines

    def properties_of(self, node):
        common = self.settings if node.role == "broker" else self.controller_settings
        lines = {**super().properties_of(node), **self.security_of(node), **common, **self.changes[node.name]}
        return {key: value for key, value in lines.items() if value is not None}

    def barnabas(self, *words, **options):
        return super().barnabas(*words, *self.cli_flags, **options)

    def context(self, keystore="client-alice"):
        """For Python's TLS client. `keystore` may be None."""
        context = ssl.create_default_context(cafile=self.tls_file("ca.pem"))
        if keystore:
            context.load_cert_chain(self.tls_file(f"{keystore}.pem"))
        return context

    def connect(self, port, keystore="client-alice"):
        connection = wire.Connection(port)
        connection.socket = self.context(keystore).wrap_socket(connection.socket, server_hostname="127.0.0.1")
        return connection

    def get(self, node, path, keystore="client-alice"):
        """The status and the body of a request to the node's HTTP port."""
        if self.properties_of(node).get("metrics.security.protocol") == "SSL":
            connection = http.client.HTTPSConnection(self.metrics_of(node), timeout=20, context=self.context(keystore))
        else:
            connection = http.client.HTTPConnection(self.metrics_of(node), timeout=20)
        with contextlib.closing(connection):
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def metric(self, node, sample):
        return float(re.search(f"^{re.escape(sample)} (.*)$", self.get(node, "/metrics")[1], re.M)[1])

    def ready(self, node):
        try:
            return bool(self.metrics_of(node)) and self.get(node, "/healthz/ready", None)[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def knows(self, port, ids):
        return all(self.ready(self.node("broker", number)) for number in ids)

    def ledger_flags(self):
        with open(self.tls_file("client-alice.kcat.conf"), encoding="utf-8") as file:
            return ["--set", ",".join(file.read().splitlines())]

    def kcat(self, *words, stdin=None):
        return subprocess.run(["kcat", "-F", self.tls_file("client-alice.kcat.conf"), "-b", self.bootstrap, *words],
                              input=stdin, capture_output=True, text=True, timeout=60, check=True).stdout


class TlsTest(harness.ClusterTest):
    controllers, brokers = 1, 1
    cluster_class = TlsCluster

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.cluster_class(cls.controllers, cls.brokers, cls.settings, cls.controller_settings)
        cls.addClassCleanup(cls._end)
        cls.prepare()
        cls.cluster.up()

    @classmethod
    def prepare(cls):
        """Runs before the nodes start."""

    def assert_kept(self, summary, ledger):
        """Reads back over TLS what `ledger produce` was told is stored."""
        self.assertEqual(summary["failed"], 0, summary)
        judgement = self.cluster.verify(ledger, *self.cluster.ledger_flags())
        self.assertEqual((judgement["violations"], judgement["acknowledged"]), (0, summary["acked"]), judgement)
