"""A running `barnabas console`, a client of its API, and data for it to show."""

import base64
import http.client
import json
import os
import select
import subprocess
import tempfile
import urllib.parse

import confluent_kafka
import harness
import secure_clients
import secure_mode
from harness import wait_until

SETTINGS = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "2",
            "transaction.state.log.num.partitions": "2", "share.coordinator.state.topic.num.partitions": "2"}
BIG = 2**53 + 1  # a double cannot hold it


def encode(data):
    return base64.b64encode(data).decode()


def values(page):
    return [base64.b64decode(row["value"]["base64"]) for row in page["rows"]]


def clean_environment(**variables):
    kept = {key: value for key, value in os.environ.items() if not key.startswith("BARNABAS_")}
    return {**kept, "XDG_CONFIG_HOME": tempfile.mkdtemp(dir=harness.temporary()), **variables}


class Server:
    """`barnabas WORDS`, once it has printed its first line of JSON. `cleanup` registers its end."""

    def __init__(self, cleanup, *words, **variables):
        self.process = subprocess.Popen(
            [os.path.join(harness.binaries(), "barnabas"), *map(str, words), "--format", "json"],
            stdout=subprocess.PIPE, text=True, env=clean_environment(**variables))
        cleanup(self.stop)
        assert select.select([self.process.stdout], [], [], 60)[0], "no output within a minute"
        self.about = json.loads(self.process.stdout.readline())
        self.url = self.about.get("console") or self.about["url"]

    def stop(self):
        self.process.terminate()
        try:
            return self.process.wait(60)
        finally:
            self.process.kill()
            self.process.stdout.close()


def start_console(cleanup, controllers, *words, **variables):
    # With BARNABAS_CONSOLE_ASSETS=console/web, a change to the pages needs no build.
    assets = ["--assets", os.environ["BARNABAS_CONSOLE_ASSETS"]] if "BARNABAS_CONSOLE_ASSETS" in os.environ else []
    return Server(cleanup, "console", "--listen", "127.0.0.1:0", "--controllers", controllers, "--timeout", "20s",
                  *assets, *words, **variables)


def start_secure_dev(cleanup):
    """Returns `barnabas dev --secure` and the password of its user admin."""
    first = harness.free_ports(2)
    dev = Server(cleanup, "dev", "--secure", "--dir", tempfile.mkdtemp(dir=harness.temporary()),
                 "--kafka-port", first, "--controller-port", first + 1, "--console-port", 0)
    with open(dev.about["barnabas_config"], encoding="utf-8") as file:
        return dev, dict(line.strip().split("=", 1) for line in file)["sasl.password"]


class Api:
    """Keeps a session cookie, as a browser does."""

    def __init__(self, url, context=None):
        self.address, self.context, self.cookie = urllib.parse.urlsplit(url).netloc, context, ""

    def request(self, method, path, body=None, headers=None):
        """Returns the response, with its content in `text`."""
        connection = (http.client.HTTPSConnection(self.address, timeout=100, context=self.context) if self.context
                      else http.client.HTTPConnection(self.address, timeout=100))
        try:
            connection.request(method, path, body,
                               {"Content-Type": "application/json", "Cookie": self.cookie, **(headers or {})})
            response = connection.getresponse()
            response.text = response.read().decode()
        finally:
            connection.close()
        self.cookie = response.headers.get("Set-Cookie", self.cookie).split(";")[0]
        return response

    def call(self, name, /, expect=200, **params):
        response = self.request("POST", "/api/" + name, json.dumps(params))
        assert response.status == expect, f"{name} {params}: {response.status} {response.text}"
        return json.loads(response.text)

    def run(self, command, options=None, expect=200):
        answer = self.call("command", expect, command=command, **(options or {}))
        return answer["result"] if expect == 200 else answer["error"]


class ConsoleTest(harness.ClusterTest):
    controllers, brokers = 1, 3
    settings = SETTINGS

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.console, cls.api = cls.open_console(cls.addClassCleanup)

    @classmethod
    def open_console(cls, cleanup, *words):
        settings = {"BARNABAS_CONFIG": os.environ["BARNABAS_CONFIG"]} if secure_mode.ON else {}
        console = start_console(cleanup, cls.cluster.controllers, *words, **settings)
        api = Api(console.url)
        if secure_mode.ON:
            api.call("login", user="operator", password=secure_clients.PASSWORD)
        return console, api

    def client_config(self, **more):
        return {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0, "retry.backoff.ms": 20,
                **{key.replace("_", "."): value for key, value in more.items()}}

    def create(self, topic, partitions=1):
        """Returns once every partition serves."""
        self.cluster.create(topic, partitions, retention_ms=-1)
        wait_until(f"{topic} serves", lambda: self.api.call("messages", topic=topic)["notes"] == [])

    def send(self, topic, records, producer=None):
        """`records` has the arguments of produce()."""
        producer = producer or confluent_kafka.Producer(self.client_config())
        producer.list_topics(topic, 60)
        errors = []
        for record in records:
            producer.produce(topic, on_delivery=lambda error, _: errors.append(error), **record)
        self.assertEqual((producer.flush(60), errors), (0, [None] * len(records)))

    def commit(self, group, topic, offsets):
        consumer = confluent_kafka.Consumer(self.client_config(group_id=group))
        self.addCleanup(consumer.close)
        partitions = [confluent_kafka.TopicPartition(topic, *entry) for entry in enumerate(offsets)]
        wait_until(f"{group} commits", lambda: consumer.commit(offsets=partitions, asynchronous=False))

    def join(self, group, topic, protocol):
        consumer = confluent_kafka.Consumer(self.client_config(group_id=group, group_protocol=protocol))
        self.addCleanup(consumer.close)
        consumer.subscribe([topic])
        wait_until(f"{group} has partitions", lambda: consumer.poll(0.05) is None and consumer.assignment())

    def open_transaction(self, name, topic, value):
        producer = confluent_kafka.Producer(self.client_config(transactional_id=name))
        producer.init_transactions(60)
        producer.begin_transaction()
        self.send(topic, [{"value": value, "partition": 0}], producer)
        return producer

    def create_share_group(self, group, topic):
        wait_until(f"{group} exists", lambda: self.cluster.barnabas(
            "share", "reset", group, "--topic", topic, "--to", "start", "--execute"))
