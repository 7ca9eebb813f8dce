"""The object store loses its marker, and an object whose records the brokers still have."""

import random
from pathlib import Path

from testbed import NoTarget, Testbed

from faults import Effect, Fault, Steps

UPLOAD_SECONDS, EFFECT_SECONDS = 15, 40
# As a manifest stores the setting. Its writer, and every later leader, deletes no local segment.
KEEPS_SEGMENTS = b"local.retention.bytes\x12\x02-2"


def first_offset(path: Path) -> str:
    """Of an object named VERSION-EPOCH-OFFSET-RANDOM.log."""
    return path.name.split("-")[2]


def objects_with_local_copies(manifests: set[Path]) -> list[Path]:
    found: list[Path] = []
    for manifest in sorted(manifests):
        try:
            if KEEPS_SEGMENTS in manifest.read_bytes():
                version, epoch, *_ = manifest.name.split("-")
                found += sorted(manifest.parent.glob(f"{version}-{epoch}-*.log"))
        except FileNotFoundError:  # a later manifest has replaced it
            continue
    return found


def lose_object(bed: Testbed, rng: random.Random) -> Steps:
    topics = [topic for topic, guarantee in bed.topics.items() if guarantee.tiered]

    def set_local_retention(size: int) -> bool:
        return "error" not in bed.query("topic", "alter", *topics, f"-clocal.retention.bytes={size}")

    def manifests() -> set[Path]:
        return set(bed.objects.glob("*/*/*/*.manifest"))

    earlier = manifests()
    if set_local_retention(-2):
        bed.poll_until(lambda: objects_with_local_copies(manifests() - earlier), UPLOAD_SECONDS, every=0.2)
    if not (candidates := objects_with_local_copies(manifests() - earlier)):
        set_local_retention(1)
        raise NoTarget("nothing is being uploaded")
    lost = rng.choice(candidates)
    for path in (lost, *bed.objects.glob("owners/*.id")):
        path.unlink(missing_ok=True)
    yield f"deleted the marker and {lost.name}"

    bed.start_nodes(bed.nodes)
    bed.poll_until(lambda: set_local_retention(1), EFFECT_SECONDS, every=0.5)
    replaced = bed.poll_until(lambda: first_offset(lost) in map(first_offset, lost.parent.glob("*.log")),
                              EFFECT_SECONDS, every=0.2)
    yield Effect(replaced, f"the records were {'' if replaced else 'not '}uploaded again")


FAULTS = [Fault("store-loss", lose_object, needs="store", removes_copy=True)]
