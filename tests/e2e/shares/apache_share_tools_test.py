"""Apache Kafka's own tools for share groups work, and print what the drop-in tools print."""

import subprocess

import fetched
import harness
from sharecase import ShareTest

CLASSES = {"kafka-share-groups": "consumer.group.ShareGroupCommand", "kafka-groups": "GroupsCommand",
           "kafka-console-share-consumer": "consumer.ConsoleShareConsumer"}


@fetched.needs("java")
class ApacheTools(ShareTest):
    def apache(self, tool, *words):
        ran = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{fetched.HOME}/java/*",
                              f"org.apache.kafka.tools.{CLASSES[tool]}", "--bootstrap-server", self.cluster.bootstrap,
                              *words], capture_output=True, text=True, timeout=120)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return ran.stdout

    def compare(self, *words, tool="kafka-share-groups"):
        theirs = self.apache(tool, *words)
        self.assertIn("jobs", theirs)
        with self.subTest(words):
            self.assertEqual(self.drop_in(tool, *words), theirs)

    def test_a_group_from_its_first_record_to_its_deletion(self):
        group = ("--group", "jobs")
        self.queue("jobs", ["a", "b"])
        self.assertEqual(self.apache("kafka-console-share-consumer", "--topic", "jobs", *group, "--max-messages", "2",
                                     "--formatter-property", "print.delivery=true"), "Delivery:1\ta\nDelivery:1\tb\n")
        member = self.start_member("jobs")
        self.wait_lag("jobs", 0)
        self.compare("--list", tool="kafka-groups")
        self.compare("--list", "--state")
        for view in ("--offsets", "--members", "--state"):
            self.compare("--describe", *group, "--verbose", view)
        member.terminate()
        member.wait(60)
        self.compare("--reset-offsets", *group, "--all-topics", "--to-earliest", "--execute")
        self.wait_lag("jobs", 2)
        self.compare("--describe", *group)
        for words in (["--delete-offsets", *group, "--topic", "jobs"], ["--delete", *group]):
            theirs = self.apache("kafka-share-groups", *words)
            self.assertEqual(self.take("jobs", 1), ["a"])
            self.assertEqual(self.drop_in("kafka-share-groups", *words), theirs)
            self.take("jobs", 1)


if __name__ == "__main__":
    harness.main()
