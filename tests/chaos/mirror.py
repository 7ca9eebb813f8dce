"""With --mirror, a second cluster copies all topics of the cluster under test. checks/mirror.py has the checks."""

import collections
import contextlib
import hashlib
import math
import random
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import history
from checks.mirror import ISOLATIONS, delay_of, is_compared
from confluent_kafka import OFFSET_BEGINNING, IsolationLevel, KafkaError, KafkaException, Message, Producer
from confluent_kafka import ConsumerGroupTopicPartitions as GroupPartitions
from confluent_kafka import TopicPartition as Partition
from confluent_kafka.admin import AdminClient, ConfigResource, OffsetSpec  # type: ignore[attr-defined]
from host import CannotRun
from kafka_clients import Context, position
from testbed import NODES_PER_ROLE, RECOVERY_SECONDS, Stuck, Testbed

NAME = "chaos"
UP_SECONDS, DOWN_SECONDS = (3, 12), (0.5, 4)
REQUEST_SECONDS = 30
CONFIGS = ["cleanup.policy", "delete.retention.ms", "unclean.leader.election.enable"]
# With several producers, some get an id that the copied batches have too.
NEW_PRODUCERS, NEW_RECORDS = 8, 3
Key = tuple[str, int]  # a topic and a partition
Rows = dict[Key, dict[str, Any]]  # the state of each partition on both sides


class Side:
    """Clients of one of the two clusters."""

    def __init__(self, bed: Testbed) -> None:
        self.context = Context(bed.history, bed.bootstrap, "", history.Guarantee())
        self.config = {**self.context.config(), "log_level": 0}
        self.admin = AdminClient(self.config)

    def ranges(self) -> dict[Key, dict[str, int]]:
        """The log start and the high watermark of each partition that a mirror may copy."""
        partitions = [Partition(name, index)
                      for name, topic in self.admin.list_topics(timeout=REQUEST_SECONDS).topics.items()
                      if not name.startswith("__") for index in topic.partitions]
        starts, ends = (self.admin.list_offsets(dict.fromkeys(partitions, spec), request_timeout=REQUEST_SECONDS,
                                                isolation_level=IsolationLevel.READ_UNCOMMITTED) if partitions else {}
                        for spec in (OffsetSpec.earliest(), OffsetSpec.latest()))
        return {(one.topic, one.partition): {"start": starts[one].result().offset, "end": ends[one].result().offset}
                for one in partitions}

    def configs(self, topics: set[str]) -> dict[str, dict[str, str]]:
        futures = self.admin.describe_configs([ConfigResource("topic", name) for name in topics]) if topics else {}
        return {resource.name: {key: future.result()[key].value for key in CONFIGS}
                for resource, future in futures.items()}

    def committed(self) -> dict[tuple[str, Key], int]:
        """The offsets of all consumer groups, by group and partition."""
        listed = self.admin.list_consumer_groups(request_timeout=REQUEST_SECONDS).result()
        if listed.errors:
            raise KafkaException(listed.errors[0])
        offsets = {}
        for group in (one.group_id for one in listed.valid):
            fetched = self.admin.list_consumer_group_offsets([GroupPartitions(group)], request_timeout=REQUEST_SECONDS)
            for one in fetched[group].result().topic_partitions:
                offsets[group, (one.topic, one.partition)] = one.offset
        return offsets

    def read(self, isolation: str, starts: dict[Key, int]) -> Iterator[tuple[Key, Message]]:
        """The last message of each partition is its end."""
        unread, error = set(starts), None
        with self.context.consumer(**{"isolation.level": isolation, "enable.partition.eof": True, "check.crcs": True,
                                      "log_level": 0, "fetch.queue.backoff.ms": 10}) as consumer:
            consumer.assign([Partition(*key, offset) for key, offset in starts.items()])
            deadline = time.monotonic() + REQUEST_SECONDS
            while unread:
                if time.monotonic() > deadline:
                    raise Stuck("the mirror or its source could not be read to the end",
                                f"{isolation} from {self.context.bootstrap}: {sorted(unread)}: {error}")
                if (message := consumer.poll(1)) is None:
                    continue
                if (error := message.error()) and error.code() != KafkaError._PARTITION_EOF:
                    continue
                if (key := (str(message.topic()), position(message)[0])) in unread:
                    yield key, message
                    deadline = time.monotonic() + REQUEST_SECONDS
                    if error:
                        unread.remove(key)


