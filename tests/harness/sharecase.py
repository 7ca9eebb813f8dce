"""One broker with share groups, and the drop-in tools on it."""

import subprocess

from clicase import CliTest
from harness import wait_until


class ShareTest(CliTest):
    controllers, brokers = 1, 1
    settings = {"offsets.topic.num.partitions": 2, "share.coordinator.state.topic.num.partitions": 2,
                "group.share.heartbeat.interval.ms": 300}

    def queue(self, name, values, *settings, partitions=1):
        """A topic with these records, and the settings of a group of the same name that starts at the first."""
        self.create(name, partitions, self.brokers)
        self.run_cli("config", "set", "--group", name, "share.auto.offset.reset=earliest", *settings)
        self.run_cli("produce", name, "-k", "=", "-H", "trace=7", stdin="".join(f"{value}\n" for value in values))

    def take(self, name, count, *words):
        return self.run_cli("share", "consume", name, name, "-n", count, "--idle", "60s", *words).splitlines()

    def wait_lag(self, name, lag):
        wait_until(f"{name} has lag {lag}", lambda: self.asked("share", "describe", name)["lag"] == lag)

    def start_member(self, name):
        process = subprocess.Popen(
            self.cluster.tool("barnabas", "share", "consume", name, name, "--bootstrap", self.cluster.bootstrap),
            stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_until("it has partitions", lambda: self.asked("share", "describe", name)["members"][0]["assigned"])
        return process

    def drop_in(self, tool, *words, exit_code=0):
        ran = subprocess.run(self.cluster.tool("barnabas", tool, "--bootstrap-server", self.cluster.bootstrap, *words),
                             capture_output=True, text=True, timeout=100)
        self.said = ran.stderr
        self.assertEqual(ran.returncode, exit_code, ran.stdout + ran.stderr)
        return ran.stdout
