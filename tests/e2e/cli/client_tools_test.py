"""The consumer of the drop-in tools in rebalances and failovers, seen through the verifiable clients."""

import json
import signal
import subprocess
import threading
from pathlib import Path

import harness
from clicase import CliTest
from confluent_kafka import Consumer, Producer


class Member:
    def __init__(self, process):
        self.process, self.owned, self.values = process, set(), []
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for event in map(json.loads, self.process.stdout):
            partitions = {one["partition"] for one in event.get("partitions", ())}
            if event["name"] == "partitions_assigned":
                self.owned = self.owned | partitions
            elif event["name"] == "partitions_revoked":
                self.owned = self.owned - partitions
            elif event["name"] == "record_data":
                self.values.append(event["value"])

    def stop(self):
        self.process.terminate()
        self.reader.join(60)
        return self.process.wait(60)


class ClientTools(CliTest):
    controllers = 1
    settings = {**CliTest.settings, "group.min.session.timeout.ms": "1000", "auto.create.topics.enable": "false",
                "group.consumer.heartbeat.interval.ms": "200", "group.consumer.min.heartbeat.interval.ms": "200"}

    def tool(self, name, *words, **options):
        return self.run_cli(name, "--bootstrap-server", self.cluster.bootstrap, *words, **options)

    def spawn(self, name, *words):
        command = self.cluster.tool("barnabas", name, "--bootstrap-server", self.cluster.bootstrap, *words)
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def member(self, name, *words):
        return Member(self.spawn("kafka-verifiable-consumer", "--topic", name, "--group-id", name, "--verbose", *words))

    def send(self, topic, prefix):
        values = [f"{prefix}.{i}" for i in range(60)]
        self.tool("kafka-console-producer", "--topic", topic, "--reader-property", "parse.key=true",
                  stdin="".join(f"{value}\t{value}\n" for value in values))
        return values

    def share_with_librdkafka(self, name, key, flag):
        self.create(name, partitions=4)
        ours = self.member(name, flag, name)
        harness.wait_until("the first member owns all", lambda: len(ours.owned) == 4)
        theirs = Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": name, key: name})
        self.addCleanup(theirs.close)
        theirs.subscribe([name])

        def is_split():
            theirs.poll(0.05)
            return len(ours.owned) == 2 and {one.partition for one in theirs.assignment()} == {0, 1, 2, 3} - ours.owned
        harness.wait_until("each member owns half", is_split)
        self.assertEqual((ours.stop(), ours.owned), (0, set()))

    def test_shares_a_group_with_another_client(self):
        for name in ("range", "cooperative-sticky"):
            self.share_with_librdkafka(name, "partition.assignment.strategy", "--assignment-strategy")
        self.share_with_librdkafka("consumer", "group.protocol", "--group-protocol")

    def test_reads_each_record_once_while_brokers_die(self):
        self.create("failover", partitions=3)
        members = [Member(self.spawn("kafka-verifiable-consumer", "--topic", "failover", "--group-id", "of-" + protocol,
                                     "--verbose", "--group-protocol", protocol))
                   for protocol in ("classic", "consumer")]
        harness.wait_until("both own all", lambda: all(len(one.owned) == 3 for one in members))
        sent = []
        for turn, node in enumerate([self.cluster.leader_node("failover", partition) for partition in range(3)]):
            self.cluster.kill(node)
            sent.extend(self.send("failover", turn))
            harness.wait_until("both have read all", lambda: all(len(one.values) >= len(sent) for one in members))
            self.cluster.restart(node)
            for topic in ("failover", "__consumer_offsets"):
                self.cluster.wait_in_sync(topic)
        for one in members:
            self.assertEqual((one.stop(), sorted(one.values)), (0, sorted(sent)))

    def test_waits_for_a_topic_and_commits_only_what_it_printed(self):
        for protocol in ("classic", "consumer"):
            name = "late-" + protocol
            read = ["--topic", name, "--group", name, "--from-beginning", "--max-messages", 30,
                    "--command-property", "group.protocol=" + protocol]
            first = self.spawn("kafka-console-consumer", *read)
            harness.wait_until("it has joined", lambda name=name: name in self.tool("kafka-consumer-groups", "--list"))
            self.create(name, partitions=2)
            sent = self.send(name, 0)
            printed = first.communicate(timeout=60)[0] + self.tool("kafka-console-consumer", *read)
            self.assertEqual(sorted(printed.split()), sorted(sent))

    def test_reads_a_recreated_topic_from_its_start(self):
        for name, replicas in (("again-classic", "1"), ("wider-classic", "1,1"), ("wider-consumer", "1,1")):
            self.tool("kafka-topics", "--create", "--topic", name, "--replica-assignment", "1")
            self.tool("kafka-console-producer", "--topic", name, stdin="old\n")
            member = self.member(name, "--enable-autocommit", "--group-protocol", name.split("-")[1])
            harness.wait_until("it has read the old topic", lambda one=member: one.values)
            member.process.send_signal(signal.SIGSTOP)
            # Ends the pending fetch, which would report the deletion.
            self.tool("kafka-console-producer", "--topic", name, stdin="old\n")
            self.tool("kafka-topics", "--delete", "--topic", name)
            self.tool("kafka-topics", "--create", "--topic", name, "--replica-assignment", replicas)
            sent = set(self.send(name, "new"))
            member.process.send_signal(signal.SIGCONT)
            harness.wait_until("it has read the new topic", lambda one=member, sent=sent: sent <= set(one.values))

    def test_one_partition_of_a_recreated_topic_is_read_from_its_start(self):
        create = ("kafka-topics", "--create", "--topic", "again", "--replica-assignment", "1")
        self.tool(*create)
        self.tool("kafka-console-producer", "--topic", "again", stdin="old\n")
        reader = self.spawn("kafka-console-consumer", "--topic", "again", "--partition", "0", "--offset", "earliest",
                            "--timeout-ms", "30000")
        self.assertEqual(reader.stdout.readline(), "old\n")
        reader.send_signal(signal.SIGSTOP)
        self.tool("kafka-topics", "--delete", "--topic", "again")
        self.tool(*create)
        sent = self.send("again", "new")
        reader.send_signal(signal.SIGCONT)
        self.assertEqual([reader.stdout.readline().strip() for _ in sent], sent)

    def test_a_group_resumes_where_an_unclean_election_cut_the_log(self):
        self.tool("kafka-topics", "--create", "--topic", "cut", "--replica-assignment", "1:2",
                  "--config", "unclean.leader.election.enable=true", "--config", "min.insync.replicas=1")
        read = ["kafka-console-consumer", "--topic", "cut", "--group", "cut", "--from-beginning", "--timeout-ms", 30000]
        self.send("cut", "kept")
        self.tool(*read, "--max-messages", 60)
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "transactional.id": "cut"})
        producer.init_transactions(30)
        first, second = (self.cluster.node("broker", number) for number in (1, 2))
        self.addCleanup(self.heal)
        self.cluster.kill(second)
        producer.begin_transaction()
        producer.produce("cut", "lost")
        producer.commit_transaction(60)
        self.assertEqual(self.tool(*read, "--max-messages", 1, "--isolation-level", "read_committed"), "lost\n")
        self.cluster.kill(first)
        self.cluster.restart(second)
        self.cluster.wait_new_leader("cut", 1)
        self.cluster.restart(first)
        sent = self.send("cut", "new")
        self.assertEqual(self.tool(*read, "--max-messages", 60).split(), sent)

    def test_the_console_producer_fits_its_batches_and_buffer_to_the_topic(self):
        for name, limit, size, count in (("narrow", 5000, 100, 2000), ("wide", 40_000_000, 34_000_000, 1)):
            self.cluster.create(name, replicas=1, max_message_bytes=limit)
            self.tool("kafka-console-producer", "--topic", name, stdin=("x" * size + "\n") * count)
            self.assertEqual(self.tool("kafka-get-offsets", "--topic", name), f"{name}:0:{count}\n")

    def test_accepts_more_command_lines_than_apache(self):
        self.create("lenient")
        self.send("lenient", 0)
        for line in ("--topic ^leni --from-beginning",
                     "--topic lenient --command-property topic.auto.offset.reset=earliest",
                     "--topic lenient --from-beginning --command-property auto.offset.reset=latest",
                     "--topic lenient --group lenient --from-beginning --command-property auto.offset.reset=latest"):
            self.assertEqual(self.tool("kafka-console-consumer", *line.split(), "--max-messages", 1), "0.0\n")
        self.assertEqual(self.tool("kafka-topics", "--list", "--topic", '"lenient", "other"'), "lenient\n")
        self.tool("kafka-configs", "--describe", "--topic", "lenient", "--entity-name", "lenient")

    def test_a_mistyped_dry_run_changes_nothing(self):
        self.create("app-store-changelog")
        for words in (["\u2013dry-run"], ["--force", "false"]):
            self.tool("kafka-streams-application-reset", "--application-id", "app", *words, exit_code=1)
        self.assertIn("app-store-changelog", self.tool("kafka-topics", "--list"))

    def test_an_empty_profile_is_a_warning(self):
        profiles = Path(self.cluster.directory, "barnabas", "profiles")
        profiles.mkdir(parents=True)
        (profiles / "blank.properties").touch()
        self.run_cli("profile", "use", "blank", environment={"XDG_CONFIG_HOME": self.cluster.directory})
        self.assertIn("profile blank is empty", self.said)

    def test_the_verifiable_producer_reports_each_record(self):
        self.create("numbers")
        printed = self.tool("kafka-verifiable-producer", "--topic", "numbers", "--max-messages", 3, "--value-prefix", 7)
        _, *sends, _, summary = map(json.loads, printed.splitlines())
        self.assertEqual([(one["offset"], one["value"]) for one in sends], [(0, "7.0"), (1, "7.1"), (2, "7.2")])
        self.assertEqual((summary["sent"], summary["acked"]), (3, 3))

    def test_the_latency_tool_creates_its_topic(self):
        printed = self.tool("kafka-e2e-latency", "--topic", "trips", "--num-records", 5, "--producer-acks", "all",
                            "--record-size", 10, "--num-headers", 1)
        self.assertRegex(printed, r"\n0\t[\d.]+\nAvg latency: [\d.]+ ms\nPercentiles: 50th = \d+, ")
        self.assertEqual(self.tool("kafka-get-offsets", "--topic", "trips"), "trips:0:5\n")


if __name__ == "__main__":
    harness.main()
