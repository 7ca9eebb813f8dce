"""The object store's file system is full. Uploads must be reported as failing, and go on once there is space."""

import errno
import os
import random

from testbed import Testbed

from faults import Effect, Fault, Steps

EFFECT_SECONDS = 30


def fill(bed: Testbed, _: random.Random) -> Steps:
    assert bed.store_disk
    result = bed.store_disk.fill()
    yield "filled the object store"
    bed.start_nodes(bed.nodes)
    named = bed.poll_until(lambda: "tiered_store_failing" in str(bed.query("status", seconds=2)), EFFECT_SECONDS,
                           every=0.5)
    bed.store_disk.remove_filler()
    yield Effect(result == errno.ENOSPC and named, f"a test write returned: {os.strerror(result)}; "
                 f"status {'named' if named else 'did not name'} the failing uploads")


FAULTS = [Fault("store-full", fill, needs="store-disk")]
