"""The story that kafka_tools_test.py tells with Kafka's own tools and with ours: its commands in order, and
what is compared of the lines that they print."""

import re

# What the comparison of a step leaves out, and why.
OPTIONS = {
    "unordered": "Kafka prints a hash map's order",
    "first": "only the first line: what follows is a stack trace or the text of --help",
    "code": "Kafka's own tool leaves with 0 although it failed",
    "placed": "which brokers it is, where they are free to choose",
    "versions": "they grow with the brokers and with the tool; and Kafka asks brokers in any order",
}
# The recorded tool does not know them yet.
NEWER_APIS = ("StreamsGroupTopologyDescriptionUpdate", "UnregisterController")


class Step:
    def __init__(self, name, tool, words, stdin="", **options):
        assert options.keys() <= OPTIONS.keys(), f"{name}: {options}"
        self.name, self.tool, self.words, self.stdin = name, tool, words, stdin
        self.options = options


def steps(files):
    """The commands in order; the cluster's state grows along the way."""
    topics, configs, groups = "kafka-topics", "kafka-configs", "kafka-consumer-groups"

    def step(name, tool, words, stdin="", **options):
        return Step(name, tool, words.split(), stdin, **options)

    return [
        step("topics-create", topics,
             "--create --topic alpha --partitions 2 --replication-factor 3 --config retention.ms=86400000"),
        step("topics-create-again", topics, "--create --topic alpha --partitions 2", first=True),
        step("topics-create-if-not-exists", topics, "--create --if-not-exists --topic alpha"),
        step("topics-create-assigned", topics, "--create --topic beta.x --replica-assignment 1:2,2:3"),
        step("topics-list", topics, "--list", unordered=True),
        step("topics-describe", topics, "--describe --topic alpha", placed=True),
        step("topics-describe-all", topics, "--describe", unordered=True, placed=True),
        step("topics-describe-missing", topics, "--describe --topic nope", first=True),
        step("topics-alter", topics, "--alter --topic alpha --partitions 4"),
        step("topics-describe-partitions", topics, "--describe --topic alpha", placed=True),
        step("topics-under-replicated", topics, "--describe --under-replicated-partitions"),
        step("topics-with-overrides", topics, "--describe --topics-with-overrides", unordered=True),
        step("topics-unknown-flag", topics, "--lst", first=True),
        step("produce", "kafka-console-producer", "--topic alpha", "one\ntwo\nk:three\n"),
        step("produce-keys", "kafka-console-producer",
             "--topic beta.x --reader-property parse.key=true --reader-property key.separator=:",
             "k1:v1\nk2:v2\n"),
        step("produce-no-separator", "kafka-console-producer",
             "--topic beta.x --reader-property parse.key=true --reader-property key.separator=:",
             "nokey\n", first=True),
        step("topics-create-solo", topics, "--create --topic solo --partitions 1 --replication-factor 3"),
        step("produce-sync", "kafka-console-producer", "--topic solo --sync", "v1\nv2\n"),
        step("consume", "kafka-console-consumer",
             "--topic alpha --from-beginning --max-messages 3 --timeout-ms 20000", unordered=True),
        step("consume-formatted", "kafka-console-consumer",
             "--topic beta.x --from-beginning --max-messages 2 --timeout-ms 20000 "
             "--formatter-property print.key=true --formatter-property print.offset=true "
             "--formatter-property print.headers=true --formatter-property key.separator=|",
             ),
        step("consume-group", "kafka-console-consumer",
             "--topic solo --group g1 --from-beginning --max-messages 1 --timeout-ms 20000"),
        step("consume-partition", "kafka-console-consumer",
             "--topic beta.x --partition 1 --offset 1 --timeout-ms 3000 --max-messages 1"),
        step("offsets", "kafka-get-offsets", "--topic beta.x"),
        step("offsets-earliest", "kafka-get-offsets", "--topic beta.x --time earliest"),
        step("offsets-some", "kafka-get-offsets", "--topic-partitions solo:0,beta.x:1-"),
        step("log-dirs", "kafka-log-dirs", "--describe --topic-list solo --broker-list 3,1"),
        step("log-dirs-missing-topic", "kafka-log-dirs", "--describe --topic-list nope"),
        step("log-dirs-missing-broker", "kafka-log-dirs", "--describe --broker-list 99,1,98"),
        step("log-dirs-no-verb", "kafka-log-dirs", "--topic-list solo", first=True),
        step("api-versions", "kafka-broker-api-versions", "", versions=True),
        step("api-versions-unknown-flag", "kafka-broker-api-versions", "--describe", first=True),
        step("groups-describe", groups, "--describe --group g1"),
        step("groups-members-of-none", groups, "--describe --group g1 --members"),
        step("groups-state", groups, "--describe --group g1 --state", placed=True),
        step("groups-describe-missing", groups, "--describe --group nope", first=True, code=True),
        step("groups-reset-dry", groups, "--group g1 --topic solo --reset-offsets --to-earliest --dry-run",
             unordered=True),
        step("groups-reset", groups, "--group g1 --topic solo:0 --reset-offsets --to-offset 2 --execute"),
        step("groups-shift", groups,
             "--group g1 --all-topics --reset-offsets --shift-by -1 --dry-run --export", unordered=True),
        step("groups-describe-after", groups, "--describe --group g1"),
        step("groups-delete-offsets", groups, "--delete-offsets --group g1 --topic solo:0"),
        step("groups-delete", groups, "--delete --group g1"),
        step("groups-delete-missing", groups, "--delete --group nope"),
        step("configs-describe", configs, "--describe --entity-type topics --entity-name alpha"),
        step("configs-alter", configs,
             "--alter --entity-type topics --entity-name alpha "
             "--add-config retention.ms=1000000,cleanup.policy=[compact,delete]"),
        step("configs-describe-altered", configs, "--describe --topic alpha"),
        step("configs-remove", configs, "--alter --topic alpha --delete-config retention.ms"),
        step("configs-missing-topic", configs, "--describe --entity-type topics --entity-name nope"),
        step("configs-broker", configs, "--describe --entity-type brokers --entity-name 1"),
        step("configs-default-alter", configs,
             "--alter --entity-type brokers --entity-default --add-config log.retention.ms=100000000"),
        step("configs-default", configs, "--describe --entity-type brokers --entity-default"),
        step("delete-records", "kafka-delete-records", f"--offset-json-file {files}/records.json"),
        step("elect-needless", "kafka-leader-election",
             f"--election-type preferred --path-to-json-file {files}/leaders.json"),
        step("elect-all", "kafka-leader-election", "--election-type preferred --all-topic-partitions"),
        step("topics-create-keyed", topics, "--create --topic keyed --partitions 5"),
        step("topics-create-keyed-not", topics, "--create --topic keyed-not"),
        step("produce-keyed", "kafka-console-producer",
             "--topic keyed --reader-property parse.key=true --reader-property key.separator=:",
             "".join(f"{key}:12345678\n" for key in ("carol", "board", "anna", "k1", "k2", ""))),
        step("produce-keyed-not", "kafka-console-producer", "--topic keyed-not", "of another topic\n"),
        # Each key where Kafka's producer puts it, read as numbers, out of this one topic.
        step("consume-keyed", "kafka-console-consumer",
             "--include ke..d --from-beginning --timeout-ms 5000 "
             "--value-deserializer org.apache.kafka.common.serialization.LongDeserializer "
             "--formatter-property print.key=true --formatter-property print.partition=true",
             unordered=True),
        step("topics-delete", topics, "--delete --topic alpha"),
        step("topics-delete-missing", topics, "--delete --topic nope", first=True),
        step("topics-delete-if-exists", topics, "--delete --topic nope --if-exists"),
    ]


