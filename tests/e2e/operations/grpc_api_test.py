"""The gRPC admin API, through a generated Python client and grpcurl."""

import importlib
import json
import os
import re
import subprocess
import sys
import tempfile

import grpc
import harness
import secure_clients
import secure_mode
from fetched import HOME, needs
from grpc_tools import protoc
from harness import wait_until
from pages import blocks, read, typed

PAGE = "docs/reference/grpc.md"
GENERATED = tempfile.mkdtemp(dir=harness.temporary())
assert protoc.main(["protoc", f"-I{harness.ROOT}", f"--python_out={GENERATED}", f"--grpc_python_out={GENERATED}",
                    "proto/admin.proto", "proto/admin_service.proto"]) == 0
sys.path.insert(0, GENERATED)
admin = importlib.import_module("proto.admin_pb2")
service = importlib.import_module("proto.admin_service_pb2").DESCRIPTOR.services_by_name["AdminService"]
stubs = importlib.import_module("proto.admin_service_pb2_grpc")


def creation(*names):
    return admin.CreateTopicsRequest(
        topics=[{"name": name, "partitions": 1, "replication_factor": 1} for name in names])


class GrpcApi(harness.ClusterTest):
    brokers = 1

    def setUp(self):
        self.cluster.up()
        self.active = self.cluster.active_controller()
        self.stub = self.connect(self.active)
        wait_until("it is active", lambda: self.stub.DescribeCluster(admin.DescribeClusterRequest(), timeout=5))

    def connect(self, node):
        dial = secure_clients.grpc_channel if secure_mode.ON else grpc.insecure_channel
        channel = dial(f"127.0.0.1:{node.port}", [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)])
        self.addCleanup(channel.close)
        return stubs.AdminServiceStub(channel)

    def failure(self, rpc, request):
        with self.assertRaises(grpc.RpcError) as raised:
            rpc(request, timeout=20)
        return raised.exception

    def test_every_rpc_is_documented_and_reaches_its_handler(self):
        source = read("proto/admin_service.proto")
        for method in service.methods:
            self.assertRegex(source, rf"  //.*\n  rpc {method.name}\(")
            if method.server_streaming or method.name == "TransferLeadership":
                continue
            try:
                getattr(self.stub, method.name)(getattr(admin, method.input_type.name)(), timeout=20)
            except grpc.RpcError as error:
                self.assertIn(error.code().name, ("INVALID_ARGUMENT", "NOT_FOUND", "FAILED_PRECONDITION"), method.name)
                self.assertNotIn("does not know such a request", error.details(), method.name)

    def test_errors_are_status_codes_and_call_is_unchanged(self):
        self.stub.CreateTopics(creation("once"))
        exists = self.failure(self.stub.CreateTopics, creation("once"))
        self.assertEqual(exists.code(), grpc.StatusCode.ALREADY_EXISTS)
        self.assertEqual(dict(exists.trailing_metadata())["barnabas-error-code"], "36")
        self.assertEqual(self.failure(self.stub.CreateTopics, creation("a b")).code(), grpc.StatusCode.INVALID_ARGUMENT)
        self.assertEqual(self.failure(self.stub.DescribeTopics, admin.DescribeTopicsRequest(names=["none"])).code(),
                         grpc.StatusCode.NOT_FOUND)
        partial = self.stub.CreateTopics(creation("once", "twice"))
        self.assertEqual([topic.error.code for topic in partial.topics], [36, 0])
        called = self.stub.Call(admin.AdminRequest(create_topics=creation("once")))
        self.assertEqual(called.create_topics.topics[0].error.code, 36)

        standby = self.connect(next(node for node in self.cluster.of("controller") if node is not self.active))
        wait_until("it knows the leader",
                   lambda: standby.DescribeQuorum(admin.DescribeQuorumRequest()).leader == self.active.number)
        redirect = self.failure(standby.CreateTopics, creation("elsewhere"))
        self.assertEqual((redirect.code(), dict(redirect.trailing_metadata())["barnabas-leader"]),
                         (grpc.StatusCode.UNAVAILABLE, f"127.0.0.1:{self.active.port}"))

    def test_a_name_is_enough_to_create_a_topic(self):
        self.stub.CreateTopics(admin.CreateTopicsRequest(topics=[{"name": "defaults"}]))
        topic = self.stub.DescribeTopics(admin.DescribeTopicsRequest(names=["defaults"])).topics[0]
        self.assertEqual((topic.partition_count, topic.replication_factor), (1, 1))

    def test_made_up_tokens_and_many_copies_of_a_name_are_refused(self):
        requests = [(self.stub.DescribeTopics, admin.DescribeTopicsRequest(names=["a"] * 9)),
                    (self.stub.DescribeConfigs, admin.DescribeConfigsRequest(resources=[{"type": 4}] * 9))]
        for token in ("garbage", "!", "a b!"):
            requests += [(self.stub.DescribeTopics, admin.DescribeTopicsRequest(page_token=token)),
                         (self.stub.ListEvents, admin.ListEventsRequest(page_token=token))]
        for rpc, request in requests:
            self.assertEqual(self.failure(rpc, request).code(), grpc.StatusCode.INVALID_ARGUMENT, request)

    def test_pages_list_each_topic_once_while_topics_are_deleted(self):
        self.stub.CreateTopics(creation(*(f"page-{n}" for n in range(5))))
        expected = [topic.name for topic in self.stub.DescribeTopics(admin.DescribeTopicsRequest()).topics]
        request, listed = admin.DescribeTopicsRequest(page_size=2), []
        while True:
            page = self.stub.DescribeTopics(request)
            self.assertLessEqual(len(page.topics), 2)
            listed += [topic.name for topic in page.topics]
            if not page.next_page_token:
                break
            self.stub.DeleteTopics(admin.DeleteTopicsRequest(topics=[{"name": listed[-1]}]))
            request.page_token = page.next_page_token
        self.assertEqual(listed, expected)

    def test_a_stream_continues_at_the_next_active_controller_without_loss_or_repetition(self):
        request = admin.ListEventsRequest(from_now=True, types=["topic_created"], page_size=1)
        stream = self.stub.WatchEvents(request, timeout=60)
        self.assertEqual(len(next(stream).events), 0)
        self.stub.CreateTopics(creation("s1", "s2", "s3"))
        page = next(stream)
        self.assertEqual([event.topic for event in page.events], ["s1"])
        self.stub.TransferLeadership(admin.TransferLeadershipRequest())
        with self.assertRaises(grpc.RpcError) as ended:
            list(stream)
        self.assertEqual(ended.exception.code(), grpc.StatusCode.UNAVAILABLE)

        self.cluster.barnabas("topic", "create", "s4", "-r", 1)
        request.page_token = page.next_page_token
        stream = self.connect(self.cluster.active_controller()).WatchEvents(request, timeout=60)
        self.assertEqual([next(stream).events[0].topic for _ in range(3)], ["s2", "s3", "s4"])
        self.assertEqual([event["type"] for event in self.cluster.asked("events", "--topic", "s4")["events"]],
                         ["topic_created", "partition_created"])
        # An open stream does not hold up a shutdown.
        self.assertEqual(self.cluster.stop([self.cluster.active_controller()]), [])

    @harness.plaintext_only("it types the page as written")
    def test_the_python_example_finds_the_active_controller(self):
        example = next(text for info, text in blocks(PAGE) if info == "python")
        example = re.sub(r"ipv4:[\d.:,]+", "ipv4:" + self.cluster.controllers, example)
        self.stub.CreateTopics(creation("example"))
        ran = subprocess.run([sys.executable, "-B", "-c", example], cwd=GENERATED, capture_output=True, text=True,
                             timeout=60, check=False, env={**os.environ, "no_proxy": "*", "no_grpc_proxy": "127.0.0.1"})
        self.assertIn("example", ran.stdout.split(), ran.stderr)

    @harness.plaintext_only("it types the page as written")
    @needs("grpcurl")
    def test_the_grpcurl_examples(self):
        printed = []
        for command, _ in typed(PAGE):
            if not command.startswith("grpcurl"):
                continue
            ran = subprocess.run(["bash", "-c", command.replace("127.0.0.1:9640", f"127.0.0.1:{self.active.port}")],
                                 env={**os.environ, "PATH": HOME + ":" + os.environ["PATH"]},
                                 capture_output=True, text=True, timeout=60, check=False)
            printed.append(ran.stdout)
            self.assertEqual(ran.returncode, 68 if "WatchEvents" in command else 0, ran.stderr)  # 68: -max-time
        described, created, verdict, events = printed
        self.assertEqual(described.count("  rpc "), len(service.methods))
        self.assertEqual(json.loads(created)["topics"][0]["partitions"], 3)
        self.assertTrue(json.loads(verdict)["allowed"])
        self.assertIn("topic_created", events)


if __name__ == "__main__":
    harness.main()
