"""The checker's result: counts, and the first example of each anomaly."""

import collections
import dataclasses

ANOMALIES = {
    "lost": "An acknowledged or consumed record is missing from the final log.",
    "duplicated": "One record is stored at two offsets.",
    "reordered": "A producer's acknowledged records are stored out of order.",
    "phantom": "A consumer read a record that is corrupt, was never sent, or was rejected.",
    "offset conflict": "Two different records were seen at one offset.",
    "skipped read": "The consumers passed over a stored record.",
    "repeated read": "A consumer went backwards without a rebalance.",
    "commit went backwards": "A group's offset is older than its last acknowledged commit.",
    "phantom commit": "A group has an offset that no member committed.",
    "aborted read": "A read_committed consumer read a record of an aborted or open transaction.",
    "partial commit": "The final log has only some of a transaction's records.",
    "offset apart from output": "A transaction's offset was committed without its records, or the reverse.",
    "stuck last stable offset": "A transaction stayed open long after its timeout.",
    "unfinished record": "A share group neither accepted a record nor wrote its dead letter.",
    "returned after accept": "A record was delivered again or dead-lettered after its accept was confirmed.",
    "out of key order": "A share group got a record before an earlier record with its key was done.",
    "diverged replicas": "Two replicas differ below the high watermark.",
    "lost metadata change": "A topic or a broker key is not in the state of its last acknowledged change.",
    "outlived its topic": "A recreated topic has a record or a committed offset of the deleted one.",
    "incomplete undelete": "An undeleted topic lacks its record or its committed offset.",
    "schema id conflict": "One id stands for two schemas, or one schema has two ids.",
    "lost schema": "A broker does not know an acknowledged schema id.",
    "wrong validation": "A validating topic accepted an invalid record, or refused a valid one.",
    "mirror behind": "A mirrored partition neither caught up nor stopped after all faults were healed.",
    "mirror differs": "The mirror and its source have different records or group offsets.",
    "mirror stopped": "A mirrored partition stopped with a cause that the run does not explain.",
    "unexpected exit": "A node or client exited without a fault that explains it.",
    "no progress": "The cluster or a client did not recover after all faults were healed.",
    "lasting outage": "A single sick node, disk or link kept a workload stopped, or a sick broker was not demoted.",
    "needless demotion": "A broker was demoted under an overload without a fault.",
}


@dataclasses.dataclass
class Example:
    text: str
    topic: str = ""
    values: tuple[int, ...] = ()  # the records whose operations explain the anomaly
    steps: list[tuple[int, str]] = dataclasses.field(default_factory=list)  # time and description


@dataclasses.dataclass
class TopicCounts:
    sent: int = 0
    acknowledged: int = 0
    failed: int = 0
    stored: int = 0
    commits: int = 0
    allowed_losses: int = 0
    allowed_duplicates: int = 0

    @property
    def unknown(self) -> int:
        return self.sent - self.acknowledged - self.failed


class Findings:
    def __init__(self) -> None:
        self.counts: collections.Counter[str] = collections.Counter()
        self.examples: dict[str, Example] = {}
        self.topics: dict[str, TopicCounts] = collections.defaultdict(TopicCounts)
        self.metadata_changes = 0

    def add(self, anomaly: str, example: Example) -> None:
        assert anomaly in ANOMALIES, anomaly
        self.counts[anomaly] += 1
        self.examples.setdefault(anomaly, example)

    @property
    def acknowledged(self) -> int:
        return sum(topic.acknowledged for topic in self.topics.values())
