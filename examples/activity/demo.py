"""Counts page views with Kafka Streams, then restarts the application without its local state and counts on."""

import random
import signal
import time
from collections import Counter

from examples.scaffold.example import Example, check, run, step
from examples.scaffold.servers import Barnabas, java

START = (int(time.time()) // 60 - 5) * 60
# (second, user, region). Bob moves after 90 seconds. Mallory never appears in the table.
PROFILES = [(0, "alice", "europe"), (0, "bob", "europe"), (0, "carol", "asia"), (0, "dave", "america"),
            (90, "bob", "asia")]
USERS = ["alice", "bob", "carol", "dave", "mallory"]
# (second, user). Bob views nothing in the second of his move.
VIEWS = [(second, random.Random(second).choice(USERS)) for second in range(1, 180, 2)]


def expected_counts(views: list[tuple[int, str]]) -> dict[str, str]:
    counts: Counter[str] = Counter()
    for second, user in views:
        regions = {name: region for since, name, region in PROFILES if since < second}
        minute = time.strftime("%Y-%m-%dT%H:%M:00Z", time.gmtime(START + second))
        counts[f"{regions.get(user, 'unknown')}@{minute}"] += 1
    return {window: str(count) for window, count in counts.items()}


def demo(example: Example) -> None:
    step("Start Barnabas")
    cluster = Barnabas(example)
    # A join needs the same number of partitions on both sides.
    shape = ("--partitions", "3", "--replicas", "3", "-c", "min.insync.replicas=2")
    cluster.show("topic", "create", "page-views", *shape)
    cluster.show("topic", "create", "users", "views-by-region", *shape, "-c", "cleanup.policy=compact")

    def produce(topic: str, records: list[tuple[int, str, str]]) -> None:
        cluster.cli("produce", topic, "--layout", "%T %k %v",
                    lines=[f"{(START + second) * 1000} {key} {value}" for second, key, value in records])

    def counts() -> dict[str, str]:
        return dict(line.split() for line in cluster.read("views-by-region", "%k %v"))

    def count(views: list[tuple[int, str]], total: int, state_directory: str) -> None:
        produce("page-views", [(second, user, "/home") for second, user in views])
        application = java(example, example.source / "ViewsByRegion.java", cluster.bootstrap,
                           example.directory / state_directory, "instance-1")
        example.wait(f"{total} views are counted", lambda: sum(map(int, counts().values())) >= total)
        application.child.terminate()
        application.finish(expected_code=128 + signal.SIGTERM)

    step(f"Write {len(PROFILES)} changes of users and 70 page views, and run the application")
    produce("users", PROFILES)
    count(VIEWS[:70], 70, "first-state")
    check("each view counts for the region that its user had at the time", counts(), expected_counts(VIEWS[:70]))

    step("Write 20 more views, and run the application with an empty state directory")
    count(VIEWS[70:], len(VIEWS), "second-state")
    for window, views in sorted(counts().items()):
        print(f"{window:30} {views:>3}")
    check("it restored its state from the cluster and counted on", counts(), expected_counts(VIEWS))


run(demo)
