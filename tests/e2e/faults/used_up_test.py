"""Clients that use up a broker's connections do not lock out its followers, and show in status."""

import socket

import harness
from harness import wait_until


class SingleListener(harness.ClusterTest):
    """Clients and brokers share one listener and one address."""

    controllers, brokers = 1, 3

    def shown(self):
        return self.cluster.barnabas("status", check=False).stdout

    def followers_rejoin(self, key, condition):
        leader = self.cluster.node("broker", 1)
        self.cluster.barnabas("topic", "create", key, "--assign", "0=1,2,3")
        self.cluster.wait_in_sync(key)
        self.cluster.barnabas("config", "set", f"{key}=1", "--node", "1", "--yes")
        self.addCleanup(self.cluster.barnabas, "config", "set", "--unset", key, "--node", "1", "--yes")

        def leak():
            for _ in range(5):
                self.enterContext(socket.create_connection(("127.0.0.1", leader.port)))

        wait_until("status names the limit", lambda: leak() or condition in self.shown(), every=1)
        for number in (2, 3):
            follower = self.cluster.node("broker", number)
            self.cluster.stop([follower])
            leak()
            self.cluster.restart(follower)
            self.cluster.wait_in_sync(key)
        self.assertEqual(self.cluster.leader(key), 1)

    def test_the_limit_of_the_broker(self):
        self.followers_rejoin("max.connections", "broker 1: connections_full: connections (")

    def test_the_limit_of_an_address(self):
        self.followers_rejoin("max.connections.per.ip", "broker 1: limit_reached: connections_per_ip (")


if __name__ == "__main__":
    harness.main()
