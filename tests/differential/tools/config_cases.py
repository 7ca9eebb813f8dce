"""kafka-configs and kafka-acls."""

import re

from case import Case, Suite, failing, unordered
from steps import allow, commit, topic


def sorted_quotas(text):
    return unordered(re.sub(r"(?<= are ).*", lambda found: ", ".join(sorted(found[0].split(", "))), text))


def sorted_acls(text):
    blocks = re.split(r"(?=Current ACLs|Adding ACLs|ACLs for principal)", text.replace("\n \t", "\n\t"))
    return "".join(sorted(unordered(block) for block in blocks))


def altered(entity, configs):
    return [f"--alter {entity} --add-config '{configs}'", f"--describe {entity}"]


ENTITY_TYPES = [f"--describe --entity-type {name}" for name in (
    "topics", "brokers", "groups", "client-metrics", "users", "clients", "ips", "users --entity-type clients")]
BOB = "--allow-principal User:bob"

SUITES = [
    Suite("kafka-configs", "org.apache.kafka.tools.ConfigCommand",
          setup=[topic("t"), topic("u"), commit("g", "t", 0)],
          fold=sorted_quotas, effect=[f"kafka-configs {line}" for line in ENTITY_TYPES],
          files={"configs": "# note\nsegment.ms : 700000\ncleanup.policy=compact,\\\n  delete\n"}, cases=[
        *altered("--topic t", "retention.ms=5000,cleanup.policy=[compact,delete]"),
        *altered("--entity-type topics --entity-name u", "retention.ms = 6000, segment.ms=600000,"),
        *altered("--topic u", "leader.replication.throttled.replicas="),
        "--alter --topic u --add-config-file $DIR/configs",
        "--alter --topic t --delete-config 'retention.ms, cleanup.policy' --add-config segment.ms=800000",
        "--alter --topic t --delete-config retention.bytes",
        "--describe --topic t --all", "--describe --topic nothing", "--describe --broker 9", "--describe --group none",
        *altered("--broker 1", "leader.replication.throttled.rate=1000"), "--describe --broker 1 --all",
        *altered("--broker-defaults", "log.retention.ms=9000000"),
        *altered("--entity-type brokers --entity-default", "message.max.bytes=500000"),
        "--describe --broker-defaults --all",
        *altered("--group g", "consumer.session.timeout.ms=50000"), "--describe --group g --all",
        *altered("--client-metrics m", "interval.ms=1000,metrics=[a,b]"), "--describe --client-metrics m --all",
        "--describe --client-metrics none", *altered("--broker-logger 1", "kafka.request.logger=ERROR"),
        "--alter --entity-type broker-loggers --entity-name 1 --delete-config kafka.request.logger",
        *failing("--describe --entity-type broker-loggers", "--alter --broker-logger 1 --add-config none=INFO"),
        *altered("--user bob", "producer_byte_rate=1024,consumer_byte_rate=10485760,request_percentage=12.5"),
        *altered("--user 'CN=a b,O=c'", "controller_mutation_rate=0.0005"),
        *altered("--user-defaults", "producer_byte_rate=1e9"), *altered("--client c", "producer_byte_rate=2048"),
        *altered("--client-defaults", "consumer_byte_rate=1000000000"),
        *altered("--user bob --client c", "producer_byte_rate=4096"),
        *altered("--user-defaults --client c", "producer_byte_rate=4097"),
        *altered("--user bob --client-defaults", "producer_byte_rate=4098"),
        *altered("--entity-type clients --entity-default --entity-type users --entity-name eve",
                 "producer_byte_rate=5"),
        *altered("--ip 127.0.0.9", "connection_creation_rate=10"),
        *altered("--ip-defaults", "connection_creation_rate=100000"),
        *altered("--user bob", "SCRAM-SHA-256=[iterations=8192,password=secret],SCRAM-SHA-512=[password=a=b]"),
        *ENTITY_TYPES, "--describe --user nobody",
        "--alter --user bob --delete-config SCRAM-SHA-256", "--alter --user bob --delete-config producer_byte_rate",
        Case("--bootstrap-controller $CONTROLLER --describe --topic t", apache_line="--describe --topic t"),
        Case("--alter --topic t --add-config nonsense=1", fails=True, says="InvalidConfigurationException"),
        *failing("--describe", "--topic t", "--alter --topic t", "--describe --entity-type nonsense",
                 "--alter --topic nothing --add-config retention.ms=1", "--alter --topic t --add-config retention.ms",
                 "--alter --topic t --add-config cleanup.policy=compact,delete", "--describe --broker one",
                 "--alter --entity-type topics --add-config retention.ms=1", "--describe --topic nothing --all",
                 "--describe --entity-type topics --entity-default", "--describe --topic t --add-config retention.ms=1",
                 "--alter --topic t --broker 1 --add-config retention.ms=1",
                 "--alter --entity-type topics --entity-name t --entity-name u --add-config retention.ms=1",
                 "--alter --entity-type users --entity-name a --entity-name b --add-config producer_byte_rate=1",
                 "--alter --user bob --add-config nonsense=1", "--alter --user bob --add-config producer_byte_rate=x",
                 "--alter --user bob --add-config 'SCRAM-SHA-256=[password=x],producer_byte_rate=1'",
                 "$ALICE --alter --topic t --add-config retention.ms=7000", "$ALICE --describe --user bob"),
        Case("$ALICE --alter --topic t --add-config retention.ms=7000", before=[allow("AlterConfigs", "--topic t")]),
        "$ALICE --describe --topic t", "$ALICE --describe --topic t --all",
        Case("$ALICE --describe --topic t", before=[allow("Describe", "--topic t")]),
        Case("$ALICE --describe --group g", before=[allow("All", "--group g")]),
    ]),
    Suite("kafka-acls", "org.apache.kafka.tools.AclCommand", fold=sorted_acls, effect=["kafka-acls --list"], cases=[
        "--list", f"--add {BOB} --topic t", f"--add {BOB} --topic t",
        f"--add {BOB} --operation read --operation WRITE --operation DescribeConfigs --topic a --topic ' b '",
        f"--add {BOB} --operation alterconfigs --topic b",
        f"--add {BOB} --operation Describe --cluster kafka-cluster", f"--add {BOB} --operation Create --cluster=name",
        f"--add {BOB} --allow-host 127.0.0.8 --allow-host 127.0.0.9 --group '*'",
        "--add --deny-principal 'User:CN=a b,O=c' --deny-host 127.0.0.7 --topic pre --resource-pattern-type PREFIXED",
        f"--add {BOB} --producer --topic p --transactional-id x --idempotent",
        f"--add {BOB} --consumer --topic c --group g --resource-pattern-type Prefixed",
        f"--add {BOB} --producer --consumer --topic pc --group pc --force",
        f"--add {BOB} --delegation-token token --operation Describe",
        f"--add {BOB} --user-principal User:eve --operation CreateTokens",
        f"--add {BOB} --transactional-id x --operation TwoPhaseCommit",
        "--list", "--list --cluster", "--list --topic a --group '*'", "--list --principal User:bob",
        "--list --principal User:nobody", "--list --topic prefix --resource-pattern-type match",
        "--list --topic pre --resource-pattern-type any", "--list --resource-pattern-type prefixed",
        Case("--bootstrap-controller $CONTROLLER --list", apache_line="--list"),
        f"--remove --force {BOB} --operation Read --topic a", "--remove --force --topic b",
        f"--remove --force {BOB} --producer --topic p", "--remove --force --topic prefix --resource-pattern-type match",
        *failing("", "--add --topic t", f"--add {BOB}", "--add --allow-principal bob --topic t", "--remove --topic t",
                 f"--add {BOB} --group g --operation Write", f"--add {BOB} --topic t --operation nonsense",
                 f"--add {BOB} --topic t --resource-pattern-type match", f"--add {BOB} --consumer --topic t",
                 f"--list {BOB}", "$ALICE --list", f"$ALICE --add {BOB} --topic hers"),
        Case("$ALICE --list", before=[allow("Describe", "--cluster")]),
        Case(f"$ALICE --add {BOB} --topic hers", before=[allow("Alter", "--cluster")]),
    ]),
]
