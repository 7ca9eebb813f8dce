"""The servers that examples start: Barnabas, Apache Kafka and PostgreSQL. All are private and temporary."""

import json
import os
import pwd
import shlex
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from deploy.cluster.apache_kafka import QUICK_START, Server
from deploy.cluster.ports import accepts
from examples.scaffold.example import PATIENCE_SECONDS, ROOT, Example, Failed, Process, Word

BINARIES = Path(os.environ["BARNABAS_BIN"])


class Cluster:
    """A cluster that speaks the Kafka protocol, and the `barnabas` command pointed at it."""

    def __init__(self, example: Example, ports: range) -> None:
        self.example = example
        self.bootstrap = ",".join(f"127.0.0.1:{port}" for port in ports)
        self.environment = {**example.environment, "BARNABAS_BROKERS": self.bootstrap}

    def cli(self, *words: Word, lines: list[str] | None = None) -> list[str]:
        process = self.example.start("cli", BINARIES / "barnabas", *words, env=self.environment)
        process.write(lines or [])
        return process.finish()

    def show(self, *words: Word) -> None:
        print("$ barnabas", shlex.join(map(str, words)))
        for line in self.cli(*words):
            print(line)

    def refusal(self, *words: Word, lines: list[str] | None = None, expected_code: int = 1) -> str:
        """Shows a command that must fail, and returns its output."""
        print("$ barnabas", shlex.join(map(str, words)))
        process = self.example.start("cli", BINARIES / "barnabas", *words, env=self.environment)
        process.write(lines or [])
        output = "\n".join([*process.finish(expected_code), process.err.read_text()]).strip()
        print(output)
        return output

    def json(self, *words: Word) -> Any:
        return json.loads("\n".join(self.cli(*words, "--format", "json")))

    def read(self, topic: str, layout: str = "%v") -> list[str]:
        """The committed records that the topic has now."""
        return self.cli("consume", topic, "--offset", "start", "--exit-at-end", "--layout", layout + "\\n")

    def committed(self, group: str) -> int:
        """The sum of the group's committed offsets."""
        groups = [one for one in self.json("group", "describe")["groups"] if one["group"] == group]
        return sum(max(0, int(offset["committed"] or 0)) for one in groups for offset in one["offsets"])


class Barnabas(Cluster):
    """`nodes` controllers and as many brokers, each a process of its own."""

    def __init__(self, example: Example, name: str = "barnabas", nodes: int = 3, settings: tuple[str, ...] = (),
                 registry: bool = False):
        port = example.free_ports(3 * nodes)
        super().__init__(example, range(port, port + nodes))
        self.environment["BARNABAS_CONTROLLERS"] = ",".join(f"127.0.0.1:{port + nodes + n}" for n in range(nodes))
        self.directory = example.directory / name
        example.cleanup.callback(self._stop)
        settings += ("group.initial.rebalance.delay.ms=0", "auto.create.topics.enable=false")
        options = [f"--set={setting}" for setting in settings]
        if registry:
            options.append(f"--registry-port={port + 2 * nodes}")
            self.registry = ",".join(f"http://127.0.0.1:{port + 2 * nodes + n}" for n in range(nodes))
        self.control("up", "--bin", BINARIES, "--brokers", nodes, "--controllers", nodes, "--kafka-port", port,
                     "--controller-port", port + nodes, *options)
        print(f"{name} runs at {self.bootstrap}")

    def control(self, *words: Word) -> None:
        """Runs deploy/cluster.sh. It is never interrupted, so it knows every process that it started."""
        command = [str(word) for word in (ROOT / "deploy/cluster.sh", *words, "--dir", self.directory)]
        with subprocess.Popen(command, env=self.example.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, start_new_session=True) as script:
            output, _ = script.communicate()
        if script.returncode:
            raise Failed(output)

    def _stop(self) -> None:
        if (self.directory / "cluster.json").exists():
            self.control("down")


class ApacheKafka(Cluster):
    """One node that is both broker and controller."""

    def __init__(self, example: Example, template: str) -> None:
        port = example.free_ports(2)
        super().__init__(example, range(port, port + 1))
        properties = example.render(template, PORT=port, CONTROLLER_PORT=port + 1, DATA=example.directory / "kafka")
        server = Server(java_command(example), example.directory / "kafka.log", Failed, cwd=example.directory,
                        env=example.environment, start_new_session=True)
        example.cleanup.callback(server.kill)
        server.format(properties)
        server.start(properties)
        server.wait_until_started(PATIENCE_SECONDS)
        example.health_checks.append(server.check_alive)
        print(f"Apache Kafka runs at {self.bootstrap}")


def java_command(example: Example, jars: str = "*") -> list[str]:
    return ["java", *QUICK_START, "-XX:-UsePerfData", "-Xmx512m", f"-Djava.io.tmpdir={example.directory}",
            "-cp", f"{os.environ['BARNABAS_KAFKA']}/{jars}"]


def java(example: Example, main: Word, *arguments: Word) -> Process:
    """Starts a class or a source file with Apache Kafka's jars."""
    jars = "connect/*" if str(main).startswith("org.apache.kafka.connect.") else "*"
    return example.start(str(main).removesuffix(".java").replace("/", ".").split(".")[-1],
                         *java_command(example, jars), main, *arguments)


def connect_worker(example: Example, port: int, *properties: Path) -> Process:
    """Starts a standalone Kafka Connect worker whose REST API is at `port`."""
    worker = java(example, "org.apache.kafka.connect.cli.ConnectStandalone", *properties)
    example.wait("Connect has started", lambda: accepts(port) and "Kafka Connect started" in worker.err.read_text())
    return worker


def postgresql(example: Example) -> str:
    """Starts a server that listens only on a socket in a private directory. Returns its connection string."""
    binaries = max(Path("/usr/lib/postgresql").glob("*/bin/postgres"), key=lambda path: float(path.parts[-3])).parent
    # Not in example.directory: a socket's path must be short, and the server may run as another user.
    directory = tempfile.mkdtemp(prefix="barnabas-postgresql-", dir="/tmp")
    example.cleanup.callback(shutil.rmtree, directory)
    options: dict[str, Any] = {"cwd": directory}
    if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
        user = pwd.getpwnam("postgres")
        os.chown(directory, user.pw_uid, user.pw_gid)
        options.update(user=user.pw_uid, group=user.pw_gid, extra_groups=[])

    def start(program: str, *arguments: str) -> Process:
        process = example.start(program, binaries / program, "-D", "data", *arguments, **options)
        # Unlike SIGKILL, SIGQUIT also ends the server's own processes and frees its shared memory.
        example.cleanup.callback(process.child.wait)
        example.cleanup.callback(process.child.send_signal, signal.SIGQUIT)
        return process

    start("initdb", "--username=shop", "--auth=trust", "--locale=C", "--encoding=UTF8", "--no-sync").finish()
    server = start("postgres", "-k", directory, "-c", "listen_addresses=")
    example.wait("PostgreSQL has started", lambda: "ready to accept connections" in server.err.read_text())
    print(f"PostgreSQL runs at {directory}")
    return f"host={directory} user=shop dbname=postgres"
