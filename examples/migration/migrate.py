"""Moves topics and consumer groups with MirrorMaker 2, as on the way back to Kafka. See docs/guide/migrating.md."""

import argparse
import json
import re
import sys
import time
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from cluster import Cluster, Failure, Partition, PartitionLog, label
from confluent_kafka import KafkaException, TopicPartition
from connector import Connector, Worker, connector_name
from positions import Began, first_missing, has_gaps, resume_offset, shared_end, translate, uncopied_offsets

# These name the source's brokers, or would change or reject the timestamps of copied records.
NOT_COPIED = re.compile(r".*\.replication\.throttled\.replicas|message\.timestamp\..*")
POLL_SECONDS = 0.5


def warn(message: str) -> None:
    print(f"warning: {message}", file=sys.stderr)


def fail_if_any(problems: list[str]) -> None:
    if problems:
        raise Failure("\n".join(problems))


def print_topics(source: Cluster, topics: list[str], replicas: int) -> None:
    described = []
    for topic, partitions in Counter(topic for topic, _ in source.partitions(topics)).items():
        settings = source.settings(topic)
        for name in list(filter(NOT_COPIED.fullmatch, settings)):
            print(f"{topic}: left out {name}={settings.pop(name)}", file=sys.stderr)
        described.append({"name": topic, "partitions": partitions, "replication_factor": replicas, "configs": settings})
    print(json.dumps({"topics": described}, indent=2))


def has_records(log: PartitionLog, offset: int) -> bool:
    """Comparing offsets is not enough: a log can end with transaction markers, which are not copied."""
    return next(log.records(offset), None) is not None


@dataclass
class Progress:
    """One topic's copy. `behind` has the position of each partition with records to copy."""

    state: str
    problem: str = ""
    lag: int | None = None
    behind: dict[Partition, int] = field(default_factory=dict)


