"""Builds the packages and uses them in a minimal Debian without a checkout or a compiler. It needs root.

    PYTHONPATH=tests/harness python3 tests/package/installed_test.py [FromBinaries|FromClone]

FromBinaries packages the binaries in BARNABAS_BIN, or in bazel-bin. FromClone builds the last commit.
"""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import harness
from debian_root import DebianRoot

HERE = Path(__file__).resolve().parent
BINARIES = ["barnabas", "barnabas-broker", "barnabas-controller"]
MAX_PACKAGE_BYTES, MAX_IMAGE_BYTES = 40_000_000, 60_000_000
INSTALL = "apt-get install -qq --no-install-recommends"
WAIT_FOR_BROKER = "timeout 60 sh -c 'until barnabas status; do sleep 0.1; done' >/dev/null 2>&1"
QUICKSTART = f"""
bin/kafka-storage.sh format --standalone -t "$(bin/kafka-storage.sh random-uuid)" -c config/server.properties
bin/kafka-server-start.sh -daemon config/server.properties
{WAIT_FOR_BROKER}
bin/kafka-topics.sh --create --topic events --bootstrap-server localhost:9092
echo 'first event' | bin/kafka-console-producer.sh --topic events --bootstrap-server localhost:9092
bin/kafka-console-consumer.sh --topic events --from-beginning --max-messages 1 --bootstrap-server localhost:9092
bin/kafka-server-stop.sh
"""
# TLS and SCRAM in the daemons and in librdkafka, a codec, and OpenSSL's loadable provider.
SECURE = """barnabas dev --secure --exec 'echo encrypted | barnabas produce t -z zstd -X ssl.providers=default,legacy &&
  barnabas consume t -o start -n 1'"""
# No server listens at the token endpoint. Only libcurl can report that.
OAUTH = """barnabas dev --secure --exec 'barnabas group list --timeout 2s -X sasl.mechanism=OAUTHBEARER \
  -X sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:1/token -X sasl.oauthbearer.client.credentials.client.id=a \
  -X sasl.oauthbearer.client.credentials.client.secret=b || true'"""


def temporary_directory(case):
    place = Path(tempfile.mkdtemp(prefix="barnabas-package-"))
    case.addClassCleanup(shutil.rmtree, place)
    return place


class Installed:
    """The tests of the packages in `out`."""

    out = None

    def new_root(self):
        root = DebianRoot()
        self.addCleanup(root.remove)
        root.run("! command -v cc gcc python3 java bazel")
        root.copy_in(HERE / "kill_leader.sh", "usr/bin")
        return root

    def package(self, pattern):
        (path,) = self.out.glob(pattern)
        return path

    def assert_runtime_libraries_load(self, root, **options):
        self.assertIn("encrypted\n", root.run(f"cd /tmp; {SECURE}", **options))
        self.assertIn("Failed to connect to 127.0.0.1 port 1", root.run(f"cd /tmp; {OAUTH}", **options))

    def test_the_archive_runs_from_any_directory_without_root(self):
        self.assertEqual(len(list(self.out.iterdir())), 3)
        root = self.new_root()
        top = "/tmp/some where"
        root.run(f"cd /tmp; tar -xzf {root.copy_in(self.package('*.tar.gz'))}; mv barnabas-*/ '{top}'", user="nobody")
        options = {"user": "nobody",
                   "environment": {"PATH": f"{top}/bin:/usr/bin", "OPENSSL_MODULES": f"{top}/lib/ossl-modules"}}
        self.assertIn("read back 20000 records", root.run("kill_leader.sh /tmp/cluster", **options))
        self.assertIn("first event\n", root.run(f"cd '{top}'; {QUICKSTART}", **options))
        self.assert_runtime_libraries_load(root, **options)

    def test_the_deb_runs_a_cluster_and_purging_it_keeps_the_data(self):
        root = self.new_root()
        deb, symbols = (root.copy_in(self.package(f"{name}_*.deb")) for name in ("barnabas", "barnabas-dbgsym"))
        root.run(f"apt-get update -qq; {INSTALL} {deb} {symbols} libcurl4", network=True)
        self.assertEqual(root.run("dpkg --verify barnabas; stat -c '%U:%G %a' /etc/barnabas /var/lib/barnabas"),
                         "root:barnabas 750\nbarnabas:barnabas 750\n")
        self.assert_debug_symbols_match(root)
        self.assertRegex(root.run("LD_LIBRARY_PATH=/usr/lib/$(uname -m)-linux-gnu barnabas --version"), r"^barnabas \d")
        self.assertIn("read back 20000 records", root.run("kill_leader.sh /var/lib/barnabas/six", user="barnabas"))
        self.assert_runtime_libraries_load(root, user="barnabas")

        settings = root.path / "etc/barnabas/broker.properties"
        self.assertIn("\nsecurity.strict=true\n", settings.read_text())
        edited = settings.read_text() + "broker.rack=attic\n"
        settings.write_text(edited)
        checksums = "find /var/lib/barnabas -type f -user barnabas -exec cksum {} + | sort"
        before = root.run(checksums)
        self.assertIn("/board-0/", before)
        root.run(f"dpkg -i {deb}; apt-get remove -qq barnabas; ! ls /usr/bin | grep -E '^(barnabas|kafka)'")
        self.assertEqual((settings.read_text(), root.run(checksums)), (edited, before))
        root.run("apt-get purge -qq barnabas")
        self.assertEqual((settings.parent.exists(), root.run(checksums)), (False, before))

        root.run(f"dpkg -i {deb}")
        self.assertNotIn("security.strict", settings.read_text())
        self.assertIn("read back 20000", root.run("kill_leader.sh /var/lib/barnabas/six again", user="barnabas"))

    def test_lintian_finds_no_error(self):
        subprocess.run(["lintian", "--allow-root", "--fail-on", "error", self.package("barnabas_*.deb")], check=True,
                       timeout=600)

    def assert_debug_symbols_match(self, root):
        for name in BINARIES:
            notes = subprocess.check_output(["readelf", "--notes", root.path / "usr/bin" / name], text=True)
            identity = re.search(r"Build ID: (\w+)", notes)[1]
            symbols = root.path / "usr/lib/debug/.build-id" / identity[:2] / f"{identity[2:]}.debug"
            self.assertIn(".debug_line", subprocess.check_output(["readelf", "-S", symbols], text=True,
                                                                 stderr=subprocess.DEVNULL))


