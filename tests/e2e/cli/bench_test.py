"""barnabas bench and the two perf-test tools. kcat checks what they wrote."""

import json
import os
import re
import signal
import subprocess

import harness
from clicase import CliTest

SUMMARY = (r"(\d+)( steady state)? records sent, \d+\.\d{6} records/sec \(\d+\.\d\d MB/sec\), "
           r"\d+\.\d\d ms avg latency, \d+\.\d\d ms max latency, \d+ ms 50th, \d+ ms 95th, \d+ ms 99th, "
           r"\d+ ms 99\.9th\.\n")
INTERVAL = (r"[1-9]\d* records sent, \d+\.\d records/sec \(\d+\.\d\d MB/sec\), \d+\.\d ms avg latency, "
            r"\d+\.\d ms max latency\.\n")
COLUMNS = ("data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, "
           "fetch.MB.sec, fetch.nMsg.sec")


class Case(CliTest):
    controllers, brokers = 1, 1

    def setUp(self):
        self.topic = self._testMethodName
        self.create(self.topic, partitions=2, replicas=1)

    def values(self):
        return subprocess.run(["kcat", "-b", self.cluster.bootstrap, "-t", self.topic, "-C", "-e", "-q", "-X",
                               "fetch.wait.max.ms=10"], check=True, capture_output=True, timeout=60).stdout.splitlines()

    def file(self, text):
        path = os.path.join(self.cluster.directory, self.topic + ".txt")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path


