"""What is measured on each node, and whether it has levelled off."""

import contextlib
import dataclasses
import os
from pathlib import Path

# A broker remembers a client for ten minutes, so the first third of a shorter run is still filling up.
MIN_JUDGED_SECONDS = 30 * 60


@dataclasses.dataclass(frozen=True)
class Measure:
    """From the middle third of the run to the last, the level may grow by `share`, plus `slack`."""

    title: str
    slack: float
    share: float = 0.05


MEMORY = Measure("Memory, MiB", 1)
DESCRIPTORS = Measure("Descriptors", 10)
THREADS = Measure("Threads", 2)
FILES = Measure("Files", 20)
DATA = Measure("Data on disk, MiB", 2)
METADATA = Measure("Metadata on disk, MiB", 0.5)
P99 = Measure("Produce p99, ms", 10, share=1)
MEASURES = (MEMORY, DESCRIPTORS, THREADS, FILES, DATA, METADATA, P99)

Sample = dict[tuple[Measure, str], float]  # by the measure and what it is taken of


@dataclasses.dataclass(frozen=True)
class Level:
    measure: Measure
    subject: str
    middle: float
    last: float

    @property
    def grows(self) -> bool:
        return self.last > self.middle * (1 + self.measure.share) + self.measure.slack


def level_of(values: list[float]) -> float:
    """The 90th percentile ignores a spike. Unlike the median, it hardly depends on where a sawtooth is cut."""
    return sorted(values)[(len(values) - 1) * 9 // 10]


def levels(samples: list[Sample]) -> list[Level]:
    third = len(samples) // 3
    found = []
    for key in dict.fromkeys(key for sample in samples for key in sample):
        middle, last = ([sample[key] for sample in part if key in sample]
                        for part in (samples[third:2 * third], samples[2 * third:]))
        if middle and last:
            found.append(Level(*key, level_of(middle), level_of(last)))
    return found


def sample_process(name: str, pid: int) -> Sample:
    """Memory leaves out mapped files, which the kernel can take back."""
    status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines())
    return {(MEMORY, name): int(status["RssAnon"].split()[0]) / 1024, (THREADS, name): int(status["Threads"]),
            (DESCRIPTORS, name): len(os.listdir(f"/proc/{pid}/fd"))}


def sample_directories(name: str, directories: list[Path], size: Measure) -> Sample:
    """Leaves out a node's text logs, which take longer than a run to reach their limit."""
    files = total = 0
    for directory in directories:
        for parent, folders, names in os.walk(directory):
            folders[:] = [folder for folder in folders if Path(parent, folder) != directory / "logs"]
            files += len(folders) + len(names)
            for file in names:
                with contextlib.suppress(FileNotFoundError):
                    total += os.lstat(os.path.join(parent, file)).st_size
    return {(FILES, name): files, (size, name): total / (1 << 20)}
