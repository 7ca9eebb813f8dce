"""`barnabas start` as a service, with formatted directories, with a dynamic quorum, and secured."""

import json
import os
import re
import shutil
import signal
import socket
import subprocess

import harness
from harness import wait_until
from servers import Server, ServerTest


def combined(number, **more):
    """Node `number` has the ports 9090 + number for clients and 9190 + number for its controller."""
    return {"process.roles": "broker,controller", "node.id": number, "log.dirs": f"data-{number}",
            "listeners": f"PLAINTEXT://127.0.0.1:{9090 + number},CONTROLLER://127.0.0.1:{9190 + number}",
            "controller.listener.names": "CONTROLLER", **harness.FOUR_THREADS,
            **{key.replace("_", "."): value for key, value in more.items()}}


def children_of(pid):
    found = []
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/children", encoding="ascii") as file:
            found += [int(word) for word in file.read().split()]
    return found


class Service(ServerTest):
    def setUp(self):
        super().setUp()
        self.file = self.write("server.properties", combined(1))

    def assert_stopped_cleanly(self, server, code):
        self.assertEqual(code, 0, server.log())
        self.assertTrue(os.path.exists(self.path("data-1/.kafka_cleanshutdown")))
        self.assertNotIn("controlled shutdown timed out", server.log())

    def test_each_stop_signal_stops_it_cleanly_and_the_data_stays(self):
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            server = self.start(self.file, wrapper=["env", "--default-signal"]).wait_for()
            if number == signal.SIGTERM:
                self.assert_round_trip("127.0.0.1:9091")
            self.assertEqual(self.read_back("127.0.0.1:9091"), "first\n")
            self.assert_stopped_cleanly(server, server.stop(number))

    def test_it_reports_to_systemd(self):
        name = f"barnabas-start-{os.getpid()}"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind("\0" + name)
            manager.settimeout(60)
            server = self.start(self.file, environment={"NOTIFY_SOCKET": "@" + name, "WATCHDOG_USEC": "200000"})
            states = (state for state in iter(lambda: manager.recv(200), None) if b"STATUS=" not in state)
            self.assertEqual([next(states), next(states)], [b"READY=1", b"WATCHDOG=1"])
            server.process.terminate()
            while manager.recv(100) != b"STOPPING=1":
                pass
            self.assert_stopped_cleanly(server, server.process.wait(60))

    def test_as_pid_1_it_reaps_orphans_and_obeys_sigterm(self):
        server = self.start(self.file, wrapper=["unshare", "--pid", "--fork", "--kill-child"]).wait_for()
        self.assertIn("pid 1,", server.log())
        (pid,) = children_of(server.process.pid)
        # Like a health check that leaves a process behind. The orphan ends when its input closes.
        with subprocess.Popen(["nsenter", "--target", str(pid), "--pid", "sh", "-c", "exec 3<&0; cat <&3 &"],
                              stdin=subprocess.PIPE):
            wait_until("it has adopted the orphan", lambda: children_of(pid))
        wait_until("it has reaped the orphan", lambda: not children_of(pid))
        os.kill(pid, signal.SIGTERM)
        self.assert_stopped_cleanly(server, server.process.wait(60))

    def test_a_role_that_cannot_start_ends_the_process(self):
        for port in (9091, 9191):
            with socket.create_server(("127.0.0.1", port)):
                self.assertIn(f"127.0.0.1:{port}", self.run_program("start", self.file, code=1))
        self.start(self.file).wait_for()

    def test_without_any_setting_it_runs_one_node(self):
        self.start(environment={"KAFKA_LOG_DIRS": "data"}).wait_for()
        self.assertIn("healthy", self.run_program("status"))

    def test_a_file_from_windows_and_an_override(self):
        file = self.write("windows.properties", combined(1, broker_rack="file"), "utf-8-sig", "\r\n")
        self.start(file, "--override", "broker.rack=flag").wait_for()
        self.assertIn(" flag ", self.run_program("kafka-cluster", "list-endpoints", "-b", "127.0.0.1:9091"))

    def test_a_broker_keeps_its_data_when_the_metadata_is_lost(self):
        words = [self.file, "--override", "cluster.id=chosen"]
        server = self.start(*words).wait_for()
        self.assert_round_trip("127.0.0.1:9091")
        server.stop()
        self.assertIn("belongs to cluster chosen, not to cluster other",
                      self.run_program("start", self.file, "--override", "cluster.id=other", code=8))
        self.assertIn("cluster chosen", self.run_program("quorum", "recover", "-c", self.file, "--dry-run"))
        metadata = self.path("data-1/__cluster_metadata")
        os.rename(metadata, self.path("saved"))
        self.assertIn("the controllers have no record of it", self.run_program("start", *words, code=1))
        shutil.rmtree(metadata)
        os.rename(self.path("saved"), metadata)
        self.start(*words).wait_for()
        self.assertEqual(self.read_back("127.0.0.1:9091"), "first\n")

    def test_a_missing_disk_of_several_is_never_formatted(self):
        file = self.write("disks.properties", combined(1, log_dirs="first,second", cluster_id="chosen",
                                                       balance_disk_reserve_bytes=0))
        self.run_program("config", "check", file, "--role", "server")
        server = self.start(file).wait_for()
        self.assert_round_trip("127.0.0.1:9091")
        self.run_program("disk", "drain", "1", "second", "--bootstrap", "127.0.0.1:9091")
        server.stop()

        os.rename(self.path("first"), self.path("saved"))
        self.assertIn("should hold the controller's metadata", self.run_program("start", file, code=8))
        os.rename(self.path("saved"), self.path("first"))
        os.rename(self.path("second"), self.path("saved"))
        self.assertIn("Skipping second",
                      self.run_program("kafka-storage", "format", "-t", "chosen", "-c", file, "--ignore-formatted"))
        self.start(file).wait_for()
        self.assertRegex(self.run_program("disk", "list", "--bootstrap", "127.0.0.1:9091"), "offline .* second")
        self.assertEqual(self.read_back("127.0.0.1:9091"), "first\n")

    def test_the_first_disk_is_removed_only_with_the_metadata(self):
        file = self.write("disks.properties", combined(1, log_dirs="first,second", balance_disk_reserve_bytes=0))
        smaller = [file, "--override", "log.dirs=second"]
        disk = ["1", "first", "--bootstrap", "127.0.0.1:9091"]
        server = self.start(file).wait_for()
        self.assert_round_trip("127.0.0.1:9091")
        self.assertIn("__cluster_metadata", self.run_program("disk", "drain", *disk))
        server.stop()
        self.assertIn("move __cluster_metadata", self.run_program("start", *smaller, code=8))
        shutil.copytree(self.path("first/__cluster_metadata"), self.path("second/__cluster_metadata"))
        self.assertIn("both first and second", self.run_program("start", file, code=2))
        self.start(*smaller).wait_for()
        self.assertEqual(self.read_back("127.0.0.1:9091"), "first\n")
        self.run_program("disk", "uncordon", *disk)
        self.run_program("disk", "uncordon", *disk, code=3)

    def test_a_directory_of_apache_kafka_is_left_untouched(self):
        os.makedirs(self.path("data-1/__cluster_metadata-0"))
        self.assertIn("data of Apache Kafka", self.run_program("start", self.file, code=8))
        self.assertIn("data of Apache Kafka",
                      self.run_program("kafka-storage", "format", "-t", "id", "-c", self.file, code=1))
        self.assertEqual(os.listdir(self.path("data-1")), ["__cluster_metadata-0"])


