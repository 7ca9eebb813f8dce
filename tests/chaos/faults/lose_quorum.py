"""All nodes are killed and two controllers lose their disks. The third is recovered, as in docs/guide/recovery.md."""

import random
import shutil

from testbed import RECOVERY_SECONDS, Stuck, Testbed

from faults import Effect, Fault, Steps


def lose_quorum(bed: Testbed, rng: random.Random) -> Steps:
    # The active controller has every committed entry, so the admin workload may lose nothing either.
    survivor = bed.pick(rng, "controller")
    lost = [node for node in bed.of("controller") if node is not survivor]
    bed.kill_nodes(lost + [node for node in bed.nodes if node not in lost])
    for entry in [entry for node in lost for entry in (bed.path / node.name).iterdir()]:
        if entry.is_dir():
            shutil.rmtree(entry)
        else:
            entry.unlink()
    recovered = bed.query("quorum", "recover", "-c", bed.path / f"{survivor.name}.properties", "--yes")
    if "error" in recovered:
        raise Stuck(f"{survivor.name} could not be recovered", recovered["error"])
    bed.start_nodes(bed.nodes)

    def repeat(*words: object) -> None:
        if not bed.poll_until(lambda: bed.barnabas(*words, check=False).returncode == 0, RECOVERY_SECONDS, every=0.5):
            raise Stuck(f"barnabas {' '.join(map(str, words))} kept failing", bed.barnabas(*words, check=False).stderr)

    repeat("quorum", "resume", "--yes")
    for node in lost:
        repeat("quorum", "add", node.number)
    bed.wait_healthy()
    bed.find_roles()
    commit = int(bed.query("quorum", "status").get("commit", 0))
    yield f"wiped two controllers and recovered the quorum from {survivor.name}"
    yield Effect(commit > int(recovered["index"]) + 2**32, f"the Raft index jumped to {commit}")


FAULTS = [Fault("lose-quorum", lose_quorum, removes_copy=True)]
