#!/usr/bin/env python3
"""Measures the time from a topic's creation to its first acknowledged record, on Barnabas and Apache Kafka in turn.

    benchmarks/measure_first_record.py             builds with --config=opt first
    benchmarks/measure_first_record.py --bin DIR   DIR also needs kload

Each system has three controllers and three brokers at its default durability. A topic has three partitions and three
replicas. A connected librdkafka producer with acks=all writes to partition 0 once CreateTopics has returned. An error
is a failed attempt that the producer retried. Needs confluent-kafka, a JDK and Maven.
"""

import argparse
import logging
import os
import statistics
import sys
import time
from typing import Any

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from bench import Bench, ClusterError, main  # noqa: E402
from kafka_cluster import Kafka, fetch_jars  # noqa: E402

FIGURE = "creation to first acknowledged record, ms"
ERRORS = ("Not leader", "Unknown topic", "Leader not available")  # in librdkafka's log


class Client(logging.Handler):
    """Counts the errors that librdkafka's debug log shows."""

    def __init__(self, bootstrap: str) -> None:
        super().__init__()
        logger = logging.Logger("producer")
        logger.addHandler(self)
        self.admin = AdminClient({"bootstrap.servers": bootstrap})
        self.producer = Producer({"bootstrap.servers": bootstrap, "linger.ms": 0, "debug": "msg,metadata",
                                  "allow.auto.create.topics": False, "logger": logger})
        self.topics = 0
        self.has_error = False

    def emit(self, record: logging.LogRecord) -> None:
        self.has_error |= any(error in record.getMessage() for error in ERRORS)

    def first_record(self) -> tuple[float, bool]:
        self.topics += 1
        topic = f"first-{self.topics}"
        self.has_error = False
        begun = time.monotonic()
        self.admin.create_topics([NewTopic(topic, 3, 3)])[topic].result(60)
        self.producer.list_topics(topic, 60)  # or librdkafka would look the topic up at its next scan
        self.producer.produce(topic, b"first", partition=0)
        if self.producer.flush(60):
            raise ClusterError(f"produce to {topic}", "no acknowledgement within 60 s")
        return (time.monotonic() - begun) * 1000, self.has_error


class FirstRecord(Bench):  # type: ignore[misc, unused-ignore]
    targets = {f"{FIGURE}: Barnabas / Kafka": "<= 0.3", "share of topics with an error: Barnabas": "0"}

    def first(self) -> None:
        ours = self.fresh()
        ours.up()
        fetch_jars()
        theirs: Any = Kafka(os.path.join(self.args.dir, "kafka"), self.args.kafka_port + 10,
                            self.args.controller_port + 10)
        self.clusters.append(theirs)
        theirs.create_topic(self, "started", 1)
        clients = {"Barnabas": Client(ours.bootstrap), "Kafka": Client(theirs.bootstrap)}
        for client in clients.values():
            for _ in range(self.args.warm_up):
                client.first_record()
        for _ in range(self.args.runs):
            medians = {}
            for name, client in clients.items():
                times, errors = zip(*(client.first_record() for _ in range(self.args.topics)), strict=True)
                medians[name] = statistics.median(times)
                self.note(f"{FIGURE}: {name}", round(medians[name], 1))
                self.note(f"share of topics with an error: {name}", round(sum(errors) / len(errors), 2))
            self.note(f"{FIGURE}: Barnabas / Kafka", round(medians["Barnabas"] / medians["Kafka"], 3))


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--warm-up", type=int, default=100, help="topics before a system counts")
    parser.add_argument("--topics", type=int, default=20, help="of one run")


if __name__ == "__main__":
    sys.exit(main(FirstRecord, ["first"], __doc__, {"kload": "benchmarks/kload"}, options))
