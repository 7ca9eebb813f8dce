"""Keeps the last result of each part of `tests/run.sh --full`, so that the parts can run at different times."""

import argparse
import dataclasses
import json
import sys
import time
from pathlib import Path

import count_results


@dataclasses.dataclass(frozen=True)
class Result:
    commit: str  # empty: not the code of one commit
    date: str
    seconds: int
    passed: int
    failed: int
    failures: list[str]
    skips: list[str]

    def holds_for(self, commit: str) -> bool:
        return bool(commit) and self.commit == commit and self.passed > 0 and not self.failed


def load(directory: Path, part: str) -> Result | None:
    try:
        return Result(**json.loads((directory / f"{part}.json").read_text(encoding="utf-8")))
    except (OSError, ValueError, TypeError):
        return None


def save(directory: Path, part: str, commit: str, seconds: int, counts: list[str]) -> None:
    result = Result(commit, time.strftime("%Y-%m-%d %H:%M"), seconds, *count_results.total(counts))
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"{part}.json").write_text(json.dumps(dataclasses.asdict(result)), encoding="utf-8")


def summarize(directory: Path, parts: list[str], commit: str) -> int:
    """The status is 0 if every part has passed on `commit`."""
    results = {part: load(directory, part) for part in parts}
    lines = [("part", "commit", "date", "minutes", "passed", "failed", "skipped")]
    passed = failed = 0
    skips: dict[str, None] = {}
    for part, result in results.items():
        if result is not None:
            lines.append((part, result.commit[:8] or "changed", result.date, f"{result.seconds / 60:.0f}",
                          str(result.passed), str(result.failed), str(len(result.skips))))
        if result is None or result.commit != commit:
            print(f"FAILED {part} has not run on this commit")
            failed += 1
            continue
        passed, failed = passed + result.passed, failed + result.failed
        skips |= dict.fromkeys(result.skips)
        for failure in result.failures:
            print(f"FAILED {failure}")
    for skip in skips:
        print(f"SKIPPED {skip}")
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for line in lines:
        print("  ".join(map(str.ljust, line, widths, strict=True)).rstrip())
    print(f"{passed} passed, {failed} failed")
    return int(failed > 0 or passed == 0)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=("save", "holds", "summarize"))
    parser.add_argument("directory", type=Path)
    parser.add_argument("commit")
    parser.add_argument("words", nargs="+", help="save: PART SECONDS (EVENTS STATUS)...; else the parts")
    args = parser.parse_args()
    if args.action == "summarize":
        return summarize(args.directory, args.words, args.commit)
    if args.action == "holds":
        result = load(args.directory, args.words[0])
        return int(result is None or not result.holds_for(args.commit))
    save(args.directory, args.words[0], args.commit, int(args.words[1]), args.words[2:])
    return 0


if __name__ == "__main__":
    sys.exit(main())
