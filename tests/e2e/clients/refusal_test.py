"""What the daemons refuse to do, and how they say it: one line with the cause and the way out, soon, and
with an exit code."""

import os
import shutil
import subprocess
import unittest

import harness
from harness import wait_until


class Refusals(harness.ClusterTest):
    def run_daemon(self, node, changes=None, text="", binary=None):
        """Runs a daemon in the foreground with that node's settings, changed; what it said."""
        properties = {**self.cluster.properties_of(node), **(changes or {})}
        path = os.path.join(self.cluster.directory, "refused.properties")
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in properties.items()
                            if value is not None)
            file.write(text)
        binary = binary or {"controller": "barnabas-controller", "broker": "barnabas-broker"}[node.role]
        ran = subprocess.run(self.cluster.tool(binary, "--config", path), capture_output=True,
                             text=True, timeout=30)
        return ran.returncode, ran.stderr

    def assert_refused(self, answer, *words):
        """`words`: of the cause and of the way out."""
        code, said = answer
        self.assertGreater(code, 0, f"not refused, or ended by a signal: {said}")
        for word in words:
            self.assertIn(word, said)
        self.assertEqual(len(said.splitlines()), 1, said)

    def nodes(self):
        return self.cluster.node("broker", 1), self.cluster.node("controller", 1)

    def spare(self):
        """Changes that keep the daemon away from the running ones."""
        return {"log.dirs": os.path.join(self.cluster.directory, "spare"), "node.id": 1}

    def test_an_unknown_setting_is_refused_with_the_nearest_one_and_its_line(self):
        broker, controller = self.nodes()
        line = len({**self.cluster.properties_of(broker), **self.spare()}) + 1
        self.assert_refused(self.run_daemon(broker, self.spare(), "log.dir.s=/x\n"),
                            f"refused.properties:{line}: log.dir.s=/x: there is no such key",
                            "is log.dirs meant?")
        self.assert_refused(self.run_daemon(broker, self.spare(), "log.segment.byte=5\n"),
                            "log.segment.byte=5: there is no such key", "is log.segment.bytes meant?")
        self.assert_refused(self.run_daemon(controller, self.spare(), "controller.quorum.voter=x\n"),
                            "controller.quorum.voter=x: there is no such key",
                            "is controller.quorum.voters meant?")

    def test_a_contradiction_is_refused_with_both_lines(self):
        broker, _ = self.nodes()
        self.assert_refused(
            self.run_daemon(broker, {**self.spare(), "group.min.session.timeout.ms": 5000,
                                     "group.max.session.timeout.ms": 1000}),
            "group.min.session.timeout.ms=5000 contradicts ", "group.max.session.timeout.ms=1000: ",
            "the minimum session timeout exceeds the maximum; change one of the two")

    def test_a_bad_value_is_refused(self):
        broker, controller = self.nodes()
        self.assert_refused(self.run_daemon(broker, {**self.spare(), "node.id": "one"}),
                            "node.id=one: not a whole number")
        self.assert_refused(
            self.run_daemon(controller, {**self.spare(), "controller.quorum.voters": "nonsense"}),
            "controller.quorum.voters=nonsense: 'nonsense' is not ID@HOST:PORT")

    def test_a_listener_beyond_loopback_needs_to_be_allowed(self):
        broker, _ = self.nodes()
        self.assert_refused(
            self.run_daemon(broker, {**self.spare(), "listeners": "PLAINTEXT://0.0.0.0:29999"}),
            "can read, write and delete everything",
            "write allow.insecure.listener=true; else use SSL or bind to 127.0.0.1")

    def test_a_missing_settings_file_is_named(self):
        for binary in ("barnabas-broker", "barnabas-controller"):
            ran = subprocess.run(self.cluster.tool(binary, "--config", "/nonexistent/x.properties"),
                                 capture_output=True, text=True, timeout=30)
            self.assert_refused((ran.returncode, ran.stderr),
                                "/nonexistent/x.properties: No such file or directory",
                                "Check the path")

    def test_a_port_that_is_in_use_is_refused_with_its_holder(self):
        for node in self.nodes():
            self.assert_refused(self.run_daemon(node, self.spare()),
                                f":{node.port}: the port is in use by process {node.pid} ",
                                "Stop that process, or choose another port")

    def test_a_directory_that_another_process_uses_is_refused(self):
        broker, _ = self.nodes()
        port = harness.free_ports(1)
        self.assert_refused(
            self.run_daemon(broker, {"listeners": f"PLAINTEXT://127.0.0.1:{port}"}),
            f"/broker-1/.lock: held by process {broker.pid} ",
            "Stop that one, or give this one a directory of its own")

    def test_a_directory_of_another_broker_is_refused(self):
        broker = self.cluster.node("broker", 1)
        copy = os.path.join(self.cluster.directory, "copy")
        shutil.copytree(os.path.join(self.cluster.directory, "broker-2"), copy)
        port = harness.free_ports(1)
        self.assert_refused(
            self.run_daemon(broker, {"log.dirs": copy,
                                     "listeners": f"PLAINTEXT://127.0.0.1:{port}"}),
            f"{copy} belongs to node 2, but this process is configured as node 1",
            "Correct node.id, or give this node an empty directory")


