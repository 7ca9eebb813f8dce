"""Random loss of a node's packets, in both directions."""

import random

from network import CLIENTS
from testbed import Testbed

from faults import Effect, Fault, Steps


def lose(bed: Testbed, rng: random.Random) -> Steps:
    assert bed.network
    node, percent = bed.pick(rng, "leader", "controller"), rng.choice([5, 20, 60])
    others = [CLIENTS, *(other.address for other in bed.nodes if other is not node)]
    rules = bed.network.drop([([node.address], others), (others, [node.address])], percent)
    yield f"dropped {percent}% of {node.name}'s packets"
    dropped = bed.network.restore(rules)
    yield Effect(dropped > 0, f"{dropped} packets dropped")


FAULTS = [Fault("packet-loss", lose, "network")]
