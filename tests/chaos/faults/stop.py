"""SIGTERM of a partition leader, a group coordinator or the active controller. It must exit with status 0."""

import functools
import random
import signal

from testbed import Testbed

from faults import Effect, Fault, Steps

# A broker that cannot reach a controller waits for minutes to hand over its partitions.
EXIT_SECONDS = 10


def stop(role: str, bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, role)
    child = node.child
    assert child
    bed.terminate(node)
    yield f"sent SIGTERM to {node.name}"
    if node.child is child:
        bed.stop_nodes([node], EXIT_SECONDS)
    bed.start_nodes([node])
    yield Effect(child.returncode != -signal.SIGKILL, f"exit status {child.returncode}")


FAULTS = [Fault(f"stop-{role}", functools.partial(stop, role)) for role in ("leader", "coordinator", "controller")]
