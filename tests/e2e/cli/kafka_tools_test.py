"""Kafka's command-line tools by their own names: what `barnabas` prints in their place, line by line
against what Apache Kafka's own tools print for the same commands against the same kind of cluster.

The expected lines (kafka_tools/NAME.txt) were printed by Kafka's tools (version in
kafka_tools/README.md). To print them again, give a program that runs one of Kafka's tools by name:

    BARNABAS_RECORD_TOOLS=/path/to/run-kafka-tool tests/e2e/run.sh tests/e2e/cli/kafka_tools_test.py

What differs from run to run is folded on both sides: ids, ports, directories, sizes, the order of
lists that Kafka takes from hash maps, and the lines of its logger.
"""

import json
import os
import re
import struct
import subprocess
import sys
import time

import harness
import wire
from harness import ClusterTest, main, wait_until
from kafka_steps import Step, folded, steps

EXPECTED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "kafka_tools")
RECORDER = os.environ.get("BARNABAS_RECORD_TOOLS")


def join_as_worker(cluster, group):
    """A member of a group that is none of consumers, like those of Kafka Connect's workers."""
    def coordinator():
        port = int(cluster.bootstrap.split(",")[0].rsplit(":", 1)[1])
        with wire.Connection(port) as connection:
            answer = connection.ask(wire.header(10, 0) + wire.string(group))  # FindCoordinator
        error, _, length = struct.unpack_from(">hih", answer, 4)
        return struct.unpack_from(">i", answer, 12 + length)[0] if error == 0 else 0

    # Only a group that has synced is stored, and so survives the return of a preferred leader.
    def join_and_sync():
        with wire.Connection(coordinator()) as connection:
            answer = connection.ask(
                wire.header(11, 0) + wire.string(group) + struct.pack(">i", 60_000) + wire.string("")
                + wire.string("connect") + struct.pack(">i", 1) + wire.string("default")
                + struct.pack(">i", 4) + b"work")
            assert struct.unpack_from(">h", answer, 4) == (0,), answer
            at = 10 + len(wire.string("default"))  # the group's leader, which is this member
            member = answer[at:at + 2 + struct.unpack_from(">h", answer, at)[0]]
            answer = connection.ask(wire.header(14, 0) + wire.string(group) + answer[6:10] + member
                                    + struct.pack(">i", 1) + member + struct.pack(">i", 4) + b"work")
        return struct.unpack_from(">h", answer, 4) == (0,)

    wait_until("the worker has joined", join_and_sync, seconds=60)


class Tools(ClusterTest):
    settings = {"group.initial.rebalance.delay.ms": "0"}

    def setUp(self):
        super().setUp()
        self.directory = harness.temporary()
        with open(f"{self.directory}/records.json", "w") as out:
            out.write('{"partitions":[{"topic":"beta.x","partition":1,"offset":1}],"version":1}')
        with open(f"{self.directory}/leaders.json", "w") as out:
            out.write('{"partitions":[{"topic":"alpha","partition":0}]}')
        os.makedirs(f"{self.directory}/names", exist_ok=True)

    def command(self, step):
        words = ["--bootstrap-server", self.cluster.bootstrap, *harness.command_config(), *step.words]
        if RECORDER:
            return [RECORDER, step.tool, *words]
        link = f"{self.directory}/names/{step.tool}.sh"
        if not os.path.islink(link):
            os.symlink(os.path.realpath(self.cluster.tool("barnabas")[0]), link)
        return [link, *words]

    def run_step(self, step):
        return subprocess.run(self.command(step), input=step.stdin, capture_output=True, text=True,
                              timeout=90)


