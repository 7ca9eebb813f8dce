"""Steps that several suites use."""

from confluent_kafka import Producer

FIRST_TIMESTAMP = 1_700_000_000_000  # 2023-11-14T22:13:20Z


def topic(name, partitions=1, records=0, options=""):
    """Creates a topic. Each partition gets `records` records, one hour apart."""
    def step(side):
        layout = "" if "--replica-assignment" in options else f"--partitions {partitions}"
        side.run(f"kafka-topics --create --topic {name} {layout} --config retention.ms=-1 {options}")
        if not records:
            return
        producer = Producer({"bootstrap.servers": side.bootstrap, "batch.num.messages": 1})
        producer.list_topics(name, timeout=30)
        for partition in range(partitions):
            for i in range(records):
                producer.produce(name, f"value-{i}", f"key-{i}", partition, timestamp=FIRST_TIMESTAMP + i * 3_600_000)
        assert producer.flush(30) == 0
    return step


def allow(operation, resource):
    return f"kafka-acls --add --allow-principal User:alice --operation {operation} {resource}"


def commit(group, topics, offset):
    return f"kafka-consumer-groups --reset-offsets --execute --group {group} --topic {topics} --to-offset {offset}"


def member(group, name, *properties):
    """Starts a consumer that commits nothing, and waits for its assignment."""
    def step(side):
        flags = "".join(f" --command-property {each}" for each in ("enable.auto.commit=false", *properties))
        process = side.spawn(f"kafka-console-consumer --topic {name} --group {group}{flags}")
        side.wait_for("kafka-consumer-groups --list --state Stable", rf"\n{group} ")
        side.wait_for(f"kafka-consumer-groups --describe --members --verbose --group {group}", f"{name}:0")
        process.kill()  # it stays a member until its session ends
    return step


def stop_broker(node):
    def step(side):
        side.nodes[node].stop()
        side.wait_for("kafka-cluster list-endpoints --include-fenced-brokers", rf"\n{node} .* fenced")
    return step
