"""A node restarts with an empty disk. A controller regains its vote with `barnabas quorum replace`."""

import random

from testbed import RECOVERY_SECONDS, Stuck, Testbed

from faults import Effect, Fault, Steps


def wipe(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader", "controller")
    directory = bed.path / node.name
    identity = directory / "meta.properties"
    before = identity.read_bytes()
    old = {voter["directory"] for voter in bed.voters() if voter["id"] == node.number}
    bed.kill_nodes([node])
    bed.wipe_data(node)
    bed.start_nodes([node])
    yield f"restarted {node.name} with an empty disk"
    bed.start_nodes(bed.nodes)
    response = {}

    def replaced() -> bool:
        response.update(bed.query("quorum", "replace", node.number))
        directories = [voter["directory"] for voter in bed.voters() if voter["id"] == node.number]
        return len(directories) == 1 and directories[0] not in old

    if node.role == "controller" and not bed.poll_until(replaced, RECOVERY_SECONDS, every=0.5):
        raise Stuck(f"{node.name} did not regain its vote after its disk was wiped", str(response))
    renewed = bed.poll_until(lambda: identity.exists() and identity.read_bytes() != before, RECOVERY_SECONDS)
    yield Effect(renewed, f"the node has {'a new' if renewed else 'no new'} directory id")


FAULTS = [Fault("wipe-disk", wipe, removes_copy=True)]
