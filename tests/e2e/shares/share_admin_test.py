"""`barnabas share`, group settings, and the drop-in tools for share groups."""

import json

import harness
from harness import wait_until
from sharecase import ShareTest

ENABLE = "errors.deadletterqueue.group.enable=true"
PARTIAL = 9  # the exit code


class Admin(ShareTest):
    def dead_letter_topic(self, name):
        self.run_cli("topic", "create", f"dlq.{name}", "-p", 1, "-r", 1, "-c", ENABLE)
        return f"errors.deadletterqueue.topic.name=dlq.{name}"

    def test_group_settings_are_checked_and_shown(self):
        self.run_cli("config", "set", "--group", "tuned", "share.record.lock.duration.ms=20000")
        self.drop_in("kafka-configs", "--alter", "--group", "tuned", "--add-config", "share.retry.backoff.ms=50")
        shown = {each["key"]: (each["value"], each["source"])
                 for each in self.asked("config", "get", "--group", "tuned")["configs"]}
        keys = ("retry.backoff", "heartbeat.interval", "session.timeout")
        self.assertEqual([shown[f"share.{key}.ms"] for key in keys],
                         [("50", "group"), ("300", "file"), ("45000", "default")])
        self.assertIn("Dynamic configs for group tuned are:\n  share.record.lock.duration.ms=20000 sensitive=false "
                      "synonyms={DYNAMIC_GROUP_CONFIG:share.record.lock.duration.ms=20000, "
                      "DEFAULT_CONFIG:group.share.record.lock.duration.ms=30000}\n",
                      self.drop_in("kafka-configs", "--describe", "--entity-type", "groups"))
        for setting, said in (("share.record.lock.duration.ms=1000", "group.share.min.record.lock.duration.ms"),
                              ("share.retry.backof.ms=1", "Did you mean 'share.retry.backoff.ms'"),
                              ("errors.deadletterqueue.topic.name=orders", "must start with 'dlq.'")):
            self.assertIn(said, self.problem("config", "set", "--group", "tuned", setting, exit_code=1)["came_back"])

    def test_a_group_is_consumed_reset_and_deleted(self):
        self.queue("jobs", ["a", "b", "c", "d"])
        self.assertEqual(self.take("jobs", 2), ["a", "b"])
        self.wait_lag("jobs", 2)
        self.assertEqual(self.take("jobs", 1, "--ack", "release"), ["c"])
        again = [json.loads(line) for line in self.take("jobs", 2, "--format", "jsonl")]
        self.assertEqual([(each["value"], each["delivery_count"]) for each in again], [("c", 2), ("d", 1)])

        member = self.start_member("jobs")
        self.problem("share", "reset", "jobs", "--to", "start", "--execute", exit_code=8)
        self.problem("share", "delete", "jobs", "--yes", exit_code=8)
        member.terminate()
        self.assertEqual(member.wait(60), 0)
        self.assertEqual(self.asked("share", "reset", "jobs", "--to", "-3")["offsets"][0]["to"], 1)
        self.wait_lag("jobs", 0)
        self.run_cli("share", "reset", "jobs", "--to", "-3", "--execute")
        self.assertEqual(self.take("jobs", 1), ["b"])

        self.run_cli("share", "delete", "jobs", "--topic", "jobs", "--yes")
        self.assertEqual(self.take("jobs", 1), ["a"])
        self.run_cli("share", "delete", "jobs", "--yes")
        self.assertNotIn("jobs", self.run_cli("share", "list", "-q").split())
        self.problem("share", "describe", "jobs", exit_code=3)
        self.assertEqual(self.take("jobs", 1), ["a"])

    def test_a_consumer_group_keeps_its_id(self):
        self.create("taken", replicas=1)
        self.run_cli("group", "seek", "taken", "--topic", "taken", "--to", "start", "--execute")
        for words in (["consume", "taken", "taken"], ["delete", "taken", "--yes"]):
            self.assertIn("is not a share group", self.problem("share", *words, exit_code=3)["came_back"])

    def test_redrive_sends_each_dead_letter_once(self):
        for name, copy in (("copied", "true"), ("located", "false")):
            with self.subTest(name):
                self.queue(name, ["k1=a", "k2=b", "k3=c"], self.dead_letter_topic(name),
                           f"errors.deadletterqueue.copy.record.enable={copy}")
                self.take(name, 3, "--ack", "reject")
                self.wait_lag(name, 0)

                def redriven(*words, name=name):
                    return sum(each["records"] for each in self.asked("share", "redrive", name, *words)["redriven"])

                self.assertEqual([redriven(), redriven("--execute", "-n", 1), redriven("--execute"),
                                  redriven("--execute"), redriven("--all")], [3, 1, 2, 0, 3])
                self.assertEqual(self.take(name, 3, "-f", "%o %k %v %h\\n"),
                                 ["3 k1 a trace=7", "4 k2 b trace=7", "5 k3 c trace=7"])

    def test_redrive_reports_what_it_cannot_send(self):
        self.queue("gone", ["a"], self.dead_letter_topic("gone"))
        self.create("other", replicas=1)
        self.take("gone", 1, "--ack", "reject")
        self.wait_lag("gone", 0)
        self.run_cli("topic", "trim", "gone", "--before", "end", "--yes")
        headers = [word for each in ("group=gone", "topic=other", "partition=0", "offset=0")
                   for word in ("-H", f"__dlq.errors.{each}")]
        self.run_cli("produce", "dlq.gone", *headers, stdin="not from this group\n")
        report = self.asked("share", "redrive", "gone", "--execute", exit_code=1)
        self.assertEqual((report["redriven"], report["missing"], report["unknown_origin"]), ([], 1, 1))

    def test_redrive_tells_the_records_of_a_recreated_topic_from_the_old_ones(self):
        for name, copy, sent, missing in (("old-copied", "true", ["old", "new"], 0),
                                          ("old-located", "false", ["new"], 1)):
            with self.subTest(name):
                self.queue(name, ["old"], self.dead_letter_topic(name),
                           f"errors.deadletterqueue.copy.record.enable={copy}")
                self.take(name, 1, "--ack", "reject")
                self.wait_lag(name, 0)
                self.run_cli("topic", "delete", name, "--yes")
                self.queue(name, ["new"])
                self.take(name, 1, "--ack", "reject")
                self.wait_lag(name, 0)
                report = self.asked("share", "redrive", name, "--execute", exit_code=PARTIAL if missing else 0)
                self.assertEqual((report["duplicates"], report["missing"]), (0, missing))
                self.assertEqual(self.run_cli("consume", name, "-o", 1, "-e").split(), sent)

    def test_redrive_skips_and_names_a_record_that_the_target_refuses(self):
        self.queue("mixed", ["k1=a", "k2=" + "b" * 2000, "k3=c"], self.dead_letter_topic("mixed"))
        self.take("mixed", 3, "--ack", "reject")
        self.wait_lag("mixed", 0)
        self.run_cli("topic", "alter", "mixed", "-c", "max.message.bytes=1000")
        report = self.asked("share", "redrive", "mixed", "--execute", exit_code=PARTIAL)
        self.assertEqual(report["refused"], 1)
        self.assertIn("offset 1 of dlq.mixed:0: MESSAGE_TOO_LARGE", report["first_refusal"])
        self.assertEqual(self.asked("share", "redrive", "mixed", "--execute")["redriven"], [])
        self.assertEqual(self.run_cli("consume", "mixed", "-o", 3, "-e").split(), ["a", "c"])

    def test_doctor_names_a_blocked_dead_letter_topic(self):
        self.queue("blocked", ["a"], "errors.deadletterqueue.topic.name=dlq.blocked")
        self.take("blocked", 1, "--ack", "reject")

        def advice():
            return [step for step in self.asked("doctor", self.cluster.bootstrap)["steps"] if step["step"] == "shares"]

        found, = wait_until("doctor has advice", advice)
        self.assertIn("share group blocked keeps 1 record", found["text"])
        self.assertIn("dlq.blocked", found["cause"])
        self.dead_letter_topic("blocked")
        self.wait_lag("blocked", 0)
        self.assertEqual(advice(), [])

    def test_the_drop_in_tools(self):
        def groups(*words, **options):
            return self.drop_in("kafka-share-groups", *words, **options)

        def consume(*words):
            return self.drop_in("kafka-console-share-consumer", "--topic", "tools", "--group", "tools",
                                "--max-messages", 1, "--formatter-property", "print.delivery=true", *words)

        self.queue("tools", ["a", "b"])
        self.assertEqual([consume("--release"), consume()], ["Delivery:1\ta\n", "Delivery:2\ta\n"])
        self.assertEqual(self.said, "Processed a total of 1 messages\n")
        self.assertIn("tools           Empty\n", groups("--list", "--state", "empty"))
        self.assertRegex(self.drop_in("kafka-groups", "--list", "--share"), r"\ntools +Share +share +\n")
        self.assertEqual(groups("--describe", "--group", "tools").split()[5:], ["tools", "tools", "0", "1", "1"])
        groups("--reset-offsets", "--group", "tools", "--all-topics", "--to-latest", exit_code=1)
        groups("--reset-offsets", "--group", "tools", "--all-topics", "--to-earliest", "--execute")
        self.assertEqual(consume(), "Delivery:1\ta\n")
        self.assertIn("Successful", groups("--delete-offsets", "--group", "tools", "--topic", "tools"))
        self.assertIn("was successful", groups("--delete", "--group", "tools"))
        self.assertIn("is not a share group", groups("--delete", "--group", "tools", exit_code=1))


class Failover(ShareTest):
    brokers = 3

    def test_a_member_outlives_its_coordinator(self):
        self.queue("moved", ["a"], partitions=3)
        member = self.start_member("moved")
        self.wait_lag("moved", 0)
        before = self.asked("share", "describe", "moved")
        self.cluster.kill(self.cluster.node("broker", before["coordinator"]))
        self.run_cli("produce", "moved", "-f", "%p %v", stdin="0 b\n1 c\n2 d\n")
        wait_until("all four records are done", lambda: 4 == sum(
            each["start_offset"] for each in self.asked("share", "describe", "moved")["partitions"]), 90)
        after = self.asked("share", "describe", "moved")
        self.assertEqual([each["id"] for each in after["members"]], [before["members"][0]["id"]])
        self.assertIsNone(member.poll())


if __name__ == "__main__":
    harness.main()
