"""Delegation tokens with our kafka-delegation-tokens and with the Java client, under ACLs."""

import base64
import hashlib
import hmac
import os
import re
import subprocess
import time
from typing import NamedTuple

import calls
import fetched
import harness
import observed
import wire
from harness import wait_until
from logins import PASSWORD, LoginTest

KEY = "delegation.token.secret.key"
SECRET = "token-key-4711"
MECHANISM = "SCRAM-SHA-256"
REFUSED = "SaslAuthenticationException"


class Token(NamedTuple):
    id: str
    hmac: str  # in Base64, which is its password
    expiry_ms: str


def is_served(connection):
    try:
        return connection.ask(wire.metadata()) is not None
    except OSError:
        return False


class TokenTest(LoginTest):
    settings = {KEY: SECRET}

    def log_in(self, token, broker):
        """None if the broker refuses. Unlike Java's, this connection neither logs in again nor reconnects."""
        def exchange(message):
            return calls.call(connection, "SaslAuthenticate", 1, authBytes=message)

        connection = calls.connect(self, broker)
        calls.call(connection, "SaslHandshake", 1, mechanism=MECHANISM)
        first = f"n={token.id},r=nonce,tokenauth=true"
        challenge = exchange("n,," + first)["authBytes"].decode()
        fields = dict(part.split("=", 1) for part in challenge.split(","))
        salted = hashlib.pbkdf2_hmac("sha256", token.hmac.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
        key, last = hmac.digest(salted, b"Client Key", "sha256"), f"c=biws,r={fields['r']}"
        signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{last}".encode(), "sha256")
        proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
        return None if exchange(f"{last},p={proof}")["errorCode"] else connection


class DropIn(TokenTest):
    def change(self, *words):
        output = self.run_cli("kafka-delegation-tokens", "--bootstrap-server", self.cluster.bootstrap,
                              "--command-config", self.java_settings("alice", MECHANISM), *words)
        self.wait_applied()
        return output

    def test_a_token_logs_in_at_every_broker_until_it_is_expired(self):
        output = self.change("--create", "--max-life-time-period", -1)
        token = Token(re.search(r"tokenId : (\S+)", output)[1], re.search(r"\S{86}==", output)[0], "")
        self.assertEqual([is_served(self.log_in(token, broker)) for broker in (1, 2)], [True, True])
        self.change("--expire", "--hmac", token.hmac, "--expiry-time-period", -1)
        self.assertEqual([self.log_in(token, broker) for broker in (1, 2)], [None, None])


@fetched.needs("java")
class Tokens(TokenTest):
    @classmethod
    def setUpClass(cls):
        # It compiles while the cluster starts. Each of its calls ends within the client's timeout.
        cls.java = cls.enterClassContext(subprocess.Popen(
            ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp",
             os.path.join(fetched.HOME, "java", "*"), os.path.join(os.path.dirname(__file__), "Tokens.java")],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1))
        cls.addClassCleanup(cls.java.kill)
        super().setUpClass()
        for user in ("bob", "carol", "dave", "leaver"):
            cls.cluster.barnabas("user", "add", user, stdin=PASSWORD)
        cls.cluster.barnabas("topic", "create", "orders", "payroll", "--assign", "0=1", "--assign", "1=2")
        cls.cluster.barnabas("acl", "add", "bob", "--op", "describe", "--topic", "orders")
        cls.wait_applied()

    def run_as(self, caller, *words):
        """`caller` is a user's name or a token."""
        if isinstance(caller, Token):
            jaas = ("org.apache.kafka.common.security.scram.ScramLoginModule required tokenauth=true "
                    f'username="{caller.id}" password="{caller.hmac}";')
            file = self.java_settings("token", MECHANISM, sasl_jaas_config=jaas)
        else:
            file = self.java_settings(caller, MECHANISM, caller)
        print(file, *words, sep="\t", file=self.java.stdin)
        line = self.java.stdout.readline()
        self.assertTrue(line, "Tokens.java has ended")
        return line.strip()

    def change(self, caller, *words):
        """Returns once both brokers have the change."""
        said = self.run_as(caller, *words)
        self.assertNotIn("Exception", said)
        self.wait_applied()
        return said

    def create(self, user, *renewers, owner=None):
        return Token(*self.change(user, "create", *(f"User:{name}" for name in (owner or user, *renewers))).split())

    def described(self, user):
        return dict(word.split("=") for word in self.run_as(user, "describe").split())

    def test_a_token_has_its_owners_rights_at_every_broker_and_is_renewed(self):
        token = self.create("bob", "carol")
        self.assertEqual(self.run_as(token, "offsets", "orders"), "0 0")  # each broker leads one partition
        self.assertEqual(self.run_as(token, "offsets", "payroll"), "TopicAuthorizationException")
        expiry_ms = self.change("carol", "renew", token.hmac, 3_600_000)
        self.assertAlmostEqual(int(expiry_ms) / 1000, time.time() + 3600, delta=600)
        for user in ("bob", "carol"):
            self.assertEqual(self.described(user)[token.id], f"User:bob,User:bob,{expiry_ms}")

        for api, user in (("CreateDelegationToken", "bob"), ("RenewDelegationToken", "carol")):
            observed.wait_audited(self.cluster, event="change", api=api, principal=f"User:{user}", token_id=token.id)
        logs = observed.all_logs(self.cluster)
        self.assertEqual([secret for secret in (token.hmac, SECRET) if secret in logs], [])

    def test_a_stranger_a_token_and_a_wrong_hmac_are_refused(self):
        token = self.create("bob")
        wrong = token._replace(hmac=base64.b64encode(bytes(64)).decode())
        for caller, words, error in (
                ("carol", ("renew", token.hmac, 1), "DelegationTokenOwnerMismatchException"),
                ("carol", ("expire", token.hmac, -1), "DelegationTokenOwnerMismatchException"),
                ("carol", ("create", "User:bob"), "DelegationTokenAuthorizationException"),
                ("bob", ("renew", wrong.hmac, 1), "DelegationTokenNotFoundException"),
                ("bob", ("create", "User:bob", "Group:staff"), "InvalidPrincipalTypeException"),
                (token, ("create", "User:bob"), "UnsupportedByAuthenticationException"),
                (token, ("renew", token.hmac, 1), "UnsupportedByAuthenticationException"),
                (wrong, ("offsets", "orders"), REFUSED)):
            with self.subTest(words=words):
                self.assertEqual(self.run_as(caller, *words), error)
        self.assertNotIn(token.id, self.described("carol"))
        self.assertEqual(self.described("bob")[token.id], f"User:bob,User:bob,{token.expiry_ms}")
        observed.wait_audited(self.cluster, event="denied", principal="User:carol", api="CreateDelegationToken")
        observed.wait_audited(self.cluster, "wrong HMAC", event="login_failed", mechanism=MECHANISM)

    def test_acls_on_a_user_allow_creating_and_describing_its_tokens(self):
        own = self.create("bob")
        self.change("alice", "allow", "User:dave", "CREATE_TOKENS", "User:bob")
        token = self.create("dave", owner="bob")
        self.assertEqual(self.run_as(token, "offsets", "orders"), "0 0")
        self.assertEqual(self.described("dave"), {token.id: f"User:bob,User:dave,{token.expiry_ms}"})
        self.change("alice", "allow", "User:dave", "DESCRIBE_TOKENS", "User:bob")
        self.assertIn(own.id, self.described("dave"))

    def test_expiry_ends_open_sessions(self):
        lapsing, removed = self.create("bob"), self.create("bob")
        first, second = ([self.log_in(token, broker) for broker in (1, 2)] for token in (lapsing, removed))
        self.assertTrue(all(map(is_served, first + second)))
        expiry_ms = int(self.change("bob", "expire", lapsing.hmac, 500))
        # One by one: after a write to a closed TLS socket, Python reports that error for other sockets too.
        for session in first:
            wait_until("its session ends", lambda session=session: not is_served(session), every=0.05)
        self.assertGreaterEqual(time.time() * 1000, expiry_ms)
        self.assertEqual(self.run_as(lapsing, "offsets", "orders"), REFUSED)
        self.assertEqual(self.run_as("bob", "renew", lapsing.hmac, 60_000), "DelegationTokenExpiredException")

        self.assertTrue(all(map(is_served, second)))
        self.change("bob", "expire", removed.hmac, -1)
        self.assertFalse(any(map(is_served, second)))
        self.assertIsNone(self.log_in(removed, 1))
        observed.wait_audited(self.cluster, event="change", api="ExpireDelegationToken", token_id=removed.id)

    def test_the_tokens_of_a_deleted_user_end_even_if_the_name_returns(self):
        token = self.create("leaver")
        session = self.log_in(token, 2)
        self.assertTrue(is_served(session))
        self.cluster.barnabas("user", "delete", "leaver", "--yes")
        self.cluster.barnabas("user", "add", "leaver", stdin=PASSWORD)
        self.wait_applied()
        wait_until("its session ends", lambda: not is_served(session), every=0.05)
        self.assertEqual(self.run_as(token, "offsets", "orders"), REFUSED)
        self.assertEqual(self.described("leaver"), {})

    def test_a_broker_with_another_key_refuses_tokens_and_says_so(self):
        first, second = self.cluster.of("broker")

        def restart_with(secret):
            self.cluster.settings[KEY] = secret
            self.cluster.stop([second])
            self.cluster.up()

        token = self.create("bob")
        restart_with("another-key")
        try:
            observed.wait_condition(self.cluster, second, "token_key_differs")
            self.assertFalse(observed.has_condition(self.cluster, first, "token_key_differs"))
            self.assertEqual([self.log_in(token, broker) is not None for broker in (1, 2)], [True, False])
        finally:
            restart_with(SECRET)
        self.assertIsNotNone(self.log_in(token, 2))
        self.assertFalse(observed.has_condition(self.cluster, second, "token_key_differs"))


if __name__ == "__main__":
    harness.main()
