"""Moves topics and consumer groups with MirrorMaker 2, as on the way back to Kafka. See docs/guide/migrating.md."""

import argparse
import json
import re
import sys
import time
import urllib.error
import urllib.request
from collections import Counter
from typing import Any

from cluster import TIMEOUT_SECONDS, Cluster, Partition, translate
from confluent_kafka import OFFSET_BEGINNING

# These name the source's brokers, or would change or reject the timestamps of copied records.
NOT_COPIED = re.compile(r".*\.replication\.throttled\.replicas|message\.timestamp\..*")


def print_topics(source: Cluster, topics: list[str], replicas: int) -> None:
    described = []
    for topic, partitions in Counter(topic for topic, _ in source.partitions(topics)).items():
        settings = source.settings(topic)
        for name in list(filter(NOT_COPIED.fullmatch, settings)):
            print(f"{topic}: left out {name}={settings.pop(name)}", file=sys.stderr)
        described.append({"name": topic, "partitions": partitions, "replication_factor": replicas, "configs": settings})
    print(json.dumps({"topics": described}, indent=2))


class Mirror:
    """A MirrorSourceConnector, controlled through Kafka Connect's REST API."""

    def __init__(self, connect: str, source: Cluster, target: Cluster, topics: list[str]) -> None:
        self.connect, self.source, self.target, self.topics = connect, source, target, topics
        self.name = f"{source.id}-to-{target.id}"
        self.partitions = source.partitions(topics)
        if target.partitions(topics) != self.partitions:
            sys.exit("the topics must have the same partitions on both clusters")

    def call(self, method: str, path: str, body: object = None) -> Any:
        request = urllib.request.Request(f"{self.connect}/connectors/{path}", method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=4 * TIMEOUT_SECONDS) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            sys.exit(f"{method} {request.full_url}: {error.read().decode()}")

    def start(self, from_end: bool) -> None:
        self.call("POST", "", {"name": self.name, "initial_state": "STOPPED", "config": {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
            "topics": ",".join(map(re.escape, self.topics)),
            "source.cluster.alias": "source",
            "source.cluster.bootstrap.servers": self.source.bootstrap,
            "target.cluster.bootstrap.servers": self.target.bootstrap,
            "producer.override.bootstrap.servers": self.target.bootstrap,
            "producer.override.enable.idempotence": "true",
            # Keep the topics' names, and leave out the records of aborted transactions.
            "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            "source.consumer.isolation.level": "read_committed",
            # Copy records and nothing else.
            "sync.topic.configs.enabled": "false",
            "sync.topic.acls.enabled": "false",
            "emit.offset-syncs.enabled": "false",
            "heartbeats.replication.enabled": "false",
        }})
        if self.copied():
            print("resuming an earlier copy", file=sys.stderr)
        elif from_end:
            # The connector's offset is that of the last record that it has copied.
            if skipped := [{"partition": {"cluster": "source", "topic": topic, "partition": number},
                            "offset": {"offset": end - 1}}
                           for (topic, number), end in self.source.ends(self.partitions).items() if end > 0]:
                self.call("PATCH", f"{self.name}/offsets", {"offsets": skipped})
        elif any(self.target.ends(self.partitions).values()):
            self.call("DELETE", self.name)
            sys.exit("the target's topics are not new; if they have all of the source's records, add --from-end")
        self.call("PUT", f"{self.name}/resume")

    def copied(self) -> dict[Partition, int]:
        """The source offset at which the copy of each partition continues."""
        return {(one["partition"]["topic"], one["partition"]["partition"]): one["offset"]["offset"] + 1
                for one in self.call("GET", f"{self.name}/offsets")["offsets"]}

    def behind(self) -> list[Partition]:
        """The partitions that have a record which is not copied yet."""
        status = self.call("GET", f"{self.name}/status")
        for part in (status["connector"], *status["tasks"]):
            if part["state"] == "FAILED":
                sys.exit(f"the connector failed: {part.get('trace')}")
        copied = self.copied()
        # Comparing offsets is not enough: a log can end with transaction markers, which are not copied.
        return [partition for partition in self.partitions
                if next(self.source.records(partition, copied.get(partition, OFFSET_BEGINNING)), None) is not None]

    def finish(self, groups: list[str]) -> None:
        ends = self.source.ends(self.partitions)

        def require_idle_source() -> None:
            if active := list(filter(self.source.has_members, groups)):
                sys.exit(f"stop the consumers of {', '.join(active)}, then run this again")
            if not ends == self.source.ends(self.partitions) == self.source.ends(self.partitions, committed=True):
                sys.exit("the source has new records or an open transaction; stop the producers, then run this again")

        require_idle_source()
        while behind := self.behind():
            print(f"waiting for the copy of {len(behind)} partitions", file=sys.stderr)
            time.sleep(1)
            require_idle_source()
        for group in groups:
            offsets = {key: offset for key, offset in self.source.offsets(group).items() if key in ends}
            if not offsets:
                sys.exit(f"the group {group} has no offsets for these topics")
            translated = {key: translate(self.source, self.target, key, offset) for key, offset in offsets.items()}
            self.target.commit(group, translated)
            for (topic, number), offset in sorted(offsets.items()):
                print(f"{group}: {topic}-{number} at offset {offset} -> {translated[topic, number]}")
        require_idle_source()
        # Connect keeps a deleted connector's offsets, and a later copy must not resume from them.
        self.call("PUT", f"{self.name}/stop")
        self.call("DELETE", f"{self.name}/offsets")
        self.call("DELETE", self.name)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    topics = commands.add_parser("topics", help="print the topics and their settings for `barnabas topic apply`")
    start = commands.add_parser("start", help="start copying records")
    finish = commands.add_parser("finish", help="wait for the last records, copy group offsets, and stop copying")
    for command in (topics, start, finish):
        command.add_argument("--source", required=True, metavar="BOOTSTRAP")
        command.add_argument("--topics", required=True, nargs="+", metavar="TOPIC")
    for command in (start, finish):
        command.add_argument("--target", required=True, metavar="BOOTSTRAP")
        command.add_argument("--connect", required=True, metavar="URL", help="the Connect worker's REST API")
    topics.add_argument("--replicas", type=int, default=3, help="replication factor on the target (default: 3)")
    start.add_argument("--from-end", action="store_true", help="copy only the records that are written from now on")
    finish.add_argument("--groups", nargs="+", default=[], metavar="GROUP")
    options = parser.parse_args()

    source = Cluster(options.source)
    if options.command == "topics":
        print_topics(source, options.topics, options.replicas)
        return
    mirror = Mirror(options.connect, source, Cluster(options.target), options.topics)
    if options.command == "start":
        mirror.start(options.from_end)
    else:
        mirror.finish(options.groups)


if __name__ == "__main__":
    main()
