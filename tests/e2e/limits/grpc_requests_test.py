"""The largest, most repetitive and most compressed request of every gRPC method and HTTP route leave a node serving."""

import contextlib
import gzip
import importlib
import ssl
import sys

import harness
from grpc_tools import protoc
from harness import wait_until
from small_nodes import MIB, USERS, Grpc, SmallNodes, basic, field, scratch, tls_socket

GENERATED = scratch()
assert protoc.main(["protoc", f"-I{harness.ROOT}", f"--python_out={GENERATED}", "proto/admin.proto",
                    "proto/admin_service.proto"]) == 0
sys.path.insert(0, GENERATED)
ADMIN = importlib.import_module("proto.admin_pb2")
SERVICE = importlib.import_module("proto.admin_service_pb2").DESCRIPTOR.services_by_name["AdminService"]

CALL = "/barnabas.AdminService/Call"
OPEN_METHODS = ["/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/Watch",
                "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"]
NODE_METHODS = ["/barnabas.RaftService/Stream", "/barnabas.ControllerService/Session"]
ROUTES = ["/metrics", "/healthz/live", "/healthz/ready", "/healthz/startup", "/"]
MOST_BYTES, MOST_ENTRIES = 15 * MIB, 99_000
BOMB = gzip.compress(bytes(256 * MIB), 6)


def repeated_fields(message, seen=()):
    for one in message.fields:
        if one.is_repeated:
            yield (one,)
        if one.message_type and one.message_type not in seen:
            yield from ((one, *rest) for rest in repeated_fields(one.message_type, (*seen, message)))


def nested(path, data):
    for one in reversed(path):
        data = field(one.number, data)
    return data


def requests_of(message):
    for *outer, last in repeated_fields(message):
        name = ".".join(one.name for one in (*outer, last))
        first_text = next((one for one in last.message_type.fields if one.type == one.TYPE_STRING), None) \
            if last.message_type else last

        def element(text, last=last, first_text=first_text):
            if last.message_type:
                return field(last.number, field(first_text.number, text) if first_text else b"")
            return field(last.number, text if last.type == last.TYPE_STRING else b"\1")

        yield f"{name}: repeats", nested(outer, element(b"calm") * MOST_ENTRIES)
        yield f"{name}: distinct", nested(outer, b"".join(element(b"? %06d" % n) for n in range(MOST_ENTRIES)))
        yield f"{name}: fewer", nested(outer, b"".join(element(b"? %0200d" % n) for n in range(10_000)))
        yield f"{name}: too many", nested(outer, element(b"") * 2_000_000)
        yield f"{name}: long names", nested(outer, b"".join(element(b"%06d" % n * 5000) for n in range(500)))


class GrpcMethods(SmallNodes):
    def send_as_everybody(self, path, what, message, **options):
        for user in USERS:
            with Grpc(self.controller.port, user) as connection:
                connection.call(path, message, **options)
        self.assert_serves(f"{path}, {what}")

    def test_every_admin_method_for_every_user(self):
        for method in SERVICE.methods:
            if method.name in ("Call", "DeleteTopics"):  # Call takes the same messages, and `calm` must stay
                continue
            for what, message in requests_of(method.input_type):
                self.send_as_everybody(f"/{SERVICE.full_name}/{method.name}", what, message)
        for what, message in requests_of(ADMIN.DeleteTopicsRequest.DESCRIPTOR):
            self.send_as_everybody(f"/{SERVICE.full_name}/DeleteTopics", what, message.replace(b"calm", b"none"))

    def test_compressed_requests_inflate_only_to_the_limit(self):
        for path in [CALL, f"/{SERVICE.full_name}/WatchEvents", *OPEN_METHODS, *NODE_METHODS]:
            self.send_as_everybody(path, "compressed", BOMB, gzip=True)
        self.assertIn(b"inflates to more than", self.grpc("operator").call(CALL, BOMB, gzip=True))
        request = ADMIN.AdminRequest(describe_topics={"names": ["calm"]}).SerializeToString()
        answer = ADMIN.AdminAnswer.FromString(self.grpc("operator").call(CALL, gzip.compress(request), gzip=True))
        self.assertEqual([(one.name, one.error.code) for one in answer.describe_topics.topics], [("calm", 0)])

    def test_a_stranger_is_refused_before_its_request_is_read(self):
        stranger = self.grpc(None)
        stream = stranger.begin(CALL, b"", declared=100)
        while not stranger.bodies[stream]:
            stranger.receive()
        self.assertEqual(ADMIN.AdminAnswer.FromString(bytes(stranger.bodies[stream][5:])).error.code, 58)

    def test_a_message_without_end_loses_its_connection(self):
        for path, user in [(CALL, "nobody"), *((path, None) for path in OPEN_METHODS)]:
            self.assertIsNone(self.grpc(user).call(path, bytes(100 * MIB), declared=2**31), path)
            self.assert_serves(path)

    def test_idle_strangers_give_way_and_are_reported(self):
        for _ in range(900):
            self.enterContext(tls_socket(self.controller.port, source="127.0.0.2", protocol="h2"))
        self.assert_serves()
        self.assertEqual(self.grpc(None).call(OPEN_METHODS[0], b""), b"\x08\x01")
        self.assertGreater(self.metric(self.controller, 'barnabas_client_memory_refusals_total{use="connections"}'), 0)
        self.assertIn("127.0.0.2 was refused", self.doctor())


class HttpRoutes(SmallNodes):
    def port_of(self, node):
        return int(self.cluster.metrics_of(node).rsplit(":", 1)[1])

    def test_every_route_refuses_long_headers_and_bodies(self):
        long_parts = {431: "X: " + "x" * 60_000 + "\r\n", 413: f"Content-Length: {1 << 40}\r\n"}
        for node in (self.broker, self.controller):
            for route, user, (status, line) in ((r, u, p) for r in ROUTES for u in USERS for p in long_parts.items()):
                login = f"Authorization: {basic(user)}\r\n" if user else ""
                connection = tls_socket(self.port_of(node))
                with connection, contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                    connection.sendall(f"GET {route} HTTP/1.1\r\n{login}{line}\r\n".encode())
                    self.assertIn(connection.recv(12), (b"HTTP/1.1 %d" % status, b""))
        self.assert_serves()

    def test_idle_connections_do_not_keep_a_probe_out(self):
        for _ in range(100):
            idle = self.enterContext(tls_socket(self.port_of(self.broker), source="127.0.0.2"))
            idle.sendall(b"GET /healthz/live HTTP/1.1\r\n\r\n")
            self.assertEqual(idle.recv(12), b"HTTP/1.1 200")
        wait_until("the probe passes", lambda: self.get(self.broker, "/healthz/live", user=None)[0] == 200, seconds=3)


if __name__ == "__main__":
    harness.main()
