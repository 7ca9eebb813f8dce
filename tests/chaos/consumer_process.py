"""Runs a consumer in its own process, and replaces it if librdkafka deadlocks (docs/guide/chaos.md#hung-clients).

A thread would not do: a deadlocked consumer cannot be closed, and some of its calls hold Python's global lock.
"""

import os
import pickle
import subprocess
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

import history
from host import DIES_WITH_SUITE
from thread_watch import ThreadWatch

if TYPE_CHECKING:
    from kafka_clients import Context

HUNG_SECONDS = 10
COMMAND = [*DIES_WITH_SUITE, sys.executable, "-B", str(Path(__file__).with_name("consumer_main.py"))]


def wait_for_exit_or_hang(child: subprocess.Popen[bytes], stopping: threading.Event) -> list[str]:
    """Returns the stopped threads of a hung child, and nothing if it has exited."""
    assert child.stdin
    watch = ThreadWatch(child.pid, samples=HUNG_SECONDS)
    while True:
        if stop := stopping.wait(1):
            child.stdin.close()
        try:
            child.wait(1 if stop else 0)
            return []
        except subprocess.TimeoutExpired:
            if threads := watch.sample():
                return threads


def supervise(context: Context, client: str, task: Callable[[Context], None]) -> None:
    """Runs `task` until the workload stops. It must be picklable, and resume where an earlier process ended."""
    while not context.stopping.is_set():
        with subprocess.Popen(COMMAND, stdin=subprocess.PIPE, bufsize=0) as child:
            assert child.stdin
            try:
                pickle.dump((context, task), child.stdin)
                threads = wait_for_exit_or_hang(child, context.stopping)
            finally:
                child.kill()
        if not threads:
            if child.returncode != 0:
                print(f"{client} exited with status {child.returncode}", flush=True)
                os._exit(max(child.returncode, 1))
            return
        history.add_event(context.history, f"{context.topic}.{client}", "hung client", topic=context.topic,
                          client=client, evidence=f"{', '.join(threads)} did not wake for {HUNG_SECONDS} s",
                          positions=history.Positions(context.history, context.topic, client).read())
