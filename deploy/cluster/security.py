"""What `cluster.sh up --secure` adds: TLS, SASL and ACLs on every port, and a super user.

    DIR/tls/                         the CA and the nodes' key stores
    DIR/clients/client.properties    for Java clients and Kafka's tools
    DIR/clients/kcat.conf            for kcat and librdkafka
    DIR/clients/barnabas.properties  for barnabas
"""

import os
import secrets
import ssl
import subprocess

ADMIN = "admin"
PROTOCOL = "SASL_SSL"
CLIENT_FILES = {"KCAT_CONFIG": "kcat.conf", "COMMAND_CONFIG": "client.properties",
                "BARNABAS_CONFIG": "barnabas.properties"}
USER_EXISTS = 4  # an exit code of barnabas


class SetupError(Exception):
    """A barnabas command failed. The argument is what it printed."""


def read_settings(path: str) -> dict[str, str]:
    """The lines of a file that this module wrote."""
    with open(path, encoding="utf-8") as file:
        return dict(line.rstrip("\n").split("=", 1) for line in file if "=" in line)


class Security:
    def __init__(self, directory: str, binaries: str) -> None:
        self.directory, self.binaries = directory, binaries

    def store(self, name: str) -> str:
        return os.path.join(self.directory, "tls", name + ".pem")

    def client_files(self) -> dict[str, str]:
        """The path of each client's settings, by the variable that names it."""
        return {variable: os.path.join(self.directory, "clients", name) for variable, name in CLIENT_FILES.items()}

    def node_settings(self, name: str) -> dict[str, str]:
        return {"controller.listener.names": "CONTROLLER", "listener.security.protocol.map": f"CONTROLLER:{PROTOCOL}",
                "metrics.security.protocol": "SSL", "ssl.keystore.location": self.store(name),
                "ssl.truststore.location": self.store("ca"),
                "sasl.enabled.mechanisms": "SCRAM-SHA-512,SCRAM-SHA-256,PLAIN",
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users": f"User:{ADMIN}"}

    def context(self, node: str = "") -> ssl.SSLContext:
        """A node's certificate needs no login and passes every ACL."""
        context = ssl.create_default_context(cafile=self.store("ca"))
        if node:
            context.load_cert_chain(self.store(node))
        return context

    def barnabas(self, *words: str, stdin: str = "", allowed: int = 0) -> None:
        try:
            ran = subprocess.run([os.path.join(self.binaries, "barnabas"), *words], input=stdin, capture_output=True,
                                 text=True, check=False)
        except OSError as error:
            raise SetupError(str(error)) from None
        if ran.returncode not in (0, allowed):
            raise SetupError(ran.stderr.strip())

    def certify(self, role: str, number: int, host: str = "127.0.0.1") -> None:
        """Creates the CA and the node's key store, unless they exist and are still good."""
        self.barnabas("tls", "init", os.path.join(self.directory, "tls"), f"--{role}", f"{number}@{host}")

    def admit_admin(self, node: str, bootstrap: str, controllers: str, seconds: float) -> None:
        """Stores the super user and writes the clients' files. The password of an earlier run is kept."""
        own = self.client_files()["BARNABAS_CONFIG"]
        earlier = read_settings(own).get("sasl.password") if os.path.exists(own) else None
        password = earlier or secrets.token_hex(16)
        as_node = ["--controllers", controllers, "--command-config", os.devnull, "--timeout", f"{seconds:.0f}s",
                   "-X", "security.protocol=SSL", "-X", f"ssl.keystore.location={self.store(node)}",
                   "-X", f"ssl.truststore.location={self.store('ca')}"]
        self.barnabas("user", "add", ADMIN, *as_node, stdin=password, allowed=USER_EXISTS)
        if not earlier:  # the user may remain from a run whose files are lost
            self.barnabas("user", "passwd", ADMIN, *as_node, stdin=password)
        self.write_client_files(password, bootstrap, controllers)

    def write_client_files(self, password: str, bootstrap: str, controllers: str) -> None:
        common = {"bootstrap.servers": bootstrap, "security.protocol": PROTOCOL, "sasl.mechanism": "SCRAM-SHA-512"}
        login = {"sasl.username": ADMIN, "sasl.password": password}
        trust = {"ssl.truststore.location": self.store("ca")}
        jaas = ("org.apache.kafka.common.security.scram.ScramLoginModule required "
                f'username="{ADMIN}" password="{password}";')
        contents = {"KCAT_CONFIG": {**common, **login, "ssl.ca.location": self.store("ca")},
                    "COMMAND_CONFIG": {**common, "sasl.jaas.config": jaas, "ssl.truststore.type": "PEM", **trust},
                    "BARNABAS_CONFIG": {"bootstrap.controllers": controllers, **common, **login, **trust}}
        os.makedirs(os.path.join(self.directory, "clients"), exist_ok=True)
        for variable, path in self.client_files().items():
            with open(os.open(path + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w",
                      encoding="utf-8") as file:
                file.writelines(f"{key}={value}\n" for key, value in contents[variable].items())
            os.replace(path + ".new", path)
