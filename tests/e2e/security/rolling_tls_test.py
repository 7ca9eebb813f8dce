"""Secures a running plaintext cluster by the steps of docs/guide/security.md, under load."""

import harness
from harness import wait_until
from tls_cluster import TlsCluster, TlsTest


class Migrating(TlsCluster):
    """Starts without TLS. Each broker has a second port for its SSL listener."""

    def __init__(self, *sizes_and_settings):
        super().__init__(*sizes_and_settings)
        self.cli_flags, self.clients_use_tls = [], False
        self.first_tls_port = harness.free_ports(3)

    def security_of(self, node):
        return {}

    def tls_address(self, node):
        return f"127.0.0.1:{self.first_tls_port + node.number - 1}"

    @property
    def bootstrap(self):
        return ",".join(map(self.tls_address, self.of("broker"))) if self.clients_use_tls else super().bootstrap


class Rolling(TlsTest):
    controllers, brokers = 3, 3
    cluster_class = Migrating

    def roll(self, producer, of_controllers, of_brokers):
        cluster = self.cluster
        for node in cluster.nodes:
            cluster.changes[node.name].update((of_brokers if node.role == "broker" else of_controllers)(node))
            self.assertEqual(cluster.stop([node]), [])
            cluster.restart(node)
            wait_until(f"{node.name} is ready", lambda n=node: cluster.ready(n))
            if node.role == "broker":
                for topic in ("before", "after"):
                    cluster.wait_in_sync(topic)
            producer.wait_progress(100)

    def test_no_record_is_lost_and_no_plaintext_is_left(self):
        cluster = self.cluster
        for topic in ("before", "after"):
            cluster.create(topic, partitions=3, min_insync_replicas=2)
        before = self.produce("before", "--rate", "500")
        self.roll(before, lambda node: {**cluster.stores_of(node), "controller.listener.mixed.protocols": "true"},
                  lambda node: {**cluster.stores_of(node),
                                "listeners": f"PLAINTEXT://127.0.0.1:{node.port},SSL://{cluster.tls_address(node)}"})
        written_before = before.finish()

        cluster.clients_use_tls = True
        cluster.cli_flags = [*cluster.flags_of("admin"), "--bootstrap", cluster.bootstrap]
        after = cluster.start_producer("after", self.ledger() + "2", "--rate", "500", *cluster.ledger_flags())
        self.addCleanup(after.abandon)
        to_controllers = {"listener.security.protocol.map": "CONTROLLER:SSL"}
        self.roll(after, lambda _: to_controllers, lambda _: {**to_controllers, "inter.broker.listener.name": "SSL"})
        self.roll(after, lambda _: {"controller.listener.mixed.protocols": None},
                  lambda node: {"listeners": f"SSL://{cluster.tls_address(node)}"})

        self.assert_kept(written_before, self.ledger())
        self.assert_kept(after.finish(), self.ledger() + "2")
        cluster.cli_flags = []
        self.assertIn("speaks TLS", cluster.barnabas("topic", "list", check=False).stderr)


if __name__ == "__main__":
    harness.main()
