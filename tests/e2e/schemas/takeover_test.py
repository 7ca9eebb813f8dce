"""The brokers beside another registry that uses `_schemas`, and on a cluster that is not yet upgraded."""

import json
import struct

import harness
import wire
from harness import wait_until
from registry import avro, framed
from schemacase import INVALID_RECORD, STRICT, FreshClusterTest

FIND_COORDINATOR, JOIN_GROUP, LEAVE_GROUP, SYNC_GROUP = 10, 11, 13, 14
GROUP = wire.string("schema-registry")
SESSION_MS = 600_000  # longer than the test, so the member needs no heartbeats
NEW = ("POST", "/subjects/new/versions", {"schema": avro("New")})


class Takeover(FreshClusterTest):
    def ask(self, port, api, body):
        """The response after its error code; None for an error."""
        with wire.Connection(port) as connection:
            response = connection.ask(wire.header(api, 0) + GROUP + body)
        return response[4:] if response[4:6] == b"\0\0" else None

    def join_as_registry(self):
        """Returns a function that leaves the group."""
        first = self.cluster.node("broker", 1)
        found = wait_until("a coordinator", lambda: self.ask(first.port, FIND_COORDINATOR, b""))
        port, = struct.unpack(">i", found[-4:])
        join = struct.pack(">i", SESSION_MS) + wire.string("") + wire.string("sr") + struct.pack(">i", 1)
        joined = wait_until("it joins", lambda: self.ask(port, JOIN_GROUP, join + wire.string("v0") + bytes(4)))
        generation, length = struct.unpack_from(">2xi4xh", joined)
        member = joined[10:12 + length]  # the group's leader
        self.assertTrue(self.ask(port, SYNC_GROUP, struct.pack(">i", generation) + member + bytes(4)))
        return lambda: self.assertTrue(self.ask(port, LEAVE_GROUP, member))

    def store(self, partition, subject, schema_id, text):
        """Writes a first version as Confluent's registry does. Returns the error code and its message."""
        key = {"keytype": "SCHEMA", "subject": subject, "version": 1, "magic": 1}
        value = {"subject": subject, "version": 1, "id": schema_id, "schema": text, "deleted": False}
        code, _, message = self.write(partition, json.dumps(value).encode(),
                                      key=json.dumps(key, separators=(",", ":")).encode())
        return code, message

    def test_the_brokers_take_over_once_the_other_registry_has_left_and_can_hand_back(self):
        self.cluster.up()
        schemas = self.create("_schemas", cleanup_policy="compact")
        leave = self.join_as_registry()
        self.assertEqual(self.store(schemas, "old", 41, avro("Old")), (0, ""))
        for number in (1, 2, 3):
            self.assertEqual(self.rest(number).text_of(41), avro("Old"))
            self.assertEqual(self.rest(number).register("old", avro("Old")), 41)
            self.assert_error(self.rest(number).call(*NEW), 42205, "another schema registry runs.*schema-registry")
        self.wait_condition("schemas_read_only")
        self.assertEqual(self.store(schemas, "later", 50, avro("Later")), (0, ""))

        leave()
        self.assertEqual(self.rest(2).ok(*NEW)["id"], 51)
        code, message = self.store(schemas, "late", 52, avro("Late"))
        self.assertNotEqual(code, 0)
        self.assertIn("schema.registry.owner=other", message)
        self.wait_condition("schemas_read_only", holds=False)

        self.cluster.barnabas("config", "set", "--topic", "_schemas", "schema.registry.owner=other")
        wait_until("clients may produce again", lambda: self.store(schemas, "back", 60, avro("Back"))[0] == 0)
        self.assertEqual(self.rest(3).ok("GET", "/subjects"), ["back", "later", "new", "old"])
        self.assert_error(self.rest(3).call("DELETE", "/subjects/new"), 42205, "owner=other")

    def test_validation_needs_no_listener(self):
        self.cluster.registry_port = 0
        self.cluster.up()
        schemas, orders = self.create("_schemas", cleanup_policy="compact"), self.create("orders", **STRICT)
        self.assertEqual(self.write(orders, framed(7, b"\1"))[0], INVALID_RECORD)
        self.assertEqual(self.store(schemas, "orders-value", 7, '"boolean"'), (0, ""))
        self.assertEqual([self.write(orders, framed(7, payload))[0] for payload in (b"\1", b"\2")], [0, INVALID_RECORD])

    def test_a_topic_that_retention_would_empty_is_not_written(self):
        self.cluster.up()
        schemas = self.create("_schemas", cleanup_policy="delete")
        self.assertEqual(self.store(schemas, "old", 1, avro("Old")), (0, ""))
        rest = self.rest(self.cluster.leader("_schemas"))
        self.assertEqual(rest.text_of(1), avro("Old"))
        self.assert_error(rest.call(*NEW), 42205, "cleanup.policy=compact")
        self.wait_condition("schemas_read_only")
        self.cluster.barnabas("config", "set", "--topic", "_schemas", "cleanup.policy=compact", "--yes")
        wait_until("changes are accepted", lambda: rest.call(*NEW)[0] == 200)


if __name__ == "__main__":
    harness.main()
