"""run.sh as a user runs it, on real processes."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import fetched
import harness

SCRIPT = os.path.join(harness.ROOT, "tests", "chaos", "run.sh")


class SuiteTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(dir=harness.temporary()))

    def tearDown(self):
        """Preserves the evidence of a failed case."""
        result = self._outcome.result
        if not any(case is self for case, _ in result.failures + result.errors):
            shutil.rmtree(self.directory)
        elif outputs := os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR"):
            shutil.copytree(self.directory, Path(outputs, self._testMethodName),
                            ignore=shutil.ignore_patterns("*.ext4", "*.journal"))

    def start(self, options):
        # With these two set, the script installs nothing.
        clients = {"BARNABAS_PYTHON": sys.executable, "BARNABAS_CLIENTS": str(self.directory)}
        child = subprocess.Popen([SCRIPT, "--bin", harness.binaries(), "--rate", "100", *options.split()], text=True,
                                 stdout=subprocess.PIPE,
                                 env={**clients, **os.environ, "TEST_TMPDIR": str(self.directory)})
        self.addCleanup(child.wait)
        self.addCleanup(child.kill)
        return child

    def expect(self, options, status, last_line):
        child = self.start(options)
        output = child.communicate()[0]
        print(output)
        skipped = "; ".join(re.findall(" acked  skipped (.*)", output.partition(" acked  starting ")[0]))
        if "every chosen fault was skipped" in output:
            self.skipTest(skipped)
        self.assertRegex(output.splitlines()[-1], last_line)
        self.assertEqual(child.returncode, status)
        self.assertEqual(self.leftovers(), [])
        if skipped:
            with self.subTest("faults and workloads that did not run"):  # the case itself goes on
                self.skipTest(skipped)
        return output

    def files(self):
        return sorted(path.name for path in self.directory.glob("*/*"))

    def leftovers(self):
        """The processes and loop devices that use the run's directory."""
        found = []
        for path in [*Path("/proc").glob("[0-9]*/cmdline"), *Path("/sys/block").glob("loop*/loop/backing_file")]:
            try:
                if self.directory.name.encode() in path.read_bytes():
                    found.append(path)
            except OSError:
                continue  # it has just ended
        return found


class OneMinute(SuiteTest):
    def test_a_minute_of_leader_kills_is_clean_and_leaves_only_the_report(self):
        self.expect("--seed 1", 0, "^CLEAN: 0 anomalies; [1-9].* 0 unconfirmed")
        self.assertEqual(self.files(), ["report.html"])


@fetched.needs("java")
class OneMinuteWithJava(OneMinute):
    pass


class Churn(SuiteTest):
    def test_every_step_of_an_endurance_run_works(self):
        self.expect("--endurance --minutes 0.2", 2, "^COULD NOT RUN: nothing failed.* topics.* users")
        self.assertEqual(self.files(), ["report.html"])

    def test_an_endurance_run_takes_no_faults(self):
        self.expect("--endurance --faults all", 2, "--endurance does not take --faults")


class Restarts(SuiteTest):
    def test_killing_every_node_and_stopping_leaders_loses_nothing(self):
        # This seed begins with each fault alone, so that no SIGKILL overtakes the clean stop.
        output = self.expect("--seed 8 --minutes 0.4 --faults kill-all,stop-leader --workloads idempotent,admin", 0,
                             "^CLEAN")
        self.assertIn("kill-all: healed (6 of 6", output)
        self.assertIn("stop-leader: healed (exit status 0)", output)


class Damage(SuiteTest):
    def test_damaged_files_of_one_broker_lose_nothing(self):
        self.expect("--seed 1 --minutes 0.4 --faults damage-file,damage-and-kill-all "
                    "--workloads idempotent,compacted,trimmed,group", 0, "^CLEAN")


