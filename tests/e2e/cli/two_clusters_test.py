"""A command never acts on another cluster, although the second one here advertises the first one's address."""

import json
import os
import socket
import subprocess
import urllib.error
import urllib.request

import harness
import wire
from clicase import CliTest
from harness import wait_until

UNREACHABLE, PRECONDITION = 6, 8


class TwoClusters(CliTest):
    controllers, brokers = 1, 1
    settings = {"offsets.topic.num.partitions": 1}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.second = harness.Barnabas(1, 1, {**cls.settings,
                                             "advertised.listeners": f"PLAINTEXT://{cls.cluster.bootstrap}"})
        for node in cls.second.nodes:
            cls.addClassCleanup(cls.second.kill, node)
        cls.second.up()
        for cluster in cls.cluster, cls.second:
            cluster.create("orders", replicas=1)
        cls.cluster.barnabas("produce", "orders", stdin="keep me\n")
        cls.cluster.barnabas("group", "seek", "billing", "--topic", "orders", "--to", "end", "--execute")

    def assert_first_is_untouched(self):
        self.assertEqual(self.run_cli("consume", "orders", "-o", "start", "-e"), "keep me\n")
        self.assertEqual(self.asked("group", "lag", "billing")["groups"][0]["lag"], 0)

    def test_commands_refuse_the_other_broker(self):
        for words in ("produce orders", "consume orders -o start -e", "topic trim orders --before end --yes",
                      "group delete billing --yes", "group seek billing --topic orders --to start --execute",
                      "bench produce orders --records 1",
                      "produce orders -X enable.ssl.certificate.verification=false"):
            with self.subTest(words):
                self.run_cli(*words.split(), "-b", self.second.bootstrap, stdin="stray\n", exit_code=PRECONDITION)
                self.assertIn("another cluster", self.said)
        self.assert_first_is_untouched()

    def test_the_drop_in_tools_refuse_it(self):
        offsets = os.path.join(self.second.directory, "offsets.json")
        with open(offsets, "w", encoding="utf-8") as file:
            json.dump({"partitions": [{"topic": "orders", "partition": 0, "offset": -1}]}, file)
        for words in ("kafka-console-producer --topic orders", f"kafka-delete-records --offset-json-file {offsets}",
                      "kafka-consumer-groups --delete --group billing",
                      "kafka-console-consumer --topic orders --from-beginning --timeout-ms 3000"):
            with self.subTest(words):
                ran = subprocess.run(
                    self.cluster.tool("barnabas", *words.split(), "--bootstrap-server", self.second.bootstrap),
                    input="stray\n", capture_output=True, text=True, timeout=100, check=False)
                self.assertIn("another cluster", ran.stdout + ran.stderr)
                self.assertNotIn("keep me", ran.stdout)
        self.assert_first_is_untouched()

    def ask_console(self, words, route, body, environment=None):
        port = harness.free_ports(1)
        console = self.enterContext(subprocess.Popen(
            self.cluster.tool("barnabas", "console", "--listen", f"127.0.0.1:{port}", *words),
            stdout=subprocess.DEVNULL, env={**os.environ, **(environment or {})}))
        self.addCleanup(console.kill)

        def ask():
            request = urllib.request.Request(f"http://127.0.0.1:{port}/api/{route}", json.dumps(body).encode(),
                                             {"Content-Type": "application/json"})
            try:
                with urllib.request.urlopen(request, timeout=30) as response:
                    return response.read().decode()
            except urllib.error.HTTPError as error:
                return error.read().decode()
            except urllib.error.URLError:
                return None

        return wait_until("the console responds", ask)

    def test_the_console_refuses_it(self):
        page = self.ask_console(["-b", self.second.bootstrap], "groups", {})
        self.assertIn("another cluster", page)
        self.assertNotIn("billing", page)

    def test_the_console_stays_with_its_typed_controllers(self):
        def trim(controllers, listed=""):
            return self.ask_console(["--controllers", controllers], "command",
                                    {"command": "topic trim", "topic": "orders", "--before": "end"},
                                    {"BARNABAS_BROKERS": self.cluster.bootstrap, "BARNABAS_CONTROLLERS": listed})

        self.assertIn("another cluster", trim(self.second.controllers))
        self.assertIn("another cluster", trim(self.second.controllers, listed=self.second.controllers))
        self.assertIn(self.second.controllers, self.ask_console(
            ["--controllers", self.second.controllers], "session", {}, {"BARNABAS_BROKERS": self.cluster.bootstrap}))
        self.assertIn("--bootstrap", trim(f"127.0.0.1:{harness.free_ports(1)}"))
        self.assert_first_is_untouched()

    def test_controllers_and_brokers_of_two_clusters_are_not_mixed(self):
        mixed = "topic", "describe", "orders", "--controllers", self.second.controllers, "-b", self.cluster.bootstrap
        self.assertIn("another cluster", self.run_cli(*mixed) + self.said)
        self.assertEqual([log["end"] for log in self.asked(*mixed)["logs"]], [-1])

    def test_typed_controllers_rule_out_the_brokers_of_the_environment(self):
        for words in "topic trim orders --before end --yes", "group delete billing --yes", "produce orders":
            for listed in "", self.second.controllers:
                self.run_cli(*words.split(), "--controllers", self.second.controllers, stdin="stray\n",
                             environment={"BARNABAS_BROKERS": self.cluster.bootstrap, "BARNABAS_CONTROLLERS": listed},
                             exit_code=PRECONDITION)
        nobody = "--controllers", f"127.0.0.1:{harness.free_ports(1)}"
        for words in ("topic trim orders --before end --yes", "group seek billing --topic orders --to start --execute",
                      "client list", "config set --node 1 --logger root=DEBUG", "schema delete orders-value --yes",
                      "produce orders", "consume orders -o start -e", "bench produce orders --records 1"):
            self.run_cli(*words.split(), *nobody, "--timeout", "2s", stdin="stray\n",
                         environment={"BARNABAS_BROKERS": self.cluster.bootstrap}, exit_code=UNREACHABLE)
        self.assertIn("--bootstrap", self.said)
        self.assertEqual(self.run_cli("consume", "orders", "-o", "start", "-e", *nobody, "-b", self.cluster.bootstrap),
                         "keep me\n")
        self.assert_first_is_untouched()

    def test_typed_controllers_rule_out_the_registry_of_the_environment(self):
        registry = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        url = f"http://127.0.0.1:{registry.getsockname()[1]}"
        nobody = f"127.0.0.1:{harness.free_ports(1)}"
        environment = {"BARNABAS_BROKERS": self.cluster.bootstrap, "BARNABAS_REGISTRY": url}
        for controllers, code in (self.second.controllers, PRECONDITION), (nobody, UNREACHABLE):
            words = "schema", "delete", "orders-value", "--controllers", controllers
            self.run_cli(*words, exit_code=PRECONDITION, environment=environment)
            self.assertIn(f"(registry {url}", self.said)
            self.run_cli(*words, "--yes", exit_code=code, environment=environment)
        self.run_cli("schema", "check", "orders-value", "-", "--type", "avro", "--controllers", self.second.controllers,
                     stdin='"int"', environment=environment, exit_code=PRECONDITION)
        self.assertIn("another cluster",
                      self.ask_console(["--controllers", self.second.controllers], "subjects", {}, environment))
        for variables, code in (({"BARNABAS_CONTROLLERS": self.second.controllers}, PRECONDITION),
                                ({"BARNABAS_BROKERS": nobody}, UNREACHABLE),
                                ({"BARNABAS_BROKERS": nobody, "BARNABAS_CONTROLLERS": self.second.controllers},
                                 UNREACHABLE)):
            self.run_cli("schema", "delete", "orders-value", "--yes", "--controllers", self.second.controllers,
                         environment={**environment, **variables}, exit_code=code)
            self.assertIn("--registry", self.said)
        home = {**environment, "XDG_CONFIG_HOME": self.second.directory}
        own = "--controllers", self.second.controllers, "-X", f"schema.registry.url=http://{nobody}"
        self.run_cli("profile", "add", "second", *own, environment=home)
        for words in own, ("--profile", "second"):
            self.run_cli("schema", "delete", "orders-value", "--yes", "--timeout", "1s", *words, environment=home,
                         exit_code=UNREACHABLE)
            self.assertIn(nobody, self.said)
        registry.setblocking(False)
        self.assertRaises(BlockingIOError, registry.accept)

    def test_the_check_waits_for_a_slow_controller(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        controllers = f"127.0.0.1:{silent.getsockname()[1]},{self.second.controllers}"
        registry = f"http://127.0.0.1:{harness.free_ports(1)}"
        self.run_cli("schema", "list", "--controllers", controllers, "--timeout", "30s", exit_code=PRECONDITION,
                     environment={"BARNABAS_BROKERS": self.cluster.bootstrap, "BARNABAS_REGISTRY": registry})
        self.run_cli("topic", "trim", "orders", "--before", "end", "--yes", "--controllers", controllers,
                     "--timeout", "30s", exit_code=PRECONDITION,
                     environment={"BARNABAS_BROKERS": self.cluster.bootstrap, "BARNABAS_CONTROLLERS": controllers})
        self.assert_first_is_untouched()

    def test_the_variable_comes_before_a_registry_that_a_file_gives_without_a_cluster(self):
        port = harness.free_ports(2)
        path = os.path.join(self.second.directory, "registry.properties")
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"schema.registry.url=http://127.0.0.1:{port + 1}\n")
        self.run_cli("schema", "list", "--command-config", path, "-b", self.cluster.bootstrap, "--timeout", "1s",
                     exit_code=UNREACHABLE, environment={"BARNABAS_BROKERS": self.cluster.bootstrap,
                                                         "BARNABAS_REGISTRY": f"http://127.0.0.1:{port}"})
        self.assertIn(f"127.0.0.1:{port}", self.said)

    def test_a_silent_controller_is_unreachable(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.run_cli("produce", "orders", "--controllers", f"127.0.0.1:{silent.getsockname()[1]}", "--timeout", "1s",
                     stdin="stray\n", environment={"BARNABAS_BROKERS": self.cluster.bootstrap}, exit_code=UNREACHABLE)
        self.assertNotIn("may have taken effect", self.said)
        self.assert_first_is_untouched()

    def test_brokers_need_no_controller_that_their_own_source_lists(self):
        nobody = f"127.0.0.1:{harness.free_ports(1)}"
        home = {"XDG_CONFIG_HOME": self.cluster.directory, "BARNABAS_CONTROLLERS": "", "BARNABAS_BROKERS": ""}
        self.run_cli("profile", "add", "first", "-b", self.cluster.bootstrap, "--controllers", nobody, environment=home)
        read = "consume", "orders", "-o", "start", "-e", "--controllers", nobody
        for words, environment in (
                (["--profile", "first"], home),
                ([], {"BARNABAS_BROKERS": self.cluster.bootstrap, "BARNABAS_CONTROLLERS": nobody}),
                (["-X", "bootstrap.servers=" + self.cluster.bootstrap], {"BARNABAS_BROKERS": self.second.bootstrap})):
            with self.subTest(words):
                self.assertEqual(self.run_cli(*read, *words, environment=environment), "keep me\n")

    def test_new_clusters_give_out_other_producer_ids(self):
        def producer_id(cluster):
            with wire.Connection(cluster.node("broker", 1).port) as connection:
                request = wire.header(22, 0) + b"\xff\xff" + bytes(4)  # InitProducerId without a transactional id
                return int.from_bytes(connection.ask(request)[10:18])

        self.assertGreater(abs(producer_id(self.cluster) - producer_id(self.second)), 100_000)

    def test_a_refusal_names_the_cluster_and_the_profile(self):
        home = {"XDG_CONFIG_HOME": self.second.directory, "BARNABAS_CONTROLLERS": ""}
        self.run_cli("profile", "add", "production", "--use", "-b", self.cluster.bootstrap, environment=home)
        self.cluster.create("doomed", replicas=1)
        self.run_cli("topic", "delete", "doomed", environment=home, exit_code=PRECONDITION)
        identity = self.cluster.asked("status")["cluster"]["cluster_id"]
        self.assertIn(f"(cluster {identity}, profile production)", self.said)


if __name__ == "__main__":
    harness.main()
