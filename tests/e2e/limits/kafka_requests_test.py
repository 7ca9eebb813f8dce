"""The largest and the most repetitive request of every Kafka API, made from its schema, leave a small node serving."""

import struct

import harness
import wire
from schemas import APIS, Elements, Encoder
from small_nodes import MIB, USERS, Kafka, SmallNodes, zstd_zeros

LONGEST_STRING = 32_767
# Just below what such a node takes of any API but Produce and Fetch, and of these two.
MOST_BYTES, MOST_ENTRIES, MOST_DATA_ENTRIES = 15 * MIB, 99_000, 29_000
TEXT_MARK, NUMBER_MARK = b"@@@@@@@", 0x40414243
# Values that take a request past its first checks, and keep it from waiting.
PLAUSIBLE = {"acks": 1, "timeoutMs": 5000, "sessionTimeoutMs": 6000, "rebalanceTimeoutMs": 100,
             "transactionTimeoutMs": 1000, "resourceType": 2, "partitionMaxBytes": MIB, "numPartitions": 1,
             "replicationFactor": 1, "validateOnly": True, "generationIdOrMemberEpoch": -1, "memberId": "",
             "groupInstanceId": None, "cursor": None, "includeDocumentation": True, "includeSynonyms": True}


class Requests(Encoder):
    def __init__(self, api, version, topic_id):
        super().__init__(api, version)
        self.topic_id = topic_id
        self.most_entries = MOST_DATA_ENTRIES if api in ("Produce", "Fetch") else MOST_ENTRIES

    def paths(self, fields, wanted):
        for field in self.present(fields):
            if wanted(field):
                yield (field,)
            if field.struct:
                yield from ((field, *rest) for rest in self.paths(field.struct.fields, wanted))

    def plausible(self, field, text, number):
        if field.name in PLAUSIBLE:
            return PLAUSIBLE[field.name]
        if field.struct:
            return {one.name: self.member(one, text, number) for one in self.present(field.struct.fields)}
        return {"string": text, "uuid": self.topic_id, "int32": number}.get(field.type)

    def member(self, field, text, number):
        return [] if field.is_array else self.plausible(field, text, number)

    def with_value(self, path, value, text="flood"):
        """A request with one element in each array on the way to the last field, which has `value`."""
        def fill(fields, rest):
            values = {one.name: self.member(one, text, None) for one in self.present(fields)}
            if len(rest) > 1:
                inner = fill(rest[0].struct.fields, rest[1:])
                values[rest[0].name] = [inner] if rest[0].is_array else inner
            elif rest:
                values[rest[0].name] = value
            return values

        return self.request(fill(self.section.fields, path))

    def repeated(self, field, count, text="flood"):
        one = self.element(field, self.plausible(field, text, 0))
        count = min(count, MOST_BYTES // max(len(one), 1))
        return Elements(count, one * count)

    def distinct(self, field, count, text=""):
        one = self.element(field, self.plausible(field, TEXT_MARK + text.encode(), NUMBER_MARK))
        count, mark = min(count, MOST_BYTES // max(len(one), 1)), struct.pack(">i", NUMBER_MARK)
        return Elements(count, b"".join(one.replace(mark, struct.pack(">i", n)).replace(TEXT_MARK, b"t%06d" % n)
                                        for n in range(count)))

    def all(self):
        long = "x" * (LONGEST_STRING - len(TEXT_MARK))
        yield "long strings", self.with_value((), None, long)
        for path in self.paths(self.section.fields, lambda field: field.is_array):
            name, last = ".".join(field.name for field in path), path[-1]
            yield f"{name}: repeats", self.with_value(path, self.repeated(last, self.most_entries))
            yield f"{name}: distinct", self.with_value(path, self.distinct(last, self.most_entries))
            yield f"{name}: too many", self.with_value(path, self.repeated(last, 2_000_000, text=""))
            yield f"{name}: long names", self.with_value(path, self.distinct(last, MOST_BYTES // len(long), long))
            yield f"{name}: under long names", self.with_value(path, self.distinct(last, 500), long)
        for path in self.paths(self.section.fields, lambda field: field.type in ("bytes", "records")):
            yield f"{path[-1].name}: large", self.with_value(path, bytes(MOST_BYTES))


class Generated(SmallNodes):
    def test_every_api_for_every_user(self):
        client = self.kafka("app")
        topic_id = client.call("Metadata", 12, {"topics": [{"name": "flood"}]})["topics"][0]["topicId"]
        client.call("FindCoordinator", 3, {"key": "flood"})
        client.call("FindCoordinator", 3, {"key": "flood", "keyType": 1})
        served = {one["apiKey"]: one["maxVersion"] for one in client.call("ApiVersions", 0, {})["apiKeys"]}
        # The last one deletes the topic.
        apis = sorted((api for api in APIS.values() if api.number in served),
                      key=lambda api: (api.name == "DeleteTopics", api.number))
        self.assertEqual(len(apis), len(served))
        for api in apis:
            for what, request in Requests(api.name, served[api.number], topic_id).all():
                for user in USERS:
                    with Kafka(self.broker.port, user) as connection:
                        connection.exchange(request)
                self.assert_serves(f"{api.name}, {what}")


class Largest(SmallNodes):
    def test_the_largest_produce_is_appended(self):
        batch = wire.batch(wire.record(bytes(100_000)))
        self.assertEqual(self.produce_to(self.kafka("operator"), "flood", *[batch] * 1000), [0] * 1000)
        self.assert_serves()

    def test_the_most_compressed_produce_gets_a_retriable_error_after_its_first_batches(self):
        errors = self.produce_to(self.kafka("operator"), "flood", *[zstd_zeros(127 * MIB)] * 400)
        self.assertEqual(errors, [0] * 9 + [7] * 391)
        self.assert_serves()

    def test_too_many_entries_are_an_invalid_request_where_the_response_can_say_so(self):
        members = Encoder("LeaveGroup", 5)
        many = Elements(200_000, members.struct(members.section.fields[-1].struct.fields, {}) * 200_000)
        response = self.kafka("operator").call("LeaveGroup", 5, {"groupId": "g", "members": many})
        self.assertEqual(response["errorCode"], 42)

    def test_a_request_that_the_node_cannot_hold_closes_its_connection(self):
        self.assertIsNone(self.kafka("operator").call("Metadata", 12, {"topics": [{"name": "x" * 32_000}] * 3000}))
        self.assert_serves()


if __name__ == "__main__":
    harness.main()
