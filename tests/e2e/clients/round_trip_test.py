"""Every setting, ACL and quota that the brokers describe can be written back, and changes nothing."""

import calls
import harness
import wire
from harness import wait_until

GROUP = 32


class RoundTrip(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users": "User:ANONYMOUS", "log.retention.hours": 5, "min.insync.replicas": 2}

    def setUp(self):
        self.connection = self.enterContext(wire.Connection(self.cluster.node("broker", 1).port))

    def call(self, api, version, **fields):
        return calls.call(self.connection, api, version, **fields)

    def writable(self, kind, name):
        return {key: entry["value"] for key, entry in calls.describe_configs(self.connection, kind, name).items()
                if not entry["readOnly"] and not entry["isSensitive"] and entry["value"] is not None}

    def alter(self, api, kind, name, values):
        configs = [{"name": key, "value": value} for key, value in values.items()]
        response = self.call(api, 1, resources=[{"resourceType": kind, "resourceName": name, "configs": configs}])
        return response["responses"][0]["errorMessage"] if response["responses"][0]["errorCode"] else None

    def create(self, topic, values):
        (created,) = self.call("CreateTopics", 5, timeoutMs=10000, topics=[{
            "name": topic, "numPartitions": 1, "replicationFactor": 1,
            "configs": [{"name": key, "value": value} for key, value in values.items()]}])["topics"]
        self.assertEqual(created["errorCode"], 0, created["errorMessage"])

    def assert_round_trip(self, kind, name):
        values = self.writable(kind, name)
        self.assertTrue(values)
        refused = {key: why for key, value in values.items()
                   if (why := self.alter("IncrementalAlterConfigs", kind, name, {key: value}))}
        self.assertEqual(refused, {})
        if kind != calls.LOGGER:  # as in Kafka, loggers have no AlterConfigs
            self.assertIsNone(self.alter("AlterConfigs", kind, name, values))
        self.assertEqual(self.writable(kind, name), values)
        return values

    def test_topics_and_their_copies(self):
        self.call("FindCoordinator", 0, key="makes the offsets topic")
        wait_until("it exists", lambda: self.call("FindCoordinator", 0, key="any")["errorCode"] == 0)
        topics = {"plain": {}, "compacted": {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "1"},
                  "dlq.letters": {"errors.deadletterqueue.group.enable": "true"},
                  "checked": {"confluent.value.schema.validation": "true", "schema.validation.level": "strict"}}
        for topic, values in topics.items():
            self.create(topic, values)
        for topic in [*topics, "__consumer_offsets"]:
            with self.subTest(topic):
                values = self.assert_round_trip(calls.TOPIC, topic)
                self.create(f"copy-{topic}", values)
                self.assertEqual(self.writable(calls.TOPIC, f"copy-{topic}"), values)

    def test_a_broker_and_the_defaults_of_all_brokers(self):
        self.assertIsNone(self.alter("IncrementalAlterConfigs", calls.BROKER, "", {"num.partitions": "2"}))
        self.assert_round_trip(calls.BROKER, "")
        self.assert_round_trip(calls.BROKER, "1")
        self.assertIsNone(self.alter("AlterConfigs", calls.BROKER, "1", {}))

    def test_groups_loggers_and_client_metrics(self):
        self.assertIsNone(self.alter("IncrementalAlterConfigs", calls.CLIENT_METRICS, "all", {"metrics": "*"}))
        for kind, name in (GROUP, "readers"), (calls.LOGGER, "1"), (calls.CLIENT_METRICS, "all"):
            with self.subTest(kind):
                self.assert_round_trip(kind, name)

    def test_acls(self):
        for words in ("alice --topic orders --op read,write", "bob --group * --op read --host 10.0.0.0/8",
                      "carol --cluster --op all --deny --force", "dave --transactional-id loader --op write"):
            self.cluster.barnabas("acl", "add", *words.split())
        anything = {"resourceTypeFilter": 1, "patternTypeFilter": 1, "operation": 1, "permissionType": 1}

        def described():
            return sorted((resource["resourceType"], resource["resourceName"], resource["patternType"], *acl.values())
                          for resource in self.call("DescribeAcls", 3, **anything)["resources"]
                          for acl in resource["acls"])

        wait_until("the broker has the ACLs", lambda: len(described()) == 5)
        before = described()
        self.call("DeleteAcls", 3, filters=[anything])
        self.assertEqual(described(), [])
        fields = ("resourceType", "resourceName", "resourcePatternType", "principal", "host", "operation",
                  "permissionType")
        self.call("CreateAcls", 3, creations=[dict(zip(fields, acl, strict=True)) for acl in before])
        self.assertEqual(described(), before)

    def test_quotas(self):
        for words in ("--user alice producer_byte_rate=10MB request_percentage=12.5",
                      "--user bob --client app consumer_byte_rate=1024", "--default-user controller_mutation_rate=5",
                      "--ip 10.0.0.1 connection_creation_rate=3"):
            self.cluster.barnabas("quota", "set", *words.split())

        def described():
            return self.call("DescribeClientQuotas", 1)["entries"]

        wait_until("the broker has the quotas", lambda: len(described()) == 4)
        before = described()
        for remove, expected in (True, []), (False, before):
            self.call("AlterClientQuotas", 1, entries=[
                {"entity": entry["entity"], "ops": [{**value, "remove": remove} for value in entry["values"]]}
                for entry in before])
            self.assertEqual(described(), expected)


if __name__ == "__main__":
    harness.main()
