"""Damaged segments are found, repaired without a restart, or named together with a remedy."""

import os
import pathlib
import re
import subprocess
import urllib.request

import confluent_kafka
import harness
import logfiles
from harness import wait_until

RECORDS = 12  # of 300 kB: up to three in each segment of 1 MiB


def value(offset):
    return f"record-{offset:04d}-".ljust(300_000, "x")


class Damage(harness.ClusterTest):
    controllers, brokers = 1, 3
    settings = {"log.scrub.interval.ms": 200, "log.scrub.bytes.per.second": 64 << 20}

    def fill(self, topic, replicas):
        """Writes one batch for each offset, and returns the brokers, the leader first."""
        self.cluster.create(topic, replicas=replicas, segment_bytes=1 << 20)
        self.write(topic, range(RECORDS))
        partition = self.cluster.partitions(topic)[0]
        return sorted(partition["replicas"], key=lambda broker: broker != partition["leader"])

    def kcat(self, topic, *words, stdin=None):
        return subprocess.run(["kcat", "-b", self.cluster.bootstrap, "-t", topic, "-p", "0", *words],
                              input=stdin, capture_output=True, text=True, timeout=60)

    def write(self, topic, offsets):
        lines = "".join(value(offset) + "\n" for offset in offsets)
        self.kcat(topic, "-P", "-X", "batch.num.messages=1", stdin=lines).check_returncode()

    def read(self, topic, start=0):
        """The offsets that a consumer gets, and its error messages."""
        ran = self.kcat(topic, *harness.KCAT_TO_END, "-q", "-o", str(start), "-f", "%o %s\n")
        pairs = [line.split() for line in ran.stdout.splitlines()]
        self.assertTrue(all(text == value(int(offset)) for offset, text in pairs))
        return [int(offset) for offset, _ in pairs], ran.stderr

    def segment_with(self, broker, topic, offset):
        directory = logfiles.partition_directory(self.cluster, broker, topic, 0)
        return [path for path in logfiles.segments(directory)
                if int(os.path.basename(path)[:-4]) <= offset][-1]

    def flip(self, broker, topic, offset):
        with open(self.segment_with(broker, topic, offset), "r+b") as file:
            file.seek(file.read().index(value(offset)[:12].encode()) + 20)
            file.write(b"y")
            file.flush()
            os.fsync(file.fileno())

    def restart(self, *brokers):
        """Afterwards no record is in the brokers' own caches."""
        nodes = [self.cluster.node("broker", broker) for broker in brokers]
        self.cluster.stop(nodes)
        for node in nodes:
            self.cluster.restart(node)

    def wait_log(self, broker, text):
        node = self.cluster.node("broker", broker)
        wait_until(f"broker {broker} logs '{text}'",
                   lambda: re.search(text, self.cluster.log_of(node)), every=0.1)

    def status(self):
        return self.cluster.asked("status", check=False)

    def wait_healthy(self):
        wait_until("the cluster is healthy", lambda: self.status()["verdict"] == "healthy")

    def assert_healed(self, topic):
        self.wait_healthy()
        self.assertEqual(logfiles.damage_between(self.cluster, topic), [])
        self.assertEqual(self.read(topic), (list(range(RECORDS)), ""))

    def wait_lost(self, topic, count=1):
        """The reasons that `status` gives for ranges without a good copy."""
        def reasons():
            return [reason for reason in self.status()["reasons"]
                    if reason.startswith(f"{topic}-0 ") and "no good copy" in reason]

        wait_until("status names the damage", lambda: len(reasons()) == count, every=0.1)
        return reasons()

    def follow_advice(self, text):
        self.cluster.barnabas(*re.search(r"barnabas (topic alter .*)", text)[1].split())
        self.wait_healthy()


