"""Three brokers, and share consumers as processes: Worker.java, franz-go and worker.py.

A worker program runs two members, one in each acquire mode that its client has. A record's value says what they do:

    bad...      reject
    poison...   release
    flaky...    release twice, then accept
    slow...     renew the lock for four seconds, then accept (not in worker.py)
    any other   accept

After each acknowledgement they print "VALUE DELIVERY_COUNT RECEIVED_MS CONFIRMED".
"""

import collections
import os
import subprocess
import sys
import threading

import fetched
import harness
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ResourceType
from harness import wait_until

HERE = os.path.dirname(__file__)


class Worker:
    def __init__(self, command):
        self.lines = []
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=lambda: self.lines.extend(map(str.split, self.process.stdout)))
        self.reader.start()

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()
        self.process.stdout.close()

    def wait(self, what, condition):
        wait_until(what, lambda: self.process.poll() is not None or condition(), 90)
        assert self.process.poll() is None, "the worker has exited"

    def deliveries(self):
        """By value: the count and time of each delivery whose acknowledgement was confirmed."""
        out = collections.defaultdict(list)
        for value, *rest in list(self.lines):
            if rest[-1] == "true":
                out[value].append((int(rest[0]), int(rest[1])))
        return {value: sorted(seen) for value, seen in out.items()}

    def counts(self):
        return {value: [count for count, _ in seen] for value, seen in self.deliveries().items()}


class WorkerTest(harness.ClusterTest):
    controllers = 1
    settings = {"offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
                "share.coordinator.state.topic.num.partitions": 3, "group.share.min.record.lock.duration.ms": 1000,
                "group.share.min.heartbeat.interval.ms": 300, "group.share.heartbeat.interval.ms": 300,
                # An acknowledgement that meets a leader change may take effect without being confirmed.
                "auto.leader.rebalance.enable": "false"}

    def client(self, **settings):
        return {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 300,
                **{key.replace("_", "."): value for key, value in settings.items()}}

    def configure(self, group, settings):
        entries = [ConfigEntry(key, str(value), incremental_operation=AlterConfigOpType.SET)
                   for key, value in settings.items()]
        admin = AdminClient(self.client())
        resource = ConfigResource(ResourceType.GROUP, group, incremental_configs=entries)
        admin.incremental_alter_configs([resource])[resource].result(30)

    # The commands of the workers. `name` is that of the topic and of the group.

    def java(self, name):
        return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m",
                "-cp", f"{fetched.HOME}/java/*", os.path.join(HERE, "Worker.java"), self.cluster.bootstrap, name, name]

    def franz_go(self, name):
        return [f"{fetched.HOME}/goclient", "franz-go", "share", self.cluster.bootstrap, name, name]

    def confluent_kafka(self, name):
        return [sys.executable, "-B", os.path.join(HERE, "worker.py"), self.cluster.bootstrap, name, name]
