"""Runs system commands, and moves the suite into namespaces of its own."""

import ctypes
import os
import subprocess
import time
from pathlib import Path

CLONE_NEWNS, CLONE_NEWNET = 0x00020000, 0x40000000
COMMAND_SECONDS = 60
UNMOUNT_SECONDS = 20
# The kernel kills such a child when the suite dies, even by SIGKILL. Start it from the main thread.
DIES_WITH_SUITE = ["setpriv", "--pdeathsig", "KILL"]


class CannotRun(Exception):
    """The machine or the options prevent the run or one of its faults. This says nothing about Barnabas."""


def run(*words: object, stdin: str = "") -> str:
    command = [str(word) for word in words]
    try:
        ran = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=COMMAND_SECONDS)
    except FileNotFoundError:
        raise CannotRun(f"{command[0]} is not installed") from None
    except subprocess.TimeoutExpired:
        raise CannotRun(f"{' '.join(command)} took more than {COMMAND_SECONDS} s") from None
    if ran.returncode != 0:
        raise CannotRun(f"{' '.join(command)}: {ran.stderr.strip()}")
    return ran.stdout


def unmount(path: Path) -> None:
    """Does nothing if the path is not a mount point."""
    deadline = time.monotonic() + UNMOUNT_SECONDS
    while subprocess.run(["findmnt", "--mountpoint", path], capture_output=True).returncode == 0:
        try:
            run("umount", path)
        except CannotRun:  # io_uring closes a dead process's files a little later
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


class Namespaces:
    """Proof that this process has left the machine's network and mount namespaces.

    Network and Disk require one, so they cannot change the machine. Create it before any thread starts.
    """

    def __init__(self) -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise PermissionError(f"needs root to create namespaces ({os.strerror(ctypes.get_errno())})")
        run("mount", "--make-rprivate", "/")
        run("ip", "link", "set", "lo", "up")
