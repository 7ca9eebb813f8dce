"""A secured cluster whose nodes have the memory budget of a 512 MiB container, and its users."""

import base64
import contextlib
import http.client
import os
import re
import socket
import struct
import tempfile

import harness
import secure_clients
import secure_mode
import wire
from schemas import Decoder, Encoder, uvarint

MIB = 1 << 20
CAP = 512 * MIB
# A stranger has no login, `nobody` has no ACL, and `operator` may do everything but act as a broker.
USERS = (None, "nobody", "operator")


def basic(user):
    return "Basic " + base64.b64encode(f"{user}:{secure_clients.PASSWORD}".encode()).decode()


def tls_socket(port, source="127.0.0.1", protocol=None):
    context = secure_clients.tls_context()
    if protocol:
        context.set_alpn_protocols([protocol])
    plain = socket.create_connection(("127.0.0.1", port), timeout=60, source_address=(source, 0))
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return context.wrap_socket(plain, server_hostname="localhost")


def zstd_zeros(size):
    """A batch of one record of `size` zeros, in four bytes for each 128 KiB."""
    def block(kind, length, is_last=False):
        return (length << 3 | kind << 1 | is_last).to_bytes(3, "little")

    head = b"\0\0\0" + wire.varint(-1) + wire.varint(size)
    head = wire.varint(len(head) + size + 1) + head
    return wire.batch(b"\x28\xb5\x2f\xfd\0\x58" + block(0, len(head)) + head
                      + (block(1, 1 << 17) + b"\0") * (size >> 17) + block(0, 1, True) + b"\0", codec=4)


class Kafka(wire.Connection):
    def __init__(self, port, user):
        self.socket = tls_socket(port)
        self.stream = self.socket.makefile("rb")
        if user:
            self.log_in("PLAIN", f"\0{user}\0{secure_clients.PASSWORD}")

    def __exit__(self, *_):
        self.stream.close()
        self.socket.close()

    def _read(self, length):
        data = self.stream.read(length)
        return data if len(data) == length else None

    def exchange(self, request):
        """The response, or None if the broker closes the connection."""
        try:
            return self.ask(request)
        except TimeoutError:
            raise
        except OSError:
            return None

    def call(self, api, version, values):
        frame = self.exchange(Encoder(api, version).request(values))
        return frame and Decoder(api, version, frame).response


class Grpc:
    """As much of HTTP/2 as a client needs that does not finish its requests, or compresses them itself."""

    def __init__(self, port, user):
        self.socket = tls_socket(port, protocol="h2")
        self.stream = self.socket.makefile("rb")
        self.login = {"authorization": basic(user)} if user else {}
        self.last, self.initial, self.windows, self.bodies, self.ends = -1, 65535, {0: 65535}, {}, {}
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.put(4, 0, 0, struct.pack(">HI", 4, 2**31 - 1))
        self.put(8, 0, 0, struct.pack(">I", 2**30))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stream.close()
        self.socket.close()

    def put(self, kind, flags, stream, data):
        self.socket.sendall(len(data).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + data)

    def receive(self):
        head = self.stream.read(9)
        if len(head) < 9:
            raise ConnectionError("the controller closed the connection")
        kind, flags, stream = struct.unpack(">BBI", head[3:])
        data = self.stream.read(int.from_bytes(head[:3], "big"))
        if kind == 0:
            self.bodies[stream] += data
        elif kind == 8:
            self.windows[stream] += int.from_bytes(data, "big")
        elif kind in (4, 6) and not flags & 1:
            size = dict(struct.iter_unpack(">HI", data)).get(4, self.initial) if kind == 4 else self.initial
            self.windows = {one: left + (size - self.initial if one else 0) for one, left in self.windows.items()}
            self.initial = size
            self.put(kind, 1, 0, data if kind == 6 else b"")
        if kind == 3 or (kind in (0, 1) and flags & 1):
            self.ends.setdefault(stream, data)

    def begin(self, path, message, gzip=False, declared=None):
        """With `declared`, the message claims that length and stays unfinished."""
        self.last = stream = self.last + 2
        self.windows[stream], self.bodies[stream] = self.initial, bytearray()
        headers = {":method": "POST", ":scheme": "https", ":path": path, ":authority": "localhost", "te": "trailers",
                   "content-type": "application/grpc", **({"grpc-encoding": "gzip"} if gzip else {}), **self.login}
        self.put(1, 4, stream, b"".join(bytes([0, len(key)]) + key.encode() + bytes([len(value)]) + value.encode()
                                        for key, value in headers.items()))
        rest = memoryview(struct.pack(">?I", gzip, declared or len(message)) + message)
        while rest and stream not in self.ends:
            size = min(len(rest), 16384, self.windows[0], self.windows[stream])
            if size <= 0:
                self.receive()
                continue
            self.put(0, int(size == len(rest) and not declared), stream, bytes(rest[:size]))
            rest = rest[size:]
            self.windows[0] -= size
            self.windows[stream] -= size
        return stream

    def call(self, path, message, **options):
        """The first response or else the trailers, or None if the controller closes the connection."""
        try:
            stream = self.begin(path, message, **options)
            while stream not in self.ends and not self.bodies[stream]:
                self.receive()
            return bytes(self.bodies[stream][5:]) or self.ends.get(stream, b"")
        except TimeoutError:
            raise
        except OSError:
            return None


