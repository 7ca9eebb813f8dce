"""The REST API through confluent-kafka's client, serializers and deserializers."""

import hashlib
import importlib
import json
import sys
import uuid
from pathlib import Path

import confluent_kafka.schema_registry as sr
import grpc_tools
import harness
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.schema_registry.schema_registry_client import ConfigCompatibilityLevel, ServerConfig
from confluent_kafka.serialization import MessageField, SerializationContext
from grpc_tools import protoc
from schemacase import FreshClusterTest

ORDERS = SerializationContext("orders", MessageField.VALUE)
# The three ways to an id: registering the schema, looking it up, and taking the latest version.
SERIALIZER_CONFIGS = ({}, {"auto.register.schemas": False},
                      {"auto.register.schemas": False, "use.latest.version": True})
PROTOS = {
    "shop/money.proto": 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }',
    "shop/order.proto": """syntax = "proto3"; package shop;
        import "google/protobuf/timestamp.proto"; import "shop/money.proto";
        message Unused {}
        message Order {
          map<string, int32> counts = 1;
          message Line { string item = 1; Money price = 2; optional string note = 3; }
          repeated Line lines = 2;
          google.protobuf.Timestamp placed = 3;
        }""",
}


def record(name, references=(), **fields):
    """An Avro record. A field's value is its type, or its type and its default."""
    described = [{"name": field, "type": kind[0], "default": kind[1]} if isinstance(kind, tuple)
                 else {"name": field, "type": kind} for field, kind in fields.items()]
    return sr.Schema(json.dumps({"type": "record", "name": name, "fields": described}), "AVRO", list(references))


class RegistryCase(FreshClusterTest):
    brokers = 1

    def setUp(self):
        super().setUp()
        self.cluster.up()
        self.directory = Path(self.cluster.directory)

    def restart(self):
        self.cluster.kill(self.cluster.node("broker", 1))
        self.cluster.up()

    def client(self, path=""):
        return super().client(self.cluster.registry_urls + path, "operator")

    def assert_error(self, code, pattern, call, *args, **kwargs):
        with self.assertRaisesRegex(sr.SchemaRegistryError, pattern) as raised:
            call(*args, **kwargs)
        self.assertEqual((raised.exception.error_code, raised.exception.http_status_code), (code, int(str(code)[:3])))


class Serializers(RegistryCase):
    def test_avro_records_with_a_reference_are_read_after_a_restart(self):
        self.client().register_schema("money", record("Money", cents="long"))
        schema = record("Order", [sr.SchemaReference("Money", "money", 1)], price="Money")
        order = {"price": {"cents": 250}}
        payload = AvroSerializer(self.client(), schema)(order, ORDERS)
        self.restart()
        self.assertEqual(AvroDeserializer(self.client())(payload, ORDERS), order)
        for conf in SERIALIZER_CONFIGS:
            self.assertEqual(AvroSerializer(self.client(), schema, conf=conf)(order, ORDERS), payload)

    def test_a_guid_in_a_header_finds_the_schema(self):
        context = SerializationContext("orders", MessageField.VALUE, headers={})
        conf = {"schema.id.serializer": sr.header_schema_id_serializer}
        order = {"item": "green tea"}
        payload = AvroSerializer(self.client(), record("Order", item="string"), conf=conf)(order, context)
        self.restart()
        self.assertEqual(AvroDeserializer(self.client())(payload, context), order)

    def test_json_records_with_a_reference_are_read_after_a_restart(self):
        self.client().register_schema("money", sr.Schema('{"type": "integer", "minimum": 0}', "JSON"))
        text = json.dumps({"title": "Order", "type": "object", "properties": {"price": {"$ref": "money.json"}}})
        schema = sr.Schema(text, "JSON", [sr.SchemaReference("money.json", "money", 1)])
        payload = JSONSerializer(schema, self.client())({"price": 3}, ORDERS)
        self.restart()
        deserializer = JSONDeserializer(None, schema_registry_client=self.client())
        self.assertEqual(deserializer(payload, ORDERS), {"price": 3})

    def compile_protos(self):
        (self.directory / "shop").mkdir()
        for name, text in PROTOS.items():
            (self.directory / name).write_text(text)
        builtin = Path(grpc_tools.__file__).parent / "_proto"
        self.assertEqual(protoc.main(["protoc", f"-I{self.directory}", f"-I{builtin}",
                                      f"--python_out={self.directory}", *PROTOS]), 0)
        sys.path.append(str(self.directory))
        return importlib.import_module("shop.order_pb2").Order

    def test_protobuf_records_with_imports_are_read_after_a_restart(self):
        order_type = self.compile_protos()
        line = order_type.Line(item="tea", price={"cents": 250}, note="")
        order = order_type(counts={"tea": 2}, lines=[line], placed={"seconds": 7})
        for message in (line, order):
            with self.subTest(message.DESCRIPTOR.name):
                shared = self.client()
                payload = ProtobufSerializer(type(message), shared)(message, ORDERS)
                self.assertEqual(ProtobufDeserializer(type(message), {}, shared)(payload, ORDERS), message)
                self.restart()
                self.assertEqual(ProtobufDeserializer(type(message), {}, self.client())(payload, ORDERS), message)
        for conf in SERIALIZER_CONFIGS:
            self.assertEqual(ProtobufSerializer(order_type, self.client(), conf)(order, ORDERS), payload)
        self.assertEqual(self.client().get_subjects(), ["orders-value", "shop/money.proto"])
        self.assertEqual(self.client().get_versions("orders-value"), [1])
        self.assertIn("message Order", self.client().get_latest_version("orders-value").schema.schema_str)

    def test_a_serializer_works_in_the_context_of_its_url(self):
        self.client().register_schema("other", record("Other"))
        payload = AvroSerializer(self.client("/contexts/.test"), record("Order", n="int"))({"n": 1}, ORDERS)
        for path in ("/contexts/.test", ""):
            self.assertEqual(AvroDeserializer(self.client(path))(payload, ORDERS), {"n": 1})
        self.assertEqual(self.client().get_contexts(), [".", ".test"])


