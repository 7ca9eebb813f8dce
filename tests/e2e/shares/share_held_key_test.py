"""What `share describe` and `doctor` say about a key that holds a partition back, and about a long delay."""

import harness
from harness import wait_until
from sharecase import ShareTest

OPEN_ACLS = {"authorizer.class.name": "StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"}


class Findings(ShareTest):
    controller_settings = OPEN_ACLS
    settings = {**ShareTest.settings, **OPEN_ACLS}

    def advice(self, group):
        steps = self.asked("doctor", self.cluster.bootstrap)["steps"]
        return [step for step in steps if step["step"] == "shares" and f"share group {group} " in step["text"]]

    def test_a_held_key_is_shown_escaped_and_only_to_a_reader_of_the_topic(self):
        self.queue("held", ["other=first", *(f"bad\x1b[2J={n}" for n in range(20))], "share.ordering=key",
                   "share.partition.max.waiting.records=20", "share.retry.backoff.ms=300000")
        self.assertEqual(self.take("held", 1), ["first"])
        self.assertEqual(self.take("held", 1, "--ack", "release"), ["0"])
        self.start_member("held")

        def partition():
            return self.asked("share", "describe", "held")["partitions"][0]

        wait_until("the partition is held", lambda: partition()["held_records"] == 20)
        self.assertEqual((partition()["held_offset"], partition()["held_key"]), (1, r"bad\x1b[2J"))
        self.assertIn(r"key 'bad\x1b[2J' holds back held:0", self.run_cli("share", "describe", "held"))
        self.assertIn(r"key 'bad\x1b[2J'", self.advice("held")[0]["cause"])

        self.run_cli("acl", "add", "ANONYMOUS", "--op", "describe", "--topic", "held")
        wait_until("the key is hidden", lambda: partition()["held_key"] is None)
        self.assertEqual(partition()["held_offset"], 1)
        self.assertIn("one key holds back held:0", self.advice("held")[0]["cause"])

    def test_a_retention_below_the_delay_is_a_warning(self):
        self.queue("late", ["a"], "share.delivery.delay.ms=7200000")
        self.start_member("late")
        self.assertEqual(self.asked("share", "describe", "late")["warnings"], [])
        self.run_cli("topic", "alter", "late", "-c", "retention.ms=3600000", "--yes")
        found, = wait_until("doctor has advice", lambda: self.advice("late"))
        self.assertIn("retention.ms=3600000", found["cause"])
        self.assertEqual(self.asked("share", "describe", "late")["warnings"], [found["cause"]])


if __name__ == "__main__":
    harness.main()
