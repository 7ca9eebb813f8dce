"""A node's wall clock jumps forwards or backwards, and later returns (see clock_shift.c)."""

import mmap
import random

from testbed import Testbed

from faults import Effect, Fault, Steps

# Under an hour: beyond message.timestamp.after.max.ms, a broker rightly rejects the clients' records.
JUMPS = [-3000, -60, -5, 5, 60, 3000]
SHIFT, READINGS = 0, 1


def jump(bed: Testbed, rng: random.Random) -> Steps:
    node, seconds = bed.pick(rng, "leader", "coordinator", "controller"), rng.choice(JUMPS)
    with open(node.environment["CHAOS_CLOCK"], "r+b") as file:
        shared = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
    shared[READINGS] = 0
    shared[SHIFT] = seconds
    yield f"moved {node.name}'s clock by {seconds:+} s"
    shared[SHIFT] = 0
    yield Effect(shared[READINGS] > 0, f"the node read the shifted clock {shared[READINGS]} times")


FAULTS = [Fault("clock-jump", jump, "clock")]
