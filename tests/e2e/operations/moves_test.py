"""Growing and shrinking a running cluster with the barnabas command."""

import os
import re
import shutil

import clicase
import harness
from harness import wait_until

PRECONDITION, TIMED_OUT = 8, 7


class MovesCase(clicase.CliTest):
    controllers = 1
    settings = {**clicase.CliTest.settings, "offsets.topic.num.partitions": 3}
    # The default reserve would make each plan depend on this machine's free disk space.
    controller_settings = {"balance.disk.reserve.bytes": 0}

    def fill(self, topic, records=200):
        self.run_cli("produce", topic, "-z", "none", stdin=("x" * 1000 + "\n") * records)

    def replicas(self, topic):
        return [partition["replicas"] for partition in self.cluster.partitions(topic)]

    def directories(self, broker, topic):
        names = os.listdir(os.path.join(self.cluster.directory, f"broker-{broker}"))
        return [name for name in names if re.fullmatch(rf"{topic}-\d+", name)]


class GrowAndShrink(MovesCase):
    controllers = 3

    def test_a_cluster_under_load_grows_and_replaces_a_live_and_a_dead_broker(self):
        cluster = self.cluster
        cluster.create("load", partitions=6, min_insync_replicas=2)
        cluster.create("cached", partitions=4, acks_durability="replicated")
        self.fill("cached")
        self.run_cli("group", "seek", "readers", "--topic", "cached", "--to", "end", "--execute")
        producer = self.produce("load", "--seconds", "600", "--rate", "200")
        producer.wait_progress()
        error = self.problem("node", "decommission", 1, exit_code=PRECONDITION)
        self.assertRegex(error["came_back"], "__consumer_offsets-0.* load-5: too few other brokers")

        for _ in range(2):
            cluster.restart(cluster.add("broker"))
        wait_until("five brokers run", lambda: [
            broker["state"] for broker in self.asked("node", "list")["brokers"]] == ["running"] * 5)
        self.assertIn("broker 5 has no replicas", self.run_cli("doctor", cluster.bootstrap.split(",")[0]))
        self.run_cli("balance", stdin="", exit_code=PRECONDITION)
        plan = self.asked("balance", "--yes", "--throttle", "1kB", "--no-wait")
        self.assertEqual(sorted(broker["after"]["replicas"] for broker in plan["brokers"]), [7, 8, 8, 8, 8])
        self.assertIn("being moved", self.run_cli("status"))
        active = cluster.active_controller()
        cluster.kill(active)
        self.run_cli("balance", "--yes", "--throttle", "off")
        cluster.restart(active)
        self.assertEqual([broker["replicas"] for broker in self.asked("node", "list")["brokers"]],
                         [broker["after"]["replicas"] for broker in plan["brokers"]])
        self.assertEqual(self.asked("balance", "--plan")["moves"], [])

        self.run_cli("node", "decommission", 1, "--throttle", "1", "--timeout", "1s", exit_code=TIMED_OUT)
        self.run_cli("node", "decommission", 1, "--cancel")
        self.assertEqual(self.asked("partition", "moves")["moves"], [])
        live, dead = cluster.node("broker", 1), cluster.node("broker", 2)
        cluster.kill(dead)
        for _ in range(2):
            self.assertEqual(self.asked("node", "decommission", 1, 2)["state"], "decommissioned")
        wait_until("the live broker has stopped by itself", lambda: not live.alive())
        self.assertEqual(self.directories(1, "load"), [])
        cluster.start(dead)
        wait_until("the dead broker is refused", lambda: "was decommissioned" in cluster.log_of(dead))
        wait_until("it has exited", lambda: not dead.alive())
        cluster.forget([live, dead])
        wait_until("the cluster is healthy", lambda: self.asked("status")["verdict"] == "healthy")

        producer.wait_progress()
        self.assert_faithful(producer.finish())
        self.assertEqual(self.run_cli("consume", "cached", "-o", "start", "-n", 200).count("x" * 1000), 200)
        self.assertEqual(self.run_cli("group", "list", "-q"), "readers\n")
        self.run_cli("verify", "load", "cached")
        shutil.rmtree(os.path.join(cluster.directory, dead.name))
        cluster.nodes.append(dead)
        cluster.restart(dead)


class PartitionMove(MovesCase):
    def test_the_replication_factor_changes_while_min_isr_is_met(self):
        self.run_cli("topic", "create", "factor", "--assign", "0=1", "--assign", "1=2", "-c", "min.insync.replicas=2")
        self.fill("factor")
        self.run_cli("partition", "move", "factor", "-r", 3, "--throttle", "1", "--no-wait")
        wait_until("the moves run", lambda: all(len(replicas) == 3 for replicas in self.replicas("factor")))
        self.fill("factor", 20)
        self.run_cli("partition", "move", "factor", "-r", 3, "--throttle", "off")
        self.assertEqual([replicas[0] for replicas in self.replicas("factor")], [1, 2])
        self.run_cli("partition", "move", "factor", "--to", 3)
        wait_until("the old replicas are deleted", lambda: not self.directories(1, "factor"))
        self.assertEqual(self.run_cli("consume", "factor", "-o", "start", "-n", 220).count("\n"), 220)

    def test_a_move_that_lacks_disk_space_waits_and_is_reported(self):
        self.run_cli("topic", "create", "large", "--assign", "0=1")
        self.fill("large")
        self.run_cli("config", "set", "--cluster", f"balance.disk.reserve.bytes={1 << 60}")
        wait_until("the size is known", lambda: "free disk space" in self.cluster.barnabas(
            "node", "decommission", 1, "--dry-run", check=False).stderr)
        error = self.problem("partition", "move", "large", "--to", 2, "--timeout", "1s", "-q", exit_code=TIMED_OUT)
        self.assertIn("large-0: broker 2 has too little free disk space", error["came_back"])
        self.assertIn("1 move is blocked", self.run_cli("doctor", self.cluster.bootstrap.split(",")[0]))
        self.run_cli("config", "set", "--cluster", "--unset", "balance.disk.reserve.bytes")
        wait_until("it has moved", lambda: self.replicas("large") == [[2]])


if __name__ == "__main__":
    harness.main()
