"""Lets the broker retry failed webhooks and redrives their dead letters. Then keeps each customer's orders in order."""

import json
from typing import Any

from examples.scaffold.example import Example, check, parse, run, step
from examples.scaffold.receiver import GOOD, RECORDS, WEBHOOKS, Receiver
from examples.scaffold.servers import Barnabas

GROUP = "webhook-workers"
CUSTOMERS = [f"customer-{number:02}" for number in range(50)]
DECLINED = CUSTOMERS[0]  # its first order is the first record of the partition
ORDERS = [1, 2, 3, 4]
ATTEMPTS = 3
DELAY_MS = 2000


def create_queue(cluster: Barnabas, topic: str) -> None:
    shape = ("--partitions", "1", "--replicas", "3", "-c", "min.insync.replicas=2")
    cluster.show("topic", "create", topic, *shape)
    cluster.show("topic", "create", f"dlq.{topic}", *shape, "-c", "errors.deadletterqueue.group.enable=true")


def retry_webhooks(example: Example, cluster: Barnabas) -> None:
    step("Create the topics, and start a receiver of webhooks")
    create_queue(cluster, "webhooks")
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


def keep_orders_in_order(example: Example, cluster: Barnabas) -> None:
    step("Create a queue of orders that keeps each key in order and delivers after a delay")
    create_queue(cluster, "orders")
    cluster.show("config", "set", "--group", "order-workers", "share.ordering=key",
                 f"share.delivery.delay.ms={DELAY_MS}")
    cluster.show("config", "set", "--group", "order-workers", "share.auto.offset.reset=earliest",
                 f"share.delivery.count.limit={ATTEMPTS}", "share.retry.backoff.ms=500",
                 "errors.deadletterqueue.topic.name=dlq.orders", "errors.deadletterqueue.copy.record.enable=true")

    step(f"Start three workers, and queue {len(ORDERS)} orders for each of {len(CUSTOMERS)} customers. "
         f"The card of {DECLINED} is always declined")
    workers = [example.python("order_worker.py", cluster.bootstrap) for _ in range(3)]
    cluster.cli("produce", "orders", "-k", ":", lines=[
        f"{customer}:" + json.dumps({"order": order, "card": "expired" if customer == DECLINED else "valid"})
        for order in ORDERS for customer in CUSTOMERS])

    def attempts() -> list[Any]:
        return sorted((one for worker in workers for one in parse(worker.lines())), key=lambda one: one["time_ms"])

    example.wait("the other customers' orders are charged",
                 lambda: sum(one["charged"] for one in attempts()) >= (len(CUSTOMERS) - 1) * len(ORDERS))
    cluster.show("share", "describe", "order-workers")
    example.wait("the declined orders are dead letters", lambda: len(cluster.read("dlq.orders")) >= len(ORDERS))
    for worker in workers:
        worker.stop()
    done = attempts()
    orders = {customer: [one["order"] for one in done if one["customer"] == customer] for customer in CUSTOMERS}
    check(f"each order of {DECLINED} had its {ATTEMPTS} attempts before the next one began",
          orders.pop(DECLINED), sorted(ORDERS * ATTEMPTS))
    check("they reached the dead letter topic in order",
          [letter["order"] for letter in parse(cluster.read("dlq.orders"))], ORDERS)
    check("every other customer's orders were charged in order", orders, dict.fromkeys(orders, ORDERS))
    check(f"the other customers did not wait for {DECLINED}", done[-1]["customer"], DECLINED)
    check(f"every order waited at least {DELAY_MS} ms",
          min(one["time_ms"] - one["ordered_ms"] for one in done) >= DELAY_MS)


def demo(example: Example) -> None:
    step("Start Barnabas")
    cluster = Barnabas(example)
    retry_webhooks(example, cluster)
    keep_orders_in_order(example, cluster)


run(demo)
