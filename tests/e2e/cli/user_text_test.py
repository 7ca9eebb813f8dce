"""Names that clients choose stay text in shells, terminals, logs, metrics and CSV."""

import csv
import io
import json
import os
import pty
import re
import select
import struct
import subprocess
import tempfile
import urllib.request

import commits
import harness
import wire
from clicase import CliTest

# Each has its own first two letters, which the completion tests type.
PRINTABLE = ["aa$(touch ran)", "bb`touch ran`;touch ran", "cc it's \"two\" \\ words!", "dd*", "ee=f:g@h,i"]
UNPRINTABLE = [b"nl\nE0101 forged", b"es\x1b]0;title\x07", b"la\xe9", b"la\xe8", b"c1\xc2\x9b2J"]
FORMULAS = ["=1+1", "'=1+1", "@SUM(1)", "+1", "-1", "la\\xe9"]
GROUPS = [name.encode() for name in PRINTABLE + FORMULAS] + UNPRINTABLE
CONTROL = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f]")
SHELLS = {
    "bash": (["bash", "--norc", "-i"], "source <(barnabas completion bash)"),
    "zsh": (["zsh", "-f", "-i"], "autoload -Uz compinit; compinit -D -u; source <(barnabas completion zsh)"),
    "fish": (["fish", "--no-config", "-i"], "barnabas completion fish | source"),
}


