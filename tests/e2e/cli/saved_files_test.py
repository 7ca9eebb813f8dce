"""Files and addresses as people save and type them, and batches that a consumer cannot read."""

import gzip
import json
import subprocess

import harness
import wire
from clicase import CliTest


def saved_forms(text):
    crlf = text.replace("\n", "\r\n")
    return [text.encode(), crlf.encode(), crlf.encode("utf-8-sig"), text.replace("\n", "\r").encode()]


class SavedFiles(CliTest):
    controllers, brokers = 1, 1

    def tool(self, name, *words, **options):
        return self.run_cli(name, "--bootstrap-server=PLAINTEXT://" + self.cluster.bootstrap, *words, **options)

    def save(self, data):
        path = f"{self.cluster.directory}/input"
        with open(path, "wb") as out:
            out.write(data)
        return path

    def feed(self, data, *words):
        subprocess.run(self.cluster.tool("barnabas", *words, f"PLAINTEXT://{self.cluster.bootstrap}"),
                       input=data, check=True, capture_output=True, timeout=60)

    def records(self, topic):
        lines = self.run_cli("consume", topic, "-o", "start", "-e", "--format", "json").splitlines()
        return [(record["key"], record["value"]) for record in map(json.loads, lines)]

    def test_lines_give_the_same_records_however_they_are_saved(self):
        self.create("lines", replicas=1)
        forms = saved_forms("zoë:1\nli:二\n")
        for data in forms:
            self.feed(data, "produce", "lines", "-k", ":", "--bootstrap")
            self.feed(data, "kafka-console-producer", "--topic", "lines", "--property", "parse.key=true",
                      "--property", "key.separator=:", "--bootstrap-server")
        self.assertEqual(self.records("lines"), [("zoë", "1"), ("li", "二")] * 2 * len(forms))

    def test_a_layout_keeps_the_bytes(self):
        self.create("exact", replicas=1)
        self.feed(b"\xef\xbb\xbfa:1\r\n", "produce", "exact", "-f", "%k:%v", "--bootstrap")
        self.feed(b"b:2\r\n", "produce", "exact", "-f", "%k:%v\\r\\n", "--bootstrap")
        self.assertEqual(self.records("exact"), [("\ufeffa", "1\r"), ("b", "2")])

    def test_json_and_csv_give_the_same_result_however_they_are_saved(self):
        self.create("plans", replicas=1)
        self.run_cli("produce", "plans", stdin="x\n" * 9)
        for data in saved_forms("plans,0,7,\n"):
            self.assertEqual(self.tool("kafka-consumer-groups", "--reset-offsets", "--group", "g", "--export",
                                       "--from-file", self.save(data)), "plans,0,7\n\n")
        for data in saved_forms('{"partitions": [\n{"topic": "plans", "partition": 0, "offset": "3"}]}\n'):
            self.assertIn("plans-0\tlow_watermark: 3\n",
                          self.tool("kafka-delete-records", "--offset-json-file", self.save(data)))

    def test_only_a_comment_may_be_in_another_encoding(self):
        self.create("legacy", replicas=1)
        words = ("kafka-consumer-groups", "--reset-offsets", "--group", "g", "--export", "--from-file")
        self.assertEqual(self.tool(*words, self.save("# café\nlegacy;0;0\n".encode("cp1252"))), "legacy,0,0\n\n")
        for encoding, line in (("cp1252", 2), ("utf-16", 1)):
            path = self.save("g,legacy,0,0\ncafé,legacy,0,0\n".encode(encoding))
            self.tool(*words, path, exit_code=1)
            self.assertIn(f"{path}, line {line}: not UTF-8; save it as UTF-8", self.said)

    def test_a_syntax_error_names_the_line_and_the_cause(self):
        path = self.save(b'{"partitions": [\n{"topic": "t", "partition": 0},\n]}')
        self.tool("kafka-leader-election", "--election-type", "preferred", "--path-to-json-file", path,
                  exit_code=1)
        self.assertIn(f"{path}, line 3, column 1: syntax error while parsing value - unexpected ']'", self.said)

    def test_deleting_records_of_an_unknown_topic_fails(self):
        path = self.save(b'{"partitions": [{"topic": "absent", "partition": 0, "offset": 1}]}')
        self.assertIn("absent-0\terror: ", self.tool("kafka-delete-records", "--offset-json-file", path, exit_code=1))

    def test_an_export_has_its_warnings_on_stderr(self):
        self.create("empty", replicas=1)
        self.assertEqual(self.tool("kafka-consumer-groups", "--reset-offsets", "--group", "g", "--topic", "empty",
                                   "--by-duration", "PT1H", "--export"), "empty,0,0\n\n")
        self.assertIn("Partition 0 from topic empty is empty", self.said)

    def test_an_address_may_have_a_listener_name(self):
        self.run_cli("doctor", f"PLAINTEXT://{self.cluster.bootstrap}")
        self.run_cli("group", "list", "--bootstrap", f" INTERNAL://{self.cluster.bootstrap}/, ")
        self.run_cli("node", "list", controllers=f"CONTROLLER://{self.cluster.controllers}")

    def test_consume_names_an_unreadable_batch_and_the_way_past_it(self):
        for topic, batch in [("bad-gzip", wire.batch(b"not gzip" * 8, count=3, codec=1)),
                             ("bad-records", wire.batch(gzip.compress(b"\x7e" * 9), count=3, codec=1))]:
            with self.subTest(topic):
                self.cluster.create(topic, replicas=1, produce_validation="relaxed", retention_ms=-1)
                with wire.Connection(self.cluster.leader_node(topic).port) as connection:
                    for each in wire.batch(wire.record(b"before")), batch, wire.batch(wire.record(b"after")):
                        self.assertEqual(connection.produce_error(topic, each), 0)
                self.assertEqual(self.run_cli("consume", topic, "-o", "start", "-e", exit_code=1), "before\n")
                self.assertIn("partition 0 at offset 1 to 3", self.said)
                self.assertIn(f"barnabas consume {topic} -p 0 -o 4", self.said)
                self.assertEqual(self.run_cli("consume", topic, "-p", 0, "-o", 4, "-e"), "after\n")


if __name__ == "__main__":
    harness.main()
