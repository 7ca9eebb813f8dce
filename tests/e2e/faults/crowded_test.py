"""Clients that take all that a broker has for them, connections or memory, leave it serving others."""

import concurrent.futures
import contextlib
import subprocess

import harness
import processes
import wire
from harness import wait_until

PLACES = 30


class Crowded(harness.ClusterTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Barnabas(cls.controllers, cls.brokers)
        cls.addClassCleanup(cls._end)
        cls.broker, cls.inner_port = cls.cluster.node("broker", 1), harness.free_ports(1)
        cls.cluster.settings.update({
            "listeners": f"PLAINTEXT://127.0.0.1:{cls.broker.port},INNER://127.0.0.1:{cls.inner_port}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INNER:PLAINTEXT",
            "inter.broker.listener.name": "INNER",
            "max.connections": PLACES,
            "queued.max.request.bytes": 50_000_000})
        cls.cluster.up()

    def setUp(self):
        wait_until("the broker has a place", lambda: self.is_served(self.broker.port))

    def connect(self, port):
        connection = wire.Connection(port)
        self.addCleanup(connection.socket.close)
        return connection

    def is_served(self, port):
        with contextlib.suppress(ConnectionError):
            return self.connect(port).ask(wire.metadata()) is not None
        return False

    def test_brokers_get_in_when_clients_have_all_places(self):
        wait_until("clients are turned away", lambda: not self.is_served(self.broker.port))
        self.assertTrue(all(self.is_served(self.inner_port) for _ in range(PLACES)))
        self.assertFalse(self.is_served(self.broker.port))

    def test_a_crowd_of_requests_that_never_end_takes_bounded_memory(self):
        self.cluster.create("usual", replicas=1)
        before, _ = processes.memory_kib(self.broker.pid)

        def nearly_all(connection):
            connection.socket.settimeout(3)
            with contextlib.suppress(TimeoutError):  # it is not read
                connection.send(bytes(20_000_000), 20_000_001)

        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(nearly_all, [self.connect(self.broker.port) for _ in range(12)]))
        self.assertLess(processes.memory_kib(self.broker.pid)[1] - before, 100_000)
        self.assertIn("queued.max.request.bytes=50000000", self.cluster.log_of(self.broker))
        kcat, line = ["kcat", "-b", self.cluster.bootstrap, "-t", "usual"], b"x" * 900_000 + b"\n"
        subprocess.run([*kcat, "-P"], input=line, check=True, timeout=20)
        self.assertEqual(subprocess.check_output([*kcat, "-C", "-q", "-c", "1"], timeout=20), line)


if __name__ == "__main__":
    harness.main()
