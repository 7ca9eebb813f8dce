"""Slows down the disk of the processes that a test starts, by preloading slow_disk.cc.

BARNABAS_SLOW_SYNC_MS=5 in the environment does so for any end-to-end test.
"""

import os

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


def apply_if_requested() -> None:
    if "BARNABAS_SLOW_SYNC_MS" in os.environ:
        os.environ["LD_PRELOAD"] = library()
