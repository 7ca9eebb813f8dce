"""The tools that produce or consume: console, perf-test, verifiable and kafka-e2e-latency."""

import json
import re
import struct

from case import Case, Suite, failing, tolerated, unordered
from confluent_kafka import Producer
from steps import allow, commit, topic

TOOLS = "org.apache.kafka.tools."
FORMATTER = f"--formatter {TOOLS}consumer."
SERDE = "org.apache.kafka.common.serialization."
ASSIGNOR = "org.apache.kafka.clients.consumer."
FIRST = "--topic t --partition 0 --from-beginning --max-messages 2"
ALL = "--topic t --from-beginning --max-messages 3"
LARGEST_INT, LARGEST_LONG = 2**31 - 1, 2**63 - 1
FILES = {"client": "client.id=mine\nacks=1\nfetch.max.wait.ms=20\n", "format": "print.key=true\nkey.separator=-\n",
         "reader": "parse.key=true\nkey.separator=-\n", "payloads": "a;b;;a;b", "small": "max.request.size=1000\n"}
# Closing Java's consumer waits for its last fetch.
QUICK = "--command-config $DIR/client"
VALUES = {"Long": struct.pack(">q", -5), "Integer": b"abcd", "Short": b"ab", "Double": struct.pack(">d", 1e7),
          "Float": struct.pack(">f", 0.1), "Boolean": b"\1", "Bytes": b"a \\\n\xff~", "String": "zoë".encode(),
          "UUID": b"A-2-3-4-5"}
PATTERNS = {r"x-\d+": 2, "x-(?:1|test)": 2, "x-(?!test).*": 3, r"(?i)X-\p{Alpha}": 1, r"\Qx-\E[\w&&[^\d]]++": 2,
            r"x-(.)\1": 1, "x-.*(?<!2)": 3}


def repeated(flag, words):
    return " ".join(f"--{flag} {word}" for word in words.split())


def props(words):
    return repeated("command-property", words)


def shown(words):
    return repeated("formatter-property", words)


def record(name, value, **fields):
    def step(side):
        side.run(f"kafka-topics --create --if-not-exists --topic {name}")
        producer = Producer({"bootstrap.servers": side.bootstrap})
        producer.list_topics(name, timeout=30)
        producer.produce(name, value, **fields)
        assert producer.flush(30) == 0
    return step


