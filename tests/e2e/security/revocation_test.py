"""Access ends for a retired node, a revoked certificate, a deleted user and a withdrawn signing key."""

import os
import stat
from pathlib import Path

import harness
import wire
from harness import wait_until
from logins import PASSWORD, LoginTest, openssl
from tls_cluster import TlsTest

AUTHORIZER = {"authorizer.class.name": "StandardAuthorizer", "super.users": "User:CN=admin"}
UNAUTHORISED = 5


def is_served(connection):
    try:
        return connection.ask(wire.metadata()) is not None
    except OSError:
        return False


class NodeTest(TlsTest):
    brokers = 2

    def state_of(self, broker):
        brokers = self.cluster.asked("status", check=False)["cluster"]["brokers"]
        return next(one["state"] for one in brokers if one["id"] == broker)

    def connect(self, keystore):
        connection = self.cluster.connect(self.cluster.node("broker", 1).port, keystore)
        self.addCleanup(connection.socket.close)
        return connection

    def run_as(self, keystore, *words):
        return self.cluster.barnabas(*words, "--timeout", "5s", "-X",
                                     "ssl.keystore.location=" + self.cluster.tls_file(keystore + ".pem"), check=False)


class DeniedNodes(NodeTest):
    settings = controller_settings = AUTHORIZER

    def test_a_deny_that_names_a_node_ends_its_access_and_a_wildcard_does_not(self):
        principal, deny = "User:CN=broker-2,OU=nodes", ("--deny", "--op", "all", "--topic", "*", "--cluster")
        question = ("acl", "test", principal, "--node", "--op", "write", "--topic", "t")
        batch = wire.batch(wire.record(b"x"))
        self.cluster.barnabas("acl", "add", "*", *deny)
        self.cluster.barnabas("acl", "add", principal, "--deny", "--op", "all", "--topic", "payroll")
        self.cluster.barnabas("topic", "create", "t", "--assign", "0=1,2")
        self.cluster.wait_led("t")
        early = self.connect("broker-2")
        wait_until("a node writes", lambda: early.produce_error("t", batch) == 0)
        self.cluster.barnabas(*question)

        self.cluster.barnabas("acl", "add", principal, *deny)
        wait_until("its open connection ends", lambda: not is_served(early))
        self.assertEqual(self.connect("broker-2").produce_error("t", batch), 29)
        self.assertEqual(self.run_as("broker-2", "user", "add", "intruder", "--generate").returncode, UNAUTHORISED)
        self.assertEqual(self.cluster.barnabas(*question, check=False).returncode, UNAUTHORISED)
        wait_until("it is fenced", lambda: self.state_of(2) == "fenced")

        self.cluster.barnabas("acl", "remove", principal, "--all")
        wait_until("it returns", lambda: self.state_of(2) == "running")
        self.cluster.wait_in_sync("t")


class DeniedControllers(NodeTest):
    controllers, brokers = 3, 1
    settings = controller_settings = AUTHORIZER

    def test_a_revoked_standby_gets_no_more_metadata(self):
        active = self.cluster.active_controller()
        standby, other = (node for node in self.cluster.of("controller") if node is not active)

        def has_topic(node, name):
            return any(name.encode() in path.read_bytes()
                       for path in Path(self.cluster.directory, node.name, "log").iterdir() if path.is_file())

        self.cluster.barnabas("acl", "add", f"User:CN={standby.name},OU=nodes", "--deny", "--op", "all", "--cluster")
        self.cluster.barnabas("topic", "create", "after-the-deny", "-r", 1)
        wait_until("status names it",
                   lambda: "is not responding" in self.cluster.barnabas("status", check=False).stdout, every=0.1)
        self.assertEqual((has_topic(other, "after-the-deny"), has_topic(standby, "after-the-deny")), (True, False))


class SharedPrincipal(NodeTest):
    controllers, brokers = 3, 1
    settings = controller_settings = {**AUTHORIZER, "ssl.principal.mapping.rules": "RULE:^.*OU=nodes$/nodes/,DEFAULT"}

    def test_a_deny_for_all_nodes_can_be_removed(self):
        self.cluster.barnabas("acl", "add", "nodes", "--deny", "--op", "all", "--cluster")
        wait_until("the broker is fenced", lambda: self.state_of(1) == "fenced")
        self.cluster.barnabas("acl", "remove", "nodes", "--all")
        wait_until("it returns", lambda: self.state_of(1) == "running")


class ListTest(NodeTest):
    @classmethod
    def revoke(cls, *names, ca=None, file=None):
        ca, file = ca or cls.cluster.certificates, file or cls.list
        Path(file + ".index").touch()
        Path(file + ".cnf").write_text(f"[ca]\ndefault_ca=own\n[own]\ndatabase={file}.index\ndefault_md=sha256\n",
                                       encoding="utf-8")
        words = ["ca", "-config", file + ".cnf", "-cert", f"{ca}/ca.pem", "-keyfile", f"{ca}/ca.key"]
        for name in names:
            openssl(*words, "-revoke", cls.cluster.tls_file(name + ".pem"))
        openssl(*words, "-gencrl", "-crldays", "1", "-out", file + ".new")
        os.replace(file + ".new", file)


class OneRevokedController(ListTest):
    controllers, brokers = 3, 1

    def test_the_cli_names_an_active_one_instead_of_an_outage(self):
        file = self.cluster.tls_file("cli.crl")
        self.revoke(f"controller-{self.cluster.active_controller().number}", file=file)
        for command in (["status"], ["topic", "create", "withheld"]):
            refused = self.run_as("client-admin", *command, "-X", "ssl.crl.location=" + file)
            self.assertEqual(refused.returncode, UNAUTHORISED, refused.stdout + refused.stderr)
            self.assertIn("revocation list names the active controller", refused.stderr)
        self.assertNotIn("withheld", self.cluster.barnabas("topic", "list").stdout)


