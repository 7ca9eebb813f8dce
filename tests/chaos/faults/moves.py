"""Moves partitions to spare brokers, and decommissions brokers. Each round ends with three brokers again."""

import math
import random
from collections.abc import Callable
from typing import Any

from testbed import RECOVERY_SECONDS, NoTarget, Server, Stuck, Testbed

from faults import Effect, Fault, Steps

# Slow enough that moves are still running when other faults strike.
THROTTLE = "10kB"
THROTTLED_KILLS = 2
# Within this time some move must finish. The time for all depends on the machine, and on the data of the run so far.
MOVE_SECONDS = 2 * RECOVERY_SECONDS


def insist(bed: Testbed, *words: object) -> dict[str, Any]:
    """Repeats a command that fails while a broker or the controller is away."""
    response: dict[str, Any] = {}

    def accepted() -> bool:
        nonlocal response
        response = bed.query(*words)
        return "error" not in response

    if not bed.poll_until(accepted, RECOVERY_SECONDS, every=0.5):
        raise Stuck(f"barnabas {' '.join(map(str, words))} kept failing", str(response))
    return response


def count_moves(bed: Testbed) -> int:
    return len(insist(bed, "partition", "moves")["moves"])


def wait_for_moves(bed: Testbed, done: Callable[[], bool]) -> None:
    fewest = math.inf  # a decommission may not have planned its moves yet
    while not bed.poll_until(done, MOVE_SECONDS, every=0.2):
        if (left := count_moves(bed)) >= fewest:
            raise Stuck("the moves did not finish", str(bed.query("partition", "moves")))
        fewest = left


def start_decommission(bed: Testbed, nodes: list[Server], throttle: str) -> None:
    for node in nodes:
        node.retiring = True
    insist(bed, "node", "decommission", *(node.number for node in nodes), "--no-wait", "--throttle", throttle)


def are_retired(bed: Testbed, nodes: list[Server]) -> bool:
    return {node.number for node in nodes} <= set(insist(bed, "partition", "moves")["decommissioned"])


def move_partitions(bed: Testbed, rng: random.Random) -> Steps:
    if not bed.topics:
        raise NoTarget("no workload has a topic")
    bed.add_brokers(1)
    numbers = [node.number for node in bed.of("broker")]
    for topic, guarantee in bed.topics.items():
        for index in rng.sample(range(guarantee.partitions), min(2, guarantee.partitions)):
            insist(bed, "partition", "move", f"{topic}:{index}", "--to", ",".join(map(str, rng.sample(numbers, 3))),
                   "--throttle", THROTTLE, "--no-wait")
    moving = count_moves(bed)
    yield f"moving {moving} partitions among four brokers"
    bed.start_nodes(bed.nodes)
    insist(bed, "partition", "move", rng.choice(list(bed.topics)), "--cancel")
    insist(bed, "balance", "--yes", "--throttle", "off", "--no-wait")
    leaving = [rng.choice(bed.of("broker"))]
    start_decommission(bed, leaving, "off")
    wait_for_moves(bed, lambda: are_retired(bed, leaving) and not count_moves(bed))
    bed.remove_brokers(leaving)
    yield Effect(moving > 0, f"{moving} moves had started; {leaving[0].name} was decommissioned")


def kill_leaders(bed: Testbed, rng: random.Random, lift_throttle: Callable[[], object],
                 done: Callable[[], bool]) -> int:
    """Kills leaders, and once the active controller, until `done`. Returns the kills that hit during moves."""
    kills = during_moves = 0

    def step() -> bool:
        nonlocal kills, during_moves
        if done():
            return True
        if kills == THROTTLED_KILLS:
            lift_throttle()
        bed.find_roles()
        try:
            victims = [bed.pick(rng, role) for role in (["leader", "controller"] if kills == 1 else ["leader"])]
        except NoTarget:
            return False  # the leaders that were last seen have just been decommissioned
        during_moves += count_moves(bed) > 0
        killed = bed.kill_nodes(victims)
        kills += 1
        bed.pass_time(rng.uniform(0.2, 1.0))
        bed.start_nodes(killed)
        bed.pass_time(rng.uniform(1.5, 2.5))
        return False

    wait_for_moves(bed, step)
    return during_moves


def grow_and_shrink(bed: Testbed, rng: random.Random) -> Steps:
    originals = bed.of("broker")
    bed.add_brokers(3)
    copies = insist(bed, "balance", "--yes", "--throttle", THROTTLE, "--no-wait")["replicas_to_copy"]
    yield f"grew to six brokers; the balance copies {copies} replicas"
    bed.start_nodes(bed.nodes)
    kills = kill_leaders(bed, rng, lambda: insist(bed, "balance", "--yes", "--throttle", "off", "--no-wait"),
                         lambda: not count_moves(bed))
    start_decommission(bed, originals, THROTTLE)
    kills += kill_leaders(bed, rng, lambda: start_decommission(bed, originals, "off"),
                          lambda: are_retired(bed, originals) and not count_moves(bed))
    bed.remove_brokers(originals)
    names = ", ".join(str(node.number) for node in originals)
    yield Effect(copies > 0 and kills > 0, f"brokers {names} were decommissioned; {kills} kills during moves")


FAULTS = [Fault("move-partitions", move_partitions, needs="spares", removes_copy=True),
          Fault("grow-and-shrink", grow_and_shrink, needs="spares", removes_copy=True)]