class Scrubbed(Damage):
    def test_replicas_damaged_in_different_places_repair_each_other(self):
        brokers = self.fill("each", 3)
        # Two closed segments and the active one.
        places = dict(zip(brokers, (1, 5, RECORDS - 1), strict=True))
        for broker, offset in places.items():
            self.flip(broker, "each", offset)
        for broker, offset in places.items():
            self.wait_log(broker, f"each-0: offsets {offset} to {offset} were repaired")
        self.assert_healed("each")
        self.assertEqual(self.cluster.leader("each"), brokers[0])

    def test_cut_and_deleted_segments_are_copied_again(self):
        _, cut, deleted = self.fill("files", 3)
        os.truncate(self.segment_with(cut, "files", 0), 1000)
        os.remove(self.segment_with(deleted, "files", 3))
        # Where a follower's segments end depends on the sizes of its fetches.
        for broker in (cut, deleted):
            self.wait_log(broker, r"files-0: offsets \d+ to \d+ were repaired")
        self.assert_healed("files")

    def test_damage_found_by_a_start_keeps_the_partition_online(self):
        [broker] = self.fill("start", 1)
        node = self.cluster.node("broker", broker)
        self.cluster.stop([node])
        self.flip(broker, "start", RECORDS - 1)
        self.cluster.restart(node)
        [reason] = self.wait_lost("start")
        self.write("start", [RECORDS])
        self.follow_advice(reason)
        self.assertEqual(self.read("start")[0], [*range(RECORDS - 1), RECORDS])

    def test_an_idempotent_producer_goes_on_behind_its_lost_batch(self):
        topics = ("damaged", "discarded")
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0,
                                             "enable.idempotence": True, "reconnect.backoff.max.ms": 200})

        def send(topic, offset):
            results = []
            producer.produce(topic, value(offset),
                             on_delivery=lambda error, record: results.append(error or record.offset()))
            producer.flush(60)
            self.assertEqual(results, [offset])

        for topic in topics:
            self.cluster.barnabas("topic", "create", topic, "--assign", "0=1")
            send(topic, 0)
            send(topic, 1)
            self.write(topic, [2])
        node = self.cluster.node("broker", 1)
        self.cluster.stop([node])
        for topic in topics:
            self.flip(1, topic, 1)
            directory = logfiles.partition_directory(self.cluster, 1, topic, 0)
            # As after a kill, the broker must learn the sequences from the batches.
            for snapshot in pathlib.Path(directory).glob("*.snapshot"):
                snapshot.unlink()
        self.cluster.restart(node)
        send("damaged", 3)
        self.cluster.barnabas("topic", "alter", "damaged", "-c", "discard.damaged.offsets=0:1-1")
        self.follow_advice(self.wait_lost("discarded")[0])
        send("discarded", 3)
        self.assertEqual([self.read(topic)[0] for topic in topics], [[0, 2, 3]] * 2)


class FilesWithoutRecords(Damage):
    def test_doctor_names_the_broker_that_replaced_damaged_files(self):
        self.fill("state", 3)
        directory = os.path.join(self.cluster.directory, self.cluster.node("broker", 2).name)

        def doctor():
            return self.cluster.barnabas("doctor", self.cluster.bootstrap).stdout

        self.assertNotIn("damaged file", doctor())
        for name in ("meta.properties", "topic-catalog"):
            with open(os.path.join(directory, name), "r+b") as file:
                file.write(b"!")
        wait_until("doctor warns", lambda: "broker 2 has found 2 damaged files" in doctor(), every=0.2)
        self.assertEqual(doctor().count("has found"), 1)
        self.assert_healed("state")
        self.assertEqual(self.cluster.stop(self.cluster.of("broker")), [])
        self.cluster.barnabas("log", "verify", directory)


