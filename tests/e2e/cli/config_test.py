"""`barnabas config check`: all that is wrong with a file, before a daemon is started with it; and that
the daemons say the same."""

import json
import os
import subprocess
import tempfile
import unittest

import harness

GOOD = "node.id=1\nlog.dirs=/var/lib/none\ncontroller.quorum.voters=1@127.0.0.1:9640\n"


class ConfigCheck(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bin = harness.binaries()

    def setUp(self):
        self.path = os.path.join(tempfile.mkdtemp(dir=harness.temporary()), "server.properties")

    def write(self, text):
        with open(self.path, "wb") as file:
            file.write(text if isinstance(text, bytes) else text.encode())

    def check(self, *words):
        return subprocess.run([os.path.join(self.bin, "barnabas"), "config", "check", self.path,
                               *words], capture_output=True, text=True, timeout=60)

    def findings(self, text, *words):
        self.write(text)
        ran = self.check("--format", "json", *words)
        report = json.loads(ran.stdout)
        self.assertEqual(ran.returncode, 0 if report["ok"] else 1)
        return report["findings"]

    def errors(self, text, *words):
        return [f for f in self.findings(text, *words) if f["severity"] == "error"]

    def test_a_good_file_is_called_good(self):
        self.write(GOOD)
        ran = self.check()
        self.assertEqual((ran.returncode, ran.stderr), (0, ""))
        self.assertIn("3 settings, 0 errors, 0 remarks", ran.stdout)

    def test_every_mistake_is_found_with_its_line(self):
        errors = self.errors(GOOD + "num.network.threads=0\nno.such.key=1\nbroker.id=2\n"
                                    "listeners=PLAINTEXT://0.0.0.0:9092\nssl.key.password=hunter2\n"
                                    "auto.create.topic.enable=true\nlog.retention.ms=\\u00g0\n")
        self.assertEqual([e["line"] for e in errors], [4, 5, 6, 7, 8, 9, 10])
        text = json.dumps(errors)
        self.assertNotIn("hunter2", text)
        self.assertIn("is auto.create.topics.enable meant?", text)
        self.assertIn("four hexadecimal digits", text)
        ran = self.check()
        self.assertEqual(ran.returncode, 1)
        self.assertIn("7 errors", ran.stdout)

    def test_the_json_word_for_word(self):
        self.write(GOOD + "num.network.threads=0\nbackground.threads=8\n")
        self.assertEqual(json.loads(self.check("--format", "json").stdout), {
            "file": self.path, "role": "broker", "ok": False, "settings": 5, "errors": 1, "remarks": 1,
            "findings": [
                {"severity": "error", "line": 4, "key": "num.network.threads",
                 "text": f"{self.path}:4: num.network.threads=0: must be between 1 and 64"},
                {"severity": "remark", "line": None, "key": None,
                 "text": "ignored, not needed here: background.threads"}]})

    def test_what_is_not_needed_is_a_remark(self):
        findings = self.findings(GOOD + "background.threads=8\nzookeeper.connect=localhost:2181\n")
        self.assertEqual([f["severity"] for f in findings], ["remark"])
        self.assertIn("background.threads, zookeeper.connect", findings[0]["text"])

    def test_a_line_without_effect_is_a_warning_with_its_line(self):
        findings = self.findings(GOOD + "create.topic.policy.class.name=a.B\nnode.id=2\n"
                                        "auto.leader.rebalance.enable=false\n")
        self.assertEqual([(f["severity"], f["line"]) for f in findings],
                         [("warning", 4), ("warning", 5), ("warning", 6)])
        self.assertIn("0 errors, 3 warnings", self.check().stdout)

    def test_data_in_a_temporary_directory_is_a_warning(self):
        for role in ("broker", "controller", "server"):
            findings = self.findings(GOOD.replace("/var/lib/none", "/tmp/none") + "process.roles="
                                     + ("controller\n" if role == "controller" else "broker\n"), "--role", role)
            warnings = [f["text"] for f in findings if f["severity"] == "warning" and f["key"] == "log.dirs"]
            self.assertRegex("".join(warnings), "^log.dirs: /tmp/none is a temporary directory", findings)

    def test_a_file_saved_on_windows_is_read(self):
        for encoding in ("utf-8-sig", "cp1252"):
            self.assertEqual(self.findings(f"# café\n{GOOD}".replace("\n", "\r\n").encode(encoding)), [])

    def test_utf16_is_one_error_with_its_fix(self):
        (error,) = self.errors(GOOD.encode("utf-16"))
        self.assertEqual(error["text"], f"{self.path}, line 1: not UTF-8; save it as UTF-8")

    def test_contradictions_quote_both_lines(self):
        (error,) = self.errors(GOOD + "broker.id=7\n")
        self.assertIn(f"{self.path}:4: broker.id=7 contradicts {self.path}:1: node.id=1",
                      error["text"])

    def test_a_half_written_file_is_named_with_the_line_where_it_ends(self):
        for text, line in ((GOOD + "listeners=PLAINTEXT://127.0.0.1:9092,\\\n", 4),
                           (GOOD + "listen", 4), (GOOD.encode() + b"\0" * 512, 4)):
            (error,) = self.errors(text)
            self.assertEqual(error["line"], line)
        findings = self.findings(GOOD + "broker.rack=a")
        self.assertIn("the last line has no newline", findings[0]["text"])

    def test_whose_file_it_is_comes_from_process_roles_or_from_a_flag(self):
        controller = GOOD + "process.roles=controller\nbroker.session.timeout.ms=3000\n"
        self.write(controller)
        self.assertIn('"role":"controller"', self.check("--format", "json").stdout)
        self.assertEqual(self.errors(controller), [])
        self.assertEqual(len(self.errors(controller, "--role", "broker")), 1)  # the role itself
        combined = GOOD + "process.roles=broker,controller\n"
        self.assertEqual(self.errors(combined), [])
        self.assertIn('"role":"server"', self.check("--format", "json").stdout)
        (error,) = self.errors(combined, "--role", "broker")
        self.assertIn("barnabas start", error["text"])

    def test_a_file_that_is_not_there_is_not_found(self):
        ran = self.check()
        self.assertEqual(ran.returncode, 3)
        self.assertIn(self.path, ran.stderr)

    def test_the_daemons_refuse_with_the_same_words(self):
        for role in ("broker", "controller"):
            said = [e["text"] for e in self.errors(
                GOOD + "no.such.key=1\nmin.insync.replicas=0\n", "--role", role)]
            self.assertEqual(len(said), 2)
            ran = subprocess.run([os.path.join(self.bin, f"barnabas-{role}"), "--config", self.path],
                                 capture_output=True, text=True, timeout=60)
            self.assertEqual(ran.returncode, 1)
            for text in said:
                self.assertIn(text, ran.stderr)

    def test_a_daemon_can_be_told_everything_by_its_environment(self):
        data = os.path.join(os.path.dirname(self.path), "data")
        clean = {key: value for key, value in os.environ.items() if not key.startswith("KAFKA_")}
        broker = os.path.join(self.bin, "barnabas-broker")
        ran = subprocess.run([broker], capture_output=True, text=True, timeout=60, env=clean)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("KAFKA_NODE_ID", ran.stderr)
        ran = subprocess.run([broker], capture_output=True, text=True, timeout=60,
                             env={**clean, "KAFKA_NODE_ID": "1", "KAFKA_LOG_DIRS": data,
                                  "KAFKA_LISTENER": "PLAINTEXT://127.0.0.1:9092"})
        self.assertEqual(ran.returncode, 1)
        self.assertIn("environment: KAFKA_LISTENER=PLAINTEXT://127.0.0.1:9092", ran.stderr)
        self.assertIn("listeners", ran.stderr)


if __name__ == "__main__":
    harness.main()
