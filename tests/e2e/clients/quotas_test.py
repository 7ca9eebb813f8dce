"""Client quotas, as librdkafka sees them."""

import subprocess

import harness
import wire
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

RECORD = b"x" * 10_000


class Quotas(harness.ClusterTest):
    controllers, brokers = 1, 2
    settings = {"quota.window.num": "2"}

    def limit(self, *words):
        self.cluster.barnabas("quota", "set", *words)
        self.addCleanup(self.cluster.barnabas, "quota", "delete", *words[:-1])
        # A broker answers CreateTopics once it has applied the topic, and so the quota before it.
        for port in self.ports():
            with wire.Connection(port) as connection:
                connection.create_topic(f"{self._testMethodName}-{port}")

    def ports(self):
        return [int(address.rpartition(":")[2]) for address in self.cluster.bootstrap.split(",")]

    def settings_of(self, name, throttles):
        return {"bootstrap.servers": self.cluster.bootstrap, "client.id": name,
                "throttle_cb": lambda event: event.throttle_time and throttles.append(event.throttle_time)}

    def write(self, name, topic, count):
        throttles, errors = [], []
        producer = Producer(self.settings_of(name, throttles))
        for _ in range(count):
            producer.produce(topic, RECORD, on_delivery=lambda error, _: errors.append(error))
        self.assertEqual(producer.flush(60), 0)
        producer.poll(0)
        self.assertEqual(errors, [None] * count)
        return throttles

    @harness.plaintext_only("it needs a cluster without logins")
    def test_doctor_names_a_tiny_byte_rate_and_a_user_quota_without_logins(self):
        self.assertNotRegex(self.cluster.barnabas("doctor", self.cluster.bootstrap).stdout, r"byte_rate=|quota of")
        self.limit("--user", "alice", "producer_byte_rate=10")
        said = self.cluster.barnabas("doctor", self.cluster.bootstrap).stdout
        self.assertIn("user alice has producer_byte_rate=10,", said)
        self.assertIn("the quota of user alice does not apply on this listener", said)

    def test_a_producer_over_its_quota_is_throttled_and_others_are_not(self):
        self.limit("--client", "greedy", "producer_byte_rate=200000")
        self.cluster.create("written", replicas=2)
        self.assertTrue(self.write("greedy", "written", 50))
        self.assertEqual(self.write("modest", "written", 50), [])
        (entity,) = self.cluster.asked("quota", "list")["entities"]
        self.assertEqual(entity, {"entity": [{"type": "client-id", "name": "greedy"}],
                                  "values": [{"key": "producer_byte_rate", "value": 200000}]})

    def test_a_default_fetch_quota_throttles_consumers_but_not_replication(self):
        self.limit("--default-user", "consumer_byte_rate=200000")
        self.cluster.create("read", replicas=2, min_insync_replicas=2)
        self.write("writer", "read", 3000)  # replicating this at the quota would outlast the flush
        throttles = []
        consumer = Consumer({**self.settings_of("reader", throttles), "group.id": "g"})
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition("read", 0, 0)])
        harness.wait_until("the consumer is throttled", lambda: consumer.consume(100, 0.1) is not None and throttles)

    def test_topic_creation_over_the_mutation_quota_is_throttled(self):
        self.limit("--client", "creator", "controller_mutation_rate=2")
        throttles = []
        admin = AdminClient(self.settings_of("creator", throttles))
        admin.create_topics([NewTopic("many", 6, 1)])["many"].result()
        harness.wait_until("the client hears of it", lambda: admin.poll(0.1) is not None and throttles)

    @harness.plaintext_only("it opens connections without a TLS handshake")
    def test_an_address_that_connects_too_fast_is_refused(self):
        self.limit("--ip", "127.0.0.77", "connection_creation_rate=1")
        for _ in range(20):
            self.enterContext(wire.Connection(self.ports()[0], source="127.0.0.77"))
        node = self.cluster.of("broker")[0]
        harness.wait_until("the log names the quota", lambda: "connection_creation_rate" in self.cluster.log_of(node))

    def test_kafka_configs_sets_describes_and_deletes_quotas(self):
        def configs(words):
            command = self.cluster.tool("barnabas", "kafka-configs", "--bootstrap-server", self.cluster.bootstrap)
            return subprocess.run(command + words.split(), check=True, stdout=subprocess.PIPE, text=True).stdout

        entity = "--entity-type users --entity-name alice --entity-type clients --entity-default"
        self.assertEqual(configs(f"--alter {entity} --add-config request_percentage=12.5,producer_byte_rate=1024"),
                         "Completed updating config for user alice.\n")
        shown = ("Quota configs for user-principal 'alice', the default client-id are "
                 "producer_byte_rate=1024.0, request_percentage=12.5\n")
        harness.wait_until("every broker shows it", lambda: configs(f"--describe {entity}") == shown)
        self.assertEqual(configs("--describe --entity-type clients"), "")
        configs("--alter --user alice --client-defaults --delete-config request_percentage,producer_byte_rate")
        self.assertEqual(self.cluster.asked("quota", "list")["entities"], [])

    def test_mistakes_are_explained_and_store_nothing(self):
        for words, said in [(["--user", "a", "speed=1"], "unknown quota 'speed'"),
                            (["--user", "a", "producer_byte_rate=fast"], "not a number"),
                            (["--ip", "example", "connection_creation_rate=1"], "not an IP address"),
                            (["producer_byte_rate=1"], "give --user")]:
            ran = self.cluster.barnabas("quota", "set", *words, check=False)
            self.assertEqual(ran.returncode, 2, words)
            self.assertIn(said, ran.stderr)
        self.assertEqual(self.cluster.asked("quota", "list")["entities"], [])


if __name__ == "__main__":
    harness.main()