class UserText(CliTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.broker = cls.cluster.node("broker", 1)
        cls.cluster.create("events", replicas=1)
        cls.cluster.barnabas("produce", "events", stdin="\x1b[2Jred\n" * 50)
        commits.commit([cls.broker.port], "events", {group: i for i, group in enumerate(GROUPS)})

    def output(self, *words):
        ran = subprocess.run(self.cluster.tool("barnabas", *words), capture_output=True, timeout=60,
                             env={**os.environ, "BARNABAS_CONTROLLERS": self.cluster.controllers})
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.said = ran.stderr.decode()
        return ran.stdout.decode()

    def groups_tool(self, *words):
        return self.output("kafka-consumer-groups", "--bootstrap-server", self.cluster.bootstrap, *words)

    def assert_inert(self, text):
        self.assertNotRegex(text, CONTROL)
        self.assertNotIn("\nE0101", text)

    def type_into(self, shell, lines):
        """Types each line and Enter. Returns the arguments of the `barnabas group` commands that ran."""
        command, setup = SHELLS[shell]
        directory = tempfile.mkdtemp(dir=harness.temporary())
        # A stand-in records the arguments. It answers completion with a patient copy of the real
        # command, because completion gives up after a fraction of a second on a busy machine.
        real = self.cluster.tool("barnabas")[0]
        with open(f"{directory}/barnabas", "w") as out:
            out.write('#!/bin/sh\ncase $1 in\n'
                      'group) printf "%s\\0" "$@" >> typed; echo >> typed; echo "DONE$#.";;\n'
                      f'*) for _ in $(seq 20); do "{real}" "$@" | grep -a "" && break; done;;\nesac\n')
        os.chmod(f"{directory}/barnabas", 0o755)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        process = subprocess.Popen(
            ["setsid", "--ctty", *command], stdin=theirs, stdout=theirs, stderr=theirs, cwd=directory,
            env={"PATH": f"{directory}:{os.environ['PATH']}", "HOME": directory, "TERM": "xterm",
                 "LANG": "C.UTF-8", "BARNABAS_BROKERS": self.cluster.bootstrap,
                 **{key: value for key, value in os.environ.items() if key == "BARNABAS_CONFIG"}})
        os.close(theirs)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        for line in [setup + "; barnabas group", *lines]:
            os.write(ours, line.encode() + b"\n")
            shown = b""
            while not re.search(rb"DONE\d+\.", shown):
                self.assertTrue(select.select([ours], [], [], 20)[0], shown)
                shown += os.read(ours, 65536)
        self.assertFalse(os.path.exists(f"{directory}/ran"))
        with open(f"{directory}/typed") as typed:
            return [line.split("\0")[:-1] for line in typed][1:]

    def test_completion_inserts_a_name_as_one_literal_word(self):
        cases = [(name[:2], name) for name in PRINTABLE] + [
            ("'aa", PRINTABLE[0]), ('"bb', PRINTABLE[1]), ("cc\\ i", PRINTABLE[2]), ("ee=f:", PRINTABLE[4])]
        for shell in SHELLS:
            with self.subTest(shell):
                ran = self.type_into(shell, [f"barnabas group describe {typed}\t" for typed, _ in cases])
                self.assertEqual(ran, [["group", "describe", name] for _, name in cases])

    def test_commands_escape_names(self):
        for words in [("list",), ("list", "-q"), ("lag",), ("lag", "-q"), ("describe", "--wide"),
                      *[("list", "--format", form) for form in ("json", "jsonl", "yaml")]]:
            self.assert_inert(self.output("group", *words))
        for words in [("--list", "--state"), ("--describe", "--all-groups"),
                      ("--describe", "--all-groups", "--state"),
                      ("--reset-offsets", "--all-groups", "--all-topics", "--to-latest")]:
            self.assert_inert(self.groups_tool(*words) + self.said)
        listed = self.groups_tool("--list").splitlines()
        self.assertEqual(len(listed), len(GROUPS))
        self.assertLessEqual({"nl\\nE0101 forged", "es\\x1b]0;title\\x07", *PRINTABLE}, set(listed))
        exact = [group["group"] for group in json.loads(self.output("group", "list", "--format", "json"))["groups"]]
        self.assertLessEqual({"nl\nE0101 forged", "c1\x9b2J"}, set(exact))

    def test_records_are_escaped_on_a_terminal_and_exact_in_a_pipe(self):
        for words in [("consume", "events", "-o", "start", "-n", "1", "--bootstrap"),
                      ("kafka-console-consumer", "--topic", "events", "--partition", "0", "--offset", "0",
                       "--max-messages", "1", "--bootstrap-server")]:
            self.assertEqual(self.output(*words, self.cluster.bootstrap), "\x1b[2Jred\n")
            ours, theirs = pty.openpty()
            with open(ours, "rb", buffering=0) as screen, open(theirs, "wb") as terminal:
                subprocess.run(self.cluster.tool("barnabas", *words, self.cluster.bootstrap), check=True,
                               stdout=terminal, stderr=subprocess.DEVNULL, timeout=60)
                self.assertEqual(screen.readline(), b"\\x1b[2Jred\r\n")

    def test_a_members_ids_are_escaped_in_the_log_and_in_descriptions(self):
        odd = wire.string("m\x1b[2J\nE0101 forged")
        with wire.Connection(self.broker.port) as member:
            # JoinGroup v5 with the odd text as group, client, instance and protocol name.
            joined = member.ask(struct.pack(">hhi", 11, 5, 1) + odd + odd + struct.pack(">ii", 60_000, 60_000)
                                + wire.string("") + odd + wire.string("consumer") + struct.pack(">i", 1)
                                + odd + struct.pack(">i", 0))
            self.assertEqual(struct.unpack_from(">h", joined, 8), (0,))
            group = odd[2:].decode()
            for text in [self.output("group", "describe", group), self.cluster.log_of(self.broker),
                         self.groups_tool("--describe", "--group", group, "--members") + self.said]:
                self.assert_inert(text)
                self.assertIn("m\\x1b[2J\\nE0101 forged", text)
            # LeaveGroup v3, by instance id. The other cases expect their own groups only.
            member.ask(wire.header(13, 3) + odd + struct.pack(">i", 1) + wire.string("") + odd)
        self.assert_inert(self.output("group", "delete", group, "--yes"))

    def test_each_group_has_its_own_valid_metric_label(self):
        def labels():
            with urllib.request.urlopen(f"http://{self.cluster.metrics_of(self.broker)}/metrics") as response:
                text = response.read().decode()
            self.assert_inert(text)
            return re.findall(r'^barnabas_group_state\{group="(.*)",state', text, re.MULTILINE)

        harness.wait_until("each group has a series", lambda: len(set(labels())) == len(GROUPS), every=0.2)

    def test_an_export_holds_no_formula_and_imports_to_the_same_groups(self):
        reset = ("--reset-offsets", "--all-groups")
        exported = self.groups_tool(*reset, "--all-topics", "--to-current", "--export")
        self.assertNotRegex(exported, CONTROL)
        rows = [row for row in csv.reader(io.StringIO(exported)) if row]
        self.assertEqual(sorted(int(offset) for _, _, _, offset in rows), list(range(len(GROUPS))))
        self.assertEqual([row for row in rows if row[0][0] in "=+-@"], [])
        path = f"{self.cluster.directory}/plan.csv"
        with open(path, "w") as out:
            out.write(exported)
        self.groups_tool(*reset, "--all-topics", "--to-latest", "--execute")
        self.groups_tool(*reset, "--from-file", path, "--execute")
        self.assertEqual(self.groups_tool(*reset, "--all-topics", "--to-current", "--export"), exported)


if __name__ == "__main__":
    harness.main()