def transactions(side):
    producer = Producer({"bootstrap.servers": side.bootstrap, "transactional.id": "id"})
    producer.init_transactions(30)
    for value, end in (("aborted", producer.abort_transaction), ("committed", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("txn", value)
        producer.flush(30)
        end(30)


def contents(name):
    def step(side):
        count = sum(int(line.split(":")[2]) for line in side.run(f"kafka-get-offsets --topic {name}").split())
        return unordered(side.run(f"kafka-console-consumer --topic {name} --from-beginning --max-messages {count} "
                                  + shown("print.partition=true print.offset=true print.key=true print.headers=true")))
    return step


def spread(name):
    return lambda side: sorted(line.split(":")[2] for line in side.run(f"kafka-get-offsets --topic {name}").split())


def group_state(name):
    return [f"kafka-consumer-groups --describe --group {name}",
            lambda side: re.search(rf"\n{name} +(\w+)", side.run("kafka-groups --list"))[1]]


def without_notices(text):
    return re.sub(r"(?m)^.* deprecated and will be removed .*\n", "", text)


def without_numbers(text):
    return re.sub(r"-?\d[\d.]*", "N", text)


def without_run_details(text):
    return re.sub(r'(?i)(Timestamp(?:Ms)?"|Hash"|topicId"|memberId"):[^,}]+', r"\1:X", text)


def as_stored(text):
    """Also without the cluster's producer id, and with each transaction state as its number."""
    for number, name in enumerate(("Empty", "Ongoing", "PrepareCommit", "PrepareAbort")):
        text = text.replace(f'"transactionStatus":"{name}"', f'"transactionStatus":{number}')
    return re.sub(r'"producerId":\d+', '"producerId":X', without_run_details(text))


def events(text):
    varying = ("timestamp", "avg_throughput", "message")
    return "".join(json.dumps({key: "X" if key in varying else value for key, value in json.loads(line).items()},
                              sort_keys=True) + "\n" for line in without_notices(text).splitlines())


CONSUMER = Suite("kafka-console-consumer", TOOLS + "consumer.ConsoleConsumer", [
    f"{ALL} --enable-systest-events --timeout-ms {LARGEST_LONG}", "--topic t --timeout-ms 300",
    "--topic t --max-messages 0",
    *(f"--topic t --partition 0 --offset {offset} --max-messages 1" for offset in ("Earliest", "+1")),
    *(f"--topic t --partition {place} --timeout-ms 300" for place in ("0 --offset LATEST", "0 --offset 99", "7")),
    f"--topic t --partition 0 --offset 99 --max-messages 1 {props('auto.offset.reset=earliest')}",
    *(Case(f"--include '{pattern}' --from-beginning --max-messages {count} {QUICK} --group p{i}", fold=unordered,
           effect=group_state(f"p{i}")) for i, (pattern, count) in enumerate(PATTERNS.items())),
    f"--include 'x-[d]' --from-beginning --max-messages 1 {props('group.protocol=consumer')}",
    *(Case(f"--topic t --from-beginning --max-messages {count} --group g{i} {QUICK} {props(words)}",
           effect=group_state(f"g{i}")) for i, words in enumerate([
        "", "group.protocol=consumer", "group.protocol=CONSUMER group.remote.assignor=range",
        "enable.auto.commit=FALSE",
        "group.instance.id=one", *(f"partition.assignment.strategy={ASSIGNOR}{name}Assignor"
                                   for name in ("RoundRobin", "Sticky", "CooperativeSticky"))]) for count in (2, 1)),
    f"--topic t --max-messages 3 {props('auto.offset.reset=by_duration:P15000D')}",
    f"--topic t --timeout-ms 500 {props('auto.offset.reset=by_duration:PT1H')}",
    *(f"{ALL} {QUICK} {props(words)}" for words in (
        "fetch.max.bytes=1 max.partition.fetch.bytes=1 max.poll.records=1 fetch.min.bytes=0",
        "max.poll.interval.ms=30000",
        f"max.poll.interval.ms={LARGEST_INT} fetch.max.bytes={LARGEST_INT} metadata.max.age.ms={LARGEST_LONG}",
        "connections.max.idle.ms=-1 receive.buffer.bytes=-1 client.rack=a retry.backoff.ms=0 acks=many unknown=1")),
    *(f"--topic txn --from-beginning --max-messages 1 --isolation-level read_{level}"
      for level in ("committed", "uncommitted")),
    *(f"{FIRST} {QUICK} {flags}" for flags in (
        shown(" ".join(f"print.{name}=true"
                       for name in ("timestamp", "partition", "offset", "delivery", "epoch", "headers", "key"))),
        shown("print.value=false"), shown("line.separator=;"),
        f"--formatter-config $DIR/format {shown('key.separator=+')}",
        *(f"{FORMATTER}{name}MessageFormatter" for name in ("Default", "Logging", "NoOp")),
        f"--value-deserializer {SERDE}LongDeserializer --skip-message-on-error",
        f"--key-deserializer {SERDE}LongDeserializer "
        f"{shown(f'print.key=true key.deserializer={SERDE}BytesDeserializer')}")),
    *(Case(f"--topic {name} --from-beginning --max-messages 1 {QUICK} --value-deserializer {SERDE}{name}Deserializer",
           before=[record(name, value)]) for name, value in VALUES.items()),
    *(f"--topic windows --from-beginning --max-messages 1 --key-deserializer "
      f"org.apache.kafka.streams.kstream.{kind}WindowedDeserializer "
      + shown("print.key=true print.headers=true headers.separator=/ null.literal=- key.deserializer.window.size.ms=7 "
              f"'key.deserializer.windowed.inner.deserializer.class={SERDE}Serdes$BytesSerde'")
      for kind in ("Time", "Session")),
    *(Case(f"--topic {name} --partition 0 --from-beginning --max-messages {count} {FORMATTER}{kind}MessageFormatter",
           fold=as_stored, says='"key"') for name, kind, count in (
        ("__consumer_offsets", "Offsets", 1), ("__transaction_state", "TransactionLog", 3),
        ("__consumer_offsets", "ShareGroup", 8), ("__share_group_state", "group.share.ShareGroupState", 1))),
    f"{FIRST} --property print.key=true --consumer-property client.id=a --consumer.config $DIR/client",
    Case("--topic created --timeout-ms 2000", effect=["kafka-topics --list"]),
    Case(f"--topic absent --timeout-ms 500 {props('allow.auto.create.topics=false')}", effect=["kafka-topics --list"]),
    Case("--topic late --from-beginning --max-messages 1", during=[
        lambda side: side.wait_for("kafka-topics --list", "late"), record("late", "now")]),
    Case(f"$ALICE {FIRST}", differs="a failure", code=1, says="TopicAuthorizationException"),
    Case(f"$ALICE {FIRST}", before=[allow("Read", "--topic t")], says="value-1"),
    Case(f"$ALICE {ALL} --group hers", differs="a failure", code=1, says="GroupAuthorizationException"),
    Case("$ALICE --include .* --from-beginning --max-messages 3 --group hers", before=[allow("Read", "--group hers")]),
    Case(f"--topic t {props('auto.offset.reset=none')}", differs="a failure", code=1, says="NoOffsetForPartition"),
    Case(f"{ALL} --group bad --value-deserializer {SERDE}LongDeserializer", fails=True, effect=group_state("bad")),
    Case(f"{FIRST} --value-deserializer {SERDE}ByteArrayDeserializer", differs="deserializers"),
    *failing("--topic t --partition 4294967296", "--topic t --partition 0 --offset -1", "--include t --partition 0",
             "--include '('", "--topic ''", "--topic t --include t", "--topic t --offset 1", f"{FIRST} --group g",
             f"{ALL} --formatter com.example.Mine", f"{ALL} --isolation-level some",
             f"{ALL} --group a {props('group.id=b')}",
             *(f"{ALL} {props(words)}" for words in (
                 "group.protocol=other", "fetch.max.bytes=4294967297", "max.poll.records=0"))),
    *tolerated(f"{ALL} {props('auto.offset.reset=latest')}"),
    *tolerated(*(f"{FIRST} {props(words)}" for words in (
        "auto.offset.reset=latest", "group.protocol=consumer session.timeout.ms=9000", "group.remote.assignor=range",
        "session.timeout.ms=3000"))),
], setup=[topic("t", records=3), commit("first", "t", 1), "kafka-console-share-consumer --topic t --timeout-ms 3000",
          topic("txn"), transactions, *(record(f"x-{name}", name) for name in ("1", "22", "d", "test")),
          record("windows", None, key=b"k" + struct.pack(">qq", 9, 5), headers=[("a", b"1"), ("b", None)])],
    files=FILES, fold=without_notices)


def parsed(words, text, **more):
    return Case(f"--topic t {repeated('reader-property', words)}", stdin=text, **more)


KEYED = "".join(f"{key}\tv\n" for key in ("", "zoë", *range(28)))
PRODUCER = Suite("kafka-console-producer", TOOLS + "ConsoleProducer", [
    *(Case(f"--topic t {flags}", stdin="a-b\r\n-\n") for flags in (
        "", "--sync --timeout 0", "--batch-size 0 --request-required-acks 1", "--max-partition-memory-bytes 100",
        "--message-send-max-retries 0 --retry-backoff-ms 0 --request-timeout-ms 1200000",
        f"--metadata-expiry-ms {LARGEST_LONG} --max-block-ms {LARGEST_LONG} --max-memory-bytes 100000 "
        "--socket-buffer-size -1",
        f"--line-reader {TOOLS}LineMessageReader --reader-config $DIR/reader",
        "--property null.marker=- --producer-property acks=all --producer.config $DIR/client",
        *(f"{props('compression.zstd.level=-5 compression.lz4.level=17')} --compression-codec {codec}"
          for codec in ("", "none", "snappy", "lz4", "zstd")),
        props("reconnect.backoff.ms=5000 connections.max.idle.ms=-1 linger.ms=1000000 max.poll.records=none"),
        props(f"max.request.size={LARGEST_INT} buffer.memory={LARGEST_LONG} delivery.timeout.ms={LARGEST_INT}"))),
    parsed("parse.key=true parse.headers=true null.marker=N", "a:1,b:N\tk\tv\nN\tN\tN\n"),
    parsed(r"parse.headers=true 'headers.separator=\|+' headers.delimiter=! headers.key.separator==", "a=1||b=2!v\n"),
    parsed("parse.key=true parse.headers=true ignore.error=true", "plain\nh\tv\n"),
    parsed("parse.key=true", "k\tv\nplain\nk\tw\n", fails=True, says="No key separator found on line number 2"),
    parsed("parse.headers=true", "plain\n", fails=True, says="No headers delimiter"),
    parsed("parse.headers=true null.marker=N", "N:1\tv\n", fails=True),
    parsed("parse.headers=true headers.separator=:", "", fails=True),
    Case("--topic keyed --reader-property parse.key=true", KEYED, before=[topic("keyed", 5)],
         effect=[contents("keyed")]),
    *(Case(f"--topic s{i} --sync --timeout 0 {flags}", KEYED, before=[topic(f"s{i}", 3)], effect=[spread(f"s{i}")])
      for i, flags in enumerate([
          "", f"--reader-property parse.key=true {props('partitioner.ignore.keys=true')}",
          props("partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner")])),
    Case("--topic new", "a\n", effect=[contents("new")]),
    *(Case(f"--topic t {flags}", "x" * 30_000 + "\nafter\n", differs="a failure", code=1,
           says="RecordTooLargeException")
      for flags in ("--command-config $DIR/small", "--max-memory-bytes 20000")),
    Case("$ALICE --topic t", "a\n", before=[allow("Write", "--topic t")]),
    Case("$ALICE --topic keyed --sync", "a\n", fails=True, says="TopicAuthorizationException"),
    *failing("--topic t --batch-size 4294967297", "--topic t --compression-codec zip",
             "--topic t --request-required-acks 2",
             "--topic t --line-reader com.example.Mine", "--topic t --max-block-ms soon", "--sync",
             f"--topic t {props('enable.idempotence=true acks=1')}"),
], setup=[topic("t")], effect=[contents("t")], files=FILES, fold=without_notices)


def shared(group, flags):
    return Case(f"--topic t --group {group} --max-messages 3 {flags}", before=[
        f"kafka-configs --alter --group {group} --add-config share.auto.offset.reset=earliest"],
        effect=[f"kafka-console-share-consumer --topic t --group {group} --max-messages 3 --timeout-ms 1500"])


SHARE_CONSUMER = Suite("kafka-console-share-consumer", TOOLS + "consumer.ConsoleShareConsumer", [
    shared("a", f"--enable-systest-events {QUICK} {props('max.poll.interval.ms=1000000000')} "
           "--formatter-config $DIR/format "
           f"--key-deserializer {SERDE}BytesDeserializer {shown('print.delivery=true print.epoch=true')}"),
    shared("b", "--release --property print.key=true --consumer-property client.id=a --consumer-config $DIR/client"),
    shared("c", f"--reject {FORMATTER}NoOpMessageFormatter --timeout-ms {LARGEST_INT}"),
    shared("d", f"--reject-message-on-error --value-deserializer {SERDE}LongDeserializer"),
    Case("--topic created --timeout-ms 2000", effect=["kafka-topics --list"]),
    *failing("--topic t --reject --release", "--group a", f"--topic t {props('share.acquire.mode=some')}"),
], setup=[topic("t", records=3)], files=FILES, fold=without_notices,
    settings={"group.share.heartbeat.interval.ms": 500, "group.share.min.heartbeat.interval.ms": 500})

LOAD = "--topic t --num-records 4 --throughput 1000 --reporting-interval 600000"
PRODUCER_PERF = Suite("kafka-producer-perf-test", TOOLS + "ProducerPerformance", [
    Case(f"{LOAD} --payload-monotonic {QUICK}", effect=[contents("t")]),
    Case(f"{LOAD} --payload-monotonic --key-distribution range --record-key-range 3", effect=[contents("t")]),
    Case(f"{LOAD} --payload-monotonic --key-distribution random --record-key-range 1 --random-seed 7",
         effect=[contents("t")]),
    *failing(f"{LOAD} --record-size 9 --key-distribution range", f"{LOAD} --record-size 9 --record-key-range 3"),
    Case(f"{LOAD} --payload-file $DIR/payloads --payload-delimiter '(?<=b);+'", effect=[contents("t")]),
    *(Case(f"{LOAD} --record-size 9 {flags}", effect=[spread("t")]) for flags in (
        "--warmup-records 2", "--command-property batch.size=0 request.timeout.ms=1200000 reconnect.backoff.ms=900",
        "--producer.config $DIR/client --producer-props linger.ms=0")),
    f"{LOAD} --record-size 9 --transactional-id a --transaction-duration-ms 60000 "
    "--command-property transaction.timeout.ms=20000 delivery.timeout.ms=120000",
    Case(f"{LOAD} --record-size 9 --print-metrics", differs="`--print-metrics`"),
    *failing(LOAD, f"{LOAD} --record-size 4294967297", f"{LOAD} --record-size 9 --warmup-records 4"),
], setup=[topic("t")], files=FILES,
    fold=lambda text: re.sub(r"(?<=records sent).*", lambda found: without_numbers(found[0]), text))

READ = "--topic t --num-records 3"
CONSUMER_PERF = Suite("kafka-consumer-perf-test", TOOLS + "ConsumerPerformance", [
    Case(f"{READ} --group a --fetch-size {LARGEST_INT} --socket-buffer-size -1 {QUICK}", effect=group_state("a")),
    Case(rf"--include '(?!_)\w' --num-records 3 --group b {props('group.protocol=consumer')}", effect=group_state("b")),
    "--topic t --messages 3 --consumer.config $DIR/client --hide-header --date-format HH:mm",
    f"{READ} --show-detailed-stats --reporting-interval 600000", f"{READ} --from-latest --timeout 1000",
    Case(f"{READ} --print-metrics", differs="`--print-metrics`"),
    *failing("--topic t", f"{READ} --include t", f"{READ} --fetch-size 4294967297"),
], setup=[topic("t", records=3)], files=FILES,
    fold=lambda text: re.sub(r"(?m)^\d.*", lambda found: without_numbers(found[0]), text))

# `until` gives the verifiable clients a JVM of their own, whose exit prints their last events.
VERIFIABLE_PRODUCER = Suite("kafka-verifiable-producer", TOOLS + "VerifiableProducer", [
    *(Case(f"--topic t {flags}", until="tool_data", fold=events) for flags in (
        "--max-messages 3 --throughput 100 --value-prefix 7 --repeating-keys 2 --acks 1",
        "--max-messages 1 --message-create-time 1700000000000 --producer.config $DIR/client")),
    Case("$ALICE --topic t --max-messages 1", until="tool_data", differs="a failure", code=1,
         says='producer_send_error.*"class org.apache.kafka.common.errors.TopicAuthorizationException"'),
    *failing("--topic t --acks 2", "--topic t --max-messages 4294967297"),
], setup=[topic("t")], effect=[contents("t")], files=FILES)

VERIFIABLE_CONSUMER = Suite("kafka-verifiable-consumer", TOOLS + "VerifiableConsumer", [
    *(Case(f"--topic t --group-id g{i} {flags}", until=until, fold=events, effect=group_state(f"g{i}"))
      for i, (flags, until) in enumerate([
          (f"--max-messages 3 --verbose --session-timeout 60000 --assignment-strategy {ASSIGNOR}StickyAssignor "
           f"--group-instance-id one {QUICK}", "shutdown_requested"),
          ("--group-protocol consumer --group-remote-assignor range --max-messages 3 --close-timeout 9000",
           "shutdown_requested"),
          ("--enable-autocommit --reset-policy earliest --consumer.config $DIR/client", "records_consumed")])),
    *failing("--topic t", "--topic t --group-id g --reset-policy some"),
], setup=[topic("t", records=3)], files=FILES)

TRIPS = "--topic t --num-records 3 --producer-acks"
LATENCY = Suite("kafka-e2e-latency", TOOLS + "EndToEndLatency", [
    f"{TRIPS} all --record-size 0", "$BROKER t 2 1 5 $DIR/client",
    *(f"{TRIPS} 1 --record-size 4 --record-key-size 2 --num-headers 2 --record-header-key-size 3 "
      f"--record-header-size {size} {QUICK}"
      for size in (5, -1)),
    *failing(f"{TRIPS} 0 --record-size 1", f"{TRIPS} 1 --record-size -1", f"{TRIPS} 1", "$BROKER t 0 1 5"),
], effect=[lambda side: re.sub("[A-Z]", "A", contents("t")(side))], files=FILES,
    subcommands=["--topic"],  # --help alone counts as a positional argument
    fold=lambda text: without_numbers(without_notices(text)))

SUITES = [CONSUMER, PRODUCER, SHARE_CONSUMER, PRODUCER_PERF, CONSUMER_PERF, VERIFIABLE_PRODUCER,
          VERIFIABLE_CONSUMER, LATENCY]
