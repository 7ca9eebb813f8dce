"""Checks that transactions are atomic, together with their offsets, and that all of them end.

A transaction whose commit was never requested is aborted. Otherwise the final read decides its outcome; the check of
records reports an acknowledged commit that is missing there.
"""

import bisect
import collections
import dataclasses

from history import FINAL, READ, STABLE, TXN_BEGIN, TXN_COMMIT_SENT, TXN_OFFSET, History, operations, value_name

from checks.column import ABSENT, Column
from checks.commits import isolations_of
from checks.findings import Example, Findings

NEVER = 1 << 63


@dataclasses.dataclass(slots=True)
class Transaction:
    first: int  # its records are consecutive
    records: int
    commit_sent: int = NEVER
    stored: int = 0
    offset_after: int | None = None  # the group's stable offset, fetched before the producer's next transaction
    fetched: int = NEVER  # when offset_after arrived
    ended: int = NEVER  # when the producer's next transaction began

    @property
    def offset(self) -> int:
        return (self.first & 0xFFFFFFFF) + self.records

    def __str__(self) -> str:
        return f"the transaction that begins with {value_name(self.first)}"


def load(history: History, topic: str) -> tuple[list[Transaction], dict[int, tuple[int, int, int]]]:
    """The transactions in order, and each partition's last time, high watermark and last stable offset."""
    transactions, marks = [], {}
    for path in history.clients(topic).values():
        current = None
        for kind, partition, detail, at, value, offset in operations(path):
            if kind == TXN_BEGIN:
                if current:
                    current.ended = at
                transactions.append(current := Transaction(value, detail))
            elif kind == TXN_COMMIT_SENT and current:
                current.commit_sent = at
            elif kind == TXN_OFFSET and current:
                current.offset_after, current.fetched = offset, at
            elif kind == STABLE:
                marks[partition] = at, value, offset
    return sorted(transactions, key=lambda transaction: transaction.first), marks


def check_reads(history: History, topic: str, transactions: list[Transaction], findings: Findings) -> None:
    firsts, stored = [transaction.first for transaction in transactions], Column("b")
    for client, path in history.clients(topic).items():
        for kind, partition, _, at, value, offset in operations(path):
            if kind != READ or (index := bisect.bisect_right(firsts, value) - 1) < 0:
                continue
            transaction = transactions[index]
            if value >= transaction.first + transaction.records:
                continue
            if at < transaction.commit_sent:
                why = "was aborted" if transaction.commit_sent == NEVER else "was still open"
                findings.add("aborted read", Example(
                    f"{topic}-{partition}: {client} read {value_name(value)} at offset {offset}, but its transaction "
                    + why, topic, (value,)))
            if client == FINAL and stored.get(value) == ABSENT:
                stored.set(value, 1)
                transaction.stored += 1


def is_from_replaced_coordinator(transaction: Transaction, committed: list[Transaction],
                                 isolations: list[tuple[int, int]]) -> bool:
    """Whether its offset_after is an earlier commit, and may have been the latest when an isolation began."""
    began = min((start for start, end in isolations if start <= transaction.fetched <= end), default=NEVER)
    offsets = [-1, *(earlier.offset for earlier in committed)]
    return began != NEVER and transaction.offset_after in offsets[sum(each.ended < began for each in committed):]


def check_outcomes(history: History, topic: str, transactions: list[Transaction], findings: Findings) -> None:
    isolations = isolations_of(history)
    committed: dict[int, list[Transaction]] = collections.defaultdict(list)  # by producer
    for transaction in transactions:
        producer = transaction.first >> 32
        if 0 < transaction.stored < transaction.records:
            findings.add("partial commit", Example(
                f"{topic}: the final log has {transaction.stored} of the {transaction.records} records of "
                f"{transaction}", topic, (transaction.first,)))
        if transaction.stored:
            committed[producer].append(transaction)
        expected = committed[producer][-1].offset if committed[producer] else -1
        if transaction.offset_after not in (None, expected) and not is_from_replaced_coordinator(
                transaction, committed[producer], isolations):
            findings.add("offset apart from output", Example(
                f"{topic}: after {transaction}, the group's offset was {transaction.offset_after}, but the committed "
                f"records end at {expected}", topic, (transaction.first,)))


def check(history: History, topic: str, ends: dict[int, int], findings: Findings) -> None:
    guarantee = history.topics[topic]
    if not guarantee.transactional:
        return
    transactions, marks = load(history, topic)
    check_reads(history, topic, transactions, findings)
    stuck = {partition: mark for partition, mark in marks.items() if mark[2] < mark[1]}
    for partition, (at, high, stable) in stuck.items():
        findings.add("stuck last stable offset", Example(
            f"{topic}-{partition}: the last stable offset stays at {stable}, below the high watermark {high}",
            steps=[(at, "every transaction's timeout had passed")]))
    if not stuck and len(ends) == guarantee.partitions:  # otherwise the final read is incomplete
        check_outcomes(history, topic, transactions, findings)
