"""Apache Kafka of any version since 2.2, as a side of a mirror."""

import concurrent.futures
import tempfile
from pathlib import Path

import harness
from mirrorcase import SECONDS, SETTINGS, Side, wait

# isort: split
import apache_kafka  # harness puts it on the path


def java(jars, heap="256m"):
    return ["java", *apache_kafka.QUICK_START, f"-Xmx{heap}", f"-Djava.io.tmpdir={harness.temporary()}",
            "-cp", f"{jars}/*"]


class ApacheCluster(Side):
    """Broker 1 is also the controller, unless the cluster uses ZooKeeper."""

    def __init__(self, jars, add_cleanup, brokers=1, zookeeper=False, heap="256m"):
        directory, port = Path(tempfile.mkdtemp(dir=harness.temporary())), harness.free_ports(brokers + 1)

        def new_server(name):
            server = apache_kafka.Server(java(jars, heap), directory / f"{name}.log", harness.Ended)
            add_cleanup(server.kill)
            return server

        common = {**SETTINGS, "log.cleaner.backoff.ms": 500, "log.cleaner.dedupe.buffer.size": 4 << 20,
                  "offsets.topic.replication.factor": brokers, "transaction.state.log.replication.factor": brokers,
                  "transaction.state.log.min.isr": 1}
        self.servers, self.files = {}, {}
        for number in range(1, brokers + 1):
            own = {"listeners": f"PLAINTEXT://127.0.0.1:{port + number}", "log.dirs": directory / f"data-{number}"}
            if zookeeper:
                own |= {"broker.id": number, "zookeeper.connect": f"127.0.0.1:{port}",
                        "zookeeper.session.timeout.ms": 40_000, "zookeeper.connection.timeout.ms": 1000 * SECONDS}
            else:
                own |= {"node.id": number, "process.roles": "broker", "controller.listener.names": "CONTROLLER",
                        "controller.quorum.voters": f"1@127.0.0.1:{port}", "broker.session.timeout.ms": 30_000}
                if number == 1:
                    own["process.roles"] += ",controller"
                    own["listeners"] += f",CONTROLLER://127.0.0.1:{port}"
            self.files[number] = apache_kafka.write_properties(directory / f"{number}.properties", common | own)
            self.servers[number] = new_server(number)
        if zookeeper:
            settings = apache_kafka.write_properties(directory / "zoo.cfg", {
                "dataDir": directory / "zookeeper", "clientPort": port, "clientPortAddress": "127.0.0.1",
                "admin.enableServer": "false", "forceSync": "no"})
            new_server("zookeeper").start(settings, main="org.apache.zookeeper.server.ZooKeeperServerMain")
        else:
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(apache_kafka.Server.format, self.servers.values(), self.files.values()))
        self.started = "[KafkaServer id={}] started" if zookeeper else "Kafka Server started"
        super().__init__(",".join(f"127.0.0.1:{port + number}" for number in self.servers))

    def up(self):
        stopped = [number for number, server in self.servers.items() if not server.alive()]
        for number in stopped:
            self.servers[number].start(self.files[number])
        for number in stopped:
            self.servers[number].wait_until_started(3 * SECONDS, self.started.format(number))
        wait("Apache Kafka has all brokers",
             lambda: len(self.admin.list_topics(timeout=10).brokers) == len(self.servers))
