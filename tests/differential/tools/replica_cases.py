"""kafka-leader-election and kafka-reassign-partitions."""

import json
import re

from case import Case, Suite, failing, without_deprecations
from steps import allow, stop_broker, topic

TOOLS = "org.apache.kafka.tools."
DESCRIBE = "kafka-topics --describe"
PREFERRED = "--election-type preferred"
FILE = "--reassignment-json-file $DIR/"
GENERATE = "--generate --topics-to-move-json-file $DIR/topics"


def plan(name, *replicas):
    return json.dumps({"version": 1, "partitions": [{"topic": name, "partition": i, "replicas": brokers}
                                                    for i, brokers in enumerate(replicas)]})


def shows(pattern):
    return lambda side: side.wait_for(DESCRIBE, pattern)


def led_by_2(partition):
    return [shows(f"Partition: {partition}\tLeader: 2"), DESCRIBE]


def large_topic(side):
    """A throttled move of it does not end during the suite."""
    side.run("kafka-topics --create --topic large --replica-assignment 1")
    side.run("kafka-console-producer --topic large", ("x" * 100_000 + "\n") * 200)


def throttles(present):
    def step(side):
        pattern = r"(?s)(leader.replication.throttled.rate=\d+ sens.*){2}" if present else r"(?s)\A(?!.*rate=)"
        side.wait_for("kafka-configs --describe --entity-type brokers", pattern)
    return [step, "kafka-configs --describe --entity-type brokers", "kafka-configs --describe --topic large"]


def without_directory_moves(text):
    text = re.sub(r"None of the specified partition moves are active\.|The replica-alter-dir.*\n", "", text)
    return re.sub(r"\$DIR/data-\d", "any", text)


def sorted_names(text):
    text = without_deprecations(text)
    return re.sub(r"(?<=for partitions ).*", lambda found: ", ".join(sorted(found[0].split(", "))), text)


SUITES = [
    Suite("kafka-leader-election", TOOLS + "LeaderElectionCommand", brokers=2, fold=sorted_names,
          settings={"auto.leader.rebalance.enable": "false"},
          files={"swap": plan("t", *[[2, 1]] * 3), "two": plan("t", [], []), "empty": plan("t")}, setup=[
        topic("t", options="--replica-assignment 1:2,1:2,1:2"), f"kafka-reassign-partitions --execute {FILE}swap",
        shows("(?s)(Replicas: 2,1.*){3}"),
    ], cases=[
        *failing("--all-topic-partitions", PREFERRED, f"{PREFERRED} --topic t",
                 "--election-type other --all-topic-partitions", f"{PREFERRED} --topic t --partition 4294967296",
                 f"{PREFERRED} --topic t --partition 9", f"{PREFERRED} --path-to-json-file $DIR/missing",
                 f"$ALICE {PREFERRED} --all-topic-partitions"),
        Case("--election-type PREFERRED --topic t --partition 0", effect=led_by_2(0)),
        Case(f"{PREFERRED} --path-to-json-file $DIR/two", effect=led_by_2(1)),
        f"{PREFERRED} --path-to-json-file $DIR/empty",
        Case(f"{PREFERRED} --all-topic-partitions", effect=led_by_2(2)), f"{PREFERRED} --all-topic-partitions",
        "--election-type Unclean --topic t --partition 0",
        Case(f"$ALICE {PREFERRED} --topic t --partition 0", before=[allow("Alter", "--cluster")]),
        f"--bootstrap-server $SASL --admin.config $DIR/alice.properties {PREFERRED} --all-topic-partitions",
        Case(f"{PREFERRED} --topic t --partition 0", before=[stop_broker(2)], fails=True,
             says="PreferredLeaderNotAvailableException"),
    ]),
    Suite("kafka-reassign-partitions", TOOLS + "reassign.ReassignPartitionsCommand", brokers=2,
          fold=without_directory_moves, setup=[topic("t", 2, 1, "--replica-assignment 1,1"), large_topic], files={
        "topics": '{"version":1,"topics":[{"topic":"t"}]}', "move": plan("t", [2], [2]), "slow": plan("large", [2]),
        "grow": plan("t", [1, 2]), "stranger": plan("t", [9]), "twice": plan("t", [1, 1]), "empty": plan("t"),
        "unknown": plan("nothing", [1]),
    }, cases=[
        "--list", f"{GENERATE} --broker-list 2", f"{GENERATE} --broker-list 1 --disable-rack-aware",
        f"--verify {FILE}move",
        *failing("", "--execute", f"{GENERATE} --broker-list 1,1", GENERATE, "--list --throttle 5", "$ALICE --list",
                 f"--execute {FILE}grow --disallow-replication-factor-change",
                 *(f"--execute {FILE}{name}" for name in ("stranger", "twice", "empty", "unknown", "missing"))),
        Case(f"--execute {FILE}move --timeout 9000", effect=[shows("(?s)(Replicas: 2\t.*){2}"), DESCRIBE]),
        f"--verify {FILE}move --preserve-throttles", f"--cancel {FILE}move",
        Case(f"--execute {FILE}slow --throttle 1000", effect=throttles(True)), "--list", f"--verify {FILE}slow",
        Case("--bootstrap-controller $CONTROLLER --list", apache_line="--list"),
        Case(f"--execute {FILE}slow", fails=True),
        f"--execute {FILE}slow --additional --throttle 1000 --replica-alter-log-dirs-throttle 5000",
        Case(f"--cancel {FILE}slow --preserve-throttles", effect=throttles(True)),
        Case(f"--verify {FILE}slow", effect=throttles(False)),
        Case("$ALICE --list", before=[allow("Describe", "--cluster")]),
    ]),
]