class Storage(ServerTest):
    def format(self, file, *words, cluster="chosen", code=0):
        return self.run_program("kafka-storage", "format", "-t", cluster, "-c", file, *words, code=code)

    def members(self, kind="voters", port=9191):
        status = json.loads(self.run_program("quorum", "status", "--controllers", f"127.0.0.1:{port}", "--format=json"))
        return [member["id"] for member in status[kind]]

    def test_format_and_info(self):
        file = self.write("server.properties", combined(1))
        self.assertIn("data-1 does not exist", self.run_program("kafka-storage", "info", "-c", file, code=1))
        for words, said in [(["-s", "-N"], "only one of"), (["-I", "1@nowhere"], "HOST:PORT"),
                            (["-S", "SCRAM-SHA-256=[name=ann]"], "password")]:
            self.assertIn(said, self.format(file, *words, code=1))
        self.assertFalse(os.path.exists(self.path("data-1")))
        self.assertIn("Formatting data directory data-1", self.format(file, "--standalone"))
        self.assertIn("already formatted", self.format(file, "--standalone", code=1))
        self.assertIn("belongs to cluster chosen", self.format(file, "--ignore-formatted", cluster="other"))
        self.assertRegex(self.run_program("kafka-storage", "info", "-c", file),
                         r"Found metadata: \{cluster.id=chosen, directory.id=[\w-]{22}, node.id=1, version=1\}")

    def test_the_daemons_use_the_formatted_id_and_users(self):
        shared = {"node.id": 1, "controller.quorum.voters": "1@127.0.0.1:9191"}
        for role, more in [("controller", {}), ("broker", {"listeners": "PLAINTEXT://127.0.0.1:9091"})]:
            file = self.write(f"{role}.properties", {**shared, **more, "process.roles": role, "log.dirs": role})
            self.format(file, "--add-scram", "SCRAM-SHA-256=[name=ann,password=ann-secret]")
            daemon = Server([f"{self.program}-{role}", "--config", file], {}, self.directory)
            self.addCleanup(daemon.kill)
        wait_until("the broker serves", lambda: self.cluster_id("127.0.0.1:9091") == "chosen", every=0.1)
        self.assertIn("ann", self.run_program("user", "list", "--controllers", "127.0.0.1:9191"))

    def test_initial_controllers_found_the_quorum_together(self):
        founders = ",".join(f"{n}@127.0.0.1:{9190 + n}:{self.run_program('kafka-storage', 'random-uuid').strip()}"
                            for n in (1, 2))
        nodes = []
        for number in (1, 2):
            file = self.write(f"{number}.properties", combined(
                number, controller_quorum_bootstrap_servers="127.0.0.1:9191,127.0.0.1:9192"))
            self.format(file, "--initial-controllers", founders)
            nodes.append(self.start(file))
        for node in nodes:
            node.wait_for()
        self.assertEqual((self.members(), self.cluster_id("127.0.0.1:9092")), ([1, 2], "chosen"))

    def test_format_arguments_in_the_environment_found_the_quorum(self):
        flags = {"STORAGE_FORMAT_ARGS": "-t chosen --initial-controllers 1@127.0.0.1:9191,2@127.0.0.1:9192"}
        files = [self.write(f"{number}.properties", combined(
            number, controller_quorum_bootstrap_servers="127.0.0.1:9191,127.0.0.1:9192")) for number in (1, 2)]
        for node in [self.start(file, environment=flags) for file in files]:
            node.wait_for()
        self.assertEqual((self.members(), self.cluster_id("127.0.0.1:9092")), ([1, 2], "chosen"))

    def test_config_check_reads_variables_overrides_and_directories_as_start_does(self):
        wrong = {"KAFKA_LOG_DIRS": "data-1", "KAFKA_CFG_NUM_PARTITIONS": "many"}
        self.assertIn("KAFKA_CFG_NUM_PARTITIONS=many", self.run_program("config", "check", code=1, environment=wrong))
        self.run_program("config", "check", "--override", "num.partitions=2", environment=wrong)
        self.assertFalse(os.path.exists(self.path("data-1")))
        file = self.write("1.properties", combined(1))
        self.format(file)
        self.assertIn("belongs to node 1",
                      self.run_program("config", "check", file, code=1, environment={"KAFKA_NODE_ID": "2"}))

    def test_config_check_finds_a_shared_port_and_a_file_in_place_of_a_directory(self):
        file = self.write("1.properties", combined(1))
        for line, error in (("listeners=PLAINTEXT://127.0.0.1:9191,CONTROLLER://127.0.0.1:9191", "both use port 9191"),
                            (f"log.dirs={file}/data", "is not a directory")):
            self.assertIn(error, self.run_program("config", "check", file, "--override", line, code=1))

    def test_a_standalone_controller_is_joined_and_then_replaced(self):
        first, second = (self.write(f"{number}.properties", combined(
            number, controller_quorum_bootstrap_servers="127.0.0.1:9191,127.0.0.1:9192")) for number in (1, 2))
        self.format(first, "--standalone")
        self.format(second, "--no-initial-controllers")
        nodes = [self.start(second).wait_for("waiting for a quorum to join"), self.start(first)]
        for node in nodes:
            node.wait_for()
        self.assertEqual(self.members(), [1])
        tool = ["kafka-metadata-quorum", "--bootstrap-controller", "127.0.0.1:9191"]
        wait_until("controller 2 is an observer", lambda: self.members("observers") == [2], every=0.1)
        self.assertIn("Added controller 2", self.run_program(*tool, "--command-config", second, "add-controller"))
        for node in nodes:
            node.kill()
        for node in [self.start(first), self.start(second)]:
            node.wait_for()
        self.assertEqual(self.members(), [1, 2])
        directory = re.search(r"directory.id=([\w-]+)", self.run_program("kafka-storage", "info", "-c", first))[1]
        self.run_program(*tool, "remove-controller", "--controller-id", "1", "--controller-directory-id", directory)
        wait_until("controller 2 is the only voter", lambda: self.members(port=9192) == [2], every=0.1)


