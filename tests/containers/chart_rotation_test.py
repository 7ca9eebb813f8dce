"""A new generated CA and a new password for the nodes, under a checked load."""

import concurrent.futures
import socket
import ssl
import sys

import harness
from kubecase import ORDERS, RELEASED_CHART, KubernetesTest


class Rotation(KubernetesTest):
    def rotate(self, ca, password, **options):
        return self.helm("upgrade", "--timeout=20m", **options,
                         security={"tls": {"caGeneration": ca}, "nodePasswordGeneration": password})

    def interrupt(self, step, ca, password):
        """Kills the Job when it announces the step."""
        earlier = self.pod("after")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upgrade = pool.submit(self.rotate, ca, password, check=False)
            self.wait(step, lambda: upgrade.done() or (self.pod("after") is not earlier and step in self.hook_log()))
            self.assertFalse(upgrade.done(), self.hook_log())
            self.pod("after").container.kill()
            self.assertNotEqual(upgrade.result().returncode, 0)
        self.wait_settled()

    def assert_trusted_with(self, ca):
        tls = ssl.create_default_context(cadata=ca)
        tls.verify_flags |= ssl.VERIFY_X509_STRICT
        for pod in self.nodes():
            with socket.create_connection((pod.network.address, 9700), 30) as connection:
                tls.wrap_socket(connection, server_hostname="localhost").close()

    def accepts(self, user, password):
        """Whether the controllers and the brokers accept the login."""
        container = self.pod("broker-0").container
        login = ("-X", f"sasl.username={user}", "-X", f"sasl.password={password}")
        return {container.execute("barnabas", *words, *login, "--timeout=5s").returncode == 0
                for words in (("user", "list"), ("group", "list"))}

    def assert_only_password(self, password, earlier):
        logins = ("node", earlier), ("node_b", earlier), ("node", password)
        self.assertEqual([self.accepts(*login) for login in logins], [{False}, {False}, {True}])
        self.assertEqual([user["name"] for user in self.barnabas("user", "list")["users"]], ["admin", "shop"])

    def test_new_ca(self):
        self.enterContext(self.second_release())
        self.helm("install", **ORDERS)
        self.wait_settled()
        load, pods, cas = self.start_load(), self.nodes(), [self.secret("kafka-ca")]

        self.interrupt("waiting until every node has reloaded", 1, 0)
        cas.append(self.secret("kafka-ca"))
        self.assertEqual(self.secret("kafka-tls")["ca.crt"], cas[0]["ca.crt"] + cas[1]["ca.crt"])
        self.rotate(2, 0)
        cas.append(self.secret("kafka-ca"))
        self.assertEqual(len({ca["ca.key"] for ca in cas}), 3)
        self.assertEqual(self.secret("kafka-tls")["ca.crt"], cas[2]["ca.crt"])
        for ca in cas:
            self.assert_trusted_with(ca["ca.crt"])
        self.tool("helm", "rollback", "kafka", 1)
        self.assertEqual((self.secret("kafka-ca"), self.nodes()), (cas[2], pods))

        # The other nodes have run since the first CA, and must connect again.
        for name in ("broker-0", f"controller-{self.barnabas('quorum', 'status')['leader']}"):
            self.tool("kubectl", "delete", f"pod/kafka-{name}")
            self.wait_settled()
        load.check()

    def test_new_password(self):
        self.enterContext(self.second_release())
        self.helm("install", **ORDERS)
        self.wait_settled()
        load, first = self.start_load(), self.secret("kafka-node")["password"]
        self.assertEqual(self.accepts("node", first), {True})

        self.interrupt("restarting the brokers to accept", 1, 1)
        second = self.secret("kafka-node")["password"]
        self.interrupt("restarting all nodes to use", 1, 1)
        self.rotate(1, 1)
        self.assert_only_password(second, earlier=first)
        pods = self.nodes()
        self.rotate(1, 1)
        self.assertEqual((self.secret("kafka-node")["password"], self.nodes()), (second, pods))
        load.check()
        self.assertEqual([pod.name for pod in self.pods()
                          if pod.spec["name"] in ("broker", "controller") and pod.exit_codes not in ([], [0])], [])
        print(f"\nacks=all waited at most {load.take_longest_wait():.1f} s", file=sys.stderr)

    def test_rollback_to_the_release_during_a_change(self):
        self.helm("install", chart=RELEASED_CHART, image={"tag": self.kubelet.image.name.partition(":")[2]},
                  single=True, **ORDERS)
        self.rotate(0, 1)
        first = self.secret("kafka-node")["password"]
        self.interrupt("to use the new password as node_b", 0, 2)
        self.tool("helm", "rollback", "kafka", 1, "--timeout=20m")
        self.wait_settled()
        self.rotate(0, 2)
        self.wait_settled()
        self.assert_only_password(self.secret("kafka-node")["password"], earlier=first)


if __name__ == "__main__":
    harness.main()
