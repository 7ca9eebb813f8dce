"""Scenarios for Apache Kafka's Java client, tools, Streams and Connect.

Apache's own integration tests start their brokers inside the test's JVM, and cannot use another cluster.
"""

import fetch
import layouts
import outputs
from model import HERE, KAFKA_VERSION, Job, Suite

SOURCES = HERE / "scenarios/java"


class JavaSuite(Suite):
    version = KAFKA_VERSION
    layout = layouts.JAVA

    def __init__(self, name, client, classes, tests="our scenarios"):
        self.name, self.client, self.classes, self.tests = name, client, classes, tests

    def class_path(self):
        return fetch.java_classes("java", sorted(set(SOURCES.glob("*.java")) - {SOURCES / "Connect.java"}))

    def prepare(self):
        self.class_path()

    def jobs(self):
        environment = {"BOOTSTRAP": self.layout.bootstrap, "SASL_BOOTSTRAP": self.layout.sasl_bootstrap,
                       "SCRAM_512_USER": ":".join(layouts.SCRAM_512_USER), "PLAIN_USER": ":".join(layouts.PLAIN_USER)}
        command = [*fetch.JAVA, "-Xmx1g", "-Djava.io.tmpdir=.", "-cp", self.class_path(),
                   "Scenarios", ",".join(self.classes)]
        return [Job("scenarios", lambda only: command + only, outputs.go_test, environment, seconds=600)]


class ConnectSuite(JavaSuite):
    version = "4.4.0"  # tests/differential/connect/pom.xml

    def class_path(self):
        return fetch.java_classes("connect", [SOURCES / f"{name}.java" for name in ("Connect", "Fixture", "Scenarios")],
                                  "connect")


SUITES = [
    JavaSuite("java", "Java client", ["Producing", "Consuming", "Transactions", "Administration", "Groups"],
              "our scenarios, with both group protocols"),
    JavaSuite("java-share", "Java client", ["Shares"], "our scenarios, of share consumers"),
    JavaSuite("java-tools", "Apache Kafka's tools", ["Tools"]),
    JavaSuite("streams", "Kafka Streams", ["Streams"]),
    ConnectSuite("connect", "Kafka Connect", ["Connect"]),
]
