"""GCC's runtime libraries. The packages carry them if the compiler is not Debian's, whose own are older."""

from pathlib import Path

from contents import Contents, install, write
from programs import BINARIES, execute, run

NAMES = ("libstdc++.so.6", "libgcc_s.so.1")
DIRECTORY = "lib/barnabas"
NOTICE = """\
Barnabas contains libstdc++ and libgcc_s of the GCC that compiled it. Their code is unmodified.
They are licensed under the GNU General Public License, version 3 (common-licenses/GPL-3), with the
GCC Runtime Library Exception, version 3.1: https://www.gnu.org/licenses/gcc-exception-3.1.html
Their source code is at https://ftp.gnu.org/gnu/gcc/. `readelf -p .comment FILE` shows the version.
"""


def is_debians(file: Path) -> bool:
    path = str(file.resolve())
    # dpkg knows a file in /lib or in /usr/lib, although both are one directory.
    return bool(execute("dpkg-query", "--search", path, path.removeprefix("/usr")).stdout)


def stage(contents: Contents, linked: dict[str, Path]) -> None:
    """Copies them from the `linked` libraries into the tree, where its binaries then look first."""
    carried = [name for name in NAMES if name in linked and not is_debians(linked[name])]
    for name in carried:
        copy = contents.tree / DIRECTORY / name
        install(linked[name], copy)
        run("strip", "--strip-unneeded", copy)
        run("patchelf", "--remove-rpath", copy)
    if carried:
        # LD_LIBRARY_PATH would precede a RUNPATH, and may lead to Debian's older libraries.
        for name in BINARIES:
            run("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/../{DIRECTORY}", contents.tree / "bin" / name)


def staged(contents: Contents) -> list[Path]:
    return sorted((contents.tree / DIRECTORY).glob("*"))


def write_licence(contents: Contents, directory: Path) -> None:
    if staged(contents):
        write(directory / "gcc-runtime.copyright", NOTICE)
        install(Path("/usr/share/common-licenses/GPL-3"), directory / "common-licenses/GPL-3")
