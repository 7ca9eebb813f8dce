"""Runs nodes with `barnabas start`. The tests use Kafka's usual ports, so they need their own network."""

import os
import signal
import subprocess
import tempfile
import unittest

import harness
from harness import wait_until

READY = "Kafka Server started"


def clean_environment():
    return {"PATH": os.environ["PATH"], "HOME": harness.temporary()}


class Server:
    def __init__(self, command, environment, directory):
        handle, self.output = tempfile.mkstemp(prefix="output-", dir=directory)
        self.process = subprocess.Popen(command, env={**clean_environment(), **environment}, cwd=directory,
                                        stdin=subprocess.DEVNULL, stdout=handle, stderr=handle)
        os.close(handle)

    def log(self):
        with open(self.output, encoding="utf-8", errors="replace") as file:
            return file.read()

    def wait_for(self, text=READY):
        def found():
            running = self.process.poll() is None
            if text not in self.log() and not running:
                raise harness.Ended(f"exit code {self.process.returncode}:\n{self.log()}")
            return text in self.log()
        try:
            wait_until(f"the log has {text!r}", found, 60, every=0.05)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()}") from None
        return self

    def stop(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.process.wait(60)

    def kill(self):
        self.process.kill()
        self.process.wait()


@unittest.skipUnless(os.environ.get("BARNABAS_OWN_NETWORK"), "needs a network of its own")
class ServerTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="start-", dir=harness.temporary())
        self.program = os.path.join(harness.binaries(), "barnabas")

    def path(self, name):
        return os.path.join(self.directory, name)

    def write(self, name, lines, encoding="utf-8", newline="\n"):
        """`lines` is text, or a dict of settings."""
        if isinstance(lines, dict):
            lines = "".join(f"{key}={value}\n" for key, value in lines.items())
        with open(self.path(name), "w", encoding=encoding, newline=newline) as file:
            file.write(lines)
        return self.path(name)

    def start(self, *words, environment=None, wrapper=()):
        server = Server([*wrapper, self.program, "start", *words], environment or {}, self.directory)
        self.addCleanup(server.kill)
        return server

    def run_program(self, *words, code=0, stdin="", environment=None):
        """Returns stdout and stderr of `barnabas WORDS`, which must exit with `code` unless that is None."""
        ran = subprocess.run([self.program, *words], input=stdin, capture_output=True, text=True, timeout=90,
                             cwd=self.directory, env={**clean_environment(), **(environment or {})})
        if code is not None:
            self.assertEqual(ran.returncode, code, f"{words}\n{ran.stdout}{ran.stderr}")
        return ran.stdout + ran.stderr

    def kcat(self, broker, *words, stdin=""):
        ran = subprocess.run(["kcat", "-b", broker, "-q", *words], input=stdin, capture_output=True, text=True,
                             timeout=60)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran.stdout

    def read_back(self, broker, *options):
        return self.kcat(broker, *options, "-C", "-t", "events", "-e", "-X", "fetch.wait.max.ms=10")

    def assert_round_trip(self, broker, *options):
        self.kcat(broker, *options, "-P", "-t", "events", stdin="first\n")
        self.assertEqual(self.read_back(broker, *options), "first\n")

    def cluster_id(self, broker):
        return self.run_program("kafka-cluster", "cluster-id", "--bootstrap-server", broker).split()[-1]
