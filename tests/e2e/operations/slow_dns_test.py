"""A name server that is slower than every connect timeout delays nodes and the CLI, but stops neither."""

import os
import socket
import struct
import subprocess
import threading
import unittest

import harness

DELAY_SECONDS = 2.5


def serve_names(server):
    """Answers every A query with 127.0.0.1 and other queries with no record, each after a delay."""
    while True:
        query, client = server.recvfrom(512)
        question = query[12:query.index(b"\0", 12) + 5]
        wants_ipv4 = question[-4:-2] == b"\0\1"
        response = query[:2] + struct.pack(">5H", 0x8180, 1, wants_ipv4, 0, 0) + question
        if wants_ipv4:
            response += struct.pack(">HHHIH4B", 0xC00C, 1, 1, 0, 4, 127, 0, 0, 1)
        threading.Timer(DELAY_SECONDS, server.sendto, (response, client)).start()


@unittest.skipUnless(os.environ.get("BARNABAS_OWN_NETWORK"), "needs its own network and mount namespaces")
class SlowDns(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind(("127.0.0.1", 53))
        threading.Thread(target=serve_names, args=(server,), daemon=True).start()
        cls.cluster = harness.Barnabas(1, 1)
        cls.addClassCleanup(cls._end)
        path = os.path.join(cls.cluster.directory, "resolv.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write("nameserver 127.0.0.1\n")
        subprocess.run(["mount", "--bind", path, "/etc/resolv.conf"], check=True)

    def test_a_broker_and_the_cli_reach_a_controller_by_name(self):
        cluster = self.cluster
        port = cluster.node("controller", 1).port
        cluster.settings["controller.quorum.voters"] = f"1@controller.test:{port}"
        cluster.up()
        self.assertIn("active controller at controller.test", cluster.log_of(cluster.node("broker", 1)))
        # With several controllers, each gets a short deadline.
        both = f"controller.test:{port},other.test:{port}"
        ran = subprocess.run(cluster.tool("barnabas", "node", "list", "--controllers", both, "--timeout", "30s"),
                             capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(ran.returncode, 0, ran.stderr)


if __name__ == "__main__":
    harness.main()
