"""kafka-consumer-groups while a group moves from one coordinator to another."""

import os
import socket
import struct
import subprocess
import threading
import time
import unittest

import harness
import wire


class StandIn(threading.Thread):
    """A broker of few words: it coordinates one group, and when asked for groups it tells the errors
    that it was given first."""

    def __init__(self, *errors):
        super().__init__(daemon=True)
        self.errors = list(errors)
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        self.start()

    def run(self):
        while True:
            try:
                connection, _ = self.socket.accept()
            except OSError:
                return
            threading.Thread(target=self.serve, args=(connection,), daemon=True).start()

    def serve(self, connection):
        with connection, connection.makefile("rb") as requests:
            while prefix := requests.read(4):
                request = requests.read(struct.unpack(">i", prefix)[0])
                api, _, correlation = struct.unpack_from(">hhi", request)
                answer = struct.pack(">i", correlation) + self.answer(api)
                connection.sendall(struct.pack(">i", len(answer)) + answer)

    def answer(self, api):
        groups = api in (15, 16)
        error = struct.pack(">h", self.errors.pop(0) if groups and self.errors else 0)
        here = struct.pack(">i", 1) + wire.string("127.0.0.1") + struct.pack(">i", self.port)
        if api == 18:  # ApiVersions 3: of each API one version
            versions = {3: 4, 10: 0, 15: 0, 16: 0, 18: 3}
            entries = b"".join(struct.pack(">hhhb", key, version, version, 0)
                               for key, version in versions.items())
            return error + bytes([len(versions) + 1]) + entries + struct.pack(">ib", 0, 0)
        if api == 3:  # Metadata: no rack, no cluster id, no topics
            return struct.pack(">ii", 0, 1) + here + struct.pack(">hhii", -1, -1, 1, 0)
        if api == 10:  # FindCoordinator
            return error + here
        if api == 16:  # ListGroups
            return error + struct.pack(">i", 1) + wire.string("moved") + wire.string("")
        return (struct.pack(">i", 1) + error + wire.string("moved") + wire.string("Empty")
                + wire.string("") + wire.string("") + struct.pack(">i", 0))


class MovingGroup(unittest.TestCase):
    def ask(self, broker, *words):
        self.addCleanup(broker.socket.close)
        return subprocess.run([os.path.join(harness.binaries(), "barnabas"), "kafka-consumer-groups",
                               "--bootstrap-server", f"127.0.0.1:{broker.port}", *words],
                              capture_output=True, text=True, timeout=60)

    def test_is_waited_for(self):
        listed = self.ask(StandIn(14, 15), "--list")
        self.assertEqual((listed.returncode, listed.stdout), (0, "moved\n"), listed.stderr)
        described = self.ask(StandIn(16, 14, 15), "--describe", "--group", "moved", "--state")
        self.assertEqual(described.returncode, 0, described.stdout)
        self.assertRegex(described.stdout, r"\nmoved .* Empty +0\n")

    def test_is_not_waited_for_where_that_does_not_help(self):
        start = time.monotonic()
        refused = self.ask(StandIn(30, 0), "--describe", "--group", "moved", "--state")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("GroupAuthorizationException", refused.stdout)
        for_ever = self.ask(StandIn(*[14] * 1000), "--describe", "--group", "moved", "--timeout", "300")
        self.assertEqual(for_ever.returncode, 1)
        self.assertIn("CoordinatorLoadInProgressException", for_ever.stdout)
        self.assertLess(time.monotonic() - start, 30)


if __name__ == "__main__":
    harness.main()
