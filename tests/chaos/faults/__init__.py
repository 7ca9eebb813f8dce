"""Faults. Each module of this package lists its own in FAULTS, and is found automatically.

A fault is a generator with two steps. It injects the fault and yields a description. When resumed, it
checks the effect, heals the fault and yields an Effect. If the run is aborted it is not resumed, so
anything that would outlive the nodes belongs in `bed.cleanup`.
"""

import dataclasses
import enum
import importlib
import pkgutil
import random
from collections.abc import Callable, Iterator
from typing import NamedTuple

from testbed import Testbed


class Effect(NamedTuple):
    confirmed: bool
    evidence: str


Steps = Iterator[str | Effect]


class Gray(enum.Enum):
    """What a gray fault requires of the cluster while it lasts, besides progress (gray_round.py)."""

    PROGRESS = enum.auto()
    DEMOTION = enum.auto()  # slow or intermittent writes are progress too, so only a demotion shows the cure
    NO_DEMOTION = enum.auto()


@dataclasses.dataclass(frozen=True)
class Fault:
    name: str
    run: Callable[[Testbed, random.Random], Steps]
    needs: str = ""  # "network", "disk", "clock", "store" or "store-disk"
    probe: Callable[[Testbed], None] | None = None  # raises CannotRun if the machine lacks something else
    # It removes a copy of the data or a vote. It starts on a healthy cluster, and overlaps neither another
    # of its kind nor a disk fault: Barnabas promises to survive the loss of only one copy.
    removes_copy: bool = False
    weight: int = 1  # how often it occurs in one pass over all faults
    min_disks: int = 1  # log directories of each broker
    gray: Gray | None = None  # it has a round of its own, and lasts until it has been judged

    def conflicts_with(self, other: Fault) -> bool:
        return self.name == other.name or all(fault.removes_copy or fault.needs == "disk" for fault in (self, other))


def load() -> dict[str, Fault]:
    modules = [importlib.import_module(f"{__name__}.{module.name}") for module in pkgutil.iter_modules(__path__)]
    return {fault.name: fault for module in modules for fault in module.FAULTS}
