"""Older data migrates by itself, and stays as it is until then."""

import os
import random
import tarfile
import time
import unittest

import all_features
import all_features_test
import harness
from harness import wait_until
from released_data_test import files_of

WAYS_UP = ("upgrade all nodes to 0.2.0", "stop all nodes")
LOGIN = {"listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.mechanism.controller.protocol": "PLAIN",
         "listener.name.controller.sasl.enabled.mechanisms": "PLAIN"}
JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required username=node password={};"
RELEASE = os.environ.get("BARNABAS_RELEASE_BIN", "")


class OldCluster(harness.Barnabas):
    """Has the data of 31ae2deb, at level 7."""

    def __init__(self, ending):
        super().__init__(1, all_features.BROKERS, all_features.SETTINGS)
        self.passwords = {}
        with tarfile.open(all_features.archive_of(ending)) as archive:
            archive.extractall(self.directory)

    def properties_of(self, node):
        properties = super().properties_of(node)
        if node.name in self.passwords:
            properties |= LOGIN | {"listener.name.controller.plain.sasl.jaas.config":
                                   JAAS.format(self.passwords[node.name])}
        return properties

    def data_of(self, node):
        files = files_of(os.path.join(self.directory, node.name))
        return {path: data for path, data in files.items() if not path.endswith("metrics.address")}

    def start_with(self, binaries, nodes):
        current, self.bin = self.bin, binaries
        for node in nodes:
            self.start(node)
        self.bin = current

    def wait_logged(self, node, *texts):
        wait_until(f"{node.name} says {texts}", lambda: all(text in self.log_of(node) for text in texts), every=0.1)


class MigrationCase(unittest.TestCase):
    def unpack(self, ending):
        cluster = OldCluster(ending)
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        return cluster

    def assert_migrated(self, cluster):
        cluster.up()
        all_features_test.assert_whole(self, cluster)
        self.assertEqual(cluster.asked("upgrade", "status")["finalized"], 10)


class Migration(MigrationCase):
    def test_a_broker_changes_no_file_until_the_controllers_have_migrated_and_an_absent_one_follows(self):
        cluster = self.unpack("killed")
        first, absent = cluster.of("broker")
        before = cluster.data_of(first)
        cluster.start(first)
        cluster.wait_logged(first, "stays unchanged")
        self.assertEqual(cluster.stop([first]), [])
        self.assertEqual(cluster.data_of(first), before)

        before = cluster.data_of(absent)
        for node in (cluster.node("controller", 1), first):
            cluster.start(node)
        cluster.wait_node(first)
        self.assertEqual(cluster.data_of(absent), before)
        self.assert_migrated(cluster)

    def test_kills_during_the_migration_are_harmless(self):
        cluster, draw = self.unpack("killed"), random.Random(1)
        identity = os.path.join(cluster.directory, "broker-1", "meta.properties")
        # Each round ends a little later, so that the kills fall before, into and after each step.
        for attempt in range(200):
            for node in cluster.nodes:
                cluster.start(node)
            time.sleep(0.02 * attempt * draw.uniform(0.8, 1.2))
            for node in cluster.nodes:
                cluster.kill(node)
            if os.path.exists(f"{identity}.copy"):
                break
        self.assert_migrated(cluster)

    def test_it_waits_while_it_would_lock_out_a_broker_whose_login_the_release_ignored(self):
        cluster = self.unpack("stopped")
        careless = cluster.node("broker", 2)
        cluster.passwords = {node.name: "wrong" if node is careless else "secret" for node in cluster.nodes}
        before = [cluster.data_of(node) for node in cluster.of("broker")]
        for node in cluster.nodes:
            cluster.start(node)

        def only_the_login_is_in_the_way():
            said = cluster.barnabas("status", check=False).stderr
            return "waits, because the login of the node" in said and all(way in said for way in WAYS_UP)

        wait_until("only the login is in the way", only_the_login_is_in_the_way, every=0.2)
        ran = cluster.barnabas("doctor", cluster.bootstrap, check=False)
        self.assertIn("The migration waits", ran.stdout + ran.stderr)
        cluster.barnabas("quorum", "backup", os.path.join(cluster.directory, "metadata.backup"))
        self.assertEqual([cluster.data_of(node) for node in cluster.of("broker")], before)
        cluster.stop([careless])
        cluster.passwords[careless.name] = "secret"
        self.assert_migrated(cluster)

    def test_an_old_backup_migrates_when_it_is_recovered(self):
        cluster = self.unpack("stopped")
        config = os.path.join(cluster.directory, "controller-1.properties")
        with open(config, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in
                            cluster.properties_of(cluster.node("controller", 1)).items())
        ran = cluster.barnabas("quorum", "recover", "-c", config, "--yes")
        self.assertIn("metadata.version is raised to 10", ran.stdout + ran.stderr)
        for node in cluster.nodes:
            cluster.start(node)
        wait_until("every broker has reported", lambda: cluster.barnabas("quorum", "resume", "--yes"), every=0.2)
        self.assert_migrated(cluster)


