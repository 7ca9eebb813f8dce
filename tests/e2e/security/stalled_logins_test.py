"""5,000 connections that stall before they authenticate do not stop a broker or take its memory
(CVE-2022-34917, CVE-2024-2511). A burst of valid logins waits its turn."""

import concurrent.futures
import contextlib
import re
import resource
import socket
import ssl
import struct

import harness
import wire
from harness import wait_until
from tls_cluster import TlsTest

MEMORY_CAP = 256 << 20
EACH_KIND = 1000


def client_hello(context):
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="localhost").do_handshake()
    return outgoing.read()


def is_closed(connection):
    """Whether the broker has closed it, by the kernel's TCP state: 1 is ESTABLISHED."""
    return connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] != 1


class StalledLogins(TlsTest):
    @classmethod
    def prepare(cls):
        cls.sasl_port = harness.free_ports(2)
        cls.cluster.settings.update({
            "listeners": f"SSL://{cls.cluster.bootstrap},SASL_PLAINTEXT://127.0.0.1:{cls.sasl_port},"
                         f"SASL_SSL://127.0.0.1:{cls.sasl_port + 1}",
            "sasl.enabled.mechanisms": "SCRAM-SHA-256", "max.unauthenticated.connections": 1024})

    def test_the_broker_keeps_serving_within_256_mib(self):
        most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        broker = self.cluster.node("broker", 1)
        self.cluster.create("served", replicas=1)
        context = self.cluster.context(None)
        hello = client_hello(context)
        unfinished_request = struct.pack(">i", 20_000) + bytes(19_000)
        stalled = []

        def stall(port, sent, encrypted=False):
            connection = socket.create_connection(("127.0.0.1", port), 20)
            if encrypted:
                connection = context.wrap_socket(connection, server_hostname="localhost")
            self.addCleanup(connection.close)
            connection.sendall(sent)
            stalled.append(connection)

        with self.cluster.connect(broker.port) as established:
            for _ in range(EACH_KIND):
                stall(self.sasl_port + 1, unfinished_request, encrypted=True)
            for port, sent in ((self.sasl_port, unfinished_request), (broker.port, b""),
                               (broker.port, hello[:-1]), (broker.port, hello)):
                for _ in range(EACH_KIND):
                    stall(port, sent)
            self.assertEqual(established.produce_error("served", wire.batch(wire.record(b"old"))), 0)
        self.cluster.kcat("-P", "-t", "served", stdin="new\n")
        self.assertEqual(self.cluster.kcat("-C", "-t", "served", "-e").split(), ["old", "new"])

        wait_until("all are closed", lambda: all(map(is_closed, stalled)), every=0.2)
        self.assertGreater(self.cluster.metric(
            broker, 'barnabas_connections_limited_total{limit="max.unauthenticated.connections"}'), 0)
        with open(f"/proc/{broker.pid}/status", encoding="ascii") as status:
            peak = int(re.search(r"VmHWM:\s+(\d+) kB", status.read())[1]) << 10
        print(f"peak resident memory: {peak >> 20} MiB")
        self.assertLess(peak, MEMORY_CAP)


class LoginBurst(TlsTest):
    @classmethod
    def prepare(cls):
        cls.sasl_port = harness.free_ports(1)
        cls.cluster.settings.update({
            "listeners": f"SSL://{cls.cluster.bootstrap},SASL_PLAINTEXT://127.0.0.1:{cls.sasl_port}",
            "sasl.enabled.mechanisms": "PLAIN", "max.unauthenticated.connections": 8,
            "listener.name.sasl_plaintext.plain.sasl.jaas.config":
                'org.apache.kafka.common.security.plain.PlainLoginModule required user_app="example";'})

    def test_clients_beyond_the_limit_wait_and_log_in(self):
        def is_served(connection):
            connection.log_in("PLAIN", "\0app\0example")
            return connection.ask(wire.metadata()) is not None

        clients = [self.enterContext(wire.Connection(self.sasl_port)) for _ in range(100)]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            self.assertEqual(sum(pool.map(is_served, clients)), len(clients))


if __name__ == "__main__":
    harness.main()
