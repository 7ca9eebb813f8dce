"""franz-go, the Java client, Kafka Streams and Kafka Connect give exact results through kills, and Apache Kafka's
own transactions tool prints what the drop-in prints."""

import collections
import json
import os
import re
import subprocess
import tempfile
import time
import unittest
import urllib.request

import fetched
import harness
import pipeline
import txncase

JARS = os.environ.get("BARNABAS_KAFKA", "")
HERE = os.path.dirname(os.path.abspath(__file__))
needs_kafka = unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")


def java(main, classes="", jars=JARS):
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m",
            f"-Djava.io.tmpdir={harness.temporary()}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp", f"{jars}/*:{classes}".rstrip(":"), main]


def compiled(main):
    classes = tempfile.mkdtemp(dir=harness.temporary())
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none", "-cp", f"{JARS}/*",
                    "-d", classes, os.path.join(HERE, main + ".java")], check=True, timeout=180)
    return java(main, classes)


class Copiers(pipeline.CopierTest):
    @fetched.needs("goclient")
    def test_franz_go(self):
        self.copy_through_kills("franz", [os.path.join(fetched.HOME, "goclient"), "franz-go", "copy"])

    @needs_kafka
    def test_java(self):
        self.copy_through_kills("java", compiled("Copier"))


@needs_kafka
class Streams(pipeline.PipelineTest):
    protocol = "classic"
    began = int(time.time()) * 1000

    def order(self, number):
        """The item and the event time."""
        return f"item{number % 5}", self.began + 10 * number

    def send(self, number):
        item, at = self.order(number)
        for topic, value in (("orders", item), ("payments", f"payment{number}")):
            self.feeder.produce(topic, value, str(number), number % pipeline.PARTITIONS, timestamp=at)

    def wait_running(self, *instances):
        self.wait("the instances run", lambda: all("RUNNING" in one.lines for one in instances), feeding=self.sent > 0)

    def test_a_join_and_a_windowed_count_are_exact_through_kills(self):
        self.create_topics(["orders", "payments"], ["paid", "counts"])
        command = [*compiled("JoinAndCount"), self.cluster.bootstrap, self.protocol]
        first, second = (self.start([*command, tempfile.mkdtemp(dir=harness.temporary())]) for _ in range(2))
        self.wait_running(first, second)
        self.wait_progress("counts")
        self.kill_broker(self.cluster.asked("txn", "list")["transactions"][0]["coordinator"], "counts")
        first = self.restart(first)
        self.kill_broker(self.coordinator("group", "join-and-count"), "counts")
        self.wait_running(first, second)
        self.kill_broker(self.cluster.leader("counts"), "counts")
        self.finish("join-and-count", "counts")

        orders = [self.order(number) for number in range(self.sent)]
        self.assertCountEqual(self.committed("paid"),
                              [(str(number), f"{item}+payment{number}") for number, (item, _) in enumerate(orders)])
        totals = collections.Counter(f"{item}@{at - at % 1000}" for item, at in orders)
        updates = collections.defaultdict(list)
        for window, count in self.committed("counts"):
            updates[window].append(int(count))
        self.assertEqual(updates, {window: list(range(1, total + 1)) for window, total in totals.items()})


class StreamsGroup(Streams):
    """The same application with group.protocol=streams, and a standby of each task."""

    protocol = "streams"
    settings = {**Streams.settings, "group.streams.num.standby.replicas": 1,
                "group.streams.min.session.timeout.ms": 6000, "group.streams.session.timeout.ms": 6000,
                "group.streams.min.heartbeat.interval.ms": 500, "group.streams.heartbeat.interval.ms": 500}

    def has_shared_tasks(self):
        group, = self.cluster.asked("group", "describe", "join-and-count")["groups"]
        first, second = ([{(task["subtopology"], task["partition"]) for task in member["tasks"][role]}
                          for role in ("active", "standby")] for member in group["members"])
        self.assertEqual(first, second[::-1])
        tasks = {(subtopology, partition) for subtopology in "01" for partition in range(pipeline.PARTITIONS)}
        self.assertEqual((first[0] | first[1], len(first[0]), len(first[1])), (tasks, 3, 3))
        return group["state"] == "Stable"

    def wait_running(self, *instances):
        super().wait_running(*instances)
        self.wait("each instance runs half of the tasks, and stands by for the others", self.has_shared_tasks)


@needs_kafka
class Connect(pipeline.PipelineTest):
    def send(self, number):
        self.source.write(f"line-{number}\n")

    def start_worker(self, directory, url):
        converter = "org.apache.kafka.connect.storage.StringConverter"
        settings = {"bootstrap.servers": self.cluster.bootstrap, "group.id": "workers", "listeners": url,
                    "exactly.once.source.support": "enabled", "plugin.discovery": "service_load",
                    "key.converter": converter, "value.converter": converter,
                    "offset.storage.partitions": 2, "status.storage.partitions": 1,
                    "session.timeout.ms": 6000, "heartbeat.interval.ms": 500, "scheduled.rebalance.max.delay.ms": 0,
                    **{f"{kind}.storage.topic": f"connect-{kind}" for kind in ("config", "offset", "status")}}
        path = os.path.join(directory, "worker.properties")
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in settings.items())
        return self.start([*java("org.apache.kafka.connect.cli.ConnectDistributed", jars=f"{JARS}/connect"), path])

    def test_a_file_source_writes_each_line_once_through_kills(self):
        self.create_topics([], ["lines"])
        directory = tempfile.mkdtemp(dir=harness.temporary())
        self.source = self.enterContext(open(os.path.join(directory, "source"), "w", buffering=1, encoding="utf-8"))
        url = f"http://127.0.0.1:{harness.free_ports(1)}"
        worker = self.start_worker(directory, url)
        config = {"connector.class": "FileStreamSource", "file": self.source.name, "topic": "lines",
                  "exactly.once.support": "required"}
        request = urllib.request.Request(f"{url}/connectors/file/config", json.dumps(config).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.wait("the connector is created", lambda: direct.open(request, timeout=60).read(), feeding=False)
        self.wait_progress("lines")
        self.kill_broker(self.coordinator("txn", "workers-file-0"), "lines")
        self.restart(worker)
        self.wait_progress("lines")
        self.kill_broker(self.cluster.leader("connect-offset"), "lines")
        self.finish(None, "lines")
        self.assertCountEqual([value for _, value in self.committed("lines")],
                              [f"line-{number}" for number in range(self.sent)])


@needs_kafka
class ApacheTool(txncase.TransactionTest):
    controllers, brokers = 1, 1

    def apache(self, *words):
        ran = subprocess.run([*java("org.apache.kafka.tools.TransactionsCommand"), "--bootstrap-server",
                              self.cluster.bootstrap, *words], capture_output=True, text=True, timeout=120)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran.stdout

    def test_it_prints_what_the_drop_in_prints_and_ends_transactions(self):
        self.create("board", replicas=1)
        self.open_transaction("lost", "board", ["hanging"])
        self.lose_transaction_state()
        self.open_transaction("loader", "board", ["open"])
        partition = ["--topic", "board", "--partition", "0"]
        for words in (["list", "--transactional-id-pattern", "lo.*", "--duration-filter", "0"],
                      ["describe", "--transactional-id", "loader"], ["describe-producers", *partition],
                      ["find-hanging", "--broker-id", "1", "--max-transaction-timeout", "0"]):
            # The duration of `describe` grows between the two runs.
            theirs, ours = (re.sub(r"\t\d+ *\t(?=board-0)", "\tN\t", text)
                            for text in (self.apache(*words), self.drop_in(*words)))
            self.assertEqual(sorted(ours.splitlines()), sorted(theirs.splitlines()))
            self.assertGreater(len(ours.splitlines()), 1, words)
        self.apache("abort", *partition, "--start-offset", "0")
        self.apache("forceTerminateTransaction", "--transactionalId", "loader")
        self.run_cli("produce", "board", stdin="after\n")
        self.wait_stable("board")
        self.assertEqual(self.read("board"), ["after"])


if __name__ == "__main__":
    harness.main()
