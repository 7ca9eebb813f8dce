"""One run: starts the cluster and the clients, injects faults, and records the end state."""

import contextlib
import dataclasses
import os
import random
import time
from pathlib import Path

import final_state
import harness
import history
import schedule
import telemetry
from clients import Clients
from confluent_kafka import KafkaException
from faults import Effect, Fault
from gray_round import GrayRound
from host import CannotRun
from kafka_clients import Context
from mirror import Mirror
from testbed import NODES_PER_ROLE, RECOVERY_SECONDS, NoTarget, Stuck, Testbed, draw_settings
from workloads import Workload

TOPIC_CONFIGS = {"min.insync.replicas": "2", "segment.bytes": str(1 << 20), "file.delete.delay.ms": "1000"}
IDLE_READ_SECONDS = 30
STUCK_SECONDS = 5
MAX_CROWDING = 6
DISK_BASE_BYTES = 1 << 30
DISK_BYTES_PER_RECORD = 600


@dataclasses.dataclass(frozen=True)
class Plan:
    seconds: float
    seed: int
    faults: list[Fault]
    workloads: list[Workload]
    rate: int
    topic_configs: dict[str, str]
    command: str
    network_threads: int
    secure: bool = False
    disks: int = 1
    mirror: bool = False
    one_pass: bool = False  # over gray faults; `seconds` is then only an estimate


