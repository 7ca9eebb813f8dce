"""Damages any file of one broker, alone or together with a kill of all nodes. The suite undoes nothing.

The promise covers one broker, so it is always the one with the lowest id. If that broker refuses to start or takes the
log directory offline, and names the file, the suite replaces the disk, as an operator would.
"""

import collections
import functools
import os
import random
import re
from pathlib import Path

from testbed import RECOVERY_SECONDS, Server, Stuck, Testbed, log_tail

from faults import Effect, Fault, Steps

BLOCK_BYTES = 4096
SEGMENT_SHARE = 0.3
NOT_DATA = {"logs", "lost+found"}


def pick_file(directory: Path, rng: random.Random) -> Path:
    """Each kind of file is as likely as another, except that segments get a larger share."""
    kinds = collections.defaultdict(list)
    for path in sorted([*directory.glob("*"), *directory.glob("*/*")]):
        if path.is_file() and path.stat().st_size and path.parent.name not in NOT_DATA:
            kinds[path.name[path.name.find("."):] if path.name[0].isdigit() else path.name].append(path)
    kind = ".log" if ".log" in kinds and rng.random() < SEGMENT_SHARE else rng.choice(sorted(kinds))
    return rng.choice(kinds[kind])


def damage_file(path: Path, rng: random.Random) -> str:
    used = max(1, len(path.read_bytes().rstrip(b"\0")))  # segments and journals end in zeros that hold nothing
    at = used - 1 - rng.randrange(rng.choice([used, min(used, BLOCK_BYTES)]))
    how = rng.choice(["flipped a bit of", "zeroed a block of", "cut the tail of", "removed"])
    if how == "removed":
        path.unlink()
        return how
    with open(path, "r+b") as file:
        if how == "cut the tail of":
            file.truncate(at)
        elif how == "zeroed a block of":
            file.seek(at - at % BLOCK_BYTES)
            file.write(bytes(min(BLOCK_BYTES, used - file.tell())))
        else:
            file.seek(at)
            byte = file.read(1)[0]
            file.seek(at)
            file.write(bytes([byte ^ 1 << rng.randrange(8)]))
    return how


def start_damaged(bed: Testbed, node: Server, directory: Path, path: Path) -> str:
    position = os.path.getsize(bed.output_of(node))
    node.may_exit = True
    bed.start_nodes([node])
    bed.poll_until(lambda: not node.child or bed.serves(node), RECOVERY_SECONDS, every=0.2)
    node.may_exit = False
    if node.child and (offline := re.search(b"is offline until the next start.*", bed.log_since(node, position))):
        if path.name not in (line := offline[0].decode(errors="replace")):
            raise Stuck(f"{node.name} took a directory offline without naming the damaged {path.name}", line)
        bed.kill_nodes([node])
        bed.wipe_data(node, directory)
        bed.start_nodes([node])
        return "the directory went offline, and got an empty disk"
    if node.child:
        return "the broker started"
    if path.name not in (log := log_tail(bed.output_of(node))):
        raise Stuck(f"{node.name} exited without naming the damaged {path.name}", log)
    bed.wipe_data(node)
    bed.start_nodes([node])
    return "the broker refused to start, and got an empty disk"


def damage(kill_all: bool, bed: Testbed, rng: random.Random) -> Steps:
    node = min(bed.of("broker"), key=lambda broker: broker.number)
    if kill_all:
        bed.kill_nodes(bed.nodes)
    elif rng.random() < 0.5:
        bed.kill_nodes([node])
    else:
        bed.stop_nodes([node])
    directory = bed.pick_directory(node, rng)
    path = pick_file(directory, rng)
    before = path.read_bytes()
    how = damage_file(path, rng)
    changed = not path.exists() or path.read_bytes() != before
    bed.start_nodes(bed.of("controller"))
    outcome = start_damaged(bed, node, directory, path)
    # The worst order: the other brokers stay down until the fault is healed.
    yield f"{'killed all nodes and ' if kill_all else ''}{how} {path.relative_to(bed.path)}"
    bed.start_nodes(bed.nodes)
    bed.wait_healthy()
    topic, _, partition = path.parent.name.rpartition("-")
    if topic in bed.topics:  # the scrubber may take minutes to get there
        verify = functools.partial(bed.barnabas, "verify", topic, "-p", partition, check=False)
        if not bed.poll_until(lambda: verify().returncode == 0, RECOVERY_SECONDS, every=1):
            raise Stuck(f"{path.parent.name} was not repaired", verify().stdout)
    yield Effect(changed, outcome if changed else "the file did not change")


FAULTS = [Fault("damage-file", functools.partial(damage, False), removes_copy=True, weight=2),
          Fault("damage-and-kill-all", functools.partial(damage, True), removes_copy=True, weight=2)]
