"""The controllers' quorum grows, shrinks, is replaced and handed over, while topics are created and
records are acknowledged all the while."""

import os
import shutil
import subprocess
import threading
import time

import harness
from harness import wait_until


class Creator(threading.Thread):
    """Creates topics one after the other, and remembers which ones it was told are there."""

    def __init__(self, cluster, prefix):
        super().__init__(daemon=True)
        self.cluster, self.prefix, self.ending = cluster, prefix, threading.Event()
        self.created, self.refused, self.longest = [], [], 0.0

    def run(self):
        number = 0
        while not self.ending.wait(0.02):
            name = f"{self.prefix}-{number}"
            begun = time.monotonic()
            ran = self.cluster.barnabas("topic", "create", name, "-p", "1", "-r", "3", "--timeout",
                                        "30s", check=False)
            self.longest = max(self.longest, time.monotonic() - begun)
            if ran.returncode == 0:
                self.created.append(name)
            else:
                self.refused.append((name, ran.returncode, ran.stderr))
            number += 1


class QuorumTest(harness.ClusterTest):
    def setUp(self):
        self.cluster.up()
        self.topic = self._testMethodName[5:30]
        self.cluster.create(self.topic, partitions=3)
        self.producer = self.produce(self.topic, "--rate", "2000")
        self.creator = Creator(self.cluster, self.topic)
        self.creator.start()
        self.addCleanup(self.creator.ending.set)

    # ---- words

    def quorum(self):
        return self.cluster.asked("quorum", "status")

    def voters(self):
        return [voter["id"] for voter in self.quorum()["voters"]]

    def change(self, *words, **options):
        ran = self.cluster.barnabas("quorum", *words, **options)
        return ran.stdout

    def goes_on(self):
        """Topics are created and records acknowledged, from now on."""
        before = len(self.creator.created)
        wait_until("topics are created", lambda: len(self.creator.created) >= before + 2, 60)
        self.producer.wait_progress(200)

    def growth_of_terms(self, seconds):
        term, end = self.quorum()["term"], time.monotonic() + seconds
        while time.monotonic() < end:
            self.goes_on()
        return self.quorum()["term"] - term

    def one_more(self):
        node = self.cluster.add("controller")
        self.cluster.start(node)
        self.cluster.wait_node(node)
        return node

    def faithful(self):
        self.creator.ending.set()
        self.creator.join(60)
        self.assertEqual(self.creator.refused, [])
        listed = [topic["name"] for topic in self.cluster.asked("topic", "list")["topics"]]
        self.assertEqual(len(listed), len(set(listed)))
        self.assertEqual([name for name in self.creator.created if name not in listed], [])
        self.assert_faithful(self.producer.finish())
        if self.creator.created:
            self.cluster.barnabas("topic", "delete", *self.creator.created, "--yes")


