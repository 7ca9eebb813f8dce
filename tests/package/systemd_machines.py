"""Debian machines with systemd and sshd, as containers of tests/containers/podman.py, and the packages for them."""

import functools
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

import harness
import podman
import podman_host
from debian_root import base_archive
from podman import output

# Not the runfiles: the packages take files from all over the checkout, and the release from its history.
CHECKOUT = Path(__file__).resolve().parents[2]
RELEASE = "bcf617af"
RELEASE_BINARIES = os.environ.get("BARNABAS_RELEASE_BIN", "")
SYSTEM = ("systemd", "systemd-sysv", "dbus", "openssh-server", "openssh-client", "python3", "kcat", "curl")
# Names the directory that prepare() has filled.
PREPARED_VARIABLE = "BARNABAS_SYSTEMD_FILES"
ADDRESSES = {name: f"10.88.1.{number}"
             for number, name in enumerate(("kafka1", "kafka2", "kafka3", "admin", "neighbour"), start=1)}


def build_package(tree: Path, binaries: str, target: Path, *prefix: str) -> set[str]:
    """Uses the packaging code of `tree`. Returns the names of the package's dependencies."""
    with tempfile.TemporaryDirectory(dir=target.parent) as out:
        output(*prefix, sys.executable, "-B", tree / "deploy/package/main.py", "--only", "deb", "--fast",
               "--bin", binaries, "--out", out, seconds=900)
        (package,) = Path(out).iterdir()
        package.rename(target)
    return set(re.findall(r"(?:^|, )([^\s,]+)", output("dpkg-deb", "--field", target, "Depends")))


def prepare(place: Path) -> None:
    """Runs outside podman's network, because the first call downloads Debian's packages."""
    needed = build_package(CHECKOUT, harness.binaries(), place / "current.deb")
    if RELEASE_BINARIES:
        (place / "tree").mkdir()
        output("git", "-C", CHECKOUT, "archive", "--output", place / "tree.tar", RELEASE)
        output("tar", "-xf", place / "tree.tar", "-C", place / "tree")
        needed |= build_package(place / "tree", RELEASE_BINARIES, place / "release.deb")
    (place / "root.tar").symlink_to(base_archive("bookworm", sorted({*SYSTEM, *needed})))


@functools.cache
def root_directory() -> Path:
    """All machines start from it, and let each other log in as root."""
    root, prepared = podman.new_directory(), Path(os.environ[PREPARED_VARIABLE])
    output("tar", "-xf", prepared / "root.tar", "-C", root, seconds=600)
    for package in prepared.glob("*.deb"):
        shutil.copy(package, root / "root")
    keys = root / "root/.ssh"
    keys.mkdir(mode=0o700, exist_ok=True)
    output("chroot", root, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/root/.ssh/id_ed25519")
    shutil.copy(keys / "id_ed25519.pub", keys / "authorized_keys")
    host_key = (root / "etc/ssh/ssh_host_ed25519_key.pub").read_text()
    (keys / "known_hosts").write_text(f"{','.join(ADDRESSES)} {host_key}")
    # Their jobs would compete with the test, and apt has no network here.
    for timer in (root / "etc/systemd/system/timers.target.wants").iterdir():
        timer.unlink()
    return root


class Machine(podman.Container):
    def boot(self) -> None:
        """systemd needs SYS_ADMIN for the units' sandboxes. Without it, it skips them."""
        output("podman", "run", "--detach", "--tty", "--name", self.name, "--hostname", self.name,
               "--ip", ADDRESSES[self.name], *(f"--add-host={name}:{ip}" for name, ip in ADDRESSES.items()),
               "--systemd=always", "--cap-add=SYS_ADMIN", "--rootfs", f"{root_directory()}:O", "/sbin/init")
        harness.wait_until(f"{self.name} has booted",
                           lambda: self.execute("systemctl", "is-active", "multi-user.target").returncode == 0, 90)

    def run(self, script: str, seconds: float = 120) -> str:
        """Runs a bash script that must succeed, in root's home. Returns its stdout and stderr."""
        return self.output("bash", "-euo", "pipefail", "-c", f"exec 2>&1; cd /root\n{script}", seconds=seconds)

    def install(self, package: str = "current") -> str:
        return self.run(f"dpkg --install {package}.deb")

    def show(self, role: str, name: str) -> str:
        """A property of a unit."""
        return self.output("systemctl", "show", "--value", f"--property={name}", f"barnabas-{role}").strip()

    def wait_until(self, role: str, name: str, value: str) -> None:
        harness.wait_until(f"{name} of the {role} is {value}", lambda: self.show(role, name) == value, 90, every=0.1)

    def journal(self, role: str) -> str:
        return self.run(f"journalctl --sync; journalctl --output=cat --unit=barnabas-{role}")

    def set(self, role: str, key: str, value: str) -> None:
        path = f"/etc/barnabas/{role}.properties"
        self.run(f"sed -i '/^{key}=/d' {path}; echo '{key}={value}' >>{path}")

    def add_drop_in(self, role: str, *lines: str) -> None:
        self.output("install", "-D", "-m", "644", "/dev/stdin",
                    f"/etc/systemd/system/barnabas-{role}.service.d/test.conf",
                    stdin="\n".join(("[Service]", *lines, "")))
        self.output("systemctl", "daemon-reload")


def main() -> None:
    if podman_host.PLACE_VARIABLE in os.environ or os.geteuid() != 0 or not shutil.which("podman"):
        podman.main()
        return
    with tempfile.TemporaryDirectory(prefix="systemd-", dir=harness.temporary()) as place:
        prepare(Path(place))
        os.environ[PREPARED_VARIABLE] = place
        podman.main()
