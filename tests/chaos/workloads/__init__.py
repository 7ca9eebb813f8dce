"""Workloads. Each module of this package defines one as WORKLOAD, and is found automatically."""

import dataclasses
import importlib
import pkgutil
from collections.abc import Callable, Sequence

from history import Guarantee
from kafka_clients import Context


@dataclasses.dataclass(frozen=True)
class Workload:
    name: str  # also the name of its topic and of its group
    guarantee: Guarantee | None  # None: it has no topic
    tasks: Sequence[Callable[[Context], None]] = ()  # threads of one client process; they run until told to stop
    # A program that runs until its stdin closes. Raises CannotRun if it is not installed.
    # It is the client process, unless there are tasks: then one of them starts it.
    program: Callable[[], list[str]] | None = None
    topic_configs: dict[str, str] = dataclasses.field(default_factory=dict)
    registry: bool = False  # the brokers serve the schema registry, at the URLs in registry.urls
    setup: Sequence[Sequence[str]] = ()  # barnabas commands that run before its clients start
    needs_cpu: bool = False  # it keeps the priority of a broker, because the share of a client would starve it
    drain_seconds: int = 0  # how long its clients may keep working after they are told to stop
    settle: Callable[[Context], None] | None = None  # runs after the clients have stopped, before the final read
    finish: Callable[[Context], None] | None = None  # records the end state, once the clients have stopped
    for_seed: Callable[[int], Workload] | None = None  # its variant for a run, with another setup and guarantee


def load() -> dict[str, Workload]:
    modules = [importlib.import_module(f"{__name__}.{module.name}") for module in pkgutil.iter_modules(__path__)]
    return {module.WORKLOAD.name: module.WORKLOAD for module in modules}