class Moves(SuiteTest):
    def test_three_brokers_grow_to_six_and_retire_while_leaders_are_killed(self):
        output = self.expect("--seed 1 --minutes 0.01 --faults grow-and-shrink --workloads idempotent,group", 0,
                             "^CLEAN: .* 0 unconfirmed")
        self.assertIn("brokers 1, 2, 3 were decommissioned", output)

    def test_random_moves_lose_nothing_on_one_network_thread(self):
        self.expect("--seed 1 --minutes 0.2 --faults move-partitions,kill-leader --workloads idempotent,compacted "
                    "--network-threads 1", 0, "^CLEAN: .* 0 unconfirmed")


class SeveralDisks(SuiteTest):
    def test_moves_between_disks_lose_nothing_while_disks_fail_and_leaders_are_killed(self):
        output = self.expect("--seed 4 --minutes 0.3 --faults fail-one-disk,move-between-disks,kill-leader "
                             "--workloads idempotent,compacted,group", 0, "^CLEAN")
        self.assertIn("move-between-disks: healed", output)
        self.assertRegex(output, "fail-one-disk: healed|skipped fail-one-disk")


class GrayTest(SuiteTest):
    def expect_judged(self, options, faults):
        path = self.directory / "report.json"
        output = self.expect(f"{options} --workloads idempotent,java,transactions --json {path}", 0, "^CLEAN")
        found = json.loads(path.read_text())["faults"]
        self.assertLessEqual(faults - set(re.findall(r"skipped ([\w-]+)", output)), {fault["name"] for fault in found})
        (page,) = self.directory.glob("*/report.html")
        for fault in found:
            self.assertLessEqual({"librdkafka", "transactions"}, fault["outages"].keys())
            self.assertIn(f"\n{fault['name']}: {fault['text']}\n", output)
            self.assertIn(f"<td>{fault['text']}</td><td>librdkafka</td>", page.read_text())


class Gray(GrayTest):
    def test_clients_work_during_a_slow_disk_and_cuts(self):
        faults = {"gray-slow-disk", "gray-leader-cut", "gray-controller-cut"}
        self.expect_judged(f"--seed 1 --faults {','.join(faults)}", faults)


class AllGraySecured(GrayTest):
    def test_clients_work_during_each_gray_fault_and_an_overload_demotes_no_broker(self):
        self.expect_judged("--seed 1 --secure --faults gray", {"gray-link", "gray-flapping", "gray-overload"})


class Tiered(SuiteTest):
    def test_store_outages_kills_and_wiped_disks_lose_nothing(self):
        output = self.expect("--seed 1 --minutes 0.4 --faults store-outage,kill-leader,wipe-disk "
                             "--workloads tiered,tiered-transactions", 0, "^CLEAN: .* 0 unconfirmed")
        self.assertIn("status named the outage", output)

    def test_a_lost_object_is_uploaded_again(self):
        output = self.expect("--seed 1 --minutes 0.2 --faults store-loss --workloads tiered", 0,
                             "^CLEAN: .* 0 unconfirmed")
        self.assertIn("the records were uploaded again", output)

    def test_uploads_catch_up_after_a_full_store(self):
        output = self.expect("--seed 1 --minutes 0.1 --faults store-full --workloads tiered", 0,
                             "^CLEAN: .* 0 unconfirmed")
        self.assertIn("status named the failing uploads", output)


class Secured(SuiteTest):
    def test_logins_acls_and_quotas_survive_kills(self):
        output = self.expect("--seed 1 --minutes 0.5 --secure --faults kill-all,kill-leader,throttle "
                             "--workloads idempotent,transactions,admin,schemas", 0, "^CLEAN: .* 0 unconfirmed")
        self.assertIn("brokers throttled a client", output)

    def test_spare_brokers_have_certificates(self):
        self.expect("--seed 1 --minutes 0.2 --secure --faults move-partitions --workloads idempotent", 0,
                    "^CLEAN: .* 0 unconfirmed")


