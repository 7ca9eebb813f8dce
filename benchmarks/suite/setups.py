"""The conditions under which both systems are measured. Each gives them the same settings."""

import contextlib
import os
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from bench import ClusterError

if TYPE_CHECKING:
    from systems import System

TOPIC_PREFIX = "load-"
# Added to a broker's port.
NODES_PORT, RELAY_PORT = 100, 200
ONE_WAY_US, SYNC_US = 500, 1500
USER, PASSWORD = "load", "benchmark"


class Local:
    """Loopback, and the machine's own disk."""

    name = "local"

    def __init__(self, binaries: str, directory: str) -> None:
        self.binaries, self.directory = binaries, directory

    def node_settings(self, role: str, number: int, port: int) -> dict[str, str]:
        return {}

    def node_environment(self) -> dict[str, str]:
        return {}

    def client_settings(self) -> list[str]:
        """For librdkafka."""
        return []

    def admin_options(self, ports: Sequence[int]) -> list[str]:
        """How Kafka's tools reach the brokers that clients find at `ports`."""
        return ["--bootstrap-server", ",".join(f"127.0.0.1:{port}" for port in ports)]

    def admit_clients(self, system: System) -> None:
        """Fails while the cluster is still starting, and can be repeated."""

    @contextlib.contextmanager
    def network(self, broker_ports: Sequence[int]) -> Iterator[None]:
        yield


class Tmpfs(Local):
    """No disk, so that the CPU sets the rate."""

    name = "tmpfs"


class Cloud(Local):
    """A round trip between two brokers takes 1 ms more, and each sync or synced write 1.5 ms more."""

    name = "cloud"

    def node_settings(self, role: str, number: int, port: int) -> dict[str, str]:
        if role != "broker":
            return {}
        clients = f"PLAINTEXT://127.0.0.1:{port}"
        return {"listeners": f"{clients},NODES://127.0.0.1:{port + NODES_PORT}",
                "advertised.listeners": f"{clients},NODES://127.0.0.1:{port + RELAY_PORT}",
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "inter.broker.listener.name": "NODES"}

    def node_environment(self) -> dict[str, str]:
        library = os.path.abspath(os.path.join(self.binaries, "libslow_disk.so"))
        if not os.path.exists(library):  # the loader would only warn
            raise ClusterError("slow down the disk", f"{library} is missing", "",
                               "tools/bazel build //tests/harness:libslow_disk.so, and copy it there")
        return {"LD_PRELOAD": library, "BARNABAS_CLOUD_SYNC_US": str(SYNC_US)}

    @contextlib.contextmanager
    def network(self, broker_ports: Sequence[int]) -> Iterator[None]:
        ports = ",".join(f"{port + RELAY_PORT}:{port + NODES_PORT}" for port in broker_ports)
        command = [os.path.join(self.binaries, "kload"), "delay", "--ports", ports, "--one-way-us", str(ONE_WAY_US)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as relay:
            if relay.stdout is None or not relay.stdout.readline():
                raise ClusterError("delay the traffic between the brokers", "kload delay has ended")
            yield


class Secured(Local):
    """Clients use SASL_SSL and need ACLs. Nodes use mutual TLS. The cipher is AES-128-GCM.

    The mechanism is PLAIN, because librdkafka 2.0.2 cannot log in to Kafka 4 with SCRAM.
    """

    name = "secured"

    def __init__(self, binaries: str, directory: str) -> None:
        super().__init__(binaries, directory)
        self.tls = Path(directory, "tls")
        subprocess.run([os.path.join(binaries, "barnabas"), "tls", "init", self.tls], check=True, capture_output=True)

    def node_settings(self, role: str, number: int, port: int) -> dict[str, str]:
        names = ["admin", *(f"{each}-{n}" for each in ("broker", "controller") for n in (1, 2, 3))]
        settings = {
            "listeners": f"CONTROLLER://127.0.0.1:{port}",
            "listener.security.protocol.map": "CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL",
            "listener.name.controller.ssl.client.auth": "required",
            "ssl.cipher.suites": "TLS_AES_128_GCM_SHA256", "ssl.keystore.type": "PEM", "ssl.truststore.type": "PEM",
            "ssl.keystore.location": f"{self.tls}/{role}-{number}.pem", "ssl.truststore.location": f"{self.tls}/ca.pem",
            "ssl.principal.mapping.rules": "RULE:^CN=([^,]+).*$/$1/",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": ";".join(f"User:{name}" for name in names)}
        if role == "broker":
            settings |= {
                "listeners": f"CLIENTS://127.0.0.1:{port},NODES://127.0.0.1:{port + NODES_PORT}",
                "inter.broker.listener.name": "NODES", "listener.name.nodes.ssl.client.auth": "required",
                "sasl.enabled.mechanisms": "PLAIN",
                "listener.name.clients.plain.sasl.jaas.config":
                    f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'}
        return settings

    def client_settings(self) -> list[str]:
        return ["security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", f"sasl.username={USER}",
                f"sasl.password={PASSWORD}", f"ssl.ca.location={self.tls}/ca.pem"]

    def admin_options(self, ports: Sequence[int]) -> list[str]:
        return [*super().admin_options([port + NODES_PORT for port in ports]),
                "--command-config", f"{self.tls}/client-admin.properties"]

    def admit_clients(self, system: System) -> None:
        system.admin("acls", "--add", "--allow-principal", f"User:{USER}", "--operation", "All",
                     "--topic", TOPIC_PREFIX, "--group", "kload-", "--resource-pattern-type", "prefixed")


SETUPS = {setup.name: setup for setup in (Local, Tmpfs, Cloud, Secured)}
