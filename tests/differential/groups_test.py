"""Streams groups, transactional commits by topic id and dead letters give the same results on Apache Kafka."""

import time
import unittest

import calls
import harness
import wire
from confluent_kafka import AcknowledgeType, Consumer, Producer, ShareConsumer, TopicPartition
from harness import wait_until
from kafka_node import JARS, KafkaNode

GROUP = 32  # a type of config resource
LOADING = (14, 15, 16, 51)  # a coordinator is not ready, or the previous transaction has not ended


class Side:
    def __init__(self, case, port):
        self.bootstrap = {"bootstrap.servers": f"127.0.0.1:{port}"}
        self.connection = case.enterContext(wire.Connection(port))

    def call(self, api, version, **fields):
        return calls.call(self.connection, api, version, **fields)

    def once_loaded(self, error_of, api, version, **fields):
        def attempt():
            response = self.call(api, version, **fields)
            return error_of(response) not in LOADING and response

        return wait_until(f"{api} has a coordinator", attempt, 60)

    def find_coordinator(self, key, key_type=0):
        self.once_loaded(lambda r: r["errorCode"], "FindCoordinator", 3, key=key, keyType=key_type)

    def create(self, topic, **options):
        self.connection.create_topic(topic, **options)

        def topic_id():
            (described,) = self.call("Metadata", 12, topics=[{"name": topic}], allowAutoTopicCreation=False)["topics"]
            return described["errorCode"] == 0 and described["topicId"]

        return wait_until(f"{topic} is known", topic_id)

    def configure(self, group, values):
        assert calls.alter_configs(self.connection, GROUP, group, values) == 0
        wait_until("the settings show", lambda: all(
            calls.describe_configs(self.connection, GROUP, group)[key]["value"] == value
            for key, value in values.items()))

    def beat(self, group, member, epoch, **fields):
        if epoch == 0:
            fields = {"rebalanceTimeoutMs": 30000, "processId": "process", "activeTasks": [], "standbyTasks": [],
                      "warmupTasks": [], "clientTags": [], **fields, "topology": {"subtopologies": [
                          {"subtopologyId": "0", "sourceTopics": [group],
                           "stateChangelogTopics": [{"name": f"{group}-changelog"}]}]}}
        return self.once_loaded(lambda r: r["errorCode"], "StreamsGroupHeartbeat", 1, groupId=group, memberId=member,
                                memberEpoch=epoch, **fields)

    def start_application(self, group, member, **fields):
        """Returns the epoch at which the only member has both tasks."""
        self.create(group, partitions=2)
        self.create(f"{group}-changelog", partitions=2)
        self.find_coordinator(group)
        last = self.beat(group, member, 0, **fields)

        def has_tasks():
            if not last["activeTasks"]:
                last.update(self.beat(group, member, last["memberEpoch"], instanceId=fields.get("instanceId")))
            return last["activeTasks"]

        wait_until("the member has its tasks", has_tasks)
        return last["memberEpoch"]

    def describe(self, group, **fields):
        return self.call("StreamsGroupDescribe", 1, groupIds=[group], **fields)["groups"][0]


def pick(response, *names):
    return {name: response[name] for name in names}


def static_members(side):
    epoch = side.start_application("static", "a", instanceId="pod")

    def beat(member, at, **fields):
        response = side.beat("static", member, at, **fields)
        tasks = [sorted(one["partitions"]) for one in response["activeTasks"] or []]
        return response["errorCode"], "same" if response["memberEpoch"] == epoch else response["memberEpoch"], tasks

    def members():
        group = side.describe("static")
        return group["groupEpoch"] - epoch, [(one["memberId"], one["instanceId"], min(one["memberEpoch"], 0))
                                             for one in group["members"]]

    yield "a second holder", beat("b", 0, instanceId="pod")
    yield "another member id", beat("b", epoch, instanceId="pod")
    yield "an unknown instance id", beat("a", epoch, instanceId="other")
    yield "an empty instance id", beat("c", 0, instanceId="")
    yield "a temporary leave without an instance id", beat("a", -2)
    yield "a temporary leave", beat("a", -2, instanceId="pod")
    yield "while it is away", members()
    yield "its return", beat("b", 0, instanceId="pod")
    yield "after its return", members()
    yield "its predecessor", beat("a", epoch, instanceId="pod")
    yield "a leave for good", beat("b", -1, instanceId="pod")
    yield "after that", members()


def new_versions(side):
    epoch = side.start_application("versions", "a")
    offsets = [{"subtopologyId": "0", "partition": 1, "offset": 7}]
    yield "heartbeat", pick(side.beat("versions", "a", epoch, taskOffsets=offsets, taskEndOffsets=offsets), "errorCode",
                            "acceptableRecoveryLag", "taskOffsetIntervalMs", "topologyDescriptionRequired", "status")
    yield "task offsets", pick(side.describe("versions")["members"][0], "taskOffsets", "taskEndOffsets")
    for asked in False, True:
        yield f"description {asked}", pick(side.describe("versions", includeTopologyDescription=asked), "errorCode",
                                           "topologyDescription", "topologyDescriptionStatus", "assignorName")
    yield "no such group", pick(side.describe("absent", includeTopologyDescription=True), "errorCode",
                                "topologyDescriptionStatus", "assignorName")
    yield "update", side.call("StreamsGroupTopologyDescriptionUpdate", 0, groupId="versions", memberId="a")["errorCode"]
    side.configure("versions", {"streams.rack.aware.assignment.tags": "zone", "streams.assignor.name": "sticky"})
    yield "missing tags", sorted({one["statusCode"] for one in side.beat("versions", "a", epoch)["status"]} - {5})
    for key, value in (("streams.assignor.name", "other"), ("streams.rack.aware.assignment.tags", "a,a"),
                       ("streams.task.offset.interval.ms", "1000"), ("streams.num.warmup.replicas", "21")):
        yield f"{key}={value}", calls.alter_configs(side.connection, GROUP, "versions", {key: value})
    for node in 1, 99:
        yield f"controller {node}", side.call("UnregisterController", 0, controllerId=node)["errorCode"]


