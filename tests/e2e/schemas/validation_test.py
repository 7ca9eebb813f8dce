"""Topics that refuse records without a registered schema, or that do not fit it."""

import confluent_kafka
import confluent_kafka.schema_registry as sr
import datapath
import harness
import wire
from harness import wait_until
from registry import avro, framed
from schemacase import (
    INVALID_RECORD,
    STRICT,
    TYPES,
    VALIDATED,
    SchemaTest,
    deserialize,
    produce_request,
    produce_result,
    serialize,
    value_of,
)


class Validation(SchemaTest):
    def names(self, topic, kind, count):
        client = self.client()
        return [deserialize(client, kind, message) for message in self.consume(topic, count)]

    def records(self, topic, *names):
        client = self.client()
        return [serialize(client, "AVRO", value_of(topic), name) for name in names]

    def test_the_id_level_checks_the_subject_and_the_strict_level_the_bytes_too(self):
        producer, client = self.producer(), self.client()
        for kind in TYPES:
            for level, configs in (("id", VALIDATED), ("strict", STRICT)):
                with self.subTest(kind=kind, level=level):
                    topic = f"{kind}-{level}"
                    self.create(topic, **configs)
                    good = serialize(client, kind, value_of(topic), "good")
                    foreign = serialize(client, kind, value_of("other-" + kind), "foreign", version="other")
                    values = [good, b"no id", framed(999_999, good[5:]), foreign, good[:-2], None]
                    self.assertEqual([self.send(producer, topic, value)[0] for value in values],
                                     [0, *[INVALID_RECORD] * 3, INVALID_RECORD if level == "strict" else 0, 0])
                    self.assertEqual(self.names(topic, kind, 1), ["good"])

    def test_a_refusal_names_the_record_and_the_field_with_every_codec(self):
        partition = self.create("named", **STRICT)
        schema_id = self.rest().register("named-value", avro("Order", count="int", paid="boolean"))
        good, bad = framed(schema_id, b"\2\1"), framed(schema_id, b"\2\7")
        for codec in range(len(datapath.COMPRESS)):
            with self.subTest(codec=codec):
                code, by_record, message = self.write(partition, good, bad, good, codec=codec)
                self.assertEqual((code, list(by_record)), (INVALID_RECORD, [1]))
                self.assertRegex(by_record[1], f"value does not fit schema id {schema_id}.*paid")
                self.assertRegex(message, "[Rr]ecord 1.*paid")
                self.assertEqual(self.write(partition, good, good, codec=codec)[0], 0)
        self.assertEqual([record.value for record in partition.read()], [good] * 2 * len(datapath.COMPRESS))

    def test_a_batch_that_waits_for_its_schema_keeps_its_place(self):
        partition = self.create("ordered", **STRICT)
        known, = self.records("ordered", "known")
        self.assertEqual(self.write(partition, known)[0], 0)
        new = serialize(self.client(), "AVRO", value_of("ordered"), "new", version="second")
        values = [new, known, framed(999_999, b""), known, new]
        with wire.Connection(partition.port) as connection:
            for value in values:
                connection.send(produce_request("ordered", [value]))
            self.assertEqual([produce_result("ordered", connection.answer())[0] for _ in values],
                             [0, 0, INVALID_RECORD, 0, 0])
        self.assertEqual([record.value for record in partition.read()], [known, new, known, known, new])

    def test_an_idempotent_producer_continues_in_order_after_a_refusal(self):
        partition = self.create("idempotent", **STRICT)
        good = self.records("idempotent", *map(str, range(12)))
        values = [*good[:4], good[0][:-1], *good[4:8], framed(999_999, b""), *good[8:]]
        producer = self.producer(enable_idempotence=True, batch_num_messages=1, compression_type="zstd")
        self.assertEqual(self.send(producer, "idempotent", *values),
                         [0 if value in good else INVALID_RECORD for value in values])
        self.assertEqual([record.value for record in partition.read()], good)

    def test_a_transactional_producer_aborts_after_a_refusal_and_continues(self):
        self.create("transactional", **STRICT)
        aborted, committed = self.records("transactional", "aborted", "committed")
        producer = self.producer(transactional_id="validated")
        producer.init_transactions(60)

        def commits(*values):
            producer.begin_transaction()
            for value in values:
                self.send(producer, "transactional", value)
            try:
                producer.commit_transaction(60)
            except confluent_kafka.KafkaException as error:
                self.assertTrue(error.args[0].txn_requires_abort(), error)
                producer.abort_transaction(60)
                return False
            return True

        self.assertFalse(commits(aborted, aborted[:-1]))
        # librdkafka skips the refused sequence number, and bumps its epoch only when the broker reports that gap.
        self.assertTrue(commits(committed) or commits(committed))
        self.assertEqual(self.names("transactional", "AVRO", 1), ["committed"])

    def test_a_guid_in_a_header_names_the_schema(self):
        producer, client = self.producer(), self.client()
        conf = {"schema.id.serializer": sr.header_schema_id_serializer}
        for kind in TYPES:
            with self.subTest(kind):
                topic = "guid-" + kind
                self.create(topic, **STRICT)
                context = value_of(topic, {})
                value = serialize(client, kind, context, "in a header", conf=conf)
                unknown = {"__value_schema_id": b"\1" + bytes(17)}
                cases = [(value, context.headers), (value[:-2], context.headers), (value, unknown), (value, None)]
                self.assertEqual([self.send(producer, topic, value, headers=headers)[0] for value, headers in cases],
                                 [0, *[INVALID_RECORD] * 3])
                self.assertEqual(self.names(topic, kind, 1), ["in a header"])

    def test_record_name_strategies_choose_the_subject(self):
        client = self.client()
        strategies = {"RecordNameStrategy": sr.record_subject_name_strategy,
                      "TopicRecordNameStrategy": sr.topic_record_subject_name_strategy}
        for topic, strategy in strategies.items():
            partition = self.create(topic, **VALIDATED, confluent_value_subject_name_strategy=topic)
            for subject in (topic + "-value", "Named", topic + "-Named"):  # three types share each subject
                self.rest().ok("PUT", f"/config/{subject}", {"compatibility": "NONE"})
            for kind in TYPES:
                with self.subTest(strategy=topic, kind=kind):
                    good = serialize(client, kind, value_of(topic), "a", topic, {"subject.name.strategy": strategy})
                    self.assertEqual(self.write(partition, good), (0, {}, ""))
                    by_topic = serialize(client, kind, value_of(topic), "a", "by_topic")
                    code, by_record, _ = self.write(partition, by_topic)
                    self.assertEqual(code, INVALID_RECORD)
                    self.assertRegex(by_record[0], "is not in subject .*Named")

    def test_settings_and_deletions_take_effect_at_runtime(self):
        partition = self.create("switched")
        good, = self.records("switched", "good")

        def wait_for(code, value, key=None):
            wait_until(f"{value} gets {code}", lambda: self.write(partition, value, key=key)[0] == code)

        def configure(setting):
            self.cluster.barnabas("config", "set", "--topic", "switched", setting)

        self.assertEqual(self.write(partition, b"anything")[0], 0)
        configure("confluent.value.schema.validation=true")
        wait_for(INVALID_RECORD, b"anything")
        self.assertEqual(self.write(partition, good[:-1], key=b"anything")[0], 0)
        configure("schema.validation.level=strict")
        wait_for(INVALID_RECORD, good[:-1])
        configure("confluent.key.schema.validation=true")
        wait_for(INVALID_RECORD, good, key=good)
        self.rest(2).register("switched-key", avro("Named", "first", name="string"))
        self.assertEqual(self.write(partition, good, key=good)[0], 0)
        self.rest(3).ok("DELETE", "/subjects/switched-value")
        wait_for(INVALID_RECORD, good)
        configure("confluent.value.schema.validation=false")
        wait_for(0, b"anything")


if __name__ == "__main__":
    harness.main()
