"""What the other tests stand on: what fails in a part of a case is not counted as passed."""

import os
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree as ElementTree

import harness

RED = """
import harness

class Red(harness.ClusterTest):
    controllers, brokers = 1, 1

    def test_parts(self):
        for codec in ("gzip", "lz4", "zstd"):
            with self.subTest(codec=codec):
                self.assertEqual(codec, "lz4")

harness.main()
"""


class Harness(unittest.TestCase):
    def test_a_case_fails_with_each_part_that_does_and_keeps_the_logs(self):
        with tempfile.TemporaryDirectory(dir=harness.temporary()) as directory:
            report = os.path.join(directory, "test.xml")
            ran = subprocess.run(
                [sys.executable, "-B", "-c", RED], capture_output=True, text=True, timeout=120,
                env={**os.environ, "PYTHONPATH": os.path.dirname(os.path.abspath(__file__)),
                     "XML_OUTPUT_FILE": report, "TEST_UNDECLARED_OUTPUTS_DIR": directory})
            self.assertEqual(ran.returncode, 1, ran.stderr)
            [case] = ElementTree.parse(report).iter("testcase")
            self.assertEqual(case.get("name"), "test_parts")
            said = case.findtext("failure", "")
            self.assertIn("(codec='gzip')", said)
            self.assertIn("(codec='zstd')", said)
            self.assertNotIn("(codec='lz4')", said)
            self.assertLessEqual({"broker-1.log", "controller-1.log"}, set(os.listdir(directory)))


if __name__ == "__main__":
    harness.main()
