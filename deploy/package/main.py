"""Builds a .deb, a .deb of debug symbols and a relocatable .tar.gz, or a container image.

Root is needed only to install missing tools.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import debs
import image
import libraries
import runtime
import tarball
from contents import stage
from programs import BINARIES, ROOT, PackageError

BUILDERS = {"tar": tarball.build, "deb": debs.build, "dbgsym": debs.build_debug_symbols, "image": image.build}
BAZEL = ROOT / "tools/bazel"
PACKAGES = ["tar", "deb", "dbgsym"]


def build_binaries() -> dict[str, Path]:
    labels = [f"//{package}:{name}" for name, package in BINARIES.items()]
    if subprocess.run([BAZEL, "build", *labels], cwd=ROOT, stdout=sys.stderr).returncode != 0:
        raise PackageError("bazel build failed; see its first error above")
    output = subprocess.run([BAZEL, "info", "bazel-bin"], cwd=ROOT, check=True,
                            stdout=subprocess.PIPE, text=True).stdout.strip()
    return {name: Path(output, package, name) for name, package in BINARIES.items()}


def find_binaries(directory: Path) -> dict[str, Path]:
    binaries = {name: directory.resolve() / name for name in BINARIES}
    if missing := [name for name, path in binaries.items() if not path.is_file()]:
        raise PackageError(f"{directory} does not contain {', '.join(missing)}")
    return binaries


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="deploy/package.sh", description=__doc__, allow_abbrev=False)
    parser.add_argument("--out", type=Path, metavar="DIR", help="directory for the packages (with --image: dist)")
    parser.add_argument("--bin", type=Path, metavar="DIR", help="package these binaries; default: build with Bazel")
    parser.add_argument("--only", action="append", choices=PACKAGES, help="build only this package; repeatable")
    parser.add_argument("--image", action="store_true", help="build the OCI archive, and only the packages of --only")
    parser.add_argument("--fast", action="store_true", help="compress less")
    arguments = parser.parse_args()
    if not arguments.out and not arguments.image:
        parser.error("the following arguments are required: --out")
    arguments.out = arguments.out or Path("dist")
    arguments.only = [*(arguments.only or []), "image"] if arguments.image else arguments.only or PACKAGES
    return arguments


def main() -> int:
    arguments = parse_arguments()
    try:
        binaries = find_binaries(arguments.bin) if arguments.bin else None
        out = arguments.out.resolve()
        out.mkdir(parents=True, exist_ok=True)
        # Inside `out`, so that a finished package appears by a rename.
        with tempfile.TemporaryDirectory(prefix=".package-", dir=out) as directory:
            binaries = binaries or build_binaries()
            work = Path(directory)
            work.chmod(0o700)  # clears an inherited setgid bit, which dpkg-deb rejects
            os.umask(0o022)
            contents = stage(binaries, work / "common")
            runtime.stage(contents, libraries.dependencies(binaries["barnabas"]))
            for kind in dict.fromkeys(arguments.only):
                built = BUILDERS[kind](contents, work / kind, arguments.fast)
                package = built.replace(out / built.name)
                print(f"{package}  {package.stat().st_size / 1e6:.1f} MB", flush=True)
    except (PackageError, OSError, subprocess.CalledProcessError) as error:
        print(f"deploy/package.sh: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
