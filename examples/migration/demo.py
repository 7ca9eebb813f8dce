"""Moves the message board from Apache Kafka to Barnabas and back. Checks that each group reads each post once."""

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
    print("deleting the first 100 posts, as retention would, so that offsets differ between the clusters")
    kafka.cli("topic", "trim", "board", "--before", "end")
    board.post(kafka)
    board.read(kafka, "archive").stop()

    step("Start Barnabas and a Kafka Connect worker")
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

    step("1. Copy the topics and their settings")
    (example.directory / "topics.json").write_text(migrate("topics", kafka, None).out.read_text())
    barnabas.show("topic", "apply", "-f", "topics.json")
    for topic, key, value in (("board", "max.message.bytes", "65536"), ("board", "retention.ms", "2592000000"),
                              ("profiles", "cleanup.policy", "compact")):
        (setting,) = barnabas.json("config", "get", "--topic", topic, key)["configs"]
        check(f"{topic} has {key}={value}", setting["value"], value)

    step("2. Copy the records while the application runs")
    migrate("start", kafka, barnabas)
    board.post(kafka)
    refused = migrate("finish", kafka, barnabas, "--groups", *GROUPS, code=1)
    check("the cutover is refused while a consumer runs", "stop the consumers of readers" in refused.err.read_text())

    step("3. Cut over: stop the application, finish the copy, and start a copy in the other direction")
    reader.stop()
    board.post(kafka)
    print(*migrate("finish", kafka, barnabas, "--groups", *GROUPS).lines(), sep="\n")
    migrate("start", barnabas, kafka, "--from-end")

    step("4. Run the application on Barnabas")
    board.post(barnabas)
    barnabas.cli("produce", "profiles", "-k", ":", lines=["user2:Edsger"])
    reader = board.read(barnabas, "readers")
    board.read(barnabas, "archive").stop()
    board.post(barnabas)
    barnabas.show("group", "lag", *GROUPS)

    step("5. Roll back: stop the application, finish the copy, and run it on Apache Kafka again")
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
