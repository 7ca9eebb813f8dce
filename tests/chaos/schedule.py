"""The order and timing of faults, which depend only on the seed and the list of faults."""

import dataclasses
import itertools
import random
from collections.abc import Iterator

from faults import Fault

# How many faults overlap in a round.
ROUND_SIZES = [1, 1, 1, 2, 2, 3]
# Shorter and longer than the broker session timeout of 2 s.
HOLD_SECONDS = [0.5, 1.5, 3.0, 3.0, 5.0]
# A gray round lasts as long as several others, and must not crowd them out.
ROUNDS_PER_GRAY_ROUND = 12


@dataclasses.dataclass(frozen=True)
class Injection:
    fault: Fault
    seed: int  # for the fault's own choices
    seconds_after_injecting: float
    seconds_after_healing: float


def rounds(seed: int, faults: list[Fault]) -> Iterator[list[Injection]]:
    gray = gray_rounds(seed, [fault for fault in faults if fault.gray])
    others = [fault for fault in faults if not fault.gray]
    if not others:
        yield from gray
        return
    for number, injections in enumerate(overlapping_rounds(seed, others)):
        yield injections
        if number % ROUNDS_PER_GRAY_ROUND == 0:
            yield from itertools.islice(gray, 1)


def shuffled_pass(rng: random.Random, faults: list[Fault]) -> list[Fault]:
    deck = [fault for fault in faults for _ in range(fault.weight)]
    rng.shuffle(deck)
    return deck


def gray_rounds(seed: int, faults: list[Fault]) -> Iterator[list[Injection]]:
    """Repeats shuffled passes, one fault at a time. The cluster's response decides how long each lasts."""
    rng = random.Random(f"gray faults {seed}")
    while faults:
        for fault in shuffled_pass(rng, faults):
            yield [Injection(fault, rng.getrandbits(32), 0, 0)]


def overlapping_rounds(seed: int, faults: list[Fault]) -> Iterator[list[Injection]]:
    """Repeats shuffled passes over all faults. A round's faults heal in reverse order."""
    rng = random.Random(seed)
    while True:
        deck = shuffled_pass(rng, faults)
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
