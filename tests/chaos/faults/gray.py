"""Gray faults: one node, disk or link is sick, and the rest of the cluster must work around it."""

import functools
import itertools
import random
import signal
import threading
from collections.abc import Callable

from testbed import NODES_PER_ROLE, NoTarget, Server, Testbed

from faults import Effect, Fault, Gray, Steps, full_disk, packet_delay, slow_disk
from faults.partition import addresses, cut

DISK_STALL_SECONDS = 2
LINK_DELAY_MS = 500
# A pause outlasts the broker session timeout of 2 s. Both together must fit into outage.WINDOW_NS.
PAUSED_SECONDS, RUNNING_SECONDS = 3, 2
STALL_SECONDS, BETWEEN_STALLS_SECONDS = 1.5, 2  # too short for a session timeout or for `cut_off`
HANGS, RESTARTED_SECONDS = 3, 3
WRONG_MTU_BYTES = 1000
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


def recur(bed: Testbed, text: str, episode: Callable[[threading.Event], bool], between: float) -> Steps:
    """Repeats `episode` until the fault is healed. It gets the event of the healing, and returns whether it struck."""
    healed, strikes = threading.Event(), 0

    def repeat() -> None:
        nonlocal strikes
        while not healed.is_set():
            strikes += episode(healed)
            healed.wait(between)

    def heal() -> None:
        healed.set()
        thread.join()

    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    bed.cleanup.callback(heal)
    yield text
    heal()
    yield Effect(strikes > 1, f"it took effect {strikes} times")


def flap(bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, "leader")
    child = node.child
    assert child

    def pause(healed: threading.Event) -> bool:
        child.send_signal(signal.SIGSTOP)
        healed.wait(PAUSED_SECONDS)
        is_paused = node.state() == "paused"
        child.send_signal(signal.SIGCONT)
        return bool(is_paused)

    return recur(bed, f"paused {node.name} for {PAUSED_SECONDS} s of every {PAUSED_SECONDS + RUNNING_SECONDS}",
                 pause, RUNNING_SECONDS)


def hang_loop(bed: Testbed, rng: random.Random) -> Steps:
    """The last restart is over before the round is judged: only one thread may start and kill nodes."""
    node, kills = bed.pick(rng, "leader"), 0
    for _ in range(HANGS):
        if node.child:
            node.child.send_signal(signal.SIGSTOP)
        bed.poll_until(lambda: False, PAUSED_SECONDS)
        kills += len(bed.kill_nodes([node]))
        bed.start_nodes([node])
        bed.poll_until(lambda: False, RESTARTED_SECONDS)
    yield f"paused {node.name} for {PAUSED_SECONDS} s, killed and restarted it, {HANGS} times"
    yield Effect(kills == HANGS, f"it died of SIGKILL {kills} times")


def flap_link(bed: Testbed, rng: random.Random) -> Steps:
    network, (one, other) = bed.network, rng.sample(bed.of("broker"), 2)
    assert network

    def interrupt(healed: threading.Event) -> bool:
        rules = network.drop([([one.address], [other.address]), ([other.address], [one.address])])
        healed.wait(STALL_SECONDS)
        return bool(network.restore(rules))

    return recur(bed, f"kept cutting {one.name} off from {other.name} for {STALL_SECONDS} s", interrupt,
                 BETWEEN_STALLS_SECONDS)


def stall_disk_repeatedly(bed: Testbed, rng: random.Random) -> Steps:
    return slow_disk.stall(bed, bed.pick_disk(bed.pick(rng, "leader"), rng), STALL_SECONDS, BETWEEN_STALLS_SECONDS)


def lose_large_packets(bed: Testbed, rng: random.Random) -> Steps:
    assert bed.network
    leader = bed.pick(rng, "leader")
    rules = bed.network.drop([([leader.address], addresses(bed.of("broker"), leader))], over_bytes=WRONG_MTU_BYTES)
    yield f"dropped the packets over {WRONG_MTU_BYTES} bytes from {leader.name} to the other brokers"
    dropped = bed.network.restore(rules)
    yield Effect(dropped > 0, f"{dropped} packets dropped")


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
    Fault("gray-large-packets", lose_large_packets, "network", gray=Gray.DEMOTION),
    # On a busy machine, the other brokers' stalls or a slow restart can rightly prevent these demotions.
    Fault("gray-stalling-disk", stall_disk_repeatedly, "disk", gray=Gray.PROGRESS),
    Fault("gray-flapping-link", flap_link, "network", gray=Gray.PROGRESS),
    Fault("gray-hang-loop", hang_loop, gray=Gray.PROGRESS),
]
EVERY_LINK = [Fault("gray-link", functools.partial(cut_link, link), "network", gray=Gray.PROGRESS) for link in LINKS]
