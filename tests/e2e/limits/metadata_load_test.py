"""A burst of Metadata requests and a large new topic do not delay a broker's heartbeats."""

import concurrent.futures
import struct
import threading

import harness
import wire
from schemas import Decoder, Encoder

CLIENTS = 32
ALL_TOPICS = wire.header(3, 7) + struct.pack(">ib", -1, 0)


class MetadataLoad(harness.ClusterTest):
    controllers, brokers = 1, 2

    def connect(self, broker):
        connection = wire.Connection(self.cluster.node("broker", broker).port)
        connection.socket.settimeout(180)
        return connection

    def create(self, name, partitions):
        topic = {"name": name, "numPartitions": partitions, "replicationFactor": 1}
        with self.connect(2) as connection:
            frame = connection.ask(Encoder("CreateTopics", 7).request({"timeoutMs": 170_000, "topics": [topic]}))
        self.assertEqual(Decoder("CreateTopics", 7, frame).response["topics"][0]["errorCode"], 0)

    def leaders(self):
        return [(one["leader"], one["leader_epoch"]) for one in self.cluster.partitions("calm")]

    def test_creating_10000_partitions_during_a_burst_causes_no_election(self):
        self.cluster.create("calm", partitions=4, replicas=2)
        self.cluster.wait_in_sync("calm")
        before, done = self.leaders(), threading.Event()

        def ask_until_done():
            largest = 0
            with self.connect(1) as connection:
                while not done.is_set():
                    largest = max(largest, len(connection.ask(ALL_TOPICS)))
            return largest

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(ask_until_done) for _ in range(CLIENTS)]
            try:
                self.create("wide", 10_000)
                for number in range(5):
                    self.create(f"small-{number}", 1)
            finally:
                done.set()
        self.assertGreater(max(client.result() for client in clients), 200_000)
        self.assertNotIn("is fenced", self.cluster.log_of(self.cluster.node("controller", 1)))
        self.assertEqual(self.leaders(), before)


if __name__ == "__main__":
    harness.main()
