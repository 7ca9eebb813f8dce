"""Ids are unique, resolve on every broker and survive, whichever processes are killed."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import signal
import subprocess
import threading

import harness
import logfiles
from fetched import HOME, needs
from harness import wait_until
from registry import UNREACHABLE, avro
from schemacase import STRICT, TYPES, FreshClusterTest, SchemaTest, deserialize, id_in, serialize, value_of

KILLS = 2
SCHEMAS_PER_STEP = 2


class ClientsThroughKills(SchemaTest):
    """Each client registers a schema for every record, and produces it to a strict topic with the client's name."""

    def setUp(self):
        self.heal()
        self.stopping = threading.Event()
        self.acknowledged = {}  # by topic: the id of each name

    def names(self, topic):
        return itertools.takewhile(lambda _: not self.stopping.wait(0.02), (f"{topic}_{n}_" for n in itertools.count()))

    def note(self, topic, name, schema_id):
        resolved = 0
        for number in (1, 2, 3):
            with contextlib.suppress(*UNREACHABLE):
                _, document = self.rest(number).call("GET", f"/schemas/ids/{schema_id}")
                self.assertIn(name, document.get("schema", ""), f"broker {number}: {document}")
                resolved += 1
        self.assertGreaterEqual(resolved, 2)
        self.acknowledged[topic][name] = schema_id

    def run_python(self, topic):
        kind, client, producer = topic.upper(), self.client(), self.producer(enable_idempotence=True)
        for name in self.names(topic):
            value = serialize(client, kind, value_of(topic), name, version=name)
            self.note(topic, name, id_in(value))
            self.assertEqual(self.deliver(producer, topic, value), [0])
        reader = self.client()
        return [deserialize(reader, kind, message) for message in self.consume(topic, len(self.acknowledged[topic]))]

    def run_program(self, topic):
        command = {"go": [os.path.join(HOME, "goclient"), "franz-go", "schemas"],
                   "javascript": ["node", os.path.join(HOME, "schemas.js")]}[topic]
        with subprocess.Popen(["timeout", "90", *command, self.cluster.bootstrap, topic, self.cluster.registry_urls],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
            for name in self.names(topic):
                print(name, file=program.stdin, flush=True)
                self.note(topic, name, int(program.stdout.readline()))
            read = program.communicate()[0].split()
        self.assertEqual(program.returncode, 0)
        return read

    def wait_progress(self, clients):
        wanted = {topic: len(ids) + SCHEMAS_PER_STEP for topic, ids in self.acknowledged.items()}
        wait_until("every client registers schemas", lambda: any(client.done() for client in clients) or all(
            len(self.acknowledged[topic]) >= count for topic, count in wanted.items()), 60)

    def run_through_kills(self, run, *topics):
        for topic in topics:
            self.create(topic, **STRICT)
            # Otherwise the JavaScript client sets it, which an ordinary producer may not.
            self.rest().ok("PUT", f"/config/{topic}-value", {"compatibility": "BACKWARD"})
            self.acknowledged[topic] = {}
        with concurrent.futures.ThreadPoolExecutor(len(topics)) as pool:
            clients = [pool.submit(run, topic) for topic in topics]
            try:
                for _ in range(KILLS):
                    self.wait_progress(clients)
                    leader = self.cluster.leader_node("_schemas")
                    self.cluster.kill(leader)
                    self.wait_progress(clients)
                    self.heal()
            finally:
                self.stopping.set()
        for topic, client in zip(topics, clients, strict=True):
            self.assertEqual(client.result(), list(self.acknowledged[topic]))
            versions = self.rest().ok("GET", f"/subjects/{topic}-value/versions")
            self.assertEqual(len(versions), len(self.acknowledged[topic]), "a retry added a version")
        ids = [schema_id for by_name in self.acknowledged.values() for schema_id in by_name.values()]
        self.assertEqual(len(ids), len(set(ids)))

    def test_confluent_kafka(self):
        self.run_through_kills(self.run_python, *map(str.lower, TYPES))

    @needs("goclient")
    @needs("kafkajs")
    def test_franz_go_and_kafkajs(self):
        self.run_through_kills(self.run_program, "go", "javascript")


class Restarts(FreshClusterTest):
    def test_ids_survive_compaction_and_a_kill_of_all_nodes(self):
        self.cluster.up()
        kept = {self.rest(number).register("kept", text): text
                for number in (1, 2, 3) for text in [avro("Kept", f"version {number}")]}
        highest = self.rest().register("erased", avro("Erased"))
        for path in ("/subjects/erased", "/subjects/erased?permanent=true"):
            self.rest(2).ok("DELETE", path)
        self.cluster.barnabas("config", "set", "--topic", "_schemas", "segment.ms=50", "min.cleanable.dirty.ratio=0")
        levels = itertools.cycle(("FULL", "NONE"))

        def is_compacted():
            self.rest().ok("PUT", "/config/filler", {"compatibility": next(levels)})  # closes the segment
            return not any(b"Erased" in logfiles.content(logfiles.partition_directory(self.cluster, n, "_schemas", 0))
                           for n in (1, 2, 3))

        wait_until("no replica has the deleted schema", is_compacted, every=0.1)
        for node in self.cluster.nodes:
            self.cluster.signal(node, signal.SIGKILL)
        for node in self.cluster.nodes:
            self.cluster.kill(node)
        self.cluster.up()
        for number in (1, 2, 3):
            self.assertEqual({schema_id: self.rest(number).text_of(schema_id) for schema_id in kept}, kept)
            self.assert_error(self.rest(number).call("GET", f"/schemas/ids/{highest}"), 40403)
        self.assertGreater(self.rest(3).register("erased", avro("Other")), highest)

    def test_a_leader_without_a_listener_serves_the_other_brokers(self):
        self.cluster.up()
        self.create("_schemas", replicas=1, cleanup_policy="compact", min_insync_replicas=1)
        leader = self.cluster.leader_node("_schemas")
        self.cluster.stop([leader])
        self.cluster.settings["schema.registry.listener"] = ""
        self.cluster.restart(leader)
        with self.assertRaises(ConnectionRefusedError):
            self.rest(leader.number).call("GET", "/subjects")
        first, second = (self.rest(number) for number in {1, 2, 3} - {leader.number})
        self.assertEqual(second.text_of(first.register("s", avro("R"))), avro("R"))
        wait_until("the registry's own topic has grown",
                   lambda: len(self.cluster.partitions("_schemas")[0]["in_sync"]) == 3)
        self.cluster.barnabas("partition", "move", "_schemas", "--to", leader.number)
        self.wait_condition("schemas_at_risk")

    def test_brokers_stop_cleanly_with_requests_in_flight(self):
        self.cluster.up()
        self.rest().register("first", avro("R"))
        leader = self.cluster.leader("_schemas")
        for number in (leader % 3 + 1, leader):
            rest, node = self.rest(number), self.cluster.node("broker", number)
            connections = {avro("R", f"{number} {n}"): self.enterContext(contextlib.closing(rest.connect()))
                           for n in range(30)}
            for connection in connections.values():
                connection.connect()
            unfinished = self.enterContext(contextlib.closing(rest.connect()))
            unfinished.request("POST", "/subjects/s/versions", b"{", {**rest.headers, "Content-Length": "100"})
            for text, connection in connections.items():
                connection.request("POST", "/subjects/s/versions", json.dumps({"schema": text}), rest.headers)
            self.cluster.signal(node, signal.SIGTERM)
            ended = wait_until("the broker exits", lambda node=node: os.waitid(os.P_PID, node.pid,
                                                                               os.WEXITED | os.WNOHANG))
            self.assertEqual((ended.si_code, ended.si_status), (os.CLD_EXITED, 0), self.cluster.last_words(node))
            self.heal()
            for text, connection in connections.items():
                try:
                    response = connection.getresponse()
                except UNREACHABLE:
                    continue
                self.assertIn(response.status, (200, 500, 503))
                if response.status == 200:
                    self.assertEqual(rest.text_of(json.load(response)["id"]), text)


if __name__ == "__main__":
    harness.main()
