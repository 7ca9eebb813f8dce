"""The scripts that people and other tests start clusters with."""

import fcntl
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import unittest

import harness
import processes
import wire
from harness import wait_until
from pages import blocks

DEPLOY = os.path.join(harness.ROOT, "deploy")


def fake_bazel(binaries):
    """An environment whose bazel has built everything already, and the file in which it notes
    what it is asked: the compiler's part would take minutes."""
    directory = tempfile.mkdtemp(dir=harness.temporary())
    noted, output = os.path.join(directory, "asked"), os.path.join(directory, "out")
    for name, package in harness.BINARIES.items():
        os.makedirs(os.path.join(output, package), exist_ok=True)
        os.symlink(os.path.join(binaries, name), os.path.join(output, package, name))
    fake = os.path.join(directory, "bazel")
    with open(fake, "w", encoding="utf-8") as file:
        file.write(f'#!/bin/sh\necho "$@" >>{noted}\n[ "$1" = build ] || echo {output}\n')
    os.chmod(fake, 0o755)
    return {**os.environ, "BARNABAS_BAZEL": fake}, noted


class ClusterScript(unittest.TestCase):
    def setUp(self):
        self.bin = harness.binaries()
        self.directory = os.path.join(tempfile.mkdtemp(dir=harness.temporary()), "c")
        self.addCleanup(self.run_script, "down", "--dir", self.directory, check=False)

    def run_script(self, *words, check=True):
        ran = subprocess.run([os.path.join(DEPLOY, "cluster.sh"), *map(str, words)],
                             capture_output=True, text=True, timeout=120)
        if check:
            self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran

    def up(self, *words, directory=None, brokers=3):
        first = harness.free_ports(3 + brokers)
        return self.run_script("up", "--dir", directory or self.directory, "--bin", self.bin,
                               "--controller-port", first, "--kafka-port", first + 3, "--brokers",
                               brokers, *words)

    def status(self):
        return json.loads(self.run_script("status", "--dir", self.directory, "--format",
                                          "json").stdout)

    def node(self, role, number):
        return next(n for n in self.status()["nodes"] if (n["role"], n["id"]) == (role, number))

    def test_up_prints_where_the_cluster_is_and_returns_when_it_takes_writes(self):
        printed = dict(line.split("=", 1) for line in self.up().stdout.splitlines())
        self.assertEqual(sorted(printed), ["BOOTSTRAP", "CONTROLLERS"])
        port = int(printed["BOOTSTRAP"].split(",")[0].rsplit(":", 1)[1])
        self.assert_takes_writes(port, "first")
        for number in (1, 2, 3):
            self.run_script("kill", "controller", number, "--dir", self.directory)
        self.run_script("up", "--dir", self.directory, "--bin", self.bin)
        self.assert_takes_writes(port, "second")
        # Also what was there before has its leaders then.
        self.run_script("kill", "all", "--dir", self.directory)
        printed = self.run_script("up", "--dir", self.directory, "--bin", self.bin).stdout
        one = wire.batch(wire.record(b"one"))
        answers = {partition: set() for partition in range(3)}
        for broker in re.search("BOOTSTRAP=(.*)", printed)[1].split(","):
            with wire.Connection(int(broker.rsplit(":", 1)[1])) as connection:
                for partition, said in answers.items():
                    said.add(connection.produce_error("first", one, partition=partition))
        self.assertTrue(all(0 in said for said in answers.values()), answers)

    def assert_takes_writes(self, port, topic):
        """Now: everything is asked once."""
        # A broker keeps a request for a controller that is not there yet, so it says more itself.
        for number in (1, 2, 3):
            with open(os.path.join(self.directory, f"broker-{number}", "metrics.address"),
                      encoding="ascii") as file:
                health = http.client.HTTPConnection(file.read().strip(), timeout=20)
            self.addCleanup(health.close)
            health.request("GET", "/healthz/ready")
            self.assertIn('"reasons":[]', health.getresponse().read().decode())
        with wire.Connection(port) as connection:
            self.assertEqual(connection.create_topic(topic, partitions=3, replicas=3), (0, ""))
            # It leads one of the three.
            one = wire.batch(wire.record(b"one"))
            self.assertIn(0, [connection.produce_error(topic, one, partition=p) for p in range(3)])

    def test_wipe_deletes_what_the_cluster_made_and_nothing_else(self):
        self.up(brokers=1)
        mine = ["broker-1.notes", "log/mine.out", "mine/broker-1"]
        os.mkdir(os.path.join(self.directory, "mine"))
        for name in mine:
            open(os.path.join(self.directory, name), "w", encoding="ascii").close()
        self.run_script("down", "--wipe", "--dir", self.directory)
        self.assertEqual(sorted(os.path.relpath(os.path.join(place, name), self.directory)
                                for place, _, names in os.walk(self.directory) for name in names), mine)

    def test_kill_pause_resume_and_restart_do_that_to_one_process(self):
        self.up()
        before = self.status()["nodes"]
        self.assertEqual({node["state"] for node in before}, {"running"})
        self.assertTrue(all(node["rss_kib"] > 0 for node in before))
        where = ("--dir", self.directory)
        self.run_script("pause", "broker", 2, *where)
        wait_until("it is paused", lambda: self.node("broker", 2)["state"] == "paused", 5)
        self.run_script("resume", "broker", 2, *where)
        wait_until("it runs", lambda: self.node("broker", 2)["state"] == "running", 5)
        self.run_script("kill", "broker", 2, *where)
        self.assertIn(self.node("broker", 2)["state"], ("dead", "stopped"))
        self.assertEqual(self.run_script("kill", "broker", 2, *where, check=False).returncode, 1)
        self.run_script("restart", "broker", 2, *where)
        after = self.node("broker", 2)
        self.assertEqual(after["state"], "running")
        self.assertNotEqual(after["pid"], next(n["pid"] for n in before
                                               if (n["role"], n["id"]) == ("broker", 2)))
        others = [n["pid"] for n in self.status()["nodes"] if (n["role"], n["id"]) != ("broker", 2)]
        self.assertEqual(others, [n["pid"] for n in before if (n["role"], n["id"]) != ("broker", 2)])
        self.run_script("down", *where)
        self.assertEqual({n["state"] for n in self.status()["nodes"]}, {"stopped"})
        for node in before:
            self.assertFalse(processes.state(node["pid"], processes.started(node["pid"]) or 0)
                             == "running" and self.is_daemon(node["pid"]))

    @staticmethod
    def is_daemon(pid):
        try:
            with open(f"/proc/{pid}/comm", encoding="ascii") as file:
                return file.read().startswith("barnabas")
        except OSError:
            return False

    def test_status_is_a_table_for_people_and_json_for_scripts(self):
        up = self.up("--set", "group.initial.rebalance.delay.ms=5", brokers=2)
        where = dict(line.split("=", 1) for line in up.stdout.splitlines())
        self.run_script("kill", "broker", 2, "--dir", self.directory)
        told = self.status()
        self.assertEqual((told["bootstrap"], told["controllers"]),
                         (where["BOOTSTRAP"], where["CONTROLLERS"]))
        self.assertEqual([(n["role"], n["id"]) for n in told["nodes"]],
                         [("controller", 1), ("controller", 2), ("controller", 3), ("broker", 1),
                          ("broker", 2)])
        table = self.run_script("status", "--dir", self.directory).stdout.splitlines()
        for word in ("role", "id", "pid", "port", "state", "RSS"):
            self.assertIn(word, table[0])
        for node, row in zip(told["nodes"], table[1:], strict=True):
            self.assertEqual(row.split()[:5], [
                node["role"], str(node["id"]), str(node["pid"] or "-"), str(node["port"]),
                node["state"]])
        for node in told["nodes"][:-1]:
            self.assertEqual(open(f"/proc/{node['pid']}/comm", encoding="ascii").read().strip(),
                             f"barnabas-{node['role']}"[:15])
        # What --set said holds.
        asked = subprocess.run(
            [os.path.join(self.bin, "barnabas"), "config", "get", "--node", "1",
             "group.initial.rebalance.delay.ms", "--format", "json", "--controllers", where["CONTROLLERS"]],
            check=True, timeout=30, capture_output=True)
        config, = json.loads(asked.stdout)["configs"]
        self.assertEqual((config["value"], config["source"]), ("5", "file"))

    def test_what_a_killed_broker_had_is_there_when_it_is_restarted(self):
        printed = dict(line.split("=", 1) for line in self.up(brokers=1).stdout.splitlines())
        barnabas = os.path.join(self.bin, "barnabas")
        environment = {**os.environ, "BARNABAS_CONTROLLERS": printed["CONTROLLERS"]}

        def run(*words, **options):
            return subprocess.run([barnabas, *words], check=True, timeout=60, capture_output=True,
                                  env=environment, **options).stdout

        run("topic", "create", "kept", "-p", "1", "-r", "1")
        run("produce", "kept", input=b"one\ntwo\n")
        self.run_script("kill", "broker", 1, "--dir", self.directory)
        self.run_script("restart", "broker", 1, "--dir", self.directory)
        self.assertEqual(run("consume", "kept", "-o", "start", "-n", "2"), b"one\ntwo\n")
        # SIGKILL it was: SIGTERM would have left a clean stop behind.
        said = subprocess.run(["grep", "-rahs", " partitions after ", self.directory],
                              capture_output=True, text=True).stdout
        self.assertIn("after an unclean stop", said)

    def test_build_names_the_configuration_and_runs_what_came_out(self):
        environment, noted = fake_bazel(self.bin)
        first = harness.free_ports(4)
        words = ["up", "--dir", self.directory, "--controllers", "1", "--brokers", "1",
                 "--controller-port", str(first), "--kafka-port", str(first + 1)]

        def up(*more):
            return subprocess.run([os.path.join(DEPLOY, "cluster.sh"), *words, *more], check=True,
                                  timeout=300, capture_output=True, text=True, env=environment)

        up("--build", "asan")
        with open(noted, encoding="utf-8") as file:
            self.assertEqual(file.read().splitlines(), [
                "build --config=asan //controller:barnabas-controller //broker:barnabas-broker "
                "//cli:barnabas", "info --config=asan bazel-bin"])
        os.remove(noted)
        self.run_script("down", "--dir", self.directory)
        up()  # optimized, where nothing is said and nothing runs
        with open(noted, encoding="utf-8") as file:
            self.assertIn("build //controller:", file.read())
        os.remove(noted)
        up()
        self.assertFalse(os.path.exists(noted), "what runs is not built again")
        self.assertEqual({n["state"] for n in self.status()["nodes"]}, {"running"})
        self.assertEqual(self.status()["bin"], os.path.join(self.directory, "bin"))

    def test_the_block_of_the_readme_can_be_typed(self):
        block = "".join(text for _, text in blocks("README.md") if "deploy/cluster.sh" in text)
        first = harness.free_ports(6)
        here = {"/tmp/c1": self.directory, "19640": str(first), "19092": str(first + 3)}
        typed = re.sub("|".join(here), lambda match: here[match[0]], block)
        environment, _ = fake_bazel(self.bin)
        ran = subprocess.run(["bash", "-exc", typed], cwd=harness.ROOT, env=environment,
                             capture_output=True, text=True, timeout=120)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        self.assertEqual([(node["port"], node["state"]) for node in self.status()["nodes"]],
                         [(port, "stopped") for port in range(first, first + 6)])

    def test_clusters_stand_side_by_side(self):
        other = self.directory + "-other"
        self.addCleanup(self.run_script, "down", "--dir", other, check=False)
        self.up(brokers=1)
        self.up(directory=other, brokers=1)
        self.run_script("down", "--dir", other)
        self.assertEqual({n["state"] for n in self.status()["nodes"]}, {"running"})

    def test_a_busy_port_is_named_with_its_holder_and_nothing_is_left_running(self):
        with socket.socket() as holder:
            holder.bind(("127.0.0.1", 0))
            holder.listen()
            port = holder.getsockname()[1]
            ran = self.run_script("up", "--dir", self.directory, "--bin", self.bin, "--kafka-port",
                                  port, "--controller-port", harness.free_ports(3), check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertIn(f"port {port} is held by pid {os.getpid()}", ran.stderr)
        self.assertEqual({n["state"] for n in self.status()["nodes"]}, {"stopped"})
        # What never had data is not held to its first ports.
        self.up(brokers=1)
        self.assertEqual({n["state"] for n in self.status()["nodes"]}, {"running"})

    def test_a_second_up_finds_what_runs_and_refuses_contradictions(self):
        self.up(brokers=1)
        pids = [n["pid"] for n in self.status()["nodes"]]
        again = ("up", "--dir", self.directory, "--bin", self.bin)
        self.assertEqual(self.run_script(*again).stderr, "")
        self.assertEqual([n["pid"] for n in self.status()["nodes"]], pids)
        told = self.run_script(*again, "--set", "group.initial.rebalance.delay.ms=7").stderr
        self.assertIn("broker-1 ran already", told)
        self.assertNotIn("controller", told)
        self.assertIn("deploy/cluster.sh restart", told)
        ran = self.run_script("up", "--dir", self.directory, "--bin", self.bin, "--brokers", 3,
                              check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("--brokers 1", ran.stderr)

    def test_a_broker_that_does_not_start_is_reported_in_its_own_words(self):
        ran = self.run_script("up", "--dir", self.directory, "--bin", self.bin, "--set",
                              "no.such.key=1", "--controller-port", harness.free_ports(6),
                              "--kafka-port", harness.free_ports(12) + 6, check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("no.such.key", ran.stderr)
        self.assertEqual({n["state"] for n in self.status()["nodes"]}, {"stopped"})

    def test_a_pid_that_belongs_to_somebody_else_by_now_is_left_alone(self):
        self.up(brokers=1)
        path = os.path.join(self.directory, "cluster.json")
        bystander = subprocess.Popen(["sleep", "60"])
        self.addCleanup(bystander.kill)
        with open(path, encoding="utf-8") as file:
            state = json.load(file)
        real = next(n for n in state["nodes"] if n["role"] == "broker")
        identity = (real["pid"], real["start"])
        real["pid"] = bystander.pid  # as if the broker had died and its pid been given away
        with open(path, "w", encoding="utf-8") as file:
            json.dump(state, file)
        self.run_script("kill", "broker", 1, "--dir", self.directory, check=False)
        self.assertIsNone(bystander.poll())
        processes.send(*identity, signal.SIGKILL)


class QuickstartScript(unittest.TestCase):

    def setUp(self):
        """Away from the checkout, so that `q` is a directory there."""
        binaries = harness.binaries()
        self.environment, self.asked_of_bazel = fake_bazel(binaries)
        self.place = tempfile.mkdtemp(dir=harness.temporary())
        self.binaries = os.path.relpath(binaries, self.place)
        self.directory = os.path.join(self.place, "q")
        self.script = os.path.join(DEPLOY, "quickstart.sh") + " --dir q"
        self.addCleanup(self.type, self.script + " --stop")

    def type(self, line):
        return subprocess.run(["bash", "-ec", line], cwd=self.place, env=self.environment,
                              capture_output=True, text=True, timeout=150)

    def show(self, line):
        """What a run prints, in which the main job was done."""
        ran = self.type(line)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        print(ran.stdout)
        for words in ("with SIGKILL after", "150,000 of 150,000 lines acknowledged",
                      "where it led, produce stood still for",
                      "read      150,000 lines back: 0 lost, 0 twice, 0 altered, 0 out of order, "
                      "0 never sent", "every acknowledged line is there exactly as sent",
                      "all replicas in sync again"):
            self.assertIn(words, ran.stdout)
        self.assert_led_by_others_afterwards(ran.stdout)
        sums = re.findall(r"sha256 (?:acknowledged|read back) +([0-9a-f]{64})\n", ran.stdout)
        self.assertEqual((len(sums), len(set(sums))), (2, 1), ran.stdout)
        return ran.stdout

    def test_it_shows_the_main_job_and_each_line_that_it_says_to_type_next_works(self):
        first = harness.free_ports(6)
        ports = f" --controller-port {first} --kafka-port {first + 3}"
        with socket.socket() as holder:
            holder.bind(("127.0.0.1", 0))
            holder.listen()
            ran = self.type(f"{self.script}{ports} --kafka-port {holder.getsockname()[1]}")
            self.assertEqual(ran.returncode, 1)
            self.assertIn(f"is held by pid {os.getpid()}", ran.stderr)
        self.assertFalse(os.path.exists(self.asked_of_bazel), "built for ports that are taken")
        said = self.show(self.script + ports)
        self.assertIn("started   6 processes", said)
        export, *client, again, stop = re.findall(
            r"^  (.+)$", said.split("The cluster runs on", 1)[1], re.MULTILINE)
        self.assertEqual(len(client), 4, said)
        for line in client:
            ran = self.type(f"{export}\n{line}")
            self.assertEqual(ran.returncode, 0, f"{line}\n{ran.stdout}{ran.stderr}")

        os.remove(self.asked_of_bazel)
        self.assertIn("found     the cluster", self.show(again))
        self.assertFalse(os.path.exists(self.asked_of_bazel), "what runs is not built again")

        identities = self.identities()
        self.assertEqual(len(identities), 6)
        with open(os.path.join(self.directory, "lock"), "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("another quickstart.sh or cluster.sh", self.type(stop).stderr)
        self.assertIn("stopped", self.type(stop).stdout)
        self.assertEqual({processes.state(*identity) for identity in identities}, {"dead"})
        self.assertTrue(os.path.exists(os.path.join(self.directory, "broker-1", "board-0")))

        # Its data keeps its ports.
        ran = self.type(f"{self.script} --kafka-port {first + 4}")
        self.assertEqual(ran.returncode, 1)
        self.assertIn(f"holds a cluster with --kafka-port {first + 3}", ran.stderr)
        with socket.create_server(("127.0.0.1", first + 3)):
            self.assertRegex(self.type(self.script).stderr, "next: +free the port; .* --fresh")

        old = os.path.join(self.directory, "broker-1", "old")
        open(old, "w", encoding="ascii").close()
        said = self.show(f"{self.script}{ports} --fresh --bin {self.binaries}")
        self.assertIn("deleted its data", said)
        self.assertIn("started   6 processes", said)
        self.assertFalse(os.path.exists(old))
        self.assertFalse(os.path.exists(self.asked_of_bazel), "built in spite of --bin")
        self.assertIn("deleted its data", self.type(f"{stop.split('#')[0]} --fresh").stdout)
        self.assertFalse(os.path.exists(self.directory))

    def test_the_three_released_binaries_are_enough(self):
        first = harness.free_ports(6)
        line = f"{self.script} --controller-port {first} --kafka-port {first + 3} --bin ."
        self.assertIn("it lacks barnabas-controller", self.type(line).stderr)
        for name in ("barnabas", "barnabas-broker", "barnabas-controller"):
            os.symlink(os.path.join(self.binaries, name), os.path.join(self.place, name))
        self.assertIn("numbered lines", self.show(line))
        self.assertIn("found     the cluster", self.show(line))
        self.assertFalse(os.path.exists(self.asked_of_bazel))

    def assert_led_by_others_afterwards(self, said):
        """Of what the killed broker led, and of nothing else."""
        victim, led = re.search(r"killed    broker (\d) with SIGKILL after [\d,]+ lines were "
                                r"acknowledged; it led partition ([\d, ]+)\n", said).groups()
        leaders = re.findall(r"partition (\d): leader (\d) before, (\d) after", said)
        self.assertEqual(len(leaders), 3, said)
        for partition, before, after in leaders:
            self.assertEqual(before == victim, partition in led.split(", "), said)
            self.assertNotEqual(after, victim, said)

    def identities(self):
        with open(os.path.join(self.directory, "cluster.json"), encoding="utf-8") as file:
            return [(node["pid"], node["start"]) for node in json.load(file)["nodes"] if node["pid"]]


if __name__ == "__main__":
    harness.main()
