"""The production shape for any end-to-end test: `tests/e2e/run.sh --secure FILE`.

Clusters use SASL_SSL, ACLs that deny by default, security.strict and quotas, and their brokers' files set the
replication factor and min ISR. No client is a super user: producers and consumers are `app`, and the CLI and admin
clients are `operator`. Each has only what "What each request needs" in docs/guide/acls.md lists for its work.
"""

import functools
import os
import tempfile
import unittest

import secure_clients
from security import Security

ON = "BARNABAS_SECURE" in os.environ
APP_RIGHTS = ["--topic=* --op=read --op=write --op=create", "--group=* --op=read", "--transactional-id=* --op=write"]
RIGHTS = {"app": APP_RIGHTS,
          "operator": [*APP_RIGHTS, "--topic=* --op=delete --op=alter --op=alter-configs",
                       "--group=* --op=delete --op=alter-configs", "--cluster --op=alter --op=alter-configs"]}
CONFIG_FLAGS = {"--command-config", "--consumer.config", "--producer.config"}  # of Kafka's tools
QUOTAS = ("producer_byte_rate=1000000000", "consumer_byte_rate=1000000000", "request_percentage=10000")


def plaintext_only(why):
    """For a case or a class that secure mode cannot run."""
    return unittest.skipIf(ON, f"not in secure mode: {why}")


def command_config():
    """The flags that Kafka's tools need, for a test that does not start them with tool()."""
    return ["--command-config", os.environ["BARNABAS_CONFIG"]] if ON else []


def java_command_config():
    """The same for Apache Kafka's own tools."""
    return ["--command-config", secure_clients.java_file("operator")] if ON else []


@functools.cache
def shared_directory():
    """All clusters of a test have one CA, so that a client needs only one configuration."""
    return tempfile.mkdtemp(prefix="security-", dir=os.environ.get("TEST_TMPDIR"))


def secured(plain):
    """A secured subclass of the harness's cluster."""

    class Secured(plain):
        def __init__(self, *args, **options):
            super().__init__(*args, **options)
            self.secure = self.strict = True
            self.has_users = False
            self.save()
            Security(shared_directory(), self.bin).certify("controller", 1)
            os.symlink(os.path.join(shared_directory(), "tls"), os.path.join(self.directory, "tls"))
            secure_clients.configure(shared_directory())

        def file_defaults(self):
            return {"default.replication.factor": 3, "min.insync.replicas": 2} if len(self.of("broker")) >= 3 else {}

        def properties_of(self, node):
            return {**(self.file_defaults() if node.role == "broker" else {}), **super().properties_of(node)}

        def start_secured_quorum(self, stopped):
            if self.has_users:
                for node in stopped:
                    if node.role == "controller":
                        self.start(node)
                return
            super().start_secured_quorum(stopped)
            as_admin = ("--command-config", self.security.client_files()["BARNABAS_CONFIG"])
            for user, rights in RIGHTS.items():
                self.security.barnabas("user", "add", user, *as_admin, stdin=secure_clients.PASSWORD)
                for right in rights:
                    self.security.barnabas("acl", "add", user, *right.split(), *as_admin)
            self.security.barnabas("quota", "set", "--default-user", *QUOTAS, *as_admin)
            self.has_users = True

        def login_flags(self):
            return []  # BARNABAS_CONFIG names the operator's file

        def tool(self, name, *words):
            command = super().tool(name, *words)
            if name == "ledger":
                settings = [f"{key}={value}" for key, value in secure_clients.librdkafka().items()]
                if "--set" in command:  # the last one counts
                    settings.append(command[command.index("--set") + 1])
                command += ["--set", ",".join(settings)]
            elif any(word.startswith("--bootstrap-server") for word in command) and CONFIG_FLAGS.isdisjoint(command):
                command[2:2] = command_config()
            return command

    return Secured
