"""Network partitions: full, one-way and partial."""

import random

from network import CLIENTS
from testbed import Server, Testbed

from faults import Effect, Fault, Steps

Link = tuple[list[str], list[str]]


def addresses(nodes: list[Server], without: Server | None = None) -> list[str]:
    return [node.address for node in nodes if node is not without]


def cut(bed: Testbed, text: str, *links: Link) -> Steps:
    assert bed.network
    rules = bed.network.drop(links)
    yield text
    dropped = bed.network.restore(rules)
    yield Effect(dropped > 0, f"{dropped} packets dropped")


def full(bed: Testbed, rng: random.Random) -> Steps:
    """Cuts off a leader, the active controller, or both together. Clients reach both sides."""
    minority = [bed.pick(rng, role) for role in rng.choice([["leader"], ["controller"], ["leader", "controller"]])]
    inside, outside = addresses(minority), addresses([node for node in bed.nodes if node not in minority])
    return cut(bed, f"cut {' and '.join(node.name for node in minority)} off from the other nodes",
               (inside, outside), (outside, inside))


def one_way(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader", "controller")
    others = [*addresses(bed.nodes, node), CLIENTS]
    if rng.random() < 0.5:
        return cut(bed, f"dropped all packets from {node.name}", ([node.address], others))
    return cut(bed, f"dropped all packets to {node.name}", (others, [node.address]))


def partial(bed: Testbed, rng: random.Random) -> Steps:
    """Cuts a node off from one peer or from one role. The other nodes still reach both ends."""
    node = bed.pick(rng, "leader", "controller")
    peer = rng.choice([other for other in bed.of(node.role) if other is not node])
    name, peers = rng.choice([(peer.name, [peer]), ("the brokers", bed.of("broker")),
                              ("the controllers", bed.of("controller"))])
    others = addresses(peers, node)
    return cut(bed, f"cut {node.name} off from {name}", ([node.address], others), (others, [node.address]))


FAULTS = [Fault("partition", full, "network"), Fault("partition-one-way", one_way, "network"),
          Fault("partition-partial", partial, "network")]
