"""Consumer groups with clients of other languages: kafkajs, and Apache Kafka's own in Java, as a
library and as the console tools that people type."""

import os
import re
import secrets
import subprocess
import tempfile
import unittest

import harness
import logfiles
import secure_mode
from fetched import HOME, needs
from groupcase import GroupTest
from harness import wait_until

TOOLS = "org.apache.kafka.tools."


def foreign_member(client, bootstrap, group, topic, session_ms, *words):
    rest = [bootstrap, group, topic, str(session_ms), *words]
    if client == "kafkajs":
        return ["node", os.path.join(HOME, "member.js"), *rest]
    return java("Member", *rest)


def java(what, *words):
    classes = os.path.join(HOME, "java")
    # Short lives on few cores.
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx96m",
            "-cp", f"{classes}/*:{classes}", what, *map(str, words)]


class OtherClients(GroupTest):
    command = staticmethod(foreign_member)

    @needs("kafkajs")
    def test_kafkajs_members_join_die_and_leave(self):
        self.ups_and_downs("kafkajs")

    @needs("java")
    def test_java_members_join_die_and_leave_eagerly(self):
        self.ups_and_downs("java", "range")

    @needs("java")
    def test_java_members_join_die_and_leave_cooperatively(self):
        self.ups_and_downs("java", "cooperative")