class Secured(ServerTest):
    def node(self, number, keystore):
        return self.write(f"{number}.properties", {
            **combined(number), "controller.quorum.bootstrap.servers": "127.0.0.1:9191",
            "listeners": f"CLIENTS://127.0.0.1:{9090 + number},CONTROLLER://127.0.0.1:{9190 + number}",
            "listener.security.protocol.map": "CLIENTS:SASL_SSL,CONTROLLER:SSL",
            "inter.broker.listener.name": "CLIENTS", "sasl.enabled.mechanisms": "SCRAM-SHA-512",
            "ssl.keystore.location": f"tls/{keystore}.pem", "ssl.truststore.location": "tls/ca.pem",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:admin;User:CN=operator"})

    def login(self, user):
        return self.write(f"{user}.conf", {
            "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user,
            "sasl.password": f"{user}-secret", "ssl.ca.location": self.path("tls/ca.pem")})

    def test_combined_nodes_with_tls_scram_and_acls(self):
        self.run_program("tls", "init", "tls", "--combined", "1,2", "--broker", "1", "--client", "operator")
        self.assertIn("tls init --combined", self.run_program("start", self.node(1, "broker-1"), code=1))
        shutil.rmtree(self.path("data-1"))
        files = [self.node(number, f"combined-{number}") for number in (1, 2)]
        self.run_program("kafka-storage", "format", "-t", "secured", "-c", files[0], "--standalone",
                         *(f"--add-scram=SCRAM-SHA-512=[name={user},password={user}-secret]"
                           for user in ("admin", "ann")))
        for node in [self.start(file) for file in files]:
            node.wait_for()
        self.run_program("quorum", "add", "2", "--controllers", "127.0.0.1:9191",
                         "--command-config", "tls/client-operator.properties")
        admin, ann = (["--bootstrap-server", "127.0.0.1:9092", "--command-config", self.login(user)]
                      for user in ("admin", "ann"))
        create = ["--create", "--topic", "events", "--replication-factor", "2", "--config", "min.insync.replicas=2"]
        self.assertIn("User:ann is not allowed", self.run_program("kafka-topics", *ann, *create, code=1))
        self.run_program("kafka-topics", *admin, *create)
        self.run_program("kafka-acls", *admin, "--add", "--allow-principal", "User:ann", "--topic", "events",
                         "--operation", "Read", "--operation", "Write")
        for port in (9091, 9092):
            wait_until("the broker has the ACL", lambda port=port: "events" in self.run_program(
                "kafka-topics", "--bootstrap-server", f"127.0.0.1:{port}", *ann[2:], "--list"), every=0.1)
        self.assert_round_trip("127.0.0.1:9091", "-F", self.login("ann"))


if __name__ == "__main__":
    harness.main()
