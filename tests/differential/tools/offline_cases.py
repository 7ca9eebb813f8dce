"""kafka-storage and kafka-dump-log."""

import re

from case import Case, Suite, failing
from steps import topic

CLUSTER = "kQ3sD1l0QDmKcC0b1a2c3w"
SEGMENT = "--files $DIR/data-1/t-0/00000000000000000000"
DECODER = "org.apache.kafka.tools.api."
FORMATS = ["--standalone", "-s -r 4.0", "--no-initial-controllers --release-version 4.0",
           f"--initial-controllers 1@$CONTROLLER:{CLUSTER}", "-N --feature group.version=1",
           "-s --add-scram 'SCRAM-SHA-256=[name=bob,password=secret]'"]


def node_file(name):
    return ("process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://$BROKER,CONTROLLER://$CONTROLLER\n"
            "controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=$CONTROLLER\n"
            f"log.dirs=$DIR/{name}.data\n")


def identities(side):
    return [(path.parent.name, sorted(re.findall(r"(?:cluster|node)\.id=.*", path.read_text())))
            for path in sorted(side.directory.glob("*.data/meta.properties"))]


def damaged_index(side):
    """A copy of the segment in which the second index entry names another offset."""
    for path in (side.directory / "data-1/t-0").glob("00000000000000000000.*"):
        content = bytearray(path.read_bytes())
        if path.suffix == ".index":
            content[11] += 1
        (side.directory / path.name).write_bytes(content)


SUITES = [
    Suite("kafka-storage", "kafka.tools.StorageTool", bare=True, subcommands=["info", "format"], effect=[identities],
          files={str(i): node_file(i) for i in range(len(FORMATS))}, cases=[
        Case("random-uuid", fold=lambda text: re.sub(r"[\w-]{22}", "ID", text)),
        *failing("", "info --config $DIR/0", "format -c $DIR/0", f"format -t {CLUSTER}",
                 f"format -c $DIR/0 -t {CLUSTER} -s -N", f"format -c $DIR/0 -t {CLUSTER} -s -S nonsense"),
        *(Case(f"format --config $DIR/{i} --cluster-id {CLUSTER} {rest}", differs="`format`, `info`", says="Formatting")
          for i, rest in enumerate(FORMATS)),
        Case(f"format -c $DIR/0 -t {CLUSTER} -s", fails=True, says="already formatted"),
        f"format -c $DIR/0 -t {CLUSTER} -s --ignore-formatted",
        Case("info -c $DIR/0", differs="`format`, `info`", says=f"cluster.id={CLUSTER}"),
    ]),
    Suite("kafka-dump-log", "org.apache.kafka.tools.DumpLogSegments", bare=True, setup=[
        topic("t", 1, 10, "--config index.interval.bytes=200"), lambda side: side.nodes[1].stop(),
    ], cases=[
        *(f"{SEGMENT}.log {rest}" for rest in (
            "", "--deep-iteration", "--print-data-log", "--print-data-log --skip-record-metadata", "--max-bytes 200",
            "--deep-iteration --skip-record-metadata", f"--key-decoder-class {DECODER}StringDecoder",
            f"--value-decoder-class {DECODER}StringDecoder")),
        *(f"{SEGMENT}.{suffix} {rest}" for suffix in ("index", "timeindex")
          for rest in ("", "--index-sanity-check", "--verify-index-only", "--max-message-size 1000")),
        Case("--files $DIR/00000000000000000000.index --verify-index-only", before=[damaged_index],
             differs="a failure", code=1),
        *failing("", "--files $DIR/00000000000000000007.log", f"{SEGMENT}.log --value-decoder-class com.example.Mine"),
    ]),
]
