"""SIGKILL of a partition leader, a group coordinator, the active controller, or all nodes."""

import functools
import random

from testbed import Testbed

from faults import Effect, Fault, Steps


def kill(role: str, bed: Testbed, rng: random.Random) -> Steps:
    nodes = rng.sample(bed.nodes, len(bed.nodes)) if role == "all" else [bed.pick(rng, role)]
    killed = bed.kill_nodes(nodes)
    yield "killed all nodes" if role == "all" else f"killed {nodes[0].name}"
    bed.start_nodes(killed)
    yield Effect(bool(killed), f"{len(killed)} of {len(nodes)} died of SIGKILL")


FAULTS = [Fault(f"kill-{role}", functools.partial(kill, role))
          for role in ("leader", "coordinator", "controller", "all")]
