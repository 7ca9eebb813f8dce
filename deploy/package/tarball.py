"""The .tar.gz, which runs from any directory."""

import platform
import shutil
from pathlib import Path

import libraries
import runtime
from contents import Contents, install, install_matches, link
from programs import BINARIES, ROOT, run


def build(contents: Contents, work: Path, fast: bool) -> Path:
    top = work / f"barnabas-{contents.version}"
    shutil.copytree(contents.tree, top, symlinks=True)
    link(top / "bin", contents.tools, "barnabas")
    (top / "share" / "barnabas" / "config").rename(top / "config")
    install_matches(ROOT / "deploy", ["systemd/*"], top / "share" / "barnabas")
    install(ROOT / "LICENSE", top / "LICENSE")

    binary = top / "bin" / "barnabas"
    bundled = libraries.bundle(contents, [binary], top / "lib")
    libraries.write_licences(contents, [*libraries.embedded(), *bundled], top / "licenses")
    # Unlike a RUNPATH, an RPATH also applies to the libraries' own dependencies, so those stay unmodified.
    run("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/../lib:$ORIGIN/../{runtime.DIRECTORY}", binary)
    # `barnabas` contains both daemons, and gzip cannot share code between files.
    for daemon in BINARIES.keys() - {binary.name}:
        binary.with_name(daemon).unlink()
        binary.with_name(daemon).hardlink_to(binary)

    archive = work / f"{top.name}-linux-{platform.machine()}.tar.gz"
    run("tar", "--create", "--file", archive, "--directory", work, "--sort=name", "--owner=0", "--group=0",
        "--numeric-owner", f"--mtime=@{contents.timestamp}",
        f"--use-compress-program=libdeflate-gzip -{1 if fast else 12}", top.name)
    return archive
