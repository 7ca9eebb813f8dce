#!/usr/bin/env python3
"""Fails if a C++ file of the tree is an input of no clang-tidy action.

The lint aspect skips generated files, and the files of units are generated. This check notices a source
file that is hidden that way or that belongs to no target. Run it after
`bazel build --config=lint //...`.
"""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Built by a genrule against Clang's own headers.
UNCHECKED = {"tools/lint/own_declarations.cc"}


def analyzed() -> set[str]:
    """The files that the stamps of the lint build name. A stamp exists only if its action passed."""
    output = subprocess.run(["tools/bazel", "info", "bazel-bin"], cwd=ROOT, check=True, text=True,
                            capture_output=True).stdout.strip()
    return {line for stamp in Path(output).glob("**/_lint/*/*.tidy") for line in stamp.read_text().split()}


def main() -> int:
    folders = [path for path in ROOT.iterdir() if path.is_dir() and not path.is_symlink()]
    sources = {str(path.relative_to(ROOT)) for folder in folders for path in folder.glob("**/*.cc")}
    missed = sorted(sources - UNCHECKED - analyzed())
    for source in missed:
        print(f"{source}: clang-tidy does not see this file; add it to a target")
    print(f"lint: clang-tidy analyzed {len(sources - UNCHECKED) - len(missed)} files")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
