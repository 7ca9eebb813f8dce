"""An overload without a fault: producers saturate the processors. All brokers suffer alike, so none may be demoted."""

import json
import os
import random
import subprocess
import sys

from history import Guarantee
from host import DIES_WITH_SUITE
from kafka_clients import Context
from testbed import NODES_PER_ROLE, Testbed

from faults import Effect, Fault, Gray, Steps
from faults.moves import insist

PARTITIONS = 12
MAX_RECORDS = 2_000_000  # of all producers; at 70 bytes each, they fit on the suite's smallest disk
# One request per record costs the most CPU for each stored byte. It reads its settings from stdin, stops when stdin
# closes, and prints the number of acknowledged records. After its last record it still keeps a processor busy.
FLOOD = """
import json, select, sys
from confluent_kafka import Producer
topic, partitions, most = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
producer = Producer(json.loads(sys.stdin.readline()) | {"linger.ms": 0, "batch.num.messages": 1, "log_level": 3})
sent, outcomes = 0, []
while not select.select([0], [], [], 0)[0]:
    if len(producer) < 500 and sent < most:
        producer.produce(topic, b"x", partition=sent % partitions, on_delivery=lambda error, _: outcomes.append(error))
        sent += 1
    producer.poll(0)
print(outcomes.count(None))
producer.purge()
producer.poll(0)
"""


def overload(bed: Testbed, rng: random.Random) -> Steps:
    topic, count = f"overload-{rng.getrandbits(32)}", len(os.sched_getaffinity(0))
    insist(bed, "topic", "create", topic, "-p", PARTITIONS, "-r", NODES_PER_ROLE, "--if-not-exists")
    command = [*DIES_WITH_SUITE, sys.executable, "-c", FLOOD, topic, str(PARTITIONS), str(MAX_RECORDS // count)]
    producers = [subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
                                  start_new_session=True) for _ in range(count)]
    settings = Context(bed.history, bed.bootstrap, topic, Guarantee()).config()
    for producer in producers:
        assert producer.stdin
        bed.cleanup.callback(producer.wait)
        bed.cleanup.callback(producer.kill)
        producer.stdin.write(f"{json.dumps(settings)}\n".encode())
    yield f"started {count} producers that send as many requests as they can"
    acknowledged = sum(int(producer.communicate()[0] or 0) for producer in producers)
    insist(bed, "topic", "delete", topic, "--purge", "--if-exists", "--yes")
    yield Effect(acknowledged > 0, f"{acknowledged:,} more requests were acknowledged")


FAULTS = [Fault("gray-overload", overload, gray=Gray.NO_DEMOTION)]
