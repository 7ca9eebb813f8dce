"""The network swallows everything for a while, as a switch that is restarted does: no process hears
that a connection has ended, and TCP tries again later and later."""

import os
import subprocess
import time

import harness

# Beyond the seventh retransmission of Linux, 25 s after the first packet that was lost; the next one
# comes after 51 s.
SILENT = 28


def can_drop():
    return subprocess.run(["nft", "add", "table", "inet", "silence"], capture_output=True,
                          check=False).returncode == 0


class SilentNetwork(harness.ClusterTest):
    brokers = 1

    def setUp(self):
        # Only ever in a network of its own: this one drops everything.
        if not os.environ.get("BARNABAS_OWN_NETWORK") or not can_drop():
            self.skipTest("needs a network of its own, and nft")
        self.addCleanup(self.nft, "delete table inet silence")

    def nft(self, rule):
        subprocess.run(["nft", rule], check=True)

    def test_controllers_find_each_other_as_soon_as_the_network_is_back(self):
        self.cluster.create("before", replicas=1)
        self.nft("add chain inet silence input { type filter hook input priority 0; policy drop; }")
        healed = time.monotonic() + SILENT
        harness.wait_until("the outage is over", lambda: time.monotonic() >= healed, SILENT + 5, 0.2)
        self.nft("delete chain inet silence input")
        self.cluster.barnabas("topic", "create", "after", "-p", "1", "-r", "1", "--timeout", "60s")
        took = time.monotonic() - healed
        print(f"a topic was created {took:.1f} s after the network was back")
        self.assertLess(took, 12)


if __name__ == "__main__":
    harness.main()
