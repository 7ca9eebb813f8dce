"""Flips one byte in a leader's segment, and then reads that batch. No consumer may get the damaged record.

The broker is stopped for the flip, so that it has no copy of the batch in memory. If the damage is still
there at the end, the suite undoes it. Damage would otherwise add up until no replica is intact.
"""

import random
import time
from pathlib import Path

import final_state
from history import PROBE
from testbed import NoTarget, Testbed

from faults import Effect, Fault, Steps

LEADERSHIP_SECONDS = 10
READ_SECONDS = 5


def flip(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader")
    led = sorted(key for key, leader in bed.leaders.items()
                 if leader == node.number and not bed.topics[key[0]].compacted)
    if not led:
        raise NoTarget(f"{node.name} leads no partition of an uncompacted topic")
    topic, partition = rng.choice(led)
    bed.stop_nodes([node])
    places = [(path, position, offset, len(batch)) for path, position, offset, batch
              in final_state.stored_batches(bed.replica_path(node.number, f"{topic}-{partition}"))]
    if not places:
        bed.start_nodes([node])
        raise NoTarget(f"{topic}-{partition} is empty")
    path, position, offset, size = places[int(rng.random() * len(places))]
    index = int(rng.random() * size)
    with open(path, "r+b") as file:
        file.seek(position)
        intact = file.read(size)
        damaged = intact[:index] + bytes([intact[index] ^ 0xFF]) + intact[index + 1:]
        file.seek(position)
        file.write(damaged)

    def has_damage(segment: Path) -> bool:
        try:
            with open(segment, "rb") as file:
                file.seek(position)
                return file.read(size) == damaged
        except FileNotFoundError:
            return False

    # An overlapping fault may move the replica to another directory.
    copies = [directory / f"{topic}-{partition}" / Path(path).name for directory in bed.directories_of(node)]

    def is_damaged() -> bool:
        return any(map(has_damage, copies))

    def leads() -> bool:
        topics = bed.query("topic", "describe", topic).get("topics")
        return bool(topics and topics[0]["partitions"][partition]["leader"] == node.number)

    flipped = is_damaged()
    node.stop_may_fail = True  # a broker with a damaged replica exits with 1
    bed.start_nodes([node])
    bed.poll_until(leads, LEADERSHIP_SECONDS, every=0.3)
    final_state.read_one(bed, topic, partition, offset, f"{PROBE}{time.monotonic_ns()}", READ_SECONDS)
    yield f"flipped byte {index} of the batch at offset {offset} of {topic}-{partition} on {node.name}"
    outcome = "the broker removed the damage"
    if is_damaged():
        bed.stop_nodes([node])
        for segment in filter(has_damage, copies):
            with open(segment, "r+b") as file:
                file.seek(position)
                file.write(intact)
            outcome = "the suite undid the damage"
        bed.start_nodes([node])
    node.stop_may_fail = False
    yield Effect(flipped, f"the file held the flipped byte; {outcome}" if flipped else "the file did not change")


FAULTS = [Fault("flip-byte", flip, removes_copy=True)]
