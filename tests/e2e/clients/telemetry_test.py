"""`barnabas client` names the clients of a cluster, and with a subscription they push their metrics (KIP-714)."""

import gzip
import struct

import calls
import confluent_kafka
import harness
import observed
from harness import wait_until
from logins import PASSWORD, LoginTest

TELEMETRY_APIS = {71, 72}
MAX_BYTES = 20_000
NONE, GZIP = 0, 1
UNSUPPORTED_COMPRESSION_TYPE, INVALID_RECORD, THROTTLING_QUOTA_EXCEEDED = 76, 87, 89
UNKNOWN_SUBSCRIPTION_ID, TELEMETRY_TOO_LARGE = 117, 118
CLUSTER_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED = 31, 29


def nested(number, data):
    """A Protobuf field of fewer than 128 bytes."""
    return bytes([number << 3 | 2, len(data)]) + data


def otlp_gauge(name, value):
    metric = nested(1, name.encode()) + nested(5, nested(1, b"\x21" + struct.pack("<d", value)))
    return nested(1, nested(2, nested(2, metric)))


class Clients(LoginTest):
    brokers = 1
    settings = {"telemetry.max.bytes": MAX_BYTES}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.broker = cls.cluster.node("broker", 1)
        cls.cluster.barnabas("topic", "create", "orders", "payroll", "-r", 1, "-p", 1)
        cls.cluster.barnabas("user", "add", "bob", stdin=PASSWORD)
        cls.cluster.barnabas("acl", "add", "bob", "--producer", "--topic", "orders")
        cls.cluster.barnabas("acl", "add", "bob", "--op", "describe", "--topic", "payroll")
        cls.wait_applied()

    def setUp(self):
        self.alice, self.bob = (calls.log_in(self, user, PASSWORD) for user in ("alice", "bob"))

    def telemetry_apis(self):
        return TELEMETRY_APIS & {api["apiKey"] for api in calls.call(calls.connect(self), "ApiVersions")["apiKeys"]}

    def subscribe(self, client_id, interval_ms):
        """Until the case ends."""
        def change(values, apis):
            self.assertEqual(calls.alter_configs(self.alice, calls.CLIENT_METRICS, "watched", values), 0)
            wait_until(f"the telemetry APIs are {apis}", lambda: self.telemetry_apis() == apis, every=0.1)

        values = {"metrics": "*", "interval.ms": str(interval_ms), "match": f"client_id={client_id}"}
        self.addCleanup(change, dict.fromkeys(values), set())
        change(values, TELEMETRY_APIS)

    def producer(self, client_id):
        return self.enterContext(confluent_kafka.Producer({
            "bootstrap.servers": self.cluster.bootstrap, "client.id": client_id, "security.protocol": "SASL_SSL",
            "ssl.ca.location": self.ca, "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "bob",
            "sasl.password": PASSWORD, "log_level": 0}))

    def send(self, producer, topic):
        """The error code."""
        errors = []
        producer.produce(topic, "value", on_delivery=lambda error, _: errors.append(error.code() if error else 0))
        self.assertEqual(producer.flush(30), 0)
        return errors[0]

    def pushed(self, **labels):
        return observed.samples(self.cluster, self.broker, "barnabas_client_metric", **labels)

    def test_the_list_names_a_producer_and_its_error_without_telemetry(self):
        producer = self.producer("till")
        self.assertEqual([self.send(producer, topic) for topic in ("orders", "payroll")],
                         [0, TOPIC_AUTHORIZATION_FAILED])
        client, = (one for one in self.cluster.asked("client", "list")["clients"] if one["client_id"] == "till")
        self.assertEqual((client["user"], client["host"], client["software"]),
                         ("bob", "127.0.0.1", "confluent-kafka-python"))
        self.assertIn(confluent_kafka.__version__, client["software_version"])
        self.assertIn("orders", [topic["topic"] for topic in client["topics"] if topic["produced_bytes"]])
        self.assertIn(("Produce", TOPIC_AUTHORIZATION_FAILED),
                      [(error["api"], error["code"]) for error in client["errors"]])
        self.assertEqual(self.pushed(), [])

    def test_librdkafka_pushes_once_a_subscription_matches_it(self):
        self.assertEqual(calls.alter_configs(self.bob, calls.CLIENT_METRICS, "own", {"metrics": "*"}),
                         CLUSTER_AUTHORIZATION_FAILED)
        self.assertEqual(self.telemetry_apis(), set())
        self.subscribe("checkout-.*", 200)
        producers = [self.producer(client_id) for client_id in ("unwatched", "checkout-1")]
        metric = "org.apache.kafka.producer.connection.creation.total"
        wait_until("the broker exports the producer's metric", lambda: (
            [self.send(producer, "orders") for producer in producers] == [0, 0]
            and any(self.pushed(user="bob", client_id="checkout-1", metric=metric))), every=0.1)
        self.assertEqual(self.pushed(client_id="unwatched"), [])
        client, = self.cluster.asked("client", "describe", "checkout-1")["clients"]
        push, = client["telemetry"]
        self.assertIn(metric, [one["name"] for one in push["metrics"]])

    def test_bad_pushes_get_kafkas_errors_and_change_nothing(self):
        def instance():
            terms = calls.call(self.bob, "GetTelemetrySubscriptions")
            self.assertEqual((terms["errorCode"], terms["requestedMetrics"], terms["telemetryMaxBytes"]),
                             (0, ["*"], MAX_BYTES))
            return {key: terms[key] for key in ("clientInstanceId", "subscriptionId")}

        def push(fields):
            return calls.call(self.bob, "PushTelemetry", **fields)["errorCode"]

        self.subscribe(calls.CLIENT_ID, 600_000)
        first, other = instance(), otlp_gauge("queue.depth", 99)
        self.assertEqual(push({**first, "metrics": otlp_gauge("queue.depth", 7)}), 0)
        for what, fields, error in (
                ("too soon", first, THROTTLING_QUOTA_EXCEEDED),
                ("cut short", {"metrics": other[:-1]}, INVALID_RECORD),
                ("not gzip", {"compressionType": GZIP}, INVALID_RECORD),
                ("unknown codec", {"compressionType": 9}, UNSUPPORTED_COMPRESSION_TYPE),
                ("unknown subscription", {"subscriptionId": -1}, UNKNOWN_SUBSCRIPTION_ID),
                ("too large", {"metrics": other * MAX_BYTES}, TELEMETRY_TOO_LARGE),
                ("too large inside", {"compressionType": GZIP, "metrics": gzip.compress(other * MAX_BYTES)},
                 TELEMETRY_TOO_LARGE)):
            with self.subTest(what):
                self.assertEqual(push({**instance(), "compressionType": NONE, "metrics": other, **fields}), error)
        self.assertEqual(self.pushed(user="bob", statistic="sum"), [7])


if __name__ == "__main__":
    harness.main()
