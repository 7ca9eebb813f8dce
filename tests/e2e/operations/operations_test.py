"""The steps of docs/guide/operations.md, typed as they stand there, with a `systemctl` that starts and
stops the processes of the test's own cluster."""

import os
import shutil
import subprocess
import tempfile

import harness
from harness import wait_until
from pages import blocks_of, read


class Operations(harness.ClusterTest):
    def setUp(self):
        self.cluster.barnabas("topic", "create", "board", "-p", "6", "-r", "3", "--if-not-exists")
        self.cluster.wait_in_sync("board")
        manager = os.path.join(tempfile.mkdtemp(dir=harness.temporary()), "systemctl")
        script = os.path.join(harness.ROOT, "deploy", "cluster.sh")
        with open(manager, "w", encoding="utf-8") as file:
            file.write(f'''#!/bin/bash
case $2 in barnabas-broker) node="broker 2";; barnabas-controller) node="controller 3";; esac
exec {script} ${{1/#start/restart}} $node --dir {self.cluster.directory}
''')
        os.chmod(manager, 0o755)
        path = ":".join([os.path.dirname(manager), self.cluster.bin, os.environ["PATH"]])
        self.environment = {**os.environ, "PATH": path,
                            "BARNABAS_CONTROLLERS": self.cluster.controllers}

    def members(self, kind):
        return [one["id"] for one in self.cluster.asked("quorum", "status")[kind]]

    def follow(self, heading, nth=0):
        """Types the lines of the nth block below `heading`, and expects a whole cluster behind it."""
        text = read("docs/guide/operations.md").split(f"\n## {heading}\n", 1)[1].split("\n## ", 1)[0]
        steps = [block for info, block in blocks_of(text) if info == "sh"][nth]
        controller = self.cluster.node("controller", 3)
        steps = steps.replace("/var/lib/barnabas/controller",
                              os.path.join(self.cluster.directory, controller.name))
        for line in steps.replace("10.0.0.3:9640", f"127.0.0.1:{controller.port}").splitlines():
            ran = subprocess.run(["bash", "-ec", line], capture_output=True, text=True, timeout=120,
                                 env=self.environment)
            self.assertEqual(ran.returncode, 0, f"{line}\n{ran.stdout}{ran.stderr}")
            if line.startswith("systemctl start barnabas-controller"):
                wait_until("it has introduced itself", lambda: self.members("observers") == [3])
        self.cluster.load()
        wait_until("the cluster is whole", lambda: self.cluster.barnabas(
            "status", "-q", check=False).stdout == "healthy\n", 60)

    def test_addresses(self):
        self.follow("Addresses")

    def test_may_restart(self):
        """The script in the first block has its own test, rolling_restart_test."""
        self.follow("Rolling restart", 1)

    def test_drain(self):
        self.follow("Drain a broker")

    def test_replace_the_disk_of_a_controller(self):
        controller = self.cluster.node("controller", 3)
        self.cluster.kill(controller)
        shutil.rmtree(os.path.join(self.cluster.directory, controller.name))
        self.follow("Replace a disk")
        self.assertEqual(self.members("observers"), [])

    def test_replace_a_controller_whose_files_are_damaged(self):
        self.follow("Repair a damaged controller")
        self.follow("Repair a damaged controller", 1)
        self.assertEqual(self.members("observers"), [])

    def test_change_the_set_of_controllers(self):
        self.cluster.restart(self.cluster.add("controller"))
        wait_until("it has introduced itself", lambda: self.members("observers") == [4])
        self.follow("Change the voters")
        self.assertEqual(self.members("voters"), [1, 2, 3, 4])
        # And back, for the other cases.
        added = self.cluster.node("controller", 4)
        self.cluster.barnabas("quorum", "remove", added.number)
        self.cluster.stop([added])
        self.cluster.forget([added])
        wait_until("it is forgotten", lambda: self.members("observers") == [])


if __name__ == "__main__":
    harness.main()