class OutOfService(Damage):
    def block(self, topic, broker):
        """Puts a file where the broker will create the replica."""
        obstacle = pathlib.Path(logfiles.partition_directory(self.cluster, broker, topic, 0))
        obstacle.write_text("not a directory")
        return obstacle

    def shown(self):
        return self.cluster.barnabas("status", check=False).stdout

    def wait_offline(self, topic):
        wait_until("status names the replica", lambda: f"replica_offline: {topic}-0: " in self.shown())
        self.assertNotIn("only_replica_offline", self.shown())

    def test_a_replica_returns_without_a_restart_once_its_fault_has_passed(self):
        obstacle = self.block("blocked", 2)
        self.cluster.barnabas("topic", "create", "blocked", "--assign", "0=1,2,3")
        self.wait_offline("blocked")
        wait_until("doctor names the next step", lambda: "blocked-0: it is tried again" in self.cluster.barnabas(
            "doctor", self.cluster.bootstrap, check=False).stdout, every=0.2)
        self.write("blocked", range(RECORDS))

        obstacle.unlink()
        self.cluster.wait_in_sync("blocked")
        self.assert_healed("blocked")
        wait_until("status names no replica", lambda: "replica_" not in self.shown())

    def test_the_target_of_a_move_is_not_the_only_replica(self):
        self.cluster.barnabas("topic", "create", "moved", "--assign", "0=1")
        self.addCleanup(self.wait_healthy)
        self.addCleanup(self.cluster.barnabas, "topic", "delete", "moved", "--yes")
        self.block("moved", 3)
        self.cluster.barnabas("partition", "move", "moved:0", "--to", "3", "--no-wait")
        self.wait_offline("moved")


class AllCopies(Damage):
    def test_damage_in_all_copies_is_kept_until_the_operator_gives_it_up(self):
        brokers = self.fill("all", 2)
        self.cluster.stop([self.cluster.node("broker", broker) for broker in brokers])
        for broker in brokers:
            self.flip(broker, "all", 4)
        self.cluster.up()
        reasons = self.wait_lost("all", 2)
        self.assertEqual(self.read("all")[0], [0, 1, 2, 3])
        self.write("all", [RECORDS])
        self.follow_advice(reasons[0])
        self.assertEqual(self.read("all")[0], [0, 1, 2, 3, *range(5, RECORDS + 1)])
        self.assertEqual(logfiles.damage_between(self.cluster, "all"), [])


class FoundByReads(Damage):
    settings = {"log.scrub.bytes.per.second": 0}

    def test_a_consumer_of_a_damaged_leader_gets_every_record(self):
        brokers = self.fill("leader", 3)
        self.restart(*brokers)
        self.cluster.wait_settled("leader")
        self.flip(self.cluster.leader("leader"), "leader", 4)
        self.assertEqual(self.read("leader"), (list(range(RECORDS)), ""))
        self.assert_healed("leader")

    def test_a_sole_replica_serves_around_the_damage_and_names_the_remedy(self):
        [broker] = self.fill("sole", 1)
        self.restart(broker)
        self.flip(broker, "sole", 4)
        offsets, errors = self.read("sole")
        self.assertEqual(offsets, [0, 1, 2, 3])
        self.assertIn("Invalid message", errors)  # librdkafka's text for CORRUPT_MESSAGE
        consume = self.cluster.barnabas("consume", "sole", "-o", "4", "-e", check=False)
        self.assertIn("CORRUPT_MESSAGE", consume.stderr)
        self.write("sole", [RECORDS])
        self.assertEqual(self.read("sole", 5), (list(range(5, RECORDS + 1)), ""))

        [reason] = self.wait_lost("sole")
        named = f"sole-0 is damaged on broker {broker} at offsets 4 to 4"
        self.assertIn(named, reason)
        self.assertEqual(self.status()["verdict"], "degraded")
        doctor = self.cluster.barnabas("doctor", self.cluster.bootstrap, check=False)
        self.assertEqual(doctor.returncode, 8)
        self.assertIn(named, doctor.stdout)
        self.wait_log(broker, "barnabas topic alter sole -c discard.damaged.offsets=0:4-4")
        node = self.cluster.node("broker", broker)
        with urllib.request.urlopen(f"http://{self.cluster.metrics_of(node)}/metrics") as page:
            self.assertRegex(page.read().decode(), r'barnabas_damaged_offsets\{topic="sole",'
                             r'partition="0",first_offset="4",last_offset="4",state="no_good_copy"')

        self.follow_advice(doctor.stdout)
        self.assertEqual(self.read("sole")[0], [0, 1, 2, 3, *range(5, RECORDS + 1)])


if __name__ == "__main__":
    harness.main()
