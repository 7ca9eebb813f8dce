"""All disks of a running node fail every call with EIO. The node may exit with an error status."""

import errno
import os
import random

from testbed import Testbed

from faults import Effect, Fault, Steps


def fail(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader", "controller")
    node.may_exit = node.held_down = True
    for disk in node.disks:
        disk.shut_down()
    result = node.disks[0].write_error()
    yield f"failed every disk of {node.name}"
    outcome = "kept running" if bed.kill_nodes([node]) else "had exited"
    for disk in node.disks:
        disk.remount()
    node.may_exit = node.held_down = False
    bed.start_nodes([node])
    yield Effect(result == errno.EIO, f"a test write returned: {os.strerror(result)}; the node {outcome}")


FAULTS = [Fault("failing-disk", fail, "disk")]
