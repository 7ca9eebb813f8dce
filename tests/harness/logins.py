"""A secured cluster with every SASL mechanism, and an OAuth provider on loopback."""

import base64
import http.server
import json
import os
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

import harness
import security

MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]
PASSWORD = 'pass word=1,"2"'
CLIENT_SECRET = "client-secret-7"


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*words, stdin=b""):
    return subprocess.run(["openssl", *words], input=stdin, capture_output=True, check=True).stdout


class Provider:
    """Serves /jwks, and at /token a token whose subject is the client's id."""

    def __init__(self, tls=None):
        self.directory = tempfile.mkdtemp(dir=harness.temporary())
        self.keys = []
        self.add_key("first")
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def reply(self, status, document):
                body = json.dumps(document).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def do_GET(self):
                self.reply(200, {"keys": provider.keys})

            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                login = base64.b64decode(self.headers["Authorization"].split()[1]).decode()
                client, secret = map(urllib.parse.unquote, login.split(":"))
                if secret == CLIENT_SECRET:
                    self.reply(200, {"access_token": provider.token(client)})
                else:
                    self.reply(401, {"error": "invalid_client"})

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def add_key(self, name, publish=True):
        path = os.path.join(self.directory, name)
        openssl("genrsa", "-out", path, "2048")
        modulus = bytes.fromhex(openssl("rsa", "-in", path, "-noout", "-modulus").decode().strip().split("=")[1])
        if publish:
            self.keys.append({"kty": "RSA", "kid": name, "n": base64url(modulus), "e": "AQAB"})

    def token(self, subject, key="first", algorithm="RS256", **claims):
        now = int(time.time())
        claims = {"sub": subject, "iss": "provider", "aud": "kafka", "iat": now, "exp": now + 600, **claims}
        signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": algorithm, "kid": key}, claims))
        pss = ("-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:32") if algorithm == "PS256" else ()
        signature = openssl("dgst", "-sha256", "-sign", os.path.join(self.directory, key), *pss, stdin=signed.encode())
        return f"{signed}.{base64url(signature)}"


class LoginTest(harness.ClusterTest):
    """The super users are admin and alice, who has PASSWORD."""

    controllers, brokers = 1, 2

    @classmethod
    def setUpClass(cls):
        cls.provider = Provider()
        cls.addClassCleanup(cls.provider.server.shutdown)
        common = {"sasl.enabled.mechanisms": ",".join(MECHANISMS), "super.users": "User:admin;User:alice",
                  "sasl.oauthbearer.jwks.endpoint.url": cls.provider.url + "/jwks",
                  "sasl.oauthbearer.expected.issuer": "provider", "sasl.oauthbearer.expected.audience": "kafka"}
        cls.cluster = harness.Barnabas(cls.controllers, cls.brokers, {**common, **cls.settings}, common)
        cls.cluster.secure = True
        if cls.registry:
            cls.cluster.enable_registry()
        cls.addClassCleanup(cls._end)
        cls.cluster.up()
        cls.ca = cls.cluster.security.store("ca")
        cls.admin = security.read_settings(cls.cluster.security.client_files()["BARNABAS_CONFIG"])
        cls.cluster.barnabas("user", "add", "alice", stdin=PASSWORD)
        cls.wait_applied()

    @classmethod
    def wait_applied(cls):
        def applied():
            state = cls.cluster.asked("status", check=False)["cluster"]
            return all(int(broker["metadata_index"]) >= int(state["index"]) for broker in state["brokers"])
        harness.wait_until("every broker has the change", applied, every=0.1)

    def write(self, name, text):
        path = os.path.join(self.cluster.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def java_settings(self, name, mechanism, user="alice", password=PASSWORD, **changes):
        """The path of a properties file, as it is written for a Java client."""
        lines = {"bootstrap.servers": self.cluster.bootstrap, "security.protocol": "SASL_SSL",
                 "ssl.truststore.type": "PEM", "ssl.truststore.location": self.ca, "sasl.mechanism": mechanism}
        package = "org.apache.kafka.common.security"
        if mechanism == "OAUTHBEARER":
            lines |= {"sasl.jaas.config": f"{package}.oauthbearer.OAuthBearerLoginModule required "
                                          f'clientId="{user}" clientSecret="{CLIENT_SECRET}";',
                      "sasl.login.callback.handler.class": f"{package}.oauthbearer.OAuthBearerLoginCallbackHandler",
                      "sasl.oauthbearer.token.endpoint.url": self.provider.url + "/token"}
        else:
            module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
            lines["sasl.jaas.config"] = f"{package}.{module} required username=\"{user}\" password='{password}';"
        lines |= {key.replace("_", "."): value for key, value in changes.items()}
        return self.write(name + ".properties", "".join(f"{key}={value}\n" for key, value in lines.items()))

    def run_cli(self, *words, exit_code=0, stdin="", **environment):
        """The output of `barnabas WORDS`, without the admin's settings."""
        environment = {"PATH": os.environ["PATH"], "BARNABAS_CONTROLLERS": self.cluster.controllers,
                       "HOME": self.cluster.directory, **environment}
        ran = subprocess.run(self.cluster.tool("barnabas", *words), input=stdin, capture_output=True, text=True,
                             timeout=60, env=environment, check=False)
        self.assertEqual(ran.returncode, exit_code, f"{words}\n{ran.stdout}{ran.stderr}")
        return ran.stdout + ran.stderr if exit_code else ran.stdout

    def get(self, node, path, authorization=None):
        """(status, body) of a request to a node's HTTP port."""
        request = urllib.request.Request(f"https://{self.cluster.metrics_of(node)}{path}",
                                         headers={"Authorization": authorization} if authorization else {})
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca)))
        try:
            with opener.open(request, timeout=20) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()
