"""Runs producers and consumers of two schema versions side by side, then tries an incompatible third version."""

from examples.scaffold.example import Example, check, parse, run, step
from examples.scaffold.servers import Barnabas


def demo(example: Example) -> None:
    v1, v2, v3 = (example.source / f"signup-v{version}.avsc" for version in (1, 2, 3))

    step("Start Barnabas")
    cluster = Barnabas(example)
    durable = ("--replicas", "3", "-c", "min.insync.replicas=2")
    cluster.show("topic", "create", "schemas", "--partitions", 1, *durable, "-c", "cleanup.policy=compact")
    cluster.show("topic", "create", "signups", "--partitions", 3, *durable)

    step("Register version 1, and start a producer and a consumer that use it")
    example.python("registry.py", cluster.bootstrap, "signups", v1).finish()
    old_producer = example.python("produce.py", cluster.bootstrap, v1)
    old_consumer = example.python("consume.py", cluster.bootstrap, v1, "old")
    old_producer.write(['{"id": 1, "name": "Ada"}'])
    example.wait("the record arrives", old_consumer.lines)

    step("Register version 2, which adds `plan` with a default, and start a second producer and consumer")
    example.python("registry.py", cluster.bootstrap, "signups", v2).finish()
    new_producer = example.python("produce.py", cluster.bootstrap, v2)
    new_consumer = example.python("consume.py", cluster.bootstrap, v2, "new")
    new_producer.write(['{"id": 2, "name": "Grace", "plan": "pro"}'])
    old_producer.write(['{"id": 3, "name": "Edsger"}'])
    new_producer.finish()
    old_producer.finish()
    example.wait("the records arrive", lambda: len(old_consumer.lines()) >= 3 and len(new_consumer.lines()) >= 3)
    old, new = sorted(old_consumer.stop()), sorted(new_consumer.stop())
    print("the old consumer read:", *old, "the new consumer read:", *new, sep="\n")
    check("the old consumer ignores the new field", parse(old),
          [{"id": 1, "name": "Ada"}, {"id": 2, "name": "Grace"}, {"id": 3, "name": "Edsger"}])
    check("the new consumer fills in the default", parse(new),
          [{**signup, "plan": plan} for signup, plan in zip(parse(old), ("free", "pro", "free"), strict=True)])

    step("Try version 3, which changes the type of `id` and adds a required `email`")
    registration = example.python("registry.py", cluster.bootstrap, "signups", v3)
    registration.finish(expected_code=1)
    refusal = registration.err.read_text().splitlines()[-1]
    print(refusal)
    check("the registry refuses both changes", "`id` changes" in refusal and "`email` is added" in refusal)
    producer = example.python("produce.py", cluster.bootstrap, v3)
    producer.finish(expected_code=1)
    check("a producer with version 3 does not start", "not registered" in producer.err.read_text())
    check("the topic `schemas` has two versions", len(cluster.read("schemas")), 2)


run(demo)
