"""A mirror together with retention, tiered storage, groups that consume on both sides, and share groups."""

import os
import pty
import select
import subprocess
import tempfile

import harness
from mirrorcase import SECONDS, SETTINGS, MirrorTest, Side, numbered, wait, wait_equal

OLD_MS = 10**12  # a timestamp beyond every retention


class Together(MirrorTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        cls.settings = {**SETTINGS, "log.retention.check.interval.ms": 100, "remote.log.storage.system.enable": "true",
                        "remote.storage.url": "file://" + tempfile.mkdtemp(dir=harness.temporary())}
        super().setUpClass()
        cls.old = harness.Barnabas(1, 1, {**SETTINGS, "log.retention.check.interval.ms": 3_600_000,
                                          "group.share.heartbeat.interval.ms": 300})
        cls.addClassCleanup(lambda: [cls.old.kill(node) for node in cls.old.nodes])
        cls.old.up()
        cls.source = Side(cls.old.bootstrap)

    def test_retention_spares_a_copy_until_it_is_promoted_also_a_tiered_one(self):
        def write_expired(side, topic):
            for value in numbered("x" * 1500, 6):
                side.write(topic, [value], timestamp=OLD_MS)

        copies = ("kept-plain", "kept-tiered")
        for topic in copies:
            self.source.create(topic, segment_bytes=4000)
        self.mirror("kept", "kept-.*")
        self.wait_copied(*copies)
        self.cluster.barnabas("topic", "alter", "kept-tiered", "-c", "remote.storage.enable=true")
        for topic in copies:
            write_expired(self.source, topic)
        self.wait_copied(*copies)

        # Retention has visited the copies by the time it has emptied a later topic twice.
        self.copy.create("own", segment_bytes=4000, remote_storage_enable="true")
        for end in (6, 12):
            write_expired(self.copy, "own")
            wait_equal("retention empties this cluster's own topic", lambda: self.copy.starts("own"), [end])
        for topic in copies:
            self.assertEqual(self.copy.read(topic), self.source.read(topic))
            self.assertEqual(self.copy.starts(topic), [0])

        self.promote("kept")
        for topic in copies:
            wait_equal(f"retention empties {topic}", lambda topic=topic: self.copy.starts(topic), [6])

    def test_promote_warns_of_a_group_whose_offsets_it_cannot_copy(self):
        for topic in ("split-moved", "split-left"):
            self.source.create(topic)
            self.source.write(topic, numbered(topic, 20))
            self.source.commit("split", topic, 5)
        self.mirror("split", "split-.*")
        self.wait_copied("split-moved", "split-left")
        self.assertEqual(self.promote("split", "--topic", "split-moved")["warnings"], [])

        with self.copy.consumer("split") as member:
            member.subscribe(["split-moved"])
            self.assertEqual(member.poll(SECONDS).offset(), 5)
            self.source.commit("split", "split-left", 18)
            warning, = self.promote("split")["warnings"]
        self.assertIn("they will repeat records: split (split-left-0: 5 here, 18 in the source)", warning)
        self.assertEqual(self.copy.committed("split")["split-left", 0], 5)

    def test_after_a_reversal_a_share_group_gets_the_records_that_replace_truncated_ones(self):
        def take(count):
            ran = self.old.barnabas("share", "consume", "workers", "jobs", "-n", count, "--idle", "20s")
            return ran.stdout.encode().split()

        self.source.create("jobs")
        self.source.write("jobs", numbered("kept", 3))
        wait("the group starts at 0", lambda: self.old.barnabas(
            "share", "reset", "workers", "--topic", "jobs", "--to", "start", "--execute"))
        self.mirror("queue", "jobs", "--groups", "none")
        self.wait_copied("jobs")
        self.cluster.barnabas("mirror", "failover", "queue", "--yes")
        self.source.write("jobs", numbered("stray", 4))
        self.assertEqual(take(7), numbered("kept", 3) + numbered("stray", 4))

        self.copy.write("jobs", numbered("new", 6))
        self.old.barnabas("mirror", "reverse", "queue", "--from", self.copy.bootstrap, "--yes")
        wait_equal("the old source is the copy", lambda: self.source.ends("jobs"), self.copy.ends("jobs"))
        self.assertEqual(take(6), numbered("new", 6))

    def test_a_reversal_looks_at_the_cluster_again_after_its_confirmation(self):
        def reverse(meanwhile):
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            words = self.old.tool("barnabas", "mirror", "reverse", "asked", "--from", self.copy.bootstrap,
                                  "--controllers", self.old.controllers)
            with subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal) as command:
                os.close(terminal)
                shown = b""
                while b"read-only, and" not in shown:
                    self.assertTrue(select.select([keyboard], [], [], SECONDS)[0], shown)
                    shown += os.read(keyboard, 4096)
                meanwhile()
                os.write(keyboard, b"yes\n")
                return command.wait(SECONDS)

        self.source.create("asked")
        self.source.write("asked", numbered("kept", 3))
        self.mirror("asked", "asked")
        self.wait_copied("asked")
        self.cluster.barnabas("mirror", "failover", "asked", "--yes")
        self.assertEqual(reverse(lambda: self.source.write("asked", numbered("stray", 4))), 8)
        self.assertEqual(self.source.write("asked", [b"still writable"]), [7])
        self.assertEqual(reverse(lambda: self.source.commit("late", "asked", 8)), 0)
        self.assertEqual(self.source.committed("late"), {("asked", 0): 3})


if __name__ == "__main__":
    harness.main()