class Runner:
    def __init__(self, plan: Plan, directory: Path, binaries: Path, cleanup: contextlib.ExitStack) -> None:
        self.plan, self.stuck = plan, False
        self.bed = Testbed(directory, binaries, plan.network_threads, cleanup)
        self.drawn = draw_settings(plan.seed) | {"num.network.threads": plan.network_threads}
        self.bed.settings |= self.drawn
        self.bed.disks = plan.disks
        self.bed.history.mkdir()
        self.bed.record("start")
        self.began = time.monotonic()
        records = plan.seconds * plan.rate * len(plan.workloads)
        self.bed.prepare({fault.needs for fault in plan.faults} - {""},
                         DISK_BASE_BYTES + int(records * DISK_BYTES_PER_RECORD))
        if any(workload.guarantee and workload.guarantee.tiered for workload in plan.workloads):
            self.bed.prepare_store()
        else:
            self.bed.unavailable |= dict.fromkeys(["store", "store-disk"], "no chosen workload has a tiered topic")
        if any(workload.registry for workload in plan.workloads):
            self.bed.registry_port = harness.free_ports(2 * NODES_PER_ROLE)  # with the spares
        self.clients = Clients(self.bed)
        self.mirror = Mirror(self.bed, plan.seed, self.say) if plan.mirror else None
        self.bed.on_poll = self.on_poll
        self.faults = [fault for fault in plan.faults if self.can_inject(fault)]
        self.workloads = [workload for workload in plan.workloads if self.can_start(workload)]
        if not self.faults or not self.workloads:
            raise CannotRun(f"every chosen {'workload' if self.faults else 'fault'} was skipped")

    def on_poll(self) -> None:
        self.clients.note_exits()
        if self.mirror:
            self.mirror.disturb()

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:6.1f} s {self.clients.acknowledged:>10,} acked  {text}", flush=True)

    def skip(self, name: str, reason: object) -> bool:
        self.bed.record("skipped", name=name, reason=str(reason))
        self.say(f"skipped {name}: {reason}")
        return False

    def can_inject(self, fault: Fault) -> bool:
        if fault.min_disks > self.plan.disks:
            return self.skip(fault.name, f"it needs --disks {fault.min_disks} or more")
        if fault.needs in self.bed.unavailable:
            return self.skip(fault.name, self.bed.unavailable[fault.needs])
        try:
            if fault.probe:
                fault.probe(self.bed)
        except (CannotRun, OSError) as error:
            return self.skip(fault.name, error)
        return True

    def can_start(self, workload: Workload) -> bool:
        try:
            if workload.program:
                workload.program()
        except CannotRun as error:
            return self.skip(workload.name, error)
        return True

    def run(self) -> None:
        bed = self.bed
        self.start()
        deadline = time.monotonic() + self.plan.seconds
        try:
            for number, injections in enumerate(schedule.rounds(self.plan.seed, self.faults), 1):
                self.run_round(injections)
                if (number == sum(fault.weight for fault in self.faults) if self.plan.one_pass
                        else time.monotonic() >= deadline):
                    break
        except Stuck as stuck:
            self.record_stuck(stuck)
        if self.mirror:
            self.mirror.heal()
        bed.record("healed")
        healed = time.monotonic_ns()
        self.say("waiting for every workload to make progress")
        bed.poll_until(lambda: self.clients.progressed(healed), self.patience(RECOVERY_SECONDS), every=0.2)
        try:
            if not self.stuck:
                telemetry.wait_for_push(bed)
                self.clients.wait_for_successors(RECOVERY_SECONDS)
        except Stuck as stuck:
            self.record_stuck(stuck)
        self.clients.stop(self.workloads)
        self.record_end_state()

    def patience(self, seconds: float) -> float:
        """Once the cluster is stuck, the verdict is certain, and further waits are short."""
        return STUCK_SECONDS if self.stuck else seconds

    def record_stuck(self, stuck: Stuck) -> None:
        self.stuck = True
        self.say(stuck.args[0])
        self.bed.record("stuck", text=stuck.args[0], detail=stuck.args[1])

    def start(self) -> None:
        bed = self.bed
        self.say(f"starting {NODES_PER_ROLE} controllers and {NODES_PER_ROLE} brokers in {bed.path}")
        self.say("the brokers have " + ", ".join(f"{key}={value}" for key, value in self.drawn.items()))
        bed.topics = {workload.name: workload.guarantee for workload in self.workloads if workload.guarantee}
        history.write_run(bed.history, bed.topics, command=self.plan.command)
        if self.plan.secure:
            bed.make_secure(nodes_log_in=self.plan.seed % 2 == 1)
            self.say("the nodes " + ("log in with SCRAM" if bed.logins else "have node certificates"))
        if bed.registry_port:
            (bed.path / "registry.urls").write_text(bed.registry_urls, encoding="ascii")
        try:
            bed.wait_healthy()
            telemetry.subscribe(bed)
            if self.plan.secure:
                bed.issue_token()
            bed.wait_metadata_current()
        except Stuck as stuck:
            raise CannotRun(": ".join(stuck.args)) from None
        self.say("starting the workloads: " + ", ".join(workload.name for workload in self.workloads))
        # A JVM needs seconds of CPU to start, so each starts before the other clients, and at full priority.
        for workload in sorted(self.workloads, key=lambda one: one.program is None):
            if workload.guarantee:
                configs = TOPIC_CONFIGS | workload.topic_configs | self.plan.topic_configs
                if configs.get("acks.durability") == "replicated":
                    # Once every replica has crashed, only an unclean election reveals what was lost.
                    configs.setdefault("unclean.leader.election.enable", "true")
                ran = bed.barnabas("topic", "create", workload.name, "-p", workload.guarantee.partitions,
                                   "-r", NODES_PER_ROLE, *(f"-c{key}={value}" for key, value in configs.items()),
                                   check=False)
                if ran.returncode != 0:
                    raise CannotRun(ran.stderr.strip())
            for words in workload.setup:
                if (ran := bed.barnabas(*words, check=False)).returncode != 0:
                    raise CannotRun(ran.stderr.strip())
            self.clients.start(workload, self.plan.rate)
            if workload.program:
                self.wait_for_first_progress()
            self.clients.lower_priority(workload)
        self.wait_for_first_progress()
        for topic in final_state.INTERNAL_TOPICS:  # so that they are compacted; some workloads create none
            bed.barnabas("config", "set", "--topic", topic, "segment.ms=10000", check=False)
        if self.mirror:
            self.say("starting the mirror")
            self.mirror.begin()

    def wait_for_first_progress(self) -> None:
        """A client's start is CPU work, so the limit grows with the number of tasks that share each processor."""
        began = time.monotonic()
        while not self.bed.poll_until(lambda: self.clients.progressed(0), 1, every=0.2):
            crowding = os.getloadavg()[0] / len(os.sched_getaffinity(0))
            if time.monotonic() > began + RECOVERY_SECONDS * min(max(crowding, 1), MAX_CROWDING):
                raise CannotRun("the workloads made no progress before the first fault: "
                                + ", ".join(self.clients.stalled(0)))

    def run_round(self, injections: list[schedule.Injection]) -> None:
        bed = self.bed
        if any(injection.fault.removes_copy or injection.fault.gray for injection in injections):
            bed.wait_healthy()  # a replica may have left the ISR since the last round
        bed.find_roles()
        gray = GrayRound(bed, self.clients, self.workloads) if injections[0].fault.gray else None
        active = []
        for injection in injections:
            name, began = injection.fault.name, time.monotonic_ns()
            try:
                steps = injection.fault.run(bed, random.Random(injection.seed))
                text = next(steps)
            except NoTarget as reason:
                self.skip(name, reason)
            else:
                self.say(f"{name}: {text}")
                judged = gray.hold(injection.fault, str(text), began) if gray else {}
                active.append((injection, steps, {"name": name, "text": text, "began": began, **judged}))
            bed.pass_time(injection.seconds_after_injecting)
        for injection, steps, fields in reversed(active):
            effect = Effect(False, "it could not be healed")
            try:
                result = next(steps)
                assert isinstance(result, Effect)
                effect = result
            finally:
                bed.record("fault", **fields, **effect._asdict())
            self.clients.follow_history()
            self.say(f"{injection.fault.name}: healed ({'' if effect.confirmed else 'NOT CONFIRMED: '}"
                     f"{effect.evidence})")
            bed.pass_time(injection.seconds_after_healing)
        healed = time.monotonic_ns()
        bed.wait_healthy()
        if not bed.poll_until(lambda: self.clients.progressed(healed, writes_only=True), RECOVERY_SECONDS, every=0.2):
            raise Stuck(f"a producer got no acknowledgement for {RECOVERY_SECONDS} s from a healthy cluster",
                        "see the clients' logs")

    def record_end_state(self) -> None:
        bed = self.bed
        self.say("reading every record and every replica")
        for workload in self.workloads:
            if workload.settle and not self.stuck:
                workload.settle(final_state.context_of(bed, workload.name))
        try:
            if not self.stuck:
                final_state.leave_records_only_in_store(bed)
        except Stuck as stuck:
            self.record_stuck(stuck)
        for topic in bed.topics:
            final_state.read_topic(bed, topic, self.patience(IDLE_READ_SECONDS))
        try:
            if not self.stuck:
                bed.wait_healthy()
                bed.wait_metadata_current()
            for workload in self.workloads:
                if workload.finish:
                    workload.finish(Context(bed.history, bed.bootstrap, workload.name, history.Guarantee()))
            if self.mirror and not self.stuck:
                self.mirror.finish()
        except KafkaException as error:
            self.record_stuck(Stuck("the end state could not be read", str(error)))
        except Stuck as stuck:
            self.record_stuck(stuck)
        compacted = {} if self.stuck else final_state.compacted_replicas(bed)
        for role in ("broker", "controller"):
            bed.stop_nodes(bed.of(role))
        if not self.stuck:  # otherwise a replica may simply be behind
            for topic in bed.topics:
                final_state.read_replicas(bed, topic)
            for partition, brokers in compacted.items():
                final_state.read_compacted_replicas(bed, partition, brokers)
