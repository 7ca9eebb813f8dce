"""Faults of brokers with several log directories: one disk fails, or replicas move between the directories."""

import contextlib
import os
import random
import struct
from pathlib import Path

import wire
from testbed import RECOVERY_SECONDS, NoTarget, Stuck, Testbed

from faults import Effect, Fault, Steps

ALTER_REPLICA_LOG_DIRS = 34
EFFECT_SECONDS = 10
# Of each broker. They run one at a time, and must end within the round.
MOVES = 20
WORKLOAD_WEIGHT = 5  # most other replicas are empty


def fail_one(bed: Testbed, rng: random.Random) -> Steps:
    """The broker must keep running. If another fault kills it, it must start beside the failed disk."""
    node = bed.pick(rng, "leader")
    disk = bed.pick_disk(node, rng)
    held = bed.replicas_in(disk.path)
    node.stop_may_fail = True
    disk.shut_down()
    yield f"failed the disk {disk.path.name}, which has {len(held)} replicas"
    bed.start_nodes(bed.nodes)

    def elsewhere() -> set[str]:
        return {name for other in node.disks if other is not disk for name in bed.replicas_in(other.path)}

    def rebuilt() -> bool:
        """After further crashes, a partition may have no leader until the disk returns."""
        response, names = bed.query("topic", "describe", *bed.topics) if bed.topics else {"topics": []}, elsewhere()
        return "topics" in response and all(
            node.number in part["in_sync"] and f"{topic['name']}-{part['index']}" in names
            for topic in response["topics"] for part in topic["partitions"] if part["leader"] >= 0)

    if not bed.poll_until(lambda: "log_directory_offline" in str(bed.query("status")) and rebuilt(),
                          RECOVERY_SECONDS, every=0.5):
        raise Stuck(f"{node.name} did not report its failed disk and rebuild the replicas", str(bed.query("status")))
    count = len(elsewhere().intersection(held))
    rng.choice([bed.kill_nodes, bed.stop_nodes])([node])
    disk.remount()
    node.stop_may_fail = False
    bed.start_nodes([node])
    yield Effect(True, f"status named the offline directory; {count} replicas were rebuilt")


def request_move(connection: wire.Connection, target: Path) -> bool:
    """`target` is the replica's new folder. Returns whether the broker accepted the move."""
    topic, _, partition = target.name.rpartition("-")
    one = struct.pack(">i", 1)
    response = connection.ask(wire.header(ALTER_REPLICA_LOG_DIRS, 1) + one + wire.string(str(target.parent)) + one
                              + wire.string(topic) + one + struct.pack(">i", int(partition)))
    return bool(response and response.endswith(b"\0\0"))


def move_replicas(bed: Testbed, rng: random.Random) -> Steps:
    """Other faults may hold the moves up, so only Testbed.wait_healthy() waits for all of them."""
    targets = []
    for node in bed.of("broker"):
        if not node.is_available():
            continue
        paths = bed.directories_of(node)
        moves = [rng.choice([other for other in paths if other != path]) / name
                 for path in paths for name in bed.replicas_in(path)]
        weights = [WORKLOAD_WEIGHT if path.name.rpartition("-")[0] in bed.topics else 1 for path in moves]
        chosen = sorted(set(rng.choices(moves, weights, k=min(MOVES, len(moves))))) if moves else []
        with contextlib.suppress(OSError), bed.connect(node) as connection:
            targets += [path for path in chosen if request_move(connection, path)]
    if not targets:
        raise NoTarget("no broker accepted a move")
    yield f"moving {len(targets)} replicas to other log directories"
    bed.poll_until(lambda: any(map(os.path.isdir, targets)), EFFECT_SECONDS)
    moved = sum(map(os.path.isdir, targets))
    yield Effect(moved > 0, f"{moved} replicas were in their new directories")


FAULTS = [Fault("fail-one-disk", fail_one, "disk", removes_copy=True, min_disks=2),
          Fault("move-between-disks", move_replicas, weight=2, min_disks=2)]
