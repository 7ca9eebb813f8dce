"""Makes the clients of a test log in, without a change to the test (secure_mode.py)."""

import base64
import functools
import http.client
import os
import ssl

PASSWORD, MECHANISM = "not-a-secret", "SCRAM-SHA-512"
DIRECTORY = "BARNABAS_SECURE_DIRECTORY"


def ca_file():
    return os.path.join(os.environ[DIRECTORY], "tls", "ca.pem")


def tls_context():
    return ssl.create_default_context(cafile=ca_file())


def librdkafka(user="app"):
    return {"security.protocol": "SASL_SSL", "sasl.mechanism": MECHANISM, "sasl.username": user,
            "sasl.password": PASSWORD, "ssl.ca.location": ca_file()}


def configure(directory):
    """For this process and those that it starts."""
    os.environ[DIRECTORY] = directory
    for variable, user in (("KCAT_CONFIG", "app"), ("BARNABAS_CONFIG", "operator")):
        os.environ[variable] = os.path.join(directory, user + ".properties")
        with open(os.open(os.environ[variable], os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in librdkafka(user).items())


def patch_confluent_kafka():
    import confluent_kafka
    import confluent_kafka.admin

    def logging_in(client):
        class LoggingIn(client):
            def __init__(self, config, **options):
                super().__init__({**librdkafka(), **config}, **options)

        return LoggingIn

    for name in ("Producer", "Consumer", "ShareConsumer"):
        setattr(confluent_kafka, name, logging_in(getattr(confluent_kafka, name)))
    admin, plain = confluent_kafka.admin.AdminClient, confluent_kafka.admin.AdminClient.__init__
    admin.__init__ = lambda self, config, **options: plain(self, {**librdkafka("operator"), **config}, **options)


def patch_pure_python_clients():
    import aiokafka
    import aiokafka.admin

    import kafka

    def log_in(client, user):
        plain = client.__init__

        @functools.wraps(plain)
        def logging_in(self, *args, **options):
            plain(self, *args, security_protocol="SASL_SSL", sasl_mechanism=MECHANISM, sasl_plain_username=user,
                  sasl_plain_password=PASSWORD, ssl_context=tls_context(), **options)

        client.__init__ = logging_in

    for client in (kafka.KafkaProducer, kafka.KafkaConsumer, aiokafka.AIOKafkaProducer, aiokafka.AIOKafkaConsumer):
        log_in(client, "app")
    for client in (kafka.KafkaAdminClient, aiokafka.admin.AIOKafkaAdminClient):
        log_in(client, "operator")


def patch_wire():
    import wire

    plain = wire.Connection.__init__

    def logging_in(self, port, host="127.0.0.1", source=None):
        plain(self, port, host, source)
        self.socket = tls_context().wrap_socket(self.socket, server_hostname=host)
        self.log_in("PLAIN", f"\0operator\0{PASSWORD}")

    wire.Connection.__init__ = logging_in


def patch_metrics():
    plain = http.client.HTTPConnection.request

    def logging_in(self, method, url, body=None, headers=None, **options):
        headers = dict(headers or {})
        if type(self) is http.client.HTTPConnection and url.startswith(("/metrics", "/healthz")):
            self.connect()
            self.sock = tls_context().wrap_socket(self.sock, server_hostname=self.host)
            headers["Authorization"] = "Basic " + base64.b64encode(f"operator:{PASSWORD}".encode()).decode()
        plain(self, method, url, body, headers, **options)

    http.client.HTTPConnection.request = logging_in


def patch():
    patch_confluent_kafka()
    patch_pure_python_clients()
    patch_wire()
    patch_metrics()
