"""Kerberos logins with tickets from MIT's KDC: the Java client, kcat and our own commands."""

import concurrent.futures
import os
import socket
import subprocess
import unittest
import unittest.mock
from pathlib import Path

import calls
import fetched
import harness
import kdc
import observed
import wire

SERVICE = "kafka/localhost"
RULES = f"RULE:[1:$1@$0](.*@{kdc.REALM})s/@.*//L,RULE:[2:$1](etl)s/etl/loader/"
USERS = {"Alice": "alice", "etl/host1": "loader"}  # by principal
UNMAPPED = "web/host1"
JAAS_KEY = "listener.name.sasl_plaintext.gssapi.sasl.jaas.config"
SASL_AUTHENTICATE = 36
SASL_AUTHENTICATION_FAILED = 58
UNAUTHORISED = 5


@unittest.skipUnless(kdc.IS_INSTALLED, "needs MIT's KDC: deploy/install_deps.sh --kerberos")
class Kerberos(harness.ClusterTest):
    """Each user may use only the topic of its name. The harness is the super user, on the plaintext listener."""

    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        cls.kdc = cls.enterClassContext(kdc.Kdc())
        cls.kdc.wait_ready()
        cls.enterClassContext(unittest.mock.patch.dict(os.environ, cls.kdc.environment))
        for principal in (SERVICE, UNMAPPED, *USERS):
            cls.kdc.add(principal)
        cls.cluster = harness.Barnabas(cls.controllers, cls.brokers)
        cls.addClassCleanup(cls._end)
        cls.broker, cls.port = cls.cluster.node("broker", 1), harness.free_ports(1)
        cls.address, plaintext = f"localhost:{cls.port}", f"PLAINTEXT://127.0.0.1:{cls.broker.port}"
        cls.cluster.settings = {
            "listeners": f"{plaintext},SASL_PLAINTEXT://127.0.0.1:{cls.port}",
            "advertised.listeners": f"{plaintext},SASL_PLAINTEXT://{cls.address}",
            "inter.broker.listener.name": "PLAINTEXT", "sasl.enabled.mechanisms": "GSSAPI",
            JAAS_KEY: cls.kdc.jaas(SERVICE),
            "sasl.kerberos.service.name": "kafka", "sasl.kerberos.principal.to.local.rules": RULES,
            "authorizer.class.name": "StandardAuthorizer", "super.users": "User:ANONYMOUS"}
        cls.cluster.up()
        for user in USERS.values():
            cls.cluster.barnabas("acl", "add", user, "--op", "read", "--op", "write", "--topic", user)
            cls.cluster.create(user, replicas=1)
        with wire.Connection(cls.broker.port) as connection:
            harness.wait_until("the broker has the last change", lambda: b"loader" in connection.ask(wire.metadata()))

    def output(self, *words, stdin="", exit_code=0):
        """Each command has an empty ticket cache."""
        Path(self.kdc.directory, "tickets").unlink(missing_ok=True)
        ran = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(ran.returncode, exit_code, f"{words}\n{ran.stdout}{ran.stderr}")
        return ran.stdout

    def properties(self, principal, topic="alice"):
        """The file of a Java client, which does not name its default mechanism. Logins.java takes the topic from it."""
        path = Path(self.cluster.directory, topic + ".properties")
        path.write_text(f"bootstrap.servers={self.address}\nsecurity.protocol=SASL_PLAINTEXT\n"
                        f"sasl.kerberos.service.name=kafka\nsasl.jaas.config={self.kdc.jaas(principal)}\n",
                        encoding="utf-8")
        return str(path)

    def java(self, *files):
        return self.output("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
                           f"-Djava.security.krb5.conf={self.kdc.config}", "-cp", f"{fetched.HOME}/java/*",
                           os.path.join(os.path.dirname(__file__), "Logins.java"), "0", *files).splitlines()

    def kcat(self, principal, *words, **options):
        settings = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "GSSAPI",
                    "sasl.kerberos.principal": principal, "sasl.kerberos.keytab": self.kdc.keytab(principal)}
        return self.output("kcat", "-b", self.address, *(f"-X{key}={value}" for key, value in settings.items()),
                           *words, **options)

    def barnabas(self, principal, *words, **options):
        return self.output(*self.cluster.tool("barnabas", *words, "--bootstrap", self.address, "--command-config",
                                              self.properties(principal)), **options)

    def wait_failure_audited(self, reason, **fields):
        observed.wait_audited(self.cluster, reason, event="login_failed", mechanism="GSSAPI", host="127.0.0.1",
                              **fields)

    @fetched.needs("java")
    def test_the_java_client_is_the_user_that_the_rules_name(self):
        self.assertEqual(self.java(*(self.properties(*pair) for pair in USERS.items()),
                                   self.properties("etl/host1", "payroll")),
                         ["alice: read all", "loader: read all", "payroll: TopicAuthorizationException"])
        observed.wait_audited(self.cluster, event="denied", principal="User:loader", resource="payroll")

    def test_kcat_produces_and_consumes(self):
        self.kcat("Alice", "-P", "-t", "alice", stdin="from kcat\n")
        self.assertEqual(self.kcat("Alice", "-C", "-t", "alice", "-o", "-1", "-e", "-q"), "from kcat\n")

    def test_our_commands_read_the_java_clients_file(self):
        for principal, user in USERS.items():
            self.assertEqual(self.barnabas(principal, "topic", "list", "-q").split(), [user])
        self.barnabas("Alice", "produce", "alice", stdin="from barnabas\n")
        self.assertEqual(self.barnabas("Alice", "consume", "alice", "-o", "-1", "-e"), "from barnabas\n")
        self.barnabas(UNMAPPED, "topic", "list", exit_code=UNAUTHORISED)

    @fetched.needs("java")
    def test_a_principal_without_a_rule_is_refused(self):
        self.kdc.add("batch/host2")
        self.assertEqual(self.java(self.properties("batch/host2")), ["alice: SaslAuthenticationException"])
        self.wait_failure_audited("no rule", principal=f"User:batch/host2@{kdc.REALM}")

    @fetched.needs("java")
    def test_a_ticket_for_another_service_key_is_refused_until_the_keytab_has_it(self):
        self.kdc.run("kadmin.local", "change_password", "-randkey", SERVICE)
        try:
            self.assertEqual(self.java(self.properties("Alice")), ["alice: SaslAuthenticationException"])
            self.wait_failure_audited("kvno")
        finally:
            self.kdc.export(SERVICE)
        self.assertEqual(self.java(self.properties("Alice")), ["alice: read all"])

    def test_a_ticket_that_is_garbage_is_refused(self):
        def failures():
            return sum(line["event"] == "login_failed" for line in observed.audit_lines(self.cluster))

        kerberos_header = bytes.fromhex("6020 06092a864886f712010202 0100")
        for ticket in (b"", b"garbage", kerberos_header + bytes(19)):
            before = failures()
            with self.subTest(ticket), wire.Connection(self.port) as connection:
                self.assertEqual(calls.call(connection, "SaslHandshake", 1, mechanism="GSSAPI")["errorCode"], 0)
                self.assertEqual(calls.call(connection, "SaslAuthenticate", 1, authBytes=ticket)["errorCode"],
                                 SASL_AUTHENTICATION_FAILED)
                self.assertIsNone(connection.answer())
                harness.wait_until("it is audited", lambda before=before: failures() > before)

    def test_a_replayed_ticket_is_refused(self):
        def record(listener):
            """The first SaslAuthenticate request of a client, which is relayed to the broker."""
            client, _ = listener.accept()
            with client, client.makefile("rb") as requests, wire.Connection(self.port) as broker:
                while True:
                    request = requests.read(int.from_bytes(requests.read(4)))
                    response = broker.ask(request)
                    if int.from_bytes(request[:2]) == SASL_AUTHENTICATE:
                        return request
                    client.sendall(len(response).to_bytes(4) + response)

        with socket.create_server(("127.0.0.1", 0)) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
            listener.settimeout(60)
            recorded = pool.submit(record, listener)
            self.kcat("Alice", "-b", f"localhost:{listener.getsockname()[1]}", "-L", "-m", "3", exit_code=1)
        with wire.Connection(self.port) as connection:
            calls.call(connection, "SaslHandshake", 1, mechanism="GSSAPI")
            connection.ask(recorded.result())
        self.wait_failure_audited("replay")

    def restart_without_krb5_conf(self, changes):
        def restart(settings):
            self.cluster.stop([self.broker])
            self.cluster.settings = settings
            self.cluster.start(self.broker)
            self.cluster.wait_node(self.broker)

        self.addCleanup(restart, self.cluster.settings)
        with unittest.mock.patch.dict(os.environ, KRB5_CONFIG=os.devnull):
            restart({**self.cluster.settings, **changes})

    def test_without_a_krb5_conf_the_default_rule_takes_the_brokers_realm(self):
        self.restart_without_krb5_conf({"sasl.kerberos.principal.to.local.rules": "DEFAULT",
                                        JAAS_KEY: self.kdc.jaas(SERVICE).replace('keyTab="', 'keyTab="FILE:')})
        self.assertIn("Topic authorization failed", self.kcat("web/host1", "-L", "-t", "alice", "-m", "30"))
        observed.wait_audited(self.cluster, event="denied", principal="User:web", resource="alice")

    def test_without_any_realm_a_rule_still_applies(self):
        self.restart_without_krb5_conf({"sasl.kerberos.principal.to.local.rules": RULES + ",DEFAULT",
                                        JAAS_KEY: self.kdc.jaas(SERVICE).replace(f"{SERVICE}@{kdc.REALM}", "*")})
        self.assertIn('topic "alice"', self.kcat("Alice", "-L", "-m", "30"))

    def test_a_removed_keytab_raises_a_condition_until_it_returns(self):
        self.assertFalse(observed.has_condition(self.cluster, self.broker, "kerberos_failing"))
        self.kdc.keytab(SERVICE).unlink()
        try:
            observed.wait_condition(self.cluster, self.broker, "kerberos_failing")
        finally:
            self.kdc.export(SERVICE)
        observed.wait_condition(self.cluster, self.broker, "kerberos_failing", raised=False)
        self.assertIn('topic "alice"', self.kcat("Alice", "-L", "-m", "30"))


if __name__ == "__main__":
    harness.main()
