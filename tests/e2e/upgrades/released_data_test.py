"""Data of the first release opens whole; data of a newer one is refused and left as it is."""

import glob
import os
import struct
import subprocess
import tarfile
import unittest

import confluent_kafka
import harness
import released_data as released
import wire
from harness import wait_until


def files_of(directory):
    found = {}
    for place, folders, names in os.walk(directory):
        folders[:] = [name for name in folders if name != "logs"]
        for name in names:
            with open(os.path.join(place, name), "rb") as file:
                found[os.path.join(place, name)] = file.read()
    return found


def replace_in(path, old, new):
    with open(path, "r+b") as file:
        data = file.read()
        assert old in data, path
        file.seek(0)
        file.write(data.replace(old, new))


def edit_first_batch_with(path, old, new):
    """Changes a Raft entry and corrects its checksum."""
    with open(path, "r+b") as file:
        data, at = bytearray(file.read()), 0
        while True:
            end = at + 12 + struct.unpack_from(">i", data, at + 8)[0]
            if old in data[at:end]:
                break
            at = end
        data[at:end] = data[at:end].replace(old, new)
        struct.pack_into(">I", data, at + 17, wire.crc32c(data[at + 21:end]))
        file.seek(0)
        file.write(data)


class ReleasedData(unittest.TestCase):
    def unpack(self, ending):
        cluster = harness.Barnabas(1, 1, released.SETTINGS)
        self.addCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
        with tarfile.open(os.path.join(released.HERE, f"349bd24-{ending}.tar.xz")) as archive:
            archive.extractall(cluster.directory)
        return cluster

    def read(self, cluster, topic, partition):
        consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "x",
                                             "enable.partition.eof": True, "check.crcs": True,
                                             "fetch.wait.max.ms": 10, "enable.auto.commit": False})
        consumer.assign([confluent_kafka.TopicPartition(topic, partition,
                                                        confluent_kafka.OFFSET_BEGINNING)])
        found = []
        while not (message := consumer.poll(30)).error():
            found.append((message.offset(), message.value()))
        consumer.close()
        self.assertEqual(message.error().code(), confluent_kafka.KafkaError._PARTITION_EOF)
        return found

    def assert_whole(self, cluster):
        count = len(released.CODECS) * released.PER_CODEC
        self.assertEqual(self.read(cluster, "codecs", 0),
                         [(n, released.value("codecs", n)) for n in range(released.TRIMMED, count)])
        for partition in range(released.WIDE_PARTITIONS):
            self.assertEqual(self.read(cluster, "wide", partition),
                             [(n, released.value("wide", n)) for n in range(10)])
        reader = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap,
                                           "group.id": "readers"})
        committed = reader.committed([confluent_kafka.TopicPartition("codecs", 0)], 30)
        reader.close()
        self.assertEqual(committed[0].offset, released.COMMITTED)
        self.assertIn("54321", cluster.barnabas("config", "get", "--topic", "wide",
                                                "max.message.bytes").stdout)

    def test_it_opens_whole_and_again_after_a_restart(self):
        for ending in ("stopped", "killed"):
            with self.subTest(ending):
                cluster = self.unpack(ending)
                cluster.up()
                self.assert_whole(cluster)
                self.assertEqual(cluster.asked("upgrade", "status")["finalized"], 10)
                cluster.stop(cluster.of("broker"))
                cluster.stop(cluster.of("controller"))
                cluster.barnabas("log", "verify", os.path.join(cluster.directory, "broker-1"))
                cluster.up()
                self.assert_whole(cluster)
                cluster.stop(cluster.nodes[::-1], 5)

    def test_newer_data_stops_the_node_and_stays_as_it_is(self):
        cases = [
            ("broker", "*.journal", replace_in, b"BJ02", b"BJ03", "journal format 3"),
            ("broker", "wide-1/partition.metadata", replace_in, b"version: 0", b"version: 1",
             "partition.metadata has version 1"),
            ("broker", "meta.properties", replace_in, b"version=1", b"version=3", "version 3"),
            ("controller", "vote", replace_in, b"BNBVOTE\1", b"BNBVOTE\2", "format 2"),
            ("controller", "log/*.log", edit_first_batch_with, b"metadata.version\x10\x01",
             b"metadata.version\x10\x63", "metadata.version 99"),
        ]
        for role, pattern, edit, old, new, said in cases:
            with self.subTest(said):
                cluster = self.unpack("killed")
                node = cluster.node(role, 1)
                directory = os.path.join(cluster.directory, node.name)
                before = files_of(directory)
                edit(next(path for path in glob.glob(os.path.join(directory, pattern))
                          if old in before[path]), old, new)
                before = files_of(directory)
                cluster.start(node)
                wait_until("it exits", lambda node=node: not node.alive())
                ran = subprocess.run(
                    cluster.tool(f"barnabas-{role}", "--config", f"{directory}.properties"),
                    capture_output=True, text=True, timeout=30, check=False)
                self.assertEqual(ran.returncode, 1)
                self.assertIn(said, ran.stderr)
                self.assertIn("newer release", ran.stderr)
                self.assertEqual(files_of(directory), before)

    def test_log_tools_read_it_and_name_damaged_offsets(self):
        cluster = self.unpack("stopped")
        directory = os.path.join(cluster.directory, "broker-1")
        dump = cluster.barnabas("log", "dump", os.path.join(directory, "codecs-0"), "--records",
                                "--from", 199, "--format", "json").stdout
        self.assertRegex(dump, r'\A\{"offset":199,.*"value":"codecs 199 .*"value":"zstd"\}\]\}\n\Z')
        self.assertEqual(cluster.asked("log", "verify", directory)["damage"], [])
        replace_in(os.path.join(directory, "wide-2", f"{0:020}.log"), b"wide 4 ", b"wide 5 ")
        ran = cluster.barnabas("log", "verify", directory, check=False)
        self.assertEqual(ran.returncode, 1)
        self.assertRegex(ran.stdout, r"damaged: offsets 4 to 4 \(.*wide-2/0+\.log, byte \d+\): checksum")


if __name__ == "__main__":
    harness.main()
