"""The file system of the container image, from this machine's Debian packages. It needs no root and no network."""

import re
import shutil
from pathlib import Path

import libraries
import runtime
from contents import Contents, install, install_matches, link, write
from programs import BINARIES, ROOT, PackageError, run

# The user of the Dockerfile's image, who owns the data in its volumes.
USER_ID = 999
OWN_VOLUME = "var/lib/barnabas"
# A new named volume gets the owner of its mount point. Testcontainers edits Confluent's scripts.
WRITABLE = [OWN_VOLUME, "var/lib/kafka", "bitnami", "etc/confluent/docker", "etc/kafka/secrets"]
PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/usr/lib/barnabas/bin"
# For the scripts of Testcontainers and of the Helm chart, for health checks, and for `kubectl cp`.
TOOL_PACKAGES = ["bash", "coreutils", "curl", "grep", "hostname", "jq", "mawk", "openssl", "sed", "tar"]
# Not /etc/ssl/certs, which may have this machine's private CAs.
PUBLIC_CAS = Path("/usr/share/ca-certificates/mozilla")
LICENCES = "usr/share/barnabas/licenses"
LINKS = {"bin": "usr/bin", "sbin": "usr/sbin", "lib": "usr/lib", "lib64": "usr/lib64", "usr/bin/sh": "bash",
         "usr/bin/awk": "mawk", "opt/kafka/bin": "/usr/bin", "opt/bitnami/kafka/bin": "/usr/bin", "var/run": "../run",
         "usr/lib/ssl/certs": "/etc/ssl/certs", "usr/lib/ssl/cert.pem": "/etc/ssl/certs/ca-certificates.crt"}
DIRECTORIES = ["dev", "proc", "run", "sys", "tmp", "usr/sbin", "usr/lib64", OWN_VOLUME, "var/lib/kafka/data",
               "bitnami/kafka/data", "etc/kafka/secrets", "mnt/shared/config"]
FILES = {
    "etc/passwd": f"root:x:0:0::/:/bin/bash\nbarnabas:x:{USER_ID}:{USER_ID}::/{OWN_VOLUME}:/bin/bash\n",
    "etc/group": f"root:x:0:\nbarnabas:x:{USER_ID}:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/resolv.conf": "",
}


def below_usr(path: Path | str) -> str:
    return "usr/" + str(path).removeprefix("/usr").removeprefix("/")


def add_tools(tree: Path) -> list[Path]:
    """Returns the programs that have shared libraries."""
    programs = []
    for path in map(Path, run("dpkg-query", "--listfiles", *TOOL_PACKAGES).splitlines()):
        if str(path.parent) not in ("/bin", "/usr/bin"):
            continue
        if path.is_symlink():
            link(tree / "usr/bin", [path.name], path.resolve().name)
        elif path.read_bytes().startswith(b"\x7fELF"):
            install(path, tree / below_usr(path))
            (tree / below_usr(path)).chmod(0o755)
            programs.append(path)
    return programs


def add_libraries(contents: Contents, tree: Path, programs: list[Path]) -> set[str]:
    """Returns their Debian packages."""
    files = libraries.all_dependencies(contents, programs)
    for file in files.values():
        install(file, tree / below_usr(file))
    for file in runtime.staged(contents):
        install(file, tree / "usr" / runtime.DIRECTORY / file.name)
    for loader in re.findall(r"^\s(/\S+)", run("ldd", programs[0]), re.MULTILINE):
        install(Path(loader), tree / below_usr(loader))
        (tree / below_usr(loader)).chmod(0o755)
    return set(libraries.owners(files.values()).values())


def write_package_list(packages: set[str], tree: Path) -> None:
    """Where scanners look for the versions of Debian's packages in an image without dpkg."""
    install(Path("/usr/lib/os-release"), tree / "etc/os-release")
    for package in packages:
        write(tree / "var/lib/dpkg/status.d" / package.partition(":")[0], run("dpkg-query", "--status", package))


def stage_system(contents: Contents, tree: Path) -> None:
    """All that changes only with Debian's packages and the compiler."""
    programs = [*add_tools(tree), *(contents.tree / "bin" / name for name in BINARIES)]
    packages = {*TOOL_PACKAGES, "ca-certificates", *add_libraries(contents, tree, programs)}
    authorities = "".join(path.read_text(encoding="ascii") for path in sorted(PUBLIC_CAS.glob("*.crt")))
    if not authorities:
        raise PackageError(f"{PUBLIC_CAS} has no certificates; run deploy/install_deps.sh --image")
    for name, text in {**FILES, "etc/ssl/certs/ca-certificates.crt": authorities}.items():
        write(tree / name, text)
    for name in DIRECTORIES:
        (tree / name).mkdir(parents=True, exist_ok=True)
    (tree / "tmp").chmod(0o1777)
    for name, target in LINKS.items():
        link((tree / name).parent, [Path(name).name], target)
    install_matches(ROOT / "deploy/image", ["**/*"], tree)
    write_package_list(packages, tree)
    libraries.write_licences(contents, {*libraries.embedded(), *packages}, tree / LICENCES)


def stage_barnabas(contents: Contents, tree: Path) -> None:
    shutil.copytree(contents.tree / "bin", tree / "usr/bin", symlinks=True)
    link(tree / "usr/bin", contents.tools, "barnabas")  # as in Confluent's image
    link(tree / "usr/lib/barnabas/bin", contents.tools, "../../../bin/barnabas")
    install(ROOT / "LICENSE", tree / LICENCES / "LICENSE")
