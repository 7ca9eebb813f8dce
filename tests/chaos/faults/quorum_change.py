"""Removes a voter, often the active controller, from the quorum and adds it again."""

import random

from testbed import RECOVERY_SECONDS, Stuck, Testbed

from faults import Effect, Fault, Steps

REMOVAL_SECONDS = 10


def change(bed: Testbed, rng: random.Random) -> Steps:
    node = rng.choice([bed.pick(rng, "controller"), rng.choice(bed.of("controller"))])
    response = bed.query("quorum", "remove", node.number)

    def votes() -> bool | None:
        """None while no controller responds."""
        voters = bed.voters()
        return any(voter["id"] == node.number for voter in voters) if voters else None

    def added() -> bool:
        response.update(bed.query("quorum", "add", node.number))
        return votes() is True

    removed = bed.poll_until(lambda: votes() is False, REMOVAL_SECONDS, every=0.2)
    bed.roles["controller"] = []  # an overlapping fault must look for the active controller again
    yield f"removed {node.name} from the quorum"
    bed.start_nodes(bed.nodes)
    if not bed.poll_until(added, RECOVERY_SECONDS, every=0.5):
        raise Stuck(f"{node.name} could not rejoin the quorum", str(response))
    yield Effect(removed, "the quorum had two voters" if removed else "the voters did not change")


FAULTS = [Fault("quorum-change", change, removes_copy=True)]
