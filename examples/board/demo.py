"""Kills a broker while posts arrive, and checks that the board loses none."""

from examples.scaffold.example import Example, check, run, step
from examples.scaffold.servers import Barnabas

AUTHORS = ["alice", "bob", "erin", "grace", "trent"]  # These keys reach all three partitions.
POSTS = [f"{AUTHORS[number % len(AUTHORS)]}: post {number}" for number in range(600)]


def by_author(posts: list[str]) -> list[str]:
    return sorted(posts, key=lambda post: post.partition(":")[0])


def demo(example: Example) -> None:
    step("Start three controllers and three brokers")
    cluster = Barnabas(example)
    cluster.show("topic", "create", "board", "--partitions", 3, "--replicas", 3, "-c", "min.insync.replicas=2")

    step("Start two readers in one group")
    readers = [example.python("read.py", cluster.bootstrap, "readers") for _ in range(2)]
    example.wait("both readers have partitions", lambda: all("assigned" in one.err.read_text() for one in readers))
    cluster.show("group", "describe", "readers")

    def shown() -> list[str]:
        return [post for reader in readers for post in reader.lines()]

    step("Post 200 messages")
    poster = example.python("post.py", cluster.bootstrap)
    poster.write(POSTS[:200])
    example.wait("the readers show them", lambda: set(shown()) == set(POSTS[:200]))
    for reader in readers:
        print(f"{reader.name} showed {len(reader.lines())} posts, such as {reader.lines()[:2]}")

    leader = cluster.json("topic", "describe", "board")["topics"][0]["partitions"][0]["leader"]
    step(f"Post 400 more, and meanwhile kill broker {leader}, the leader of partition 0, with SIGKILL")
    poster.write(POSTS[200:400])
    cluster.control("kill", "broker", leader)
    poster.write(POSTS[400:])
    poster.finish()
    example.wait("the readers show all posts", lambda: set(shown()) == set(POSTS))
    cluster.show("topic", "describe", "board")

    step("Check the result")
    check("the topic has each post once, in its author's order", by_author(cluster.read("board", "%k: %v")),
          by_author(POSTS))
    check("both readers took a share", all([reader.stop() for reader in readers]))
    check(f"the readers showed every post ({len(shown()) - len(POSTS)} repeats)", set(shown()), set(POSTS))
    check("the group committed all that it read", cluster.cli("group", "lag", "readers", "-q"), ["0"])


run(demo)
