"""Apache Kafka's kafka-metadata-quorum tool adds and removes a Barnabas controller."""

import os
import subprocess
import unittest

import harness
from harness import wait_until

JARS = os.environ.get("BARNABAS_KAFKA", "")


@unittest.skipUnless(JARS, "tests/run.sh --full=long fetches Apache Kafka and sets BARNABAS_KAFKA")
class MetadataQuorum(harness.ClusterTest):
    brokers = 1

    def tool(self, *words):
        ran = subprocess.run(
            ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.path.join(JARS, "*"),
             "org.apache.kafka.tools.MetadataQuorumCommand", "--bootstrap-server", self.cluster.bootstrap, *words],
            capture_output=True, text=True, timeout=120, check=False)
        return ran.returncode, ran.stdout + ran.stderr

    def voters(self):
        return {voter["id"]: voter["directory"] for voter in self.cluster.asked("quorum", "status")["voters"]}

    def test_it_adds_a_controller_and_removes_the_active_one(self):
        node = self.cluster.add("controller")
        self.cluster.start(node)
        wait_until("it is an observer", lambda: self.cluster.asked("quorum", "status")["observers"])
        config = os.path.join(self.cluster.directory, "tool.properties")
        with open(config, "w", encoding="utf-8") as file:
            file.write(f"process.roles=controller\nnode.id={node.number}\ncontroller.listener.names=CONTROLLER\n"
                       f"listeners=CONTROLLER://127.0.0.1:{node.port}\n"
                       f"log.dirs={os.path.join(self.cluster.directory, node.name)}\n")
        code, printed = self.tool("--command-config", config, "add-controller")
        self.assertEqual((code, sorted(self.voters())), (0, [1, 2, 3, 4]), printed)

        active = self.cluster.active_controller().number
        removal = ("remove-controller", "--controller-id", str(active),
                   "--controller-directory-id", self.voters()[active])
        code, printed = self.tool(*removal)
        self.assertEqual(code, 0, printed)
        wait_until("it is no voter", lambda: active not in self.voters())
        code, printed = self.tool(*removal)
        self.assertEqual(code, 1, printed)
        self.assertIn("VoterNotFoundException", printed)


if __name__ == "__main__":
    harness.main()
