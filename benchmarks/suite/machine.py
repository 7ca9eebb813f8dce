"""Measures the machine itself: the disk's limits, its counters, and the CPU time of processes."""

import contextlib
import mmap
import os
import platform
import statistics
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple

BULK_BYTES = 4 << 20
BULK_FILE_BYTES = 512 << 20
BLOCK_BYTES = 4096
SECTOR_BYTES = 512
QUIET_SHARE = 0.15  # of the machine's CPU


def cpu_seconds(pid: int) -> float:
    """Reads the process's CPU clock, as clock_getcpuclockid(3) names it. /proc only has steps of 10 ms."""
    return time.clock_gettime((~pid << 3) | 2)


def thread_seconds(pid: int) -> dict[str, float]:
    """CPU time of each thread that is running, by its id."""
    seconds = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # the thread has ended
            seconds[task.name] = int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def bytes_read(pid: int) -> int:
    """By read(2) and its relatives and by sendfile(2), also from the page cache. Mapped pages do not count."""
    return int(Path(f"/proc/{pid}/io").read_text().split()[1])


def jit_seconds(pid: int) -> float:
    """CPU time of a JVM's compiler threads; 0 for other processes."""
    total = 0
    for task in Path(f"/proc/{pid}/task").iterdir():
        try:
            if "CompilerThre" in (task / "comm").read_text():
                total += int((task / "schedstat").read_text().split()[0])
        except OSError:  # the thread has ended
            continue
    return total / 1e9


class Writes(NamedTuple):
    requests: int  # with flushes
    size: int


def device_writes(directory: str) -> Writes | None:
    """What the directory's device has completed. None: it has no device, as on tmpfs."""
    device = os.stat(directory).st_dev
    counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    if not counters.exists():
        return None
    words = counters.read_text().split()
    return Writes(int(words[4]), int(words[6]) * SECTOR_BYTES)


def evict(files: Iterable[Path]) -> None:
    """Drops the files from the page cache."""
    for path in files:
        with path.open("rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def probe_disk(directory: str, seconds: float) -> dict[str, float]:
    """Sustained bandwidth, and the latency and rate of 4 KiB writes that wait for the medium."""
    path = os.path.join(directory, "probe")
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DSYNC | os.O_DIRECT)
    os.unlink(path)
    with mmap.mmap(-1, BULK_BYTES) as aligned:
        aligned.write(os.urandom(BULK_BYTES))

        def write_for_a_while(size: int, file_bytes: int) -> list[float]:
            times: list[float] = []
            with memoryview(aligned)[:size] as data:
                end = time.perf_counter() + seconds
                while (begun := time.perf_counter()) < end or len(times) < 2:
                    os.pwrite(file, data, len(times) * size % file_bytes)
                    times.append(time.perf_counter() - begun)
            return times

        bulk = write_for_a_while(BULK_BYTES, BULK_FILE_BYTES)
        small = write_for_a_while(BLOCK_BYTES, BULK_BYTES)
    os.close(file)
    sustained = bulk[len(bulk) // 2:]  # a capped disk allows a burst first
    return {"mb_s": round(BULK_BYTES / statistics.mean(sustained) / 1e6),
            "sync_writes_s": round(1 / statistics.mean(small)),
            "sync_write_p50_us": round(statistics.median(small) * 1e6),
            "sync_write_p99_us": round(statistics.quantiles(small, n=100)[98] * 1e6)}


def busy_share(seconds: float) -> float:
    def ticks() -> list[int]:
        return [int(word) for word in Path("/proc/stat").read_text().split(maxsplit=9)[1:8]]

    before = ticks()
    time.sleep(seconds)
    spent = [now - then for now, then in zip(ticks(), before, strict=True)]
    return 1 - spent[3] / max(1, sum(spent))


def settle(seconds_max: float) -> None:
    """Waits for writeback, deletions and compilers, so that one system does not pay for the other's."""
    deadline = time.monotonic() + seconds_max
    while time.monotonic() < deadline:
        os.sync()
        if busy_share(0.3) <= QUIET_SHARE:
            return


def describe() -> dict[str, Any]:
    lines = Path("/proc/cpuinfo").read_text().splitlines()
    model = next((line.split(": ")[1] for line in lines if line.startswith("model name")), platform.machine())
    return {"cpu": model, "cores": os.cpu_count(), "linux": ".".join(platform.release().split(".")[:2]),
            "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30)}
