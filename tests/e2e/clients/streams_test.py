"""`barnabas produce` and `barnabas consume` on a real cluster, and what all verbs do with their output."""

import fcntl
import json
import os
import signal
import subprocess
import termios

import harness
from clicase import CliTest
from harness import wait_until

# Of five partitions, where Apache Kafka's own producer puts these keys.
JAVA_PLACES = {"carol": 2, "board": 2, "anna": 3, "k1": 2, "k2": 3, "bob": 3}


class Streams(CliTest):
    def test_records_go_in_and_out_as_a_layout_says(self):
        self.create("laid")
        self.run_cli("produce", "laid", "-q", "-f", "%T|%h|%k|%v", "-H", "all=x",
                     stdin="1700000000000|a=1,b=2|key|value | with more\n")
        self.assertEqual(
            self.run_cli("consume", "laid", "-o", "start", "-n", 1, "-f",
                         "%t/%p/%o %T %d %h %k %v %K %V%%\\n"),
            "laid/0/0 1700000000000 2023-11-14T22:13:20.000Z a=1,b=2,all=x key value | with more "
            "3 17%\n")
        record = json.loads(self.run_cli("consume", "laid", "-o", "start", "-n", 1, "--format",
                                         "jsonl"))
        self.assertEqual((record["key"], record["headers"][2]), ("key", {"key": "all", "value": "x"}))
        self.run_cli("produce", "laid", "-f", "%k\\t%v", stdin="a\tb\nmisfit\n", exit_code=9)
        self.assertIn("line 2 does not fit", self.said)

    def test_records_go_where_the_producers_of_kafka_put_them(self):
        self.create("hashed", 5)
        self.run_cli("produce", "hashed", "-q", "-k", "=",
                     stdin="".join(f"{key}=\n" for key in JAVA_PLACES))
        found = self.run_cli("consume", "hashed", "-o", "start", "-e", "-f", "%k %p\\n").split()
        self.assertEqual({key: int(at) for key, at in zip(found[::2], found[1::2])}, JAVA_PLACES)

    def test_how_large_a_record_may_be_is_for_the_topic_to_say(self):
        self.run_cli("topic", "create", "roomy", "-p", 1, "-c", "max.message.bytes=5000000", "-q")
        self.create("narrow")
        line = "x" * 3_000_000 + "\n"
        self.run_cli("produce", "roomy", "-q", stdin=line)
        self.assertEqual(self.run_cli("consume", "roomy", "-o", "start", "-n", 1), line)
        self.run_cli("produce", "narrow", "-q", stdin=line, exit_code=1)
        self.assertIn("MESSAGE_TOO_LARGE 10", self.said)

    def test_consume_begins_within_what_each_partition_has(self):
        self.create("uneven", 2)
        for partition, count in ((0, 20), (1, 3)):
            self.run_cli("produce", "uneven", "-q", "-p", partition,
                         stdin="".join(f"{partition}/{i}\n" for i in range(count)))
        self.run_cli("topic", "trim", "uneven:0", "--before", "-5", "-q", "--yes")

        def read(place):
            lines = self.run_cli("consume", "uneven", "-o", place, "-e").splitlines()
            return sorted((int(at), int(i)) for at, i in (line.split("/") for line in lines))

        first, second = [(0, i) for i in range(15, 20)], [(1, i) for i in range(3)]
        self.assertEqual(read("-10"), first + second)
        self.assertEqual(read("-2"), first[-2:] + second[-2:])
        self.assertEqual(read("2"), first + second[2:])
        self.assertEqual(read("17"), first[2:])
        self.assertEqual(read("1000"), [])

    def test_what_cannot_be_printed_has_failed(self):
        self.create("unheard")
        self.run_cli("produce", "unheard", "-q", stdin="x\n" * 1000)
        for words in (("topic", "list"), ("topic", "describe", "unheard"), ("config", "list"),
                      ("consume", "unheard", "-o", "start"), ("version",),
                      ("kafka-topics", "--list", "--bootstrap-server", self.cluster.bootstrap)):
            with self.subTest(words), open("/dev/full", "w", encoding="ascii") as full:
                ran = subprocess.run(self.cluster.tool("barnabas", *words), stdout=full,
                                     stderr=subprocess.PIPE, text=True, timeout=60, check=False,
                                     env={**os.environ, "BARNABAS_CONTROLLERS": self.cluster.controllers})
                self.assertEqual(ran.returncode, 1, ran.stderr)
                self.assertIn("a write to stdout failed", ran.stderr)

    def test_an_interrupt_ends_produce_while_it_waits_for_lines(self):
        self.create("typed")
        process = subprocess.Popen(
            self.cluster.tool("barnabas", "produce", "typed", "--bootstrap", self.cluster.bootstrap),
            stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        process.stdin.write("first\n")
        process.stdin.flush()
        self.assertEqual(self.run_cli("consume", "typed", "-o", "start", "-n", 1), "first\n")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(60), 0)
        self.assertIn("acknowledged 1 of 1 records", process.stderr.read())
        process.stdin.close()
        process.stderr.close()

    def test_an_interrupt_leaves_nothing_that_was_read_unacknowledged(self):
        self.create("late", replicas=1)
        leader = self.cluster.leader_node("late")
        process = subprocess.Popen(
            self.cluster.tool("barnabas", "produce", "late", "--bootstrap", self.cluster.bootstrap),
            stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)

        def type_line(line):
            process.stdin.write(line)
            process.stdin.flush()
            wait_until("it is read", lambda: not any(
                fcntl.ioctl(process.stdin, termios.FIONREAD, bytes(4))))

        type_line("first\n")
        self.assertEqual(self.run_cli("consume", "late", "-o", "start", "-n", 1), "first\n")
        self.cluster.signal(leader, signal.SIGSTOP)
        self.addCleanup(self.cluster.signal, leader, signal.SIGCONT)
        type_line("second\n")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.stderr.readline(), "1 of 2 records acknowledged\n")
        self.cluster.signal(leader, signal.SIGCONT)
        self.assertEqual(process.wait(60), 0)
        self.assertIn("acknowledged 2 of 2 records", process.stderr.read())
        process.stdin.close()
        process.stderr.close()
        self.heal()

    def test_produce_goes_no_faster_than_it_is_told(self):
        self.create("paced")
        told = self.asked("produce", "paced", "--rate", 100, stdin="x\n" * 50)
        self.assertEqual(told["acked"], 50)
        self.assertGreater(told["seconds"], 0.35)  # a tenth of a second may be made up for

    def test_consume_says_why_it_prints_nothing(self):
        self.create("silent", 3)
        self.run_cli("produce", "silent", "-q", stdin="x\n" * 12)
        self.assertEqual(self.run_cli("consume", "silent", "-e"), "")
        self.assertIn("at end of 3/3 partitions; 12 records exist before; use -o start", self.said)

    def test_a_pipe_that_closes_early_ends_it_quietly(self):
        self.create("piped")
        self.run_cli("produce", "piped", "-q", stdin="line\n" * 20000)
        tool = " ".join(self.cluster.tool("barnabas"))
        for words in ("consume piped -o start -e", "consume piped -o start",
                      "topic describe --format wide", "config list", "--help"):
            ran = subprocess.run(
                ["bash", "-c", f"{tool} {words} | head -n 1; echo ${{PIPESTATUS[0]}}"],
                capture_output=True, text=True, timeout=60,
                env={**os.environ, "BARNABAS_CONTROLLERS": self.cluster.controllers})
            self.assertEqual(ran.stderr, "", words)
            self.assertIn(ran.stdout.splitlines()[-1], ("0", "141"), words)


if __name__ == "__main__":
    harness.main()
