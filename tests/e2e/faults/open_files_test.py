"""A shell allows 1,024 open files, for the sake of programs that call select(). Daemons that are started
from one take what they are really allowed, and serve more partitions than that."""

import resource
import subprocess
import unittest

import harness

try:
    import confluent_kafka as confluent
except ModuleNotFoundError:
    confluent = None

FROM_THE_SHELL, PARTITIONS = 256, 500


@unittest.skipIf(confluent is None, "tests/run.sh installs tests/requirements.txt")
class OpenFilesTest(harness.ClusterTest):
    controllers, brokers = 1, 1

    @classmethod
    def setUpClass(cls):
        before, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (FROM_THE_SHELL, most))
        cls.addClassCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (before, most))
        super().setUpClass()

    def test_more_partitions_than_a_shell_allows_files(self):
        self.cluster.create("many", partitions=PARTITIONS, replicas=1)
        # On a busy machine, creating this many logs can outlast the broker's session. The leader epoch
        # then changes under waiting requests, and only an idempotent producer retries without duplicates.
        producer = confluent.Producer({"bootstrap.servers": self.cluster.bootstrap, "enable.idempotence": True})
        told = []
        for partition in range(PARTITIONS):
            producer.produce("many", str(partition), partition=partition,
                             on_delivery=lambda error, message: told.append((error, message.offset())))
        self.assertEqual(producer.flush(60), 0)
        self.assertEqual(told, [(None, 0)] * PARTITIONS)
        pid = self.cluster.node("broker", 1).pid
        with open(f"/proc/{pid}/limits", encoding="ascii") as limits:
            [files] = [line.split() for line in limits if line.startswith("Max open files")]
        self.assertEqual(files[3], files[4])

    def test_a_command_that_dev_runs_gets_what_the_shell_allows(self):
        ran = subprocess.run(self.cluster.tool("barnabas", "dev", "-q", "--exec", "ulimit -Sn"),
                             capture_output=True, text=True, timeout=60)
        self.assertEqual((ran.returncode, ran.stdout), (0, f"{FROM_THE_SHELL}\n"), ran.stderr)


if __name__ == "__main__":
    harness.main()
