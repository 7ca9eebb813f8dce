"""kafka-streams-groups."""

import calls
import wire
from case import Case, Suite, failing, unordered
from steps import commit, topic

LEAVE_EPOCH = -1
RESET = "--reset-offsets --group app"
POSITIONS = ["--to-earliest", "--to-latest", "--to-current", "--to-offset 2", "--shift-by -1", "--by-duration PT5M",
             "--to-datetime 2023-11-15T00:00:00.000"]


def application(name, stays=False):
    """A group that reads t and has a changelog. Its only member leaves again, unless it `stays`."""
    def join(side):
        store = {"subtopologyId": "0", "sourceTopics": ["t"], "stateChangelogTopics": [{"name": f"{name}-s-changelog"}]}
        with wire.Connection(int(side.bootstrap.split(":")[1])) as connection:
            def heartbeat(**fields):
                response = calls.call(connection, "StreamsGroupHeartbeat", groupId=name, memberId="member", **fields)
                assert response["errorCode"] == 0, response

            heartbeat(processId="process", rebalanceTimeoutMs=60_000, topology={"subtopologies": [store]},
                      activeTasks=[], standbyTasks=[], warmupTasks=[])
            if not stays:
                heartbeat(memberEpoch=LEAVE_EPOCH)

    return [topic(f"{name}-s-changelog", 2), commit(name, "t", 3), join]


SUITES = [
    Suite("kafka-streams-groups", "org.apache.kafka.tools.streams.StreamsGroupCommand", fold=unordered,
          effect=["kafka-streams-groups --describe --all-groups --verbose", "kafka-topics --list"],
          settings={"group.streams.initial.rebalance.delay.ms": 0, "group.streams.session.timeout.ms": 300_000,
                    "group.streams.max.session.timeout.ms": 300_000},
          files={"plan": "t,0,1\nt,1,2\n"}, setup=[
        topic("t", 2, 5), *application("app"), *application("old"), *application("spare"),
        *application("live", stays=True),
    ], cases=[
        "--list", "--list --state", "--list --state Empty", "--list --timeout 9000",
        *(f"--describe --group live {view} {verbose}" for view in ("", "--offsets", "--members")
          for verbose in ("", "--verbose")),
        *(f"--describe {more} --state" for more in ("--group live", "--group live --verbose", "--all-groups")),
        *(f"{RESET} --input-topic t {position} --execute" for position in POSITIONS),
        f"{RESET} --all-input-topics --to-earliest --dry-run",
        f"{RESET} --input-topic t:0 --to-latest --dry-run --export",
        f"{RESET} --from-file $DIR/plan --execute",
        f"{RESET} --all-input-topics --to-earliest --execute --delete-internal-topic app-s-changelog",
        "--delete-offsets --group app --input-topic t:0",
        "--delete --group old --delete-all-internal-topics", "--delete --group spare",
        *failing("--describe --group live --topology", "", "--describe", "--list --state nonsense"),
        Case("$ALICE --list"),
    ]),
]
