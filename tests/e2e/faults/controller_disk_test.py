"""What of a controller's disk may be lost or damaged, and what becomes of it: the applied state is
made anew; where a promise is lost the start is refused, in words that say what to do, and that is
done here.

Every file is damaged while its controller does not run. The steps of the operator are those of
"Repair a damaged controller" in docs/guide/operations.md.
"""

import http.client
import json
import os
import re
import shutil
import struct
import subprocess
import unittest

import harness
from harness import wait_until

try:
    import confluent_kafka.admin as confluent
except ModuleNotFoundError:
    confluent = None

SLOT = 4096  # of the vote file
SEGMENT = 8 << 20  # of the Raft log, which is dropped in whole segments only
TRAILING = 1000  # entries that stay in the log behind a snapshot
SNAPSHOT_AFTER = 1 << 20
SECTION = "## Repair a damaged controller"


def steps_of_the_operator():
    with open(os.path.join(harness.ROOT, "docs", "guide", "operations.md"), encoding="utf-8") as page:
        return page.read().split(SECTION + "\n", 1)[1].split("\n## ", 1)[0]


def overwrite(path, damage):
    """`damage` is given the bytes to change."""
    with open(path, "r+b") as file:
        content = bytearray(file.read())
        damage(content)
        file.seek(0)
        file.write(content)


def flip(*places):
    def damage(content):
        for at in places:
            content[at] ^= 0x10
    return damage


class ControllerDisk(harness.ClusterTest):
    brokers = 1
    controller_settings = {"metadata.log.max.record.bytes.between.snapshots": SNAPSHOT_AFTER}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.made = []
        for _ in range(5):
            cls.make()

    def setUp(self):
        self.cluster.up()
        wait_until("all three vote and are heard from", self.all_heard)
        self.make()

    # ---- words

    @classmethod
    def make(cls):
        """One more topic, decided by whoever can."""
        name = f"topic-{len(cls.made)}"
        cls.cluster.barnabas("topic", "create", name, "-p", 1, "-r", 1, "--timeout", "60s")
        cls.made.append(name)

    def quorum(self):
        return self.cluster.asked("quorum", "status")

    def all_heard(self):
        quorum = self.quorum()
        return (quorum["leader"] > 0 and [v["id"] for v in quorum["voters"]] == [1, 2, 3]
                and all(0 <= int(v["since_contact_ms"]) < 1000 for v in quorum["voters"]))

    def follower(self):
        active = self.cluster.active_controller()
        return next(node for node in self.cluster.of("controller") if node is not active)

    def others(self, node):
        return [other for other in self.cluster.of("controller") if other is not node]

    def path(self, node, *parts):
        return os.path.join(self.cluster.directory, node.name, *parts)

    def health(self, node):
        host, port = self.cluster.metrics_of(node).rsplit(":", 1)
        connection = http.client.HTTPConnection(host, int(port), timeout=20)
        try:
            connection.request("GET", "/healthz/ready")
            return json.loads(connection.getresponse().read())
        finally:
            connection.close()

    def is_well(self, node):
        said = self.health(node)
        return said["status"] == "ok" and not said.get("trouble")

    def trouble(self, node, text):
        """What it says of itself over HTTP, once `text` is in its trouble."""
        return wait_until(f"{node.name} says that {text}", lambda: next(
            (said for said in [self.health(node)] if text in said.get("trouble", "")), None))

    def lines(self, node, text):
        """Of its log, each with its time."""
        return {line for line in self.cluster.log_of(node).splitlines() if text in line}

    def started(self, node, text):
        """Starts it; the line of its log with `text` that comes of that."""
        before = self.lines(node, text)
        self.cluster.start(node)
        return wait_until(f"{node.name} says: {text}",
                          lambda: next(iter(self.lines(node, text) - before), None))

    def restarted(self, node, text):
        said = self.started(node, text)
        self.cluster.wait_node(node)
        return said

    def refused(self, node):
        """Starts it in the foreground; why it ended."""
        ran = subprocess.run(
            self.cluster.tool("barnabas-controller", "--config",
                              os.path.join(self.cluster.directory, node.name + ".properties")),
            capture_output=True, text=True, timeout=60)
        self.assertEqual(ran.returncode, 1, ran.stdout + ran.stderr)
        name = "barnabas-controller: "
        said = [line for line in ran.stderr.splitlines() if line.startswith(name)]
        self.assertEqual(len(said), 1, ran.stderr)
        return said[0]

    def assert_told(self, said, *, tried, came_back, cause, to_do):
        """One after the other: what it was about, what came of it, why usually, and what to do, or
        what is done without anybody's doing."""
        at = 0
        for part in (tried, came_back, "Usual cause: ", cause, to_do):
            found = said.find(part, at)
            self.assertGreaterEqual(found, 0, f"{part!r} is not, or not in this place, in: {said}")
            at = found + len(part)

    def operate(self, *words):
        """A command of the page."""
        self.assertIn("barnabas " + " ".join(words[:2]), steps_of_the_operator())
        return self.cluster.barnabas(*words)

    def assert_replaced(self, node):
        """The refused directory is set aside, and the controller comes back as a new voter."""
        self.cluster.kill(node)
        for step in (".damaged", "systemctl start barnabas-controller"):
            self.assertIn(step, steps_of_the_operator())
        aside = self.path(node) + ".damaged"
        shutil.rmtree(aside, ignore_errors=True)
        os.rename(self.path(node), aside)
        self.cluster.restart(node)
        wait_until("it has introduced itself", lambda: [
            observer["id"] for observer in self.quorum()["observers"]] == [node.number])
        ran = self.operate("quorum", "replace", str(node.number))
        self.assertIn(f"controller {node.number} is replaced", ran.stdout)
        self.assert_whole(node)

    def assert_whole(self, node):
        """It leads with everything that was ever decided, and is enough with one other."""
        def leads():
            self.cluster.barnabas("quorum", "transfer", "--to", node.number, check=False)
            return self.quorum()["leader"] == node.number
        wait_until(f"{node.name} leads", leads, 60)
        listed = self.cluster.barnabas("topic", "list", "-q").stdout.split()
        self.assertEqual(sorted(listed), sorted(self.made))
        other = self.others(node)[0]
        self.cluster.kill(other)
        self.make()
        self.cluster.restart(other)


