"""The coordinator of streams groups (KIP-1071) checks a topology, and creates its topics under the member's ACLs."""

import calls
import harness
import observed
from harness import wait_until
from logins import PASSWORD, LoginTest

TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, INVALID_REQUEST = 29, 30, 42
GROUP_ID_NOT_FOUND, STREAMS_INVALID_TOPOLOGY = 69, 130
MISSING_INTERNAL_TOPICS = 3  # a status
PARTITIONS = 3


def subtopology(name="0", **fields):
    return {"subtopologyId": name, "sourceTopics": ["orders"], **fields}


def counting(group):
    """Repartitions the orders, and counts them in a store."""
    changelog = {"name": f"{group}-changelog", "topicConfigs": [{"key": "cleanup.policy", "value": "compact"}]}
    return [subtopology(repartitionSinkTopics=[f"{group}-repartition"]),
            subtopology("1", sourceTopics=[], repartitionSourceTopics=[{"name": f"{group}-repartition"}],
                        stateChangelogTopics=[changelog])]


class StreamsGroups(LoginTest):
    brokers = 1
    settings = {"offsets.topic.num.partitions": 1, "group.streams.initial.rebalance.delay.ms": 0,
                "group.streams.assignment.interval.ms": 0}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.create("orders", PARTITIONS, replicas=1)
        cls.cluster.barnabas("user", "add", "app", stdin=PASSWORD)

    def setUp(self):
        self.alice = calls.log_in(self, "alice", PASSWORD)
        wait_until("the coordinator has loaded", lambda: (
            calls.call(self.alice, "FindCoordinator", key="any")["errorCode"] == 0
            and self.describe("any")["errorCode"] == GROUP_ID_NOT_FOUND), every=0.05)

    def describe(self, group):
        return calls.call(self.alice, "StreamsGroupDescribe", groupIds=[group])["groups"][0]

    def join(self, connection, group, subtopologies):
        return calls.call(connection, "StreamsGroupHeartbeat", groupId=group, memberId="member", processId="process",
                          rebalanceTimeoutMs=60_000, topology={"subtopologies": subtopologies},
                          activeTasks=[], standbyTasks=[], warmupTasks=[])

    def topics(self, prefix):
        return {topic["name"]: len(topic["partitions"]) for topic in calls.call(self.alice, "Metadata", 1)["topics"]
                if topic["name"].startswith(prefix)}

    def allow(self, rights):
        self.cluster.barnabas("acl", "add", "app", *rights.split())
        self.wait_applied()

    def test_a_malformed_topology_creates_neither_a_group_nor_a_topic(self):
        store = {"stateChangelogTopics": [{"name": "bad-changelog"}]}
        for what, subtopologies in {
                "an internal topic of Kafka": [subtopology(sourceTopics=["__consumer_offsets"], **store)],
                "an invalid topic name": [subtopology(stateChangelogTopics=[{"name": "bad-/../name"}])],
                "a changelog with a size": [subtopology(stateChangelogTopics=[{"name": "bad-log", "partitions": 2}])],
                "no source": [subtopology(sourceTopics=[], **store)],
                "one id twice": [subtopology(**store), subtopology(sourceTopics=["other"])],
                "a copartition index out of range": [subtopology(copartitionGroups=[{"sourceTopics": [1]}], **store)],
                "a repartition topic that is never written": counting("bad")[1:],
                "a negative size": [subtopology(repartitionSourceTopics=[{"name": "bad-in", "partitions": -2}])],
        }.items():
            with self.subTest(what):
                response = self.join(self.alice, "bad", subtopologies)
                self.assertEqual(response["errorCode"], STREAMS_INVALID_TOPOLOGY, response)
                self.assertTrue(response["errorMessage"])
        self.assertEqual(self.join(self.alice, "bad", [subtopology(sourceTopicRegex=["o.*"])])["errorCode"],
                         INVALID_REQUEST)
        self.assertEqual(self.describe("bad")["errorCode"], GROUP_ID_NOT_FOUND)
        self.assertEqual(self.topics("bad"), {})

    def test_internal_topics_are_created_only_once_the_member_may_create_them(self):
        self.wait_applied()
        app = calls.log_in(self, "app", PASSWORD)
        self.assertEqual(self.join(app, "count", counting("count"))["errorCode"], GROUP_AUTHORIZATION_FAILED)
        self.allow("--op read --group count --topic orders")
        self.assertEqual(self.join(app, "count", counting("count"))["errorCode"], TOPIC_AUTHORIZATION_FAILED)
        self.assertEqual(self.describe("count")["errorCode"], GROUP_ID_NOT_FOUND)

        self.allow("--op describe --topic count- --prefix")
        last = self.join(app, "count", counting("count"))

        def heartbeat():
            nonlocal last
            self.assertEqual(last["errorCode"], 0, last)
            last = calls.call(app, "StreamsGroupHeartbeat", groupId="count", memberId="member",
                              memberEpoch=last["memberEpoch"])
            return last

        wait_until("the status has the reason",
                   lambda: "Unauthorized to CREATE" in heartbeat()["status"][0]["statusDetail"], every=0.05)
        self.assertEqual(last["status"][0]["statusCode"], MISSING_INTERNAL_TOPICS)
        self.assertEqual((self.describe("count")["groupState"], self.topics("count-")), ("NotReady", {}))
        observed.wait_audited(self.cluster, event="denied", principal="User:app", api="StreamsGroupHeartbeat",
                              operation="Create", resource="count-changelog")

        self.allow("--op create --topic count- --prefix")
        tasks = wait_until("the member has tasks", lambda: heartbeat()["activeTasks"], every=0.05)
        self.assertEqual({one["subtopologyId"]: sorted(one["partitions"]) for one in tasks},
                         {"0": [0, 1, 2], "1": [0, 1, 2]})
        self.assertEqual(last["status"], [])
        self.assertEqual(self.topics("count-"), {"count-changelog": PARTITIONS, "count-repartition": PARTITIONS})
        self.assertEqual(calls.describe_configs(self.alice, calls.TOPIC, "count-changelog")["cleanup.policy"]["value"],
                         "compact")
        observed.wait_audited(self.cluster, event="change", principal="User:app", api="CreateTopics")


if __name__ == "__main__":
    harness.main()
