"""Runs one command line through Apache Kafka's tool or Barnabas's."""

import os
import re
import select
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

import harness

# isort: split
import apache_kafka  # harness puts it on the path

JARS = os.environ.get("BARNABAS_KAFKA", "")
JAVA = ["java", *apache_kafka.QUICK_START, "-Xmx512m", "-Dfile.encoding=UTF-8",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
TIMEOUT_SECONDS = 90


@dataclass
class Result:
    code: int
    out: str
    err: str


class StandardFiles:
    def __init__(self, stdin):
        self.directory = Path(tempfile.mkdtemp(prefix="run-", dir=harness.temporary()))
        (self.directory / "stdin").write_bytes(stdin if isinstance(stdin, bytes) else stdin.encode())

    def read(self, name):
        return (self.directory / name).read_bytes().decode(errors="backslashreplace")

    def result(self, code):
        return Result(code, self.read("stdout"), self.read("stderr"))


def run_process(command, stdin="", meanwhile=None, until=""):
    files = StandardFiles(stdin)
    with (open(files.directory / "stdin", "rb") as source, open(files.directory / "stdout", "wb") as out,
          open(files.directory / "stderr", "wb") as err,
          subprocess.Popen(command, stdin=source, stdout=out, stderr=err) as process):
        try:
            if meanwhile:
                meanwhile()
            if until:
                harness.wait_until(f"it prints {until}", lambda: process.poll() is not None
                                   or re.search(until, files.read("stdout")), TIMEOUT_SECONDS, every=0.05)
                process.terminate()
            return files.result(process.wait(TIMEOUT_SECONDS))
        finally:
            process.kill()


class ApacheTools:
    def __init__(self):
        classes = tempfile.mkdtemp(prefix="classes-", dir=harness.temporary())
        subprocess.run(["javac", *(f"-J{flag}" for flag in apache_kafka.QUICK_START), "-proc:none", "-cp", f"{JARS}/*",
                        "-d", classes, Path(__file__).with_name("ToolRunner.java")], check=True)
        self.java = [*JAVA, "-cp", f"{classes}:{JARS}/*"]
        self.jvm = None

    def run(self, main, words, stdin="", meanwhile=None, until=""):
        if meanwhile or until or any("\n" in word or "\r" in word for word in words):
            return run_process([*self.java, main, *words], stdin, meanwhile, until)
        self.jvm = self.jvm or subprocess.Popen([*self.java, "ToolRunner"], stdin=subprocess.PIPE,
                                                stdout=subprocess.PIPE, encoding="utf-8")
        files = StandardFiles(stdin)
        print(files.directory, main, *words, sep="\0", file=self.jvm.stdin, flush=True)
        if not select.select([self.jvm.stdout], [], [], TIMEOUT_SECONDS)[0]:
            self.stop()
            raise AssertionError(f"Apache's tool did not end: {files.result(-1)}")
        if response := self.jvm.stdout.readline():
            return files.result(int(response))
        code = self.jvm.wait()  # the tool called System.exit
        self.stop()
        return files.result(code)

    def stop(self):
        if self.jvm:
            self.jvm.kill()
            self.jvm.communicate()
        self.jvm = None