class AgainstKafka(Tools):
    @harness.plaintext_only("the brokers' files set other defaults")
    def test_each_tool_prints_the_lines_of_kafkas_own(self):
        slowest = ("", 0.0)
        for step in steps(self.directory):
            start = time.monotonic()
            ran = self.run_step(step)
            took = time.monotonic() - start
            if not step.tool.startswith("kafka-console"):
                slowest = max(slowest, (step.name, took), key=lambda pair: pair[1])
            path = os.path.join(EXPECTED, step.name + ".txt")
            # Where the error goes, to stdout or stderr, differs among Kafka's own tools.
            text = ran.stdout if ran.stdout.strip() or ran.returncode == 0 else ran.stderr
            printed = f"exit {ran.returncode}\n" + folded(text, step)
            if RECORDER:
                with open(path, "w") as out:
                    out.write(printed)
                continue
            with self.subTest(step.name):
                with open(path) as expected:
                    expected = expected.read()
                if step.options.get("code"):
                    printed, expected = printed.split("\n", 1)[1], expected.split("\n", 1)[1]
                self.assertEqual(printed, expected, f"{step.tool} {' '.join(step.words)}\n{ran.stderr}")
        print(f"slowest tool: {slowest[0]}, {slowest[1] * 1000:.0f} ms", file=sys.stderr)


