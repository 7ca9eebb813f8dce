"""kafka-cluster, kafka-features, kafka-metadata-quorum, kafka-broker-api-versions and kafka-transactions."""

import re

from case import Case, Suite, failing, unordered, without_deprecations
from confluent_kafka import Producer
from steps import FIRST_TIMESTAMP, allow, stop_broker, topic

TOOLS = "org.apache.kafka.tools."
SOME_ID = "kQ3sD1l0QDmKcC0b1a2c3w"
PARTITION = "--topic t --partition"


def without_numbers(text):
    return re.sub(r" *\t", "\t", re.sub(r"-?\d+", "N", re.sub(r"\t[\w-]{22}\t", "\tID\t", text)))


def supported_apis(text):
    return re.sub(r"\t.*UNSUPPORTED.*\n| \[usable: \d+\],?", "", text)


def open_transaction(name, partition):
    def step(side):
        producer = Producer({"bootstrap.servers": side.bootstrap, "transactional.id": name,
                             "transaction.timeout.ms": 600_000})
        producer.list_topics("t", timeout=30)
        producer.init_transactions(30)
        producer.begin_transaction()
        producer.produce("t", "value", partition=partition, timestamp=FIRST_TIMESTAMP)
        assert producer.flush(30) == 0
        side.variables["PRODUCER"] = side.run(f"kafka-transactions describe --transactional-id {name}").split()[11]
    return step


def without_times(text):
    """Also without each cluster's own first producer id, which sets the width of its column."""
    text = re.sub(r"ProducerId *", "ProducerId", re.sub(r"\b\d{2,}00000(\d) *(?=\t)", r"PRODUCER\1", text))
    return unordered(re.sub(r"\b\d{13}\b", "TIME", re.sub(r"(600000 *\t\d{13} *\t)\d+ *", r"\1DURATION", text)))


SUITES = [
    Suite("kafka-cluster", TOOLS + "ClusterTool", brokers=2, bare=True, fold=without_deprecations,
          subcommands=["cluster-id", "list-endpoints", "unregister", "unregister-controller", "api-versions"], cases=[
        Case("api-versions -b $BROKER", fold=supported_apis),
        *failing("unregister-controller -b $BROKER", "unregister-controller $ALICE --id 9"),
        Case("unregister-controller -b $BROKER --id 9", fails=True, says="is not registered"),
        "cluster-id --bootstrap-server $BROKER", "cluster-id -b $BROKER", "cluster-id $ALICE",
        "cluster-id -b $SASL -c $DIR/alice.properties", "cluster-id -b $SASL --config $DIR/alice.properties",
        *(Case(f"cluster-id {flag} $CONTROLLER", apache_line="cluster-id -b $BROKER")
          for flag in ("--bootstrap-controller", "-C")),
        "list-endpoints -b $BROKER", Case("list-endpoints -b $BROKER", before=[stop_broker(2)]),
        "list-endpoints -b $BROKER --include-fenced-brokers",
        *failing("cluster-id", "nonsense -b $BROKER", "unregister -b $BROKER", "unregister -b $BROKER -i 4294967298",
                 "unregister -b $BROKER -i 9", "unregister $ALICE --id 2", "unregister -b $BROKER --id 2 3"),
        Case("unregister -b $BROKER --id 2", effect=["kafka-cluster list-endpoints --include-fenced-brokers"]),
    ]),
    Suite("kafka-features", TOOLS + "FeatureCommand", fold=lambda text: re.sub(r"Epoch: \d+", "Epoch: N", text),
          effect=["kafka-features describe"], subcommands=["describe", "upgrade", "downgrade", "disable"], cases=[
        "describe", "describe --node-id 1", "$ALICE describe",
        Case("--bootstrap-controller $CONTROLLER describe", apache_line="describe"),
        "upgrade --feature group.version=1",
        "upgrade --feature ' group.version = 1' --feature share.version=1 --dry-run",
        Case("upgrade --metadata 4.0", fold=without_deprecations), "downgrade --feature transaction.version=2 --unsafe",
        Case("upgrade --release-version 4.0", fails=True, differs="`--release-version`"),
        *failing("", "upgrade", "upgrade --feature nonsense=1", "upgrade --feature group.version=65537",
                 "disable --feature group.version", "downgrade --release-version 3.9", "describe --node-id -1",
                 "$ALICE upgrade --feature group.version=1"),
    ]),
    Suite("kafka-metadata-quorum", TOOLS + "MetadataQuorumCommand",
          subcommands=["describe", "add-controller", "remove-controller"], cases=[
        *(Case(f"describe {view}", fold=without_numbers)
          for view in ("--status", "--replication", "--replication --human-readable", "--re --hu")),
        Case("--bootstrap-controller $CONTROLLER describe --status", apache_line="describe --status",
             fold=without_numbers),
        *(Case(f"remove-controller --controller-id 5 --controller-directory-id {SOME_ID} --dry-run {more}",
               fold=lambda text: text.replace("  ", " ")) for more in ("", "--unregister")),
        Case("--command-config $DIR/server-1.properties add-controller --dry-run", fails=True,
             differs="`add-controller`"),
        Case(f"remove-controller -i 5 -d {SOME_ID}", fails=True, says="VoterNotFoundException"),
        *failing("describe", "describe --status --replication", "add-controller", "remove-controller -i 5 -d bad",
                 "$ALICE describe --status"),
        Case("$ALICE describe --status", before=[allow("Describe", "--cluster")], fold=without_numbers),
    ]),
    Suite("kafka-broker-api-versions", TOOLS + "BrokerApiVersionsCommand", fold=supported_apis, cases=[
        "", "$ALICE", Case("", bare=True, fails=True),
    ]),
    Suite("kafka-transactions", TOOLS + "TransactionsCommand", fold=without_times,
          subcommands=["list", "describe", "describe-producers", "find-hanging", "abort", "forceTerminateTransaction"],
          setup=[topic("t", 3), *(open_transaction(f"x-{i}", i) for i in range(3))], cases=[
        "list", "list --duration-filter 0", "list --duration-filter 9000000",
        "list --transactional-id-pattern 'x-[01]'", "describe --transactional-id x-0",
        f"describe-producers {PARTITION} 0", f"describe-producers {PARTITION} 1 --broker-id 1",
        "find-hanging --broker-id 1", f"find-hanging {PARTITION} 0 --max-transaction-timeout 1",
        *failing("", "describe", "describe --transactional-id nothing", "find-hanging", f"abort {PARTITION} 0",
                 f"abort {PARTITION} 0 --start-offset 7", f"describe-producers {PARTITION} 4294967296",
                 "list --transactional-id-pattern '['", "$ALICE describe --transactional-id x-0"),
        Case("$ALICE list", before=[allow("Describe", "--transactional-id x-0")]),
        "$ALICE describe --transactional-id x-0",
        Case(f"abort {PARTITION} 1 --start-offset 0", effect=[f"kafka-transactions describe-producers {PARTITION} 1"]),
        Case(f"abort {PARTITION} 2 --producer-id $PRODUCER --producer-epoch 0 --coordinator-epoch 0",
             effect=[f"kafka-transactions describe-producers {PARTITION} 2"]),
        Case("forceTerminateTransaction --transactionalId x-0", effect=["kafka-transactions list"]),
    ]),
]