class Migration:
    """The copies of some topics from one cluster to another."""

    def __init__(self, options: argparse.Namespace, source: Cluster, target: Cluster) -> None:
        if source.id == target.id:
            raise Failure("--source and --target are the same cluster")
        self.options, self.source, self.target, self.worker = options, source, target, Worker(options.connect)
        self.connectors = [Connector(self.worker, source, target, topic) for topic in dict.fromkeys(options.topics)]

    def check_topic(self, topic: str) -> None:
        if connector_name(self.target, self.source, topic) in self.worker.names():
            raise Failure("the worker copies it in the opposite direction; finish that copy first")
        if mirrored := self.source.is_mirrored(topic):
            raise Failure("a mirror still copies it, so records would go around forever; promote it first")
        if mirrored is None:
            warn(f"{topic}: cannot check that no mirror still copies it, which needs Alter on the source's topic")
        ours, theirs = (cluster.settings(topic, defaults=True) for cluster in (self.source, self.target))
        if theirs["message.timestamp.type"] != "CreateTime":
            raise Failure("the target would replace the timestamps; set message.timestamp.type=CreateTime there")
        if int(theirs["max.message.bytes"]) < int(ours["max.message.bytes"]):
            warn(f"{topic}: the target may reject records; set max.message.bytes={ours['max.message.bytes']} there")

    def check_not_deleted(self, log: PartitionLog, position: int) -> None:
        if position < log.start and not self.options.skip_deleted:
            raise Failure(f"the source deleted offsets {position} to {log.start - 1} of {label(log.partition)} "
                          "before they were copied, unless they were transaction markers; --skip-deleted accepts that")

    def is_compacted(self, topic: str) -> bool:
        return "compact" in self.target.settings(topic, defaults=True)["cleanup.policy"]

    def resume(self, connector: Connector, stored: dict[Partition, int]) -> None:
        targets, positions = self.target.logs(connector.partitions), {}
        beginnings = connector.beginnings()
        for partition, log in self.source.logs(connector.partitions).items():
            target = targets[partition]
            position = resume_offset(log, target, stored.get(partition))
            if position is None:
                if not self.options.from_end:
                    raise Failure("the target's topic is not new; if it has the source's history, add --from-end")
                position = shared_end(log, target)
                if position < target.end:
                    warn(f"{label(partition)}: the source lacks the target's last record; copying from {position}")
            if self.options.from_missing:
                missing = first_missing(log, target, beginnings.get(partition, Began()),
                                        self.is_compacted(connector.topic))
                position = position if missing is None else min(position, missing)
            self.check_not_deleted(log, position)
            positions[partition] = next((record.offset for record in log.records(position)), log.end)
            began = beginnings.get(partition)
            if partition not in stored or position < log.start or (began and target.end < began.target):
                beginnings[partition] = Began(positions[partition], target.end)
        connector.resume_at(positions, beginnings)

    def start(self) -> None:
        started, problems = [], []
        for connector in self.connectors:
            try:
                self.check_topic(connector.topic)
                connector.create_stopped(self.options.connector_config)
                try:
                    self.resume(connector, connector.positions())
                except Failure:
                    self.worker.call("DELETE", f"/{connector.name}")
                    raise
                started.append(connector)
            except Failure as failure:
                problems.append(f"{connector.topic}: {failure}")
        deadline = time.monotonic() + self.options.timeout
        for connector in started:
            while (state := connector.state())[0] in ("stopped", "starting") and time.monotonic() < deadline:
                time.sleep(POLL_SECONDS)
            if state[0] == "running":
                print(f"{connector.topic}: running")
            else:
                problems.append(f"{connector.topic}: {state[1] or 'the connector does not start; see its log'}")
        fail_if_any(problems)

    def progress(self, connector: Connector) -> Progress:
        state, cause = connector.state()
        if state == "absent":
            return Progress(state, "the worker has no connector for it, as after a restart; run `start`")
        progress = Progress(state, lag=0)
        logs, positions = self.source.logs(connector.partitions), connector.positions()
        for partition, log in logs.items():
            position = positions.get(partition, log.start)
            try:
                self.check_not_deleted(log, position)
            except Failure as failure:
                progress.state, progress.problem = "overtaken", str(failure)
            if has_records(log, position):
                progress.behind[partition] = position
        progress.lag = sum(logs[partition].end - position for partition, position in progress.behind.items())
        if state == "failed":
            progress.state, progress.problem = state, f"{cause}; remove the cause, and run `start` again"
        elif state == "stopped":
            progress.state, progress.problem = state, "the connector is stopped; run `start` again"
        return progress

    def watch(self) -> dict[str, Progress]:
        """Waits until each partition that is behind has advanced: Connect calls a task that retries forever running."""
        first = {connector.topic: self.progress(connector) for connector in self.connectors}
        latest, deadline = dict(first), time.monotonic() + self.options.timeout

        def stuck(topic: str) -> list[str]:
            now = latest[topic]
            if now.state != "running":
                return [] if now.problem else ["the connector"]
            return [label(key) for key, position in first[topic].behind.items() if now.behind.get(key) == position]

        while (waiting := [one for one in self.connectors if stuck(one.topic)]) and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
            latest |= {connector.topic: self.progress(connector) for connector in waiting}
        for topic in (connector.topic for connector in waiting):
            problem = f"{', '.join(stuck(topic))} made no progress in {self.options.timeout} s; see the worker's log"
            latest[topic] = Progress("stalled", problem, latest[topic].lag)
        return latest

    def status(self) -> None:
        topics = self.watch()
        rows = [(topic, one.state, "?" if one.lag is None else str(one.lag)) for topic, one in topics.items()]
        width = max(map(len, ["TOPIC", *topics]))
        for topic, state, lag in [("TOPIC", "STATE", "LAG"), *rows]:
            print(f"{topic:{width}}  {state:9}  {lag}", flush=True)
        fail_if_any([f"{topic}: {one.problem}" for topic, one in topics.items() if one.problem])

    def require_complete(self, connector: Connector) -> None:
        """Compares the logs, because the worker's offsets do not show records that the target has lost."""
        is_absent = not connector.exists()
        if is_absent:  # Only a connector that exists shows its offsets.
            connector.create_stopped(self.options.connector_config)
        stored, beginnings = connector.positions(), connector.beginnings()
        if is_absent:
            self.worker.call("DELETE", f"/{connector.name}")
        targets = self.target.logs(connector.partitions)
        for partition, log in self.source.logs(connector.partitions).items():
            position = resume_offset(log, targets[partition], stored.get(partition))
            if position is None:
                if has_records(log, 0) or has_records(targets[partition], 0):
                    raise Failure(f"{label(partition)}: no copy runs, and the source lacks the target's last record")
                continue
            self.check_not_deleted(log, position)
            if has_records(log, position):
                raise Failure(f"{label(partition)}: the target lacks the records from offset {position} on; "
                              "run `start`, and then this again")
            self.require_no_gap(log, targets[partition], beginnings.get(partition))

    def require_no_gap(self, log: PartitionLog, target: PartitionLog, began: Began | None) -> None:
        """Reads all that was copied. Without `began`, it reads the whole logs."""
        name = label(log.partition)
        if (missing := first_missing(log, target, began or Began(), self.is_compacted(log.partition[0]))) is not None:
            raise Failure(f"{name}: the target lacks the record at offset {missing}; run `start --from-missing`, "
                          "which repeats the later records, and then this again")
        if began is None or self.options.skip_deleted or not (count := uncopied_offsets(log, target, began)):
            return
        problem = f"{name}: the source deleted {count} offsets that were not copied, unless they were markers"
        if count > 1 and not has_gaps(log):  # A promotion's marker takes one offset.
            raise Failure(f"{problem}; --skip-deleted accepts that")
        warn(problem)

    def translate_group(self, group: str, partitions: list[Partition]) -> list[tuple[int, TopicPartition]]:
        """Pairs of the group's offset on the source and its commit for the target."""
        offsets, earlier = self.source.offsets(group), self.target.offsets(group)
        partitions = [partition for partition in partitions if partition in offsets]
        if not partitions:
            raise Failure(f"the group {group} has no offsets for these topics")
        sources, targets, commits = self.source.logs(partitions), self.target.logs(partitions), []
        for key in partitions:
            offset, exact = translate(sources[key], targets[key], offsets[key].offset,
                                      earlier[key].offset if key in earlier else None)
            if not exact:
                warn(f"{group} may repeat records of {label(key)}, because the logs differ at its position")
            # Kafka Streams keeps its stream time in the metadata. The type stubs lack that argument.
            commit = TopicPartition(*key, offset, offsets[key].metadata or "")  # type: ignore[call-arg]
            commits.append((offsets[key].offset, commit))
        return commits

    def finish(self, groups: list[str]) -> None:
        partitions = [partition for connector in self.connectors for partition in connector.partitions]
        ends = self.source.ends(partitions)

        def require_idle() -> None:
            if active := [group for group in groups if self.source.has_members(group)]:
                raise Failure(f"stop the consumers of {', '.join(active)}, then run this again")
            if not ends == self.source.ends(partitions) == self.source.ends(partitions, committed=True):
                raise Failure("the source has new records or an open transaction; stop the producers, "
                              "then run this again")

        require_idle()
        if active := list(filter(self.target.has_members, groups)):
            raise Failure(f"stop the consumers of {', '.join(active)} on the target, then run this again")
        others = [group for group in self.source.groups()
                  if group not in groups and ends.keys() & self.source.offsets(group, stable=False).keys()]
        while True:
            # A topic without a connector may have been copied completely before the worker's restart.
            topics = {topic: one for topic, one in self.watch().items() if one.state != "absent"}
            fail_if_any([f"{topic}: {one.problem}" for topic, one in topics.items() if one.problem])
            if not (behind := sum(len(one.behind) for one in topics.values())):
                break
            print(f"waiting for the copy of {behind} partitions", file=sys.stderr)
            require_idle()
        for connector in self.connectors:
            self.require_complete(connector)
        translated = {group: self.translate_group(group, partitions) for group in groups}
        require_idle()
        for group, commits in translated.items():
            self.target.commit(group, [commit for _, commit in commits])
            for offset, commit in commits:
                print(f"{group}: {commit.topic}-{commit.partition} at offset {offset} -> {commit.offset}")
        require_idle()
        for connector in self.connectors:
            if not connector.exists():
                connector.create_stopped(self.options.connector_config)
            self.worker.remove(connector.name)
        if others:
            warn(f"these groups were not moved: {' '.join(sorted(others))}; to move them, run this again with "
                 "--groups before the application starts")