def summarize(message: Message) -> history.MirrorRecord:
    content = repr((message.key(), message.value(), message.timestamp(), message.headers()))
    return history.MirrorRecord(position(message)[1], (message.key() or b"").hex(), message.value() is None,
                                hashlib.sha256(content.encode()).hexdigest()[:16])


class Mirror(Testbed):
    """One controller and three brokers, in the clients' network namespace and without TLS."""

    def __init__(self, source: Testbed, seed: int, say: Callable[[str], None]) -> None:
        (source.path / "mirror").mkdir()
        super().__init__(source.path / "mirror", Path(source.bin), source.settings["num.network.threads"],
                         source.cleanup)
        self.source, self.rng, self.say = source, random.Random(seed), say
        self.nodes = [self.of("controller")[0], *self.of("broker")]
        self.next_step = math.inf  # the time of the next kill or restart
        self.on_poll = source.note_exits
        self.cleanup.callback(self.kill_nodes, self.nodes)

    def record(self, kind: str, **fields: Any) -> None:
        if "process" in fields:
            fields["process"] = f"the mirror's {fields['process']}"
        self.source.record(kind, **fields)

    def wait_serving(self) -> None:
        """A stopped partition makes this cluster unhealthy, so wait_healthy() does not apply."""
        self.start_nodes(self.nodes)
        if not self.poll_until(lambda: all(map(self.serves, self.nodes)), RECOVERY_SECONDS, every=0.2):
            raise Stuck("the mirror's cluster did not start", "\n".join(
                f"{node.name}: {self.last_words(node)}" for node in self.nodes if not self.serves(node)))

    def command(self, verb: str, *words: object) -> None:
        if "error" in (response := self.query("mirror", verb, NAME, *words, seconds=RECOVERY_SECONDS)):
            raise Stuck(f"barnabas mirror {verb} failed", str(response["error"]))

    # ---- during the faults

    def begin(self) -> None:
        login = ["--source-config", self.source.security.client_files()["KCAT_CONFIG"]] if self.source.secure else []
        try:
            self.wait_serving()
            self.command("create", "--from", self.source.bootstrap, "--replication-factor", NODES_PER_ROLE, *login)
        except Stuck as stuck:
            raise CannotRun(": ".join(stuck.args)) from None
        self.next_step = time.monotonic() + self.rng.uniform(*UP_SECONDS)

    def disturb(self) -> None:
        """Kills one node or all, or restarts them, if that is due."""
        self.note_exits()
        if time.monotonic() < self.next_step:
            return
        if all(node.child for node in self.nodes):
            victims = self.rng.choice([self.nodes, *([node] for node in self.nodes)])
            self.say("mirror: killed " + ", ".join(node.name for node in self.kill_nodes(victims)))
            self.next_step = time.monotonic() + self.rng.uniform(*DOWN_SECONDS)
        else:
            self.start_nodes(self.nodes)
            self.next_step = time.monotonic() + self.rng.uniform(*UP_SECONDS)

    def heal(self) -> None:
        self.next_step = math.inf
        self.start_nodes(self.nodes)

    # ---- after the source's clients have stopped

    def finish(self) -> None:
        self.wait_serving()
        source, copy = Side(self.source), Side(self)
        rows = self.wait_caught_up(source, copy)
        compared = {key: row for key, row in rows.items() if is_compared(row)}
        counts = [self.save_records(side, name, isolation, compared)
                  for name, side in (("source", source), ("copy", copy)) for isolation in ISOLATIONS]
        self.record("mirror state", partitions=list(rows.values()),
                    configs=source.configs({topic for (topic, _), row in rows.items() if row["source"]}))
        causes = collections.Counter(row["cause"] for row in rows.values() if row["cause"])
        stops = ", ".join(f"{count} {cause}" for cause, count in causes.items()) or "none"
        self.say(f"mirror: read {counts[-1]:,} copied records of {len(rows)} partitions; stopped: {stops}")
        if not any(map(delay_of, rows.values())):
            self.save_offsets(source, copy, self.promote(rows))
            self.write_new_records(copy, {key: row["copy"]["end"] for key, row in rows.items() if key[0] != "_schemas"})
        for role in ("broker", "controller"):
            self.stop_nodes(self.of(role))

    def wait_caught_up(self, source: Side, copy: Side) -> Rows:
        """Returns the last state, also if the time runs out."""
        began = time.monotonic()
        rows: Rows = {}
        failure: object = "the source has no topic"

        def caught_up() -> bool:
            nonlocal rows, failure
            waited = time.monotonic() - began
            status = self.query("mirror", "status", NAME, "--partitions")
            try:
                sources, copies = source.ranges(), copy.ranges()
            except KafkaException as error:  # a restarted broker may not lead yet
                failure = error
                return False
            if "error" in status:
                failure = status["error"]
                return False
            reports = {(topic["topic"], one["partition"]): one
                       for topic in status["mirrors"][0]["topics"] for one in topic["partitions"]}
            rows = {}
            for key in sorted({*sources, *reports}):
                report = reports.get(key, {})
                # An older report may precede the deletion of the source's topic.
                confirmed = (lag := report.get("lag_seconds")) is not None and lag < waited
                rows[key] = {"topic": key[0], "partition": key[1], "source": sources.get(key), "copy": copies.get(key),
                             "cause": report.get("cause", ""), "problem": report.get("problem", ""),
                             "confirmed": confirmed}
            return not any(map(delay_of, rows.values()))

        if not self.poll_until(caught_up, RECOVERY_SECONDS, every=0.5) and not rows:
            raise Stuck("the mirror's state could not be read", str(failure))
        return rows

    def save_records(self, side: Side, name: str, isolation: str, rows: Rows) -> int:
        """Also adds the end of the read to each row. Returns the number of records."""
        count = 0
        with contextlib.ExitStack() as files:
            writers = {key: files.enter_context(history.mirror_writer(self.source.history, *key, name, isolation))
                       for key in rows}
            for key, message in side.read(isolation, dict.fromkeys(rows, OFFSET_BEGINNING)):
                if message.error():
                    rows[key][name][isolation] = position(message)[1]
                else:
                    writers[key](summarize(message))
                    count += 1
        return count

    def promote(self, rows: Rows) -> Rows:
        """Returns the partitions that needed no failover."""
        stopped = {topic for (topic, _), row in rows.items() if row["cause"]}
        if stopped:
            self.command("failover", "--yes", *(f"--topic={topic}" for topic in sorted(stopped)))
        # This cluster has no authorizer, so it exposes a secured source's topics. Nothing else may be unsafe.
        if self.source.secure:
            findings = self.query("mirror", "verify", NAME, seconds=RECOVERY_SECONDS).get("findings", [])
            if unsafe := [one["text"] for one in findings
                          if one["level"] == "unsafe" and one["kind"] != "acls_not_enforced"]:
                raise Stuck("barnabas mirror verify refuses the promotion", "; ".join(unsafe))
        self.command("promote", *["--force"] * self.source.secure)
        promoted = {topic for topic, _ in rows} - stopped
        self.say(f"mirror: failed over {len(stopped)} topics and promoted {len(promoted)}")
        return {key: row for key, row in rows.items() if key[0] in promoted}

    def save_offsets(self, source: Side, copy: Side, promoted: Rows) -> None:
        try:
            theirs, ours, ranges = source.committed(), copy.committed(), copy.ranges()
        except KafkaException as error:
            raise Stuck("the group offsets could not be read after the promotion", str(error)) from None
        offsets = [{"group": group, "partition": f"{key[0]}-{key[1]}", "source": offset, "copy": ours.get((group, key)),
                    "starts": [promoted[key]["copy"]["start"], ranges[key]["start"]],
                    "end": promoted[key]["copy"]["end"]} for (group, key), offset in theirs.items() if key in promoted]
        self.record("mirror offsets", offsets=offsets)
        self.say(f"mirror: compared {len(offsets)} group offsets")

    def write_new_records(self, copy: Side, ends: dict[Key, int]) -> None:
        errors: set[str] = set()

        def delivered(error: KafkaError | None, _: Message) -> None:
            if error:
                errors.add(error.name())

        sent = [f"new-{number}" for number in range(NEW_PRODUCERS * NEW_RECORDS)]
        producers = [Producer({**copy.config, "enable.idempotence": True, "message.timeout.ms": 0})
                     for _ in range(NEW_PRODUCERS)]
        for number, text in enumerate(sent):
            for topic, partition in ends:
                producers[number % NEW_PRODUCERS].produce(topic, text, text, partition, delivered)
        deadline = time.monotonic() + RECOVERY_SECONDS
        if sum(producer.flush(max(0, deadline - time.monotonic())) for producer in producers):
            errors.add("no acknowledgement")
        if errors:
            raise Stuck("a write to a promoted topic failed", ", ".join(sorted(errors)))
        stored: dict[Key, list[str]] = {key: [] for key in ends}
        for key, message in copy.read("read_committed", ends):
            if not message.error():
                stored[key].append((message.key() or b"").decode(errors="replace"))
        for (topic, partition), keys in stored.items():
            self.record("mirror written", topic=topic, partition=partition, sent=sent, stored=keys)