class RevocationLists(ListTest):
    @classmethod
    def prepare(cls):
        cls.list = cls.cluster.tls_file("revoked.crl")
        cls.revoke()
        for changes in cls.cluster.changes.values():
            changes |= {"ssl.crl.location": cls.list, "ssl.reload.interval.ms": 100}

    def test_a_controller_on_the_list_of_the_cli_gets_no_request(self):
        file = self.cluster.tls_file("cli.crl")
        checked = "-X", "ssl.crl.location=" + file
        self.revoke(file=file)
        self.assertEqual(self.run_as("client-admin", "topic", "create", "sent", *checked).returncode, 0)
        self.revoke(*(f"controller-{n + 1}" for n in range(self.controllers)), file=file)
        refused = self.run_as("client-admin", "topic", "create", "withheld", *checked)
        self.assertEqual(refused.returncode, UNAUTHORISED, refused.stderr)
        self.assertIn("revocation list", refused.stderr)
        self.assertNotIn("wrong CA", refused.stderr)
        self.assertNotIn("withheld", self.cluster.barnabas("topic", "list").stdout)

    def test_a_listed_certificate_loses_open_and_new_connections(self):
        alice, admin = self.connect("client-alice"), self.connect("client-admin")
        self.assertTrue(is_served(alice))
        self.assertEqual(self.run_as("client-alice", "topic", "list").returncode, 0)
        self.revoke("client-alice", "broker-2")
        wait_until("her open connection ends", lambda: not is_served(alice))
        self.assertFalse(is_served(self.connect("client-alice")))
        wait_until("the broker is fenced", lambda: self.state_of(2) == "fenced")
        refused = self.run_as("client-alice", "topic", "list")
        self.assertEqual(refused.returncode, UNAUTHORISED, refused.stderr)
        self.assertTrue(is_served(admin))

        # A revoked issuing CA that only the trust store has.
        issuing, bob = self.cluster.tls_file("issuing"), self.cluster.tls_file("bob.pem")
        new = ("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1")
        openssl(*new, "-subj", "/CN=issuing", "-CA", self.cluster.tls_file("ca.pem"), "-CAkey",
                self.cluster.tls_file("ca.key"), "-keyout", issuing + ".key", "-out", issuing + ".pem")
        openssl(*new, "-subj", "/CN=bob", "-CA", issuing + ".pem", "-CAkey", issuing + ".key", "-keyout", bob,
                "-out", bob)
        with open(self.cluster.tls_file("ca.pem"), "a", encoding="utf-8") as trusted:
            trusted.write(Path(issuing + ".pem").read_text(encoding="utf-8"))
        wait_until("bob is known", lambda: self.run_as("bob", "topic", "list").returncode == 0)
        self.revoke("issuing")
        wait_until("bob is refused", lambda: self.run_as("bob", "topic", "list").returncode == UNAUTHORISED)

        # Another CA's list must not take the place of this one.
        other = os.path.join(self.cluster.directory, "other")
        self.cluster.tls_init("--client", "x", directory=other)
        self.revoke(ca=other)
        wait_until("status names it", lambda: "no known CA" in self.cluster.barnabas("status", check=False).stdout)
        self.assertFalse(is_served(self.connect("client-alice")))


class Logins(LoginTest):
    brokers = 1
    settings = {"sasl.oauthbearer.jwks.endpoint.refresh.ms": 1000}

    def log_in(self, mechanism, message):
        connection = wire.Connection(self.cluster.node("broker", 1).port)
        connection.socket = self.cluster.security.context().wrap_socket(connection.socket, server_hostname="localhost")
        self.addCleanup(connection.socket.close)
        connection.log_in(mechanism, message)
        return connection

    def with_token(self, key, algorithm="RS256"):
        return self.log_in("OAUTHBEARER", f"n,,\1auth=Bearer {self.provider.token('alice', key, algorithm)}\1\1")

    def test_deleting_a_user_ends_its_connections_and_a_new_password_does_not(self):
        self.cluster.barnabas("user", "add", "bob", stdin="first")
        self.wait_applied()
        bob, alice = self.log_in("PLAIN", "\0bob\0first"), self.log_in("PLAIN", f"\0alice\0{PASSWORD}")
        self.cluster.barnabas("user", "passwd", "bob", stdin="second")
        self.wait_applied()
        self.assertTrue(is_served(bob))
        self.cluster.barnabas("user", "delete", "bob", "--yes")
        self.cluster.barnabas("user", "add", "bob", stdin="first")
        self.wait_applied()
        self.assertEqual((is_served(bob), is_served(alice)), (False, True))

    def test_a_withdrawn_key_ends_its_sessions_even_if_it_was_the_last(self):
        self.provider.add_key("second")
        first, second = self.with_token("first"), self.with_token("second", "PS256")
        self.assertEqual((is_served(first), is_served(second)), (True, True))
        del self.provider.keys[0]
        wait_until("the first key's session ends", lambda: not is_served(first), every=0.1)
        self.assertTrue(is_served(second))
        self.provider.keys.clear()
        wait_until("the last key's session ends", lambda: not is_served(second), every=0.1)
        self.assertFalse(is_served(self.with_token("second")))
        wait_until("status warns", lambda: "jwks_unavailable" in self.cluster.barnabas("status").stdout)

    def test_other_local_users_cannot_read_the_stored_credentials(self):
        for name in ("log", "snapshots", "store"):
            mode = os.stat(os.path.join(self.cluster.directory, "controller-1", name)).st_mode
            self.assertEqual(mode & stat.S_IRWXO, 0, name)


if __name__ == "__main__":
    harness.main()
