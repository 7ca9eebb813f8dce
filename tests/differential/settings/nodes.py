"""Starts Apache Kafka or Barnabas from the same settings, and reads and changes their configs."""

import os
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path

import datapath
import harness
import wire

# isort: split
import apache_kafka  # harness puts it on the path

JARS = os.environ.get("BARNABAS_KAFKA", "")
JAVA = ["java", *apache_kafka.QUICK_START, "-Xmx512m", "-cp", f"{JARS}/*"]
TOPIC, BROKER, GROUP = 2, 4, 32


class Response(datapath.Reader):
    def text(self):
        size, = self.unpack("h")
        return None if size < 0 else self.take(size).decode()

    def items(self):
        return range(*self.unpack("i"))


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class NodeTest(unittest.TestCase):
    """Runs one node at a time. Each has its own working directory, so all can have the same settings."""

    def setUp(self):
        self.program = os.path.join(harness.binaries(), "barnabas")
        self.port = harness.free_ports(2)
        self.base = {"process.roles": "broker,controller", "node.id": 1, "log.dirs": "data",
                     "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.port + 1}",
                     "controller.listener.names": "CONTROLLER",
                     "controller.quorum.voters": f"1@127.0.0.1:{self.port + 1}"}

    def write(self, settings):
        directory = Path(tempfile.mkdtemp(dir=harness.temporary()))
        return apache_kafka.write_properties(directory / "server.properties", {**self.base, **settings})

    def barnabas(self, *words, directory=None):
        return subprocess.run([self.program, *words], capture_output=True, text=True, timeout=60, check=False,
                              cwd=directory, env={}).stdout

    def start(self, settings, kafka=False):
        file = self.write(settings)
        server = apache_kafka.Server(JAVA if kafka else [self.program], file.with_name("output"), harness.Ended,
                                     cwd=file.parent)
        self.addCleanup(server.kill)
        if kafka:
            server.format(file)
        server.start(file, main="kafka.Kafka" if kafka else "start")
        server.wait_until_started(180)
        return server

    def ask(self, api, version, resource, rest):
        """Returns the error code for one resource, and the rest of its result."""
        kind, name = resource
        with wire.Connection(self.port) as connection:
            request = wire.header(api, version) + struct.pack(">ib", 1, kind) + wire.string(name) + rest
            response = Response(connection.ask(request))
        error = response.unpack("iiih")[-1]
        response.text(), response.take(1), response.text()
        return error, response

    def describe(self, resource):
        _, response = self.ask(32, 3, resource, struct.pack(">i??", -1, True, False))
        configs = {}
        for _ in response.items():
            key, value = response.text(), response.text()
            read_only, source, sensitive = response.unpack("?b?")
            synonyms = [(response.text(), response.text(), *response.unpack("b")) for _ in response.items()]
            self.assertNotIn(key, configs)
            configs[key] = {"value": value, "source": source, "sensitive": sensitive, "synonyms": synonyms,
                            "read_only": read_only, "type": response.unpack("b")[0]}
            response.text()
        return configs

    def alter(self, resource, key, value):
        """None deletes the key. Returns when the broker shows the change."""
        before = self.describe(resource)
        change = b"\1\xff\xff" if value is None else b"\0" + wire.string(value)
        error, _ = self.ask(44, 0, resource, struct.pack(">i", 1) + wire.string(key) + change + b"\0")
        self.assertEqual(error, 0, (resource, key, value))
        harness.wait_until(f"{key} has changed", lambda: self.describe(resource) != before)
