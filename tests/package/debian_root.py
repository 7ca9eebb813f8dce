"""A minimal Debian system in a directory, from this machine's own apt sources. It needs root."""

import hashlib
import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "barnabas-debian-root")
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def output(*words):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, timeout=60).stdout


def base_archive(release, packages=()):
    """A tar file with apt, the essential packages and `packages`. The first call downloads them."""
    sources = sorted(set(output("apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) $(COMPONENT)",
                                "Origin: Debian", "Identifier: Packages", "Component: main").splitlines()))
    if not sources:
        raise RuntimeError("apt knows no Debian source; run apt-get update")
    own = platform.freedesktop_os_release()["VERSION_CODENAME"]
    sources = [line.replace(f" {own}", f" {release}") for line in sources]
    proxies = [line for line in output("apt-config", "dump").splitlines() if "::proxy" in line.lower()]
    archive = CACHE / f"{hashlib.sha256(repr([sources, proxies, *packages]).encode()).hexdigest()[:16]}.tar"
    if not archive.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        partial = archive.with_suffix(".new.tar")
        # The mounts of mmdebstrap end with its mount namespace, even if it is killed.
        subprocess.run(["unshare", "--mount", "mmdebstrap", "--quiet", "--mode=root", "--variant=apt",
                        *(f"--include={name}" for name in packages),
                        *(f"--aptopt={line}" for line in proxies), release, partial, "-"],
                       input="\n".join(sources) + "\n", text=True, check=True, timeout=900)
        partial.rename(archive)
    return archive


class DebianRoot:
    def __init__(self, release=None, path=None):
        """`release` defaults to this machine's. A root that is already in `path` is reused."""
        self.path = Path(path or tempfile.mkdtemp(prefix="barnabas-root-"))
        self.path.mkdir(parents=True, exist_ok=True)
        marker = self.path / ".barnabas-root"
        if not marker.exists():
            if any(self.path.iterdir()):
                raise FileExistsError(f"{self.path} is neither empty nor the root of an earlier run")
            archive = base_archive(release or platform.freedesktop_os_release()["VERSION_CODENAME"])
            subprocess.run(["tar", "-xf", archive, "-C", self.path], check=True, timeout=600)
            marker.touch()
        for name in ("etc/hosts", "etc/resolv.conf"):
            (self.path / name).unlink(missing_ok=True)
            shutil.copyfile(Path("/", name), self.path / name)

    def remove(self):
        shutil.rmtree(self.path)

    def add_micromamba(self):
        """Copies this machine's micromamba and the CAs that it trusts, for deploy/gcc.sh."""
        program = shutil.which("micromamba")
        if not program:
            raise RuntimeError("there is no micromamba on PATH")
        self.copy_in(program, "usr/bin")
        (self.path / "etc/conda").mkdir(exist_ok=True)
        authorities = self.copy_in("/etc/ssl/certs/ca-certificates.crt", "etc/conda")
        (self.path / "etc/conda/.condarc").write_text(f"ssl_verify: {authorities}\n")

    def copy_in(self, file, directory="tmp"):
        """Returns the path inside the root."""
        target = self.path / directory / Path(file).name
        shutil.copyfile(file, target)
        target.chmod(0o755)
        return f"/{directory}/{target.name}"

    def run(self, script, user="root", network=False, environment=None, timeout=600, live=False):
        """Runs a bash script that must succeed, and returns its stdout and stderr.

        The script has its own mounts and process IDs, so its processes end with it. It has only a
        loopback interface, unless `network` is set for apt. With `live`, its output is shown and not returned.
        """
        enter = 'mount -t proc proc "$1/proc" && exec chroot "$@"'
        variables = {"PATH": PATH, "DEBIAN_FRONTEND": "noninteractive", **(environment or {})}
        ran = subprocess.run(
            ["unshare", "--mount", "--pid", "--fork", "--kill-child", *([] if network else ["--net"]),
             "sh", "-c", enter if network else f"ip link set lo up && {enter}", "sh", self.path,
             "setpriv", f"--reuid={user}", f"--regid={'nogroup' if user == 'nobody' else user}", "--init-groups",
             "env", "-i", *(f"{key}={value}" for key, value in variables.items()),
             "bash", "-euo", "pipefail", "-c", script],
            env={"PATH": PATH}, stdin=subprocess.DEVNULL, stdout=None if live else subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=timeout)
        if ran.returncode != 0:
            raise AssertionError(f"{script}\nexited with {ran.returncode}:\n{(ran.stdout or '')[-6000:]}")
        return ran.stdout
