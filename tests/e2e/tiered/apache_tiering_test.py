"""ListOffsets, the validation of settings and the disabling rules are those of Apache Kafka's own tiering."""

import os
import unittest
from pathlib import Path

import datapath
import harness
from confluent_kafka import KafkaError
from confluent_kafka.admin import AdminClient
from datapath import EARLIEST, EARLIEST_LOCAL, LATEST, MAX_TIMESTAMP
from harness import wait_until
from tiercase import (
    EARLIEST_PENDING_UPLOAD,
    LATEST_TIERED,
    TierTest,
    list_offset,
    new_directory,
    time_of,
    try_configure,
    try_create,
    value_of,
)

# isort: split
import apache_kafka  # harness puts it on the path

JARS, PLUGIN = os.environ.get("BARNABAS_KAFKA", ""), os.environ.get("BARNABAS_KAFKA_PLUGIN", "")
SECONDS = 90
SEGMENT_BYTES = 2500  # two batches of five records
ENABLE, COPY_DISABLE, DELETE_ON_DISABLE = (
    "remote.storage.enable", "remote.log.copy.disable", "remote.log.delete.on.disable")
LOCAL_MS, LOCAL_BYTES = "local.retention.ms", "local.retention.bytes"
ON = {ENABLE: "true"}
TIERED = {**ON, LOCAL_BYTES: 1, "file.delete.delay.ms": 0}
QUERIES = {"latest": LATEST, "earliest": EARLIEST, "max timestamp": MAX_TIMESTAMP, "earliest local": EARLIEST_LOCAL,
           "latest tiered": LATEST_TIERED, "earliest pending upload": EARLIEST_PENDING_UPLOAD,
           **{f"time of {number}": time_of(number) for number in (0, 17, 39, 40, 43, 1000)}}

CREATIONS = [
    ON, {**ON, "cleanup.policy": "compact"}, {**ON, "cleanup.policy": "compact,delete"}, {**ON, "cleanup.policy": ""},
    {COPY_DISABLE: "true"}, {DELETE_ON_DISABLE: "true"}, {**ON, COPY_DISABLE: "true"}, {LOCAL_MS: -3},
    *({**enabled, **copying, f"retention.{unit}": total, f"local.retention.{unit}": local}
      for enabled, copying in (({}, {}), (ON, {}), (ON, {COPY_DISABLE: "true"}))
      for unit in ("ms", "bytes") for total in (-1, 1000) for local in (-2, -1, 0, 1000, 1001)),
]
# The configs of a topic, and a change. None deletes a config.
CHANGES = [
    ({}, ON), ({}, {ENABLE: "false"}), ({"cleanup.policy": "compact"}, ON),
    ({"cleanup.policy": "compact"}, {**ON, "cleanup.policy": "delete"}),
    ({"retention.ms": 1000, LOCAL_MS: 2000}, ON),
    (ON, {"cleanup.policy": "compact"}), (ON, {ENABLE: "false"}), (ON, {ENABLE: None}),
    (ON, {ENABLE: "false", COPY_DISABLE: "true"}), (ON, {ENABLE: "false", DELETE_ON_DISABLE: "true"}),
    (ON, {ENABLE: None, DELETE_ON_DISABLE: "true"}),
    (ON, {ENABLE: "false", DELETE_ON_DISABLE: "true", "cleanup.policy": "compact"}),
    ({**ON, DELETE_ON_DISABLE: "true"}, {ENABLE: "false"}),
    ({**ON, DELETE_ON_DISABLE: "true"}, {ENABLE: "false", DELETE_ON_DISABLE: "false"}),
    ({**ON, LOCAL_MS: 1000}, {"retention.ms": 999}), ({**ON, LOCAL_MS: 1000}, {COPY_DISABLE: "true"}),
    ({**ON, LOCAL_MS: 1000}, {COPY_DISABLE: "true", LOCAL_MS: -2}),
    ({**ON, COPY_DISABLE: "true"}, {LOCAL_BYTES: 1}), ({**ON, COPY_DISABLE: "true"}, {COPY_DISABLE: "false"}),
]


