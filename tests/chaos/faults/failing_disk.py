"""A disk that fails every call with EIO under a running node. The node may exit with an error status."""

import errno
import os
import random

from testbed import Testbed

from faults import Effect, Fault, Steps


def fail(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader", "controller")
    assert node.disk
    node.may_exit = node.held_down = True
    node.disk.shut_down()
    result = node.disk.write_error()
    yield f"failed {node.name}'s disk"
    outcome = "kept running" if bed.kill_nodes([node]) else "had exited"
    node.disk.remount()
    node.may_exit = node.held_down = False
    bed.start_nodes([node])
    yield Effect(result == errno.EIO, f"a test write returned: {os.strerror(result)}; the node {outcome}")


FAULTS = [Fault("failing-disk", fail, "disk")]
