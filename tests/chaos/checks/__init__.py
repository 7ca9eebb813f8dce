"""The checker: reads a saved history and finds anomalies. It uses no Kafka client and no broker code."""

from history import History

from checks import cluster, commits, key_order, mirror, records, replicas, schemas, shares, transactions, witness
from checks.findings import Findings


def check(history: History) -> Findings:
    findings = Findings()
    for topic in history.topics:  # one topic at a time bounds the memory
        ends = records.check(history, topic, findings)
        commits.check(history, topic, findings)
        transactions.check(history, topic, ends, findings)
        shares.check(history, topic, findings)
        key_order.check(history, topic, findings)
        replicas.check(history, topic, ends, findings)
        cluster.check_progress(history, topic, ends, findings)
    replicas.check_compacted(history, findings)
    cluster.check_metadata(history, findings)
    cluster.check_recreated(history, findings)
    cluster.check_undeleted(history, findings)
    schemas.check(history, findings)
    mirror.check(history, findings)
    cluster.check_processes(history, findings)
    cluster.check_gray_rounds(history, findings)
    witness.add_operations(history, findings)
    return findings
