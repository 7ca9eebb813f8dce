"""The Debian package under systemd, beside a second cluster that must not notice. It needs root.

    PYTHONPATH=tests/harness:tests/containers python3 tests/package/systemd_test.py

BARNABAS_RELEASE_BIN names the binaries of the release to upgrade from.
"""

import fcntl
import json
import re
import signal
import unittest

import pages
import podman
import systemd_machines
from harness import wait_until
from systemd_machines import Machine

RECIPE = "docs/guide/secure-cluster.md"
START = "systemctl enable --now barnabas-controller barnabas-broker"
ROLES = ("controller", "broker")


def code_blocks(kind):
    return "".join(text for found, text in pages.blocks(RECIPE) if found == kind)


class SystemdTest(podman.PodmanTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.neighbour = Machine("neighbour")
        cls.addClassCleanup(cls.neighbour.remove)
        cls.neighbour.boot()
        cls.neighbour.install()
        cls.neighbour.run(f"{START}; echo neighbour | barnabas produce notes")

    def tearDown(self):
        self.assertEqual(self.neighbour.run("barnabas status --quiet; barnabas consume notes -o start -e --quiet"),
                         "healthy\nneighbour\n")
        self.assertEqual([self.neighbour.show(role, "NRestarts") for role in ROLES], ["0", "0"])

    def new_machine(self, name, package="current"):
        machine = Machine(name)
        self.addCleanup(machine.remove)
        machine.boot()
        machine.install(package)
        return machine


class OneMachine(SystemdTest):
    def setUp(self):
        self.machine = self.new_machine("kafka1")
        self.assertEqual([self.machine.show(role, "ActiveState") for role in ROLES], ["inactive", "inactive"])
        # Nothing waits in between: a start returns once the daemon serves.
        self.machine.run(f"{START}; echo kept | barnabas produce notes")

    def assert_has_the_record(self):
        self.assertEqual(self.machine.output("barnabas", "consume", "notes", "-o", "start", "-e"), "kept\n")

    def assert_fails_for_good(self, role, message):
        self.machine.run(f"systemctl stop barnabas-{role}; ! systemctl start barnabas-{role}")
        self.assertEqual([self.machine.show(role, name) for name in ("ActiveState", "ExecMainStatus", "NRestarts")],
                         ["failed", "78", "0"])
        self.assertIn(f"barnabas-{role}", self.machine.run("systemctl --failed"))
        self.assertIn(message, self.machine.journal(role))

    def test_the_units_serve_in_their_sandboxes_and_a_purge_keeps_the_data(self):
        machine = self.machine
        status = json.loads(machine.run("barnabas status --format json"))
        self.assertEqual(status["verdict"], "healthy")
        self.assertNotRegex(str(status["warnings"]), "temporary_directory|machine")
        process = machine.run(f"cd /proc/{machine.show('broker', 'MainPID')}; cat status")
        for line in ("CapBnd:\t0000000000000000", "NoNewPrivs:\t1"):
            self.assertIn(line, process)
        machine.run("systemctl start barnabas-console")
        wait_until("the console serves", lambda: machine.execute("curl", "-f", "localhost:9680").returncode == 0)

        machine.run("echo KAFKA_BROKER_RACK=attic >>/etc/barnabas/broker.env; systemctl restart barnabas-broker")
        self.assertIn("attic", machine.run("barnabas status"))
        self.assertIn("the data in /var/lib/barnabas is kept", machine.run("dpkg --purge barnabas"))
        for role in ROLES:
            self.assertEqual(machine.show(role, "MainPID"), "0")
            self.assertRegex(machine.run(f"cat /var/lib/barnabas/{role}/logs/barnabas-*.log"), r"\] stopped\n$")
        machine.install()
        machine.run(START)
        self.assert_has_the_record()

    def test_a_killed_or_frozen_daemon_is_started_again(self):
        for role in ROLES:
            self.machine.add_drop_in(role, "WatchdogSec=5", "WatchdogSignal=SIGKILL")
            self.machine.run(f"systemctl restart barnabas-{role}")
            for restarts, name in enumerate(("KILL", "STOP"), start=1):
                self.machine.run(f"kill -{name} {self.machine.show(role, 'MainPID')}")
                self.machine.wait_until(role, "NRestarts", str(restarts))
                self.machine.wait_until(role, "ActiveState", "active")
            self.assertIn("Watchdog timeout", self.machine.journal(role))
        self.assert_has_the_record()

    def test_a_wrong_setting_is_not_tried_again(self):
        self.machine.run("cp -a /etc/barnabas good")
        for role in ("broker", "controller"):
            for key, value, message in (("no.such.key", "1", "no.such.key"), ("log.dirs", "/home/data", "ProtectHome")):
                self.machine.set(role, key, value)
                self.assert_fails_for_good(role, message)
                self.machine.run("cp -a good/. /etc/barnabas")
        self.machine.set("broker", "node.id", "2")
        self.assert_fails_for_good("broker", "belongs to node 1")
        self.machine.run(f"cp -a good/. /etc/barnabas; {START}")
        self.assert_has_the_record()

    def test_a_wrong_option_of_the_console_is_not_tried_again(self):
        self.machine.run("echo CONSOLE_OPTIONS=--no-such >>/etc/barnabas/console.env; systemctl start barnabas-console")
        self.machine.wait_until("console", "ActiveState", "failed")
        self.assertEqual(self.machine.show("console", "NRestarts"), "0")

    def test_data_in_the_private_tmp_is_refused(self):
        for role, directory in (("broker", "/tmp/kraft-broker-logs"), ("controller", "/var/tmp/metadata")):
            self.machine.set(role, "log.dirs", directory)
            self.assertIn(f"warning: /etc/barnabas/{role}.properties", self.machine.install())
            self.assert_fails_for_good(role, f"cannot keep data in {directory}")
            self.assertIn(f"{directory} is a temporary directory",
                          self.machine.run(f"barnabas config check /etc/barnabas/{role}.properties"))

    def test_the_errors_for_another_disk_lead_to_a_running_broker(self):
        machine = self.machine
        machine.set("broker", "log.dirs", "/data/barnabas")
        self.assert_fails_for_good("broker", "add ReadWritePaths=/data/barnabas")
        machine.run("mkdir -p /data/barnabas")
        machine.add_drop_in("broker", "ReadWritePaths=/data/barnabas")
        owner = machine.run("stat -c %u:%g /var/lib/barnabas").strip()
        self.assert_fails_for_good("broker", f"Make {owner} the owner of /data/barnabas")
        machine.run(f"cp -r /var/lib/barnabas/broker/. /data/barnabas; chown -R {owner} /data/barnabas; {START}")
        self.assert_has_the_record()

    def test_a_crash_loop_keeps_the_earlier_log_and_ends_with_its_cause(self):
        machine = self.machine
        machine.add_drop_in("broker", "RestartSec=0")
        machine.run("systemctl stop barnabas-broker\n"
                    "systemd-run --unit=squatter python3 -m http.server --bind 127.0.0.1 9703")
        wait_until("the port is taken", lambda: machine.execute("curl", "127.0.0.1:9703").returncode == 0)
        machine.run("systemctl start --no-block barnabas-broker")
        wait_until("it has failed often", lambda: int(machine.show("broker", "NRestarts")) > 70, 120, every=0.2)
        machine.run("grep ' serves ' /var/lib/barnabas/broker/logs/barnabas-*.log; systemctl stop squatter")
        machine.wait_until("broker", "ActiveState", "active")
        self.assertEqual(machine.run("ls /var/lib/barnabas/broker/logs/barnabas-*.log | wc -l"), "64\n")
        self.assert_has_the_record()

    def test_a_recovery_may_outlast_the_start_timeout(self):
        machine = self.machine
        machine.run("systemctl stop barnabas-broker")
        machine.add_drop_in("broker", "TimeoutStartSec=5")
        segment = machine.run("ls /var/lib/barnabas/broker/notes-0/*.log").strip()
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        with open(f"/proc/{machine.inspect()['State']['Pid']}/root{segment}", "rb") as file:
            fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)  # the broker's open() waits for it
            machine.run("systemctl start --no-block barnabas-broker; sleep 8")
            self.assertNotIn("timed out", machine.journal("broker"))
            self.assertRegex(machine.show("broker", "StatusText"), "^recovering")
        machine.wait_until("broker", "ActiveState", "active")
        machine.wait_until("broker", "StatusText", "")
        self.assertEqual(machine.show("broker", "NRestarts"), "0")
        self.assert_has_the_record()


