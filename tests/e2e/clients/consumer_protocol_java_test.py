"""Groups with group.protocol=consumer (KIP-848), with Apache Kafka's client and tool."""

import subprocess

import harness
from consumer_protocol_test import NEW, ConsumerProtocolTest, java
from fetched import needs


@needs("java")
class Java(ConsumerProtocolTest):
    def test_java_members_join_die_and_leave(self):
        self.ups_and_downs("java", "consumer")

    def test_a_java_group_migrates_and_returns(self):
        self.migrate("java", ("range",), ("consumer",))

    def test_both_tools_describe_a_migrating_group_alike(self):
        members = [self.join("confluent", *NEW), self.join("confluent", "--assignor", "cooperative")]
        self.send(60)
        self.wait_stable("consumer", members)
        for words in (("--describe", "--group", self.group, "--members", "--verbose"),
                      ("--describe", "--group", self.group, "--state", "--verbose"),
                      ("--list", "--type", "consumer", "--state", "stable")):
            words = ("--bootstrap-server", self.cluster.bootstrap, *words)
            theirs, ours = (subprocess.run([*command, *words], capture_output=True, text=True, timeout=100, check=True)
                            for command in (java("org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
                                            self.cluster.tool("barnabas", "kafka-consumer-groups")))
            self.assertIn(self.group, ours.stdout)
            self.assertCountEqual(map(str.split, ours.stdout.strip().splitlines()),
                                  map(str.split, theirs.stdout.strip().splitlines()))
        self.finish(members)


if __name__ == "__main__":
    harness.main()
