"""Delays and reorders the packets that other nodes and the clients send to a node.

Many kernels lack netem, so a route diverts the packets to a TUN device. A thread holds them, and then
passes them on through a raw socket that is bound to the node's link.
"""

import fcntl
import heapq
import os
import random
import select
import socket
import struct
import threading
import time

from host import run
from network import CLIENTS
from testbed import Server, Testbed

from faults import Effect, Fault, Steps

DEVICE = "delay"
SOURCE_TABLE = "77"  # a routing table for the packets of one node
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
MAX_PACKET_BYTES = 2048
MAX_HELD_PACKETS = 20_000


class Relay(threading.Thread):
    def __init__(self, node: Server, seconds: float, rng: random.Random) -> None:
        super().__init__(daemon=True)
        self.node, self.seconds, self.rng = node, seconds, rng
        self.relayed, self.stopping = 0, False
        self.device = open("/dev/net/tun", "r+b", buffering=0)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN_NO_PI))
        self.link = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        self.link.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, node.name.encode())
        run("ip", "link", "set", DEVICE, "up")

    def run(self) -> None:
        held: list[tuple[float, bytes]] = []
        while held or not self.stopping:
            if select.select([self.device], [], [], 0.005)[0]:
                packet = os.read(self.device.fileno(), MAX_PACKET_BYTES)
                if packet[0] >> 4 == 4 and len(held) < MAX_HELD_PACKETS:  # IPv4
                    heapq.heappush(held, (time.monotonic() + self.seconds * self.rng.uniform(0.8, 1.2), packet))
            while held and held[0][0] <= time.monotonic():
                try:
                    self.link.sendto(heapq.heappop(held)[1], (self.node.address, 0))
                    self.relayed += 1
                except PermissionError:  # an overlapping partition dropped it
                    pass

    def close(self) -> None:
        self.device.close()
        self.link.close()


def delay(bed: Testbed, rng: random.Random) -> Steps:
    node, milliseconds = bed.pick(rng, "leader", "controller"), rng.choice([50, 200, 1000])
    return delay_to(node, milliseconds, rng)


def delay_to(node: Server, milliseconds: int, rng: random.Random, source: Server | None = None) -> Steps:
    """With a `source`, only its packets are delayed."""
    relay = Relay(node, milliseconds / 1000, rng)
    relay.start()
    route = [f"{node.address}/32", "dev", DEVICE, "src", CLIENTS, "table", SOURCE_TABLE if source else "main"]
    run("ip", "route", "prepend", *route)
    if source:
        run("ip", "rule", "add", "iif", source.name, "table", SOURCE_TABLE)
    yield f"delayed packets {f'from {source.name} ' if source else ''}to {node.name} by {milliseconds} ms"
    if source:
        run("ip", "rule", "delete", "table", SOURCE_TABLE)
    run("ip", "route", "delete", *route)
    relay.stopping = True
    relay.join()
    relay.close()
    yield Effect(relay.relayed > 0, f"{relay.relayed} packets delayed")


def probe(bed: Testbed) -> None:
    Relay(bed.nodes[0], 0, random.Random()).close()


FAULTS = [Fault("packet-delay", delay, "network", probe=probe)]
