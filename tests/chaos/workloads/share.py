"""A share group with retries and a dead letter topic.

The members accept most records, release some once, reject some, and release others until their deliveries are used up.
One member regularly holds its records beyond their locks, and then rejoins. The seed decides whether the group keeps
each key in order, and whether it has a delivery delay.
"""

import dataclasses
import math
import threading
import time
from concurrent.futures import Future

import history
from checks.column import ABSENT, Column
from confluent_kafka import OFFSET_BEGINNING, AcknowledgeType, KafkaException, Message, ShareConsumer, TopicPartition
from kafka_clients import Context, decode, follow, position, produce

from workloads import Workload

NAME, DEAD_LETTERS = "share", "dlq.share"
REJECT_EVERY, POISON_EVERY, RETRY_EVERY = 47, 101, 13
LOCK_SECONDS = 3
DELAY_MS = 200
MEMBERSHIP_SECONDS = 15
COMMIT_SECONDS = 5
REQUEST_SECONDS = 10
CLOSE_SECONDS = 3 * REQUEST_SECONDS
IDLE_SECONDS = 60
SETUP = [
    ["config", "set", "--cluster", "group.share.heartbeat.interval.ms=500", "group.share.session.timeout.ms=6000",
     f"group.share.record.lock.duration.ms={LOCK_SECONDS * 1000}"],
    ["topic", "create", DEAD_LETTERS, "-p", "1", "-r", "3", "-c", "errors.deadletterqueue.group.enable=true"],
]
GROUP_SETTINGS = ["share.auto.offset.reset=earliest", "share.delivery.count.limit=4", "share.retry.backoff.ms=100",
                  f"errors.deadletterqueue.topic.name={DEAD_LETTERS}", "errors.deadletterqueue.copy.record.enable=true"]


def outcome_of(value: int, delivery_count: int) -> AcknowledgeType:
    if value % REJECT_EVERY == 0:
        return AcknowledgeType.REJECT
    if value % POISON_EVERY == 0 or (value % RETRY_EVERY == 0 and delivery_count == 1):
        return AcknowledgeType.RELEASE
    return AcknowledgeType.ACCEPT


class Member:
    def __init__(self, context: Context, writer: history.Writer) -> None:
        self.context, self.writer = context, writer
        self.consumer = ShareConsumer({**context.config(), "group.id": context.topic, "log_level": 4,
                                       "share.acknowledgement.mode": "explicit", "fetch.wait.max.ms": 100,
                                       "socket.timeout.ms": REQUEST_SECONDS * 1000})
        self.consumer.subscribe([context.topic])
        # librdkafka has one ShareFetch in flight, and sends the next only once its records are taken.
        self.fetch_began = time.monotonic_ns()

    def step(self, hold_seconds: float = 0) -> list[tuple[int, int, int]]:
        """Polls and acknowledges once. Returns the partition, offset and value of each accepted record."""
        try:
            messages = [message for message in self.consumer.poll(0.1) if not message.error()]
        except KafkaException as error:
            if error.args[0].fatal():
                raise
            return []
        if not messages:
            return []
        received = time.monotonic_ns()
        self.context.stopping.wait(hold_seconds)
        acknowledging = time.monotonic_ns()
        outcomes = [self.acknowledge(message, received) for message in messages]
        self.writer.flush()
        try:
            results = self.consumer.commit_sync(COMMIT_SECONDS)
        except KafkaException:
            results = {}  # the outcome is unknown
        confirmed = {key.partition for key, failure in results.items() if failure is None}
        for outcome, (partition, offset, value) in outcomes:
            # A confirmed release proves no lock: the broker can take it for the retry of an earlier release.
            if partition in confirmed and outcome != AcknowledgeType.RELEASE:
                self.writer.add(history.HELD, partition, value, offset, at=acknowledging)
                if outcome == AcknowledgeType.ACCEPT:
                    self.writer.add(history.ACCEPT_CONFIRMED, partition, value, offset)
        self.writer.flush()
        self.fetch_began = time.monotonic_ns()
        return [record for outcome, record in outcomes if outcome == AcknowledgeType.ACCEPT]

    def acknowledge(self, message: Message, received: int) -> tuple[AcknowledgeType, tuple[int, int, int]]:
        (partition, offset), value = position(message), decode(self.context, message)
        count = message.delivery_count() or 0
        self.writer.add(history.DELIVERED, partition, value, offset, count, at=self.fetch_began)
        self.writer.add(history.RECEIVED, partition, value, offset, at=received)
        outcome = outcome_of(value, count)
        self.consumer.acknowledge(message, outcome)
        if outcome == AcknowledgeType.ACCEPT:
            self.writer.add(history.ACCEPT_SENT, partition, value, offset)
        return outcome, (partition, offset, value)

    def close(self) -> None:
        """Abandons a consumer whose close() outlasts its requests (docs/guide/clients.md#librdkafka)."""
        closed: Future[None] = Future()

        def close() -> None:
            try:
                self.consumer.close()
                closed.set_result(None)
            except KafkaException as error:
                closed.set_exception(error)

        threading.Thread(target=close, daemon=True).start()
        try:
            closed.result(CLOSE_SECONDS)
        except TimeoutError:
            history.add_event(self.context.history, self.context.topic, "hung close")
        except KafkaException as error:
            if error.args[0].fatal():
                raise


