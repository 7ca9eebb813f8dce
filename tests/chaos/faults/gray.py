"""Gray faults: one node, disk or link is sick, and the rest of the cluster must work around it."""

import functools
import itertools
import random
import signal
import threading

from testbed import NODES_PER_ROLE, NoTarget, Server, Testbed

from faults import Effect, Fault, Gray, Steps, full_disk, packet_delay, slow_disk
from faults.partition import addresses, cut

DISK_STALL_SECONDS = 2
LINK_DELAY_MS = 500
# A pause outlasts the broker session timeout of 2 s. Both together must fit into outage.WINDOW_NS.
PAUSED_SECONDS, RUNNING_SECONDS = 3, 2
# Each pair of nodes by their places in by_role(): one way, the other way, and both ways.
LINKS = [link for one, other in itertools.combinations(range(2 * NODES_PER_ROLE), 2)
         for link in ((one, other, False), (other, one, False), (one, other, True))]


def by_role(bed: Testbed) -> list[Server]:
    """The brokers, the active controller, and then the standbys."""
    if not bed.roles["controller"]:
        raise NoTarget("no controller is active")
    return bed.of("broker") + sorted(bed.of("controller"), key=lambda node: node not in bed.roles["controller"])


def describe(bed: Testbed, node: Server) -> str:
    if node.role == "broker":
        return str(node.name)
    return f"{node.name} ({'active' if node in bed.roles['controller'] else 'standby'})"


def cut_off(bed: Testbed, node: Server, others: list[Server]) -> Steps:
    return cut(bed, f"cut {describe(bed, node)} off from {' and '.join(describe(bed, other) for other in others)}",
               ([node.address], addresses(others)), (addresses(others), [node.address]))


def cut_link(link: tuple[int, int, bool] | None, bed: Testbed, rng: random.Random) -> Steps:
    first, second, both_ways = link or rng.choice(LINKS)
    source, target = by_role(bed)[first], by_role(bed)[second]
    if both_ways:
        return cut_off(bed, source, [target])
    return cut(bed, f"dropped the packets from {describe(bed, source)} to {describe(bed, target)}",
               ([source.address], [target.address]))


def cut_controller(brokers: int, bed: Testbed, rng: random.Random) -> Steps:
    return cut_off(bed, bed.pick(rng, "controller"), rng.sample(bed.of("broker"), brokers))


def cut_leader(followers: int, bed: Testbed, rng: random.Random) -> Steps:
    leader = bed.pick(rng, "leader")
    return cut_off(bed, leader, rng.sample([node for node in bed.of("broker") if node is not leader], followers))


def stall_disk(role: str, bed: Testbed, rng: random.Random) -> Steps:
    return slow_disk.stall(bed, bed.pick_disk(bed.pick(rng, role), rng), DISK_STALL_SECONDS)


def fill_disk(role: str, bed: Testbed, rng: random.Random) -> Steps:
    return full_disk.fill_disk_of(bed, bed.pick(rng, role), rng)


def slow_link(bed: Testbed, rng: random.Random) -> Steps:
    leader = bed.pick(rng, "leader")
    follower = rng.choice([node for node in bed.of("broker") if node is not leader])
    return packet_delay.delay_to(follower, LINK_DELAY_MS, rng, source=leader)


def flap(bed: Testbed, rng: random.Random) -> Steps:
    node, healed, pauses = bed.pick(rng, "leader"), threading.Event(), 0
    child = node.child
    assert child

    def pause_repeatedly() -> None:
        nonlocal pauses
        while not healed.is_set():
            child.send_signal(signal.SIGSTOP)
            healed.wait(PAUSED_SECONDS)
            pauses += node.state() == "paused"
            child.send_signal(signal.SIGCONT)
            healed.wait(RUNNING_SECONDS)

    thread = threading.Thread(target=pause_repeatedly, daemon=True)
    thread.start()
    bed.cleanup.callback(healed.set)
    yield f"paused {node.name} for {PAUSED_SECONDS} s of every {PAUSED_SECONDS + RUNNING_SECONDS}"
    healed.set()
    thread.join()
    yield Effect(pauses > 1, f"the kernel showed it as stopped {pauses} times")


def controller_disk(bed: Testbed, rng: random.Random) -> Steps:
    return rng.choice([stall_disk, fill_disk])("controller", bed, rng)


FAULTS = [
    Fault("gray-link", functools.partial(cut_link, None), "network", weight=3, gray=Gray.PROGRESS),
    Fault("gray-controller-cut", functools.partial(cut_controller, 2), "network", gray=Gray.PROGRESS),
    Fault("gray-leader-cut", functools.partial(cut_leader, 2), "network", gray=Gray.PROGRESS),
    Fault("gray-slow-link", slow_link, "network", probe=packet_delay.probe, gray=Gray.DEMOTION),
    Fault("gray-slow-disk", functools.partial(stall_disk, "leader"), "disk", gray=Gray.DEMOTION),
    Fault("gray-full-disk", functools.partial(fill_disk, "leader"), "disk", gray=Gray.PROGRESS),
    Fault("gray-controller-disk", controller_disk, "disk", gray=Gray.PROGRESS),
    Fault("gray-flapping", flap, gray=Gray.DEMOTION),
]
EVERY_LINK = [Fault("gray-link", functools.partial(cut_link, link), "network", gray=Gray.PROGRESS) for link in LINKS]
