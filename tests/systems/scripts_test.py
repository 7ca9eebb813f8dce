#!/usr/bin/env python3
"""The install and build scripts, with mocks of dpkg, sudo, conda and Bazel."""

import runpy
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = "basename chmod comm cp dirname gzip ln mkdir mktemp mv readlink rm sed sh sort tar touch"


class Scripts(unittest.TestCase):
    """PATH has only PROGRAMS and the mocks, so no test can reach apt or a real engine."""

    def setUp(self):
        self.place = Path(tempfile.mkdtemp(prefix="with space "))
        self.addCleanup(shutil.rmtree, self.place)
        (self.place / "bin").mkdir()
        for name in PROGRAMS.split():
            (self.place / "bin" / name).symlink_to(shutil.which(name))

    def mock(self, name, text):
        path = self.place / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh -e\n{text}\n")
        path.chmod(0o755)

    def copy(self, *names):
        for name in names:
            (self.place / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.place / name)

    def call(self, code, script, *words, **variables):
        ran = subprocess.run([ROOT / script, *words], cwd=self.place, stdin=subprocess.DEVNULL, text=True, timeout=50,
                             env={"PATH": f"{self.place}/bin", "BARNABAS_RELEASE": "bookworm",
                                  "XDG_CACHE_HOME": f"{self.place}/cache", **variables},
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(ran.returncode, code, ran.stdout)
        return ran.stdout

    def packages(self, *words, **variables):
        self.mock("bin/dpkg-query", "exit 1")
        return set(self.call(1, "deploy/install_deps.sh", "--check", *words, **variables).split(":")[2].split())

    def test_boost_depends_on_the_release(self):
        for release, boost in {"bookworm": "1.81", "trixie": "1.83", "noble": "1.83"}.items():
            self.assertEqual([name for name in self.packages(BARNABAS_RELEASE=release) if "boost" in name],
                             [f"libboost{boost}-dev"])

    def test_the_groups_add_up_to_the_default(self):
        self.assertEqual(self.packages("--only=build,test", "--only=browser", "--only=lint"), self.packages())
        self.assertEqual(self.packages("--only=test-libraries"), {"libfmt-dev", "libgmock-dev", "libgtest-dev"})
        self.assertNotIn("chromium", self.packages("--only=build,test"))
        self.assertLessEqual({"g++", "patchelf", "libgtest-dev", "jq"},
                             self.packages("--no-lint", "--no-test", "--image"))
        self.call(2, "deploy/install_deps.sh", "--only=build,typo")

    def test_the_quickstart_names_its_time_and_its_packages_without_asking_for_a_password(self):
        self.mock("bin/dpkg-query", "exit 1")
        self.mock("bin/id", "echo 1000")
        self.mock("bin/sudo", '[ "$1" = -n ] || touch prompted; exit 1')
        output = self.call(1, "deploy/quickstart.sh")
        self.assertRegex(output, r"(?s)minutes.*run as root: apt-get install .*librocksdb-dev")
        self.assertNotRegex(output, "chromium|kcat|gtest|patchelf|clang")
        self.assertFalse((self.place / "prompted").exists())

    def mock_gcc(self, name, version, sysroot=""):
        self.mock(name, f'case $* in *-dumpversion) echo {version};; *-print-sysroot) echo {sysroot};;\n'
                        '-print-libgcc-file-name) echo /gcc/libgcc.a;; *) printf "%s\\n" "$@";; esac')

    def mock_conda(self, name):
        """Installs a compiler for this machine and one for arm64, and appends its arguments to the file `asked`."""
        self.mock_gcc("compiler", "16.2.0")
        self.mock(f"bin/{name}", 'echo "$*" >>asked; until [ "$1" = --prefix ]; do shift; done; mkdir -p "$2/bin"\n'
                                 'for cpu in x86_64 aarch64; do cp compiler "$2/bin/$cpu-conda-linux-gnu-gcc"; done')

    def test_a_new_enough_gcc_on_the_path_is_used(self):
        self.mock_gcc("bin/gcc", "12")
        self.mock_gcc("bin/gcc-16", "16")
        self.assertEqual(self.call(0, "deploy/gcc.sh"), f"{self.place}/bin/gcc-16\n")
        self.mock_gcc("bin/gcc", "17.0.1", sysroot="/conda/sysroot")
        self.assertEqual(self.call(0, "deploy/gcc.sh"), f"{self.place}/bin/gcc-16\n")
        self.mock_gcc("bin/gcc", "17.0.1", sysroot="/")
        self.assertEqual(self.call(0, "deploy/gcc.sh", "--install"), f"{self.place}/bin/gcc\n")

    def test_a_missing_gcc_is_installed_once_or_the_command_is_printed(self):
        self.mock("bin/dpkg-query", "shift 3; printf 'installed %s\\n' \"$@\"")
        self.mock_gcc("bin/gcc", "12")
        self.assertRegex(self.call(1, "deploy/install_deps.sh", "--only=build"),
                         r"GCC 16 .*\n  micromamba create .*conda-forge .*gxx_impl_linux-\w+=16")
        self.call(0, "deploy/install_deps.sh", "--only=libraries,package")
        self.mock_conda("conda")
        self.assertIn("GCC 16", self.call(1, "deploy/install_deps.sh", "--only=build", "--check"))
        self.assertIn("install_deps.sh", self.call(127, "tools/bazel", "--version"))
        for _ in range(2):
            self.call(0, "deploy/install_deps.sh", "--only=build")
        self.assertEqual(len((self.place / "asked").read_text().splitlines()), 1)
        self.mock("bin/real-bazel", '"$CC" main.cc')
        words = self.call(0, "tools/bazel", BARNABAS_BAZEL="bin/real-bazel").splitlines()
        self.assertLessEqual({"--sysroot=/", "-Wl,-rpath,/gcc", "main.cc"}, set(words))

    def test_the_cross_compiler_is_the_newest_and_uses_the_sysroot(self):
        self.mock_conda("micromamba")
        compiler = self.call(0, "deploy/gcc.sh", "--arm64", "/arm root").splitlines()[-1]
        self.assertIn(" gxx_impl_linux-aarch64 ", (self.place / "asked").read_text())
        self.assertIn("--sysroot=/arm root/", self.call(0, compiler).splitlines())

    def test_other_systems_are_referred_to_the_container_build(self):
        self.assertIn("deploy/build_in_container.sh", self.call(1, "deploy/quickstart.sh"))
        self.mock("bin/dpkg-query", "exit 1")
        self.assertIn("deploy/build_in_container.sh", self.call(1, "deploy/quickstart.sh", BARNABAS_RELEASE="jammy"))

    def test_the_quickstart_with_binaries_needs_no_dpkg(self):
        self.mock("bin/python3", "echo started")
        for words in (["--bin", "b"], ["--bin=b"]):
            self.assertEqual(self.call(0, "deploy/quickstart.sh", *words), "started\n")

    def test_another_bazel_is_ignored(self):
        self.mock("bin/bazel", "exit 9")
        self.mock_gcc("bin/gcc", "16")
        self.assertIn("bazel", self.call(0, "tools/bazel", "--version", USE_BAZEL_VERSION="9.0.0"))
        self.assertIn("install_deps.sh", self.call(127, "tools/bazel", BARNABAS_BAZEL="absent"))

    def test_the_container_build_needs_an_engine_that_responds(self):
        self.mock("bin/docker", "exit 1")
        self.assertIn("cannot use docker or podman", self.call(1, "deploy/build_in_container.sh"))

    def test_the_chart_and_the_guides_follow_the_version(self):
        names = ["deploy/helm/barnabas/Chart.yaml", "deploy/compose/compose.yaml", "docs/guide/cli.md",
                 "docs/guide/containers.md"]
        self.copy("deploy/sync_version.sh", "common/version.h", *names)
        self.call(0, self.place / "deploy/sync_version.sh")
        for name in names:
            self.assertEqual((self.place / name).read_text(), (ROOT / name).read_text(), "run deploy/sync_version.sh")
        (self.place / "common/version.h").write_text('char* kVersion = "77.0.1";\n')
        self.call(0, self.place / "deploy/sync_version.sh")
        for name in names:
            self.assertIn("77.0.1", (self.place / name).read_text(), name)


class CliLedger(unittest.TestCase):
    def test_each_violation_is_found(self):
        compare = runpy.run_path(str(ROOT / "deploy/quickstart/cli_ledger.py"))["compare"]
        acked = [(0, 0, "7.1"), (1, 0, "7.2")]
        self.assertTrue(compare(7, 4, acked, [*acked, (0, 1, "7.3"), (0, 2, "hello")])["ok"])
        for violation, log in {"lost": acked[:1], "altered": [acked[0], (1, 0, "x")],
                               "duplicated": [*acked, (0, 1, "7.1")], "reordered": [*acked, (0, 1, "7.0")],
                               "invented": [*acked, (0, 1, "7.4")]}.items():
            result = compare(7, 4, acked, log)
            self.assertEqual((result[violation], result["ok"]), (1, False), violation)


if __name__ == "__main__":
    unittest.main()
