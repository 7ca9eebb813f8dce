"""Makes the clients of a test log in, without a change to the test (secure_mode.py)."""

import base64
import functools
import http.client
import importlib.util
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


def registry(user="app"):
    """For confluent-kafka's SchemaRegistryClient."""
    return {"basic.auth.user.info": f"{user}:{PASSWORD}", "ssl.ca.location": ca_file()}


def java(user):
    return {"security.protocol": "SASL_SSL", "sasl.mechanism": MECHANISM, "ssl.truststore.type": "PEM",
            "ssl.truststore.location": ca_file(),
            "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                f'username="{user}" password="{PASSWORD}";'}


def java_file(user):
    return os.path.join(os.environ[DIRECTORY], f"{user}-java.properties")


def basic_header():
    return "Basic " + base64.b64encode(f"operator:{PASSWORD}".encode()).decode()


def configure(directory):
    """For this process and those that it starts."""
    os.environ[DIRECTORY] = directory
    for variable, user in (("KCAT_CONFIG", "app"), ("BARNABAS_CONFIG", "operator")):
        os.environ[variable] = os.path.join(directory, user + ".properties")
        for path, settings in ((os.environ[variable], librdkafka(user)), (java_file(user), java(user))):
            with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
                file.writelines(f"{key}={value}\n" for key, value in settings.items())
    os.environ["BARNABAS_JAVA_CONFIG"] = java_file("app")


def grpc_channel(target, options):
    import grpc

    with open(ca_file(), "rb") as file:
        tls = grpc.ssl_channel_credentials(file.read())
    login = grpc.metadata_call_credentials(lambda _, done: done([("authorization", basic_header())], None))
    return grpc.secure_channel(target, grpc.composite_channel_credentials(tls, login), options)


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


def patch_registry_client():
    from confluent_kafka.schema_registry import SchemaRegistryClient

    plain = SchemaRegistryClient.__init__
    SchemaRegistryClient.__init__ = lambda self, config: plain(self, {**registry(), **config})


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
            headers["Authorization"] = basic_header()
        plain(self, method, url, body, headers, **options)

    http.client.HTTPConnection.request = logging_in


def patch():
    if importlib.util.find_spec("confluent_kafka"):
        patch_confluent_kafka()
    if "BARNABAS_SECURE_REGISTRY" in os.environ:  # the import is too slow for every process
        patch_registry_client()
    if importlib.util.find_spec("aiokafka"):  # the examples and deploy/cluster.sh have neither these nor our helpers
        patch_pure_python_clients()
        patch_wire()
        patch_metrics()
