"""Moves the message board from Apache Kafka to Barnabas and back. Checks that each group reads each post once."""

import json

from examples.scaffold.example import Example, Process, check, run, step
from examples.scaffold.servers import ApacheKafka, Barnabas, Cluster, connect_worker

TOPICS = ("board", "profiles")
# `readers` runs all the time. `archive` runs now and then, so it lags at both cutovers.
GROUPS = ("readers", "archive")


class Board:
    """The application of the message board example. Only its bootstrap address changes."""

    def __init__(self, example: Example) -> None:
        self.example = example
        self.posts: list[str] = []
        self.readers: dict[str, list[Process]] = {group: [] for group in GROUPS}

    def post(self, cluster: Cluster) -> None:
        posts = [f"user{number % 10}: post {number}" for number in range(len(self.posts), len(self.posts) + 100)]
        poster = self.example.python("../board/post.py", cluster.bootstrap)
        poster.write(posts)
        poster.finish()
        self.posts += posts

    def shown(self, group: str) -> list[str]:
        return [post for reader in self.readers[group] for post in reader.lines()]

    def read(self, cluster: Cluster, group: str) -> Process:
        """Starts a reader and waits until it has caught up."""
        self.readers[group].append(self.example.python("../board/read.py", cluster.bootstrap, group))
        self.example.wait(f"{group} has read every post", lambda: set(self.shown(group)) == set(self.posts))
        return self.readers[group][-1]


def demo(example: Example) -> None:
    step("Run the message board on Apache Kafka")
    kafka = ApacheKafka(example, "kafka.properties")
    tool = ("kafka-topics", "--bootstrap-server", kafka.bootstrap)
    kafka.cli(*tool, "--create", "--topic", "board", "--partitions", 3, "--config", "max.message.bytes=65536")
    kafka.cli(*tool, "--create", "--topic", "profiles", "--partitions", 1, "--config", "cleanup.policy=compact")
    example.wait("the broker knows the topics", lambda: set(TOPICS) <= set(kafka.cli(*tool, "--list")))
    kafka.cli("produce", "profiles", "-k", ":", lines=["user0:Ada", "user1:Grace"])
    board = Board(example)
    board.post(kafka)
    reader = board.read(kafka, "readers")
    board.read(kafka, "archive").stop()
    print("deleting the first 100 posts, as retention would, so that the logs do not start at offset 0")
    kafka.cli("topic", "trim", "board", "--before", "end", "--yes")
    board.post(kafka)
    board.read(kafka, "archive").stop()

    step("Start Barnabas, and a Kafka Connect worker for the way back")
    barnabas = Barnabas(example)
    port = example.free_ports()
    connect_worker(example, port, example.render("worker.properties", BOOTSTRAP=barnabas.bootstrap, REST_PORT=port))

    def migrate(command: str, source: Cluster, target: Cluster | None, *more: str, code: int = 0) -> Process:
        words = [command, "--source", source.bootstrap, "--topics", *TOPICS, *more]
        if target:
            words += ["--target", target.bootstrap, "--connect", f"http://127.0.0.1:{port}"]
        print("$ migrate.py", *words)
        process = example.python("migrate.py", *words)
        process.finish(code)
        return process

    step("1. Create the mirror")
    create = ("mirror", "create", "old", "--from", kafka.bootstrap, "--topics", "|".join(TOPICS),
              "--replication-factor", "3")
    barnabas.show(*create, "--dry-run")
    barnabas.show(*create)

    step("2. Let it copy while the application runs")
    board.post(kafka)
    example.wait("the mirror has created the topics",
                 lambda: set(TOPICS) <= {topic["name"] for topic in barnabas.json("topic", "list")["topics"]})
    example.wait("the copy has caught up", lambda: sorted(barnabas.read("board")) == sorted(kafka.read("board")))
    barnabas.show("mirror", "list")
    refusal = barnabas.refusal("produce", "profiles", "-k", ":", lines=["user2:too early"], expected_code=8)
    check("a mirrored topic refuses writes", "POLICY_VIOLATION" in refusal)

    step("3. Cut over: stop the application, and promote the mirror")
    reader.stop()
    board.post(kafka)
    barnabas.show("mirror", "promote", "old")
    for topic in TOPICS:
        records = [sorted(cluster.read(topic, "%p %o %T %k %v")) for cluster in (kafka, barnabas)]
        check(f"the {len(records[0])} records of {topic} have the same offsets on both clusters", *records)
    for group in GROUPS:
        check(f"{group} has the same offsets", barnabas.committed(group), kafka.committed(group))
    for described in json.loads(migrate("topics", kafka, None).out.read_text())["topics"]:
        for key in sorted(described["configs"].keys() & {"cleanup.policy", "max.message.bytes", "retention.ms"}):
            (setting,) = barnabas.json("config", "get", "--topic", described["name"], key)["configs"]
            check(f"{described['name']} has {key}={setting['value']}", setting["value"], described["configs"][key])

    step("Keep a way back: MirrorMaker 2 copies new records to Apache Kafka")
    migrate("start", barnabas, kafka, "--from-end")

    step("4. Run the application on Barnabas")
    board.post(barnabas)
    barnabas.cli("produce", "profiles", "-k", ":", lines=["user2:Edsger"])
    reader = board.read(barnabas, "readers")
    board.read(barnabas, "archive").stop()
    board.post(barnabas)
    barnabas.show("group", "lag", *GROUPS)
    print(*migrate("status", barnabas, kafka).lines(), sep="\n")

    step("5. Roll back: stop the application, finish the copy, and run it on Apache Kafka again")
    refused = migrate("finish", barnabas, kafka, "--groups", *GROUPS, code=1)
    check("the rollback is refused while a consumer runs", "stop the consumers of readers" in refused.err.read_text())
    reader.stop()
    print(*migrate("finish", barnabas, kafka, "--groups", *GROUPS).lines(), sep="\n")
    for topic in TOPICS:
        records = [sorted(cluster.read(topic, "%p %T %k %v")) for cluster in (kafka, barnabas)]
        check(f"both clusters have the same {len(records[0])} records in {topic}", *records)
    board.post(kafka)
    for group in GROUPS:
        board.read(kafka, group).stop()
        check(f"{group} read all {len(board.posts)} posts once", sorted(board.shown(group)), sorted(board.posts))


run(demo)