class Bench(Case):
    def bench(self, verb, *words, **options):
        return {row["test"]: row for row in self.asked("bench", verb, self.topic, *words, **options)["results"]}

    def test_produce_and_consume_count_the_records_in_the_topic(self):
        results = self.bench("produce", "-n", 3000, "-s", 50, "--warmup", 1000, "-z", "lz4")
        self.assertEqual({name: (row["records"], row["bytes"]) for name, row in results.items()},
                         {"produce": (3000, 150_000), "produce_steady": (2000, 100_000)})
        latency = results["produce"]["latency_ms"]
        percentiles = [latency[name] for name in ("p50", "p95", "p99", "p999", "max")]
        self.assertEqual(percentiles, sorted(percentiles))
        self.assertGreater(percentiles[0], 0)
        values = self.values()
        self.assertEqual((len(set(values)), {len(value) for value in values}), (3000, {50}))

        consumed = self.bench("consume")["consume"]
        self.assertEqual((consumed["records"], consumed["bytes"], consumed["latency_ms"]), (3000, 150_000, None))
        self.assertEqual(sum(self.bench("consume", "-p", p)["consume"]["records"] for p in (0, 1)), 3000)
        self.assertEqual(self.bench("consume", "-g", "bench", "-n", 1000)["consume"]["records"], 1000)
        self.assertEqual(self.bench("consume", "-g", "bench")["consume"]["records"], 2000)
        self.assertEqual(self.bench("consume", "--new", "--duration", "200ms")["consume"]["records"], 0)
        self.assertEqual(self.bench("consume", "-n", 3001, "--timeout", "2s", exit_code=9)["consume"]["records"], 3000)

    def test_a_rate_is_an_upper_limit_and_progress_goes_to_stderr(self):
        table = self.run_cli("bench", "produce", self.topic, "-n", 51, "--rate", 100, "--interval", "100ms",
                             "--payload-file", self.file("one\r\ntwo\n"))
        header, row = (line.split() for line in table.splitlines())
        self.assertEqual((header[:3], row[:2]), (["test", "records", "seconds"], ["produce", "51"]))
        self.assertGreaterEqual(float(row[2]), 0.5)
        # An interval without an acknowledgement has no latency, and a slow cluster has only such intervals.
        self.assertRegex(self.said, r"\d records/s .* MiB/s")
        self.assertEqual(set(self.values()), {b"one", b"two"})

    def test_e2e_counts_only_its_own_records(self):
        other = subprocess.Popen(
            self.cluster.tool("barnabas", "bench", "produce", self.topic, "--bootstrap", self.cluster.bootstrap,
                              "--rate", 200, "-s", 20, "--duration", "2m", "--interval", "10ms", "--format", "json"),
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(other.kill)
        self.assertRegex(next(line for line in other.stderr if "p99" in line), r" records/s .* p50 .* p99 ")
        results = self.bench("e2e", "-n", 300, "-s", 16, "--warmup", 100)
        self.assertEqual({name: row["bytes"] for name, row in results.items()},
                         {"produce": 4800, "produce_steady": 3200, "end_to_end": 4800, "end_to_end_steady": 3200})
        self.assertGreater(results["end_to_end"]["latency_ms"]["p50"], 0)
        # An interrupted test still reports every acknowledged record.
        other.send_signal(signal.SIGINT)
        sent = json.loads(other.communicate(timeout=60)[0])["results"][0]["records"]
        self.assertEqual((other.returncode, self.bench("consume")["consume"]["records"]), (0, sent + 300))

    def test_failures_end_the_test_with_their_cause(self):
        for verb in ("produce", "e2e"):
            self.assertIn("MESSAGE_TOO_LARGE", self.problem("bench", verb, self.topic, "-s", 2_000_000, "-q",
                                                            exit_code=1)["came_back"])
        self.problem("bench", "produce", self.topic, "-s", 5000, "-X", "queue.buffering.max.kbytes=1", exit_code=1)
        self.problem("bench", "consume", "missing", exit_code=3)
        self.problem("bench", "produce", self.topic, "-p", 2, exit_code=3)
        for verb, *words in (("produce", "--duration", "0"), ("produce", "-n", 5, "--warmup", 5), ("e2e", "-s", 15),
                             ("produce", "--payload-file", self.file("")), ("consume", "--new")):
            self.problem("bench", verb, self.topic, *words, exit_code=2)
        self.assertEqual(self.values(), [])


class PerfTools(Case):
    def producer(self, *words, throughput=-1, **options):
        return self.run_cli("kafka-producer-perf-test.sh", "--topic", self.topic, "--throughput", throughput, *words,
                            **options)

    def consumer(self, *words, **options):
        return self.run_cli("kafka-consumer-perf-test.sh", *self.server(), *words, **options)

    def server(self):
        return "--bootstrap-server", self.cluster.bootstrap

    def test_the_producer_prints_intervals_and_summaries(self):
        printed = self.producer(*self.server(), "--num-records", 60, "--record-size", 10, "--warmup-records", 20,
                                "--reporting-interval", 50, throughput=100)
        self.assertRegex(printed, rf"\AWarmup first 20 records\. .*\n({INTERVAL})*In steady state\.\n({INTERVAL})+"
                                  rf"{SUMMARY}{SUMMARY}\Z")
        self.assertEqual(re.findall(SUMMARY, printed), [("60", ""), ("40", " steady state")])
        self.assertRegex(b"\n".join(self.values()), rb"\A([A-Z]{10}\n){59}[A-Z]{10}\Z")

    @harness.plaintext_only("it has its own client properties")
    def test_the_producer_takes_old_options_and_java_properties(self):
        printed = self.producer("--producer-props", f"bootstrap.servers={self.cluster.bootstrap}", "acks=1",
                                "buffer.memory=67108864", "batch.size=0", "compression.type=zstd", "client.id=mine",
                                "--num-records", 50, "--payload-file", self.file("a;b\nc;"), "--payload-delimiter", ";",
                                "--print-metrics")
        self.assertEqual(self.said, "")
        self.assertIn("Number of records read: 2\n", printed)
        self.assertRegex(printed, r"\nproducer-metrics:record-send-total:\{client-id=mine\} +: 50\.000\n")
        # With acks=1 the tool can end before the high watermark has passed its records.
        harness.wait_until("all records are committed", lambda: sum(line != b"c" for line in self.values()) == 50)
        self.assertEqual(set(self.values()), {b"a", b"b", b"c"})

    @harness.plaintext_only("it has its own client properties")
    def test_the_producer_commits_its_transactions(self):
        printed = self.producer("--command-config", self.file(f"bootstrap.servers={self.cluster.bootstrap}\n"),
                                "--num-records", 30, "--payload-monotonic", "--transaction-duration-ms", 100,
                                "--format", "json", throughput=100)
        self.assertEqual(json.loads(printed)["results"][0]["records"], 30)
        self.assertEqual(sorted(map(int, self.values())), list(range(30)))  # kcat reads committed records
        ends = sum(log["end"] for log in self.asked("topic", "describe", self.topic)["logs"])
        self.assertGreaterEqual(ends - 30, 2, "markers")

    def test_the_consumer_prints_a_summary_and_commits(self):
        self.producer(*self.server(), "--num-records", 1024, "--record-size", 1024)
        header, row = self.consumer("--topic", self.topic, "--num-records", 512, "--group", "perf").splitlines()
        self.assertEqual(header, "start.time, end.time, " + COLUMNS)
        self.assertRegex(row, r"\A(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}, ){2}0\.5000, \d+\.\d{4}, 512, \d+\.\d{4}, "
                              r"\d+, \d+, \d+\.\d{4}, \d+\.\d{4}\Z")
        _, warning, row = self.consumer("--include", self.topic[:-1] + ".", "--messages", 513, "--group", "perf",
                                        "--timeout", 3000, "--hide-header", "--date-format", "'T'").splitlines()
        self.assertIn("WARNING: Exiting before consuming the expected number of records: timeout (3000 ms)", warning)
        self.assertRegex(row, r"\AT, T, 0\.5000, [\d.]+, 512, ")
        header, row, *_ = self.consumer("--topic", self.topic, "--num-records", 1024, "--show-detailed-stats",
                                        "--reporting-interval", 1).splitlines()
        self.assertEqual((header, row.split(", ")[1], row.count(",")), ("time, threadId, " + COLUMNS, "0", 9))

    def test_mistakes_exit_with_1_and_produce_nothing(self):
        usual = (*self.server(), "--num-records", 1)
        for words, message in (
                ((*usual,), "Exactly one of --record-size"),
                ((*usual, "--record-size", 0), "--record-size should be greater than zero."),
                ((*usual, "--payload-monotonic", "--warmup-records", 1), "must be strictly fewer"),
                ((*usual, "--payload-file", self.file("")), "has no records"),
                ((*usual, "--record-size", 2_000_000), "MESSAGE_TOO_LARGE"),
                (("--num-records", 1, "--payload-monotonic"), "No brokers are specified")):
            self.producer(*words, exit_code=1)
            self.assertIn(message, self.said)
        for words, message in (((), "[topic], [include]"), (("--topic", "t", "--date-format", "q"), "character 'q'"),
                               (("--include", "("), "is an invalid regex")):
            self.consumer("--num-records", 1, *words, exit_code=1)
            self.assertIn(message, self.said)
        self.assertEqual(self.values(), [])


if __name__ == "__main__":
    harness.main()