def take_part(context: Context, name: str, seconds: float) -> None:
    with context.writer(name) as writer:
        while not context.stopping.is_set():
            member, until = Member(context, writer), time.monotonic() + seconds
            while not context.stopping.is_set() and time.monotonic() < until:
                member.step()
            member.step(hold_seconds=LOCK_SECONDS + 1)
            member.close()


def origin_of(letter: Message) -> tuple[int, int, int]:
    """The partition, offset and value of a dead letter's original."""
    headers = dict(letter.headers() or [])
    partition, offset, value = (int(headers.get(name) or history.CORRUPT)
                                for name in ("__dlq.errors.partition", "__dlq.errors.offset", "id"))
    return partition, offset, value


def settle(context: Context) -> None:
    """Consumes until every record is accepted or a dead letter, and for one more lock duration.

    Gives up when no further record is finished for IDLE_SECONDS.
    """
    partitions = range(context.guarantee.partitions)
    done = [Column("b") for _ in partitions]
    for path in context.history.glob(f"{context.topic}.member-*.ops"):
        for kind, partition, _, _, _, offset in history.operations(path):
            if kind == history.ACCEPT_SENT:
                done[partition].set(offset, 1)
    letters = context.consumer(log_level=0)
    letters.assign([TopicPartition(DEAD_LETTERS, 0, OFFSET_BEGINNING)])
    ends: dict[int, int] = {}
    first_open = [0 for _ in partitions]
    deadline = time.monotonic() + IDLE_SECONDS
    with context.writer("settler") as writer:
        member = Member(context, writer)
        while time.monotonic() < deadline:
            finished = member.step()
            for letter in letters.consume(10_000, 0.02):
                if not letter.error():
                    partition, offset, value = origin_of(letter)
                    writer.add(history.DEAD_LETTER, partition, value, offset)
                    finished.append((partition, offset, value))
            for partition, offset, _ in finished:
                if done[partition].get(offset) == ABSENT:
                    deadline = time.monotonic() + IDLE_SECONDS
                done[partition].set(offset, 1)
            for partition in partitions:
                while done[partition].get(first_open[partition]) != ABSENT:
                    first_open[partition] += 1
                try:
                    if partition not in ends:
                        ends[partition] = letters.get_watermark_offsets(TopicPartition(context.topic, partition), 2)[1]
                except KafkaException:
                    pass  # the final read reports a partition that does not respond
            if all(first_open[partition] >= ends.get(partition, math.inf) for partition in partitions):
                deadline = min(deadline, time.monotonic() + LOCK_SECONDS)
        member.close()
        for partition, end in ends.items():
            writer.add(history.DRAINED, partition, offset=end)
    letters.close()


def for_seed(seed: int) -> Workload:
    """Four consecutive seeds have all four combinations."""
    ordered, delayed = seed % 2 == 1, seed % 4 in (1, 2)
    settings = ["share.ordering=key"] * ordered + [f"share.delivery.delay.ms={DELAY_MS}"] * delayed
    return dataclasses.replace(WORKLOAD, guarantee=history.Guarantee(shared=True, key_ordered=ordered),
                               setup=[*SETUP, ["config", "set", "--group", NAME, *GROUP_SETTINGS, *settings]])


WORKLOAD = Workload(NAME, history.Guarantee(shared=True), [
    lambda context: produce(context, {"enable.idempotence": True}),
    lambda context: take_part(context, "member-1", math.inf),
    lambda context: take_part(context, "member-2", MEMBERSHIP_SECONDS),
    follow,
], settle=settle, for_seed=for_seed)