class FromBinaries(Installed, unittest.TestCase):
    """Packages the working tree as an unprivileged user."""

    @classmethod
    def setUpClass(cls):
        place = temporary_directory(cls)
        listing = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "deploy", "docs", "proto",
                                           "examples/migration", "README.md", "CONTRIBUTING.md", "LICENSE"],
                                          cwd=harness.ROOT, text=True)
        subprocess.run(["cp", "--parents", *listing.splitlines(), place], cwd=harness.ROOT, check=True)
        binaries = Path(harness.binaries())
        for name in BINARIES:
            shutil.copy(binaries / name, place)
        subprocess.run(["chown", "-R", "nobody", place], check=True)
        subprocess.run(["deploy/package.sh", "--out", "out", "--bin", ".", "--fast"], cwd=place, user="nobody",
                       group="nogroup", extra_groups=[], env={"PATH": "/usr/bin:/bin"}, check=True, timeout=600)
        cls.out = place / "out"


class FromClone(Installed, unittest.TestCase):
    """Builds in a new clone. Its .bazelrc names the same disk cache as the checkout's."""

    @classmethod
    def setUpClass(cls):
        place = temporary_directory(cls)
        clone = place / "clone"
        subprocess.run(["git", "clone", "--quiet", "--depth=1", Path(harness.ROOT).as_uri(), clone], check=True)
        cls.addClassCleanup(subprocess.run, ["tools/bazel", "clean", "--expunge"], cwd=clone, timeout=300)
        subprocess.run(["clone/deploy/package.sh", "--out", "out"], cwd=place, check=True, timeout=3600)
        cls.out = place / "out"

    def test_the_image_is_small_and_the_same_when_it_is_built_again(self):
        built = []
        for name in ("first", "second"):
            subprocess.run(["clone/deploy/package.sh", "--image", "--out", name], cwd=self.out.parent, check=True,
                           timeout=3600)
            built += [path.read_bytes() for path in (self.out.parent / name).iterdir()]
        self.assertLessEqual(len(built[0]), MAX_IMAGE_BYTES)
        self.assertTrue(built[0] == built[1])

    def test_the_packages_are_small(self):
        for pattern in ("*.tar.gz", "barnabas_*.deb"):
            self.assertLessEqual(self.package(pattern).stat().st_size, MAX_PACKAGE_BYTES, pattern)


if __name__ == "__main__":
    if os.geteuid() != 0:
        raise SystemExit("This test needs root, for chroot and for namespaces.")
    harness.main()
