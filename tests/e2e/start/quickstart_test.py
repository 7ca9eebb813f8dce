"""Apache Kafka's quickstart and common tutorial commands, in a directory laid out like the archive.
The only change is that the files in config/ name this test's directory instead of /tmp."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import harness
import ports
from harness import wait_until
from servers import Server, ServerTest, clean_environment


def tutorial_commands():
    with open(os.path.join(os.path.dirname(__file__), "tutorial_commands.txt"), encoding="utf-8") as file:
        return [line.rstrip("\n").split(" <= ") for line in file if not line.startswith("#")]


class Archive(ServerTest):
    @classmethod
    def setUpClass(cls):
        # A copy, so that kafka-server-stop.sh can find no server but those of this test.
        cls.bin = tempfile.mkdtemp(prefix="bin-", dir=harness.temporary())
        cls.addClassCleanup(shutil.rmtree, cls.bin)
        program = shutil.copy(os.path.join(harness.binaries(), "barnabas"), cls.bin)
        for name in subprocess.check_output([program, "kafka-tools"], text=True).split():
            for link in (name, name + ".sh"):
                os.symlink("barnabas", os.path.join(cls.bin, link))

    def setUp(self):
        super().setUp()
        os.symlink(self.bin, self.path("bin"))
        source = os.path.join(harness.ROOT, "deploy", "config")
        for directory, _, names in os.walk(source):
            target = os.path.join("config", os.path.relpath(directory, source))
            os.makedirs(self.path(target), exist_ok=True)
            for name in names:
                with open(os.path.join(directory, name), encoding="utf-8") as file:
                    self.write(f"{target}/{name}", file.read().replace("=/tmp/", f"={self.directory}/"))
        self.addCleanup(self.shell, "bin/kafka-server-stop.sh", code=None)

    def shell(self, command, code=0, stdin="", **variables):
        ran = subprocess.run(["bash", "-c", command], cwd=self.directory, input=stdin, text=True, timeout=120,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**clean_environment(), **variables})
        if code is not None:
            self.assertEqual(ran.returncode, code, f"{command}\n{ran.stdout}")
        return ran.stdout

    def terminal(self, command):
        """A command that runs until it is interrupted."""
        process = Server(["bash", "-c", "exec " + command], {}, self.directory)
        self.addCleanup(process.kill)
        return process

    def daemon(self, words, port):
        self.shell(f"bin/kafka-server-start.sh -daemon {words}")
        wait_until(f"port {port} is open", lambda: ports.accepts(port), 60)

    def test_the_quickstart(self):
        cluster = self.shell('KAFKA_CLUSTER_ID="$(bin/kafka-storage.sh random-uuid)"\n'
                             "bin/kafka-storage.sh format --standalone -t $KAFKA_CLUSTER_ID "
                             "-c config/server.properties && echo $KAFKA_CLUSTER_ID").split()[-1]
        server = self.terminal("bin/kafka-server-start.sh config/server.properties").wait_for()
        self.assertNotRegex(server.log(), r"(?m)^W.* run_server\.cc:", "no setting may cause a warning")
        topic = "--topic quickstart-events --bootstrap-server localhost:9092"
        self.assertEqual(self.shell(f"bin/kafka-topics.sh --create {topic}"), "Created topic quickstart-events.\n")
        self.assertRegex(self.shell(f"bin/kafka-topics.sh --describe {topic}"),
                         r"PartitionCount: 1\s+ReplicationFactor: 1")
        self.shell(f"bin/kafka-console-producer.sh {topic}", stdin="first event\nsecond event\n")
        consumer = self.terminal(f"bin/kafka-console-consumer.sh {topic} --from-beginning")
        consumer.wait_for("first event\nsecond event\n").stop(signal.SIGINT)
        self.assertEqual(self.cluster_id("localhost:9092"), cluster)
        self.assertIn("healthy", self.shell("bin/barnabas status"))
        self.assertEqual(server.stop(signal.SIGINT), 0)

    def test_the_quickstart_of_kafka_3(self):
        self.shell('bin/kafka-storage.sh format -t "$(bin/kafka-storage.sh random-uuid)" '
                   "-c config/kraft/server.properties")
        self.daemon("config/kraft/server.properties", 9092)
        self.assert_round_trip("localhost:9092")
        self.shell("bin/kafka-server-stop.sh")
        self.assertTrue(os.path.exists(self.path("kraft-combined-logs/.kafka_cleanshutdown")))
        self.assertRegex(self.shell("bin/kafka-dump-log.sh --files kraft-combined-logs/events-0/*.timeindex"),
                         r"\ntimestamp: \d{13} offset: 0\n")

    def test_stop_ends_only_the_servers_that_its_start_script_runs(self):
        self.assertEqual(self.shell("bin/kafka-server-stop.sh", code=1), "No kafka server to stop\n")
        self.daemon("config/controller.properties", 9640)
        self.daemon("config/broker.properties", 9092)
        broker = "config/broker.properties --override node.id={0} --override log.dirs=data-{0} " \
                 "--override listeners=PLAINTEXT://127.0.0.1:909{0}"
        self.daemon(broker.format(3), 9093)
        others = [self.terminal("bin/barnabas start " + broker.format(4)).wait_for(),
                  self.terminal(f"{self.program} kafka-server-start " + broker.format(5)).wait_for()]
        self.shell("bin/kafka-server-stop.sh --node-id=3")
        self.assertEqual([ports.accepts(port) for port in (9640, 9092, 9093)], [True, True, False])
        self.shell("bin/kafka-server-stop.sh --process-role=broker")
        self.assertEqual([ports.accepts(port) for port in (9640, 9092)], [True, False])
        self.shell("bin/kafka-server-stop.sh")
        self.assertFalse(ports.accepts(9640))
        self.assertEqual([other.process.poll() for other in others], [None, None])

    def test_daemon_mode_keeps_the_thread_that_returns_idle_memory(self):
        self.daemon("config/controller.properties", 9640)
        process = Path("/proc", ports.holder(9640).split()[1])
        threads = [name.read_text() for name in process.glob("task/*/comm")]
        # A sanitizer brings its own allocator.
        self.assertEqual("jemalloc_bg_thd\n" in threads, "libjemalloc" in (process / "maps").read_text())

    def test_daemon_mode_reports_a_failed_start(self):
        self.assertIn("cannot read", self.shell("bin/kafka-server-start.sh -daemon missing.properties", code=1))
        self.daemon("config/controller.properties", 9640)
        said = self.shell("bin/kafka-server-start.sh -daemon config/controller.properties; echo exit $?")
        # On a busy machine, the command may stop waiting before the daemon fails.
        self.assertRegex(said, re.compile(r"held by process.*exit 1|still starting.*exit 0", re.DOTALL))

    def test_tutorial_commands(self):
        self.daemon("config/server.properties --override group.initial.rebalance.delay.ms=0 "
                    "--override offsets.topic.num.partitions=1 --override allow.everyone.if.no.acl.found=true "
                    "--override super.users=User:ANONYMOUS "
                    "--override authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", 9092)
        for expected, command in tutorial_commands():
            with self.subTest(command):
                said = self.shell(command, B="--bootstrap-server localhost:9092", DATA=self.path("kraft-combined-logs"),
                                  PATH=f"{self.bin}:{os.environ['PATH']}")
                self.assertRegex(said, expected)


if __name__ == "__main__":
    harness.main()
