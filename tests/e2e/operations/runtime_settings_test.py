"""Broker settings and log levels change while the broker runs."""

import os
import shutil
import ssl
import time
from pathlib import Path

import calls
import datapath
import harness
import observed
import wire
from confluent_kafka import KafkaError, KafkaException
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ResourceType
from harness import wait_until
from logins import openssl
from tls_cluster import TlsTest

OF_THIS_BROKER = 2  # a config source


class Settings(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"log.cleaner.backoff.ms": 3_600_000, "log.retention.check.interval.ms": 100}

    def setUp(self):
        self.broker = self.cluster.node("broker", 1)
        self.admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        self.addCleanup(delattr, self, "admin")
        self.connection = self.connect()

    def connect(self, source=None):
        return self.enterContext(wire.Connection(self.broker.port, source=source))

    def alter(self, changes):
        """With librdkafka. A value of None deletes the key."""
        resource = ConfigResource(ResourceType.BROKER, "1", incremental_configs=[
            ConfigEntry(key, value,
                        incremental_operation=AlterConfigOpType.DELETE if value is None else AlterConfigOpType.SET)
            for key, value in changes.items()])
        self.admin.incremental_alter_configs([resource])[resource].result(30)

    def described(self, kind=calls.BROKER):
        return {key: entry["value"] for key, entry in calls.describe_configs(self.connection, kind, "1").items()}

    def test_a_limit_on_connections_takes_effect_and_reverts(self):
        def admits_another():
            with wire.Connection(self.broker.port, source="127.0.0.2") as connection:
                return connection.ask(wire.metadata()) is not None

        first = self.connect("127.0.0.2")
        self.assertIsNotNone(first.ask(wire.metadata()))
        self.assertTrue(admits_another())
        limits = {"max.connections.per.ip": "1", "max.connections.per.ip.overrides": "127.0.0.1:100"}
        self.alter(limits)
        wait_until("a second connection is refused", lambda: not admits_another())
        self.assertIsNotNone(first.ask(wire.metadata()))
        self.assertIsNotNone(self.connect().ask(wire.metadata()))
        entry = calls.describe_configs(self.connection, calls.BROKER, "1")["max.connections.per.ip"]
        self.assertEqual((entry["value"], entry["configSource"], entry["readOnly"]), ("1", OF_THIS_BROKER, False))

        self.alter(dict.fromkeys(limits))
        wait_until("a second connection is admitted", admits_another)
        self.assertEqual(self.described()["max.connections.per.ip"], "2147483647")

    def write(self, topic, count, configs):
        """Creates the topic, and writes records of one key, each into a segment of its own."""
        self.assertEqual(self.connection.create_topic(topic, configs={"segment.bytes": "8000", **configs})[0], 0)
        partition = datapath.Partition(self.broker.port, topic)
        wait_until(f"{topic} is led", lambda: partition.fetch(0).error == 0)
        batch = datapath.batch([datapath.Record(0, int(time.time() * 1000), b"key", bytes(5000))])
        self.assertEqual([partition.produce(batch)[0] for _ in range(count)], [0] * count)
        return partition

    def wait_for_upkeep(self, topic):
        """Retention and compaction are started by the same tick."""
        partition = self.write(topic, 2, {"retention.ms": "1"})
        wait_until("retention has run", lambda: partition.list_offset(datapath.EARLIEST)[2] > 0)

    def test_a_shorter_cleaner_backoff_ends_the_pause_that_has_begun(self):
        self.wait_for_upkeep("before")  # the pause follows the first round
        partition = self.write("latest", 10, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"})
        self.wait_for_upkeep("after")
        self.assertEqual(len(partition.read()), 10)
        self.alter({"log.cleaner.backoff.ms": "50"})
        wait_until("it is compacted", lambda: [record.offset for record in partition.read()] == [8, 9], every=0.05)

    def test_a_key_without_effect_is_accepted_and_reported(self):
        self.assertFalse(observed.has_condition(self.cluster, self.broker, "setting_ignored"))
        self.alter({"num.io.threads": "16"})
        observed.wait_condition(self.cluster, self.broker, "setting_ignored")
        self.assertEqual(self.described()["num.io.threads"], "16")
        self.alter({"num.io.threads": None})
        observed.wait_condition(self.cluster, self.broker, "setting_ignored", raised=False)

    def test_a_security_key_or_a_bad_value_refuses_the_whole_change(self):
        before = self.described()
        for key, value in {"super.users": "User:eve", "ssl.client.auth": "none", "principal.builder.class": "a.Builder",
                           "ssl.keystore.location": "unprefixed.pem", "max.connection.creation.rate": "5",
                           "listener.name.plaintext.sasl.enabled.mechanisms": "PLAIN",
                           "listener.name.plaintext.ssl.keystore.location": "unused.pem",
                           "delegation.token.secret.key": "key", "max.connections.per.ip": "0",
                           "max.connections": "many"}.items():
            with self.subTest(key):
                with self.assertRaises(KafkaException) as caught:
                    self.alter({"producer.id.expiration.ms": "5000", key: value})
                error, = caught.exception.args
                self.assertIn(error.code(), (KafkaError.INVALID_CONFIG, KafkaError.INVALID_REQUEST))
                self.assertIn(key, error.str())
        self.assertEqual(self.described(), before)

    def test_log_levels_change_until_the_broker_restarts(self):
        def set_levels(levels):
            return calls.alter_configs(self.connection, calls.LOGGER, "1", levels)

        requests = "kafka.request.logger"
        self.assertEqual(set_levels({requests: "DEBUG", "kafka.Unknown": "DEBUG"}), KafkaError.INVALID_CONFIG)
        self.assertEqual(set_levels({"root": "LOUD"}), KafkaError.INVALID_CONFIG)
        self.assertEqual(set_levels({"root": None}), KafkaError.INVALID_REQUEST)
        self.assertEqual(self.described(calls.LOGGER), {"root": "INFO", requests: "INFO"})

        calls.call(self.connection, "ListTransactions")
        self.assertEqual(set_levels({requests: "DEBUG"}), 0)
        observed.wait_audited(self.cluster, event="change", logger=requests, level="DEBUG")
        # The broker logs at most one request in a millisecond.
        wait_until("a request is logged", lambda: calls.call(self.connection, "ListGroups")
                   and "completed ListGroups of User:ANONYMOUS" in self.cluster.log_of(self.broker))
        self.assertNotIn("completed ListTransactions", self.cluster.log_of(self.broker))

        self.assertEqual(set_levels({"root": "WARN", requests: None}), 0)
        self.assertEqual(self.described(calls.LOGGER), {"root": "WARN", requests: "WARN"})
        self.cluster.kill(self.broker)
        self.cluster.up()
        self.connection = self.connect()
        self.assertEqual(self.described(calls.LOGGER), {"root": "INFO", requests: "INFO"})


class KeyStoreTest(TlsTest):
    PASSWORD = "store-secret-4711"
    LOCATION_KEY, PASSWORD_KEY = (f"listener.name.ssl.ssl.keystore.{key}" for key in ("location", "password"))

    def connect(self):
        return self.cluster.connect(self.cluster.node("broker", 1).port, "client-admin")

    def presented(self):
        with self.connect() as connection:
            return connection.socket.getpeercert(binary_form=True)

    def renewed_store(self):
        """A PKCS#12 file from the same CA, and its certificate."""
        directory = os.path.join(self.cluster.directory, "renewed")
        os.mkdir(directory)
        for name in ("ca.pem", "ca.key"):
            shutil.copy(self.cluster.tls_file(name), directory)
        self.cluster.tls_init("--broker", 1, directory=directory)
        pem, store = (os.path.join(directory, name) for name in ("broker-1.pem", "broker-1.p12"))
        openssl("pkcs12", "-export", "-in", pem, "-out", store, "-passout", f"pass:{self.PASSWORD}")
        return store, ssl.PEM_cert_to_DER_cert(openssl("x509", "-in", pem).decode())


class KeyStores(KeyStoreTest):
    def test_a_listeners_key_store_is_replaced_and_its_password_stays_secret(self):
        broker, original = self.cluster.node("broker", 1), self.presented()
        store, renewed = self.renewed_store()
        self.assertNotEqual(renewed, original)
        garbage = Path(self.cluster.directory, "garbage.p12")
        garbage.write_text("no key store", encoding="utf-8")
        early = self.enterContext(self.connect())
        before = calls.describe_configs(early, calls.BROKER, "1")
        for location, password in ((store, self.PASSWORD + "-wrong"), (store + ".absent", self.PASSWORD),
                                   (str(garbage), self.PASSWORD)):
            changes = {self.LOCATION_KEY: location, self.PASSWORD_KEY: password}
            self.assertEqual(calls.alter_configs(early, calls.BROKER, "1", changes), KafkaError.INVALID_REQUEST)
        self.assertEqual(calls.describe_configs(early, calls.BROKER, "1"), before)
        self.assertEqual(self.presented(), original)

        changes = {self.LOCATION_KEY: store, self.PASSWORD_KEY: self.PASSWORD}
        self.assertEqual(calls.alter_configs(early, calls.BROKER, "1", changes), 0)
        wait_until("the new certificate is presented", lambda: self.presented() == renewed)
        self.assertIsNotNone(early.ask(wire.metadata()))
        observed.wait_audited(self.cluster, event="change", api="AlterConfigs")
        shown = {"events": self.cluster.barnabas("events").stdout}

        for node in self.cluster.nodes:
            self.cluster.kill(node)
        self.cluster.up()
        self.assertEqual(self.presented(), renewed)
        later = self.enterContext(self.connect())
        configs = calls.describe_configs(later, calls.BROKER, "1")
        self.assertEqual(configs[self.LOCATION_KEY]["value"], store)
        self.assertEqual((configs[self.PASSWORD_KEY]["value"], configs[self.PASSWORD_KEY]["isSensitive"]), (None, True))
        shown |= {"DescribeConfigs": repr(configs), "metrics": self.cluster.get(broker, "/metrics")[1],
                  "logs": observed.all_logs(self.cluster)}
        for line in ("config get --node 1", "config describe --node 1", "config diff --node 1", "status"):
            ran = self.cluster.barnabas(*line.split(), "--format", "json", check=line != "status")
            shown[line] = ran.stdout + ran.stderr
        self.assertIn(store, shown["config get --node 1"])
        self.assertEqual([place for place, text in shown.items() if self.PASSWORD in text], [])

        self.assertEqual(calls.alter_configs(later, calls.BROKER, "1", dict.fromkeys(changes)), 0)
        wait_until("the file's certificate is presented again", lambda: self.presented() == original)


class UnsetKeyStores(KeyStoreTest):
    def test_the_cli_refuses_to_unset_a_password_that_the_store_needs(self):
        original = self.presented()
        store, renewed = self.renewed_store()
        change = ("config", "set", "--node", 1)
        self.cluster.barnabas(*change, f"{self.LOCATION_KEY}={store}", f"{self.PASSWORD_KEY}={self.PASSWORD}")
        wait_until("the new certificate is presented", lambda: self.presented() == renewed)
        refused = self.cluster.barnabas(*change, "--unset", self.PASSWORD_KEY, check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("broker-1.p12", refused.stderr)
        self.cluster.barnabas(*change, "--unset", self.PASSWORD_KEY, "--unset", self.LOCATION_KEY)
        wait_until("the file's certificate is presented again", lambda: self.presented() == original)


if __name__ == "__main__":
    harness.main()
