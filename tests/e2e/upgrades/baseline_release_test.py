"""Data and objects of the release 0.2.0 open whole."""

import tarfile
import unittest

import all_features
import baseline_release as released
import harness
import third_release
import third_release_test


class BaselineRelease(unittest.TestCase):
    def open_whole(self, ending):
        cluster = third_release.Cluster()
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        with tarfile.open(third_release.archive_of(ending, released.RELEASE)) as archive:
            archive.extractall(cluster.directory)
        cluster.up()
        third_release_test.assert_whole(self, cluster)
        for resource, settings in ((("--topic", "guarded"), released.GUARDED_SETTINGS),
                                   (("--group", "ordered"), released.GROUP_SETTINGS),
                                   (("--cluster",), released.CLUSTER_SETTINGS)):
            for key, value in (setting.split("=") for setting in settings):
                self.assertIn(value, cluster.barnabas("config", "get", *resource, key).stdout)
        self.assertNotEqual(cluster.barnabas("topic", "delete", "guarded", "--yes", check=False).returncode, 0)
        self.assertIn('edition = "2023"', cluster.schemas().text_of(2))
        cluster.barnabas("topic", "undelete", "trashed")
        cluster.wait_in_sync("trashed")
        self.assertEqual(all_features.consume(cluster, "trashed"), all_features.EVENTS)
        self.assertEqual(cluster.stop(cluster.of("broker")), [])
        cluster.barnabas("log", "verify", *(path for node in cluster.of("broker") for path in cluster.log_dirs(node)))

    def test_after_a_stop(self):
        self.open_whole("stopped")

    def test_after_a_kill(self):
        self.open_whole("killed")


if __name__ == "__main__":
    harness.main()
