"""kafka-consumer-groups, kafka-share-groups, kafka-groups and kafka-streams-application-reset."""

import re

from case import Case, Suite, failing, tolerated, unordered, without_deprecations
from steps import allow, commit, member, topic

TOOLS = "org.apache.kafka.tools."
LONG_SESSION = "session.timeout.ms=300000"
SESSIONS = {f"group.{kind}.{key}.timeout.ms": 300_000 for kind in ("consumer", "share")
            for key in ("session", "max.session")}
OFFSETS = "kafka-consumer-groups --describe --all-groups"
RESET = "--reset-offsets --execute --group g"
APP = "--application-id app"
POSITIONS = [
    "--to-earliest", "--to-latest", "--to-offset 2", "--shift-by -1", "--shift-by +2", "--shift-by 99",
    "--to-offset -5", "--to-offset 0", "--to-offset 5",
    *(f"--to-datetime 2023-11-15T00:00:00.000{zone}" for zone in ("", "Z", "+01:00", "-01", "+0100")),
    "--to-datetime 2100-01-01T00:00:00.000",
    *(f"--by-duration {text}" for text in ("pt5m", "P15000D", "PT0,123456789S", "-PT5M", "+P1DT-1H", "PT1500000000S"))]
BAD_POSITIONS = ["--by-duration 5m", "--by-duration P1DT", "--to-datetime 2023-11-15", "--from-file $DIR/missing"]


def without_member_ids(text):
    return unordered(re.sub(r"(?<= )[\w+/-]{22}(?= +/127)", "MEMBER", text))


def sorted_lists(text):
    text = without_deprecations(text)
    return unordered(re.sub(r"(?<=[\[(]).*(?=[\])])", lambda found: ", ".join(sorted(found[0].split(", "))), text))


def share_group(name):
    return f"kafka-share-groups --reset-offsets --execute --group {name} --topic t --topic u --to-earliest"


def share_member(side):
    side.spawn("kafka-console-share-consumer --topic idle --group live")
    side.wait_for("kafka-share-groups --list --state Stable", "live")
    side.wait_for("kafka-share-groups --describe --group live", r"idle +0 +0")


def failure(line, says=""):
    return Case(line, differs="a failure", code=1, says=says)


