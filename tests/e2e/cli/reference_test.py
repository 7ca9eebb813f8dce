"""The generated pages of docs/reference/ match what the binaries report."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

import harness

SOURCES = os.path.realpath(__file__).removesuffix("/tests/e2e/cli/reference_test.py")


def check(root, binaries):
    generator = os.path.join(root, "tools", "docs", "generate.py")
    return subprocess.run([sys.executable, generator, "--check", "--bin", binaries], capture_output=True,
                          text=True, timeout=200, env={**os.environ, "TMPDIR": harness.temporary(),
                                                       "BARNABAS_SOURCES": SOURCES})


class Reference(unittest.TestCase):
    def test_the_checked_in_pages_are_current(self):
        ran = check(harness.ROOT, harness.binaries())
        self.assertEqual(ran.returncode, 0, "\n" + ran.stderr)

    def test_a_stale_page_fails_the_check_and_is_left_unchanged(self):
        root = tempfile.mkdtemp(dir=harness.temporary())
        self.addCleanup(shutil.rmtree, root)
        for folder in ("tools/docs", "deploy/cluster", "docs/reference"):
            shutil.copytree(os.path.join(harness.ROOT, folder), os.path.join(root, folder))
        page = os.path.join(root, "docs", "reference", "settings.md")
        os.remove(page)
        with open(page, "w", encoding="utf-8") as file:
            file.write("outdated\n")

        ran = check(root, harness.binaries())
        self.assertEqual(ran.returncode, 1, ran.stderr)
        self.assertIn("settings.md is stale. To regenerate it, run: tools/docs/generate.py", ran.stderr)
        with open(page, encoding="utf-8") as file:
            self.assertEqual(file.read(), "outdated\n")

    def test_missing_binaries_are_named(self):
        ran = check(harness.ROOT, tempfile.mkdtemp(dir=harness.temporary()))
        self.assertEqual(ran.returncode, 2)
        self.assertIn("does not contain barnabas, barnabas-broker, barnabas-controller", ran.stderr)


if __name__ == "__main__":
    harness.main()
