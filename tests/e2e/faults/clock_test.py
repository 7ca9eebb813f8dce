"""Wrong clocks, with the chaos suite's library that shifts a process's wall clock."""

import os
import struct
import subprocess
from pathlib import Path
from unittest import mock

import harness
import observed
from clicase import CliTest
from harness import wait_until

DAY = 86400


class ShiftedClocks(CliTest):
    controllers = 1
    settings = {"log.retention.check.interval.ms": "100", "offsets.retention.check.interval.ms": "100",
                "offsets.topic.num.partitions": "3", "group.initial.rebalance.delay.ms": "0"}

    def restart_shiftable(self, nodes):
        """Returns a function that shifts the clocks of these nodes, in seconds."""
        library, clock = Path(self.cluster.directory, "clock_shift.so"), Path(self.cluster.directory, "clock")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, "tests/chaos/clock_shift.c"], check=True)
        clock.write_bytes(bytes(16))
        self.cluster.stop(nodes)
        with mock.patch.dict(os.environ, LD_PRELOAD=str(library), CHAOS_CLOCK=str(clock)):
            for node in nodes:
                self.cluster.start(node)
        self.cluster.up()

        def shift(seconds):
            with clock.open("r+b") as file:
                file.write(struct.pack("q", seconds))
        return shift

    def read(self, topic, *words):
        return self.run_cli("consume", topic, "-o", "start", "-e", *words).split()


class OneOfThree(ShiftedClocks):
    def test_it_deletes_nothing_refuses_nothing_and_is_reported(self):
        wrong = self.cluster.node("broker", 1)
        shift = self.restart_shiftable([wrong])
        self.run_cli("topic", "create", "shared", "--assign", "0=1,2,3")
        self.run_cli("topic", "create", "alone", "--assign", "0=1")
        for topic in ("shared", "alone"):
            self.run_cli("produce", topic, stdin="1\n")
        for seconds, text in ((365 * DAY, "8760h ahead of"), (-7200, "2h behind")):
            shift(seconds)
            wait_until("status names the clock", lambda text=text: text in self.run_cli("status", exit_code=1),
                       every=0.1)
            self.cluster.wait_new_leader("shared", 1)
            for topic in ("shared", "alone"):
                self.run_cli("produce", topic, stdin="2\n")
        self.assertIn("clock_wrong", self.run_cli("doctor", f"127.0.0.1:{wrong.port}"))
        shift(0)
        observed.wait_condition(self.cluster, wrong, "clock_wrong", raised=False)
        self.cluster.wait_settled("shared")
        for topic in ("shared", "alone"):
            self.assertEqual(self.read(topic), ["1", "2", "2"])


class Controllers(ShiftedClocks):
    controllers = 3
    brokers = 1

    def test_status_names_a_standby_until_its_clock_is_set(self):
        standby = self.cluster.node("controller", 1)
        shift = self.restart_shiftable([standby])
        if self.cluster.active_controller() is standby:
            self.run_cli("quorum", "transfer", "--to", "2")
        shift(365 * DAY)
        text = "controller 1: clock_wrong: its clock is 8760h ahead of the majority"
        wait_until("status names the standby", lambda: text in self.cluster.barnabas("status", check=False).stdout,
                   every=0.1)
        shift(0)
        self.assertNotIn("clock", self.cluster.barnabas("status", check=False).stdout)


class Laptop(ShiftedClocks):
    brokers = 1

    def test_retention_goes_on_after_a_sleep(self):
        shift = self.restart_shiftable(self.cluster.nodes)
        self.cluster.create("hourly", replicas=1, **{"retention.ms": "3600000"})
        self.run_cli("produce", "hourly", stdin="1\n")
        shift(8 * 3600)
        wait_until("the record has expired", lambda: self.read("hourly") == [], every=0.1)
        self.assertNotIn("clock", self.run_cli("status"))


if __name__ == "__main__":
    harness.main()