def start_kafka(add_cleanup):
    """Returns the port of one node that is both broker and controller."""
    directory, port = new_directory(), harness.free_ports(2)
    properties = apache_kafka.write_properties(directory / "server.properties", {
        "process.roles": "broker,controller", "node.id": 1, "log.dirs": directory / "data",
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
        "controller.listener.names": "CONTROLLER", "controller.quorum.voters": f"1@127.0.0.1:{port + 1}",
        "log.initial.task.delay.ms": 0, "log.retention.check.interval.ms": 500,
        "log.cleaner.dedupe.buffer.size": 4 << 20, "remote.log.storage.system.enable": "true",
        "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        "remote.log.metadata.manager.listener.name": "PLAINTEXT", "remote.log.manager.task.interval.ms": 500,
        "rsm.config.dir": directory / "store",
        **{f"rlmm.config.remote.log.metadata.topic.{key}": 1
           for key in ("replication.factor", "min.isr", "num.partitions")}})
    java = ["java", *apache_kafka.QUICK_START, "-Xmx512m", "-cp", f"{JARS}/*:{PLUGIN}/*"]
    # The plugin creates a folder in the working directory.
    server = apache_kafka.Server(java, Path(directory, "output"), harness.Ended, cwd=directory)
    add_cleanup(server.kill)
    server.format(properties)
    server.start(properties)
    server.wait_until_started(2 * SECONDS)
    return port


class System:
    def __init__(self, port, segment_key):
        self.segments = {segment_key: SEGMENT_BYTES}
        self.port, self.admin = port, AdminClient({"bootstrap.servers": f"127.0.0.1:{port}", "log_level": 0})

    def create(self, topic, configs):
        assert (error := try_create(self.admin, topic, configs | self.segments)) is None, error
        self.wait_offset(topic, LATEST, 0)

    def configure(self, topic, configs):
        assert (error := try_configure(self.admin, topic, configs)) is None, error

    def write(self, topic, first, end):
        for base in range(first, end, 5):
            records = [datapath.Record(delta, time_of(base + delta), None, value_of(base + delta))
                       for delta in range(5)]
            result = datapath.Partition(self.port, topic).produce(datapath.batch(records))
            assert result == (0, base), result

    def delete_below(self, topic, offset):
        assert (result := datapath.Partition(self.port, topic).delete_records(offset)) == (offset, 0), result

    def wait_offset(self, topic, timestamp, offset):
        wait_until(f"ListOffsets {timestamp} of {topic} on port {self.port} gives {offset}",
                   lambda: list_offset(self.port, topic, timestamp)[::2] == (0, offset), SECONDS, every=0.1)

    def create_tiered(self, topic):
        """Offsets 0 to 39 are only in the store, and 40 to 44 only on the broker."""
        self.create(topic, TIERED)
        self.write(topic, 0, 45)
        self.wait_offset(topic, EARLIEST_LOCAL, 40)
        self.wait_offset(topic, LATEST_TIERED, 39)

    def offsets(self, topic):
        """The error, the timestamp, the offset, and whether there is a leader epoch."""
        wait_until("Apache Kafka has loaded the partition's remote metadata", lambda: list_offset(
            self.port, topic, time_of(0))[0] != KafkaError.REPLICA_NOT_AVAILABLE, SECONDS, every=0.1)
        found = {name: list_offset(self.port, topic, timestamp) for name, timestamp in QUERIES.items()}
        return {name: (*result, epoch >= 0) for name, (*result, epoch) in found.items()}


