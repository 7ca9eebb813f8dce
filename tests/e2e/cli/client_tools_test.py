"""The consumer of the drop-in tools in rebalances and failovers, seen through the verifiable clients."""

import json
import subprocess
import threading

import harness
from clicase import CliTest
from confluent_kafka import Consumer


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
