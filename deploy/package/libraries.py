"""The Debian libraries that the packages contain, and their licences."""

import re
from collections.abc import Iterable
from pathlib import Path

import runtime
from contents import Contents, install, write
from programs import PackageError, execute, run

# Compiled into the binaries: the archives and files of debian.BUILD, and header-only libraries.
EMBEDDED = [
    "libabsl-dev", "libc-ares-dev", "libcli11-dev", "libcpp-jwt-dev", "libgrpc++-dev",
    "libgrpc-dev", "libjs-chart.js", "libprotobuf-dev", "libprotoc-dev", "libre2-dev", "librocksdb-dev",
    "liburing-dev", "libpcre2-dev", "libutfcpp-dev", "nlohmann-json3-dev",
]
BOOST_HEADER = Path("/usr/include/boost/version.hpp")  # its package depends on the release
# Loaded with dlopen(), so ldd does not list them. The paths are relative to the library directory.
LOADED_ON_DEMAND = ["libcurl.so.4", "libgssapi_krb5.so.2", "ossl-modules/legacy.so"]
COMMON_LICENCES = Path("/usr/share/common-licenses")


def owners(files: Iterable[Path]) -> dict[Path, str]:
    """The Debian package of each file."""
    # dpkg knows a file in /lib or in /usr/lib, although both are one directory.
    aliases = {alias: file for file in files
               for alias in (str(file.resolve()), str(file.resolve()).removeprefix("/usr"))}
    listing = execute("dpkg-query", "--search", *aliases).stdout
    found = {aliases[path]: package for package, path in re.findall(r"^(\S+): (/.*)$", listing, re.MULTILINE)}
    if strays := set(aliases.values()) - set(found):
        raise PackageError(f"{min(strays)} is not from a Debian package, so its licence is unknown")
    return found


def embedded() -> list[str]:
    return [*EMBEDDED, *owners([BOOST_HEADER]).values()]


def dependencies(file: Path) -> dict[str, Path]:
    """The direct and indirect shared libraries of `file`, by name."""
    listing = run("ldd", file)
    if missing := re.findall(r"(\S+) => not found", listing):
        raise PackageError(f"{file.name} needs {', '.join(missing)}; run deploy/install_deps.sh")
    return {name: Path(path) for name, path in re.findall(r"(\S+) => (/\S+)", listing)}


def all_dependencies(contents: Contents, binaries: Iterable[Path]) -> dict[str, Path]:
    """The shared libraries of `binaries`, with those that are loaded on demand, and without those in `contents`."""
    files: dict[str, Path] = {}
    for binary in binaries:
        files |= dependencies(binary)
    system = Path("/usr/lib", run("dpkg-architecture", "--query", "DEB_HOST_MULTIARCH").strip())
    for name in LOADED_ON_DEMAND:
        files |= {name: system / name, **dependencies(system / name)}
    carried = {file.name for file in runtime.staged(contents)}
    return {name: file for name, file in files.items() if name not in carried}


def bundle(contents: Contents, binaries: Iterable[Path], directory: Path) -> set[str]:
    """Copies the shared libraries of `binaries` into `directory`. Returns their Debian packages.

    glibc stays out: it must match the machine's loader and name service modules.
    """
    files = all_dependencies(contents, binaries)
    packages = owners(files.values())
    bundled = {name: file for name, file in files.items() if packages[file].partition(":")[0] != "libc6"}
    for name, file in bundled.items():
        install(file, directory / name)
    return {packages[file] for file in bundled.values()}


def write_licences(contents: Contents, packages: Iterable[str], directory: Path) -> None:
    """Writes the copyright file of each package, the licences that those refer to, and an index."""
    listing = run("dpkg-query", "--show", "--showformat", "${Package} ${source:Package}=${source:Version}\n", *packages)
    sources = dict(sorted(line.split() for line in listing.splitlines()))
    for package in sources:
        notice = Path("/usr/share/doc", package, "copyright")
        install(notice, directory / f"{package}.copyright")
        for name in re.findall(r"common-licenses/([\w.+-]*\w)", notice.read_text(errors="replace")):
            if (COMMON_LICENCES / name).is_file():
                install(COMMON_LICENCES / name, directory / "common-licenses" / name)
    runtime.write_licence(contents, directory)
    write(directory / "README",
          "Barnabas contains unmodified code from these Debian packages. PACKAGE.copyright has the licence of each.\n"
          "On Debian, `apt-get source SOURCE=VERSION` downloads its source code.\n\n"
          + "".join(f"{package:32}{source}\n" for package, source in sources.items()))
