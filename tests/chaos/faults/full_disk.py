"""A full disk. The node must keep running, and recover once there is space."""

import errno
import os
import random

from testbed import Server, Testbed

from faults import Effect, Fault, Steps


def fill(bed: Testbed, rng: random.Random) -> Steps:
    return fill_disk_of(bed, bed.pick(rng, "leader", "controller"), rng)


def fill_disk_of(bed: Testbed, node: Server, rng: random.Random) -> Steps:
    disk = bed.pick_disk(node, rng)
    result = disk.fill()
    node.held_down = node.stop_may_fail = True
    yield f"filled the disk {disk.path.name}"
    disk.remove_filler()
    node.held_down = node.stop_may_fail = False
    yield Effect(result == errno.ENOSPC, f"a test write returned: {os.strerror(result)}")


FAULTS = [Fault("full-disk", fill, "disk")]
