"""What the tests of the schema registry share: confluent-kafka's serializers, and records by hand."""

import json
import struct

import confluent_kafka
import confluent_kafka.schema_registry as sr
import datapath
import harness
import secure_clients
import secure_mode
import wire
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from harness import wait_until
from registry import Registry, avro

TYPES = ("AVRO", "JSON", "PROTOBUF")
INVALID_RECORD = 87
VALIDATED = {"confluent_value_schema_validation": "true"}
STRICT = {**VALIDATED, "schema_validation_level": "strict"}


def message_class(version):
    """`version` is the name of an unused field."""
    file = descriptor_pb2.FileDescriptorProto(name="named.proto", syntax="proto3")
    message = file.message_type.add(name="Named")
    for number, name in enumerate(("name", version), 1):
        message.field.add(name=name, number=number, type="TYPE_STRING", label="LABEL_OPTIONAL")
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("Named"))


def serialize(client, kind, context, name, version="first", conf=None):
    """A record `Named` with the string `name`. Each version is another schema, compatible with the others."""
    if kind == "PROTOBUF":
        named = message_class(version)
        return ProtobufSerializer(named, client, conf)(named(name=name), context)
    if kind == "AVRO":
        return AvroSerializer(client, avro("Named", version, name="string"), conf=conf)({"name": name}, context)
    text = json.dumps({"title": "Named", "description": version, "type": "object",
                       "properties": {"name": {"type": "string"}}})
    return JSONSerializer(text, client, conf=conf)({"name": name}, context)


def deserialize(client, kind, message):
    """The name in a record."""
    context = value_of(message.topic(), message.headers())
    if kind == "PROTOBUF":
        return ProtobufDeserializer(message_class("first"), {}, client)(message.value(), context).name
    reader = AvroDeserializer(client) if kind == "AVRO" else JSONDeserializer(None, schema_registry_client=client)
    return reader(message.value(), context)["name"]


def value_of(topic, headers=None):
    return SerializationContext(topic, MessageField.VALUE, headers)


def id_in(value):
    return struct.unpack_from(">i", value, 1)[0]


def produce_request(topic, values, key=None, codec=datapath.NONE):
    records = [datapath.Record(delta, 1_700_000_000_000, key, value) for delta, value in enumerate(values)]
    return wire.produce(topic, datapath.batch(records, codec), version=8)


def produce_result(topic, response):
    """The error code, the message for each refused record by its index, and the message for the batch."""
    reader = datapath.Reader(response, 18 + len(topic))

    def text():
        return reader.take(max(0, *reader.unpack("h"))).decode()

    code, count = reader.unpack("h24xi")
    return code, {reader.unpack("i")[0]: text() for _ in range(count)}, text()


class SchemaTest(harness.ClusterTest):
    controllers, registry = 1, True
    settings = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 3,
                "transaction.state.log.num.partitions": 1, "log.cleaner.backoff.ms": 50}

    def rest(self, number=1):
        return Registry.of(self.cluster, self.cluster.node("broker", number))

    def client(self, url=None, user="app"):
        """A new client, so that its cache is empty."""
        login = secure_clients.registry(user) if secure_mode.ON else {}
        return self.enterContext(sr.SchemaRegistryClient({
            "url": url or self.cluster.registry_urls, "retries.wait.ms": 20, "retries.max.wait.ms": 100, **login}))

    def producer(self, **settings):
        return confluent_kafka.Producer({
            "bootstrap.servers": self.cluster.bootstrap, "log_level": 0, "retry.backoff.ms": 10,
            "retry.backoff.max.ms": 100, "reconnect.backoff.max.ms": 200,
            **{key.replace("_", "."): value for key, value in settings.items()}})

    def send(self, producer, topic, *values, headers=None):
        """The error code of each record."""
        producer.list_topics(topic, 30)
        return self.deliver(producer, topic, *values, headers=headers)

    def deliver(self, producer, topic, *values, headers=None):
        """As send(), while brokers are killed: list_topics() picks one broker, and waits for it even if it dies."""
        codes = [None] * len(values)
        for index, value in enumerate(values):
            producer.produce(topic, value, partition=0, headers=headers, on_delivery=lambda error, _, index=index:
                             codes.__setitem__(index, error.code() if error else 0))
        self.assertEqual(producer.flush(60), 0)
        return codes

    def consume(self, topic, count):
        with confluent_kafka.Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": "unused",
                                       "enable.auto.commit": False, "fetch.wait.max.ms": 10}) as consumer:
            consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
            return consumer.consume(count, 30)

    def create(self, topic, replicas=None, **configs):
        """Returns the partition, once its leader serves it."""
        self.cluster.create(topic, replicas=replicas or self.brokers, **configs)
        partition = datapath.Partition(self.cluster.leader_node(topic).port, topic)
        wait_until(f"the leader serves {topic}", lambda: partition.list_offset(datapath.LATEST)[0] == 0)
        return partition

    def write(self, partition, *values, **options):
        """Produces one batch by hand. See produce_result()."""
        with wire.Connection(partition.port) as connection:
            return produce_result(partition.topic, connection.ask(produce_request(partition.topic, values, **options)))

    def wait_condition(self, name, holds=True):
        wait_until(f"status {'shows' if holds else 'no longer shows'} {name}", lambda: holds == (
            name in self.cluster.barnabas("status", "--format", "json", check=False).stdout), every=0.1)

    def assert_error(self, response, code, pattern=""):
        status, document = response
        self.assertEqual((status, document.get("error_code")), (int(str(code)[:3]), code), document)
        self.assertRegex(document["message"], pattern or ".")


class FreshClusterTest(SchemaTest):
    """Each case has a cluster of its own, which it starts."""

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        self.cluster = harness.Barnabas(self.controllers, self.brokers, self.settings)
        self.cluster.enable_registry()
        self.addCleanup(lambda: [self.cluster.kill(node) for node in self.cluster.nodes])
