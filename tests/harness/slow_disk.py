"""Slows down or fails the disk of the processes that a test starts, by preloading slow_disk.cc.

BARNABAS_SLOW_SYNC_MS=5 in the environment does so for any end-to-end test.
"""

import os
from pathlib import Path

LIBRARY = "tests/harness/libslow_disk.so"


def library() -> str:
    """BARNABAS_BIN may hold the library outside of Bazel."""
    places = [LIBRARY, os.path.join("bazel-bin", LIBRARY)]
    if "BARNABAS_BIN" in os.environ:
        places.insert(0, os.path.join(os.environ["BARNABAS_BIN"], os.path.basename(LIBRARY)))
    for place in places:
        if os.path.exists(place):
            return os.path.realpath(place)
    raise FileNotFoundError(f"{LIBRARY} is missing: bazel build //tests/harness")


def environment(sync_ms: int = 0, read_ms: int = 0, read_path: str = "") -> dict[str, str]:
    """The variables for a slow process. Only files with `read_path` in their path read slowly."""
    variables = {"LD_PRELOAD": library(), "BARNABAS_SLOW_SYNC_MS": str(sync_ms)}
    if read_path:
        variables.update(BARNABAS_SLOW_READ_MS=str(read_ms), BARNABAS_SLOW_READ_PATH=read_path)
    return variables


class SyncFaults:
    """Makes the syncs in a directory fail or hang, in running processes that have environment()."""

    def __init__(self, scratch: str) -> None:
        self.failing, self.hanging = Path(scratch, "failing-disk"), Path(scratch, "hanging-disk")
        self.frozen = Path(scratch, "frozen-disk")

    def environment(self) -> dict[str, str]:
        return {"LD_PRELOAD": library(), "BARNABAS_FAILING_DISK": str(self.failing),
                "BARNABAS_HANGING_DISK": str(self.hanging), "BARNABAS_FROZEN_DISK": str(self.frozen)}

    def fail(self, directory: str) -> None:
        self.failing.symlink_to(os.path.realpath(directory))

    def hang(self, directory: str) -> None:
        self.hanging.symlink_to(os.path.realpath(directory))

    def freeze(self, directory: str) -> None:
        """Reads and writes hang too, as when the file system's journal does."""
        self.frozen.symlink_to(os.path.realpath(directory))

    def heal(self) -> None:
        self.frozen.unlink(missing_ok=True)
        self.failing.unlink(missing_ok=True)
        self.hanging.unlink(missing_ok=True)


def apply_if_requested() -> None:
    if "BARNABAS_SLOW_SYNC_MS" in os.environ:
        os.environ["LD_PRELOAD"] = library()
