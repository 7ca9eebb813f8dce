"""Runs bucket_checks.cc against SeaweedFS and MinIO."""

import subprocess
import unittest

import harness
from servers import ACCESS_KEY, SECRET_KEY, Minio, SeaweedFs

CHECK_SECONDS = 240


class Servers(unittest.TestCase):
    def check(self, server):
        self.addCleanup(server.close)
        server.start()
        ran = subprocess.run(["tests/s3/bucket_checks"], capture_output=True, text=True, errors="replace",
                             timeout=CHECK_SECONDS, check=False,
                             env={"S3_ENDPOINT": server.endpoint, "S3_ACCESS_KEY": ACCESS_KEY,
                                  "S3_SECRET_KEY": SECRET_KEY})
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_seaweedfs(self):
        self.check(SeaweedFs())

    def test_minio(self):
        self.check(Minio())


if __name__ == "__main__":
    harness.main()
