"""The Debian packages barnabas and barnabas-dbgsym."""

import email.utils
import gzip
import hashlib
import os
import re
import shutil
from pathlib import Path

import libraries
from contents import Contents, install, install_matches, link, write
from programs import BINARIES, ROOT, PackageError, run

SCRIPTS = Path(__file__).resolve().parent / "debian"
# The project has no mailbox, so the default is in a reserved domain.
MAINTAINER = f"Barnabas maintainers <{email.utils.parseaddr(os.environ.get('DEBEMAIL', ''))[1] or 'none@example.org'}>"
DESCRIPTION = """\
event-streaming cluster that speaks the Kafka protocol
 The broker, the controller, the barnabas command and replacements for Apache
 Kafka's command-line tools. The services are installed but not started.
 .
 Removing or purging the package keeps the data in /var/lib/barnabas."""
FAST_COMPRESSION = ["-Zgzip", "-z1"]


def library_packages(binaries: list[Path], work: Path) -> str:
    """The packages and versions that provide the shared libraries of `binaries`, as a Depends field."""
    write(work / "debian" / "control", "Source: barnabas\n")  # dpkg-shlibdeps expects a source package
    output: str = run("dpkg-shlibdeps", "-O", *binaries, cwd=work)
    return output.strip().removeprefix("shlibs:Depends=")


def assemble(contents: Contents, tree: Path, fields: dict[str, str], compression: list[str]) -> Path:
    """Adds the control files to `tree`, and builds the package beside it."""
    files = {path.relative_to(tree): path for path in sorted(tree.rglob("*"))
             if path.is_file() and not path.is_symlink() and path.parent != tree / "DEBIAN"}
    architecture = run("dpkg", "--print-architecture").strip()
    fields = {"Package": tree.name, "Version": contents.version, "Architecture": architecture,
              "Maintainer": MAINTAINER, "Priority": "optional",
              "Installed-Size": str(sum(path.stat().st_size // 1024 + 1 for path in files.values())), **fields}
    write(tree / "DEBIAN" / "control", "".join(f"{key}: {value}\n" for key, value in fields.items()))
    if conffiles := [name for name in files if name.parts[0] == "etc"]:
        write(tree / "DEBIAN" / "conffiles", "".join(f"/{name}\n" for name in conffiles))
    write(tree / "DEBIAN" / "md5sums",
          "".join(f"{hashlib.md5(path.read_bytes(), usedforsecurity=False).hexdigest()}  {name}\n"
                  for name, path in files.items() if name not in conffiles))
    package = tree.with_name(f"{tree.name}_{contents.version}_{architecture}.deb")
    run("env", f"SOURCE_DATE_EPOCH={contents.timestamp}", "dpkg-deb", "--root-owner-group", *compression, "--build",
        tree, package)
    return package


def changelog(contents: Contents) -> bytes:
    return gzip.compress((f"barnabas ({contents.version}) bookworm; urgency=medium\n\n"
                          "  * See docs/reference/changelog.md for the changes, and for how to upgrade.\n\n"
                          f" -- {MAINTAINER}  {email.utils.formatdate(contents.timestamp)}\n").encode(), mtime=0)


def build(contents: Contents, work: Path, fast: bool) -> Path:
    tree = work / "barnabas"
    shutil.copytree(contents.tree, tree / "usr", symlinks=True)
    # Confluent's packages own the names without .sh in /usr/bin.
    link(tree / "usr/lib/barnabas/bin", contents.tools, "../../../bin/barnabas")
    install_matches(ROOT / "deploy/systemd", ["*.service"], tree / "lib/systemd/system")
    install_matches(ROOT / "deploy/systemd", ["*.env"], tree / "etc/barnabas")
    # Not conffiles: postinst adds a line that an upgrade must not add.
    install_matches(ROOT / "deploy/systemd", ["*.properties"], tree / "usr/share/barnabas/defaults")
    install_matches(ROOT / "deploy", ["image/**/*"], tree / "usr/share/barnabas")  # for the Dockerfile
    install_matches(SCRIPTS, ["postinst", "prerm", "postrm"], tree / "DEBIAN")
    install(SCRIPTS / "copyright", tree / "usr/share/doc/barnabas/copyright")
    (tree / "usr/share/doc/barnabas/changelog.gz").write_bytes(changelog(contents))
    install(SCRIPTS / "lintian-overrides", tree / "usr/share/lintian/overrides/barnabas")
    # Not in /usr/share/doc, which container images leave out.
    libraries.write_licences(contents, libraries.embedded(), tree / "usr/share/barnabas/licenses")
    needed = library_packages([tree / "usr/bin" / name for name in BINARIES], work)
    fields = {"Section": "net", "Depends": f"{needed}, passwd", "Recommends": "ca-certificates, libcurl4",
              "Suggests": "python3, libgssapi-krb5-2, libsasl2-modules-gssapi-mit", "Description": DESCRIPTION}
    return assemble(contents, tree, fields, FAST_COMPRESSION if fast else ["-Zxz"])


def build_id(binary: Path) -> str:
    found = re.search(r"Build ID: ([0-9a-f]+)", run("readelf", "--notes", binary))
    if not found:
        raise PackageError(f"{binary} has no build ID; link it with -Wl,--build-id")
    return found[1]


def build_debug_symbols(contents: Contents, work: Path, fast: bool) -> Path:
    tree = work / "barnabas-dbgsym"
    ids = {build_id(binary): binary for binary in contents.unstripped.values()}
    for identity, binary in ids.items():
        symbols = tree / "usr/lib/debug/.build-id" / identity[:2] / f"{identity[2:]}.debug"
        symbols.parent.mkdir(parents=True, exist_ok=True)
        run("objcopy", "--only-keep-debug", *([] if fast else ["--compress-debug-sections"]), binary, symbols)
        symbols.chmod(0o644)
    link(tree / "usr/share/doc", [tree.name], "barnabas")
    fields = {"Section": "debug", "Depends": f"barnabas (= {contents.version})", "Build-Ids": " ".join(ids),
              "Description": "debug symbols for barnabas\n Source files and line numbers for debuggers and profilers."}
    return assemble(contents, tree, fields, FAST_COMPRESSION if fast else ["-Zxz", "-z1"])
