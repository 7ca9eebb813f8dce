"""`barnabas produce --schema` and `consume --decode`, with confluent-kafka's serializers on the other side."""

import decimal
import importlib
import json
import sys
from pathlib import Path

import confluent_kafka
import confluent_kafka.schema_registry as sr
import harness
from clicase import CliTest
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from grpc_tools import protoc

BIG = 2**53 + 1
AVRO = json.dumps({"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"}, {"name": "note", "type": ["null", "string"]},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}}]})
JSON_SCHEMA = json.dumps({"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}}})
PROTOS = {"money.proto": 'syntax = "proto3"; message Money { int64 cents = 1; }',
          "order.proto": 'syntax = "proto3"; import "money.proto";'
                         'message Unused {} message Order { Money price = 1; }'}


class SchemaRecords(CliTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        address = f"127.0.0.1:{harness.free_ports(1)}"
        cls.url = "http://" + address
        cls.settings = {"schema.registry.listener": address, "schema.registry.topic.replication.factor": 1,
                        "offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1}
        super().setUpClass()
        cls.cluster.barnabas("schema", "list")  # waits until the registry serves

    def setUp(self):
        self.registry = self.enterContext(sr.SchemaRegistryClient({"url": self.url}))

    def topic_with(self, topic, text):
        self.create(topic, replicas=1)
        self.run_cli("schema", "register", topic + "-value", "-", "--type", "avro", stdin=text)

    def consume(self, topic, *flags, **options):
        return self.run_cli("consume", topic, "-o", "start", "-e", *flags, **options).splitlines()

    def exchange(self, topic, serializer, deserializer, value, line, *flags):
        """`value` is what the library sends and gets, and `line` the same for the CLI."""
        self.create(topic, replicas=1)
        config = {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0}
        producer = confluent_kafka.Producer(config)
        for conf in ({}, {"schema.id.serializer": sr.header_schema_id_serializer}):
            context = SerializationContext(topic, MessageField.VALUE, [])
            producer.produce(topic, serializer(conf)(value, context), "plain key", headers=context.headers)
        self.assertEqual(producer.flush(60), 0)
        self.assertEqual(self.consume(topic, "--decode", "-f", "%k %v\\n"), ["plain key " + line] * 2)

        self.run_cli("produce", topic, "--schema", topic + "-value", *flags, stdin=line + "\n")
        consumer = confluent_kafka.Consumer({**config, "group.id": topic, "enable.auto.commit": False,
                                             "fetch.wait.max.ms": 10})
        self.addCleanup(consumer.close)
        consumer.assign([confluent_kafka.TopicPartition(topic, 0, 2)])
        stored = consumer.poll(60).value()
        self.assertEqual(deserializer(stored, SerializationContext(topic, MessageField.VALUE)), value)

    def test_avro(self):
        self.exchange("avro", lambda conf: AvroSerializer(self.registry, AVRO, conf=conf),
                      AvroDeserializer(self.registry),
                      {"id": BIG, "note": "zoë", "price": decimal.Decimal("12345678901234567890.10")},
                      f'{{"id":{BIG},"note":"zoë","price":12345678901234567890.10}}')

    def test_json_schema(self):
        self.exchange("json", lambda conf: JSONSerializer(JSON_SCHEMA, self.registry, conf=conf),
                      JSONDeserializer(None, schema_registry_client=self.registry), {"id": BIG}, f'{{"id":{BIG}}}')

    def test_protobuf_with_an_import(self):
        directory = Path(self.cluster.directory)
        for name, text in PROTOS.items():
            (directory / name).write_text(text)
        self.assertEqual(protoc.main(["protoc", f"-I{directory}", f"--python_out={directory}", *PROTOS]), 0)
        sys.path.append(str(directory))
        order = importlib.import_module("order_pb2").Order
        self.exchange("proto", lambda conf: ProtobufSerializer(order, self.registry, conf), ProtobufDeserializer(order),
                      order(price={"cents": BIG}), f'{{"price":{{"cents":"{BIG}"}}}}', "--message", "Order")

    def test_a_bad_line_ends_the_input_and_names_the_field(self):
        self.topic_with("lines", AVRO)
        good = '{"id":1,"note":null,"price":1.50}'
        self.run_cli("produce", "lines", "--schema", "lines-value:1", exit_code=9,
                     stdin=f'{good}\r\n\n{{"id":"x","note":null,"price":1}}\n{good}\n')
        self.assertRegex(self.said, r"line 3: the value does not match lines-value:1: .*\bid\b")
        self.run_cli("produce", "lines", "--schema", "lines-value", exit_code=1, stdin=good[:-1] + ',"extra":1}\n')
        self.assertIn("extra", self.said)
        self.assertEqual(self.consume("lines", "--registry", self.url), [good])

    def test_keys_and_contexts(self):
        self.create("keyed", replicas=1)
        for part, text in ("key", '"long"'), ("value", '"string"'):
            self.run_cli("schema", "register", ":.eu:keyed-" + part, "-", "--type", "avro", stdin=text)
        words = ("produce", "keyed", "--key-schema", ":.eu:keyed-key", "--schema", ":.eu:keyed-value:1", "-k", "\\t")
        self.run_cli(*words, stdin='7\t"seven"\n"no key"\n', exit_code=9)
        self.assertIn("line 2: it has no key", self.said)
        (found,) = map(json.loads, self.consume("keyed", "--decode", "--format", "json"))
        self.assertEqual([found[field] for field in ("key", "key_schema_id", "value", "value_schema_id")],
                         ["7", 1, '"seven"', 2])
        self.assertEqual(self.consume("keyed", "--raw-keys", "-f", "%k%v\\n"), ['\0\0\0\0\1\x0e"seven"'])

    def test_ids_are_those_of_the_context_in_which_the_topic_validates(self):
        self.create("twin", replicas=1)
        self.run_cli("config", "set", "--topic", "twin", "confluent.value.schema.validation=true",
                     "confluent.schema.validation.context.name=.twin")
        words = ("-", "--type", "avro")
        taken = self.asked("schema", "register", "twin-value", *words, stdin='"double"')["id"]
        for number in range(taken):
            self.run_cli("schema", "register", ":.twin:twin-value", *words,
                         stdin=json.dumps({"type": "string", "number": number}))
        self.run_cli("produce", "twin", "--schema", ":.twin:twin-value", stdin='"1234567"\n')
        self.assertEqual(self.consume("twin", "--decode"), ['"1234567"'])

    def test_decoding_is_opt_in_and_reports_what_it_cannot_decode(self):
        self.topic_with("mixed", '"string"')
        self.run_cli("produce", "mixed", stdin="plain\n\0\1\1\1\1unknown\n")
        self.run_cli("produce", "mixed", "--schema", "mixed-value", stdin='"ok"\n')
        self.assertEqual(self.run_cli("consume", "mixed", "-o", "start", "-e", "-f", "%V ",
                                      environment={"BARNABAS_REGISTRY": self.url}), "5 12 8 ")
        decoded = ["plain", "\0\1\1\1\1unknown", '"ok"']
        self.assertEqual(self.consume("mixed", "--decode", exit_code=9), decoded)
        self.assertRegex(self.said, r"offset 0: it has no schema id\n.*offset 1: 40403.*\n.*could not decode 2 records")
        self.assertEqual(["value_error" in json.loads(line) for line in self.consume(
            "mixed", "--decode", "--format", "json", exit_code=9)], [True, True, False])
        self.run_cli("config", "set", "--group", "workers", "share.auto.offset.reset=earliest")
        self.assertEqual(self.run_cli("share", "consume", "workers", "mixed", "-n", 3, "--decode",
                                      exit_code=9).splitlines(), decoded)

    def test_a_refused_record_points_to_the_topics_rules(self):
        self.topic_with("strict", '"string"')
        self.run_cli("topic", "alter", "strict", "-c", "confluent.value.schema.validation=true")
        harness.wait_until("the topic validates", lambda: "the topic validates schemas" in self.cluster.barnabas(
            "produce", "strict", stdin="plain\n", check=False).stderr)
        self.run_cli("produce", "strict", "--schema", "strict-value", stdin='"ok"\n')


if __name__ == "__main__":
    harness.main()