class ForeignDirectory(unittest.TestCase):
    def two_clusters(self, controllers):
        """Both running, and their ids."""
        clusters = [harness.Barnabas(controllers, 1), harness.Barnabas(controllers, 1)]
        ids = []
        for cluster in clusters:
            self.addCleanup(lambda c=cluster: [c.kill(node) for node in c.nodes])
            cluster.up()
            ids.append(cluster.asked("quorum", "status")["cluster_id"])
        self.assertNotEqual(*ids)
        return clusters, ids

    def assert_leaves(self, cluster, node, *words):
        """It ends by itself; `words` as those of Refusals."""
        wait_until(f"{node.name} has left", lambda: not node.alive(), 30)
        said = cluster.last_words(node)
        for word in words:
            self.assertIn(word, said)
        self.assertEqual(len(said.splitlines()), 1, said)

    def test_data_of_another_cluster_is_refused_with_both_ids(self):
        (first, second), ids = self.two_clusters(controllers=1)
        second.kill(second.node("broker", 1))
        first.stop([first.node("broker", 1)])
        stolen = os.path.join(second.directory, "broker-1")
        shutil.rmtree(stolen)
        shutil.copytree(os.path.join(first.directory, "broker-1"), stolen)
        node = second.node("broker", 1)
        second.start(node)
        self.assert_leaves(
            second, node, f"This is cluster {ids[1]}; the broker's data belongs to cluster {ids[0]}",
            "Point the broker to its own controllers, or give it an empty data directory")

    def test_a_controller_with_data_of_another_cluster_is_refused_and_disturbs_nobody(self):
        (first, second), ids = self.two_clusters(controllers=3)
        for node in first.nodes:
            first.kill(node)
        node = second.node("controller", 3)
        second.kill(node)
        own = os.path.join(second.directory, "controller-3")
        os.rename(own, own + ".own")
        shutil.copytree(os.path.join(first.directory, "controller-3"), own)
        second.start(node)
        self.assert_leaves(second, node, f"belongs to cluster {ids[0]}, but controller ",
                           f" belongs to cluster {ids[1]}", "give this controller an empty directory")
        second.barnabas("topic", "create", "meanwhile", "-p", 1, "-r", 1)
        self.assertEqual(second.asked("quorum", "status")["cluster_id"], ids[1])

        # With its own data it is a voter again, and has what came meanwhile.
        second.kill(node)
        shutil.rmtree(own)
        os.rename(own + ".own", own)
        second.start(node)
        second.kill(next(n for n in second.of("controller")
                         if n.number not in (3, second.active_controller().number)))
        second.barnabas("topic", "create", "afterwards", "-p", 1, "-r", 1, "--timeout", "30s")
        self.assertEqual({t["name"] for t in second.asked("topic", "list")["topics"]},
                         {"meanwhile", "afterwards"})


if __name__ == "__main__":
    harness.main()
