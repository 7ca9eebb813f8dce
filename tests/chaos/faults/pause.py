"""SIGSTOP, then SIGCONT, of a partition leader, a group coordinator or the active controller."""

import functools
import random
import signal

from testbed import Testbed

from faults import Effect, Fault, Steps


def pause(role: str, bed: Testbed, rng: random.Random) -> Steps:
    node = bed.pick(rng, role)
    child = node.child
    assert child
    child.send_signal(signal.SIGSTOP)
    paused = bed.poll_until(lambda: node.state() == "paused", 5)
    yield f"paused {node.name}"
    child.send_signal(signal.SIGCONT)
    yield Effect(paused, f"the kernel {'showed' if paused else 'did not show'} it as stopped")


FAULTS = [Fault(f"pause-{role}", functools.partial(pause, role)) for role in ("leader", "coordinator", "controller")]
