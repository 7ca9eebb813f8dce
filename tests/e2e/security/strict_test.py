"""What security.strict=true refuses, what brokers may still do, and the way back from a bad internal record."""

import struct

import harness
import wire
from harness import wait_until
from sharecase import ShareTest
from tls_cluster import TlsTest

STRICT = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:CN=admin", "security.strict": "true"}
TOPIC_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED = 29, 31


def write_junk(connection):
    """Writes a record whose key is cut short, with the client id that opens internal topics."""
    body = b"\0\0\0" + wire.varint(3) + b"\0\1\0" + wire.varint(4) + b"junk\0"
    request = wire.produce("__consumer_offsets", wire.batch(wire.varint(len(body)) + body))
    answer = connection.ask(request.replace(wire.string("by-hand"), wire.string("__admin_client")))
    return struct.unpack_from(">h", answer, 4 + 4 + 2 + len("__consumer_offsets") + 4 + 4)[0]


class Brokers(TlsTest):
    controller_settings = STRICT
    settings = {**STRICT, "offsets.topic.num.partitions": 1, "allow.everyone.if.no.acl.found": "true"}

    @classmethod
    def prepare(cls):
        cls.broker, cls.plain = cls.cluster.node("broker", 1), harness.free_ports(1)
        cls.cluster.changes["broker-1"] = {
            "listeners": f"SSL://127.0.0.1:{cls.broker.port},PLAINTEXT://127.0.0.1:{cls.plain}",
            "inter.broker.listener.name": "SSL"}

    def restart(self, **changes):
        self.cluster.changes["broker-1"] |= {key.replace("_", "."): value for key, value in changes.items()}
        self.cluster.kill(self.broker)
        self.cluster.restart(self.broker)

    def test_a_leftover_plaintext_listener_takes_no_request_of_a_broker(self):
        with wire.Connection(self.plain) as connection:
            self.assertEqual(connection.commit_marker_error(), CLUSTER_AUTHORIZATION_FAILED)
        wait_until("status warns", lambda: "plaintext_listener" in self.cluster.barnabas("status").stdout)
        self.restart(security_strict="false")
        self.addCleanup(self.restart, security_strict="true")
        with wire.Connection(self.plain) as connection:
            self.assertEqual(connection.commit_marker_error(), 3, "as released")
        self.assertIn("security.strict is off", self.cluster.barnabas("doctor", self.cluster.bootstrap).stdout)

    def test_only_a_super_user_writes_to_an_internal_topic_and_a_bad_record_can_be_skipped(self):
        self.cluster.create("t", replicas=1)
        self.cluster.barnabas("group", "seek", "g", "--topic", "t", "--to", "start", "--execute")
        for keystore, error in (("client-alice", TOPIC_AUTHORIZATION_FAILED), ("client-admin", 0)):
            with self.cluster.connect(self.broker.port, keystore) as connection:
                self.assertEqual(write_junk(connection), error)
        self.restart()
        wait_until("status is degraded", lambda: "coordinator_not_loading: __consumer_offsets-0" in "".join(
            self.cluster.asked("status", check=False)["reasons"]))
        self.restart(coordinator_skip_bad_records="true")
        self.assertEqual(self.cluster.barnabas("group", "lag", "g", "-q").stdout, "0\n")
        wait_until("status is healthy, and tells",
                   lambda: "bad_records_skipped" in self.cluster.barnabas("status").stdout)


class PlaintextSessions(harness.ClusterTest):
    controllers, brokers = 1, 1
    controller_settings = {**STRICT, "allow.everyone.if.no.acl.found": "true"}

    def test_a_session_needs_cluster_action(self):
        def state():
            return self.cluster.asked("status", check=False)["cluster"]["brokers"][0]["state"]

        self.cluster.barnabas("acl", "add", "ANONYMOUS", "--cluster", "--op", "alter", "--force")
        wait_until("the broker is fenced", lambda: state() == "fenced")
        self.assertIn("not allowed ClusterAction", self.cluster.log_of(self.cluster.node("controller", 1)))
        self.cluster.barnabas("acl", "add", "ANONYMOUS", "--cluster", "--op", "cluster-action", "--host", "127.0.0.1")
        wait_until("it returns", lambda: state() == "running")


class PlaintextDeadLetters(ShareTest):
    brokers = 2
    settings = {**ShareTest.settings, **STRICT, "allow.everyone.if.no.acl.found": "true"}

    def test_cluster_action_lets_a_broker_write_them_but_no_client(self):
        self.run_cli("topic", "create", "dlq.jobs", "--assign", "0=2", "-c", "errors.deadletterqueue.group.enable=true")
        self.run_cli("topic", "create", "jobs", "--assign", "0=1")
        self.run_cli("config", "set", "--group", "jobs", "share.auto.offset.reset=earliest",
                     "errors.deadletterqueue.topic.name=dlq.jobs", "errors.deadletterqueue.copy.record.enable=true")
        self.run_cli("acl", "add", "ANONYMOUS", "--op", "read", "--topic", "dlq.jobs")
        with wire.Connection(self.cluster.node("broker", 2).port) as connection:
            wait_until("a client is refused",
                       lambda: connection.produce_error("dlq.jobs", b"") == TOPIC_AUTHORIZATION_FAILED)
        self.run_cli("produce", "jobs", stdin="bad\n")
        self.take("jobs", 1, "--ack", "reject")
        self.assertEqual(self.run_cli("consume", "dlq.jobs", "-o", "start", "-n", 1), "bad\n")

        self.run_cli("acl", "add", "ANONYMOUS", "--deny", "--op", "write", "--topic", "dlq.jobs")
        as_broker = wire.produce("dlq.jobs", b"").replace(wire.string("by-hand"), wire.string("barnabas-transactions"))
        with wire.Connection(self.cluster.node("broker", 2).port) as connection:
            wait_until("a Deny wins", lambda: struct.unpack_from(
                ">h", connection.ask(as_broker), 4 + 4 + 2 + len("dlq.jobs") + 4 + 4)[0] == TOPIC_AUTHORIZATION_FAILED)


if __name__ == "__main__":
    harness.main()
