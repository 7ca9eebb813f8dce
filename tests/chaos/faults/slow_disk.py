"""A slow disk: one file system of the node is frozen most of the time, which also delays io_uring writes."""

import os
import random
import subprocess
import sys

from disk import Disk
from testbed import Testbed

from faults import Effect, Fault, Steps

# A process of its own, so that it thaws the file system even if the suite is killed. It stops when its
# stdin closes, and prints the number of stalls.
STALL = """
import fcntl, select, signal, sys
signal.signal(signal.SIGPIPE, signal.SIG_DFL)
FIFREEZE, FITHAW = 0xC0045877, 0xC0045878
descriptor, seconds, between, stalls = int(sys.argv[1]), float(sys.argv[2]), float(sys.argv[3]), 0
while not select.select([0], [], [], between)[0]:
    fcntl.ioctl(descriptor, FIFREEZE, 0)
    select.select([0], [], [], seconds)
    fcntl.ioctl(descriptor, FITHAW, 0)
    stalls += 1
print(stalls)
"""


def slow(bed: Testbed, rng: random.Random) -> Steps:
    node, seconds = bed.pick(rng, "leader", "controller"), rng.choice([0.1, 0.5, 3])
    return stall(bed, bed.pick_disk(node, rng), seconds)


def stall(bed: Testbed, disk: Disk, seconds: float, between: float = 0.02) -> Steps:
    descriptor = disk.open()
    staller = subprocess.Popen([sys.executable, "-c", STALL, str(descriptor), str(seconds), str(between)],
                               pass_fds=[descriptor], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               start_new_session=True)
    os.close(descriptor)
    bed.cleanup.callback(lambda: staller.poll() is None and staller.communicate())
    yield f"stalled writes to the disk {disk.path.name} for {seconds:g} s at a time"
    stalls = int(staller.communicate()[0] or 0)
    yield Effect(stalls > 0, f"the file system was frozen {stalls} times")


FAULTS = [Fault("slow-disk", slow, "disk")]
