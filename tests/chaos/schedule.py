"""The order and timing of faults, which depend only on the seed and the list of faults."""

import dataclasses
import random
from collections.abc import Iterator

from faults import Fault

# How many faults overlap in a round.
ROUND_SIZES = [1, 1, 1, 2, 2, 3]
# Shorter and longer than the broker session timeout of 2 s.
HOLD_SECONDS = [0.5, 1.5, 3.0, 3.0, 5.0]


@dataclasses.dataclass(frozen=True)
class Injection:
    fault: Fault
    seed: int  # for the fault's own choices
    seconds_after_injecting: float
    seconds_after_healing: float


def rounds(seed: int, faults: list[Fault]) -> Iterator[list[Injection]]:
    """Repeats shuffled passes over all faults. A round's faults heal in reverse order."""
    rng = random.Random(seed)
    while True:
        deck = [fault for fault in faults for _ in range(fault.weight)]
        rng.shuffle(deck)
        while deck:
            chosen: list[Fault] = []
            size = rng.choice(ROUND_SIZES)
            for fault in list(deck):
                if len(chosen) < size and not any(map(fault.conflicts_with, chosen)):
                    chosen.append(fault)
                    deck.remove(fault)
            chosen.sort(key=lambda fault: not fault.removes_copy)
            yield [Injection(fault, rng.getrandbits(32),
                             rng.choice(HOLD_SECONDS) if fault is chosen[-1] else rng.uniform(0.2, 1.5),
                             rng.uniform(0.2, 1.0)) for fault in chosen]
