"""Runs the last commit's quickstart in a clean Debian chroot, with micromamba and a decoy `bazel` first on PATH."""

import argparse
import os
import shutil
import subprocess
from pathlib import Path

from debian_root import DebianRoot

CHECKOUT = Path(__file__).resolve().parents[2]
# apt needs this machine's network, so the cluster avoids the default ports.
SCRIPT = r"""
mkdir -p /decoy && rm -f /decoy/called
printf '#!/bin/sh\ntouch /decoy/called\nexit 1\n' >/decoy/bazel
chmod +x /decoy/bazel
export PATH=/decoy:$PATH USE_BAZEL_VERSION=9.0.0 HOME=/root
cd /clone
set -x
grep -x "VERSION_CODENAME=$RELEASE" /etc/os-release
deploy/quickstart.sh --fresh --kafka-port 9792 --controller-port 9840 | tee /tmp/quickstart.txt
grep 'with SIGKILL' /tmp/quickstart.txt
grep '150,000 lines back: 0 lost, 0 twice, 0 altered, 0 out of order, 0 never sent' /tmp/quickstart.txt
grep 'every acknowledged line is there exactly as sent' /tmp/quickstart.txt
deploy/quickstart.sh --stop | grep stopped
test ! -e /decoy/called
test -z "$(command -v chromium kcat clang-tidy-22 patchelf)"
"""


def main():
    parser = argparse.ArgumentParser(prog="tests/systems/run.sh", description=__doc__)
    parser.add_argument("--release", choices=["bookworm", "trixie"], default="trixie", help="default: %(default)s")
    parser.add_argument("--root", type=os.path.abspath, metavar="DIR",
                        help="keep the chroot in DIR, and reuse the packages and compiled files there")
    args = parser.parse_args()
    if os.geteuid() != 0:
        raise SystemExit("This test needs root, for chroot and for namespaces.")
    subprocess.run([CHECKOUT / "deploy/install_deps.sh", "--only=bootstrap"], check=True)
    root = DebianRoot(args.release, args.root)
    root.add_micromamba()
    shutil.rmtree(root.path / "clone", ignore_errors=True)
    subprocess.run(["git", "clone", "--quiet", "--depth=1", CHECKOUT.as_uri(), root.path / "clone"], check=True)
    try:
        root.run(SCRIPT, network=True, environment={"RELEASE": args.release}, timeout=7200, live=True)
    except (AssertionError, subprocess.TimeoutExpired, KeyboardInterrupt):
        raise SystemExit(f"The quickstart failed. Delete {root.path}, or commit a fix and continue with:\n"
                         f"  tests/systems/run.sh --release {args.release} --root {root.path}") from None
    if not args.root:
        root.remove()
    print(f"The quickstart passed on {args.release}.")


if __name__ == "__main__":
    main()