def commits_by_topic_id(side):
    epoch = side.start_application("commits", "a")
    topic = side.create("committed")
    side.find_coordinator("writer", key_type=1)
    producer = side.once_loaded(lambda r: r["errorCode"], "InitProducerId", 4, transactionalId="writer",
                                transactionTimeoutMs=60000)

    def error_of(response):
        return response["topics"][0]["partitions"][0]["errorCode"]

    for version in 5, 6:
        for name, group, member, at, topic_id in (
                ("a member", "commits", "a", epoch, topic), ("a later epoch", "commits", "a", epoch + 1, topic),
                ("no member", "commits", "b", epoch, topic), ("no group", "absent", "a", epoch, topic),
                ("no topic", "commits", "a", epoch, b"x" * 16)):
            yield f"{name} in version {version}", error_of(side.once_loaded(
                error_of, "TxnOffsetCommit", version, transactionalId="writer", groupId=group, memberId=member,
                generationIdOrMemberEpoch=at, **pick(producer, "producerId", "producerEpoch"),
                topics=[{"name": "committed" if topic_id == topic else "absent", "topicId": topic_id,
                         "partitions": [{"committedOffset": 3}]}]))


def dead_letters(side):
    for name, copy, verdict in (("rejected", "false", AcknowledgeType.REJECT),
                                ("copied", "true", AcknowledgeType.REJECT),
                                ("exhausted", "true", AcknowledgeType.RELEASE)):
        side.create(name)
        side.configure(name, {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": "2",
                              "errors.deadletterqueue.topic.name": f"dlq.{name}",
                              "errors.deadletterqueue.copy.record.enable": copy})
        producer = Producer(side.bootstrap)
        producer.produce(name, key=b"key", value=b"value", timestamp=int(time.time() - 60) * 1000)
        assert producer.flush(30) == 0
        with ShareConsumer({**side.bootstrap, "group.id": name, "share.acknowledgement.mode": "explicit"}) as member:
            member.subscribe([name])
            for _ in range(2 if verdict == AcknowledgeType.RELEASE else 1):
                member.acknowledge(wait_until("a delivery", lambda: member.poll(1), 90)[0], verdict)
                member.commit_sync()
        wait_until("the dead letter topic exists", lambda topic=f"dlq.{name}": side.call(
            "Metadata", 12, topics=[{"name": topic}], allowAutoTopicCreation=False)["topics"][0]["errorCode"] == 0, 60)
        reader = Consumer({**side.bootstrap, "group.id": "reader"})
        reader.assign([TopicPartition(f"dlq.{name}", 0, 0)])
        (letter,) = wait_until("a dead letter", lambda reader=reader: reader.consume(1, 1), 60)
        partitions = len(reader.list_topics(f"dlq.{name}", 30).topics[f"dlq.{name}"].partitions)
        reader.close()
        headers = [header for header in letter.headers() if header[0] != "__dlq.errors.timestamp"]  # ours alone
        yield name, (letter.key(), letter.value(), headers, time.time() - letter.timestamp()[1] / 1000 < 60)
        settings = calls.describe_configs(side.connection, calls.TOPIC, f"dlq.{name}").values()
        yield f"the topic of {name}", (partitions, {one["name"]: one["value"] for one in settings
                                                    if one["configSource"] == 1})


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class Groups(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"group.streams.initial.rebalance.delay.ms": 0, "group.streams.assignment.interval.ms": 0,
                "errors.deadletterqueue.auto.create.topics.enable": "true", "num.partitions": 2,
                **{f"{topic}.{key}": 1 for key in ("num.partitions", "replication.factor")
                   for topic in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")},
                "transaction.state.log.min.isr": 1, "share.coordinator.state.topic.min.isr": 1}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.kafka = KafkaNode(cls.settings)
        cls.addClassCleanup(cls.kafka.server.kill)
        cls.kafka.start()

    def compare(self, scenario):
        theirs = dict(scenario(Side(self, self.kafka.port)))
        for step, ours in scenario(Side(self, self.cluster.node("broker", 1).port)):
            with self.subTest(step):
                self.assertEqual(ours, theirs[step])

    def test_static_members_of_a_streams_group(self):
        self.compare(static_members)

    def test_the_new_versions_of_the_streams_apis(self):
        self.compare(new_versions)

    def test_transactional_commits_by_topic_id(self):
        self.compare(commits_by_topic_id)

    def test_dead_letters(self):
        self.compare(dead_letters)


if __name__ == "__main__":
    harness.main()
