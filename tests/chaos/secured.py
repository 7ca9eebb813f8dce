"""The secured cluster under test: SASL_SSL, strict ACLs, quotas, and clients that are no super users."""

import secrets
from pathlib import Path

import secure_mode
from host import run
from security import ADMIN, PROTOCOL, Security, read_settings

NODE_USER, MECHANISM, CLIENT_USER = "node", "SCRAM-SHA-512", "operator"


class NodeLogins:
    """In place of node certificates: certificates that name only hosts, and one SCRAM user for all nodes."""

    def __init__(self, security: Security) -> None:
        self.security, self.password = security, secrets.token_hex(16)

    def certify(self, name: str, address: str) -> None:
        store, ca = Path(self.security.store(name)), Path(self.security.store("ca"))
        key = store.with_suffix(".key")
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-CA", ca, "-CAkey", ca.with_suffix(".key"), "-subj", f"/CN={name}", "-keyout", key, "-out", store,
            "-addext", f"subjectAltName=IP:{address}", "-addext", "basicConstraints=CA:FALSE")
        store.write_text(store.read_text(encoding="ascii") + key.read_text(encoding="ascii"), encoding="ascii")

    def settings(self, role: str) -> dict[str, str]:
        lines = {"super.users": f"User:{ADMIN};User:{NODE_USER}", "sasl.mechanism.controller.protocol": MECHANISM,
                 "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                     f'username="{NODE_USER}" password="{self.password}";'}
        if role == "broker":
            lines |= {"sasl.mechanism.inter.broker.protocol": MECHANISM, "inter.broker.listener.name": PROTOCOL}
        return lines

    def admit_admin(self, bootstrap: str, controllers: str, seconds: float) -> None:
        as_node = ["--controllers", controllers, "--command-config", "/dev/null", "--timeout", f"{seconds:.0f}s"]
        for setting in (f"security.protocol={PROTOCOL}", f"sasl.mechanism={MECHANISM}", f"sasl.username={NODE_USER}",
                        f"sasl.password={self.password}", f"ssl.truststore.location={self.security.store('ca')}"):
            as_node += ["-X", setting]
        password = secrets.token_hex(16)
        self.security.barnabas("user", "add", NODE_USER, *as_node, stdin=self.password)
        self.security.barnabas("user", "add", ADMIN, *as_node, stdin=password)
        self.security.write_client_files(password, bootstrap, controllers)


def admit_clients(security: Security, password: str) -> None:
    """The Kafka clients become an ordinary user with the super user's password. The suite's own commands do not."""
    files = security.client_files()
    as_admin = ("--command-config", files["BARNABAS_CONFIG"])
    security.barnabas("user", "add", CLIENT_USER, *as_admin, stdin=password)
    for right in secure_mode.RIGHTS[CLIENT_USER]:
        security.barnabas("acl", "add", CLIENT_USER, *right.split(), *as_admin)
    # A byte rate for the user would take precedence over that of the throttle fault.
    security.barnabas("quota", "set", "--user", CLIENT_USER, "request_percentage=10000", *as_admin)
    for path in (Path(files["KCAT_CONFIG"]), Path(files["COMMAND_CONFIG"])):
        text = path.read_text(encoding="utf-8")
        for quote in ("", '"'):
            text = text.replace(f"username={quote}{ADMIN}", f"username={quote}{CLIENT_USER}")
        path.write_text(text, encoding="utf-8")


def write_token_login(security: Security, created: str) -> None:
    """Writes a Java client's settings for the token that kafka-delegation-tokens has printed."""
    token_id, hmac = created.splitlines()[-1].split()[:2]
    settings = read_settings(path := security.client_files()["COMMAND_CONFIG"])
    settings["sasl.jaas.config"] = ("org.apache.kafka.common.security.scram.ScramLoginModule required "
                                    f'username="{token_id}" password="{hmac}" tokenauth="true";')
    Path(path).with_name("token.properties").write_text(
        "".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8")
