"""Unusual batches, and the log at segment boundaries, after trims and after restarts."""

import subprocess
import time

import datapath
import harness
import lz4.frame
import observed
import wire
from datapath import EARLIEST, GZIP, LATEST, LZ4, MAX_TIMESTAMP, ZSTD, Partition, Record, batch
from harness import wait_until

NOW, DAY = int(time.time() * 1000), 86_400_000
INVALID_RECORD = 87
EXT4, XFS = "ef53", "58465342"


def records_at(*timestamps):
    return [Record(delta, timestamp, b"k%d" % delta, b"v") for delta, timestamp in enumerate(timestamps)]


class Batches(harness.ClusterTest):
    controllers, brokers = 1, 1
    settings = {"log.retention.check.interval.ms": 50, "log.cleaner.backoff.ms": 50}

    def create(self, topic, **configs):
        self.cluster.create(topic, replicas=1, **configs)
        partition = Partition(self.cluster.leader_node(topic).port, topic)
        wait_until(f"the leader serves {topic}", lambda: partition.list_offset(LATEST)[0] == 0)
        return partition

    def write(self, partition, *batches):
        for each in batches:
            self.assertEqual(partition.produce(each)[0], 0)

    def test_compressed_garbage_is_refused_by_default(self):
        partition = self.create("garbage")
        for codec in range(1, 5):
            error, _ = partition.produce(batch(records_at(NOW), codec, payload=b"\x7fgarbage"))
            self.assertEqual(error, INVALID_RECORD)
        self.assertEqual(partition.list_offset(LATEST)[2], 0)

    def test_offset_deltas_are_renumbered(self):
        partition = self.create("deltas")
        records = records_at(NOW, NOW + 2, NOW + 1)
        for codec in range(5):
            for deltas in ((0, 0, 0), (1, 2, 3), (2, -1, 7)):
                odd = [each._replace(offset=delta) for each, delta in zip(records, deltas, strict=True)]
                error, base = partition.produce(batch(odd, codec))
                self.assertEqual(error, 0)
                self.assertEqual(partition.read(base), [each._replace(offset=base + each.offset) for each in records])

    def test_streams_that_some_clients_cannot_read_are_rebuilt(self):
        partition = self.create("streams")
        records = [Record(0, NOW, b"k", b"v" * 200_000)]
        plain = datapath.encode_records(records)
        for codec, payload in ((GZIP, datapath.COMPRESS[GZIP](plain) + b"padding"),
                               (LZ4, lz4.frame.compress(plain[:9]) + lz4.frame.compress(plain[9:]))):
            error, base = partition.produce(batch(records, codec, payload=payload))
            self.assertEqual(error, 0)
            self.assertEqual(partition.read(base), [records[0]._replace(offset=base)])

    def test_a_value_that_compresses_very_well_is_accepted(self):
        records = [Record(0, NOW, b"k", b"0.0," * 1_500_000)]
        for topic, configs in (("plain", {}), ("keyed", {"cleanup_policy": "compact"}),
                               ("gzip", {"compression_type": "gzip"})):
            partition = self.create(topic, **configs)
            self.write(partition, batch(records, ZSTD))
            self.assertTrue(partition.read() == records, topic)

    def test_retention_goes_by_the_records_and_not_by_the_header(self):
        partition = self.create("header", retention_ms=7 * DAY, segment_ms=DAY)
        self.write(partition, batch(records_at(NOW - 20 * DAY)),
                   batch(records_at(NOW - 9 * DAY, NOW, NOW - 8 * DAY), GZIP, max_timestamp=NOW - 8 * DAY))
        wait_until("the first segment has expired", lambda: partition.list_offset(EARLIEST)[2] > 0)
        self.assertEqual([each.offset for each in partition.read()], [1, 2, 3])
        self.assertEqual(partition.list_offset(NOW - DAY)[:3], (0, NOW, 2))

    def test_history_written_in_one_burst_expires_segment_by_segment(self):
        partition = self.create("backfill", retention_ms=-1, segment_ms=DAY)
        requests = [wire.produce("backfill", batch(records_at(NOW - age * DAY)), acks=1) for age in range(18, -1, -2)]
        with wire.Connection(partition.port) as connection:
            connection.socket.sendall(b"".join(len(each).to_bytes(4, "big") + each for each in requests))
            for _ in requests:
                connection.answer()
        partition.configure({"retention.ms": 7 * DAY})
        wait_until("the log starts at 6", lambda: partition.list_offset(EARLIEST)[2] == 6)

    def test_the_max_timestamp_after_a_trim_belongs_to_its_offset(self):
        partition = self.create("trimmed", retention_ms=-1)
        self.write(partition, batch(records_at(10, 90, 20, 40, 30)), batch(records_at(50, 70, 60)))
        self.assertEqual(partition.delete_records(2), (2, 0))
        self.assertEqual(partition.list_offset(MAX_TIMESTAMP)[:3], (0, 70, 6))

    def test_a_fetch_in_an_older_segment_does_not_wait_for_min_bytes(self):
        partition = self.create("boundary", retention_ms=-1, segment_ms=DAY)
        self.write(partition, batch(records_at(NOW - 2 * DAY)), batch(records_at(NOW)))
        # The wait is longer than the connection's timeout.
        self.assertEqual(partition.fetch(0, min_bytes=100_000, wait_ms=60_000).records[0].offset, 0)

    def test_a_backlog_is_sent_without_a_copy_where_that_is_possible(self):
        partition = self.create("backlog")
        values = [bytes([ord("a") + number]) * 300_000 for number in range(8)]
        self.write(partition, *(batch([Record(0, NOW, b"k", value)]) for value in values))
        broker = self.cluster.node("broker", 1)
        self.cluster.stop([broker])
        self.cluster.restart(broker)
        self.cluster.wait_led("backlog")
        read = subprocess.check_output(["kcat", "-b", self.cluster.bootstrap, "-t", "backlog", *harness.KCAT_TO_END,
                                        "-q", "-X", "check.crcs=true"], timeout=60)
        self.assertTrue(read.split() == values, "the records differ")
        file_system = subprocess.check_output(["stat", "-f", "-c", "%t", self.cluster.directory], text=True).strip()
        is_possible = file_system in (EXT4, XFS) and not self.cluster.secure
        [spliced] = observed.samples(self.cluster, broker, "barnabas_fetch_zero_copy_bytes_total")
        self.assertEqual(spliced > 0, is_possible)

    def test_the_max_compaction_lag_holds_across_a_restart(self):
        partition = self.create("erased", cleanup_policy="compact", max_compaction_lag_ms=3000)
        now = int(time.time() * 1000)
        self.write(partition, batch([Record(0, now, b"k", b"secret")]), batch([Record(0, now, b"k", None)]))
        broker = self.cluster.node("broker", 1)
        self.cluster.stop([broker])
        self.cluster.restart(broker)
        wait_until("only the tombstone is left", lambda: [each.value for each in partition.read()] == [None])


if __name__ == "__main__":
    harness.main()
