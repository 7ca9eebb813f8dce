"""The cluster under test: the end-to-end harness's cluster, plus namespaces, loop devices and exit statuses."""

import collections
import contextlib
import glob
import json
import os
import random
import re
import secrets
import shutil
import signal
import struct
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import harness  # also puts deploy/cluster on the path
import history
import logfiles
import processes
import wire
from cluster import DAEMONS, Cluster, Node
from disk import Disk
from host import DIES_WITH_SUITE, CannotRun, Namespaces, run
from network import CLIENTS, Network
from secured import NodeLogins, admit_clients, write_token_login
from security import ADMIN, read_settings

NODES_PER_ROLE = 3
RECOVERY_SECONDS = 90
STOP_SECONDS = 30
POLL_SECONDS = 0.05
LOG_TAIL_BYTES, LOG_TAIL_LINES = 4000, 15
FIND_COORDINATOR = 10
TOKEN_LIFETIME_MS = 7 * 24 * 3600 * 1000  # outlasts the longest run


class NoTarget(Exception):
    """An overlapping fault has already stopped every suitable node."""


class Stuck(Exception):
    """The cluster did not recover. The arguments are a sentence and details."""


def log_tail(path: str | Path) -> str:
    with open(path, "rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - LOG_TAIL_BYTES))
        return "\n".join(file.read().decode(errors="replace").splitlines()[-LOG_TAIL_LINES:])


class Server(Node):
    """A node whose exit status is kept."""

    def __init__(self, role: str, number: int, port: int) -> None:
        super().__init__(role, number, port)
        self.address = "127.0.0.1"
        self.prefix: list[str] = []  # enters its network namespace
        self.environment: dict[str, str] = {}
        self.disks: list[Disk] = []  # one for each directory, if a fault needs them
        self.child: subprocess.Popen[bytes] | None = None
        self.log_start = 0  # where the output of its latest process begins
        self.terminating = False  # it was sent SIGTERM, so status 0 is expected
        self.may_exit = False  # a fault justifies an exit with an error status
        self.stop_may_fail = False  # a fault justifies an error status, but only after SIGTERM
        self.held_down = False  # a fault prevents a restart
        self.retiring = False  # it is being decommissioned, after which it exits and cannot start

    def state(self) -> str:
        if self.child is None or self.child.poll() is not None:
            return "stopped"
        return str(processes.state(self.child.pid, processes.started(self.child.pid)))

    def is_available(self) -> bool:
        return self.state() == "running" and not self.terminating and not self.may_exit


def draw_settings(seed: int) -> dict[str, int | str]:
    """The brokers' thread counts and read path, which depend only on the seed."""
    rng = random.Random(f"thread counts {seed}")
    return {"num.network.threads": rng.choice([1, 2, 4, 8]), "num.io.threads": rng.choice([1, 2, 4]),
            "num.replica.fetchers": rng.choice([1, 2, 4]), "log.cleaner.threads": rng.choice([1, 2, 4]),
            "fetch.zero.copy.enable": rng.choice(["true", "true", "false"])}


class Testbed(harness.Barnabas):
    def __init__(self, directory: Path, binaries: Path, network_threads: int, cleanup: contextlib.ExitStack) -> None:
        Cluster.__init__(self, directory)
        self.path, self.bin, self.cleanup = directory, str(binaries), cleanup
        self.history = directory / "history"
        self.objects = directory / "store" / "objects"
        self.settings = {"allow.insecure.listener": "true", "min.insync.replicas": 2,
                         "auto.create.topics.enable": "false", "offsets.topic.num.partitions": 6,
                         "share.coordinator.state.topic.num.partitions": 6,
                         "log.scrub.interval.ms": 3000, "num.network.threads": network_threads,
                         "group.initial.rebalance.delay.ms": 0, "log.cleaner.backoff.ms": 1000,
                         "log.cleaner.threads": 4,
                         "group.consumer.session.timeout.ms": 6000, "group.consumer.heartbeat.interval.ms": 500,
                         "group.streams.min.session.timeout.ms": 6000, "group.streams.session.timeout.ms": 6000,
                         "group.streams.min.heartbeat.interval.ms": 500, "group.streams.heartbeat.interval.ms": 500}
        self.controller_settings = {"allow.insecure.listener": "true", "min.insync.replicas": 2,
                                    "balance.disk.reserve.bytes": 0,
                                    "metadata.log.max.record.bytes.between.snapshots": 65536,
                                    # One broker is demoted again and again, and each round waits for its return.
                                    "broker.demotion.max.proof.ms": 5000}
        self.network: Network | None = None
        self.logins: NodeLogins | None = None
        self.unavailable: dict[str, str] = {}  # by Fault.needs: why such faults cannot be injected
        self.store_disk: Disk | None = None  # holds `objects`, if a fault needs it
        self.topics: dict[str, history.Guarantee] = {}
        self.leaders: dict[tuple[str, int], int] = {}
        self.roles: dict[str, list[Server]] = {}
        self.on_poll: Callable[[], None] = lambda: None
        (directory / "log").mkdir()
        first = harness.free_ports(2 * NODES_PER_ROLE)
        self.spares: list[Server] = []  # brokers with empty disks that are not in the cluster
        self.nodes: list[Server] = [
            Server(role, number + 1, first + index * NODES_PER_ROLE + number)
            for index, role in enumerate(("controller", "broker")) for number in range(NODES_PER_ROLE)]

    def prepare(self, needs: set[str], disk_bytes: int) -> None:
        """Sets up what the chosen faults need, and notes what this machine lacks."""
        if "spares" in needs:
            first = harness.free_ports(NODES_PER_ROLE)
            self.spares = [Server("broker", NODES_PER_ROLE + 1 + index, first + index)
                           for index in range(NODES_PER_ROLE)]
        try:
            namespaces = Namespaces()
        except PermissionError as error:
            self.unavailable = dict.fromkeys(["network", "disk", "store-disk"], str(error))
        steps = {"network": lambda: self.prepare_network(namespaces), "clock": self.prepare_clocks,
                 "disk": lambda: self.prepare_disks(namespaces, disk_bytes),
                 "store-disk": lambda: self.prepare_store_disk(namespaces, disk_bytes)}
        for need in sorted(needs & steps.keys() - self.unavailable.keys()):
            try:
                steps[need]()
            except (CannotRun, OSError) as error:
                self.unavailable[need] = str(error)
        self.cleanup.callback(self.kill_nodes, self.nodes)  # runs before the unmounts

    def prepare_store(self) -> None:
        """The brokers reach the object store through a link, which a fault can point elsewhere in one step."""
        self.objects.mkdir(parents=True, exist_ok=True)
        self.point_store_at(self.objects)
        self.settings |= {"remote.log.storage.system.enable": "true", "log.retention.check.interval.ms": 500,
                          "remote.storage.url": f"file://{self.path}/store/link"}

    def point_store_at(self, directory: Path) -> None:
        new = self.path / "store" / "new"
        new.symlink_to(directory)
        new.replace(new.with_name("link"))

    def prepare_network(self, namespaces: Namespaces) -> None:
        self.network = Network(namespaces, self.path, self.cleanup)
        self.network.restore(self.network.drop([([CLIENTS], [CLIENTS])], percent=50))  # probes nftables
        links = [self.network.add(node.name, number) for number, node in enumerate(self.machines)]
        for node, link in zip(self.machines, links, strict=True):
            node.address, node.prefix = link

    def prepare_disks(self, namespaces: Namespaces, size: int) -> None:
        for node in self.machines:
            node.disks = [Disk(namespaces, path, size, self.cleanup) for path in self.directories_of(node)]

    def prepare_store_disk(self, namespaces: Namespaces, size: int) -> None:
        self.objects.parent.mkdir()
        self.store_disk = Disk(namespaces, self.objects, size, self.cleanup)

    def prepare_clocks(self) -> None:
        library = self.path / "clock_shift.so"
        run("cc", "-O2", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("clock_shift.c"))
        for node in self.machines:
            clock = self.path / f"{node.name}.clock"
            clock.write_bytes(bytes(16))
            node.environment = {"LD_PRELOAD": str(library), "CHAOS_CLOCK": str(clock)}

    def make_secure(self, nodes_log_in: bool) -> None:
        """Creates the certificates, starts the controllers and stores the users."""
        self.secure, self.strict = True, True
        self.logins = NodeLogins(self.security) if nodes_log_in and self.strict else None
        self.settings |= {"delegation.token.secret.key": secrets.token_hex(16),
                          "delegation.token.expiry.time.ms": TOKEN_LIFETIME_MS}
        controllers = self.of("controller")
        with self.securing() as security:
            for node in self.machines:
                security.certify(node.role, node.number, node.address)
                if self.logins:
                    self.logins.certify(node.name, node.address)
            self.start_nodes(controllers)
            self.poll_until(lambda: all(map(self.serves, controllers)), RECOVERY_SECONDS)
            if self.logins:
                self.logins.admit_admin(self.bootstrap, self.controllers, RECOVERY_SECONDS)
            else:
                security.admit_admin(controllers[0].name, self.bootstrap, self.controllers, RECOVERY_SECONDS)
            admit_clients(security, self.password)

    def issue_token(self) -> None:
        write_token_login(self.security,
                          self.kafka_tool("kafka-delegation-tokens", "--create", "--max-life-time-period", -1))

    def kafka_tool(self, name: str, *words: object) -> str:
        """The output of a drop-in tool, which logs in as the clients do."""
        login = ["--command-config", self.security.client_files()["COMMAND_CONFIG"]] if self.secure else []
        return run(*self.tool("barnabas", name, "--bootstrap-server", self.bootstrap, *login, *words))

    @property
    def password(self) -> str:
        return str(read_settings(self.security.client_files()["BARNABAS_CONFIG"])["sasl.password"])

    def record(self, kind: str, **fields: Any) -> None:
        history.add_event(self.history, "suite", kind, **fields)

    # ---- addresses

    @property
    def machines(self) -> list[Server]:
        return [*self.nodes, *self.spares]

    @property
    def bootstrap(self) -> str:
        """Includes the spares, which may have replaced all other brokers by the time a client starts again."""
        return ",".join(f"{node.address}:{node.port}" for node in self.machines if node.role == "broker")

    @property
    def controllers(self) -> str:
        return ",".join(f"{node.address}:{node.port}" for node in self.of("controller"))

    @property
    def registry_urls(self) -> str:
        return ",".join(self.registry_url(node).replace("127.0.0.1", node.address)
                        for node in self.machines if node.role == "broker")

    def properties_of(self, node: Server) -> dict[str, Any]:
        lines: dict[str, Any] = super().properties_of(node)
        lines["controller.quorum.voters"] = ",".join(f"{voter.number}@{voter.address}:{voter.port}"
                                                     for voter in self.of("controller"))
        lines["metrics.address"] = f"{node.address}:0"
        if node.role == "broker":
            lines["listeners"] = lines["advertised.listeners"] = f"{self.protocol}://{node.address}:{node.port}"
        if port := self.registry_port_of(node):
            lines["schema.registry.listener"] = f"{node.address}:{port}"
        return lines | (self.logins.settings(node.role) if self.logins else {})

    # ---- directories

    def directories_of(self, node: Server) -> list[Path]:
        return [Path(path) for path in self.log_dirs(node)]

    def replicas_in(self, directory: Path) -> list[str]:
        """The names of the replicas' folders. A failed disk may list none."""
        return sorted(name for name in glob.glob("*-*", root_dir=directory)
                      if name.rpartition("-")[2].isdecimal() and os.path.isdir(directory / name))

    def replica_path(self, broker: int, name: str) -> Path:
        return Path(logfiles.partition_directory(self, broker, *name.rsplit("-", 1)))

    def pick_directory(self, node: Server, rng: random.Random) -> Path:
        """Prefers directories with many replicas."""
        paths = self.directories_of(node)
        if len(paths) == 1:
            return paths[0]
        return rng.choices(paths, [1 + len(self.replicas_in(path)) for path in paths])[0]

    def pick_disk(self, node: Server, rng: random.Random) -> Disk:
        return node.disks[self.directories_of(node).index(self.pick_directory(node, rng))]

    def second_copies(self) -> list[str]:
        """Unfinished moves between a broker's directories, and outdated copies that it has not set aside."""
        found = []
        for node in self.of("broker"):
            paths = self.directories_of(node)
            counts = collections.Counter(name for path in paths for name in self.replicas_in(path))
            found += [f"{node.name} has {name} twice" for name, count in counts.items() if count > 1]
            found += [f"{path.name} has {name}" for path in paths for name in glob.glob("*-future", root_dir=path)]
        return found

    def wipe_data(self, node: Server, only: Path | None = None) -> None:
        """Replaces all disks of a stopped node, or only one of several."""
        paths = [only] if only else self.directories_of(node)
        for entry in [entry for path in paths for entry in path.iterdir()]:
            if entry.is_dir():
                shutil.rmtree(entry)
            else:
                entry.unlink()
        for path in paths if len(self.directories_of(node)) > 1 else []:
            (path / "new-disk").touch()

    # ---- processes

    def start_nodes(self, nodes: list[Server]) -> None:
        """Starts those that are stopped and may run."""
        self.note_exits()
        for node in nodes:
            if node.child or node.held_down:
                continue
            properties = self.path / f"{node.name}.properties"
            properties.write_text("".join(f"{key}={value}\n" for key, value in self.properties_of(node).items()),
                                  encoding="utf-8")
            (self.path / node.name).mkdir(exist_ok=True)
            # A copy of the log goes outside the data directory, where it survives disk faults.
            environment = {key: value for key, value in os.environ.items() if not key.startswith("KAFKA_")}
            environment |= {"GLOG_alsologtostderr": "1", "BARNABAS_ABORT_ON_BROKEN_INVARIANT": "1", **node.environment}
            with open(self.output_of(node), "ab") as output:
                node.log_start = output.tell()
                node.child = subprocess.Popen(
                    [*node.prefix, *DIES_WITH_SUITE, *self.command_of(node, properties)],
                    stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=environment, start_new_session=True)
            node.terminating = False

    def command_of(self, node: Server, properties: Path) -> list[str]:
        return list(self.tool(DAEMONS[node.role], "--config", properties))

    def add_brokers(self, count: int) -> None:
        self.nodes.extend(self.spares.pop(0) for _ in range(count))
        self.wait_healthy()

    def remove_brokers(self, nodes: list[Server]) -> None:
        """Turns decommissioned brokers into spares."""
        if not self.poll_until(lambda: not any(node.child for node in nodes), STOP_SECONDS):
            raise Stuck("a decommissioned broker kept running", ", ".join(node.name for node in nodes))
        for node in nodes:
            self.wipe_data(node)
            node.retiring = False
            self.nodes.remove(node)
            self.spares.append(node)

    def kill_nodes(self, nodes: list[Server]) -> list[Server]:
        """Returns those that died of the SIGKILL."""
        self.note_exits()
        children = [(node, node.child) for node in nodes if node.child]
        for _, child in children:
            child.kill()
        killed = [node for node, child in children if child.wait(STOP_SECONDS) == -signal.SIGKILL]
        for node in killed:
            node.child = None
        self.note_exits()
        return killed

    def terminate(self, node: Server) -> None:
        if node.child:
            node.terminating = True
            node.child.terminate()

    def stop_nodes(self, nodes: list[Server], seconds: float = STOP_SECONDS) -> bool:
        """Sends SIGTERM, and SIGKILL after `seconds`. Returns whether SIGTERM was enough."""
        for node in nodes:
            if not node.terminating:
                self.terminate(node)
        self.poll_until(lambda: not any(node.child for node in nodes), seconds)
        return not self.kill_nodes(nodes)

    def log_since(self, node: Server, position: int) -> bytes:
        return Path(self.output_of(node)).read_bytes()[position:]

    def note_exits(self) -> None:
        for node in self.nodes:
            if node.child and (status := node.child.poll()) is not None:
                node.child = None
                if node.retiring and re.search(b"(was|has been) decommissioned", self.log_since(node, node.log_start)):
                    expected = status >= 0
                elif status > 0:
                    expected = node.may_exit or node.terminating and node.stop_may_fail
                else:  # a node that has just started has no signal handler yet
                    expected = node.terminating and status in (0, -signal.SIGTERM)
                self.record("exit", process=node.name, status=status, expected=expected,
                            log="" if expected else log_tail(self.output_of(node)))

    def poll_until(self, condition: Callable[[], object], seconds: float, every: float = POLL_SECONDS) -> bool:
        deadline = time.monotonic() + seconds
        while True:
            self.note_exits()
            self.on_poll()
            if condition():
                return True
            if time.monotonic() >= deadline:
                return False
            time.sleep(every)

    def pass_time(self, seconds: float) -> None:
        self.poll_until(lambda: False, seconds)

    # ---- the cluster's state

    def query(self, *words: object, seconds: int = 5) -> dict[str, Any]:
        """The JSON output of a `barnabas` command, which has the key "error" if the command failed."""
        ran = self.barnabas(*words, "--format", "json", "--timeout", f"{seconds}s", check=False)
        try:
            return dict(json.loads(ran.stdout))
        except ValueError:
            return {"error": ran.stderr.strip()}

    def voters(self) -> list[dict[str, Any]]:
        return list(self.query("quorum", "status").get("voters", []))

    def demoted(self) -> set[str]:
        """Each demoted broker with the cause. Empty if no controller responds."""
        brokers = (self.query("status", seconds=2).get("cluster") or {}).get("brokers", [])
        return {f"broker-{broker['id']} ({finding['cause']})" for broker in brokers
                for finding in (broker.get("health") or {}).get("findings", []) if finding.get("demoted")}

    def wait_healthy(self) -> None:
        """Waits until all nodes run, all replicas are in sync and in one directory, and all voters have caught up."""
        status: dict[str, Any] = {}

        def healthy() -> bool:
            nonlocal status
            status = self.query("status")
            voters = (status.get("quorum") or {}).get("voters", [])
            return (status.get("verdict") == "healthy" and len(voters) == NODES_PER_ROLE
                    and len(status["cluster"]["brokers"]) == len(self.of("broker")) and not self.second_copies()
                    and all(int(voter["lag"]) == 0 for voter in voters) and all(map(self.serves, self.nodes)))

        def proof_seconds() -> float:
            """A sick broker returns only after this much time in good health."""
            brokers = (status.get("cluster") or {}).get("brokers", [])
            return max((int(finding["proof_ms"]) / 1000 for broker in brokers
                        for finding in broker.get("health", {}).get("findings", [])), default=0)

        def settled() -> bool:
            return not all(node.child for node in self.nodes) or healthy()

        self.start_nodes(self.nodes)
        # A node that exits is reported, and started once more, so that the run can go on.
        for _ in range(2):
            if not (self.poll_until(settled, RECOVERY_SECONDS, every=0.2)
                    or self.poll_until(settled, proof_seconds(), every=0.2)):
                break
            if all(node.child for node in self.nodes):
                return
            self.start_nodes(self.nodes)
        stopped = [f"{node.name}: {self.last_words(node)}" for node in self.nodes if not self.serves(node)]
        raise Stuck("the cluster did not become healthy",
                    "\n".join([json.dumps(status.get("reasons", status)), *stopped, *self.second_copies()]))

    def metadata_is_current(self) -> bool:
        """Whether every broker has applied every metadata change."""
        state = self.query("status").get("cluster")
        return bool(state and all(int(broker["metadata_index"]) >= int(state["index"]) for broker in state["brokers"]))

    def wait_metadata_current(self) -> None:
        if not self.poll_until(self.metadata_is_current, RECOVERY_SECONDS, every=0.2):
            raise Stuck("a broker did not apply the latest metadata", str(self.query("status")))

    def serves(self, node: Server) -> bool:
        return bool(self.metrics_of(node) and self.ready(node))

    def find_roles(self) -> None:
        """Notes the leaders, the coordinators and the active controller, while the cluster can still tell."""
        for topic in self.query("topic", "describe", *self.topics).get("topics", []) if self.topics else []:
            self.leaders |= {(topic["name"], part["index"]): part["leader"] for part in topic["partitions"]}
        groups = [topic for topic, guarantee in self.topics.items()
                  if guarantee.group or guarantee.shared or guarantee.copied]
        ids = [f"{topic}-1" for topic, guarantee in self.topics.items()
               if guarantee.transactional and not guarantee.copied]
        transactions = self.query("txn", "describe", *ids).get("transactions", []) if ids else []
        numbers = {"leader": self.leaders.values() or [node.number for node in self.of("broker")],
                   "coordinator": [self.coordinator(group) for group in groups or ["group"]]
                   + [found["coordinator"] for found in transactions],
                   "controller": [self.query("quorum", "status").get("leader")]}
        self.roles = {role: [node for node in self.of("controller" if role == "controller" else "broker")
                             if node.number in found] for role, found in numbers.items()}

    @contextlib.contextmanager
    def connect(self, broker: Server) -> Iterator[wire.Connection]:
        with wire.Connection(broker.port, broker.address) as connection:
            if self.secure:
                connection.socket = self.security.context().wrap_socket(connection.socket,
                                                                        server_hostname=broker.address)
                connection.log_in("PLAIN", f"\0{ADMIN}\0{self.password}")
            yield connection

    def coordinator(self, group: str) -> int:
        with contextlib.suppress(OSError), self.connect(self.of("broker")[0]) as connection:
            if response := connection.ask(wire.header(FIND_COORDINATOR, 0) + wire.string(group)):
                return int(struct.unpack_from(">ihi", response)[2])
        return -1

    def pick(self, rng: random.Random, *roles: str) -> Server:
        """A running node with one of the roles: leader, coordinator or controller (the active one)."""
        order, position = rng.sample(roles, len(roles)), rng.random()
        for role in order:
            if role == "controller" and not any(node.is_available() for node in self.roles[role]):
                elected = self.query("quorum", "status", seconds=2).get("leader")
                self.roles[role] = [node for node in self.of("controller") if node.number == elected]
            if available := [node for node in self.roles[role] if node.is_available()]:
                return available[int(position * len(available))]
        raise NoTarget(f"other faults have left no {' or '.join(roles)} running")
