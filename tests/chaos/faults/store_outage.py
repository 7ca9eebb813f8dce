"""The object store's directory disappears, or is empty like a mount point without its file system."""

import random

from testbed import Testbed

from faults import Effect, Fault, Steps

EFFECT_SECONDS = 30


def outage(bed: Testbed, rng: random.Random) -> Steps:
    how = rng.choice(["missing", "empty"])
    elsewhere = bed.objects.with_name(how)
    if how == "empty":
        elsewhere.mkdir(exist_ok=True)
    bed.point_store_at(elsewhere)
    yield f"the store's directory is {how}"
    bed.start_nodes(bed.nodes)
    named = bed.poll_until(lambda: "tiered_store_" in str(bed.query("status", seconds=2)), EFFECT_SECONDS, every=0.5)
    bed.point_store_at(bed.objects)
    yield Effect(named, f"status {'named' if named else 'did not name'} the outage")


FAULTS = [Fault("store-outage", outage, needs="store", weight=2)]
