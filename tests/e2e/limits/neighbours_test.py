"""What one user holds or uses over many requests and connections stays within its share."""

import contextlib
import glob
import os

import harness
import wire
from harness import wait_until
from schemas import Elements, Encoder
from small_nodes import MIB, Kafka, SmallNodes, zstd_zeros

RECORDS = wire.batch(wire.record(bytes(200_000)))


def fetch(wait_ms=0, repeats=1):
    return {"maxWaitMs": wait_ms, "minBytes": 50 * MIB if wait_ms else 0, "topics": [
        {"topic": "flood", "partitions": [{"partitionMaxBytes": 8 * MIB}] * repeats}]}


def fetched_bytes(response):
    return sum(len(one["records"] or b"") for topic in response["responses"] for one in topic["partitions"])


class Memory(SmallNodes):
    def used(self, use):
        return self.metric(self.broker, f'barnabas_client_memory_bytes{{use="{use}"}}')

    def test_fetches_that_are_never_read_slow_only_their_user(self):
        self.produce_to(self.kafka("operator"), "flood", *[RECORDS] * 20)
        request = Encoder("Fetch", 12).request(fetch(wait_ms=100, repeats=12))
        unread = [self.kafka("operator") for _ in range(30)]
        for connection in unread:
            for _ in range(60):
                connection.send(request)
        wait_until("they hold half of their share", lambda: self.used("connections") > 30 * MIB)
        self.assertGreater(fetched_bytes(self.kafka("app").call("Fetch", 12, fetch())), len(RECORDS))
        self.assertLess(self.used("connections"), 80 * MIB)
        self.assert_serves()
        wait_until("doctor names the user", lambda: "User:operator" in self.doctor())
        for connection in unread:
            connection.__exit__()
        wait_until("the memory is free", lambda: self.used("connections") == 0)

    def test_parked_fetches_do_not_stop_their_users_other_consumers(self):
        self.produce_to(self.kafka("operator"), "calm", RECORDS)
        self.cluster.create("empty", replicas=1)
        idle = {"maxWaitMs": 60_000, "minBytes": 1, "topics": [{"topic": "empty", "partitions": [{}] * 9000}]}
        request = Encoder("Fetch", 12).request(idle)
        parked = [self.kafka("app") for _ in range(12)]
        for connection in parked:
            connection.send(request)
        wait_until("they hold half of their share", lambda: self.used("connections") >= 32 * MIB)
        busy = {**fetch(), "topics": [{"topic": "calm", "partitions": [{"partitionMaxBytes": MIB}]}]}
        self.assertGreater(fetched_bytes(self.kafka("app").call("Fetch", 12, busy)), 0)

    def test_fetch_sessions_of_one_user_leave_room_for_others(self):
        encoder, hog = Encoder("Fetch", 13), self.kafka("nobody")
        partition = next(f for f in encoder.section.fields if f.name == "topics").struct.fields[-1]
        many = Elements(5000, b"".join(encoder.element(partition, {"partition": n}) for n in range(5000)))

        def opens(connection, partitions):
            topics = [{"topicId": os.urandom(16), "partitions": partitions}]
            return connection.call("Fetch", 13, {"sessionEpoch": 0, "topics": topics})["sessionId"] != 0

        self.assertEqual([opens(hog, many) for _ in range(12)], [True] * 8 + [False] * 4)
        self.assertTrue(opens(self.kafka("app"), [{}]))

    def test_new_groups_are_refused_at_the_share_and_committed_offsets_stay(self):
        hog, calm = self.kafka("operator"), self.kafka("app")
        self.cluster.create("wide", partitions=100, replicas=1)

        def commit(connection, group, offset=1):
            partitions = [{"partitionIndex": n, "committedOffset": offset, "committedMetadata": "m" * 4000}
                          for n in range(100)]
            response = connection.call("OffsetCommit", 8, {"groupId": group, "generationIdOrMemberEpoch": -1,
                                                           "topics": [{"name": "wide", "partitions": partitions}]})
            return response["topics"][0]["partitions"][0]["errorCode"]

        def settled(*words):
            return wait_until("a coordinator responds", lambda: {commit(*words)} - {14, 15, 16}).pop()

        hog.call("FindCoordinator", 3, {"key": "g"})
        errors = [settled(hog, f"g{n}") for n in range(100)]
        self.assertEqual((errors[:70], set(errors)), ([0] * 70, {0, 28}))
        self.assertLessEqual(self.used("coordinators"), 33 * MIB)
        self.assertEqual((settled(hog, "g0", 2), settled(calm, "calm")), (0, 0))
        condition = 'barnabas_condition{condition="clients_refused",severity="warning"}'
        self.assertEqual(self.metric(self.broker, condition), 1)


