"""A generated client of the gRPC admin API. It costs far less than a process of the CLI for each request."""

import base64
import importlib
import sys
from pathlib import Path
from typing import Any

import grpc
import harness
from grpc_tools import protoc
from security import ADMIN
from testbed import Testbed

NOT_CONTROLLER = 41


class AdminApi:
    def __init__(self, bed: Testbed) -> None:
        generated = bed.path / "generated"
        generated.mkdir()
        if protoc.main(["protoc", f"-I{harness.ROOT}", f"--python_out={generated}", "proto/admin.proto"]) != 0:
            raise RuntimeError("protoc failed on proto/admin.proto")
        sys.path.insert(0, str(generated / "proto"))
        self.messages = importlib.import_module("admin_pb2")
        self.login = [("authorization", "Basic " + base64.b64encode(f"{ADMIN}:{bed.password}".encode()).decode())]
        tls = grpc.ssl_channel_credentials(Path(bed.security.store("ca")).read_bytes())
        self.channels = [grpc.secure_channel(f"{node.address}:{node.port}", tls, [("grpc.enable_http_proxy", 0)])
                         for node in bed.of("controller")]

    def call(self, seconds: float, **fields: Any) -> Any:
        """The response of the active controller to an AdminRequest, or the last refusal."""
        request = self.messages.AdminRequest(**fields).SerializeToString()
        for _ in range(len(self.channels)):
            send = self.channels[0].unary_unary("/barnabas.AdminService/Call")
            response = self.messages.AdminAnswer.FromString(send(request, timeout=seconds, metadata=self.login))
            if response.error.code != NOT_CONTROLLER:
                break
            self.channels.append(self.channels.pop(0))
        return response
