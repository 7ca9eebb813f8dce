#!/usr/bin/env python3
"""The programs behind the C++ rules: the include check, a shared test binary's main() and the cache's bound."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path


def run(*command, **env):
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60,
                          env={"PATH": os.environ["PATH"], **env})


class Rules(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def check_includes(self, text):
        headers, source = self.directory / "headers", self.directory / "file.cc"
        headers.write_text("a/a.h\nbazel-out/k8-opt/bin/a/made.h\nbazel-out/k8-opt/bin/proto/_cc/p/proto/p.pb.h\n")
        source.write_text(text)
        return run("tools/build/check_includes.sh", "//a", self.directory / "stamp", headers, source)

    def test_a_library_may_include_only_declared_headers(self):
        declared = '#include <map>\n#include "a/a.h"\n#include "a/made.h"\n#include "proto/p.pb.h"\n'
        self.assertEqual(self.check_includes(declared).returncode, 0)
        for header in ('"above/a.h"', '"../b/a.h"', "<proto/q.pb.h>"):
            ran = self.check_includes(f"{declared}#include {header}\n")
            self.assertEqual(ran.returncode, 1)
            self.assertIn(f"file.cc:5: error: {header[1:-1]} is not a header of //a", ran.stderr)

    def cases(self, program, *options):
        found, suite = [], ""
        for line in run(program, "--gtest_list_tests", *options).stdout.splitlines():
            if line.startswith(" "):
                found.append(suite + line.split()[0])
            else:
                suite = line.split()[0]
        return sorted(found)

    def test_each_case_of_a_shared_binary_runs_in_exactly_one_target(self):
        targets = [self.cases(script) for script in Path("raft").glob("*/*_test")]
        self.assertGreater(len(targets), 1)
        self.assertEqual(sorted(case for cases in targets for case in cases), self.cases("tools/units/raft_tests"))

    def test_a_filter_narrows_the_cases_of_a_target(self):
        target = "raft/store/store_test"
        first, *others = self.cases(target)
        self.assertEqual(self.cases(target, f"--gtest_filter={first}"), [first])
        self.assertEqual(self.cases(target, f"--gtest_filter=-{first}"), others)

    def test_a_target_without_cases_fails(self):
        ran = run("tools/units/raft_tests", "--sources=none_test.cc")
        self.assertEqual((ran.returncode, ran.stderr), (1, "the files of --sources define no test case\n"))

    def test_the_cache_keeps_its_most_recently_used_files(self):
        folder = self.directory / ".cache/barnabas-bazel/cas/00"
        folder.mkdir(parents=True)
        for name, read_and_written in {"old": (2, 2), "read": (4, 1), "new": (3, 3)}.items():
            (folder / name).write_bytes(bytes(1000))
            os.utime(folder / name, read_and_written)
        run(sys.executable, "tools/build/prune_cache.py", HOME=str(self.directory), BARNABAS_CACHE_GB="2.5e-6")
        self.assertEqual(sorted(path.name for path in folder.iterdir()), ["new", "read"])


if __name__ == "__main__":
    unittest.main()