class ConsoleTools(harness.ClusterTest):
    """Apache Kafka's own tools, unchanged."""

    settings = GroupTest.settings

    def ran(self, name, *words, stdin=None):
        ran = subprocess.run(java(TOOLS + name, *words), input=stdin, text=True, capture_output=True,
                             timeout=100, check=False)
        self.assertEqual(ran.returncode, 0, f"{name} {words}\n{ran.stdout}{ran.stderr}")
        return ran

    def tool(self, name, *words, stdin=None):
        return self.ran(name, "--bootstrap-server", self.cluster.bootstrap, *secure_mode.java_command_config(),
                        *words, stdin=stdin).stdout

    def consumer(self):
        """A console consumer of the group; the file into which it prints."""
        printed = tempfile.NamedTemporaryFile("w+", dir=harness.temporary(), suffix=".out")
        self.addCleanup(printed.close)
        process = subprocess.Popen(java(
            TOOLS + "consumer.ConsoleConsumer", "--bootstrap-server", self.cluster.bootstrap,
            "--topic", "typed", "--group", "typists", "--from-beginning", *secure_mode.java_command_config(),
            "--command-property", "session.timeout.ms=3000",
            "--command-property", "heartbeat.interval.ms=300",
            "--command-property", "auto.commit.interval.ms=200"),
            stdout=printed, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, printed.name

    @staticmethod
    def lines(*names):
        found = set()
        for name in names:
            with open(name, encoding="utf-8") as file:
                found |= set(file.read().split("\n")[:-1])
        return found

    def group(self):
        """As `barnabas` sees it, which starts sooner than a Java machine."""
        found, = self.cluster.asked("group", "describe", "typists")["groups"]
        return found

    def described(self, *words):
        """The rows of Kafka's own description."""
        said = self.tool("consumer.group.ConsumerGroupCommand", "--describe", "--group", "typists",
                         *words)
        return [line.split() for line in said.splitlines() if line.startswith("typists")]

    @needs("java")
    def test_what_is_typed_into_one_console_is_read_on_others_that_join_die_and_leave(self):
        self.tool("TopicCommand", "--create", "--topic", "typed", "--partitions", 4,
                  "--replication-factor", 3)
        self.assertIn("PartitionCount: 4\tReplicationFactor: 3",
                      self.tool("TopicCommand", "--describe", "--topic", "typed"))
        sent = set()

        def type_in(count):
            words = [f"line {len(sent) + i}" for i in range(count)]
            sent.update(words)
            # Each line a request of its own, so that they spread over the partitions.
            self.tool("ConsoleProducer", "--topic", "typed", "--sync",
                      stdin="".join(word + "\n" for word in words))

        first, shown = self.consumer()
        type_in(20)
        wait_until("the first console shows all of it", lambda: self.lines(shown) == sent, 60)
        second, also = self.consumer()
        wait_until("two consoles share the group", lambda: len(self.group()["members"]) == 2
                   and self.group()["state"] == "Stable", 60, every=0.2)
        self.assertEqual([row[4] for row in self.described("--members")], ["2", "2"])
        type_in(20)
        wait_until("together they show all of it", lambda: self.lines(shown, also) == sent, 60)
        first.kill()
        wait_until("the dead one is put out", lambda: len(self.group()["members"]) == 1, 60,
                   every=0.2)
        type_in(20)
        wait_until("nothing is skipped", lambda: self.lines(shown, also) == sent, 60)
        wait_until("everything is committed", lambda: self.group()["lag"] == 0 and sum(
            each["committed"] for each in self.group()["offsets"]) == len(sent), 60, every=0.2)
        second.terminate()
        second.wait(60)
        rows = self.described("--offsets")
        self.assertEqual(len(rows), 4)
        self.assertEqual({row[5] for row in rows}, {"0"})
        self.assertEqual(sum(int(row[3]) for row in rows), len(sent))
        offsets = self.tool("GetOffsetShell", "--topic", "typed").split()
        self.assertEqual(sum(int(line.rsplit(":", 1)[1]) for line in offsets), len(sent))

    @needs("java")
    def test_the_dump_tool_finds_segments_and_indexes_sound(self):
        self.cluster.create("dumped", segment_bytes=16384, index_interval_bytes=1)
        for number in range(12):
            self.cluster.barnabas("produce", "dumped", "-z", ("none", "gzip")[number % 2],
                                  stdin="".join(secrets.token_hex(32) + "\n" for _ in range(100)))
        directory = logfiles.partition_directory(
            self.cluster, self.cluster.leader("dumped"), "dumped", 0)

        def files():
            return [os.path.join(directory, name) for name in sorted(os.listdir(directory))
                    if name.endswith((".log", ".index", ".timeindex"))]

        # All segments but the last have their indexes on disk.
        wait_until("closed segments have their indexes", lambda: len(files()) > 3
                   and len(files()) == 3 * len(logfiles.segments(directory)) - 2)
        ran = self.ran("DumpLogSegments", "--print-data-log", "--files", ",".join(files()))
        self.assertEqual(re.findall(r"^\| offset: (\d+) ", ran.stdout, re.MULTILINE),
                         [str(offset) for offset in range(1200)])
        batches = re.findall(r" compresscodec: (\w+) .* isvalid: (\w+)", ran.stdout)
        self.assertEqual(set(batches), {("none", "true"), ("gzip", "true")})
        # Where an index does not fit its log, this is said there; and of every segment but the first
        # that its first offset does not follow -1.
        said = re.sub(r"Non-consecutive offsets in .*\n  -1 is followed by \d+\n", "", ran.stderr)
        self.assertNotRegex(said, "(?i)offset|mismatch")

    @needs("java")
    def test_the_dump_tool_reads_markers_aborted_transactions_and_snapshots(self):
        self.cluster.create("ended", segment_bytes=16384)
        # The second input has a bad line, and so aborts. The large values fill the segment.
        for text in ("a=1\n", "b=2\nbad\n", f"c={'3' * 12000}\n", f"d={'4' * 12000}\n"):
            self.cluster.barnabas("produce", "ended", "--txn", "dumper", "-f", "%k=%v", "-z", "none",
                                  stdin=text, check="bad" not in text)
        directory = logfiles.partition_directory(
            self.cluster, self.cluster.leader("ended"), "ended", 0)
        stem = os.path.join(directory, "0" * 20)
        files = [stem + ".log", stem + ".txnindex", os.path.join(directory, f"{6:020}.snapshot")]
        ran = self.ran("DumpLogSegments", "--deep-iteration", "--files", ",".join(files))
        self.assertEqual(re.findall(r"endTxnMarker: (\w+)", ran.stdout), ["COMMIT", "ABORT", "COMMIT"])
        self.assertRegex(ran.stdout, r"producerId: \d+ firstOffset: 2 lastOffset: 3 lastStableOffset: 4")
        self.assertRegex(ran.stdout, r"producerId: \d+ producerEpoch: \d+ coordinatorEpoch: \d+ ")
        self.assertIn("offsets 2-3", self.cluster.barnabas("log", "dump", files[1]).stdout)
        self.assertEqual(self.cluster.asked("log", "verify", directory)["damage"], [])


if __name__ == "__main__":
    harness.main()