@unittest.skipUnless(JARS and PLUGIN, "tests/run.sh --full=long fetches Apache Kafka and its tiering plugin")
class Comparison(TierTest):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # Apache Kafka's segment.bytes is at least 1 MiB.
        cls.systems = [System(start_kafka(cls.addClassCleanup), "internal.segment.bytes"),
                       System(cls.cluster.node("broker", 1).port, "segment.bytes")]

    def both(self, method, *arguments):
        return [method(system, *arguments) for system in self.systems]

    def assert_same(self, kafka, ours, expected_differences=None):
        self.assertEqual({name: (kafka[name], ours[name]) for name in kafka if kafka[name] != ours[name]},
                         expected_differences or {}, "(Apache Kafka, Barnabas)")

    def compare_offsets(self, topic, stage, expected_differences=None):
        with self.subTest(stage):
            self.assert_same(*self.both(System.offsets, topic), expected_differences)

    def test_list_offsets_before_the_first_upload(self):
        for topic, configs in (("untiered", {}), ("young", TIERED)):
            self.both(System.create, topic, configs)
            self.compare_offsets(topic, f"{topic}, empty")
            self.both(System.write, topic, 0, 5)
            self.compare_offsets(topic, f"{topic}, one segment")
            self.both(System.delete_below, topic, 2)
            self.compare_offsets(topic, f"{topic}, after DeleteRecords")

    def test_list_offsets_while_uploaded_segments_are_still_local(self):
        self.both(System.create, "twice", {**TIERED, LOCAL_BYTES: -2})
        self.both(System.write, "twice", 0, 45)
        self.both(System.wait_offset, "twice", LATEST_TIERED, 39)
        self.compare_offsets("twice", "uploaded")

    def test_list_offsets_across_both_tiers_and_after_delete_records(self):
        self.both(System.create_tiered, "both")
        self.compare_offsets("both", "uploaded")
        for offset in (20, 23, 40, 42, 45):
            self.both(System.delete_below, "both", offset)
            # Apache Kafka goes on naming the last uploaded record and the newest one after they are deleted.
            stale = {"latest tiered": ((0, -1, 39, False), (0, -1, -1, False))} if offset >= 40 else {}
            stale |= {"max timestamp": ((0, time_of(44), 44, True), (0, -1, -1, False))} if offset == 45 else {}
            self.compare_offsets("both", f"deleted below {offset}", stale)

    def test_list_offsets_after_copying_is_disabled(self):
        self.both(System.create_tiered, "frozen")
        self.both(System.configure, "frozen", {COPY_DISABLE: "true", LOCAL_BYTES: -2})
        self.both(System.create_tiered, "frozen-before")  # by now the brokers have the setting
        self.both(System.write, "frozen", 45, 75)
        self.both(System.create_tiered, "frozen-after")  # by now they would have uploaded
        self.compare_offsets("frozen", "disabled")
        self.both(System.configure, "frozen", {COPY_DISABLE: "false", LOCAL_BYTES: 1})
        self.both(System.wait_offset, "frozen", EARLIEST_LOCAL, 70)
        self.compare_offsets("frozen", "enabled again")

    def test_list_offsets_after_tiering_is_disabled(self):
        self.both(System.create_tiered, "disabled")
        self.both(System.configure, "disabled", {ENABLE: "false", DELETE_ON_DISABLE: "true"})
        self.both(System.wait_offset, "disabled", EARLIEST, 40)
        self.compare_offsets("disabled", "disabled")
        self.both(System.write, "disabled", 45, 75)
        self.both(System.configure, "disabled", ON)
        self.both(System.wait_offset, "disabled", EARLIEST_LOCAL, 70)
        self.compare_offsets("disabled", "enabled again")

    def test_the_same_topics_are_refused(self):
        def outcomes(system):
            errors = [try_create(system.admin, f"new-{index}", configs) for index, configs in enumerate(CREATIONS)]
            return {str(configs): error and error.name() for configs, error in zip(CREATIONS, errors, strict=True)}

        self.assert_same(*self.both(outcomes))

    def test_the_same_changes_are_refused(self):
        def outcomes(system):
            found = {}
            for index, (configs, change) in enumerate(CHANGES):
                system.create(f"changed-{index}", configs)
                error = try_configure(system.admin, f"changed-{index}", change)
                found[f"{configs} then {change}"] = error and error.name()
            return found

        self.assert_same(*self.both(outcomes))


if __name__ == "__main__":
    harness.main()
