"""Schemas as applications write them, on topics with strict validation, and values that must not change."""

import base64
import json
from pathlib import Path

import harness
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from grpc_tools import protoc
from registry import avro, framed
from schemacase import INVALID_RECORD, STRICT, VALIDATED, SchemaTest

EDITION = """edition = "2023";
message Event {
  int32 count = 1;
  string name = 2 [features.field_presence = LEGACY_REQUIRED];
  Event parent = 3 [features.message_encoding = DELIMITED];
  reserved old;
}"""


class OrdinarySchemas(SchemaTest):
    def produce(self, topic, line, *flags):
        return self.cluster.barnabas("produce", topic, "--schema", topic + "-value", *flags, stdin=line + "\n",
                                     check=False)

    def decoded(self, topic):
        return self.cluster.barnabas("consume", topic, "-o", "start", "-e", "--decode").stdout.splitlines()

    def test_an_amount_is_stored_as_meant_or_refused(self):
        partition = self.create("pay", **STRICT)
        schema_id = self.rest().register("pay-value", avro(
            "Pay", amount={"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}))
        self.assertEqual(self.produce("pay", '{"amount":"12.50"}').returncode, 0)
        self.assertIn('field amount: expected a decimal like 12.50, found "12,50"',
                      self.produce("pay", '{"amount":"12,50"}').stderr)
        self.assertEqual(self.produce("pay", '{"amount":"N "}', "--avro-json").returncode, 0)
        code, by_record, _ = self.write(partition, framed(schema_id, b"\x0a12,50"))
        self.assertEqual(code, INVALID_RECORD)
        self.assertRegex(by_record[0], "field amount: .*precision of 9")
        self.assertEqual(self.decoded("pay"), ['{"amount":12.50}', '{"amount":200.00}'])

    def test_patterns_and_the_meta_schema_are_enforced(self):
        partition = self.create("people", **STRICT)
        schema_id = self.rest().register("people-value", json.dumps({"properties": {
            "name": {"pattern": r"^(?! )[\p{Letter} ]{1,2048}$"},
            "form": {"$ref": "http://json-schema.org/draft-07/schema#"}}}), "JSON")
        values = [{"name": "Zoë", "form": {"type": "null"}}, {"name": " Zoë"}, {"form": {"type": 1}}]
        self.assertEqual([self.write(partition, framed(schema_id, json.dumps(value).encode()))[0] for value in values],
                         [0, INVALID_RECORD, INVALID_RECORD])

    def test_an_edition_goes_to_and_from_a_real_library(self):
        directory = Path(self.cluster.directory)
        (directory / "event.proto").write_text(EDITION)
        self.assertEqual(protoc.main(["protoc", f"-I{directory}", f"-o{directory / 'event.set'}", "event.proto"]), 0)
        file, = descriptor_pb2.FileDescriptorSet.FromString((directory / "event.set").read_bytes()).file
        partition = self.create("events", **STRICT)
        schema_id = self.rest().register("events-value", base64.b64encode(file.SerializeToString()).decode(),
                                         "PROTOBUF")
        served = self.rest().ok("GET", f"/schemas/ids/{schema_id}?format=serialized")["schema"]
        loaded = descriptor_pool.DescriptorPool().AddSerializedFile(base64.b64decode(served))
        event = message_factory.GetMessageClass(loaded.message_types_by_name["Event"])
        value = framed(schema_id, b"\0" + event(count=0, name="a", parent={"name": "b"}).SerializeToString())
        self.assertEqual([self.write(partition, one)[0] for one in (value, framed(schema_id, b"\0\x08\x01"))],
                         [0, INVALID_RECORD])
        line, = self.decoded("events")
        self.assertEqual(line, '{"count":0,"name":"a","parent":{"name":"b"}}')
        self.assertEqual(self.produce("events", line).returncode, 0)
        self.assertEqual([record.value for record in partition.read()], [value, value])

    def test_a_subject_keeps_its_names_once_validation_is_on_again(self):
        row = {**json.loads(avro("Value", id="long")), "namespace": "shop-db.orders"}
        self.assert_error(self.rest().call("POST", "/subjects/rows-value/versions", {"schema": json.dumps(row)}),
                          42201, "validateNewSchemas=false")
        for validates in ("false", "true"):
            self.cluster.barnabas("schema", "config", "rows-value", "--validate-new-schemas", validates)
            row["fields"].append({"name": "is_" + validates, "type": "int", "default": 0})
            self.rest().register("rows-value", json.dumps(row))
        self.assertEqual(self.rest().ok("GET", "/subjects/rows-value/versions"), [1, 2])

    def test_an_unenforceable_schema_is_reported_and_its_records_pass(self):
        partition = self.create("codes", **VALIDATED)
        schema_id = self.rest().register("codes-value", '{"pattern":"^a++$","maxLength":2}', "JSON")
        changed = self.cluster.barnabas("config", "set", "--topic", "codes", "schema.validation.level=strict")
        self.assertRegex(changed.stderr, r"warning: .* codes-value:1: .*\^a\+\+")
        self.wait_condition("schemas_not_enforced")
        self.assertIn("version 1 of 'codes-value'",
                      self.cluster.barnabas("doctor", self.cluster.bootstrap, "--format", "json", check=False).stdout)
        harness.wait_until("the topic is strict", lambda: self.write(
            partition, framed(schema_id, b'"aaa"'))[0] == INVALID_RECORD)
        self.assertEqual(self.write(partition, framed(schema_id, b'"aa"'))[0], 0)
        wider = {"schemaType": "JSON", "schema": '{"pattern":"^a++$"}'}
        harness.wait_until("broker 1 knows that the topic is strict", lambda: self.rest().call(
            "POST", "/compatibility/subjects/codes-value/versions", wider)[0] == 422)
        self.assert_error(self.rest().call("POST", "/subjects/codes-value/versions", wider), 42201, "could not enforce")
        self.rest().ok("DELETE", "/subjects/codes-value")
        self.wait_condition("schemas_not_enforced", holds=False)


if __name__ == "__main__":
    harness.main()
