"""One of the two equal Barnabas clusters of a suite. Apache's tool works on one, and ours on the other."""

import contextlib
import os
import re
import shlex
import string
import subprocess
import tempfile
from pathlib import Path

import harness
from runners import run_process

# isort: split
import apache_kafka  # harness puts it on the path

LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"


class Side(contextlib.ExitStack):
    def __init__(self, suite):
        super().__init__()
        self.suite = suite
        self.program = os.path.join(harness.binaries(), "barnabas")
        self.directory = Path(tempfile.mkdtemp(prefix="side-", dir=harness.temporary()))
        first = harness.free_ports(1 + 2 * suite.brokers)
        self.addresses = [f"127.0.0.1:{first + i}" for i in range(1 + 2 * suite.brokers)]
        self.bootstrap = self.addresses[1]
        self.nodes = {}
        # Steps may add more.
        self.variables = {
            "CONTROLLER": self.addresses[0], "BROKER": self.bootstrap, "SASL": self.addresses[2], "DIR": self.directory,
            "ALICE": f"--bootstrap-server {self.addresses[2]} --command-config {self.directory}/alice.properties"}

    def start(self):
        apache_kafka.write_properties(self.directory / "alice.properties", {
            "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
            "sasl.jaas.config": f'{LOGIN} username="alice" password="secret";'})
        for name, content in self.suite.files.items():
            (self.directory / name).write_bytes(content if isinstance(content, bytes) else self.fill(content).encode())
        for node in range(1, self.suite.brokers + 1):
            self.start_node(node)
        self.steps(self.suite.setup)

    def start_node(self, node):
        listeners = f"PLAINTEXT://{self.addresses[2 * node - 1]},SASL_PLAINTEXT://{self.addresses[2 * node]}"
        properties = apache_kafka.write_properties(self.directory / f"server-{node}.properties", {
            "process.roles": "broker,controller" if node == 1 else "broker",
            "node.id": node,
            "listeners": listeners + (f",CONTROLLER://{self.addresses[0]}" if node == 1 else ""),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@{self.addresses[0]}",
            "log.dirs": self.directory / f"data-{node}",
            "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config": f'{LOGIN} user_alice="secret";',
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
            "group.initial.rebalance.delay.ms": 0,
            **{f"{topic}.{key}": 1 for key in ("num.partitions", "replication.factor")
               for topic in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")},
            **self.suite.settings})
        server = apache_kafka.Server([self.program], self.directory / f"output-{node}", harness.Ended,
                                     cwd=self.directory)
        self.callback(server.kill)
        server.start(properties, main="start")
        server.wait_until_started(60)
        self.nodes[node] = server

    def fill(self, text):
        return string.Template(text).safe_substitute(self.variables)

    def words(self, line, bare=False):
        if not bare and not re.search(r"\$(BROKER|ALICE|SASL|CONTROLLER)", line):
            line = "--bootstrap-server $BROKER " + line
        return shlex.split(self.fill(line))

    def command(self, step):
        tool, _, line = step.partition(" ")
        return [self.program, tool, *self.words(line)]

    def run(self, step, stdin=""):
        result = run_process(self.command(step), stdin)
        assert result.code == 0, f"{step}: {result}"
        return result.out

    def spawn(self, step):
        """Runs until the suite ends."""
        process = self.enter_context(subprocess.Popen(self.command(step), stdin=subprocess.DEVNULL,
                                                      stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.callback(process.kill)
        return process

    def wait_for(self, step, pattern):
        harness.wait_until(f"{step} prints {pattern}", lambda: re.search(pattern, self.run(step)), 60, every=0.1)

    def steps(self, steps):
        return "".join(str(step(self) or "") if callable(step) else self.run(step) for step in steps)

    def fold(self, text):
        """Replaces this side's directory, ports and random ids."""
        text = text.replace(str(self.directory), "$DIR")
        for i, address in enumerate(self.addresses):
            text = re.sub(rf"(127\.0\.0\.1[: ]){address.split(':')[1]}", rf"\1PORT{i}", text)
        text = re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UUID", text)
        return re.sub(r"(TopicId: |Cluster ID: |ClusterId: +|directoryId\": \"|directory.id[= ])[\w-]{22}",
                      r"\1ID", text)