class Changes(QuorumTest):
    def test_three_grow_to_five_which_survive_two_deaths_and_shrink_again(self):
        more = [self.one_more(), self.one_more()]
        for node in more:
            self.assertIn(f"controller {node.number} votes", self.change("add", node.number))
        self.assertEqual(self.voters(), [1, 2, 3, 4, 5])
        self.goes_on()
        active = self.cluster.active_controller()
        victims = [active] + [n for n in self.cluster.of("controller") if n is not active][:1]
        for node in victims:
            self.cluster.kill(node)
        self.goes_on()
        # Three of five run: without one of these nobody could decide.
        alive = next(n for n in self.cluster.of("controller") if n.alive())
        refused = self.cluster.barnabas("quorum", "remove", alive.number, check=False)
        self.assertEqual(refused.returncode, 8, refused.stderr)
        self.assertIn("unreachable", refused.stderr)
        for node in victims:
            self.cluster.restart(node)
        wait_until("all five are heard from", lambda: all(
            0 <= int(voter["since_contact_ms"]) < 1000 for voter in self.quorum()["voters"]))
        for node in more:
            self.change("remove", node.number)
            self.cluster.stop([node])
        self.assertEqual(self.voters(), [1, 2, 3])
        self.cluster.forget(more)
        self.goes_on()
        self.faithful()

    def test_a_controller_whose_disk_was_wiped_is_replaced_under_its_id(self):
        node = next(n for n in self.cluster.of("controller")
                    if n is not self.cluster.active_controller())
        before = {voter["id"]: voter["directory"] for voter in self.quorum()["voters"]}
        self.cluster.kill(node)
        shutil.rmtree(os.path.join(self.cluster.directory, node.name))
        self.goes_on()
        self.cluster.restart(node)
        ran = self.cluster.barnabas("quorum", "replace", node.number)
        self.assertIn("step 1 of 2", ran.stderr)
        self.assertIn(f"controller {node.number} is replaced", ran.stdout)
        after = {voter["id"]: voter["directory"] for voter in self.quorum()["voters"]}
        self.assertEqual(sorted(after), [1, 2, 3])
        self.assertNotEqual(after[node.number], before[node.number])
        self.assertIn("nothing to replace", self.change("replace", node.number))
        # It votes for real: with another one dead it is needed.
        other = next(n for n in self.cluster.of("controller")
                     if n is not self.cluster.active_controller() and n is not node)
        self.cluster.kill(other)
        self.goes_on()
        self.cluster.restart(other)
        self.faithful()

    def test_a_leader_that_is_removed_steps_down_and_does_not_disturb(self):
        leader = self.cluster.active_controller()
        self.change("remove", leader.number)
        self.assertNotIn(leader.number, self.voters())
        # It runs on, and asks nobody for a vote. One that did would do so in each of these spans,
        # which are two elections' time; a machine that is too busy does not.
        self.assertTrue(any(self.growth_of_terms(2) == 0 for _ in range(3)))
        self.assertTrue(leader.alive())
        # What has only been removed can vote again.
        self.change("add", leader.number)
        self.assertEqual(self.voters(), [1, 2, 3])
        self.goes_on()
        self.faithful()

    def test_leadership_is_handed_over_ten_times(self):
        for turn in range(10):
            term = self.quorum()["term"]
            before = self.cluster.active_controller().number
            to = before % 3 + 1
            words = ["--to", to] if turn % 2 else []
            self.assertIn("leads; before: controller", self.change("transfer", *words))
            now = self.quorum()["leader"]
            self.assertNotEqual(now, before)
            self.assertIn(now, [to] if words else [1, 2, 3])
            self.assertGreater(self.quorum()["term"], term)
        self.goes_on()
        print(f"ten transfers: the slowest creation of a topic took "
              f"{self.creator.longest * 1000:.0f} ms")
        self.faithful()

    def test_an_addition_that_a_death_interrupts_is_carried_on(self):
        node = self.one_more()
        wait_until("it has introduced itself", lambda: [
            o["id"] for o in self.quorum()["observers"]] == [node.number])
        self.cluster.signal(node, 19)  # stopped: it catches up with nothing
        command = self.cluster.tool("barnabas", "quorum", "add", node.number, "--controllers",
                                    self.cluster.controllers)
        first = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(first.kill)
        wait_until("it is being added", lambda: [
            o["id"] for o in self.quorum()["learners"]] == [node.number])
        active = self.cluster.active_controller()
        self.cluster.kill(active)
        self.cluster.signal(node, 18)
        out, err = first.communicate(timeout=60)
        self.assertEqual(first.returncode, 0, err)
        self.assertIn(f"controller {node.number} votes", out)
        self.assertEqual(self.cluster.barnabas("quorum", "add", node.number,
                                               check=False).returncode, 4)
        self.cluster.restart(active)
        self.change("remove", node.number)
        self.cluster.stop([node])
        self.cluster.forget([node])
        self.goes_on()
        self.faithful()

    def test_a_stopped_leader_names_its_successor(self):
        # It waits for a third of a second, which a machine that is too busy may take once.
        handed_over = False
        for _ in range(3):
            active = self.cluster.active_controller()
            self.goes_on()
            self.creator.longest = 0.0
            self.cluster.stop([active])
            self.goes_on()
            print(f"SIGTERM of the active controller: the slowest creation of a topic took "
                  f"{self.creator.longest * 1000:.0f} ms")
            handed_over = "transferring leadership: done" in self.cluster.log_of(active)
            self.cluster.restart(active)
            if handed_over:
                break
        self.assertTrue(handed_over)
        self.faithful()


class Replacement(QuorumTest):
    def test_all_three_controllers_are_replaced_while_brokers_keep_their_files(self):
        old = self.cluster.of("controller")
        for node in list(old):
            new = self.one_more()
            self.change("add", new.number)
            self.change("remove", node.number)
            self.cluster.stop([node])
            self.cluster.forget([node])
            self.goes_on()
        self.assertEqual(self.voters(), [4, 5, 6])
        self.assertEqual(self.cluster.barnabas("status", "-q").stdout, "healthy\n")
        # A fail-over among those that no broker's file names.
        active = self.cluster.active_controller()
        self.cluster.kill(active)
        self.goes_on()
        self.cluster.restart(active)
        # A broker that starts again has kept where they are.
        broker = self.cluster.of("broker")[0]
        self.cluster.kill(broker)
        self.cluster.restart(broker)
        self.goes_on()
        self.faithful()


if __name__ == "__main__":
    harness.main()
