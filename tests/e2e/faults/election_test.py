"""After a crash of all replicas, an election waits for a second log until an operator forces it."""

import glob
import os
import shutil

import harness
import logfiles
from harness import wait_until


class ForcedElection(harness.ClusterTest):
    controllers, brokers = 1, 2

    def reasons(self):
        return "\n".join(self.cluster.asked("status", check=False)["reasons"])

    def test_the_wait_is_named_and_the_longer_copy_is_kept_after_a_forced_election(self):
        self.force_election("t", "delete")

    def test_of_a_compacted_log_only_the_records_that_the_leader_lacks_are_kept(self):
        self.force_election("compacted", "compact")

    def force_election(self, topic, policy):
        cluster = self.cluster
        cluster.create(topic, replicas=2, min_insync_replicas=2, cleanup_policy=policy)
        cluster.barnabas("produce", topic, "-k", ":", stdin="a:on-both\n")
        longer = cluster.leader_node(topic)
        shorter = cluster.node("broker", 3 - longer.number)
        cluster.kill(shorter)
        wait_until("the ISR shrinks", lambda: cluster.partitions(topic)[0]["in_sync"] == [longer.number])
        cluster.barnabas("produce", topic, "-k", ":", "--acks", "1", stdin="b:on-one\n")
        cluster.kill(longer)
        cluster.restart(shorter)

        advice = (f"start broker {longer.number}, or accept a possible loss with "
                  f"barnabas topic elect {topic}:0")
        wait_until("status names the wait", lambda: advice in self.reasons())
        self.assertNotEqual(cluster.barnabas("status", check=False).returncode, 0)
        doctor = cluster.barnabas("doctor", f"127.0.0.1:{shorter.port}", check=False)
        self.assertNotEqual(doctor.returncode, 0)
        self.assertIn("waits for a second replica", doctor.stdout)
        self.assertEqual(cluster.asked("topic", "elect", f"{topic}:0", "--unclean", "--yes")["partitions"],
                         [{"topic": topic, "partition": 0, "leader": shorter.number}])

        cluster.restart(longer)
        cluster.wait_in_sync(topic)
        wait_until("status names the copy",
                   lambda: f"broker {longer.number} has set aside records" in self.reasons())
        data = os.path.dirname(logfiles.partition_directory(cluster, longer.number, topic, 0))
        [kept] = glob.glob(os.path.join(data, f"{topic}-0.*-tail-kept"))
        dump = cluster.barnabas("log", "dump", "--records", kept).stdout
        self.assertIn("on-one", dump)
        self.assertNotIn("on-both", dump)
        shutil.rmtree(kept)
        wait_until("the cluster is healthy", lambda: self.reasons() == "")
        cluster.barnabas("topic", "delete", topic, "--yes")

    def test_a_follower_of_an_emptied_partition_rejoins_after_a_forced_election(self):
        cluster = self.cluster
        cluster.create("emptied", replicas=2, min_insync_replicas=2)
        cluster.barnabas("produce", "emptied", stdin="deleted\n")
        cluster.barnabas("topic", "trim", "emptied", "--before", "end", "--yes")
        first, second = cluster.of("broker")
        cluster.kill(first)
        cluster.kill(second)
        cluster.restart(first)
        wait_until("status names the wait", lambda: "barnabas topic elect" in self.reasons())
        cluster.barnabas("topic", "elect", "--all", "--unclean", "--yes")
        cluster.restart(second)
        cluster.wait_in_sync("emptied")
        cluster.barnabas("produce", "emptied", stdin="new\n")
        cluster.barnabas("topic", "delete", "emptied", "--yes")


if __name__ == "__main__":
    harness.main()
