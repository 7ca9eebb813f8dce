"""Places an order. The shop writes to its database only, and needs no connection to the cluster.

    shop.py DATABASE ORDER_ID ITEM QUANTITY
"""

import json
import logging
import sys

import psycopg

log = logging.getLogger("shop")


def main(url: str, order_id: str, item: str, quantity: str) -> None:
    order = {"id": int(order_id), "item": item, "quantity": int(quantity)}
    with psycopg.connect(url, autocommit=True) as database:
        # The order and its event are committed together, or not at all.
        with database.transaction():
            database.execute("INSERT INTO orders VALUES (%(id)s, %(item)s, %(quantity)s)", order)
            database.execute("INSERT INTO outbox (topic, key, payload) VALUES ('orders', %s, %s)",
                             [order_id, json.dumps(order)])
            log.info("inserted the order and its event")
        log.info("committed the order")


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    main(*sys.argv[1:])
