"""Runs producers and consumers of two schema versions side by side, then tries a bad schema and bad records."""

from examples.scaffold.example import Example, check, parse, run, step
from examples.scaffold.servers import Barnabas


def demo(example: Example) -> None:
    v1, v2, v3 = (example.source / f"signup-v{version}.avsc" for version in (1, 2, 3))

    step("Start Barnabas with its schema registry")
    cluster = Barnabas(example, registry=True)
    servers = (cluster.bootstrap, cluster.registry)
    cluster.show("topic", "create", "signups", "--partitions", 3, "--replicas", 3, "-c", "min.insync.replicas=2",
                 "-c", "confluent.value.schema.validation=true", "-c", "schema.validation.level=strict")

    step("Register version 1, and start a producer and a consumer that use it")
    cluster.show("schema", "register", "signups-value", v1)
    old_producer = example.python("produce.py", *servers, v1)
    old_consumer = example.python("consume.py", *servers, v1, "old")
    old_producer.write(['{"id": 1, "name": "Ada"}'])
    example.wait("the record arrives", old_consumer.lines)

    step("Register version 2, which adds `plan` with a default, and start a second producer and consumer")
    cluster.show("schema", "register", "signups-value", v2)
    new_producer = example.python("produce.py", *servers, v2)
    new_consumer = example.python("consume.py", *servers, v2, "new")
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
    refusal = cluster.refusal("schema", "register", "signups-value", v3, expected_code=10)
    check("the registry refuses both changes", "email" in refusal and "long" in refusal)
    producer = example.python("produce.py", *servers, v3)
    producer.write(['{"id": "4", "name": "Alan", "email": "alan@example.com"}'])
    producer.finish(expected_code=1)
    check("a producer with version 3 fails", "Schema not found" in producer.err.read_text())
    check("the subject has two versions", len(cluster.json("schema", "list", "signups-value")["versions"]), 2)

    step("Send records without a serializer: plain JSON, and Avro that ends before `name`")
    for record in ('{"id": 5, "name": "Barbara"}', "\0\0\0\0\1\2"):
        check("the broker refuses the record", "validate" in cluster.refusal("produce", "signups", lines=[record]))
    check("the topic has only the three good records", len(cluster.read("signups", "%k")), 3)


run(demo)