class AbandonedWork(SmallNodes):
    def test_requests_that_wait_for_the_worker_stay_charged_after_their_connection(self):
        batches = [{"records": zstd_zeros(127 * MIB)}] * 9 + [{"records": b"x"}] * 3000
        request = Encoder("Produce", 9).request({"acks": 1, "topicData": [{"name": "flood", "partitionData": batches}]})

        def is_refused():
            for _ in range(10):
                with contextlib.suppress(OSError), Kafka(self.broker.port, "operator") as connection:
                    for _ in range(8):
                        connection.send(request)
            return self.metric(self.broker, 'barnabas_client_memory_refusals_total{use="connections"}')

        wait_until("the user is refused", is_refused)
        self.assert_serves()


class Quotas(SmallNodes):
    settings = {"auto.create.topics.enable": "true"}

    def limit(self, quota):
        self.cluster.barnabas("quota", "set", "--user", "app", quota)
        self.addCleanup(self.cluster.barnabas, "quota", "delete", "--user", "app")
        # A forwarded change is applied here before its response, and so is everything before it.
        self.kafka("operator").call("CreateTopics", 7, {"timeoutMs": 10_000, "topics": [
            {"name": self._testMethodName, "numPartitions": 1, "replicationFactor": 1}]})

    def test_new_connections_get_no_records_while_their_user_is_in_debt(self):
        self.produce_to(self.kafka("operator"), "flood", *[RECORDS] * 5)
        self.limit("consumer_byte_rate=1024")
        responses = [self.kafka("app").call("Fetch", 12, fetch()) for _ in range(5)]
        self.assertEqual([fetched_bytes(one) for one in responses], [len(RECORDS), 0, 0, 0, 0])
        self.assertGreater(responses[-1]["throttleTimeMs"], 0)

    def test_a_produce_on_a_new_connection_waits_for_the_debt(self):
        self.limit("producer_byte_rate=1024")
        self.assertEqual(self.produce_to(self.kafka("app"), "calm", RECORDS), [0])
        with Kafka(self.broker.port, "app") as second:
            second.socket.settimeout(2)
            self.assertRaises(TimeoutError, self.produce_to, second, "calm", RECORDS)
        self.assertEqual(self.kafka("operator").offset_at("calm", -1), (0, 1))

    def test_automatic_topic_creation_counts_as_a_mutation(self):
        self.limit("controller_mutation_rate=0.01")
        for name in ("first", "second"):
            self.kafka("app").call("Metadata", 12, {"topics": [{"name": name}]})
        names = {topic["name"] for topic in self.cluster.asked("topic", "list")["topics"]}
        self.assertEqual(names & {"first", "second"}, {"first"})


class Controllers(SmallNodes):
    def create(self, topics, **options):
        response = self.kafka("app").call("CreateTopics", 7, {"timeoutMs": 60_000, "topics": topics, **options})
        return {topic["errorCode"] for topic in response["topics"]}

    def test_too_many_partitions_in_one_request_are_refused_as_a_whole(self):
        topics = [{"name": f"t{n}", "numPartitions": 10_000, "replicationFactor": 1} for n in range(5000)]
        self.assertEqual((self.create(topics, validateOnly=True), self.create(topics)), ({44}, {44}))
        self.assert_serves()

    def test_too_many_topics_in_one_request_are_refused_as_a_whole(self):
        topics = [{"name": f"bad {n:0200}", "numPartitions": 1, "replicationFactor": 1} for n in range(40_000)]
        self.assertEqual(self.create(topics), {44})
        self.assert_serves()

    def test_an_ordinary_user_cannot_rotate_the_audit_log(self):
        topic = {"name": "t", "numPartitions": 1, "replicationFactor": 1,
                 "configs": [{"name": "\1" * 4096, "value": ""}] * 44}
        logs = os.path.join(self.cluster.directory, self.controller.name, "logs")
        for _ in range(50):
            self.create([topic], validateOnly=True)
        self.assertLess(os.path.getsize(os.path.join(logs, "audit.log")), 10 * MIB)
        self.assertEqual({os.path.basename(path) for path in glob.glob(logs + "/audit.log*")} - {"audit.log.excess.1"},
                         {"audit.log", "audit.log.excess"})


if __name__ == "__main__":
    harness.main()