class Damaged(ControllerDisk):
    """The log reaches back to the first entry."""

    def test_a_lost_store_is_made_anew_from_the_log(self):
        node = self.follower()
        self.cluster.kill(node)
        shutil.rmtree(self.path(node, "store"))
        self.assertEqual(os.listdir(self.path(node, "snapshots")), [])
        said = self.restarted(node, "the applied state is empty")
        self.assert_told(said, tried="the applied state", came_back="is empty, and the Raft log in "
                         + self.path(node, "log") + " holds entries 1 to ",
                         cause="a store that was damaged or removed",
                         to_do="It is rebuilt from the log")
        self.assert_whole(node)

    def test_a_damaged_store_is_set_aside_and_made_anew(self):
        node = self.follower()
        self.cluster.kill(node)
        with open(self.path(node, "store", "current"), encoding="ascii") as current:
            database = current.read().strip()
        manifest = next(name for name in os.listdir(self.path(node, "store", database))
                        if name.startswith("MANIFEST"))
        os.remove(self.path(node, "store", database, manifest))
        said = self.restarted(node, "the metadata store is damaged")
        aside = self.path(node, "store.damaged")
        self.assert_told(said, tried="the metadata store", came_back="is damaged: ",
                         cause="a failing device",
                         to_do="It is rebuilt from the quorum's log and snapshots; the damaged "
                         "one is kept as " + aside)
        self.assertTrue(os.path.isdir(aside))
        self.assert_whole(node)

    def test_a_damaged_entry_in_the_middle_of_the_log_is_refused_with_its_place(self):
        node = self.follower()
        self.cluster.kill(node)
        name = max(name for name in os.listdir(self.path(node, "log")) if name.endswith(".log"))
        path = self.path(node, "log", name)
        overwrite(path, flip(os.path.getsize(path) // 2))
        for _ in range(2):  # as a service manager does
            said = self.refused(node)
            self.assert_told(said, tried="the Raft log in " + self.path(node, "log"),
                             came_back="is damaged: it ends at ", cause="a failing device",
                             to_do="Give it an empty directory and add it to the quorum as a new "
                             "voter (barnabas quorum replace)")
            place = re.search(r" at byte (\d+) of (\d{20}\.log)", said)
            self.assertTrue(place, said)
            self.assertEqual(place[2], name)
            self.assertLessEqual(int(place[1]), os.path.getsize(path) // 2)
        self.make()  # the others are enough meanwhile
        self.assert_replaced(node)

    def test_with_one_damaged_vote_slot_it_votes_only_together_with_all_others(self):
        active = self.cluster.active_controller()
        node = self.others(active)[0]
        self.cluster.kill(node)
        vote = self.path(node, "vote")
        with open(vote, "rb") as file:
            content = file.read()
        newest = max((0, 1), key=lambda n: struct.unpack_from(">Q", content, n * SLOT + 8))
        overwrite(vote, flip(newest * SLOT + 60))
        self.cluster.kill(active)
        said = self.restarted(node, "slots of the vote file")
        self.assert_told(said, tried="one of the two slots of the vote file " + vote,
                         came_back="is damaged: it may have held the last vote",
                         cause="a power cut while it was written, or a failing device",
                         to_do="votes only together with all others until a leader has completed "
                         "its log: start the stopped ones")
        # The third one, which runs, and this one are no quorum now.
        told = self.trouble(node, "it votes only together with all others")
        self.assertIn("a damaged vote slot", told["trouble"])
        self.assertIn("no leader of the quorum is known", " ".join(told["reasons"]))
        self.cluster.restart(active)
        wait_until("it votes like any other", lambda: self.is_well(node))
        self.assert_whole(node)

    def test_a_lost_vote_is_refused_however_it_was_lost(self):
        node = self.follower()
        self.cluster.kill(node)
        vote = self.path(node, "vote")
        with open(vote, "rb") as file:
            content = file.read()
        self.assertGreater(len(content), SLOT + 60)

        give_it = ("This node does not vote; give it an empty directory and add it as a new voter "
                   "(barnabas quorum replace)")
        with self.subTest("both slots are damaged"):
            overwrite(vote, flip(60, SLOT + 60))
            self.assert_told(self.refused(node), tried="both slots of the vote file " + vote,
                             came_back="are damaged: it is not known what this node voted for",
                             cause="a failing device", to_do=give_it)
        with self.subTest("the file is gone, the log is not"):
            os.remove(vote)
            self.assert_told(self.refused(node), tried=self.path(node, "log") + " is there but ",
                             came_back=vote + " is not: it is not known what this node voted for",
                             cause="files that were removed, or put back in part, by hand",
                             to_do=give_it)
        with self.subTest("the log is gone, too: the directory still knows its cluster"):
            shutil.rmtree(self.path(node, "log"))
            os.remove(vote)  # an empty one was made
            self.assert_told(self.refused(node),
                             tried=f"the cluster {self.quorum()['cluster_id']} is there but ",
                             came_back=vote + " is not: it is not known what this node voted for",
                             cause="files that were removed, or put back in part, by hand",
                             to_do=give_it)
        self.assert_replaced(node)

    def test_an_older_copy_of_the_directory_is_refused_by_those_who_remember(self):
        node = self.follower()
        self.cluster.kill(node)
        copy = self.path(node) + ".copy"
        shutil.copytree(self.path(node), copy)
        self.cluster.restart(node)
        wait_until("all three are heard from", self.all_heard)
        self.make()
        wait_until("it has acknowledged that", lambda: all(
            int(voter["lag"]) == 0 for voter in self.quorum()["voters"]))
        self.cluster.kill(node)
        shutil.rmtree(self.path(node))
        os.rename(copy, self.path(node))
        for _ in range(2):  # as a service manager does
            said = self.refused(node)
            self.assert_told(said, tried=f"the disk of controller {node.number} (directory id ",
                             came_back="is not the one that controller ",
                             cause="an older copy of the disk was restored",
                             to_do="give this node an empty directory and replace it (barnabas "
                             "quorum replace)")
        self.assert_replaced(node)


@unittest.skipIf(confluent is None, "tests/run.sh installs tests/requirements.txt")
class BehindItsSnapshots(ControllerDisk):
    """The log has dropped its beginning, which only snapshots know."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = confluent.AdminClient({"bootstrap.servers": cls.cluster.bootstrap})
        cls.number = 0
        # Large ones fill a segment, many small ones leave it behind, large ones make a snapshot.
        cls.write([30_000] * (SEGMENT // 30_000 + 10) + [10] * (TRAILING + 20)
                  + [30_000] * (SNAPSHOT_AFTER // 30_000 + 4))

        def dropped():
            cls.write([30_000])
            return not any(cls.reaches_back(node) for node in cls.cluster.of("controller"))
        wait_until("all have dropped their first entries", dropped, 60)
        cls.admin = None  # it would look for the broker for ever

    @classmethod
    def write(cls, sizes):
        """So many decisions of these sizes: values of a setting that has no effect here."""
        futures = []
        for size in sizes:
            cls.number += 1
            entry = confluent.ConfigEntry(
                "leader.replication.throttled.replicas", f"{cls.number}:".ljust(size, "0"),
                incremental_operation=confluent.AlterConfigOpType.SET)
            resource = confluent.ConfigResource(confluent.ResourceType.TOPIC, cls.made[0],
                                                incremental_configs=[entry])
            futures += cls.admin.incremental_alter_configs([resource]).values()
        for future in futures:
            future.result(60)

    @classmethod
    def reaches_back(cls, node):
        return os.path.exists(os.path.join(cls.cluster.directory, node.name, "log",
                                           f"{1:020}.log"))

    def test_a_lost_store_is_made_anew_from_snapshot_and_log(self):
        node = self.follower()
        self.cluster.kill(node)
        self.assertFalse(self.reaches_back(node))
        shutil.rmtree(self.path(node, "store"))
        said = self.restarted(node, "the applied state ends at entry 0")
        self.assert_told(said, tried="the applied state ends at entry 0",
                         came_back="which is not in the Raft log",
                         cause="a store that was damaged or removed",
                         to_do="It is rebuilt from the snapshot and the log")
        self.assert_whole(node)

    @harness.plaintext_only("a controller without metadata knows no user")
    def test_without_store_and_snapshots_it_takes_those_of_another_voter(self):
        node = self.follower()
        for one in self.cluster.of("controller"):
            self.cluster.kill(one)
        self.assertFalse(self.reaches_back(node))
        for lost in ("store", "snapshots"):
            shutil.rmtree(self.path(node, lost))
        said = self.restarted(node, "no intact snapshot covers the gap")
        parts = {"tried": "the applied state ends at 0, the Raft log starts after ",
                 "came_back": "no intact snapshot covers the gap",
                 "cause": "files that were removed by hand, or a failing device",
                 "to_do": "It requests a snapshot from the other voters, and stays out of the quorum "
                          "until then: start the stopped ones"}
        self.assert_told(said, **parts)
        self.assertIn("barnabas quorum status --controllers", steps_of_the_operator())
        shown = subprocess.run(self.cluster.tool("barnabas", "quorum", "status", "--controllers",
                                                 f"127.0.0.1:{node.port}"),
                               capture_output=True, text=True, timeout=60)
        self.assertEqual(shown.returncode, 0, shown.stderr)
        self.assert_told(shown.stdout, **parts)
        self.assertIn(f"reported by controller {node.number} (recovering)",
                      shown.stdout + shown.stderr)
        self.assertEqual(self.health(node)["quorum"], "recovering")

        for other in self.others(node):
            self.cluster.restart(other)
        wait_until("it takes part again", lambda: self.is_well(node), 60)
        self.assertTrue(self.lines(node, "installs the snapshot at entry "))
        self.assert_whole(node)


class Learned(ControllerDisk):
    """A broker whose file names controllers that are gone."""

    @staticmethod
    def endpoints(path):
        with open(path, encoding="ascii") as file:
            return sorted(file.read().split()[1:])

    def test_a_broker_finds_the_quorum_by_what_it_has_learned_in_an_earlier_life(self):
        cluster = self.cluster
        broker, dead = cluster.node("broker", 1), cluster.node("controller", 1)
        learned = self.path(broker, "controllers")
        harness.wait_until("a disk thread has written the file", lambda: os.path.exists(learned))
        self.assertEqual(self.endpoints(learned), sorted(cluster.controllers.split(",")))
        cluster.settings["controller.quorum.voters"] = f"1@127.0.0.1:{dead.port}"
        self.addCleanup(cluster.settings.clear)
        cluster.kill(dead)
        cluster.kill(broker)
        cluster.restart(broker)
        self.make()
        cluster.barnabas("produce", self.made[-1], stdin="one\n")

        # Without that there is only the file.
        cluster.kill(broker)
        os.remove(learned)
        os.remove(learned + ".copy")
        said = self.started(broker, "found no active controller")
        self.assert_told(said, tried="found no active controller",
                         came_back=f"asked 127.0.0.1:{dead.port}. ",
                         cause="most of the controllers are down",
                         to_do="The search continues; barnabas quorum status")
        cluster.restart(dead)
        cluster.wait_node(broker)
        harness.wait_until("a disk thread has written the file", lambda: os.path.exists(learned))
        self.assertEqual(self.endpoints(learned), sorted(cluster.controllers.split(",")))


if __name__ == "__main__":
    harness.main()
