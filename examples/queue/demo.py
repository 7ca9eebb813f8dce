"""Lets the broker retry failed webhooks, then repairs the receiver and redrives the dead letters."""

from examples.scaffold.example import Example, check, run, step
from examples.scaffold.receiver import GOOD, RECORDS, WEBHOOKS, Receiver
from examples.scaffold.servers import Barnabas

GROUP = "webhook-workers"


def demo(example: Example) -> None:
    step("Start Barnabas and a receiver of webhooks")
    cluster = Barnabas(example)
    shape = ("--partitions", "1", "--replicas", "3", "-c", "min.insync.replicas=2")
    cluster.show("topic", "create", "webhooks", *shape)
    cluster.show("topic", "create", "dlq.webhooks", *shape, "-c", "errors.deadletterqueue.group.enable=true")
    receiver = Receiver(example)

    step("Give the group a retry policy and a dead letter topic")
    cluster.show("config", "set", "--group", GROUP, "share.auto.offset.reset=earliest", "share.delivery.count.limit=4",
                 "share.retry.backoff.ms=500", "share.retry.backoff.max.ms=60000", "share.retry.backoff.jitter=0.5")
    cluster.show("config", "set", "--group", GROUP, "errors.deadletterqueue.topic.name=dlq.webhooks",
                 "errors.deadletterqueue.copy.record.enable=true")

    step(f"Queue three webhooks that fail and {len(GOOD)} good ones, and start two workers")
    cluster.cli("produce", "webhooks", "-k", ":", lines=RECORDS)
    workers = [example.python("worker.py", cluster.bootstrap, receiver.url) for _ in range(2)]
    example.wait("every webhook is delivered or dead",
                 lambda: len(receiver.accepted) + len(cluster.read("dlq.webhooks")) >= len(WEBHOOKS))
    cluster.show("consume", "dlq.webhooks", "-o", "start", "-e", "-f", r"%k %h\n")
    check("the good webhooks did not wait for the last retry",
          max(receiver.attempts[key][0] for key in GOOD) < receiver.attempts["down"][-1])
    check("transient failures were tried up to 4 times, and the permanent one once",
          [len(receiver.attempts[key]) for key in ("flaky", "down", "invalid")], [3, 4, 1])
    check("the retries waited at least 0.25, 0.5 and 1 s",
          all(wait >= least for wait, least in zip(receiver.waits("down"), (0.25, 0.5, 1), strict=True)))
    check("the dead letter topic has the other two", cluster.read("dlq.webhooks", "%k"), ["invalid", "down"])

    step("Repair the receiver and redrive the dead letters")
    receiver.repaired = True
    cluster.show("share", "redrive", GROUP, "--execute")
    example.wait("they are delivered", lambda: len(receiver.accepted) >= len(WEBHOOKS))
    check("a second redrive finds nothing", cluster.json("share", "redrive", GROUP, "--execute")["redriven"], [])
    for worker in workers:
        worker.stop()
    cluster.show("share", "describe", GROUP)
    check("every webhook was accepted once", sorted(receiver.accepted), sorted(WEBHOOKS))


run(demo)
