"""benchmarks/run.sh runs, computes its ratios correctly, and agrees with the published page. No speed is tested."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

import harness
import slow_disk

FOLDERS = [os.path.join(harness.ROOT, "benchmarks", folder) for folder in ("", "suite")]
sys.path[:0] = FOLDERS

import publish  # noqa: E402
import report  # noqa: E402
import scaling  # noqa: E402
import turns  # noqa: E402
import workloads  # noqa: E402


def results(ours, theirs, higher_is_better, warm=True):
    measure = {"key": "x", "label": "<unit>", "higher_is_better": higher_is_better}
    runs = {report.BARNABAS: [{"x": value} for value in ours], report.KAFKA: [{"x": value} for value in theirs]}
    return {"kafka": "4", "workloads": [{"title": "w", "measures": [measure], "warm_up": {"warm": warm}, "runs": runs}]}


class Figures(unittest.TestCase):
    def test_a_ratio_is_the_median_of_the_turns(self):
        table = report.table(results([10, 40, 90], [10, 10, 30], True))
        self.assertIn("| w | <unit> | 40 | 10 | 3 (1-4) |\n", table)

    def test_a_lost_row_and_a_cold_kafka_are_marked(self):
        self.assertIn("| w † | <unit> | 2 | 1 | *2* |", report.table(results([2], [1], False, False)))
        self.assertIn("*0.5*", report.table(results([1], [2], True)))

    def test_replicated_topics_have_a_column_and_a_ratio(self):
        measured = results([2], [1], False)
        measured["workloads"][0]["runs"][report.REPLICATED] = [{"x": 0.5}]
        self.assertIn("| w | <unit> | 2 | 0.5 | 1 | *2* | 0.5 |\n", report.table(measured))

    def test_a_run_is_lengthened_until_it_has_enough_samples(self):
        lengths = []

        def run(seconds):
            lengths.append(seconds)
            return {"samples": 200 * seconds}

        sampled = turns.Sampled(run, 1000)
        self.assertEqual([sampled.measure(3)["samples"] for _ in range(2)], [1200, 1200])
        self.assertEqual(lengths, [3, 6, 6])
        with self.assertRaises(turns.ClusterError):
            turns.Sampled(run, 10**6).measure(3)

    def test_a_later_file_replaces_a_cold_workload(self):
        again = results([3], [1], False)
        self.assertEqual(publish.merged([results([2], [1], False, False), again])["workloads"], again["workloads"])

    def test_each_published_workload_exists_in_its_setup(self):
        known = {(setup, each.name) for each in workloads.WORKLOADS for setup in each.setups}
        self.assertLessEqual({(setup, name) for setup, names in workloads.PUBLISHED.items() for name in names}, known)

    def test_the_estimate_is_bound_by_the_cores_or_by_the_busiest_thread(self):
        self.assertEqual(scaling.estimate_mb_s(scaling.Use(2, 1 / 32), 16), 8000)
        self.assertEqual(scaling.estimate_mb_s(scaling.Use(2, 1 / 4), 16), 2000)

    def test_the_chart_shows_a_lost_row_left_of_the_axis(self):
        def bar(ours, theirs):
            chart = ElementTree.fromstring(report.chart(results([ours], [theirs], False)))
            drawn = chart.findall("{*}rect")[-1]
            return int(drawn.get("x")), int(drawn.get("x")) + int(drawn.get("width"))

        (lost_from, lost_to), (won_from, won_to) = bar(2, 1), bar(1, 2)
        self.assertEqual(lost_to, won_from)
        self.assertEqual(lost_to - lost_from, won_to - won_from)
        self.assertLess(lost_from, won_from)

    def test_kafka_is_warm_when_three_runs_agree_and_its_compilers_rest(self):
        def warm(values, jit_share=0):
            return turns.is_warm([{"x": value, "jit_share": jit_share} for value in values], "x")

        self.assertTrue(warm([10, 100, 114, 107]))
        self.assertFalse(warm([100, 100]))
        self.assertFalse(warm([100, 116, 107]))
        self.assertFalse(warm([100, 100, 100], jit_share=0.4))
        self.assertFalse(turns.stayed_warm([{"jit_share": share} for share in (0.1, 0.4, 0.4)]))

    def test_the_page_and_the_chart_show_the_stored_results(self):
        stored = json.loads(publish.RESULTS.read_text())
        self.assertEqual(publish.with_results(publish.PAGE.read_text(), stored), publish.PAGE.read_text())
        self.assertEqual(report.chart(stored), publish.CHART.read_text())


@unittest.skipUnless(os.environ.get("BARNABAS_OWN_NETWORK"), "the benchmarks use fixed ports")
class Runs(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.mkdtemp(dir=harness.temporary())
        self.out = os.path.join(self.directory, "out.json")
        for name in ("barnabas", "barnabas-broker", "barnabas-controller"):
            os.symlink(os.path.join(harness.binaries(), name), os.path.join(self.directory, name))
        os.symlink(os.path.join(harness.ROOT, "benchmarks/kload/kload"), os.path.join(self.directory, "kload"))
        os.symlink(slow_disk.library(), os.path.join(self.directory, "libslow_disk.so"))

    def run_sh(self, *words):
        return subprocess.run([os.path.join(harness.ROOT, "benchmarks/run.sh"), *words], capture_output=True,
                              text=True, timeout=150)

    def options(self):
        return ["--bin", self.directory, "--dir", self.directory, "--out", self.out, "--runs", "1", "--seconds", "1"]

    def measure(self, *words):
        ran = self.run_sh(*words, *self.options())
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        with open(self.out, encoding="utf-8") as file:
            return json.load(file)

    def compare(self, *words):
        measured = self.measure("compare", *words, "--settle", "0", "--probe-seconds", "0.05", "--samples", "0")
        return {workload["title"]: workload["runs"] for workload in measured["workloads"]}

    def test_another_build_is_measured_on_a_secured_cluster(self):
        runs, = self.compare("paced", "--setup", "secured", "--other", self.directory).values()
        self.assertEqual(sorted(runs), [report.BARNABAS, report.OTHER_BUILD])
        self.assertGreater(runs[report.OTHER_BUILD][0]["records_s"], 0)
        self.assertEqual(self.run_sh("publish", self.out).returncode, 1)

    def test_a_comparison_without_kafka_is_measured_but_not_published(self):
        runs = self.compare("single", "--without-kafka", "--setup", "local")
        run = runs["One record in flight"][report.BARNABAS][0]
        self.assertGreater(run["cpu_us_per_record"], 0)
        self.assertGreaterEqual(run["p99_ms"], run["p50_ms"])
        refused = self.run_sh("publish", self.out)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("no figures of Kafka", refused.stderr)

    def test_the_cloud_setup_delays_both_the_round_trip_and_the_sync(self):
        # Each delay is so long that the other one alone stays below the bound. A slow machine cannot break it.
        program = ("import runpy, setups; setups.ONE_WAY_US, setups.SYNC_US = 10_000, 20_000; "
                   "runpy.run_module('compare', run_name='__main__')")
        subprocess.run([sys.executable, "-B", "-c", program, "single", "--without-kafka", "--setup", "cloud",
                        "--settle", "0", "--probe-seconds", "0.05", "--samples", "0", *self.options()],
                       check=True, timeout=150, env={**os.environ, "PYTHONPATH": os.pathsep.join(FOLDERS)})
        with open(self.out, encoding="utf-8") as file:
            self.assertGreater(json.load(file)["workloads"][0]["runs"][report.BARNABAS][0]["p50_ms"], 39)

    def test_running_clusters_are_measured_without_their_cpu_and_keep_no_topic(self):
        cluster = harness.Barnabas(1, 3)
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        cluster.up()
        runs, = self.compare("fan_out", "--barnabas", cluster.bootstrap, "--kafka", cluster.bootstrap,
                             "--warm-up", "0").values()
        self.assertEqual(sorted(runs), [report.BARNABAS, report.REPLICATED, report.KAFKA])
        self.assertGreater(runs[report.REPLICATED][0]["mb_s"], 0)
        self.assertIn("| CPU-s per GB | unknown | unknown | unknown |",
                      report.table(json.loads(Path(self.out).read_text())))
        self.assertIn("on one machine", self.run_sh("publish", self.out).stderr)
        self.assertNotIn("load-", cluster.barnabas("topic", "list").stdout)

    def test_the_scaling_figures_are_measured(self):
        runs = self.measure("scaling", "--partitions", "6", "--batches", "12", "--batch-kib", "16", "--settle", "0")
        figures = {run["figure"]: run["value"] for run in runs["runs"]}
        self.assertIn("catch-up over 6 partitions, follower: bytes read per byte sent", figures)
        self.assertGreater(figures["60 / 6 active partitions: CPU per batch"], 0)
        self.assertTrue(0 < figures["16 KiB batches, follower: busiest thread's share, %"] <= 100)
        self.assertGreater(figures["16 KiB batches: estimate for 16 cores, MB/s stored"], 0)

    def test_many_producers_get_their_records_acknowledged(self):
        runs = self.measure("sizing", "producers", "--producers", "20", "--settle", "0")["runs"]
        self.assertGreater({run["figure"]: run["value"] for run in runs}["20 producers: records_s"], 0)

    def test_the_single_commands_keep_their_figures(self):
        def figures(*words):
            return {run["figure"]: run for run in self.measure(*words, "--settle", "0")["runs"]}

        alone = figures("main", "sync")
        self.assertEqual(sorted(alone), [f"sync: {mode}, {figure}" for mode in ("on disk", "replicated")
                                         for figure in ("CPU us per record", "p50 ms", "p99 ms")])
        self.assertGreater(alone["sync: on disk, p50 ms"]["detail"]["server_cpu_us_per_record"], 0)
        beside = figures("beside-build", "sync", "--other", self.directory)
        self.assertAlmostEqual(beside[f"p50 us: this / {self.directory}"]["value"],
                               beside["p50 us: this"]["value"] / beside[f"p50 us: {self.directory}"]["value"], 2)

    def test_a_terminated_run_removes_its_cluster_and_ends_its_clients(self):
        kload, pid_file = Path(self.directory, "kload"), Path(self.directory, "pid")
        real = kload.resolve()
        kload.unlink()
        kload.write_text(f'#!/bin/sh\n[ "$1" = produce ] || exec "{real}" "$@"\necho $$ >"{pid_file}"\nexec sleep 60\n')
        kload.chmod(0o755)
        pid_file.touch()
        command = [os.path.join(harness.ROOT, "benchmarks/run.sh"), "compare", "single", "--without-kafka",
                   "--settle", "0", "--probe-seconds", "0.05", *self.options(), "--runs", "100"]
        before = sorted(os.listdir(self.directory))
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as run:
            try:
                harness.wait_until("the producer has started", pid_file.read_text, 120)
            finally:
                run.terminate()
        self.assertEqual(sorted(os.listdir(self.directory)), before)
        self.assertFalse(os.path.exists(f"/proc/{int(pid_file.read_text())}"))

    def test_an_unknown_benchmark_is_named(self):
        ran = self.run_sh("nothing")
        self.assertEqual(ran.returncode, 2)
        self.assertIn("there is no benchmark 'nothing'", ran.stderr)


if __name__ == "__main__":
    harness.main()
