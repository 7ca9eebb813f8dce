"""A data directory or the object store as an ext4 file system on a loop device, mounted in the suite's namespace."""

import contextlib
import errno
import fcntl
import os
import struct
from pathlib import Path

from host import CannotRun, Namespaces, run, unmount

EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
BLOCK_BYTES = 4096
FILLER = "chaos-filler"


class Disk:
    def __init__(self, _: Namespaces, path: Path, size: int, cleanup: contextlib.ExitStack) -> None:
        if not os.access("/dev/loop-control", os.W_OK):  # as for the mapped root of a user namespace
            raise CannotRun("needs root and loop devices: /dev/loop-control is not writable")
        self.path, self.image = path, path.with_suffix(".ext4")
        path.mkdir(exist_ok=True)
        with open(self.image, "wb") as file:
            file.truncate(size)  # sparse
        run("mkfs.ext4", "-q", "-m", 0, "-E", "lazy_itable_init=1,lazy_journal_init=1", self.image)
        cleanup.callback(unmount, path)
        self.mount()
        (path / "lost+found").rmdir()

    def mount(self) -> None:
        """The kernel frees the loop device on unmount, or when the namespace's last process exits."""
        run("mount", "-o", "loop,noinit_itable", self.image, self.path)

    def remount(self) -> None:
        """Discards this file system's cached pages and replays its journal."""
        unmount(self.path)
        self.mount()

    def open(self) -> int:
        """A descriptor for ioctls. On an unmounted directory, they would act on the machine's file system."""
        descriptor = os.open(self.path, os.O_RDONLY | os.O_DIRECTORY)
        if os.fstat(descriptor).st_dev == self.path.parent.stat().st_dev:
            os.close(descriptor)
            raise CannotRun(f"{self.path} is not mounted")
        return descriptor

    def shut_down(self) -> None:
        """Stops all I/O at once. Unsynced writes are lost, and every later call fails with EIO."""
        descriptor = self.open()
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(descriptor)

    def fill(self) -> int:
        """Takes all free blocks, and returns write_error()."""
        os.close(self.open())  # fails unless the loop device is mounted
        with open(self.path / FILLER, "wb") as file:
            size, step = 0, 1 << 30
            while step >= BLOCK_BYTES:
                try:
                    os.posix_fallocate(file.fileno(), size, step)  # takes no space in the sparse image
                    size += step
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    step //= 2
        return self.write_error()

    def remove_filler(self) -> None:
        (self.path / FILLER).unlink()
        directory = self.open()
        os.fsync(directory)  # or a power cut would bring the file back
        os.close(directory)

    def write_error(self) -> int:
        """The errno of writing and syncing a small file, or 0."""
        probe = self.path / "chaos-probe"
        try:
            with open(probe, "wb", buffering=0) as file:
                try:
                    for _ in range(16):
                        file.write(bytes(1 << 16))
                    os.fsync(file.fileno())
                finally:
                    probe.unlink()
        except OSError as error:
            return error.errno or 0
        return 0