def properties(path: str) -> dict[str, str]:
    try:
        lines = [line.strip() for line in Path(path).read_text(encoding="utf-8").splitlines()]
    except OSError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
    pairs = [line.partition("=") for line in lines if line and not line.startswith("#")]
    if not all(equals for _, equals, _ in pairs):
        raise argparse.ArgumentTypeError(f"each line of {path} must be KEY=VALUE")
    return {key.strip(): value.strip() for key, _, value in pairs}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.set_defaults(from_end=False, from_missing=False)
    commands = parser.add_subparsers(dest="command", required=True)
    topics = commands.add_parser("topics", help="print the topics and their settings for `barnabas topic apply`")
    start = commands.add_parser("start", help="start copying records, or continue after a restart or a failure")
    status = commands.add_parser("status", help="show each topic's state and lag; exit with 1 unless all are copying")
    finish = commands.add_parser("finish", help="wait for the last records, copy group offsets, and stop copying")
    for command in (topics, start, status, finish):
        command.add_argument("--source", required=True, metavar="BOOTSTRAP")
        command.add_argument("--topics", required=True, nargs="+", metavar="TOPIC")
        command.add_argument("--source-config", type=properties, default={}, metavar="FILE",
                             help="librdkafka's TLS and SASL settings for the source")
        command.add_argument("--timeout", type=int, choices=range(1, 301), default=60, metavar="SECONDS",
                             help="how long to wait for a cluster or for progress, up to 300 (default: 60)")
    for command in (start, status, finish):
        command.add_argument("--target", required=True, metavar="BOOTSTRAP")
        command.add_argument("--connect", required=True, metavar="URL", help="the Connect worker's REST API")
        command.add_argument("--target-config", type=properties, default={}, metavar="FILE",
                             help="librdkafka's TLS and SASL settings for the target")
        command.add_argument("--connector-config", type=properties, default={}, metavar="FILE",
                             help="more settings for the connectors, which override the script's")
        command.add_argument("--skip-deleted", action="store_true",
                             help="accept that the source has deleted records before they were copied")
    topics.add_argument("--replicas", type=int, default=3, help="replication factor on the target (default: 3)")
    start.add_argument("--from-end", action="store_true",
                       help="the target has the topics' history: copy only the records that follow it")
    start.add_argument("--from-missing", action="store_true",
                       help="compare the logs, and copy again from the first record that the target lacks")
    finish.add_argument("--groups", nargs="+", default=[], metavar="GROUP")
    return parser.parse_args()


def run(options: argparse.Namespace) -> None:
    source = Cluster(options.source, options.source_config, options.timeout)
    if options.command == "topics":
        print_topics(source, options.topics, options.replicas)
        return
    migration = Migration(options, source, Cluster(options.target, options.target_config, options.timeout))
    if options.command == "start":
        migration.start()
    elif options.command == "status":
        migration.status()
    else:
        migration.finish(options.groups)


if __name__ == "__main__":
    try:
        run(parse_options())
    except Failure as failure:
        sys.exit(str(failure))
    except KafkaException as error:
        sys.exit(f"a request to a cluster failed: {error.args[0]}")