@unittest.skipUnless(RELEASE, "needs the release: tests/run.sh --full=long builds it")
class BesideAnUnfinalizedRelease(MigrationCase):
    def setUp(self):
        self.cluster = self.unpack("stopped")
        self.cluster.start_with(RELEASE, self.cluster.nodes)
        self.cluster.wait_writable()

    def test_a_new_broker_exits_with_both_ways_up_and_joins_once_the_release_is_finalized(self):
        cluster, broker = self.cluster, self.cluster.node("broker", 1)
        cluster.stop([broker])
        before = cluster.data_of(broker)
        cluster.start(broker)
        wait_until("it exits", lambda: not broker.alive())
        cluster.wait_logged(broker, *WAYS_UP)
        self.assertEqual(cluster.data_of(broker), before)
        wait_until("it is finalized", lambda: cluster.barnabas("upgrade", "finalize"), every=0.2)
        self.assert_migrated(cluster)

    def test_the_brokers_of_0_2_0_keep_running_through_the_migration(self):
        cluster, controller = self.cluster, self.cluster.node("controller", 1)
        cluster.stop([controller])
        cluster.start(controller)
        wait_until("it has migrated", lambda: cluster.asked("upgrade", "status")["finalized"] == 10, every=0.2)
        self.assertTrue(all(node.alive() for node in cluster.nodes))
        self.assert_migrated(cluster)

    def test_an_older_voter_leads_until_the_last_one_is_upgraded_and_the_release_can_return_until_then(self):
        cluster = self.cluster
        for _ in range(2):
            added = cluster.add("controller")
            cluster.start_with(RELEASE, [added])
            wait_until("it votes", lambda added=added: cluster.barnabas("quorum", "add", added.number), every=0.2)
        *first, last = cluster.of("controller")

        def restart(binaries, node):
            cluster.stop([node])
            cluster.start_with(binaries, [node])
            wait_until("it follows the log", lambda: all(
                int(voter["lag"]) == 0 for voter in cluster.asked("quorum", "status")["voters"]), every=0.2)

        for step, binaries in enumerate((cluster.bin, RELEASE, cluster.bin)):
            for node in first:
                restart(binaries, node)
            wait_until("the cluster takes changes", lambda step=step: cluster.barnabas(
                "topic", "create", f"step-{step}", "-r", 1, "--if-not-exists"), every=0.2)
            self.assertEqual(cluster.asked("upgrade", "status")["finalized"], 7)
        self.assertIs(cluster.active_controller(), last)
        restart(cluster.bin, last)
        wait_until("it has migrated", lambda: cluster.asked("upgrade", "status")["finalized"] == 10, every=0.2)
        self.assert_migrated(cluster)


if __name__ == "__main__":
    harness.main()
