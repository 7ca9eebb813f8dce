"""kafka-topics, kafka-get-offsets, kafka-delete-records and kafka-log-dirs."""

import json
import re

from case import Case, Suite, failing, tolerated, unordered
from steps import FIRST_TIMESTAMP, allow, commit, stop_broker, topic

TOOLS = "org.apache.kafka.tools."


def sorted_configs(text):
    return unordered(re.sub(r"(?<=Configs: ).*", lambda found: ",".join(sorted(found[0].split(","))), text))


def remember_topic_id(side):
    side.variables["ID"] = side.run("kafka-topics --describe --topic x-1").split()[3]


def offsets_file(*entries):
    return json.dumps({"partitions": [{"topic": t, "partition": p, "offset": o} for t, p, o in entries], "version": 1})


def sorted_partitions(text):
    return re.sub(r'(?<="partitions":\[)[^]]+', lambda found: str(sorted(re.findall(r"\{.*?\}", found[0]))), text)


SUITES = [
    Suite("kafka-topics", TOOLS + "TopicCommand", fold=sorted_configs, effect=["kafka-topics --describe"],
          setup=[topic("x-1", 3), topic("x-22"), topic("x-d"), topic("Upper"), commit("g", "x-1", 0)],
          files={"client.properties": "client.id=mine\nrequest.timeout.ms=9000\nbootstrap.servers=$SASL\nother=1\n"},
          cases=[
        "--list", "--list --exclude-internal", "-list", "--list stray", "--list --", "--list=true",
        "--list --command-config $DIR/client.properties", "--bootstrap-server=PLAINTEXT://$BROKER --list",
        *(f"--list --topic '{pattern}'" for pattern in (
            r"x-\d+", "x-(?!d).*", r"x-(\d)\1", "(?i)upper", r"\p{Upper}.*", "x-[0-9&&[^1]]++", ".*(?<!1)", r"\Qx-1\E",
            "x-1, x-d", '"x-1"', 'x"-1', "nothing", "", "(?!__).*,__consumer_offsets")),
        *failing("--list --topic '*'", "--list --topic 'x-2{1,2}'", "--list --describe", "", "--list --nonsense",
                 "--list --topic a --topic b", "--list --command-config $DIR/missing"),
        *tolerated("--lis", "--list --under-replicated-partitions"),
        Case("--list=false", differs="a likely mistake", code=1),
        "--describe", "--describe --exclude-internal", "--describe --topic 'x-.*'",
        "--describe --topics-with-overrides", "--describe --topic nothing --if-exists",
        "--describe --partition-size-limit-per-response 1",
        Case("--describe --topic-id $ID", before=[remember_topic_id], differs="`--topic-id`"),
        Case("--describe --topic-id $ID --topic x-d", fold=lambda text: text.replace("N/A", "")),
        "--describe --topic-id AAAAAAAAAAAAAAAAAAAAAA --topic x-d",
        "--describe --topic-id kQ3sD1l0QDmKcC0b1a2c3w --if-exists",
        *failing("--describe --topic nothing", "--describe --topic-id kQ3sD1l0QDmKcC0b1a2c3w",
                 "--describe --topic-id bad", "--describe --partition-size-limit-per-response 4294967297"),
        "--create --topic plain", "--create --topic a.b --partitions 2 --replication-factor 1",
        "--create --topic plain --if-not-exists", "--create --topic placed --replica-assignment '1, 1'",
        "--create --topic set --config cleanup.policy=compact,delete --config 'retention.ms = 5000'",
        "--create --topic twice --config retention.ms=5000 --config retention.ms=6000",
        "--create --topic --dashes", "--create --topic signed --partitions +2",
        Case("--create --topic plain", fails=True, says="Topic 'plain' already exists"),
        *failing(*(f"--create --topic bad {rest}" for rest in (
            "--partitions 0", "--partitions 4294967297", "--partitions two", "--replication-factor 65537",
            "--replication-factor 2", "--replication-factor 0", "--replica-assignment 1:1", "--config nonsense=1",
            "--config retention.ms", "--replica-assignment 1 --partitions 1", "--if-exists"))),
        "--alter --topic plain --partitions 2", "--alter --topic 'x-22|x-d' --partitions 2",
        "--alter --topic placed --partitions 3 --replica-assignment 1,1,1",
        "--alter --topic nothing --partitions 2 --if-exists",
        *tolerated("--alter --topic nothing --if-exists --partitions 6 --replication-factor 2"),
        Case("--list --delete-config retention.ms", differs="`--delete-config`", code=1),
        *failing("--alter --topic plain --partitions 1", "--alter --topic plain --partitions 4294967301",
                 "--alter --topic plain --config retention.ms=1", "--alter --topic plain --delete-config retention.ms",
                 "--create --topic 'a b'",
                 "--delete --topic plain --partitions 1", "--delete --topic plain --unavailable-partitions",
                 "--delete --topic nothing", "--delete",
                 "--delete --topic nothing --topic-id $ID"),
        "--delete --topic nothing --if-exists", r"--delete --topic 'x-\d{2},a.b'",
        "$ALICE --list", Case("$ALICE --create --topic hers", fails=True),
        Case("$ALICE --create --topic hers", before=[allow("Create", "--topic hers")]),
        Case("$ALICE --alter --topic hers --partitions 2", before=[allow("Alter", "--topic hers")]),
        Case("$ALICE --describe", fails=True, differs="`--describe` without DescribeConfigs"),
        Case("$ALICE --describe --under-min-isr-partitions", fails=True),
        Case("$ALICE --describe", before=[allow("DescribeConfigs", "--topic hers")]),
        Case("$ALICE --delete --topic hers", fails=True),
        Case("$ALICE --delete --topic hers", before=[allow("Delete", "--topic hers")]),
    ]),
    Suite("kafka-topics", TOOLS + "TopicCommand", fold=sorted_configs, brokers=2, setup=[
        topic("both", options="--replica-assignment 1:2"), topic("lost", options="--replica-assignment 2"),
        topic("strict", options="--replica-assignment 1:2 --config min.insync.replicas=2"), stop_broker(2),
    ], cases=[
        "--describe", "--describe --under-replicated-partitions", "--describe --unavailable-partitions",
        "--describe --under-min-isr-partitions", "--describe --at-min-isr-partitions",
        "--describe --at-min-isr-partitions --unavailable-partitions",
        *tolerated("--describe --topics-with-overrides --unavailable-partitions"),
    ]),
    Suite("kafka-get-offsets", TOOLS + "GetOffsetShell",
          setup=[topic("x-1", 12, 3), topic("x-d", 1, 2), topic("x"), commit("g", "x", 0)], cases=[
        "", "--exclude-internal-topics", r"--topic 'x-\d'", "--topic '(?!x-1|__).*'", "--topic x,x-d",
        "--topic x-1 --partitions 0,2", "--partitions 1", "--topic x-1 --partitions ''",
        *(f"--topic-partitions '{rules}'" for rules in ("x-1:1-3,x-d", ":1", "x-1:-2", "x-.*:10-", "x-1:")),
        *(f"--topic 'x|x-d' --time {time}" for time in (
            "earliest", "latest", "max-timestamp", "earliest-local", "latest-tiered", "earliest-pending-upload",
            -1, -2, -3, -4, -5, -6, 0, FIRST_TIMESTAMP + 1, FIRST_TIMESTAMP * 2)),
        *failing("--topic nothing", "--time yesterday", "--partitions one", "--topic-partitions x:one",
                 "--partitions 2147483647", "--topic x --topic-partitions x:0", "$ALICE --topic x-d"),
        Case("$ALICE", before=[allow("Describe", "--topic x-d")]),
    ]),
    Suite("kafka-delete-records", TOOLS + "DeleteRecordsCommand", setup=[topic("t", 3, 5)], fold=unordered,
          effect=["kafka-get-offsets --time earliest"], files={
        "some": offsets_file(("t", 0, 2), ("t", 1, -1)), "beyond": offsets_file(("t", 0, 99), ("t", 2, 1)),
        "twice": offsets_file(("t", 0, 3), ("t", 0, 4)), "hers": offsets_file(("t", 0, 4)), "broken": "{",
        "none": offsets_file(), "unversioned": '{"partitions":[{"topic":"t","partition":0,"offset":3,"note":1}]}',
    }, cases=[
        "--offset-json-file $DIR/some", "--offset-json-file $DIR/unversioned", "--offset-json-file $DIR/none",
        Case("--offset-json-file $DIR/beyond", differs="a failure", code=1, says="OffsetOutOfRangeException"),
        *failing("", *(f"--offset-json-file $DIR/{name}" for name in ("twice", "broken", "missing"))),
        Case("$ALICE --offset-json-file $DIR/hers", differs="a failure", code=1, says="TopicAuthorizationException"),
        Case("$ALICE --offset-json-file $DIR/hers", before=[allow("Delete", "--topic t")]),
    ]),
    Suite("kafka-log-dirs", TOOLS + "LogDirsCommand", brokers=2, fold=sorted_partitions,
          setup=[topic("a", 2, 3, "--replica-assignment 1,2"), topic("b", 1, 1, "--replica-assignment 1")], cases=[
        "--describe", "--describe --topic-list b,nothing", "--describe --broker-list 2", "--describe --broker-list ''",
        *failing("", "--describe --broker-list 1,9", "--describe --broker-list one", "$ALICE --describe"),
        Case("$ALICE --describe", before=[allow("Describe", "--cluster")]),
    ]),
]
