"""Groups with group.protocol=consumer (KIP-848), with librdkafka and franz-go."""

import os

import harness
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from fetched import HOME, needs
from groupcase import PARTITIONS, GroupTest, python_member
from harness import wait_until

NEW = ("--protocol", "consumer")


def java(*words):
    classes = os.path.join(HOME, "java")
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx96m", "-cp", f"{classes}/*:{classes}", *words]


def any_member(client, bootstrap, group, topic, session_ms, *words):
    if client == "franz-go":
        return [os.path.join(HOME, "goclient"), "franz-go", "member", bootstrap, topic, group]
    if client == "java":
        return java("Member", bootstrap, group, topic, str(session_ms), *words)
    return python_member(client, bootstrap, group, topic, session_ms, *words)


class ConsumerProtocolTest(GroupTest):
    controllers = 1
    command = staticmethod(any_member)
    settings = {**GroupTest.settings, "group.consumer.session.timeout.ms": "3000",
                "group.consumer.heartbeat.interval.ms": "200", "group.consumer.assignment.interval.ms": "100"}

    def described(self):
        return self.cluster.asked("group", "describe", self.group)["groups"][0]

    def wait_stable(self, kind, members):
        def stable():
            group = self.described()
            return (group["type"], group["state"], len(group["members"])) == (kind, "Stable", len(members))
        self.wait_shared(members)
        wait_until(f"the group is a stable {kind} group", stable, every=0.1)

    def migrate(self, client, classic, new):
        """Replaces two members one by one, and back, while records flow."""
        members = []
        for _ in range(2):  # from its second rebalance on, librdkafka puts user data into assignments
            members.append(self.join(client, *classic))
            self.wait_stable("classic", members)
        for words, kind in ((new, "consumer"), (new, "consumer"), (classic, "consumer"), (classic, "classic")):
            self.send(120)
            members.append(self.join(client, *words))
            self.wait_stable("consumer", members)
            members.pop(0).leave()
            self.wait_stable(kind, members)
        self.send(120)
        self.finish(members)


class Clients(ConsumerProtocolTest):
    def consumer(self, *topics):
        consumer = Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": self.group,
                             "group.protocol": "consumer", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.subscribe(list(topics))
        return consumer

    def wait_assigned(self, consumer, count):
        wait_until(f"{count} partitions are assigned",
                   lambda: (consumer.poll(0.05), len(consumer.assignment()) == count)[1])

    def test_librdkafka_members_join_die_and_leave(self):
        self.ups_and_downs("confluent", *NEW)

    @needs("goclient")
    def test_franz_go_and_librdkafka_share_a_group(self):
        members = [self.join("franz-go")]
        self.send(300)
        self.wait_stable("consumer", members)
        members += [self.join("confluent", *NEW), self.join("franz-go")]
        self.wait_stable("consumer", members)
        self.assertEqual({each["protocol"] for each in self.described()["members"]}, {"consumer"})
        members.pop(0).leave()
        self.send(300)
        self.finish(members)

    def test_a_librdkafka_group_migrates_and_returns(self):
        self.migrate("confluent", ("--assignor", "cooperative"), NEW)

    def test_a_static_member_restarts_in_the_same_epoch(self):
        self.cluster.barnabas("config", "set", "--group", self.group, "consumer.session.timeout.ms=60000")
        first, other = (self.join("confluent", *NEW, "--instance", name) for name in ("one", "two"))
        self.wait_stable("consumer", [first, other])
        epoch, owned = self.described()["generation"], first.owned
        first.leave()
        second = self.join("confluent", *NEW, "--instance", "one")
        self.wait_stable("consumer", [second, other])
        self.assertEqual((self.described()["generation"], second.owned), (epoch, owned))

    def test_a_pattern_picks_up_new_topics_and_partitions(self):
        consumer = self.consumer(f"^{self.topic}.*")
        self.wait_assigned(consumer, PARTITIONS)
        self.cluster.create(self.topic + "-more", partitions=2)
        self.wait_assigned(consumer, PARTITIONS + 2)
        self.cluster.barnabas("topic", "add-partitions", self.topic + "-more", "-p", 3)
        self.wait_assigned(consumer, PARTITIONS + 3)

    def test_a_transaction_commits_offsets_only_for_a_member(self):
        consumer = self.consumer(self.topic)
        self.wait_assigned(consumer, PARTITIONS)
        membership = consumer.consumer_group_metadata()
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "transactional.id": self.group,
                             "log_level": 0})
        producer.init_transactions(30)
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition(self.topic, 0, 5)], membership, 30)
        producer.commit_transaction(30)
        self.assertEqual(consumer.committed([TopicPartition(self.topic, 0)], 30)[0].offset, 5)
        consumer.unsubscribe()
        wait_until("the member has left", lambda: (consumer.poll(0.05), not self.described()["members"])[1])
        producer.begin_transaction()
        with self.assertRaises(KafkaException) as refused:
            producer.send_offsets_to_transaction([TopicPartition(self.topic, 0, 9)], membership, 30)
        self.assertEqual(refused.exception.args[0].code(), KafkaError.UNKNOWN_MEMBER_ID)
        producer.abort_transaction(30)

    def test_members_keep_their_partitions_when_the_coordinator_dies(self):
        members = [self.join("confluent", *NEW), self.join("confluent", *NEW)]
        self.send(300)
        self.wait_stable("consumer", members)
        self.wait_processed()
        before = self.described()
        coordinator = self.cluster.node("broker", before["coordinator"]["id"])
        self.cluster.kill(coordinator)
        self.send(300)
        self.wait_processed()
        after = self.described()
        self.assertNotEqual(after["coordinator"], before["coordinator"])
        self.assertEqual(after["members"], before["members"])
        self.cluster.restart(coordinator)
        self.finish(members)


if __name__ == "__main__":
    harness.main()
