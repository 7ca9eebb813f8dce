"""The stores and secrets that Kafka's users bring: JKS from keytool, an issuing CA alone, config providers."""

import json
import os
import shutil
import ssl
import subprocess
import unittest

import harness
from logins import CLIENT_SECRET, LoginTest, Provider, openssl
from tls_cluster import TlsTest

PROVIDERS = "org.apache.kafka.common.config.provider"


def keytool(*words):
    subprocess.run(["keytool", "-noprompt", *words], capture_output=True, check=True, timeout=100)


def write(path, text):
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    return path


class RoundTrip(TlsTest):
    def assert_round_trip(self, topic, *settings):
        flags = [word for setting in settings for word in ("-X", setting)]
        self.cluster.barnabas("topic", "create", topic, *flags)
        self.cluster.barnabas("produce", topic, *flags, stdin="hello\n")
        self.assertEqual(self.cluster.barnabas("consume", topic, "-o", "start", "-n", 1, *flags).stdout, "hello\n")


@unittest.skipUnless(shutil.which("keytool"), "needs Java's keytool")
class JavaStores(RoundTrip):
    @classmethod
    def prepare(cls):
        file = cls.cluster.tls_file
        keytool("-importcert", "-storetype", "JKS", "-keystore", file("trust.jks"), "-storepass", "trusted",
                "-file", file("ca.pem"))
        write(file("secrets"), "store=store-secret\n")
        write(file("key"), "key-secret")
        for node in cls.cluster.nodes:
            store = file(node.name + ".jks")
            shutil.copy(file("trust.jks"), store)  # as most guides have it, with the CA beside the key
            keytool("-storepasswd", "-keystore", store, "-storepass", "trusted", "-new", "store-secret")
            openssl("pkcs12", "-export", "-in", file(node.name + ".pem"), "-name", "node", "-out", file("node.p12"),
                    "-passout", "pass:exported")
            keytool("-importkeystore", "-srckeystore", file("node.p12"), "-srcstorepass", "exported", "-alias", "node",
                    "-destkeystore", store, "-deststorepass", "store-secret", "-destkeypass", "key-secret")
            cls.cluster.changes[node.name] = {
                "config.providers": "file,dir", "config.providers.file.class": f"{PROVIDERS}.FileConfigProvider",
                "config.providers.dir.class": f"{PROVIDERS}.DirectoryConfigProvider",
                "ssl.keystore.location": store, "ssl.truststore.location": file("trust.jks"),
                "ssl.keystore.password": f"${{file:{file('secrets')}:store}}",
                "ssl.key.password": f"${{dir:{cls.cluster.certificates}:key}}"}

    def test_nodes_and_clients_read_them(self):
        trust = self.cluster.tls_file("trust.jks")
        with open(trust, "rb") as file:
            self.assertEqual(file.read(4), b"\xfe\xed\xfe\xed")
        self.assert_round_trip("jks", f"ssl.truststore.location={trust}", "ssl.truststore.password=trusted")

    def test_a_wrong_password_or_a_missing_secret_is_named(self):
        lines = self.cluster.properties_of(self.cluster.node("broker", 1))
        for key, value, words in (("ssl.keystore.password", "wrong-4711", "ssl.keystore.password is wrong"),
                                  ("ssl.key.password", "wrong-4711", "ssl.key.password is missing or wrong"),
                                  ("ssl.key.password", "${file:/none:key}", "has no value")):
            path = write(self.cluster.tls_file("bad.properties"),
                         "".join(f"{name}={text}\n" for name, text in {**lines, key: value}.items()))
            ran = subprocess.run(self.cluster.tool("barnabas-broker", "--config", path), capture_output=True, text=True,
                                 timeout=60, check=False)
            self.assertEqual(ran.returncode, 1)
            self.assertIn(words, ran.stderr)
            self.assertNotRegex(ran.stderr, "4711|-secret")


class IssuingCa(RoundTrip):
    """ca.pem becomes an intermediate CA, and nobody has its root."""

    @classmethod
    def prepare(cls):
        root = os.path.join(cls.cluster.directory, "root")
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=root", "-keyout", root,
                "-out", root + ".pem")
        ca = cls.cluster.tls_file("ca.pem")
        extensions = write(root + ".cnf", "authorityKeyIdentifier=keyid\n")
        issued = openssl("x509", "-in", ca, "-CA", root + ".pem", "-CAkey", root, "-extfile", extensions, "-days", "90")
        write(ca, issued.decode())

    def test_it_is_enough_for_nodes_and_every_client(self):
        self.assert_round_trip("file")

    def test_a_directory_of_certificates_is_a_trust_store(self):
        directory = os.path.join(self.cluster.directory, "cas")
        os.mkdir(directory)
        shutil.copy(self.cluster.tls_file("ca.pem"), directory)
        write(os.path.join(directory, "README"), "no certificate\n")
        self.assert_round_trip("directory", f"ssl.ca.location={directory}")


class TokenEndpoint(LoginTest):
    brokers = 1

    def test_a_jaas_line_has_a_pkcs12_trust_store_and_extensions(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.cluster.security.store("broker-1"))
        secure = Provider(context)
        self.addCleanup(secure.server.shutdown)
        secure.directory = self.provider.directory
        trust = os.path.join(self.cluster.directory, "trust.p12")
        openssl("pkcs12", "-export", "-nokeys", "-in", self.ca, "-out", trust, "-passout", "pass:trusted")
        jaas = (f"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId=\"a:b\" "
                f"clientSecret={json.dumps(CLIENT_SECRET)} ssl.truststore.location={json.dumps(trust)} "
                f"ssl.truststore.password=trusted ssl.protocol=SSL extension_logicalCluster=\"one\";")
        settings = self.java_settings("p12", "OAUTHBEARER", sasl_jaas_config=jaas,
                                      sasl_oauthbearer_header_urlencode="true",
                                      sasl_oauthbearer_token_endpoint_url=secure.url + "/token")
        self.cluster.create("t", replicas=1)
        self.cluster.barnabas("acl", "add", "User:a:b", "--producer", "--topic", "t")
        self.wait_applied()
        self.run_cli("produce", "t", "--command-config", settings, stdin="hello\n")
        self.assertEqual(self.cluster.barnabas("consume", "t", "-o", "start", "-n", 1).stdout, "hello\n")


if __name__ == "__main__":
    harness.main()
