"""A full disk. The node must keep running, and recover once there is space."""

import errno
import os
import random

from testbed import Testbed

from faults import Effect, Fault, Steps

BLOCK_BYTES = 4096


def fill(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader", "controller")
    disk = bed.pick_disk(node, rng)
    os.close(disk.open())  # fails unless the loop device is mounted
    filler = disk.path / "chaos-filler"
    with open(filler, "wb") as file:
        size, step = 0, 1 << 30
        while step >= BLOCK_BYTES:
            try:
                os.posix_fallocate(file.fileno(), size, step)  # takes no space in the sparse image
                size += step
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                step //= 2
    result = disk.write_error()
    node.held_down = node.stop_may_fail = True
    yield f"filled the disk {disk.path.name}"
    filler.unlink()
    directory = disk.open()
    os.fsync(directory)  # or a power cut would bring the file back
    os.close(directory)
    node.held_down = node.stop_may_fail = False
    yield Effect(result == errno.ENOSPC, f"a test write returned: {os.strerror(result)}")


FAULTS = [Fault("full-disk", fill, "disk")]