class ThreeMachines(SystemdTest):
    """The machines share this kernel, which the cluster finds out."""

    def install(self, package):
        self.nodes = [self.new_machine(f"kafka{number}", package) for number in (1, 2, 3)]
        self.admin = self.new_machine("admin", package)

    def follow_the_recipe(self):
        self.assertIn("\nfirst order\n", self.admin.run(code_blocks("bash"), seconds=300))

    def processes(self):
        return {(node.name, role, node.show(role, "MainPID")) for node in self.nodes for role in ROLES}

    def warnings(self):
        return "\n".join(json.loads(self.admin.output("barnabas", "status", "--format", "json"))["warnings"])

    def wait_for_shared_machine(self):
        wait_until("status shows the shared machine", lambda: re.search(
            r"(?s)replicas_share_machine: \d+ partitions.*voters_share_machine: 3 of 3 voters", self.warnings()))
        self.assertIn("replicas_share_machine", self.admin.run("barnabas doctor kafka1:9092"))

    def test_the_recipe_works_on_machines_that_have_run_alone(self):
        self.install("current")
        self.nodes[0].run(START)
        self.admin.run(code_blocks("sh"))
        self.follow_the_recipe()
        self.wait_for_shared_machine()

    @unittest.skipUnless(systemd_machines.RELEASE_BINARIES, "needs BARNABAS_RELEASE_BIN")
    def test_the_previous_package_is_upgraded_under_load(self):
        self.install("release")
        self.follow_the_recipe()
        before, settings = self.processes(), self.nodes[0].run("cat /etc/barnabas/*")
        self.admin.run("""
            barnabas topic create load --partitions 6
            barnabas acl add alice --producer --topic load
            cat >load.sh <<'END'
for ((n = 1; ; n++)); do echo $n; echo $n >>sent; sleep 0.02; [[ ! -e stop ]] || break; done |
  kcat -F alice.conf -E -P -t load -X enable.idempotence=true
END
            systemd-run --unit=load --remain-after-exit --same-dir bash load.sh""")
        for machine in (*self.nodes, self.admin):
            self.assertIn("keep the old version", machine.install())
        self.assertEqual((self.processes(), self.nodes[0].run("cat /etc/barnabas/*")), (before, settings))

        self.admin.run("/usr/share/barnabas/rolling_restart.py --broker 'ssh {host} systemctl restart barnabas-broker' "
                       "--controller 'ssh {host} systemctl restart barnabas-controller'", seconds=600)
        self.assertEqual(self.processes() & before, set())
        for node, role in ((node, role) for node in self.nodes for role in ROLES):
            self.assertEqual([node.show(role, name) for name in ("NRestarts", "NeedDaemonReload")], ["0", "no"])
        self.admin.run("barnabas upgrade finalize; touch stop")
        wait_until("the producer ends", lambda: "running" not in self.admin.run("systemctl show -p SubState load"))
        self.admin.run("systemctl is-active load; barnabas consume load -o start -e | sort -n | cmp - sent")
        self.wait_for_shared_machine()


if __name__ == "__main__":
    systemd_machines.main()