def folded(text, step):
    """What two runs must have in common."""
    lines = [line for line in text.split("\n")
             if not re.match(r"(\d{4}-\d\d-\d\dT|\tat |Caused by: )", line)]
    if step.options.get("first"):
        lines = lines[:2] if lines and not lines[0] else lines[:1]
    out = []
    for line in lines:
        line = re.sub(r"TopicId: \S+", "TopicId: ID", line)
        line = re.sub(r"(127\.0\.0\.1|localhost):\d+ *", "HOST:PORT ", line)
        line = re.sub(r'"size":\d+', '"size":N', line)
        line = re.sub(r'"logDir":"[^"]+"', '"logDir":"DIRECTORY"', line)
        if step.options.get("placed"):
            line = re.sub(r"(Leader|Replicas|Isr): [\d,]+", r"\1: N", line)
            line = re.sub(r"\(\d+\) *", "(N) ", line)
        if step.options.get("versions"):
            if line.strip().startswith(NEWER_APIS):
                continue
            line = re.sub(r"\): (UNSUPPORTED|\d+( to \d+)? \[usable: \d+\]),?$", "): VERSIONS", line)
            line = re.sub(r"\(id: \d+", "(id: N", line)
        out.append(line)
    if step.options.get("unordered"):
        out.sort()
    return "\n".join(out)
