"""Schemas in the console: decoded records, the Schemas pages in Chromium, and each user's own ACLs."""

import base64
import json
import os
import subprocess
import tempfile

import harness
from browsercase import BrowserTest
from consolecase import BIG, SETTINGS, Api, Server, clean_environment, start_console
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
        barnabas("schema", "delete", "mine-value", "-X", "basic.auth.user.info=ann:ann-password", code=5)
        api = Api(dev.url)
        harness.wait_until("ann logs in", lambda: api.request(
            "POST", "/api/login", json.dumps({"user": "ann", "password": "ann-password"})).status == 200, every=0.5)
        self.assertEqual([row["subject"] for row in api.call("subjects")["rows"]], ["mine-value"])
        self.assertEqual(api.call("subject", subject="mine-value")["versions"], [1])
        api.call("subject", 403, subject="theirs-value")


if __name__ == "__main__":
    harness.main()
