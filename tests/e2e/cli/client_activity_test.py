"""`barnabas client` and the findings of `doctor`, with librdkafka's clients."""

import json

import harness
from confluent_kafka import Producer
from harness import wait_until


class Activity(harness.ClusterTest):
    controllers, brokers = 1, 2
    settings = {"quota.window.num": "2"}

    def producer(self, name):
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "client.id": name, "log_level": 0})
        self.addCleanup(producer.close)
        return producer

    def write(self, producer, topic, size, partitions=(0,)):
        for partition in partitions:
            producer.produce(topic, b"x" * size, partition=partition)
        self.assertEqual(producer.flush(60), 0)

    def describe(self, name):
        (client,) = self.cluster.asked("client", "describe", name)["clients"]
        return client

    def test_a_client_of_two_brokers_is_one_row_and_the_busiest_is_first(self):
        self.cluster.create("shared", partitions=2, replicas=1)
        leaders = {one["leader"] for one in self.cluster.partitions("shared")}
        self.assertEqual(len(leaders), 2)
        self.write(self.producer("light"), "shared", 10)
        self.write(self.producer("heavy"), "shared", 200_000, (0, 1))
        listed = self.cluster.asked("client", "list", "--topic", "shared")
        self.assertEqual([one["client_id"] for one in listed["clients"]], ["heavy", "light"])
        self.assertEqual((listed["complete"], listed["gaps"]), (True, []))
        heavy = self.describe("heavy")
        self.assertEqual({one["broker"] for one in heavy["brokers"]}, leaders)
        self.assertEqual((heavy["total"]["records"], heavy["findings"]), (2, []))
        self.assertGreater(heavy["topics"][0]["produced_bytes"], 400_000)
        self.assertEqual(heavy["software"], "confluent-kafka-python")
        for flag in ("--user", "--host", "--client-id", "--topic"):
            self.assertEqual(self.cluster.asked("client", "list", flag, "none")["clients"], [])
        self.assertEqual(self.cluster.barnabas("client", "describe", "none", check=False).returncode, 3)

    def test_errors_are_named_and_a_client_id_stays_text(self):
        name = "red\x1b[31m"
        self.cluster.create("small", replicas=1, max_message_bytes=1000)
        self.write(self.producer(name), "small", 5000)
        for words in (("list", "--client-id", name), ("describe", name)):
            said = self.cluster.barnabas("client", *words).stdout
            self.assertIn("MESSAGE_TOO_LARGE", said)
            self.assertIn("red\\x1b[31m", said)
            self.assertNotIn("\x1b", said)

    def test_doctor_names_a_throttled_client(self):
        self.cluster.create("limited", replicas=1)
        self.cluster.barnabas("quota", "set", "--default-user", "--client", "greedy", "producer_byte_rate=100000")
        producer = self.producer("greedy")

        def is_named():
            self.write(producer, "limited", 400_000)
            steps = self.cluster.asked("doctor", self.cluster.bootstrap)["steps"]
            return [step["text"] for step in steps if step["step"] == "clients"]

        (text,) = wait_until("doctor warns", is_named, 60)
        self.assertRegex(text, "client greedy of user .* is throttled")


class StoppedBroker(harness.ClusterTest):
    controllers, brokers = 1, 2

    def test_it_is_named_before_and_after_it_is_fenced(self):
        node = self.cluster.node("broker", 2)
        first = self.cluster.bootstrap.split(",")[0]
        self.cluster.kill(node)

        def reason():
            ran = self.cluster.barnabas("client", "list", "--bootstrap", first, "--format", "json", check=False)
            (gap,) = json.loads(ran.stdout)["gaps"]
            self.assertEqual((gap["broker"], ran.returncode), (2, {"failed": 9, "fenced": 0}[gap["reason"]]))
            return gap["reason"]

        wait_until("it is fenced", lambda: reason() == "fenced", 60)
        self.assertIn("broker 2 is fenced", self.cluster.barnabas("client", "list", "-q", "--bootstrap", first).stderr)


if __name__ == "__main__":
    harness.main()