class PowerCuts(SuiteTest):
    OPTIONS = "--seed 1 --minutes 0.1 --faults power-cut-all --workloads acks-all"

    def test_nothing_is_lost_by_default(self):
        self.expect(self.OPTIONS, 0, "^CLEAN")

    def test_replicated_durability_loses_records_and_the_kept_history_shows_it_again(self):
        output = self.expect(f"{self.OPTIONS} --topic-config acks.durability=replicated", 1, r"^VIOLATION: .*\d lost")
        self.assertLessEqual({"history", "log", "broker-1.ext4", "report.html"}, set(self.files()))
        (kept,) = self.directory.iterdir()
        self.assertEqual(self.expect(f"--check {kept}", 1, "^VIOLATION").splitlines()[-1], output.splitlines()[-1])


class Options(SuiteTest):
    def test_bad_options_exit_with_2(self):
        for options in ["--faults nothing", "--workloads ,", "--minutes 0", "--minutes nan", "--seed x", "--rate 0",
                        f"--bin {self.directory}", f"--report {self.directory}/missing/r.html", "--topic-config x",
                        f"--check {self.directory}", "--disks 0", "--network-threads 0", "--unknown",
                        f"--json {self.directory}"]:
            with self.subTest(options):
                self.expect(options, 2, "^COULD NOT RUN: ")
        self.assertEqual(self.files(), [])

    def test_brokers_run_the_drawn_or_the_chosen_number_of_network_threads(self):
        for option, threads in [("--seed 1", 4), ("--seed 4", 2), ("--seed 1 --network-threads 1", 1)]:
            child = self.start(f"--workloads acks-all {option}")
            next(line for line in child.stdout if "starting the workloads" in line)
            names = subprocess.check_output(["ps", "-L", "-o", "comm=", "--ppid", str(child.pid)], text=True).split()
            child.terminate()
            child.communicate()
            self.assertCountEqual([name for name in names if name.startswith("io-")],
                                  3 * [f"io-{number}" for number in range(threads)])


class Interrupts(SuiteTest):
    def interrupt(self, number):
        """Sends the signal during a fault: a frozen file system, if this machine can inject that."""
        child = self.start("--seed 1 --workloads acks-all --faults slow-disk,pause-leader")
        fault = " slow-disk: stalled"
        for line in child.stdout:
            if "skipped slow-disk" in line:
                fault = " pause-leader: paused"
            if fault in line:
                break
        self.assertTrue(self.leftovers())
        child.send_signal(number)
        return child

    def test_ctrl_c_removes_everything(self):
        child = self.interrupt(signal.SIGINT)
        self.assertEqual(child.communicate()[0].splitlines()[-1], "COULD NOT RUN: interrupted")
        self.assertEqual(child.returncode, 2)
        self.assertEqual((self.leftovers(), list(self.directory.iterdir())), ([], []))

    def test_sigkill_leaves_no_process_and_no_loop_device(self):
        self.interrupt(signal.SIGKILL).communicate()
        harness.wait_until("all processes and loop devices are gone", lambda: not self.leftovers(), every=0.1)


class AllFaults(SuiteTest):
    def test_four_minutes_of_all_faults_are_clean(self):
        self.expect("--seed 1 --minutes 4 --faults all", 0, "^CLEAN")


class AllFaultsOneDisk(SuiteTest):
    def test_four_minutes_of_all_faults_are_clean(self):
        self.expect("--seed 1 --minutes 4 --faults all --disks 1 --network-threads 1", 0, "^CLEAN")


class AllFaultsSecured(SuiteTest):
    def test_four_minutes_of_all_faults_are_clean(self):
        self.expect("--seed 2 --minutes 4 --faults all --secure", 0, "^CLEAN")


class Mirrored(SuiteTest):
    def expect_promoted(self, options):
        output = self.expect(f"--mirror {options}", 0, "^CLEAN")
        self.assertRegex(output, "(?s)mirror: killed.*mirror: read [1-9].* and promoted [1-9].*compared [1-9]")

    def test_a_mirror_equals_a_source_that_had_all_faults(self):
        self.expect_promoted("--seed 1 --minutes 4 --faults all")

    def test_a_mirror_equals_a_secured_source(self):
        self.expect_promoted("--seed 2 --minutes 0.5 --secure --faults kill-all,kill-leader,throttle,move-partitions "
                             "--workloads idempotent,compacted,transactions,group")


if __name__ == "__main__":
    harness.main()
