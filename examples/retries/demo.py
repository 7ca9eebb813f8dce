"""Delivers webhooks to a receiver that fails, then repairs the receiver and replays the dead letters."""

from examples.scaffold.example import Example, check, run, step
from examples.scaffold.receiver import GOOD, RECORDS, WEBHOOKS, Receiver
from examples.scaffold.servers import Barnabas


def demo(example: Example) -> None:
    step("Start Barnabas and a receiver of webhooks")
    cluster = Barnabas(example)
    cluster.show("topic", "create", "webhooks", "webhooks.retry.1", "webhooks.retry.2", "webhooks.retry.3",
                 "webhooks.dead", "--partitions", 1, "--replicas", 3, "-c", "min.insync.replicas=2")
    receiver = Receiver(example)

    step(f"Queue three webhooks that fail and {len(GOOD)} good ones, and start the worker")
    cluster.cli("produce", "webhooks", "-k", ":", lines=RECORDS)
    worker = example.python("worker.py", cluster.bootstrap, receiver.url)
    example.wait("every webhook is delivered or dead",
                 lambda: len(receiver.accepted) + len(cluster.read("webhooks.dead")) >= len(WEBHOOKS))
    cluster.show("consume", "webhooks.dead", "-o", "start", "-e", "-f", r"%k %h\n")
    check("the good webhooks did not wait for the retries", receiver.accepted, [*GOOD, "flaky"])
    check("transient failures were tried up to 4 times, and the permanent one once",
          [len(receiver.attempts[key]) for key in ("flaky", "down", "invalid")], [3, 4, 1])
    check("the retries waited at least 0.25, 0.5 and 1 s",
          all(wait >= least for wait, least in zip(receiver.waits("down"), (0.25, 0.5, 1), strict=True)))
    check("the dead letter topic has the other two", cluster.read("webhooks.dead", "%k"), ["invalid", "down"])

    step("Repair the receiver and replay the dead letters")
    receiver.repaired = True
    check("both were replayed", example.python("replay.py", cluster.bootstrap).finish(),
          ["replayed invalid", "replayed down"])
    example.wait("they are delivered", lambda: len(receiver.accepted) >= len(WEBHOOKS))
    check("a second replay finds nothing", example.python("replay.py", cluster.bootstrap).finish(), [])
    worker.stop()
    check("every webhook was accepted once", sorted(receiver.accepted), sorted(WEBHOOKS))


run(demo)
