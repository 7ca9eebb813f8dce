"""Real consumers on librdkafka's mock cluster: a deadlocked one is replaced, and a live one is not."""

import concurrent.futures
import contextlib
import ctypes
import functools
import importlib
import tempfile
import threading
import time
import types
import unittest
from pathlib import Path
from unittest import mock

import checks
import consumer_process
import final_state
import harness
import history
import kafka_clients
import report
from clients import Clients
from testbed import Stuck
from workloads import group, share, tiered

HUNG_SECONDS = 3
FETCH, NOT_LEADER_OR_FOLLOWER = 1, 6


class MockCluster:
    def __init__(self):
        path = next(word for word in Path("/proc/self/maps").read_text().split() if "/librdkafka" in word)
        self.library = ctypes.CDLL(path)
        self.handle = self.call("mock_cluster_new", self.call("new", 0, None, None, 0), 1)
        self.bootstrap = ctypes.string_at(self.call("mock_cluster_bootstraps", self.handle)).decode()
        self.call("mock_topic_create", self.handle, b"t", 3, 1)
        self.call("mock_group_initial_rebalance_delay_ms", self.handle, 0)

    def call(self, name, *arguments):
        function = self.library[f"rd_kafka_{name}"]
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    @contextlib.contextmanager
    def failing_fetches(self, count=10_000):
        errors = (ctypes.c_int * count)(*[NOT_LEADER_OR_FOLLOWER] * count)
        self.call("mock_push_request_errors_array", self.handle, FETCH, ctypes.c_size_t(count), errors)
        yield
        self.call("mock_clear_request_errors", self.handle, FETCH)


def deadlock_once(task, context):
    """Runs in the consumer's process. Takes the lock of C's stderr, which librdkafka's threads need for logging."""
    if history.History(context.history).events("hung client"):
        return task(context)
    config = {**context.config(), "debug": "metadata,fetch", "topic.metadata.refresh.interval.ms": 200}
    kafka_clients.Context.config = lambda _: config
    threading.Thread(target=task, args=(context,)).start()
    harness.wait_until("the test injects the deadlock", (context.history / "deadlock").exists)
    libc = ctypes.CDLL(None)
    libc.flockfile(ctypes.c_void_p.in_dll(libc, "stderr"))
    threading.Event().wait()


class HungClient(unittest.TestCase):
    def start(self, task, **guarantee):
        self.enterContext(mock.patch.object(consumer_process, "HUNG_SECONDS", HUNG_SECONDS))
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=harness.temporary())))
        self.cluster = MockCluster()
        self.bed = types.SimpleNamespace(history=self.directory, bootstrap=self.cluster.bootstrap,
                                         topics={"t": history.Guarantee(**guarantee)}, cleanup=contextlib.ExitStack(),
                                         poll_until=lambda condition, *_, **__: condition())
        history.write_run(self.directory, self.bed.topics, command="run.sh")
        self.event("start")
        self.event("fault", name="test", text="", began=time.monotonic_ns(), confirmed=True, evidence="")
        self.context = kafka_clients.Context(self.directory, self.bed.bootstrap, "t", self.bed.topics["t"], rate=50)
        self.context.writer("consumer").file.close()
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.addCleanup(self.context.stopping.set)
        self.clients = [pool.submit(kafka_clients.produce, self.context, {}),
                        pool.submit(consumer_process.supervise, self.context, "consumer", task)]

    def event(self, kind, **fields):
        history.add_event(self.directory, "suite", kind, **fields)

    def wait_for(self, client, wanted):
        since, path = time.monotonic_ns(), self.directory / f"t.{client}.ops"
        harness.wait_until(f"{client} makes progress on every partition", lambda: 3 == len(
            {partition for kind, partition, _, at, _, _ in history.operations(path) if kind == wanted and at > since}))

    def stop(self):
        self.context.stopping.set()
        for client in self.clients:
            client.result()

    def judge(self):
        final_state.read_topic(self.bed, "t", 30)
        saved = history.History(self.directory)
        findings = checks.check(saved)
        return report.verdict(saved, findings)[1], report.render(saved, findings)

    def expect_replacement(self, task, **guarantee):
        this = importlib.import_module("hung_client_test")  # the consumer's process has another __main__
        self.start(functools.partial(this.deadlock_once, task), **guarantee)
        progress = history.COMMIT_ACKED if self.context.guarantee.group else history.READ
        self.wait_for("consumer", progress)
        (self.directory / "deadlock").touch()
        harness.wait_until("the hang is recorded", lambda: history.History(self.directory).events("hung client"))
        self.event("healed")
        self.wait_for("producer-1", history.ACK)
        self.wait_for("consumer", history.READ)
        self.wait_for("consumer", progress)
        Clients(self.bed).wait_for_successors(0)
        self.stop()
        line, page = self.judge()  # a successor at another position would skip or repeat reads
        self.assertRegex(line, "^CLEAN: .*, 1 hung client$")
        self.assertRegex(page, r"Hung clients.*rdk:main did not wake for 3 s.*0: \d+, 1: \d+, 2: \d+")

    def test_a_deadlocked_consumer_is_replaced_at_its_position(self):
        self.expect_replacement(kafka_clients.read_all)

    def test_a_deadlocked_tiered_consumer_is_replaced_at_its_position(self):
        self.expect_replacement(tiered.read_late)

    def test_a_deadlocked_group_member_is_replaced(self):
        settings = {"session.timeout.ms": 3000, "heartbeat.interval.ms": 200}
        self.expect_replacement(functools.partial(group.rejoin, name="consumer", lives=[(settings, 600)]), group=True)

    def test_a_successor_must_read_even_if_other_clients_do(self):
        self.start(kafka_clients.read_all)
        with self.context.writer("member-2") as writer:
            writer.add(history.READ, 0)
        self.event("hung client", topic="t", client="member-2", evidence="", positions={})
        self.wait_for("consumer", history.READ)
        with self.assertRaisesRegex(Stuck, "consumed nothing.*t.member-2"):
            Clients(self.bed).wait_for_successors(0)

    def test_a_share_consumer_that_hangs_in_close_is_abandoned_and_counted(self):
        self.start(kafka_clients.read_all)
        released = threading.Event()
        self.addCleanup(released.set)
        with mock.patch.object(share, "ShareConsumer") as consumer, self.context.writer("member") as writer:
            share.Member(self.context, writer).close()
            consumer.return_value.close = released.wait
            with mock.patch.object(share, "CLOSE_SECONDS", 0.1):
                share.Member(self.context, writer).close()
        self.event("healed")
        self.wait_for("producer-1", history.ACK)
        self.wait_for("consumer", history.READ)
        self.stop()
        self.assertRegex(self.judge()[0], "^CLEAN: .*, 1 hung client$")

    def test_a_live_consumer_without_progress_is_a_violation(self):
        self.start(kafka_clients.read_all)
        self.wait_for("consumer", history.READ)
        with self.cluster.failing_fetches():
            time.sleep(2 * HUNG_SECONDS)  # the length of the fault: a hung consumer would be replaced by now
            self.event("healed")
            self.wait_for("producer-1", history.ACK)
            self.stop()
        line, page = self.judge()
        self.assertRegex(line, "^VIOLATION: 3 no progress; .* skipped$")
        self.assertIn("no record was consumed", page)
        self.assertNotIn("Hung clients", page)


if __name__ == "__main__":
    harness.main()
