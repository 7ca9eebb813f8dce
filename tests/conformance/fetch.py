"""Downloads and builds into the cache. Every download is pinned by version and hash."""

import hashlib
import json
import shutil
import subprocess
import sys
import tarfile

from model import CACHE, KAFKA_JARS, ROOT, CannotRun

JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-Dorg.slf4j.simpleLogger.showDateTime=true"]


def run(*command, directory=None, environment=None):
    command = [str(word) for word in command]
    try:
        ran = subprocess.run(["nice", *command], cwd=directory, env=environment, capture_output=True, text=True,
                             timeout=1800)
    except subprocess.TimeoutExpired:
        raise CannotRun(f"{' '.join(command[:4])}: not finished after 30 minutes") from None
    if ran.returncode != 0:
        raise CannotRun(f"{' '.join(command[:4])}: {(ran.stdout + ran.stderr)[-6000:]}")
    return ran.stdout


def cached(name, inputs, make):
    """The folder CACHE/name. Calls make(folder) on an empty one unless it was made from the same inputs."""
    folder = CACHE / name
    stamp = hashlib.sha256(repr(inputs).encode()).hexdigest()
    if not (folder / "stamp").exists() or (folder / "stamp").read_text() != stamp:
        print(f"preparing {folder}", flush=True)
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        make(folder)
        (folder / "stamp").write_text(stamp)
    return folder


def unpack(archive, sha256):
    found = hashlib.sha256(archive.read_bytes()).hexdigest()
    if found != sha256:
        raise CannotRun(f"{archive} has the SHA-256 {found}, not {sha256}")
    with tarfile.open(archive) as files:
        files.extractall(archive.parent)


def pip(*words):
    run(sys.executable, "-m", "pip", "--quiet", "--disable-pip-version-check", *words)


def debian_source(package, version, folder):
    """Downloads a source package of Debian 12, with package lists of its own: the system may have no deb-src line."""
    apt = folder / "apt"
    (apt / "lists" / "partial").mkdir(parents=True)
    mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Codename: bookworm", "Identifier: Packages")
    (apt / "sources.list").write_text("".join(
        f"deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirror} bookworm main\n"
        for mirror in sorted(set(mirrors.split()))))
    options = [f"-oDir::Etc::SourceList={apt}/sources.list", "-oDir::Etc::SourceParts=/dev/null",
               f"-oDir::State::Lists={apt}/lists", f"-oDir::Cache={apt}"]
    run("apt-get", *options, "update")
    run("apt-get", *options, "source", "--download-only", f"{package}={version}", directory=folder)
    shutil.rmtree(apt)


def go_module(module, version, checksum, folder):
    """The module's folder in Go's module cache."""
    found = json.loads(run("go", "mod", "download", "-json", f"{module}@{version}", directory=folder))
    if found["Sum"] != checksum:
        raise CannotRun(f"{module}@{version} has the checksum {found['Sum']}, not {checksum}")
    return found["Dir"]


def java_classes(name, sources, subfolder=""):
    """The class path of Apache Kafka's jars and the compiled sources."""
    jars = KAFKA_JARS / subfolder

    def make(folder):
        run(ROOT / "tests/differential/fetch_kafka.sh", KAFKA_JARS)
        run("javac", *(f"-J{option}" for option in JAVA[1:3]), "-proc:none", "-cp", f"{jars}/*", "-d", folder,
            *sources)

    inputs = [jars, (ROOT / "tests/differential" / subfolder / "jars.sha256").read_text(),
              *(source.read_text() for source in sources)]
    return f"{cached(name, inputs, make)}:{jars}/*"
