"""`barnabas schema` against the brokers' registry."""

import json
import os
import urllib.request

import harness
from clicase import CliTest

REGISTRY = {"schema.registry.listener": "127.0.0.1:0", "schema.registry.topic.replication.factor": 1}


def record(name, **fields):
    return json.dumps({"type": "record", "name": name,
                       "fields": [{"name": field, "type": kind} for field, kind in fields.items()]})


class RegistryOnLastBroker(harness.Barnabas):
    def properties_of(self, node):
        return {**super().properties_of(node), **(REGISTRY if node is self.of("broker")[-1] else {})}


class SchemaCommands(CliTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        address = f"127.0.0.1:{harness.free_ports(1)}"
        cls.url, cls.settings = "http://" + address, {**REGISTRY, "schema.registry.listener": address}
        super().setUpClass()

    def save(self, name, text, encoding="utf-8"):
        path = os.path.join(self.cluster.directory, name)
        with open(path, "w", encoding=encoding) as file:
            file.write(text)
        return path

    def register(self, subject, text, *flags, **options):
        return self.asked("schema", "register", subject, "-", "--type", "avro", *flags, stdin=text, **options)

    def rest(self, method, path, body):
        request = urllib.request.Request(self.url + path, json.dumps(body).encode(),
                                         {"Content-Type": "application/json"}, method=method)
        urllib.request.urlopen(request, timeout=60).close()

    def test_versions_are_registered_compared_and_deleted(self):
        first = self.register("life", record("R", a="int"))
        self.assertEqual(self.register("life", record("R", a="long"))["version"], 2)
        self.assertEqual(self.register("life", record("R", a="int")), first)
        self.assertEqual(json.loads(self.run_cli("schema", "get", "life:1")), json.loads(record("R", a="int")))
        self.assertEqual(self.run_cli("schema", "get", "--id", first["id"]), self.run_cli("schema", "get", "life:1"))
        changes = self.asked("schema", "diff", "life")
        self.assertEqual([line for line in changes["lines"] if line[0] in "+-"],
                         ['-    {"name": "a", "type": "int"}', '+    {"name": "a", "type": "long"}'])
        self.assertEqual([one["direction"] for one in changes["breaks"]], ["forward"])

        refusal = self.problem("schema", "delete", "life:latest", exit_code=8)
        self.assertIn("this deletes the latest version of life", refusal["cause"])
        self.assertEqual(self.asked("schema", "delete", "life:latest", "--yes")["versions"], [2])
        self.assertEqual([(one["version"], one["deleted"]) for one in
                          self.asked("schema", "list", "life", "--deleted")["versions"]], [(1, False), (2, True)])
        self.run_cli("schema", "delete", "life", "--yes")
        self.assertNotIn("life", self.run_cli("schema", "list", "-q").split())
        self.assertRegex(self.run_cli("schema", "list", "--deleted"), r"life +2 +\d+ +AVRO +deleted")
        self.assertEqual(self.asked("schema", "delete", "life", "--permanent", "--yes")["versions"], [1, 2])
        self.problem("schema", "get", "life:1", exit_code=3)

    def test_check_tells_incompatible_from_invalid(self):
        old = self.save("old.avsc", record("R", a="int"), "utf-8-sig")
        new = self.save("new.json", record("R", a="int", b="string"), "utf-8-sig")
        broken = self.save("broken.avsc", '{"type":\n}')
        self.run_cli("schema", "check", "checked", new)
        self.assertIn("has no versions", self.said)
        self.run_cli("schema", "register", "checked", old)
        self.run_cli("schema", "check", "checked", old)
        self.assertRegex(self.run_cli("schema", "check", "checked", new, exit_code=10),
                         r"the new schema cannot read all records written with version 1:\n  .*\bb\b.*default")
        self.problem("schema", "register", "checked", new, exit_code=10)
        self.assertIn("line 2", self.problem("schema", "check", "checked", broken, exit_code=1)["came_back"])
        self.problem("schema", "check", "checked:9", new, exit_code=3)
        self.run_cli("schema", "config", "checked", "--compatibility", "FORWARD")
        self.run_cli("schema", "check", "checked", new)

        offline = {"controllers": f"127.0.0.1:{harness.free_ports(1)}"}
        self.assertEqual([one["reader"] for one in self.asked(
            "schema", "check", "--files", old, new, exit_code=10, **offline)["breaks"]], [new])
        self.run_cli("schema", "check", "--files", old, new, "--compatibility", "FORWARD", **offline)

    def test_config_sets_and_inherits(self):
        self.register("locked", '"int"')
        shown = self.asked("schema", "config", "locked", "--compatibility", "NONE", "--mode", "READONLY")
        self.assertEqual((shown["compatibility"], shown["mode"], shown["mode_inherited"]), ("NONE", "READONLY", False))
        self.problem("schema", "delete", "locked", "--yes", exit_code=8)
        self.assertEqual(self.run_cli("schema", "config", "locked", "--compatibility", "inherit", "--mode", "inherit"),
                         "locked   compatibility BACKWARD (inherited)   mode READWRITE (inherited)\n")
        self.problem("schema", "config", "", "--mode", "READONLY", exit_code=2)

    def test_the_flag_comes_before_the_variable_and_the_properties(self):
        self.register("found", '"int"')
        nowhere = f"http://127.0.0.1:{harness.free_ports(1)}"
        self.problem("schema", "list", "-X", "schema.registry.url=" + nowhere, exit_code=6)
        self.run_cli("schema", "get", "found", "-X", "schema.registry.url=" + nowhere,
                     environment={"BARNABAS_REGISTRY": self.url})
        self.run_cli("schema", "get", "found", "--registry", f"{nowhere},{self.url}/",
                     environment={"BARNABAS_REGISTRY": nowhere})
        self.problem("schema", "get", "found", "--registry", self.url + "/wrong", exit_code=1)

    def test_a_profile_hides_the_registrys_password(self):
        home = {"XDG_CONFIG_HOME": self.cluster.directory}
        self.run_cli("profile", "add", "p", "-X", "basic.auth.user.info=me:hunter2", environment=home)
        self.assertIn("basic.auth.user.info=[hidden]", self.run_cli("profile", "show", "p", environment=home))

    def test_an_export_moves_everything_to_another_cluster(self):
        self.register("gap", '"float"')
        self.run_cli("schema", "delete", "gap", "--permanent", "--yes")
        self.register(":.eu:z/money", record("Money", cents="int"))
        self.register(":.eu:order", record("Order", price="Money"), "--reference", "Money=z/money")
        self.rest("POST", "/subjects/owned/versions", {
            "schema": '"int"', "metadata": {"properties": {"by": "zoë"}},
            "ruleSet": {"domainRules": [{"name": "r", "kind": "CONDITION"}]}})
        self.register("owned", '"long"')
        self.run_cli("schema", "delete", "owned:1", "--yes")
        self.register("base", record("Base", a="int"))
        self.register("dangling", record("User", base="Base"), "--reference", "Base=base")
        self.run_cli("schema", "delete", "dangling", "--yes")
        self.run_cli("schema", "delete", "base", "--permanent", "--yes")
        self.register("hidden", '"bytes"')
        self.rest("PUT", "/config/hidden", {"alias": "owned"})
        self.run_cli("schema", "config", "owned", "--compatibility", "FULL", "--mode", "READONLY")
        self.run_cli("schema", "config", ":.eu:", "--mode", "READONLY_OVERRIDE")
        exported = self.run_cli("schema", "export")
        self.assertIn('"subject":"hidden"', exported)
        path = self.save("export.json", exported)

        other = RegistryOnLastBroker(1, 2)
        self.addCleanup(lambda: [other.kill(node) for node in other.nodes])
        other.up()
        there = {"controllers": other.controllers}
        self.register("squatter", '"boolean"', **there)
        squatted = self.save("squatted.json", exported.replace(
            '"versions":[', '"versions":[{"subject":"squatter","version":1,"id":99,"schema":"\\"null\\""},'))
        self.assertIn("conflict squatter:1", self.run_cli("schema", "import", squatted, exit_code=4, **there))
        self.run_cli("schema", "delete", "squatter", "--permanent", "--yes", **there)
        self.assertIn("soft-delete", self.run_cli("schema", "import", path, "--dry-run", **there))
        self.assertEqual(self.run_cli("schema", "list", "-q", "--deleted", **there), "")

        self.run_cli("schema", "config", "owned", "--mode", "IMPORT", **there)  # as an interruption leaves it
        self.run_cli("schema", "import", path, **there)
        self.assertEqual(self.run_cli("schema", "export", **there), exported)
        self.assertEqual(self.asked("schema", "import", path, **there)["steps"], [])

        other.kill(other.of("broker")[-1])
        harness.wait_until("the registry is gone",
                           lambda: other.barnabas("schema", "list", check=False).returncode == 8)
        self.assertIn("schema.registry.listener", other.barnabas("schema", "list", check=False).stderr)


if __name__ == "__main__":
    harness.main()
