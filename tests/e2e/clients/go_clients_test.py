"""kafka-go and Sarama: every codec, consumer groups, and the batches that only these clients write or trip over."""

import os
import subprocess
import time

import datapath
import harness
from datapath import Partition, Record
from fetched import HOME, needs
from groupcase import GroupTest
from harness import wait_until

CLIENTS = ("kafka-go", "sarama")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
NOW, DAY = int(time.time() * 1000), 86_400_000


@needs("goclient")
class GoClients(harness.ClusterTest):
    controllers = 1
    settings = {**GroupTest.settings, "log.cleaner.backoff.ms": 50}

    def go(self, client, action, topic, *words):
        """The (offset, key, timestamp) of each record that the client read."""
        command = [os.path.join(HOME, "goclient"), client, action, self.cluster.bootstrap, topic, *map(str, words)]
        ran = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(ran.returncode, 0, f"{command}\n{ran.stdout}{ran.stderr}")
        return [(int(offset), key, int(ms)) for offset, key, ms in map(str.split, ran.stdout.splitlines())]

    def create(self, topic, **configs):
        self.cluster.create(topic, **configs)
        partition = Partition(self.cluster.leader_node(topic).port, topic)
        wait_until(f"the leader serves {topic}", lambda: partition.list_offset(datapath.LATEST)[0] == 0)
        return partition

    def test_each_client_reads_what_each_wrote_with_every_codec(self):
        partition = self.create("codecs", retention_ms=-1)
        written = []
        for client in (*CLIENTS, "kafka-go-conn"):
            for codec in CODECS:
                # The newest record is in the middle: kafka-go-conn puts the last one's time in the header.
                records = [(f"{client}-{codec}", NOW - DAY + len(written) + step) for step in (0, 2, 1)]
                self.go(client, "produce", "codecs", codec, *(f"{key}:{ms}" for key, ms in records))
                with self.subTest(client=client, codec=codec):
                    for timestamp in (records[1][1], datapath.MAX_TIMESTAMP):
                        self.assertEqual(partition.list_offset(timestamp)[:3], (0, records[1][1], len(written) + 1))
                written += records
        for client in CLIENTS:
            self.assertEqual(self.go(client, "consume", "codecs", len(written)),
                             [(offset, *record) for offset, record in enumerate(written)])

    def test_a_group_resumes_at_its_committed_offset(self):
        self.create("grouped")
        self.go("kafka-go", "produce", "grouped", "none", *(f"{key}:{NOW}" for key in "abcde"))
        for client in CLIENTS:
            with self.subTest(client):
                self.assertEqual([key for _, key, _ in self.go(client, "group", "grouped", 2, client)], list("ab"))
                self.assertEqual([key for _, key, _ in self.go(client, "group", "grouped", 3, client)], list("cde"))

    def test_consumers_get_past_a_compressed_batch_that_lost_its_last_record(self):
        partition = self.create("compacted", cleanup_policy="compact", min_cleanable_dirty_ratio=0)
        for keys, age in (("ab", 20), ("b", 10), ("c", 0)):  # one segment each
            records = [Record(delta, NOW - age * DAY, key.encode(), b"v" * 200) for delta, key in enumerate(keys)]
            self.assertEqual(partition.produce(datapath.batch(records, datapath.SNAPPY))[0], 0)
        wait_until("the topic is compacted", lambda: [each.offset for each in partition.read()] == [0, 2, 3])
        for client in CLIENTS:
            self.assertEqual([offset for offset, _, _ in self.go(client, "consume", "compacted", 3)], [0, 2, 3])


if __name__ == "__main__":
    harness.main()
