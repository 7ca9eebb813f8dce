"""Deletes the least recently used files of Bazel's disk cache until it fits. Bazel itself deletes none."""

import argparse
import contextlib
import os
from pathlib import Path

# As in .bazelrc.
CACHE = "~/.cache/barnabas-bazel"
DEFAULT_GB = "4"


def prune(cache: Path, limit: float) -> None:
    files: list[tuple[float, int, Path]] = []
    for path in [*cache.glob("ac/*/*"), *cache.glob("cas/*/*")]:
        with contextlib.suppress(FileNotFoundError):  # another checkout may prune at the same time
            status = path.stat()
            files.append((max(status.st_atime, status.st_mtime), status.st_size, path))
    total = 0
    for _, size, path in sorted(files, reverse=True):
        total += size
        if total > limit:
            path.unlink(missing_ok=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gb", type=float, default=os.environ.get("BARNABAS_CACHE_GB") or DEFAULT_GB,
                        help=f"the size to keep (default: BARNABAS_CACHE_GB, or {DEFAULT_GB})")
    prune(Path(CACHE).expanduser(), parser.parse_args().gb * 1e9)


if __name__ == "__main__":
    main()