def field(number, data):
    """A length-delimited field of a Protocol Buffers message."""
    return uvarint(number << 3 | 2) + uvarint(len(data)) + data


class SmallNodes(harness.ClusterTest):
    """`app` is the well-behaved client. The topic `flood` is for the others."""

    @classmethod
    def setUpClass(cls):
        budget = {"client.memory.max.bytes": CAP // 2}
        cls.cluster = secure_mode.secured(harness.Barnabas)(
            1, 1, {**budget, "auto.create.topics.enable": "false", "group.initial.rebalance.delay.ms": 0,
                   **cls.settings}, budget)
        cls.addClassCleanup(cls._end)
        cls.cluster.up()
        cls.broker, cls.controller = cls.cluster.node("broker", 1), cls.cluster.node("controller", 1)
        cls.cluster.barnabas("user", "add", "nobody", stdin=secure_clients.PASSWORD)
        for topic in ("calm", "flood"):
            cls.cluster.create(topic, replicas=1)

    def kafka(self, user):
        return self.enterContext(Kafka(self.broker.port, user))

    def grpc(self, user):
        return self.enterContext(Grpc(self.controller.port, user))

    def get(self, node, path, user="operator"):
        connection = http.client.HTTPSConnection(self.cluster.metrics_of(node), context=secure_clients.tls_context(),
                                                 timeout=20)
        with contextlib.closing(connection):
            connection.request("GET", path, headers={"Authorization": basic(user)} if user else {})
            response = connection.getresponse()
            return response.status, response.read().decode()

    def metric(self, node, sample):
        return float(re.search(f"^{re.escape(sample)} (.*)$", self.get(node, "/metrics")[1], re.M)[1])

    def doctor(self):
        return self.cluster.barnabas("doctor", self.cluster.bootstrap, check=False).stdout

    def produce_to(self, connection, topic, *batches):
        response = connection.call("Produce", 9, {"acks": -1, "timeoutMs": 30_000, "topicData": [
            {"name": topic, "partitionData": [{"records": batch} for batch in batches]}]})
        return response and [one["errorCode"] for one in response["responses"][0]["partitionResponses"]]

    def assert_serves(self, what=""):
        """Both nodes have stayed under the cap, and a well-behaved client reaches both."""
        for node in (self.broker, self.controller):
            self.assertTrue(node.alive(), f"{node.name} has ended: {what}")
            with open(f"/proc/{node.pid}/status", encoding="ascii") as status:
                peak = int(re.search(r"VmHWM:\s*(\d+)", status.read())[1]) << 10
            self.assertLess(peak, CAP, f"{node.name}: {what}")
        with Kafka(self.broker.port, "app") as calm:
            self.assertEqual(self.produce_to(calm, "calm", wire.batch(wire.record(b"calm"))), [0], what)
            created = calm.call("CreateTopics", 7, {"validateOnly": True, "timeoutMs": 30_000, "topics": [
                {"name": "new", "numPartitions": 1, "replicationFactor": 1}]})
            self.assertEqual(created["topics"][0]["errorCode"], 0, what)

    def tearDown(self):
        super().tearDown()
        # A slow machine needs over a second for the largest admin requests, and the broker then connects again.
        controller = self.cluster.log_of(self.controller)
        self.assertLessEqual(controller.count("the link of broker 1 has closed"),
                             self.cluster.log_of(self.broker).count(": it does not respond; looking for the active"))
        self.assertNotIn("is fenced", controller)


def scratch():
    return tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))
