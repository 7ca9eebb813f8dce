"""Schemas in the console: decoded and produced records, the Schemas pages in Chromium, and each user's own ACLs."""

import base64
import json
import os
import subprocess
import tempfile

import harness
from browsercase import BrowserTest
from consolecase import BIG, SETTINGS, Api, Server, clean_environment, encode, start_console, values
from playwright.sync_api import expect

MARKUP = "<img src=x onerror=alert(1)>"
PRICE = {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}}


def order(*fields):
    return json.dumps({"type": "record", "name": "Order", "doc": MARKUP,
                       "fields": [{"name": "id", "type": "long"}, *fields]})


def decoded(page):
    return [row["decoded_value"] and base64.b64decode(row["decoded_value"]["base64"]).decode() for row in page["rows"]]


class Schemas(BrowserTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        address = f"127.0.0.1:{harness.free_ports(1)}"
        cls.registry = "http://" + address
        cls.settings = {**SETTINGS, "schema.registry.listener": address, "schema.registry.topic.replication.factor": 1}
        super().setUpClass()

    def register(self, subject, kind, text, *flags):
        self.cluster.barnabas("schema", "register", subject, "-", "--type", kind, *flags, stdin=text)

    def test_records_of_each_type_are_shown_and_searched_as_json(self):
        self.cluster.create("mixed", replicas=1)
        lines = {("avro", order(PRICE)): f'{{"id":{BIG},"price":12345678901234567890.10}}',
                 ("protobuf", 'syntax = "proto3"; message M { int32 id = 1; }'): '{"id":2}',
                 ("json", '{"type":"object"}'): json.dumps({"id": 3, "note": MARKUP}, separators=(",", ":"))}
        for (kind, text), line in lines.items():
            self.register(kind, kind, text)
            self.cluster.barnabas("produce", "mixed", "--schema", kind, stdin=line)
        self.cluster.barnabas("produce", "mixed", stdin="\0\1\1\1\1unknown\nplain\n")
        page = self.api.call("messages", topic="mixed", **{"from": "oldest"})
        self.assertEqual(decoded(page), [*lines.values(), None, None])
        self.assertRegex(page["notes"][0], "could not be decoded.*40403")
        found = self.api.call("messages", topic="mixed", path="id", test="equals", filter="2")
        self.assertEqual(decoded(found), ['{"id":2}'])

        self.open("topics/mixed?from=oldest")
        expect(self.rows).to_contain_text(list(lines.values()))
        self.click("Open partition 0 offset 0")
        expect(self.dialog).to_contain_text("decoded with schema")
        expect(self.dialog.locator("pre").last).to_have_text(
            f'{{\n  "id": {BIG},\n  "price": 12345678901234567890.10\n}}')
        self.dialog.get_by_label("View as").select_option("hex")
        expect(self.dialog.locator("pre").last).to_contain_text("000000  00 00 00 00")
        expect(self.main.locator("img")).to_have_count(0)

    def test_a_subject_shows_its_versions_references_and_breaks(self):
        self.register("shop/money", "avro", '{"type":"fixed","name":"Money","size":8}')
        self.cluster.barnabas("schema", "config", MARKUP, "--compatibility", "NONE")
        self.register(MARKUP, "avro", order())
        self.register(MARKUP, "avro", order({"name": "total", "type": "Money"}), "--reference", "Money=shop/money")
        self.open("schemas")
        self.main.get_by_role("link", name=MARKUP).click()
        expect(self.main.locator(".stats")).to_contain_text("NONE")
        expect(self.main.locator(".notice")).to_contain_text(
            ["version 2 cannot read all records written with version 1", "Forward compatible"])
        expect(self.main.locator("pre .good")).to_have_text(
            ['+    {"name": "total", "type": "Money"}', "+reference Money=shop/money:1"])
        expect(self.main.locator("pre").last).to_contain_text(MARKUP)
        expect(self.main.locator("img")).to_have_count(0)
        self.main.get_by_role("combobox").first.select_option("1")
        expect(self.main).to_contain_text("Schema of version 1")
        self.page.go_back()
        self.main.get_by_role("link", name="shop/money").click()
        expect(self.main.locator("pre")).to_contain_text('"size": 8')

    def produce(self, topic, expect=200, **fields):
        fields.update({part: encode(fields[part]) for part in ("key", "value") if part in fields})
        response = self.api.call("produce", expect, topic=topic, **fields)
        return response if expect == 200 else response["error"]["came_back"]

    def oldest(self, topic, **params):
        return self.api.call("messages", topic=topic, **{"from": "oldest"}, **params)

    def test_produce_writes_the_same_bytes_as_the_cli(self):
        protobuf = 'syntax = "proto3"; message A { int32 a = 1; } message B { int64 b = 1; }'
        exact = f'{{"id":{BIG},"price":12345678901234567890.10}}'
        cases = [("avro", order(PRICE), "", exact, '{"id":1,"price":0.001}'),
                 ("protobuf", protobuf, "B", f'{{"b":"{BIG}"}}', '{"b":1.5}'),
                 ("json", '{"type":"object","required":["id"]}', "", '{"id":1.10}', "{}")]
        for kind, text, message, good, bad in cases:
            topic = "made-" + kind
            self.cluster.create(topic, replicas=1)
            self.register(topic + "-value", kind, text)
            self.register(topic + "-key", "avro", '"long"')
            self.cluster.barnabas("produce", topic, "--schema", topic + "-value",
                                  *(["--message", message] if message else []), stdin=good)
            schemas = {"key_subject": topic + "-key", "value_subject": topic + "-value", "value_message": message}
            self.produce(topic, key=b"7", value=good.encode(), **schemas)
            self.produce(topic, 400, key=b"7", value=bad.encode(), **schemas)
            self.produce(topic, 400, key=b"7.5", value=good.encode(), **schemas)
            self.produce(topic, 400, value=good.encode(), header_names=["__value_schema_id"], header_values=[""],
                         **schemas)
            page = self.oldest(topic)
            self.assertEqual((decoded(page), len(set(values(page)))), ([good, good], 1))
            self.assertEqual(base64.b64decode(page["rows"][1]["decoded_key"]["base64"]), b"7")

    def test_bytes_that_do_not_fit_need_a_choice_and_are_marked(self):
        self.cluster.create("strict", replicas=1)
        self.register("strict-value", "json", '{"type":"integer"}')
        self.register("elsewhere", "avro", '"boolean"')
        self.produce("strict", value=b"1", value_subject="strict-value")
        self.register("strict-value", "json", '{"type":"number"}')
        self.assertIn("not a version", self.produce("strict", 409, value=b"true", value_subject="elsewhere"))
        self.produce("strict", value=b"true", value_subject="elsewhere", value_unchecked=True)
        good, foreign = values(self.oldest("strict"))
        for value, why in (b"1", "no schema id"), (good[:5] + b'"a"', "does not match"), (foreign, "not a version"):
            self.assertIn(why, self.produce("strict", 409, value=value))
        self.produce("strict", value=good[:5] + b'"a"', value_unchecked=True)
        self.produce("strict", key=b"a tombstone")
        self.produce("strict", value=good)
        self.open("topics/strict?from=oldest")
        self.click("Produce")
        self.submit("Produce", Value="2.5")
        expect(self.rows).to_have_count(6)
        self.click("Produce")
        self.dialog.get_by_label("Value format").select_option("text")
        self.submit("Produce", Value="bare")
        expect(self.dialog.get_by_role("alert")).to_contain_text("does not fit strict-value")
        self.dialog.get_by_label("Send the value unchecked").check()
        self.submit("Produce")
        mark = "value does not fit"
        expect(self.main.locator("td[data-title=Schema]")).to_have_text(["", mark, mark, "", "", "", mark])
        self.click("Open partition 0 offset 6")
        expect(self.dialog).to_contain_text("does not fit the topic's schema: it has no schema id")
        self.click("Close", self.dialog)

        self.click("Open partition 0 offset 0")
        self.click("Produce a copy", self.dialog)
        self.submit("Produce")
        expect(self.rows).to_have_count(8)
        self.click("Open partition 0 offset 0")
        self.click("Produce a copy", self.dialog)
        self.dialog.get_by_label("Value format").select_option("schema")
        self.submit("Produce", Value="3")
        expect(self.rows).to_have_count(9)
        page = self.oldest("strict")
        self.assertEqual(decoded(page)[5:], ["2.5", None, "1", "3"])
        self.assertEqual(page["rows"][7]["value"], page["rows"][0]["value"])

    def produce_edited_copy(self, topic: str) -> None:
        """Of the first record, with 600 in place of 500."""
        self.open(f"topics/{topic}?from=oldest")
        self.click("Open partition 0 offset 0")
        self.click("Produce a copy", self.dialog)
        self.dialog.get_by_label("Value format").select_option("schema")
        self.submit("Produce", Value=self.dialog.locator("textarea").input_value().replace("500", "600"))
        expect(self.rows).to_have_count(2)

    def test_an_edited_copy_keeps_its_version_and_its_message(self) -> None:
        text = 'syntax = "proto3"; package shop; message Payment { int32 cents = 1; }'
        text += " message Refund { int32 cents = 1; }"
        self.cluster.create("money", replicas=1)
        self.register("money-value", "protobuf", text)
        self.produce("money", value=b'{"cents":500}', value_subject="money-value", value_message="Refund")
        self.register("money-value", "protobuf", text + " message Fee {}")
        self.produce_edited_copy("money")
        expect(self.page.get_by_text("encoded with money-value:1 as the message shop.Refund")).to_be_visible()
        page = self.oldest("money")
        original, copy = values(page)
        self.assertEqual((copy[:7], decoded(page)[1]), (original[:7], '{"cents":600}'))
        in_header = self.api.call("record-schema", topic="money", start="", header=encode(original[:7]))
        self.assertEqual((in_header["version"], in_header["message"]), (1, "shop.Refund"))
        self.api.call("record-schema", 400, topic="money", start=encode(b"plain"))

    def test_an_edited_copy_keeps_its_union_branches(self) -> None:
        fields = [{"name": "cents", "type": ["int", "long"]}, {"name": "note", "type": ["string", "bytes"]}]
        self.cluster.create("unions", replicas=1)
        self.register("unions-value", "avro", json.dumps(
            [{"type": "record", "name": name, "fields": fields} for name in ("Payment", "Refund")]))
        line = '{"Refund":{"cents":{"long":500},"note":{"bytes":"a"}}}'
        self.produce("unions", value=line.encode(), value_subject="unions-value")
        self.produce_edited_copy("unions")
        self.assertEqual(decoded(self.oldest("unions")), [line, line.replace("500", "600")])

    def test_another_subject_offers_the_unchecked_choice(self) -> None:
        self.cluster.create("own", replicas=1)
        self.register("own-value", "avro", '"float"')
        self.register("other-value", "avro", '"double"')
        self.open("topics/own")
        self.click("Produce")
        choice = self.dialog.get_by_label("Send the value unchecked")
        expect(self.dialog.get_by_label("Value subject")).to_have_value("own-value")
        expect(choice).to_be_hidden()
        self.dialog.get_by_label("Value subject").fill("other-value")
        choice.check()
        self.submit("Produce", Value="1")
        expect(self.rows).to_contain_text(["value does not fit"])

    def test_the_headings_of_six_columns_wrap_between_words(self) -> None:
        self.cluster.create("six", replicas=1)
        self.produce("six", value=b"{}")
        self.page.set_viewport_size({"width": 1366, "height": 768})
        self.open("topics/six?columns=customer.name,shipping.address.postalCode,items[0].description,"
                  "acknowledgements,header:traceparent,payment_authorization")
        expect(self.main.locator("th.clip")).to_have_count(7)
        broken = self.main.locator("thead").evaluate("""head => [...head.querySelectorAll("th")]
            .flatMap(cell => [...cell.childNodes]).filter(node => node instanceof Text).filter(word => {
                const range = new Range();
                range.selectNode(word);
                return range.getClientRects().length > 1;
            }).map(word => word.data)""")
        self.assertEqual(broken, [])
        self.assertEqual(self.main.locator(".table").evaluate("table => table.scrollWidth - table.clientWidth"), 0)

    def test_a_schema_is_checked_before_it_is_registered(self):
        self.register("cents", "avro", '{"type":"fixed","name":"Cents","size":8}')
        self.open("schemas")
        self.click("Register a schema")
        self.submit("Register", Subject="new-value", Schema="{")
        expect(self.dialog.get_by_role("alert")).to_contain_text("Could not parse the schema")
        self.submit("Register", Schema=order())
        expect(self.main).to_contain_text("Schema of version 1")
        self.click("New version")
        self.dialog.get_by_role("textbox", name="Schema").fill(order({"name": "total", "type": "Cents"}))
        self.click("Add a reference", self.dialog)
        self.submit("Register", Reference_name="Cents", Refers_to="cents")
        expect(self.dialog).to_contain_text("the new schema cannot read all records written with version 1")
        self.dialog.get_by_role("textbox", name="Schema").fill(
            order({"name": "total", "type": ["null", "Cents"], "default": None}))
        self.submit("Check")
        expect(self.dialog).to_contain_text("Compatible at level BACKWARD")
        expect(self.dialog.locator("pre .good").last).to_have_text("+reference Cents=cents:1")
        self.assertEqual(self.api.call("subject", subject="new-value")["versions"], [1])
        self.submit("Register")
        expect(self.main).to_contain_text("Schema of version 2")
        self.api.call("schema-register", 409, subject="new-value", type="AVRO", schema='"int"')
        self.api.call("schema-check", 400, subject="", type="AVRO", schema='"int"')

    def test_a_read_only_console_checks_but_does_not_register(self):
        console, api = self.open_console(self.addCleanup, "--read-only")
        api.call("schema-register", 403, subject="never", type="AVRO", schema='"int"')
        self.open("schemas", console.url)
        self.click("Check a schema")
        self.submit("Check", Subject="never", Schema='"int"')
        expect(self.dialog).to_contain_text("The schema is valid")
        expect(self.dialog.get_by_role("button", name="Register")).to_have_count(0)
        api.call("subject", 404, subject="never")

    def test_chosen_columns_stay_in_the_url_and_fit_a_laptop(self):
        self.cluster.create("wide", replicas=1)
        self.register("wide-value", "json", '{"type":"object"}')
        long_name = "a_field_with_a_long_name_that_has_no_place_to_break"
        record = {"text": "x" * 5000, "id": BIG, "note": MARKUP, long_name: {"a": [1]}}
        self.produce("wide", value=json.dumps(record).encode(), value_subject="wide-value")
        self.produce("wide", key=b'{"k":1}', value=b'{"id":2}', value_unchecked=True,
                     header_names=["trace"], header_values=[encode(b"t")])
        self.api.call("messages", 400, topic="wide", columns=list("abcdefg"))
        self.page.set_viewport_size({"width": 1366, "height": 768})
        self.open("topics/wide?from=oldest")
        expect(self.rows).to_have_count(2)
        self.click("Columns")
        for name in "id", "key:k", "header:trace":
            self.dialog.get_by_label(name, exact=True).check()
        self.submit("Apply", Other_fields="note, " + long_name)
        self.page.reload()
        expect(self.rows.first.locator("td.clip:not(.key, .value)")).to_have_text(
            [str(BIG), "–", "–", MARKUP, '{"a":[1]}'])
        expect(self.rows.last).to_contain_text("21t––")
        expect(self.rows.last).to_contain_text("value does not fit")
        expect(self.main.locator("img")).to_have_count(0)
        self.assertEqual(self.main.locator(".table").evaluate("table => table.scrollWidth - table.clientWidth"), 0)
        height = self.rows.first.bounding_box()["height"]
        self.main.get_by_label("Expand rows").check()
        self.assertGreater(self.rows.first.bounding_box()["height"], height)

    def test_a_cluster_without_a_registry_can_use_another(self):
        self.register("foreign", "avro", '"string"')
        bare = harness.Barnabas(1, 1)
        self.addCleanup(lambda: [bare.kill(node) for node in bare.nodes])
        bare.up()
        bare.create("t", replicas=1)
        bare.barnabas("produce", "t", "--schema", "foreign", "--registry", self.registry, stdin='"far"')
        alone = start_console(self.addCleanup, bare.controllers)
        page = Api(alone.url).call("messages", topic="t")
        self.assertEqual((decoded(page), page["notes"]), ([None], []))
        self.open("schemas", alone.url)
        expect(self.main).to_contain_text("schema.registry.listener")
        linked = start_console(self.addCleanup, bare.controllers, "--registry", self.registry)
        self.assertEqual(decoded(Api(linked.url).call("messages", topic="t")), ['"far"'])

    def test_each_user_reaches_the_registry_with_their_own_login(self):
        first = harness.free_ports(2)
        dev = Server(self.addCleanup, "dev", "--secure", "--dir", tempfile.mkdtemp(dir=harness.temporary()),
                     "--kafka-port", first, "--controller-port", first + 1, "--console-port", 0,
                     "-X", "schema.registry.listener=127.0.0.1:0")

        def barnabas(*words, stdin="", code=0):
            command = [os.path.join(harness.binaries(), "barnabas"), *words, "--bootstrap", dev.about["brokers"]]
            ran = subprocess.run(command, input=stdin, text=True, capture_output=True, timeout=60,
                                 env=clean_environment(BARNABAS_CONFIG=dev.about["barnabas_config"]))
            self.assertEqual(ran.returncode, code, ran.stderr)

        for subject in "mine-value", "theirs-value":
            barnabas("schema", "register", subject, "-", "--type", "avro", stdin='"int"')
        barnabas("user", "add", "ann", stdin="ann-password")
        barnabas("acl", "add", "ann", "--topic", "mine", "--op", "read")
        barnabas("schema", "delete", "mine-value", "-X", "basic.auth.user.info=ann:ann-password", "--yes", code=5)
        api = Api(dev.url)
        harness.wait_until("ann logs in", lambda: api.request(
            "POST", "/api/login", json.dumps({"user": "ann", "password": "ann-password"})).status == 200, every=0.5)
        self.assertEqual([row["subject"] for row in api.call("subjects")["rows"]], ["mine-value"])
        self.assertEqual(api.call("subject", subject="mine-value")["versions"], [1])
        api.call("subject", 403, subject="theirs-value")
        api.call("topic-schemas", 403, topic="theirs")
        wider = {"type": "AVRO", "schema": '"long"'}
        self.assertTrue(api.call("schema-check", subject="mine-value", **wider)["compatible"])
        api.call("schema-check", 403, subject="theirs-value", **wider)
        api.call("schema-register", 403, subject="mine-value", **wider)
        barnabas("acl", "add", "ann", "--topic", "mine", "--op", "write")
        harness.wait_until("ann registers", lambda: api.request(
            "POST", "/api/schema-register", json.dumps({"subject": "mine-value", **wider})).status == 200)

        # Another registry cannot apply her ACLs.
        linked = Api(Server(self.addCleanup, "console", "--listen", "127.0.0.1:0", "--bootstrap", dev.about["brokers"],
                            "--registry", self.registry, BARNABAS_CONFIG=dev.about["barnabas_config"]).url)
        linked.call("login", user="ann", password="ann-password")
        self.assertIn("does not get your login",
                      linked.call("schema-register", 403, subject="mine-value", **wider)["error"]["came_back"])


if __name__ == "__main__":
    harness.main()
