"""Configurations in the shapes that Kafka, its container images and Testcontainers use. Each starts with
allow.insecure.listener=true as its only addition. Nodes that share this machine get different ports."""

import os
import subprocess

import harness
from servers import ServerTest

CLUSTER_ID = "q1Sh-9_ISia_zwGINzRvyQ"
ALLOW = {"KAFKA_ALLOW_INSECURE_LISTENER": "true"}
HOSTS = "127.0.0.1 localhost broker kafka kafka-1 kafka-2 kafka-3 controller-1 controller-2 controller-3\n"

TUNING = {
    "num.network.threads": 3, "num.io.threads": 8, "num.recovery.threads.per.data.dir": 2, "num.partitions": 1,
    "socket.send.buffer.bytes": 102400, "socket.receive.buffer.bytes": 102400, "socket.request.max.bytes": 104857600,
    "log.retention.hours": 168, "log.segment.bytes": 1 << 30, "log.retention.check.interval.ms": 300000}
ONE_REPLICA = {
    "offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1, "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1}
ALL_PROTOCOLS = ",".join(["CONTROLLER:PLAINTEXT",
                          *(f"{name}:{name}" for name in ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"))])
COMBINED = {"process.roles": "broker,controller", "node.id": 1, "controller.listener.names": "CONTROLLER"}
IMAGE = {**ONE_REPLICA, "group.initial.rebalance.delay.ms": 0, "controller.listener.names": "CONTROLLER",
         "inter.broker.listener.name": "PLAINTEXT",
         "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT"}


def variables(settings, prefix="KAFKA_"):
    return {prefix + key.upper().replace(".", "_"): str(value) for key, value in settings.items()}


def setUpModule():
    if os.environ.get("BARNABAS_OWN_NETWORK"):  # which comes with its own mounts
        hosts = os.path.join(harness.temporary(), f"hosts-{os.getpid()}")
        with open(hosts, "w", encoding="ascii") as file:
            file.write(HOSTS)
        subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)


class Configurations(ServerTest):
    def launch(self, *words, environment=None):
        """First checks that the missing permission is the only error."""
        environment = environment or {}
        said = self.run_program("start", *words, environment=environment, code=2)
        errors = said.split("came back: ")[1].split("\n  cause:")[0].splitlines()
        for error in errors:
            self.assertIn("allow.insecure.listener=true", error)
        return self.start(*words, environment={**environment, **ALLOW})

    def from_file(self, name, settings):
        return self.launch(self.write(f"{name}.properties",
                                      {**TUNING, **ONE_REPLICA, **settings, "log.dirs": self.path(name)}))

    def image(self, settings, name="data"):
        return {**variables({**settings, "log.dirs": self.path(name)}), "CLUSTER_ID": CLUSTER_ID}


class Files(Configurations):
    def test_kafka_4_server(self):
        self.from_file("server", {
            **COMBINED, "controller.quorum.bootstrap.servers": "localhost:9093",
            "listeners": "PLAINTEXT://:9092,CONTROLLER://:9093", "inter.broker.listener.name": "PLAINTEXT",
            "advertised.listeners": "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
            "listener.security.protocol.map": ALL_PROTOCOLS}).wait_for()
        self.assert_round_trip("localhost:9092")

    def test_kafka_4_controller_and_broker(self):
        shared = {"controller.quorum.bootstrap.servers": "localhost:9093", "controller.listener.names": "CONTROLLER"}
        broker = self.from_file("broker", {
            **shared, "process.roles": "broker", "node.id": 2, "listeners": "PLAINTEXT://:9092",
            "advertised.listeners": "PLAINTEXT://localhost:9092", "inter.broker.listener.name": "PLAINTEXT",
            "listener.security.protocol.map": ALL_PROTOCOLS})
        self.from_file("controller", {**shared, "process.roles": "controller", "node.id": 1,
                                      "listeners": "CONTROLLER://:9093",
                                      "advertised.listeners": "CONTROLLER://localhost:9093"}).wait_for()
        broker.wait_for()
        self.assert_round_trip("localhost:9092")

    def test_kafka_3_server(self):
        self.from_file("server", {
            **COMBINED, "controller.quorum.voters": "1@localhost:9093",
            "listeners": "PLAINTEXT://:9092,CONTROLLER://:9093", "inter.broker.listener.name": "PLAINTEXT",
            "advertised.listeners": "PLAINTEXT://localhost:9092",
            "listener.security.protocol.map": ALL_PROTOCOLS}).wait_for()
        self.assert_round_trip("localhost:9092")


class ApacheImage(Configurations):
    SINGLE = {**IMAGE, **COMBINED, "controller.quorum.voters": "1@broker:29093",
              "listeners": "CONTROLLER://:29093,PLAINTEXT_HOST://:9092,PLAINTEXT://:19092",
              "advertised.listeners": "PLAINTEXT_HOST://localhost:9092,PLAINTEXT://broker:19092"}

    def test_single_node(self):
        self.launch(environment=self.image(self.SINGLE)).wait_for()
        self.assert_round_trip("localhost:9092")
        self.assertEqual(self.cluster_id("broker:19092"), CLUSTER_ID)

    def test_single_node_with_tls_and_an_ordinary_certificate(self):
        def openssl(words):
            subprocess.run(["openssl", *words.split()], cwd=self.directory, check=True, capture_output=True)
        openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost "
                "-keyout key.pem -out cert.pem")
        openssl("pkcs12 -export -in cert.pem -inkey key.pem -passout pass:changeit -out keystore.p12")
        openssl("pkcs12 -export -in cert.pem -nokeys -passout pass:changeit -out truststore.p12")
        password = self.write("password", "changeit\n")
        self.launch(environment=self.image({
            **self.SINGLE, "listeners": "SSL://:9093,CONTROLLER://:29093,SSL-INTERNAL://:19093",
            "advertised.listeners": "SSL://localhost:9093,SSL-INTERNAL://broker:19093",
            "listener.security.protocol.map": "SSL:SSL,CONTROLLER:PLAINTEXT,SSL-INTERNAL:SSL",
            "inter.broker.listener.name": "SSL-INTERNAL", "ssl.client.auth": "required",
            "ssl.endpoint.identification.algorithm": "", "ssl.keystore.filename": self.path("keystore.p12"),
            "ssl.truststore.filename": self.path("truststore.p12"), "ssl.keystore.credentials": password,
            "ssl.key.credentials": password, "ssl.truststore.credentials": password})).wait_for()
        client = self.write("client.conf", {
            "security.protocol": "SSL", "ssl.ca.location": self.path("cert.pem"),
            "ssl.certificate.location": self.path("cert.pem"), "ssl.key.location": self.path("key.pem")})
        self.assert_round_trip("localhost:9093", "-F", client)

    def test_a_file_that_variables_complete(self):
        later = {key: self.SINGLE[key] for key in ("node.id", "process.roles", "controller.quorum.voters", "listeners")}
        file = self.write("server.properties", {
            **{key: value for key, value in self.SINGLE.items() if key not in later}, "process.roles": "broker"})
        self.launch(file, environment=self.image(later)).wait_for()
        self.assert_round_trip("localhost:9092")
        self.assertEqual(self.cluster_id("localhost:9092"), CLUSTER_ID)

    def test_single_node_with_a_jaas_file(self):
        jaas = self.write("jaas.conf", "KafkaServer {\n  org.apache.kafka.common.security.plain.PlainLoginModule "
                                       'required\n  user_ann="ann-secret";\n};\n')
        self.launch(environment={"KAFKA_OPTS": f"-Xmx1g -Djava.security.auth.login.config={jaas}", **self.image({
            **self.SINGLE, "sasl.enabled.mechanisms": "PLAIN", "listener.security.protocol.map":
            "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:SASL_PLAINTEXT"})}).wait_for()
        self.assert_round_trip("localhost:9092", "-F", self.write("client.conf", {
            "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": "ann",
            "sasl.password": "ann-secret"}))

    @staticmethod
    def broker_addresses(number, controller=""):
        return {"listeners": f"PLAINTEXT://:{19090 + number},{controller}PLAINTEXT_HOST://:{9090 + number}",
                "advertised.listeners":
                f"PLAINTEXT://kafka-{number}:{19090 + number},PLAINTEXT_HOST://localhost:{9090 + number}"}

    def test_three_combined_nodes_survive_a_kill(self):
        voters = ",".join(f"{number}@kafka-{number}:{29090 + number}" for number in (1, 2, 3))
        nodes = [self.launch(environment=self.image({
            **IMAGE, **COMBINED, "node.id": number, "controller.quorum.voters": voters,
            **self.broker_addresses(number, f"CONTROLLER://:{29090 + number},")}, f"data-{number}"))
            for number in (1, 2, 3)]
        for node in nodes:
            node.wait_for()
        self.run_program("kafka-topics", "--bootstrap-server", "localhost:9091", "--create", "--topic", "events",
                         "--replica-assignment", "1:2:3")
        self.assert_round_trip("localhost:9091")
        nodes[0].kill()
        self.kcat("localhost:9092", "-P", "-t", "events", stdin="second\n")
        self.assertEqual(self.read_back("localhost:9092"), "first\nsecond\n")

    def test_isolated_controllers_and_a_broker(self):
        voters = ",".join(f"{number}@controller-{number}:{29090 + number}" for number in (1, 2, 3))
        for number in (1, 2, 3):
            self.launch(environment=self.image({
                **IMAGE, "process.roles": "controller", "node.id": number, "controller.quorum.voters": voters,
                "listeners": f"CONTROLLER://:{29090 + number}"}, f"data-{number}"))
        self.launch(environment=self.image({**IMAGE, "process.roles": "broker", "node.id": 4,
                                            "controller.quorum.voters": voters, **self.broker_addresses(1)})).wait_for()
        self.assert_round_trip("localhost:9091")
        self.assertEqual(self.cluster_id("localhost:9091"), CLUSTER_ID)


class OtherImages(Configurations):
    def test_confluent(self):
        self.launch(environment={**self.image({
            **IMAGE, **COMBINED, "controller.quorum.voters": "1@broker:29093", "jmx.port": 9101,
            "jmx.hostname": "localhost", "log4j.root.loglevel": "WARN", "confluent.balancer.enable": "false",
            "listeners": "PLAINTEXT://broker:29092,CONTROLLER://broker:29093,PLAINTEXT_HOST://0.0.0.0:9092",
            "advertised.listeners": "PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092"}),
            "CLUSTER_ID": "NotACanonicalUuid12345"}).wait_for()
        self.assert_round_trip("localhost:9092")
        self.assertEqual(self.cluster_id("localhost:9092"), "NotACanonicalUuid12345")

    def test_bitnami(self):
        self.launch(environment={
            **variables({"node.id": 0, "process.roles": "controller,broker", "log.dirs": self.path("data"),
                         "listeners": "PLAINTEXT://:9092,CONTROLLER://:9093,CLIENT://:9094",
                         "advertised.listeners": "PLAINTEXT://kafka:9092,CLIENT://localhost:9094",
                         "listener.security.protocol.map":
                         "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CLIENT:SASL_PLAINTEXT",
                         "controller.quorum.voters": "0@kafka:9093", "controller.listener.names": "CONTROLLER",
                         "broker.rack": ""}, "KAFKA_CFG_"),
            "KAFKA_ENABLE_KRAFT": "yes", "KAFKA_KRAFT_CLUSTER_ID": CLUSTER_ID, "KAFKA_CLIENT_USERS": "ann,bob",
            "KAFKA_CLIENT_PASSWORDS": "ann-secret,bob-secret"}).wait_for()
        self.assert_round_trip("kafka:9092")
        self.assertEqual(self.cluster_id("kafka:9092"), CLUSTER_ID)
        for mechanism in ("PLAIN", "SCRAM-SHA-512"):
            client = self.write("client.conf", {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
                                                "sasl.username": "bob", "sasl.password": "bob-secret"})
            self.assertEqual(self.read_back("localhost:9094", "-F", client), "first\n")

    def test_testcontainers(self):
        self.launch(environment=self.image({
            **IMAGE, **COMBINED, "listeners": "PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094",
            "advertised.listeners": "PLAINTEXT://localhost:9092,BROKER://kafka:9093",
            "listener.security.protocol.map": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name": "BROKER", "controller.quorum.voters": "1@localhost:9094",
            "offsets.topic.num.partitions": 1, "log.flush.interval.messages": 2**63 - 1,
        })).wait_for("Transitioning from RECOVERY to RUNNING")
        self.assert_round_trip("localhost:9092")


if __name__ == "__main__":
    harness.main()
