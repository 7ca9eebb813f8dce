"""One Apache Kafka node, broker and controller combined, on loopback."""

import os
import subprocess
import tempfile

import harness

JARS = os.environ.get("BARNABAS_KAFKA", "")
CLUSTER_ID = "ZGlmZmVyZW50aWFsLXRlcw"


class ApacheKafka:
    def __init__(self, settings):
        directory = tempfile.mkdtemp(prefix="kafka-", dir=harness.temporary())
        self.port = harness.free_ports(2)
        self.properties = os.path.join(directory, "server.properties")
        self.output = os.path.join(directory, "output")
        self.data = os.path.join(directory, "data")
        self.process = None
        broker, controller = f"127.0.0.1:{self.port}", f"127.0.0.1:{self.port + 1}"
        settings = {
            "process.roles": "broker,controller",
            "node.id": 1,
            "listeners": f"PLAINTEXT://{broker},CONTROLLER://{controller}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@{controller}",
            "log.dirs": self.data,
            "log.initial.task.delay.ms": 0,
            "log.cleaner.dedupe.buffer.size": 4 << 20,
            **settings,
        }
        with open(self.properties, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in settings.items())
        if self.java("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", self.properties).wait(120):
            raise harness.Ended(f"formatting failed: {self.last_output()}")

    def java(self, *words):
        with open(self.output, "a", encoding="utf-8") as output:
            return subprocess.Popen(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m",
                                     "-cp", f"{JARS}/*", *words], stdout=output, stderr=output)

    def last_output(self):
        with open(self.output, encoding="utf-8", errors="replace") as file:
            return file.read()[-3000:]

    def start(self):
        os.truncate(self.output, 0)
        self.process = self.java("kafka.Kafka", self.properties)
        harness.wait_until("Apache Kafka has started", self.started, 180, every=0.2)

    def started(self):
        if self.process.poll() is not None:
            raise harness.Ended(f"Apache Kafka exited: {self.last_output()}")
        with open(self.output, encoding="utf-8", errors="replace") as file:
            return "Kafka Server started" in file.read()

    def stop(self):
        self.process.terminate()
        self.process.wait(120)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
