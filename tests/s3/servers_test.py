"""Runs bucket_checks.cc against SeaweedFS and MinIO. `tests/run.sh --full=s3` finds or installs them."""

import base64
import os
import secrets
import shutil
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import harness

ACCESS_KEY, SECRET_KEY = "checks", secrets.token_hex(16) + "/+"
START_SECONDS, CHECK_SECONDS = 120, 240


class Servers(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(prefix="s3-", dir=harness.temporary()))
        self.addCleanup(shutil.rmtree, self.directory)
        (self.directory / "data").mkdir()
        self.port = harness.free_ports(8)
        self.endpoint = f"http://127.0.0.1:{self.port}"

    def start(self, name, arguments, environment):
        program = shutil.which(name, path=os.environ.get("BARNABAS_S3_PATH"))
        if not program:
            self.skipTest(f"{name} is not on PATH, and micromamba did not install it")
        with open(self.directory / "log", "wb") as log:
            self.server = subprocess.Popen([program, *map(str, arguments)], cwd=self.directory, stdout=log, stderr=log,
                                           stdin=subprocess.DEVNULL, env={"HOME": str(self.directory), **environment})
        self.addCleanup(self.server.wait)
        self.addCleanup(self.server.kill)

    def status_of(self, url):
        if self.server.poll() is not None:
            raise harness.Ended((self.directory / "log").read_text(errors="replace")[-3000:])
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5) as response:
                return response.status
        except urllib.error.HTTPError as error:
            return error.code

    def check(self, *ready):
        for url, status in ready:
            harness.wait_until(f"{url} responds with {status}", lambda u=url, s=status: self.status_of(u) == s,
                               START_SECONDS, every=0.2)
        ran = subprocess.run(["tests/s3/bucket_checks"], capture_output=True, text=True, errors="replace",
                             timeout=CHECK_SECONDS, check=False,
                             env={"S3_ENDPOINT": self.endpoint, "S3_ACCESS_KEY": ACCESS_KEY,
                                  "S3_SECRET_KEY": SECRET_KEY})
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_seaweedfs(self):
        ports = [f"-{name}.port{kind}" for name in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
        self.start("weed", ["server", "-dir=data", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
                            "-s3", "-s3.port.iceberg=0", "-volume.max=100", "-master.volumeSizeLimitMB=64",
                            *(f"{flag}={self.port + index}" for index, flag in enumerate(ports))],
                   {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
                    "WEED_S3_SSE_KEY": secrets.token_hex(16)})
        # The S3 port opens before the filer can store a file.
        upload = urllib.request.Request(f"http://127.0.0.1:{self.port + 6}/ready", data=bytes(100_000), method="PUT")
        self.check((self.endpoint, 403), (upload, 201))

    def test_minio(self):
        self.start("minio", ["server", "--address", f"127.0.0.1:{self.port}", "data"],
                   {"MINIO_ROOT_USER": ACCESS_KEY, "MINIO_ROOT_PASSWORD": SECRET_KEY, "MINIO_UPDATE": "off",
                    "MINIO_BROWSER": "off", "MINIO_CALLHOME_ENABLE": "off",
                    "MINIO_KMS_SECRET_KEY": "key:" + base64.b64encode(secrets.token_bytes(32)).decode()})
        self.check((f"{self.endpoint}/minio/health/cluster", 200))


if __name__ == "__main__":
    harness.main()
