"""The Java client, librdkafka and franz-go over mutual TLS with PEM, and over TLS with PKCS#12."""

import os
import subprocess

import harness
from fetched import HOME, needs
from tls_cluster import TlsTest

RECORDS = ["small", "x" * 700_000, "last"]
TEXT = "".join(f"{record}\n" for record in RECORDS)
JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx96m"]


def run(*command, stdin=None):
    ran = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=100, check=False)
    assert ran.returncode == 0, f"{command}\n{ran.stdout[-2000:]}{ran.stderr}"
    return ran.stdout


class TlsClients(TlsTest):
    @classmethod
    def prepare(cls):
        """PUBLIC asks for no certificate, speaks TLS 1.2, and has an RSA key from an intermediate CA."""
        file = cls.cluster.tls_file

        def issue(name, *words):
            run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}",
                "-keyout", file(f"{name}.key"), "-out", file(f"{name}.crt"), *words)

        issue("root")
        issue("middle", "-CA", file("root.crt"), "-CAkey", file("root.key"))
        issue("public", "-CA", file("middle.crt"), "-CAkey", file("middle.key"),
              "-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1")
        run("openssl", "pkcs12", "-export", "-in", file("public.crt"), "-inkey", file("public.key"),
            "-certfile", file("middle.crt"), "-passout", "pass:changeit", "-out", file("public.p12"))
        cls.public = f"127.0.0.1:{harness.free_ports(1)}"
        cls.cluster.settings.update({
            "listeners": f"SSL://{cls.cluster.bootstrap},PUBLIC://{cls.public}",
            "listener.security.protocol.map": "CONTROLLER:SSL,PUBLIC:SSL",
            "listener.name.public.ssl.keystore.location": file("public.p12"),
            "listener.name.public.ssl.keystore.password": "changeit",
            "listener.name.public.ssl.enabled.protocols": "TLSv1.2",
            "listener.name.public.ssl.client.auth": "none"})

    def test_librdkafka(self):
        self.cluster.create("kcat", replicas=1)
        public = ["kcat", "-b", self.public, "-X", "security.protocol=SSL", "-t", "kcat",
                  "-X", f"ssl.ca.location={self.cluster.tls_file('root.crt')}"]
        self.cluster.kcat("-P", "-t", "kcat", stdin=TEXT)
        run(*public, "-P", stdin=TEXT)
        self.assertEqual(self.cluster.kcat("-C", "-t", "kcat", "-e").split(), RECORDS * 2)
        self.assertEqual(run(*public, "-C", "-e").split(), RECORDS * 2)

    @needs("goclient")
    def test_franz_go(self):
        for topic, address, stores in (("mutual", self.cluster.bootstrap, ("ca.pem", "client-alice.pem")),
                                       ("public", self.public, ("root.crt",))):
            self.cluster.create(topic, replicas=1)
            self.assertEqual(run(os.path.join(HOME, "goclient"), "franz-go", "tls", address, topic,
                                 *map(self.cluster.tls_file, stores), stdin=TEXT).split(), RECORDS)

    @needs("java")
    def test_java(self):
        self.cluster.create("java", replicas=1)
        trust, public = self.cluster.tls_file("trust.p12"), self.cluster.tls_file("public.properties")
        run("keytool", *(f"-J{flag}" for flag in JVM), "-importcert", "-noprompt", "-file",
            self.cluster.tls_file("root.crt"), "-keystore", trust, "-storepass", "changeit")
        with open(public, "w", encoding="utf-8") as file:
            file.write(f"security.protocol=SSL\nssl.truststore.location={trust}\nssl.truststore.password=changeit\n")
        ways = ((self.cluster.bootstrap, self.cluster.tls_file("client-alice.properties")), (self.public, public))

        def tool(name, way, *words, stdin=None):
            return run("java", *JVM, "-cp", f"{HOME}/java/*", f"org.apache.kafka.tools.{name}", "--topic", "java",
                       "--bootstrap-server", way[0], "--command-config", way[1], *words, stdin=stdin)

        for way in ways:
            tool("ConsoleProducer", way, stdin=TEXT)
        for way in ways:
            self.assertEqual(tool("consumer.ConsoleConsumer", way, "--partition", "0", "--offset", "earliest",
                                  "--max-messages", "6", "--timeout-ms", "30000",
                                  "--command-property", "enable.auto.commit=false").split(), RECORDS * 2)
        # Our CLI reads the trust store that keytool wrote.
        self.assertEqual(run(*self.cluster.tool("barnabas", "consume", "java", "-o", "start", "-n", 1,
                                                "--bootstrap", self.public, "--command-config", public)), "small\n")


if __name__ == "__main__":
    harness.main()
