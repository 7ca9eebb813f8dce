"""A node restarts with one or all disks empty. A controller regains its vote with `barnabas quorum replace`."""

import random

from testbed import RECOVERY_SECONDS, Stuck, Testbed

from faults import Effect, Fault, Steps


def wipe(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader", "controller")
    directory = bed.pick_directory(node, rng)
    only = directory if len(bed.directories_of(node)) > 1 and rng.random() < 0.5 else None
    identity = directory / "meta.properties"
    before = identity.read_bytes()
    old = {voter["directory"] for voter in bed.voters() if voter["id"] == node.number}
    bed.kill_nodes([node])
    bed.wipe_data(node, only)
    bed.start_nodes([node])
    yield f"restarted {node.name} with {f'the disk {only.name}' if only else 'every disk'} empty"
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