SUITES = [
    Suite("kafka-consumer-groups", TOOLS + "consumer.group.ConsumerGroupCommand", fold=without_member_ids,
          effect=[OFFSETS], settings=SESSIONS, files={"one": "t,0,1\nt,1,99\n", "many": "g,t,0,2\nh,u,0,3\n"}, setup=[
        topic("t", 2, 5), topic("u", 1, 5), commit("g", "t", 1), commit("h", "u", 2), commit("spare", "u", 2),
        member("live", "t", LONG_SESSION), member("static-member-of-a-group", "u", LONG_SESSION, "group.instance.id=i"),
        member("modern", "t", "group.protocol=consumer"), share_group("queue"),
    ], cases=[
        "--list", "--list --state", "--list --type", "--list --state EMPTY", "--list --state 'stable, empty' --type",
        "--list --type CONSUMER", "--list --timeout 9000", "--list --state ''", "--list --all-groups",
        *(Case(f"--describe {groups} {view} {verbose}", stderr=True) for groups in ("--group g", "--all-groups")
          for view in ("", "--offsets", "--members", "--state") for verbose in ("", "--verbose")),
        "--describe --group h --group g", failure("--describe --group nothing"), failure("--describe --group queue"),
        *(f"{RESET} --topic t {position}" for position in POSITIONS),
        *(failure(f"{RESET} --topic t {position}") for position in BAD_POSITIONS),
        f"{RESET} --topic t:1 --topic u --to-current", f"{RESET} --all-topics --to-offset 3",
        f"{RESET} --from-file $DIR/one", f"{RESET} --group h --from-file $DIR/many",
        "--reset-offsets --group g --topic t:0,1 --to-earliest",
        "--reset-offsets --all-groups --all-topics --to-earliest --dry-run",
        "--reset-offsets --group g --all-topics --to-latest --export --dry-run",
        f"{RESET} --group h --all-topics --to-offset 4 --export",
        "--reset-offsets --execute --group new --topic u --to-latest",
        "--reset-offsets --execute --group live --topic t --to-latest",
        "--reset-offsets --execute --group nothing --all-topics --to-latest",
        Case("--reset-offsets --group g --topic t --shift-by 9223372036854775807", differs="`--shift-by`"),
        failure(f"{RESET} --topic nothing --to-latest"), failure(f"{RESET} --topic t:9 --to-latest"),
        Case("--reset-offsets --group g --topic t --to-datetime 1969-12-31T23:59:59.999", differs="a time before 1970"),
        "--delete-offsets --group g --topic t:0 --topic u",
        failure("--delete-offsets --group h --topic nothing --topic u", says="nothing +- +Error"),
        Case("--delete-offsets --group live --topic t", fold=lambda text: re.sub("Exception: .*", "", text)),
        failure("--delete-offsets --group nothing --topic t"),
        "--delete --group new", "--delete --group nothing --group live --group spare",
        Case("--validate-regex 'a.*'", bare=True), failure("--validate-regex '[a'"),
        *failing("", "--describe", "--list --state nonsense", "--list --type nonsense", "--delete --group g --topic t",
                 f"{RESET} --topic t", f"{RESET} --to-latest", f"{RESET} --topic t --to-latest --to-earliest",
                 f"{RESET} --topic t --to-latest --dry-run"),
        *tolerated("--describe --group g --members --state", "--describe --group g --state Stable"),
        "$ALICE --list", failure("$ALICE --describe --group g", "GroupAuthorizationException"),
        Case("$ALICE --describe --group g", before=[allow("Read", "--group g --group live")]),
        Case("$ALICE --describe --group g", before=[allow("Read", "--topic t")]),
        f"$ALICE {RESET} --topic t --to-earliest", "$ALICE --delete --group g",
        Case("$ALICE --delete --group g", before=[allow("Delete", "--group g")]), "--delete --all-groups",
    ]),
    Suite("kafka-share-groups", TOOLS + "consumer.group.ShareGroupCommand", fold=without_member_ids,
          effect=["kafka-share-groups --describe --all-groups"], files={"plan": "t,0,1\nt,1,99\n"}, setup=[
        topic("t", 2, 5), topic("u", 1, 5), topic("idle"), share_group("g"), share_group("h"), share_member,
        commit("classic", "t", 1),
    ], cases=[
        "--list", "--list --state", "--list --state EMPTY --timeout 9000",
        *(f"--describe {groups} {view} {verbose}" for groups in ("--group g", "--all-groups")
          for view in ("", "--offsets", "--members", "--state") for verbose in ("", "--verbose")),
        f"{RESET} --topic t:1 --to-latest", f"{RESET} --all-topics --to-datetime 2023-11-15T00:00:00.000",
        f"{RESET} --topic u --to-datetime 2100-01-01T00:00:00.000",
        f"{RESET} --topic t --to-offset 2", f"{RESET} --topic t:0 --to-offset 99", f"{RESET} --topic t --to-current",
        f"{RESET} --from-file $DIR/plan", f"{RESET} --topic t:1 --to-earliest --export",
        "--reset-offsets --group g --topic t --to-earliest --dry-run", "--delete-offsets --group g --topic u",
        "--delete --group h", failure("--describe --group nothing"), failure("--delete --group classic"),
        failure("--delete --group live"), failure("--delete-offsets --group g --topic nothing"),
        *failing("", "--describe", "--list --state nonsense", "--reset-offsets --group g --topic t --to-earliest",
                 "--reset-offsets --execute --group live --topic idle --to-latest"),
        Case("$ALICE --describe --group g", before=[allow("Read", "--group g --topic t")]),
        f"$ALICE {RESET} --topic t --to-earliest",
    ]),
    Suite("kafka-groups", TOOLS + "GroupsCommand", fold=unordered, settings=SESSIONS, setup=[
        topic("t"), topic("u"), commit("simple-group-with-a-long-name", "t", 0), member("live", "t", LONG_SESSION),
        member("modern", "t", "group.protocol=consumer"), share_group("queue"),
    ], cases=[
        "--list", "--list --consumer", "--list --share", "--list --streams", "--list --group-type CLASSIC",
        "--list --protocol consumer", "--list --group-type consumer --protocol consumer",
        *failing("", "--list --group-type nonsense", "--list --share --consumer"),
        Case("$ALICE --list", before=[allow("Describe", "--group queue")]),
    ]),
    Suite("kafka-streams-application-reset", TOOLS + "StreamsResetter", fold=sorted_lists,
          effect=[OFFSETS, "kafka-topics --list"], files={"plan": "t,0,1\nt,1,99\n", "short": "t,0,3\n"}, setup=[
        topic("t", 2, 5), topic("u", 1, 5), commit("app", "t", 3),
        *map(topic, ("app-a-changelog", "app-b-repartition", "app-c-changelog", "app-output", "apple-a-changelog",
                     "app-j-subscription-response-topic", "app-j-subscription-registration-topic",
                     "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic")),
    ], cases=[
        f"{APP} --dry-run", f"{APP} --input-topics t,u --dry-run", f"{APP} --internal-topics app-a-changelog",
        *failing("", f"{APP} --internal-topics app-output", f"{APP} --input-topics t --to-latest --to-offset 1",
                 *(f"{APP} --input-topics t {rest}" for rest in (*BAD_POSITIONS, "--from-file $DIR/short"))),
        f"{APP} --input-topics t --input-topics app-c-changelog --intermediate-topics u",
        *(f"{APP} --input-topics t {position}" for position in (*POSITIONS, "--from-file $DIR/plan")),
        "--application-id new --input-topics u --shift-by -2",
        Case(f"{APP} --input-topics t,nothing", fails=True, says="Topic: nothing"),
        Case(f"{APP} --intermediate-topics nothing", fails=True, says="Topic:nothing"),
        Case(f"{APP} --input-topics t --to-latest", before=[member("app", "t", LONG_SESSION)], fails=True,
             says="is still active"),
        f"{APP} --input-topics t --to-latest --force",
        Case(f"{APP} --force", before=[member("app", "t", LONG_SESSION, "group.instance.id=i")]),
        Case(f"$ALICE {APP} --input-topics t", fails=True, says="GroupAuthorizationException"),
        Case(f"$ALICE {APP} --input-topics t", before=[allow("Read", "--group app --topic t")]),
        Case(f"$ALICE {APP}", before=[topic("app-d-changelog"), allow("Describe", "--topic app-d-changelog")],
             fails=True, says="TopicAuthorizationException"),
        Case(f"--bootstrap-server $SASL --config-file $DIR/alice.properties {APP}",
             before=[allow("Delete", "--topic app-d-changelog")]),
    ]),
]
