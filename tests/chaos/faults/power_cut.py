"""A power cut of one node or all: the process dies, and ext4 loses every write that was not synced."""

import functools
import random
import signal

from testbed import Testbed

from faults import Effect, Fault, Steps

CANARY = b"written but not synced"


def cut(everywhere: bool, bed: Testbed, rng: random.Random) -> Steps:
    nodes = rng.sample(bed.nodes, len(bed.nodes)) if everywhere else [bed.pick(rng, "leader", "controller")]
    disks = [disk for node in nodes for disk in node.disks]
    canaries = [disk.path / "chaos-canary" for disk in disks]
    for canary in canaries:
        canary.write_bytes(CANARY)
    for node in nodes:  # all nodes stop at the same moment, and none reacts to its disk's errors
        node.may_exit = True
        if node.child:
            node.child.send_signal(signal.SIGSTOP)
    for disk in disks:
        disk.shut_down()
    bed.kill_nodes(nodes)
    for node in nodes:
        node.may_exit = False
    for disk in disks:
        disk.remount()
    lost = sum(not canary.exists() or canary.read_bytes() != CANARY for canary in canaries)
    for canary in canaries:
        canary.unlink(missing_ok=True)
    yield "cut the power of " + ("all nodes" if everywhere else nodes[0].name)
    bed.start_nodes(nodes)
    yield Effect(lost == len(disks), f"{lost} of {len(disks)} disks lost an unsynced test file")


FAULTS = [Fault("power-cut", functools.partial(cut, False), "disk", weight=2),
          Fault("power-cut-all", functools.partial(cut, True), "disk", weight=2)]
