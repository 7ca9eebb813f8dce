"""`barnabas start` takes every key of Apache Kafka's table, with the values that Kafka's own validation accepts."""

import itertools
import json
import subprocess
from pathlib import Path

import harness
from nodes import BROKER, JAVA, NodeTest

NUMBERS = (-2**63, -2**31, -2, -1, 0, 1, 1000, 32767, 209715200, 2**31 - 1, 2**63 - 1)
CLASSES = ("coordinator.group.assignor.RangeAssignor", "coordinator.group.assignor.UniformAssignor",
           "coordinator.group.assignor.SimpleAssignor")
PROBES = ["", "TRUE", "false", "0.5", *map(str, NUMBERS), *(f"org.apache.kafka.{name}" for name in CLASSES)]
# Kafka validates free text only when it uses it. Such keys are tried with their default and these values.
TEXTS = {
    "authorizer.class.name": ["org.apache.kafka.metadata.authorizer.StandardAuthorizer"],
    "replica.selector.class": ["org.apache.kafka.common.replica.RackAwareReplicaSelector", "com.example.Selector"],
    "ssl.engine.factory.class": ["org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"],
    "sasl.oauthbearer.jwt.validator.class": ["org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator"],
    "ssl.enabled.protocols": ["", "TLSv1.2,TLSv1.1,TLSv1"], "ssl.protocol": ["TLS", "SSL"],
    "ssl.endpoint.identification.algorithm": ["", "HTTPS"], "ssl.keystore.type": ["pkcs12", "PEM"],
}
KEYS_PER_FILE = 25


class StartWalk(NodeTest):
    table = None

    def setUp(self):
        super().setUp()
        if self.table is None:
            ran = subprocess.run([*JAVA, Path(__file__).with_name("KafkaSettings.java"), self.write({}), *PROBES],
                                 capture_output=True, text=True, timeout=600, check=True)
            StartWalk.table = json.loads(ran.stdout)
        self.assertGreater(len(self.table), 300)

    def values(self, key):
        row = self.table[key]
        if key == "remote.log.storage.system.enable":
            return ["false"]  # without a store, Kafka does not start either
        if row["type"] == "CLASS" or {"TRUE", "0.5"} <= set(row["values"]):
            return TEXTS.get(key, ["text"] * (row["default"] is None)) + [row["default"]] * (row["default"] is not None)
        return row["values"]

    def accepts(self, settings):
        file = self.write(settings)
        output = self.barnabas("config", "check", file, "--role", "server", "--format", "json", directory=file.parent)
        return json.loads(output)["ok"] and "no such key" not in output

    def refused(self, settings, prefix=""):
        """The refused values by key. Keys that share a file are far apart in the table, and so unrelated."""
        self.assertTrue(self.accepts(settings))
        keys = sorted(set(self.table) - set(settings) - set(self.base) - {"broker.id"})
        stride, refused = len(keys) // KEYS_PER_FILE, {}
        for group in (keys[first::stride] for first in range(stride)):
            for values in itertools.zip_longest(*map(self.values, group)):
                lines = {prefix + key: value for key, value in zip(group, values, strict=True) if value is not None}
                if self.accepts({**settings, **lines}):
                    continue
                alone = [key for key in lines if not self.accepts({**settings, key: lines[key]})]
                self.assertTrue(alone, lines)
                for key in alone:
                    refused.setdefault(key.removeprefix(prefix), []).append(lines[key])
        return refused

    def test_each_role_without_security(self):
        broker, controller = self.base["listeners"].split(",")
        for settings in ({}, {"process.roles": "controller", "listeners": controller},
                         {"process.roles": "broker", "listeners": broker, "node.id": 2}):
            self.assertEqual(self.refused(settings), {"default.replication.factor": [str(-2**31), "-2", "-1", "0"]})

    def test_listener_prefixes(self):
        mapped = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}
        for listener, settings in (("plaintext", {}), ("controller", mapped)):
            self.assertEqual(self.refused(settings, f"listener.name.{listener}."), {})

    def test_a_listener_with_tls_and_sasl(self):
        stores = self.write({}).with_name("tls")
        self.barnabas("tls", "init", stores, "--broker", "1")
        settings = {"listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT",
                    "security.inter.broker.protocol": "SASL_SSL", "default.replication.factor": 1,
                    "sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
                    "sasl.oauthbearer.jwks.endpoint.url": f"file:{stores}/keys.json",
                    "ssl.keystore.location": stores / "broker-1.pem", "ssl.truststore.location": stores / "ca.pem"}
        # Kafka does not start either if one of these is just any text.
        malformed = ("sasl.jaas.config", "sasl.server.callback.handler.class", "ssl.keystore.key",
                     "ssl.keystore.certificate.chain", "ssl.truststore.certificates")
        for prefix in ("", "listener.name.plaintext."):
            refused = {key: values for key, values in self.refused(settings, prefix).items() if key not in malformed}
            self.assertEqual(refused, {"sasl.oauthbearer.clock.skew.seconds": [str(-2**31), "-2", "-1"],
                                       "sasl.oauthbearer.allow.unverified.issuer": ["false"]})  # none is expected

    def test_a_node_runs_with_all_numbers_at_one_extreme(self):
        numbers = {key: row["values"] for key, row in self.table.items() if row["type"] in ("SHORT", "INT", "LONG")}
        del numbers["default.replication.factor"]
        for extreme in (min, max):
            server = self.start({key: extreme(map(int, values)) for key, values in numbers.items()})
            self.assertEqual(self.describe((BROKER, "1"))["num.network.threads"]["value"], str(extreme(1, 64)))
            server.stop()


if __name__ == "__main__":
    harness.main()
