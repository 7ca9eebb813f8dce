"""A mirror and the cluster that it copies into: that cluster's own topics, and a recovery of its quorum."""

import harness
from mirrorcase import SETTINGS, MirrorTest, Side, wait, wait_equal

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "super.users": "User:ANONYMOUS"}


class Destination(MirrorTest):
    controllers, brokers = 1, 1
    settings = {**SETTINGS, **AUTHORIZER}

    def setUp(self):
        self.old = harness.Barnabas(1, 1, self.settings)
        self.addCleanup(lambda: [self.old.kill(node) for node in self.old.nodes])
        self.old.up()
        self.source = Side(self.old.bootstrap)

    def test_no_acl_is_copied_for_a_topic_of_this_cluster(self):
        self.copy.create("acl-own")
        for topic in ("acl-own", "acl-copied"):
            self.source.create(topic)
        for topic in ("acl-own", "acl-copied", "acl-later"):
            self.old.barnabas("acl", "add", "app", "--topic", topic, "--op", "read")
        self.cluster.barnabas("mirror", "create", "acls", "--from", self.source.bootstrap, "--acls")
        self.addCleanup(self.cluster.barnabas, "mirror", "delete", "acls", "--delete-topics", "--yes")
        wait_equal("ACLs are copied",
                   lambda: sorted(acl["resource_name"] for acl in self.cluster.asked("acl", "list")["acls"]),
                   ["acl-copied", "acl-later"])

    def test_a_mirror_resumes_from_a_backup_that_lacks_an_election_of_the_source(self):
        self.source.create("recovered")
        self.source.write("recovered", [b"one"])
        self.mirror("recovered", "recovered")
        self.addCleanup(self.cluster.barnabas, "mirror", "delete", "recovered", "--delete-topics", "--yes")
        self.wait_copied("recovered")
        backup = f"{self.cluster.directory}/metadata.backup"
        self.cluster.barnabas("quorum", "backup", backup)
        self.old.down()
        self.old.up()
        self.source.write("recovered", [b"two"])
        self.wait_copied("recovered")

        self.cluster.down()
        self.cluster.barnabas("quorum", "recover", "-c", f"{self.cluster.directory}/controller-1.properties",
                              "--from", backup, "--yes")
        for node in self.cluster.nodes:
            self.cluster.start(node)
        wait("the broker has reported", lambda: self.cluster.asked("quorum", "resume", "--dry-run")["reported"])
        self.cluster.barnabas("quorum", "resume", "--yes", "--timeout", "30s")
        self.cluster.barnabas("mirror", "resume", "recovered")
        self.source.write("recovered", [b"three"])
        self.wait_copied("recovered")
        self.assertEqual(self.copy.values("recovered"), [b"one", b"two", b"three"])


if __name__ == "__main__":
    harness.main()
