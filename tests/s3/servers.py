"""SeaweedFS and MinIO on loopback, with static keys. `tests/run.sh --full=s3` finds or installs them."""

import base64
import hashlib
import hmac
import os
import secrets
import shutil
import subprocess
import tempfile
import time
import unittest
import urllib.error
import urllib.parse
import urllib.request
import xml.etree.ElementTree as ElementTree
from pathlib import Path

import harness

ACCESS_KEY, SECRET_KEY = "checks", secrets.token_hex(16) + "/+"
START_SECONDS = 120
WITHOUT_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Server:
    """The caller must end it with close(). A subclass names the program and its arguments."""

    name = ""

    def __init__(self, parent=None):
        self.program = shutil.which(self.name, path=os.environ.get("BARNABAS_S3_PATH"))
        if not self.program:
            raise unittest.SkipTest(f"{self.name} is not on PATH, and micromamba did not install it")
        self.directory = Path(tempfile.mkdtemp(prefix="s3-", dir=parent or harness.temporary()))
        (self.directory / "data").mkdir()
        self.port = harness.free_ports(8)
        self.endpoint = f"http://127.0.0.1:{self.port}"
        self.encryption_key = secrets.token_bytes(32)
        self.process = None

    def start(self):
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen([self.program, *self.arguments()], cwd=self.directory, stdout=log,
                                            stderr=log, stdin=subprocess.DEVNULL,
                                            env={"HOME": str(self.directory), **self.environment()})
        for url, status in self.ready_when():
            harness.wait_until(f"{url} responds with {status}", lambda u=url, s=status: self.status_of(u) == s,
                               START_SECONDS, every=0.2)

    def stop(self):
        self.process.terminate()
        self.process.wait(START_SECONDS)

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory)

    def status_of(self, url):
        if self.process.poll() is not None:
            raise harness.Ended((self.directory / "log").read_text(errors="replace")[-3000:])
        try:
            with WITHOUT_PROXY.open(url, timeout=5) as response:
                return response.status
        except urllib.error.HTTPError as error:
            return error.code

    def request(self, method, path, query=(), body=None):
        """Sends a request, signed with Signature Version 4. Returns the open response."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        scope = f"{now[:8]}/us-east-1/s3/aws4_request"
        path, query = urllib.parse.quote(path), urllib.parse.urlencode(sorted(query), quote_via=urllib.parse.quote)
        digest = hashlib.sha256(body or b"").hexdigest()
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": now}
        canonical = "\n".join([method, path, query, *(f"{key}:{value}" for key, value in headers.items()), "",
                               ";".join(headers), digest])
        signed = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        signature = f"AWS4{SECRET_KEY}".encode()
        for part in [*scope.split("/"), signed]:
            signature = hmac.digest(signature, part.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, "
                                    f"SignedHeaders={';'.join(headers)}, Signature={signature.hex()}")
        if body is not None:
            headers["content-type"] = "application/octet-stream"
        return WITHOUT_PROXY.open(urllib.request.Request(f"{self.endpoint}{path}?{query}", data=body, method=method,
                                                         headers=headers), timeout=60)

    def create_bucket(self, bucket):
        """Returns the broker settings that tier to it."""
        self.request("PUT", f"/{bucket}").close()
        return {"remote.log.storage.system.enable": "true", "remote.storage.url": f"s3://{bucket}/kafka",
                "remote.storage.s3.endpoint": self.endpoint, "remote.storage.s3.region": "us-east-1",
                "remote.storage.s3.access.key.id": ACCESS_KEY, "remote.storage.s3.secret.access.key": SECRET_KEY}

    def keys(self, bucket):
        found = []
        while True:
            after = [("start-after", found[-1])] if found else []
            with self.request("GET", f"/{bucket}", [("list-type", "2"), *after]) as response:
                page = ElementTree.parse(response)
            found += [key.text for key in page.findall("{*}Contents/{*}Key")]
            if page.findtext("{*}IsTruncated") != "true":
                return found


class SeaweedFs(Server):
    name = "weed"

    def start(self):
        super().start()
        # The first write through the S3 port can take longer than a client's stall limit.
        self.request("PUT", "/ready/object", body=bytes(100_000)).close()

    def arguments(self):
        ports = [f"-{name}.port{kind}" for name in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
        return ["server", "-dir=data", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-s3",
                "-s3.port.iceberg=0", "-volume.max=100", "-master.volumeSizeLimitMB=64", "-volume.preStopSeconds=0",
                *(f"{flag}={self.port + index}" for index, flag in enumerate(ports))]

    def environment(self):
        return {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
                "WEED_S3_SSE_KEY": self.encryption_key[:16].hex()}

    def ready_when(self):
        # The S3 port opens before the filer can store a file.
        upload = urllib.request.Request(f"http://127.0.0.1:{self.port + 6}/ready", data=bytes(100_000), method="PUT")
        return [(self.endpoint, 403), (upload, 201)]


class Minio(Server):
    name = "minio"

    def arguments(self):
        return ["server", "--address", f"127.0.0.1:{self.port}", "data"]

    def environment(self):
        return {"MINIO_ROOT_USER": ACCESS_KEY, "MINIO_ROOT_PASSWORD": SECRET_KEY, "MINIO_UPDATE": "off",
                "MINIO_BROWSER": "off", "MINIO_CALLHOME_ENABLE": "off",
                "MINIO_KMS_SECRET_KEY": "key:" + base64.b64encode(self.encryption_key).decode()}

    def ready_when(self):
        return [(f"{self.endpoint}/minio/health/cluster", 200)]