class LiveCluster(Tools):
    def test_a_live_group_is_shown_and_can_neither_be_deleted_nor_reset(self):
        self.cluster.create("gamma", partitions=2)
        consumer = subprocess.Popen(
            self.command(Step("", "kafka-console-consumer",
                              ["--topic", "gamma", "--group", "live", "--from-beginning"])),
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(consumer.wait)
        self.addCleanup(consumer.kill)

        def ask(*words):
            return self.run_step(Step("", "kafka-consumer-groups", words)).stdout

        state = wait_until("the group is stable", lambda: (
            lambda text: text if " Stable " in text else "")(
                ask("--describe", "--group", "live", "--state")), seconds=60)
        self.assertRegex(state, r"\nlive +\S+:\d+ +\(\d\) +\S+ +Stable +1\n")
        offsets = ask("--describe", "--group", "live")
        self.assertRegex(offsets, r"\nlive +gamma +0 +- +0 +- +console-consumer-\S+ +/127.0.0.1 +console-consumer\n")
        self.assertIn("gamma:0,1", ask("--describe", "--group", "live", "--members", "--verbose"))
        self.assertRegex(ask("--describe", "--group", "live", "--state", "--verbose"),
                         r"STATE +GROUP-EPOCH +TARGET-ASSIGNMENT-EPOCH +#MEMBERS\n"
                         r"live .+ Stable +- +- +1\n")
        self.assertRegex(ask("--describe", "--group", "live", "--verbose"),
                         r"PARTITION +LEADER-EPOCH +CURRENT-OFFSET .+\nlive +gamma +0 +- +- +0 +- ")
        self.assertIn("live\n", ask("--list"))
        self.assertRegex(ask("--list", "--state", "stable"), r"GROUP +STATE +\nlive +Stable +\n")
        self.assertRegex(ask("--list", "--type"), r"GROUP +TYPE +\n(.*\n)*live +Classic +\n")
        self.assertEqual(ask("--delete", "--group", "live"),
                         "\nError: Deletion of some consumer groups failed:\n* Group 'live' could not be "
                         "deleted due to: org.apache.kafka.common.errors.GroupNotEmptyException: "
                         "The group is not empty.\n")
        self.assertIn("Error: Assignments can only be reset if the group 'live' is inactive, but the "
                      "current state is Stable.",
                      ask("--group", "live", "--topic", "gamma", "--reset-offsets", "--to-earliest",
                          "--execute"))
        self.assertRegex(ask("--delete-offsets", "--group", "live", "--topic", "gamma"),
                         r"\A\nError: Encountered some partition-level error, see the follow-up "
                         r"details\.\n\nTOPIC +PARTITION +STATUS +\n"
                         r"gamma +0 +Error: [\w.]+\.GroupSubscribedToTopicException: .+\n"
                         r"gamma +1 +Error: [\w.]+\.GroupSubscribedToTopicException: .+\n\Z")

    def test_the_offsets_of_a_group_that_is_not_there_cannot_be_deleted(self):
        self.cluster.create("tau")
        ran = self.run_step(Step("", "kafka-consumer-groups",
                                 ["--delete-offsets", "--group", "nobody", "--topic", "tau"]))
        self.assertRegex(ran.stdout, r"\A\nError: The group id does not exist\.\n\nTOPIC +PARTITION "
                                     r"+STATUS +\ntau +0 +Error: [\w.]+\.GroupIdNotFoundException: "
                                     r"The group id does not exist\. *\n\Z")

    def test_groups_of_others_than_consumers_are_left_alone(self):
        join_as_worker(self.cluster, "workers")

        def ask(*words):
            return self.run_step(Step("", "kafka-consumer-groups", words))

        self.assertNotIn("workers", ask("--list").stdout)
        self.assertNotIn("workers", ask("--list", "--state").stdout)
        self.assertNotIn("workers", ask("--describe", "--all-groups", "--state").stdout)
        described = ask("--describe", "--group", "workers")
        self.assertIn("GroupId workers is not a consumer group (connect).", described.stdout)
        self.assertEqual(described.returncode, 1)

    def test_groups_named_in_other_ways_than_one_at_a_time(self):
        self.cluster.create("upsilon")

        def ask(*words):
            return self.run_step(Step("", "kafka-consumer-groups", words)).stdout

        reset = ["--reset-offsets", "--topic", "upsilon", "--to-earliest"]
        ask("--group", "once", *reset, "--execute")
        self.assertEqual(ask("--group", "once", *reset, "--export"), "upsilon,0,0\n\n")
        # Of which groups it speaks is not known from the words alone.
        self.assertIn("once,upsilon,0,0\n", ask("--all-groups", *reset, "--export"))
        self.assertEqual(ask("--delete", "--group", "once", "--group", "once"),
                         "Deletion of requested consumer groups ('once') was successful.\n")

    def test_a_plan_from_a_file_is_read_as_kafka_writes_it(self):
        self.cluster.create("a-topic-with-quite-a-long-name")
        plan = f"{self.directory}/plan.csv"
        with open(plan, "w") as out:
            out.write('"a-group-with-quite-a-long-name","a-topic-with-quite-a-long-name",0,0\r\n')

        def reset(group):
            return self.run_step(Step("", "kafka-consumer-groups", [
                "--reset-offsets", "--group", group, "--from-file", plan, "--execute"]))
        ran = reset("a-group-with-quite-a-long-name")
        self.assertRegex(ran.stdout, r"\na-group-with-quite-a-long-name a-topic-with-quite-a-long-name 0 +0\n")
        ran = reset("another")
        self.assertIn("\nError: No reset plan for group another found\n", ran.stdout)
        self.assertEqual(ran.returncode, 1)

    def test_a_filter_that_no_group_can_pass_is_refused(self):
        for words, said in [
                (("--state", "Stabel"), "Invalid state list 'Stabel'. Valid states are: "),
                (("--type", "classic,old"), "Invalid types list 'classic,old'. Valid types are: ")]:
            ran = self.run_step(Step("", "kafka-consumer-groups", ["--list", *words]))
            self.assertEqual((ran.returncode, ran.stdout), (1, ""))
            self.assertIn(said, ran.stderr)
        ran = self.run_step(Step("", "kafka-consumer-groups",
                                 ["--list", "--state", "stable, Empty", "--type", "CLASSIC"]))
        self.assertEqual(ran.returncode, 0, ran.stderr)

    def test_where_no_record_is_that_late_a_group_is_reset_to_the_end(self):
        topic, group = "a-topic-with-a-long-name", "a-group-with-a-longer-name"
        self.cluster.create(topic)
        ran = self.run_step(Step("", "kafka-consumer-groups", [
            "--group", group, "--topic", topic, "--reset-offsets", "--dry-run",
            "--to-datetime", "2100-01-01T00:00:00.000"]))
        self.assertEqual(ran.stdout, (
            f"\nWarn: Partition 0 from topic {topic} is empty. Falling back to latest known offset.\n"
            f"\n{'GROUP':26} {'TOPIC':24} PARTITION  NEW-OFFSET\n{group} {topic} {0:<10} 0\n"), ran.stderr)

    def test_settings_are_taken_from_a_file_and_from_the_words(self):
        self.cluster.create("chi")
        with open(f"{self.directory}/chi.properties", "w") as out:
            out.write("retention.ms=1000000\nmax.message.bytes=20000\n")

        def ask(*words):
            return self.run_step(Step("", "kafka-configs", words))

        ran = ask("--alter", "--topic", "chi", "--add-config-file", f"{self.directory}/chi.properties",
                  "--add-config", "retention.ms=2000000,cleanup.policy=compact")
        self.assertEqual(ran.stdout, "Completed updating config for topic chi.\n", ran.stderr)
        self.assertEqual(re.findall(r"^  (\S+)", ask("--describe", "--topic", "chi").stdout, re.MULTILINE),
                         ["cleanup.policy=compact", "max.message.bytes=20000", "retention.ms=2000000"])

    def test_settings_are_taken_away_also_one_flag_at_a_time(self):
        self.cluster.create("eta")
        self.run_step(Step("", "kafka-configs", [
            "--alter", "--topic", "eta", "--add-config",
            "retention.ms=1000000,retention.bytes=2000000,segment.ms=3000000,max.message.bytes=20000"]))
        self.run_step(Step("", "kafka-configs", [
            "--alter", "--topic", "eta", "--delete-config", "retention.ms", "--delete-config",
            "retention.bytes, max.message.bytes"]))
        ran = self.run_step(Step("", "kafka-configs", ["--describe", "--topic", "eta"]))
        self.assertEqual(re.findall(r"^  (\S+)", ran.stdout, re.MULTILINE), ["segment.ms=3000000"], ran.stderr)

    def test_a_partition_without_a_leader_has_too_few_replicas_in_sync(self):
        self.cluster.create("theta", replicas=1)
        leader = self.cluster.leader_node("theta")
        self.cluster.kill(leader)
        try:
            describe = Step("", "kafka-topics",
                            ["--describe", "--topic", "theta", "--under-min-isr-partitions"])
            wait_until("it is shown", lambda: self.run_step(describe).stdout.startswith(
                "\tTopic: theta\tPartition: 0\tLeader: none\t"), 30)
        finally:
            self.cluster.restart(leader)

    def test_the_cluster_has_an_id_and_endpoints(self):
        ran = self.run_step(Step("", "kafka-cluster", ["cluster-id"]))
        self.assertRegex(ran.stdout, r"\ACluster ID: \S{22}\n\Z", ran.stderr)
        ran = self.run_step(Step("", "kafka-cluster", ["list-endpoints", "--include-fenced-brokers"]))
        titles, *rows = ran.stdout.splitlines()
        self.assertEqual(titles, "ID         HOST      PORT       RACK       STATE      ENDPOINT_TYPE  ")
        self.assertEqual([row.split()[0] + row[43:] for row in rows],
                         [f"{i}unfenced   broker         " for i in (1, 2, 3)])
        ran = self.run_step(Step("", "kafka-cluster", ["unregister", "-i", "99"]))
        self.assertEqual(ran.returncode, 1)
        self.assertIn("BrokerIdNotRegisteredException", ran.stderr)

    @harness.plaintext_only("it has its own client properties")
    def test_the_console_tools_take_kafkas_sample_files(self):
        self.cluster.create("iota")
        with open(f"{self.directory}/client.properties", "w") as out:
            # Port 1: nobody listens there. --bootstrap-server counts.
            out.write("bootstrap.servers=localhost:1\ngroup.id=of-the-file\nfetch.max.wait.ms=100\n"
                      "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor\n"
                      "max.poll.records=10\nacks=1\nno.such.setting=1\n")
        ran = self.run_step(Step("", "kafka-console-producer", [
            "--topic", "iota", "--producer.config", f"{self.directory}/client.properties",
            "--property", "parse.key=True", "--property", "key.separator=:"], stdin="k:v\n"))
        self.assertEqual((ran.returncode, ran.stderr.count("was left out")), (0, 1), ran.stderr)
        self.assertIn("no.such.setting was left out", ran.stderr)
        read = ["--topic", "iota", "--consumer.config", f"{self.directory}/client.properties",
                "--timeout-ms", "10000", "--max-messages", "1"]
        ran = self.run_step(Step("", "kafka-console-consumer", [
            *read, "--from-beginning", "--property", "print.key=TRUE"]))
        self.assertEqual(ran.stdout, "k\tv\n", ran.stderr)
        # Its group is one that was named, and so keeps where it stands.
        described = self.run_step(Step("", "kafka-consumer-groups", ["--describe", "--group", "of-the-file"]))
        self.assertRegex(described.stdout, r"\nof-the-file +iota +0 +1 +1 +0 ", described.stderr)
        ran = self.run_step(Step("", "kafka-console-consumer", [*read, "--group", "another"]))
        self.assertEqual(ran.returncode, 1)
        self.assertIn("Detected group ids: 'another', 'of-the-file'", ran.stderr)

    def test_a_broker_that_is_not_there_has_no_settings(self):
        ran = self.run_step(Step("", "kafka-configs", ["--describe", "--broker", "99"]))
        self.assertEqual((ran.returncode, ran.stdout), (
            0, "The broker '99' doesn't exist and doesn't have dynamic config.\n"), ran.stderr)
        ran = self.run_step(Step("", "kafka-configs", ["--describe", "--all", "--broker", "99"]))
        self.assertEqual((ran.returncode, ran.stdout), (1, ""))

    def test_where_there_is_no_offset_no_line_is_printed(self):
        self.cluster.create("void", partitions=2)
        for when in ("max-timestamp", "latest-tiered", "earliest-pending-upload", "32503680000000"):
            ran = self.run_step(Step("", "kafka-get-offsets", ["--topic", "void", "--time", when]))
            self.assertEqual((ran.returncode, ran.stdout), (0, ""), f"{when}: {ran.stderr}")
        ran = self.run_step(Step("", "kafka-get-offsets",
                                 ["--topic", "void", "--time", "earliest-local"]))
        self.assertEqual(ran.stdout, "void:0:0\nvoid:1:0\n", ran.stderr)

    def test_the_console_consumer_commits_also_where_it_has_read_nothing(self):
        self.cluster.create("sigma", partitions=3)
        self.run_step(Step("", "kafka-console-producer", ["--topic", "sigma"], stdin="one\n"))
        read = ["--topic", "sigma", "--max-messages", "1", "--timeout-ms", "30000"]
        ran = self.run_step(Step("", "kafka-console-consumer",
                                 [*read, "--group", "all", "--from-beginning"]))
        self.assertEqual(ran.stdout, "one\n", ran.stderr)
        # Once more: what was committed stays.
        self.run_step(Step("", "kafka-console-consumer",
                           ["--topic", "sigma", "--group", "all", "--timeout-ms", "1000"]))
        described = self.run_step(Step("", "kafka-consumer-groups",
                                       ["--describe", "--group", "all"])).stdout
        offsets = re.findall(r"^all +sigma +(\d) +(\S+) +(\d+) +(\S+) ", described, re.MULTILINE)
        self.assertEqual([each[0] for each in offsets], ["0", "1", "2"], described)
        self.assertEqual(sorted(each[1:] for each in offsets),
                         [("0", "0", "0"), ("0", "0", "0"), ("1", "1", "0")], described)

    def test_the_console_consumer_leaves_internal_topics_out_of_a_pattern(self):
        self.cluster.create("omega")
        self.run_step(Step("", "kafka-console-producer", ["--topic", "omega"], stdin="one\n"))
        read = ["--from-beginning", "--max-messages", "1", "--timeout-ms", "30000"]
        self.run_step(Step("", "kafka-console-consumer",
                           ["--topic", "omega", "--group", "fills-the-internal-topic", *read]))
        pattern = ["--include", "omega|__consumer_offsets", "--from-beginning", "--timeout-ms", "3000"]
        ran = self.run_step(Step("", "kafka-console-consumer", pattern))
        self.assertEqual(ran.stdout, "one\n", ran.stderr)
        ran = self.run_step(Step("", "kafka-console-consumer", [
            *pattern, "--command-property", "exclude.internal.topics=false",
            "--formatter-property", "print.value=false", "--formatter-property", "print.offset=true"]))
        self.assertGreater(len(ran.stdout.splitlines()), 1, ran.stderr)
        ran = self.run_step(Step("", "kafka-console-consumer", [
            "--topic", "__consumer_offsets", "--from-beginning", "--timeout-ms", "3000",
            "--formatter", "org.apache.kafka.tools.consumer.OffsetsMessageFormatter"]))
        self.assertIn('{"key":{"type":1,"data":{"group":"fills-the-internal-topic","topic":"omega","partition":0}},'
                      '"value":{"version":4,"data":{"offset":1,', ran.stdout, ran.stderr)

    def test_what_is_not_a_number_of_that_size_is_no_record_to_print(self):
        self.cluster.create("psi")
        self.run_step(Step("", "kafka-console-producer", ["--topic", "psi"], stdin="short\n12345678\n"))
        words = ["--topic", "psi", "--from-beginning", "--max-messages", "2", "--timeout-ms", "30000",
                 "--value-deserializer", "org.apache.kafka.common.serialization.LongDeserializer"]
        ran = self.run_step(Step("", "kafka-console-consumer", words))
        self.assertEqual((ran.returncode, ran.stdout), (1, ""))
        self.assertIn("SerializationException", ran.stderr)
        ran = self.run_step(Step("", "kafka-console-consumer", [*words, "--skip-message-on-error"]))
        self.assertEqual((ran.returncode, ran.stdout), (0, "3544952156018063160\n"), ran.stderr)
        ran = self.run_step(Step("", "kafka-console-consumer", [
            "--topic", "psi", "--property", "value.deserializer=com.example.Avro"]))
        self.assertEqual(ran.returncode, 1)
        self.assertIn("com.example.Avro is a Java class; only these are built in", ran.stderr)

    def test_the_console_producer_goes_on_behind_a_record_that_is_refused(self):
        self.cluster.create("rho")
        lines = "before\n" + "x" * 2_000_000 + "\nbehind\n"
        ran = self.run_step(Step("", "kafka-console-producer", ["--topic", "rho"], stdin=lines))
        self.assertEqual(ran.returncode, 1)
        self.assertIn("Error when sending message to topic rho with key: null, value: 2000000 bytes "
                      "with error: MSG_SIZE_TOO_LARGE", ran.stderr)
        read = ["--topic", "rho", "--from-beginning", "--timeout-ms", "3000"]
        ran = self.run_step(Step("", "kafka-console-consumer", read))
        self.assertEqual(ran.stdout, "before\nbehind\n", ran.stderr)
        ran = self.run_step(Step("", "kafka-console-producer", ["--topic", "rho", "--sync"], stdin=lines))
        self.assertEqual(ran.returncode, 1)
        self.assertIn("\nrho:0:3\n", "\n" + self.run_step(
            Step("", "kafka-get-offsets", ["--topic", "rho"])).stdout)

    def test_versions_are_those_of_the_brokers(self):
        apis = self.run_step(Step("", "kafka-broker-api-versions", [])).stdout
        api = r"\t\w+\(\d+\): (?:UNSUPPORTED|\d+(?: to \d+)? \[usable: \d+\])"
        broker = (r"127\.0\.0\.1:\d+ \(id: \d rack: null isFenced: false\) -> "
                  rf"\(\n(?:{api},\n)+{api}\n\)\n")
        self.assertRegex(apis, rf"\A(?:{broker}){{3}}\Z")
        for line in (r"Fetch\(1\): 4 to \d+ \[usable: \d+\]", r"OffsetDelete\(47\): 0 \[usable: 0\]",
                     r"StreamsGroupHeartbeat\(88\): 0 to 1 \[usable: 1\]",
                     r"CreateDelegationToken\(38\): 1 to 3 \[usable: 3\]",
                     r"PushTelemetry\(72\): UNSUPPORTED"):  # until a subscription exists
            self.assertEqual(len(re.findall(rf"\n\t{line},\n", apis)), 3, line)

    def test_directories_are_those_of_the_brokers(self):
        self.cluster.create("delta", partitions=3)

        def ask(*words):
            return self.run_step(Step("", "kafka-log-dirs", ["--describe", *words]))

        wait_until("the brokers have opened all replicas",
                   lambda: ask("--topic-list", "delta").stdout.count('"delta-') == 9, every=0.1)
        lines = ask("--topic-list", "delta", "--broker-list", "2,1").stdout.splitlines()
        self.assertEqual(lines[:2], ["Querying brokers for log directories information",
                                     "Received log directory information from brokers 1,2"])
        # Also the order of the fields is that of Kafka's tool.
        partitions = [{"partition": f"delta-{i}", "size": 0, "offsetLag": 0, "isFuture": False}
                      for i in range(3)]
        brokers = [{"broker": i, "logDirs": [{"partitions": partitions, "error": None, "logDir": "D"}]}
                   for i in (1, 2)]
        self.assertEqual([re.sub(r'"logDir":"[^"]+"', '"logDir":"D"', line) for line in lines[2:]],
                         [json.dumps({"brokers": brokers, "version": 1}, separators=(",", ":"))])
        self.assertIn('{"partitions":[],"error":null,', ask("--topic-list", "nope").stdout)
        ran = ask("--broker-list", "99,1,98")
        self.assertEqual((ran.returncode, ran.stdout, ran.stderr), (
            1, "", "ERROR: The given brokers do not exist from --broker-list: 98,99. "
                   "Current existent brokers: 1,2,3\n"))

    @harness.plaintext_only("it has its own client properties")
    def test_the_quorum_is_shown_in_kafkas_words(self):
        def ask(*words):
            return self.run_step(Step("", "kafka-metadata-quorum", words)).stdout

        voter = r'\{"id": \d, "directoryId": "\S{22}", "endpoints": \["CONTROLLER://127.0.0.1:\d+"\]\}'
        self.assertRegex(ask("describe", "--status"), (
            r"\AClusterId:              \S{22}\nLeaderId:               [123]\n"
            r"LeaderEpoch:            \d+\nHighWatermark:          \d+\n"
            r"MaxFollowerLag:         \d+\nMaxFollowerLagTimeMs:   -?\d+\n"
            rf"CurrentVoters:          \[{voter}, {voter}, {voter}\]\n"
            r'CurrentObservers:       \[(\{"id": \d, "directoryId": "\S{22}".*\}(, )?){3}\]\n\Z'))
        titles, *rows = ask("describe", "--replication").splitlines()
        self.assertRegex(titles, r"\ANodeId\tDirectoryId +\tLogEndOffset\tLag *\tLastFetchTimestamp\t"
                                 r"LastCaughtUpTimestamp\tStatus  \t\Z")
        self.assertEqual([row.split()[-1] for row in rows],
                         ["Leader"] + ["Follower"] * 2 + ["Observer"] * 3)
        self.assertRegex(ask("describe", "--replication", "--human-readable"), r"\t\d+ ms ago +\t")
        refused = self.run_step(Step("", "kafka-metadata-quorum", ["add-controller"]))
        self.assertEqual(refused.returncode, 1)
        self.assertIn("--command-config must name the new controller's file", refused.stderr)

    def test_features_are_those_that_the_cluster_has_agreed_upon(self):
        ran = self.run_step(Step("", "kafka-features", ["describe"]))
        levels = {"group.version": "1", "metadata.version": "4.0-IV3", "share.version": "2", "streams.version": "1",
                  "transaction.version": "2"}
        self.assertRegex(ran.stdout, r"\A" + "".join(
            rf"Feature: {name:<40}  SupportedMinVersion: {level} +SupportedMaxVersion: {level} +"
            rf"FinalizedVersionLevel: {level} +Epoch: \d+\n" for name, level in levels.items()) + r"\Z")

    def test_features_can_be_updated_only_to_the_levels_that_clients_see(self):
        def features(*words):
            return self.run_step(Step("", "kafka-features", list(words)))

        ran = features("upgrade", "--release-version", "4.0")
        self.assertEqual((ran.returncode, ran.stdout), (0, "metadata.version was upgraded to 25.\n"))
        self.assertEqual(features("upgrade", "--feature", "share.version=1").returncode, 0)
        for words, said in [(("downgrade", "--feature", "metadata.version=20"), "only level 25"),
                            (("upgrade", "--feature", "no.such=1"), "does not support this feature")]:
            ran = features(*words)
            self.assertEqual(ran.returncode, 1)
            self.assertIn(said, ran.stderr)

    def test_storage_prints_a_random_uuid(self):
        printed = subprocess.check_output(self.cluster.tool("barnabas", "kafka-storage", "random-uuid"), text=True)
        self.assertRegex(printed, r"\A[\w-]{22}\n\Z")

    def test_an_address_where_nobody_listens_is_named_at_once(self):
        start = time.monotonic()
        ran = subprocess.run([*self.cluster.tool("barnabas"), "kafka-topics", "--bootstrap-server",
                              "127.0.0.1:1", "--list"], capture_output=True, text=True, timeout=60)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("cannot connect to 127.0.0.1:1: Connection refused", ran.stdout)
        self.assertLess(time.monotonic() - start, 30)


if __name__ == "__main__":
    main()
