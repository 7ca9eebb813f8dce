"""Kills the shop, the relay and the warehouse after each of their steps, and checks that every order ships once."""

import signal
from typing import Any

import psycopg

from examples.scaffold.example import Example, Word, check, parse, run, step
from examples.scaffold.servers import Barnabas, postgresql

RELAY_STEPS = ["read the outbox", "queued the events", "received the acknowledgements", "deleted the rows"]
WAREHOUSE_STEPS = ["received an event", "inserted the event id", "inserted the shipment", "committed the shipment",
                   "skipped a duplicate", "committed the offset"]


def demo(example: Example) -> None:
    step("Start PostgreSQL and Barnabas")
    url = postgresql(example)
    database = example.cleanup.enter_context(psycopg.connect(url, autocommit=True))
    database.execute((example.source / "schema.sql").read_bytes())
    cluster = Barnabas(example)
    cluster.show("topic", "create", "orders", "--partitions", 3, "--replicas", 3, "-c", "min.insync.replicas=2")

    def rows(table: str) -> list[Any]:
        return list(database.execute(f"SELECT * FROM {table} ORDER BY 1"))

    def kill_after(message: str, script: str, *arguments: Word) -> None:
        example.python("kill_after.py", message, example.source / script, url, *arguments).finish(-signal.SIGKILL)
        print(f"{f'killed {script} after it {message}':56} orders {len(rows('orders'))}, outbox {len(rows('outbox'))}, "
              f"topic {len(cluster.read('orders'))}, shipments {len(rows('shipments'))}")

    step("Kill the shop before and after its commit")
    kill_after("inserted the order and its event", "shop.py", 1, "lamp", 1)
    kill_after("committed the order", "shop.py", 2, "desk", 1)

    step("Kill the relay after each step, with a new order each time")
    for order_id, message in enumerate(RELAY_STEPS, start=3):
        example.python("shop.py", url, order_id, "chair", order_id).finish()
        kill_after(message, "relay.py", cluster.bootstrap)

    step("Kill the warehouse after each step")
    for message in WAREHOUSE_STEPS:
        kill_after(message, "warehouse.py", cluster.bootstrap, "warehouse-1")

    step("Place one more order, and let the relay and the warehouse run")
    example.python("shop.py", url, 7, "shelf", 2).finish()
    example.python("relay.py", url, cluster.bootstrap)
    example.python("warehouse.py", url, cluster.bootstrap, "warehouse-1")
    example.wait("the outbox is empty", lambda: not rows("outbox"))
    events = parse(cluster.read("orders"))
    example.wait("the warehouse has read all events", lambda: cluster.committed("warehouse") == len(events))

    step("Check the result")
    committed = [2, 3, 4, 5, 6, 7]
    check("order 1 was rolled back, and the others exist", [row[0] for row in rows("orders")], committed)
    check("the topic has events for exactly those orders", sorted({event["id"] for event in events}), committed)
    check(f"the kills left {len(events)} events for {len(committed)} orders", len(events) > len(committed))
    check("every order was shipped once", rows("shipments"), rows("orders"))


run(demo)