class Client(RegistryCase):
    def test_versions_are_registered_checked_and_listed(self):
        client = self.client()
        first, second, broken = record("R", a="int"), record("R", a="int", b=("int", 0)), record("R", c="int")
        self.assertEqual([client.register_schema("s", schema) for schema in (first, second, first)], [1, 2, 1])
        self.assertTrue(client.test_compatibility("s", second, 1))
        self.assertFalse(client.test_compatibility("s", broken, verbose=True))
        self.assertFalse(client.test_compatibility_all_versions("s", broken))
        self.assert_error(409, "incompatible with an earlier schema", client.register_schema, "s", broken)
        self.assertEqual(client.get_versions("s", offset=1), [2])
        self.assertEqual(self.client().lookup_schema("s", second).version, 2)
        self.assertEqual(client.get_subjects_by_schema_id(2), ["s"])
        self.assertEqual([each.version for each in client.get_schema_versions(2)], [2])
        self.assertEqual(client.get_schema_types(), ["AVRO", "JSON", "PROTOBUF"])

    def test_errors_have_the_codes_and_words_that_applications_expect(self):
        client = self.client()
        client.register_schema("s", record("R"))
        self.assert_error(40401, "Subject .* not found", client.get_versions, "t")
        self.assert_error(40402, "Version .* not found", client.get_version, "s", 2)
        self.assert_error(40403, "Schema .* not found", client.get_schema, 2)
        self.assert_error(42201, "Invalid schema", client.lookup_schema, "s", sr.Schema("{", "AVRO"))
        self.assert_error(42202, "not a valid version", client.get_version, "s", "first")
        self.assert_error(42203, "Invalid compatibility level", client.set_compatibility, "s", "sideways")

    def test_the_guid_is_the_md5_of_the_text_and_the_references(self):
        client = self.client()
        client.register_schema("money", record("Money"))
        client.register_schema("s", record("Order", [sr.SchemaReference("Money", "money", 1)], price="Money"))
        stored = self.client().get_version("s", 1)
        digest = hashlib.md5(stored.schema.schema_str.encode() + b"Moneymoney\0\0\0\1").digest()
        self.assertEqual(stored.guid, str(uuid.UUID(bytes=digest)))
        self.assertEqual(client.get_referenced_by("money", 1), [2])
        self.assert_error(42206, "refers to it", client.delete_subject, "money")

    def test_a_deleted_id_is_not_given_again_after_a_restart(self):
        client = self.client()
        client.register_schema("s", record("R"))
        self.assertEqual(client.delete_subject("s"), [1])
        self.assertEqual(client.get_subjects(deleted_only=True), ["s"])
        self.assertEqual(client.delete_version("s", 1, permanent=True), 1)
        self.restart()
        self.assertEqual(self.client().register_schema("s", record("Other")), 2)

    def test_configs_modes_metadata_and_rules_survive_a_restart(self):
        client = self.client()
        metadata = sr.Metadata(None, sr.MetadataProperties({"owner": "shop"}), None)
        rule = sr.Rule("positive", None, sr.RuleKind.CONDITION, sr.RuleMode.WRITE, "CEL", None, None,
                       "message.a > 0", None, None, None)
        client.set_config("s", ServerConfig(compatibility=ConfigCompatibilityLevel.FULL, default_metadata=metadata))
        client.register_schema("s", sr.Schema('"int"', "AVRO", rule_set=sr.RuleSet(None, [rule])))
        self.assertEqual(client.update_mode("s", "READONLY"), "READONLY")
        self.restart()
        client = self.client()
        found = client.get_latest_with_metadata("s", {"owner": "shop"})
        self.assertEqual(found.schema.rule_set.domain_rules[0].to_dict(), rule.to_dict())
        self.assertEqual((client.get_compatibility("s"), client.get_compatibility()), ("FULL", "BACKWARD"))
        self.assert_error(42205, "read-only", client.delete_config, "s")
        self.assertEqual(client.delete_mode("s"), "READONLY")
        self.assertEqual(client.delete_config("s").compatibility_level, ConfigCompatibilityLevel.FULL)

    def test_a_chunked_body_with_a_media_type_parameter_is_accepted(self):
        rest = self.rest()
        rest.headers["Content-Type"] += "; charset=utf-8"
        self.assertEqual(rest.ok("POST", "/subjects/s/versions", iter([b'{"schema":', b'"\\"int\\""}']))["id"], 1)


if __name__ == "__main__":
    harness.main()
