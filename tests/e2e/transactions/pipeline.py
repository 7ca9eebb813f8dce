"""Runs exactly-once programs under a steady input, while brokers and the programs are killed."""

import collections
import signal
import time

import confluent_kafka
from groupcase import Member
from harness import wait_until
from txncase import TransactionTest

PARTITIONS = 3
RECORDS_PER_SECOND = 100
PATIENCE = 150


class PipelineTest(TransactionTest):
    """A subclass defines send(number), which writes one more piece of input."""

    def setUp(self):
        self.programs, self.sent, self.fed_at = [], 0, time.monotonic()
        self.results = collections.defaultdict(list)  # by topic: key and value
        self.feeder = confluent_kafka.Producer({**self.client_config(), "enable.idempotence": True})
        self.reader = confluent_kafka.Consumer({**self.client_config(), "group.id": "unused",
                                                "enable.auto.commit": False, "fetch.wait.max.ms": 100})
        self.addCleanup(self.reader.close)
        self.addCleanup(self.cluster.up)

    def create_topics(self, inputs, outputs):
        for topic in (*inputs, *outputs):
            self.cluster.create(topic, PARTITIONS, min_insync_replicas=2)
        self.reader.assign([confluent_kafka.TopicPartition(topic, partition, 0)
                            for topic in outputs for partition in range(PARTITIONS)])

    def start(self, command):
        program = Member(str(command[-1]), command)
        program.command = command
        self.addCleanup(program.kill)
        self.programs.append(program)
        return program

    def restart(self, program):
        program.kill()
        self.programs.remove(program)
        return self.start(program.command)

    def wait(self, what, condition, feeding=True):
        """Feeds the input and reads the committed output until the condition holds."""
        def step():
            now = time.monotonic()
            for _ in range(round(min(now - self.fed_at, 0.2) * RECORDS_PER_SECOND) if feeding else 0):
                self.send(self.sent)
                self.sent += 1
            self.fed_at = now
            self.feeder.poll(0)
            for message in self.reader.consume(10_000, 0):
                if not message.error():
                    self.results[message.topic()].append(((message.key() or b"").decode(), message.value().decode()))
            return all(program.alive() for program in self.programs) and condition()

        try:
            return wait_until(what, step, PATIENCE, every=0.05)
        except AssertionError as error:
            said = "".join(f"\n---- {program.client}: {program.lines[-5:]}\n{''.join(program.errors[-40:])}"
                           for program in self.programs)
            raise AssertionError(f"{error}{said}") from None

    def wait_progress(self, topic):
        """Waits for more output than the input so far can explain."""
        wanted = self.sent + 10
        self.wait(f"{topic} has {wanted} records", lambda: len(self.results[topic]) >= wanted)

    def kill_broker(self, number, output):
        node = self.cluster.node("broker", number)
        self.cluster.kill(node)
        self.wait_progress(output)
        self.cluster.restart(node)
        self.wait("all replicas are in sync", lambda: not any(
            topic["under_replicated"] for topic in self.cluster.asked("topic", "list", "--internal")["topics"]))

    def coordinator(self, kind, name):
        found, = self.cluster.asked(kind, "describe", name)["transactions" if kind == "txn" else "groups"]
        return found["coordinator"] if kind == "txn" else found["coordinator"]["id"]

    def finish(self, group, output):
        """Stops the input. Once the group has consumed all of it, returns with nothing left to commit."""
        self.assertEqual(self.feeder.flush(60), 0)
        self.wait(f"{output} is complete", lambda: len(self.results[output]) >= self.sent, feeding=False)
        if group:
            self.wait(f"{group} has no lag", lambda: self.cluster.barnabas("group", "lag", group, "-q").stdout == "0\n",
                      feeding=False)
        self.wait("no transaction is open",
                  lambda: not self.cluster.asked("txn", "find-hanging", "--all")["transactions"], feeding=False)

    def committed(self, topic, *words):
        lines = self.cluster.barnabas("consume", topic, "-o", "start", "-e", "-f", "%k %v\\n", *words).stdout
        return [tuple(line.split(" ")) for line in lines.splitlines()]


class CopierTest(PipelineTest):
    def send(self, number):
        self.feeder.produce(self.input, f"value-{number}", str(number), number // 7 % PARTITIONS)

    def kill_in_transaction(self, copier):
        """Pauses the copier until it is caught with an open transaction, and kills it."""
        def caught():
            copier.signal(signal.SIGSTOP)
            found, = self.cluster.asked("txn", "describe", copier.client)["transactions"]
            if found["state"] == "Ongoing":
                return True
            copier.signal(signal.SIGCONT)
            return False

        self.wait("the copier has an open transaction", caught)
        return self.restart(copier)

    def copy_through_kills(self, name, command):
        self.input, output = f"{name}-input", f"{name}-output"
        self.create_topics([self.input], [output])
        first, second = (self.start([*command, self.cluster.bootstrap, self.input, output, f"{name}-{number}"])
                         for number in (1, 2))
        self.wait("both copiers have aborted", lambda: "aborted" in first.lines and "aborted" in second.lines)
        self.kill_broker(self.coordinator("txn", first.client), output)
        self.kill_broker(self.coordinator("group", output), output)
        first = self.kill_in_transaction(first)
        self.kill_broker(self.cluster.leader(output), output)
        self.wait("the restarted copier commits", lambda: "committed" in first.lines)
        self.finish(output, output)

        expected = [(str(number), f"value-{number}") for number in range(self.sent)]
        for records in (self.results[output], self.committed(output)):
            self.assertCountEqual(records, expected)
            routes = collections.defaultdict(list)  # by input and output partition
            for key, _ in records:
                routes[int(key) // 7 % PARTITIONS, int(key) % PARTITIONS].append(int(key))
            for keys in routes.values():
                self.assertEqual(keys, sorted(keys))
        self.assertGreater(len(self.committed(output, "--isolation", "read_uncommitted")), self.sent)
