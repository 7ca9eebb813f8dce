"""A Barnabas cluster in one directory: its configuration files, processes, data and logs.

    DIR/cluster.json         what the cluster is, and the identity of each process
    DIR/broker-1.properties  as given to the daemon; rewritten at each start
    DIR/broker-1/            its data (and, below, its own log files)
    DIR/broker-1-disk2/      its second log directory, with --disks
    DIR/log/broker-1.out     what it printed
    DIR/bin/                 the binaries that the cluster runs, unless --bin named others
    DIR/tls/, DIR/clients/   of a secured cluster (security.py)
    DIR/tiered-store/        the object store of a tiered cluster
    DIR/lock                 empty; held by whoever changes the cluster
    DIR/ledger.txt           of the quickstart: what it sent (tests/tools/ledger_file.h)

Waiting is for conditions, with deadlines; nothing here sleeps for a guess.
"""

import contextlib
import fcntl
import glob
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import time

import metadata
import ports
import processes
from security import PROTOCOL, Security, SetupError

DAEMONS = {"controller": "barnabas-controller", "broker": "barnabas-broker"}
POLL = 0.005
TIERED_RETENTION_CHECK_MS = 1000
# All that is written into the directory, by the quickstart too. What else lies there is the user's.
MADE = re.compile(r"cluster\.json\.new|ledger\.txt|tiered-store|"
                  r"(broker|controller)-\d+(\.properties)?|broker-\d+-disk\d+|"
                  r"log/(broker|controller)-\d+\.out|"
                  r"tls/(ca\.(pem|key)|(broker|controller)-\d+\.pem|client\.properties)|"
                  r"clients/(kcat\.conf|(client|barnabas)\.properties)(\.new)?|"
                  r"bin/(barnabas(-broker|-controller)?|ledger)(\.new)?")


class ClusterError(Exception):
    """What was tried and came back, the usual cause, and what to do next."""

    def __init__(self, tried, came_back, cause="", todo=""):
        super().__init__(came_back)
        self.parts = (tried, came_back, cause, todo)

    def __str__(self):
        tried, came_back, cause, todo = self.parts
        text = f"cluster.sh: could not {tried}\n  came back: {came_back}"
        if cause:
            text += f"\n  cause:     {cause}"
        if todo:
            text += f"\n  next:      {todo}"
        return text


class Node:
    """One process of the cluster, running or not."""

    def __init__(self, role, number, port, pid=0, start=0):
        self.role, self.number, self.port, self.pid, self.start = role, number, port, pid, start

    @property
    def name(self):
        return f"{self.role}-{self.number}"

    def state(self):
        if not self.pid:
            return "stopped"
        processes.reap(self.pid)
        return processes.state(self.pid, self.start)

    def alive(self):
        return self.state() in ("running", "paused")


class Cluster:
    def __init__(self, directory):
        self.directory = os.path.abspath(os.path.expanduser(directory))
        self.file = os.path.join(self.directory, "cluster.json")
        self.nodes, self.settings, self.controller_settings = [], {}, {}
        self.metrics_port = 0  # of the first node, the next has the next; 0: free ones
        self.bin = os.path.join(self.directory, "bin")
        self.secure = False
        self.strict = False  # security.strict
        self.tiered = False
        self.registry_port = 0  # of broker 1, the next has the next; 0: no schema registry
        self.disks = 1  # log directories of each broker
        self.patience = 30.0  # seconds for anything to come up
        # How to come by other ports or numbers where there is data.
        self.afresh = f"another --dir, or after deploy/cluster.sh down --wipe --dir {self.directory}"

    # ---- what the cluster is

    def exists(self):
        return os.path.exists(self.file)

    def has_data(self):
        """Whether a node has ever written anything. Until then it may become another cluster."""
        places = [place for node in self.nodes for place in self.log_dirs(node)]
        return any(os.path.isdir(place) and os.listdir(place) for place in places)

    def check_same(self, args):
        """Refuses options that contradict the data that is there."""
        there = {"controllers": len(self.of("controller")), "brokers": len(self.of("broker")),
                 "kafka_port": self.of("broker")[0].port,
                 "controller_port": self.of("controller")[0].port}
        for name, value in there.items():
            asked = getattr(args, name, None)
            if asked is not None and asked != value:
                flag = "--" + name.replace("_", "-")
                raise ClusterError("start the cluster", f"{flag} {asked}, but {self.directory} holds "
                                   f"a cluster with {flag} {value}", "its data was made with that",
                                   f"the same with {self.afresh}")

    def load(self):
        try:
            with open(self.file, encoding="utf-8") as file:
                state = json.load(file)
        except FileNotFoundError:
            raise ClusterError("find the cluster", f"there is none in {self.directory}",
                               "it was never started, or lives elsewhere",
                               "deploy/cluster.sh up --dir DIR") from None
        self.nodes = [Node(**node) for node in state["nodes"]]
        self.settings = state["settings"]
        self.controller_settings = state["controller_settings"]
        self.bin = state["bin"]
        self.patience = state["patience"]
        self.metrics_port = state.get("metrics_port", 0)
        self.secure = state.get("secure", False)
        self.strict = state.get("strict", False)
        self.tiered = state.get("tiered", False)
        self.registry_port = state.get("registry_port", 0)
        self.disks = state.get("disks", 1)
        return self

    def save(self):
        state = {"nodes": [vars(node) for node in self.nodes], "settings": self.settings,
                 "controller_settings": self.controller_settings, "bin": self.bin,
                 "patience": self.patience, "metrics_port": self.metrics_port, "secure": self.secure,
                 "strict": self.strict, "tiered": self.tiered, "disks": self.disks,
                 "registry_port": self.registry_port}
        with open(self.file + ".new", "w", encoding="utf-8") as file:
            json.dump(state, file, indent=1)
        os.replace(self.file + ".new", self.file)

    def define(self, controllers, brokers, controller_port, kafka_port):
        os.makedirs(os.path.join(self.directory, "log"), exist_ok=True)
        self.nodes = [Node("controller", i + 1, controller_port + i) for i in range(controllers)]
        self.nodes += [Node("broker", i + 1, kafka_port + i) for i in range(brokers)]
        for name in (name for node in self.nodes for name in (node.name, node.name + ".properties")):
            if not self.exists() and os.path.exists(os.path.join(self.directory, name)):
                raise ClusterError(f"make a cluster in {self.directory}", f"there is {name} already",
                                   "it is of something else, barnabas dev for example",
                                   "another --dir")
        self.save()

    def add(self, role):
        """One more, to be started. A controller votes once it has been added to the quorum."""
        there = self.of(role)
        taken = {node.port for node in self.nodes}
        port = max(node.port for node in there) + 1
        while port in taken or not ports.is_free(port):
            port += 1
        node = Node(role, max(node.number for node in there) + 1, port)
        self.nodes.append(node)
        self.save()
        return node

    def forget(self, nodes):
        """What was taken out of the cluster is neither started nor asked any more; data stays."""
        self.nodes = [node for node in self.nodes if node not in nodes]
        self.save()

    def of(self, role):
        return [node for node in self.nodes if node.role == role]

    def node(self, role, number):
        for node in self.nodes:
            if (node.role, node.number) == (role, number):
                return node
        known = ", ".join(node.name.replace("-", " ") for node in self.nodes)
        raise ClusterError(f"find {role} {number}", f"this cluster has {known}")

    def log_dirs(self, node: Node) -> list[str]:
        first = os.path.join(self.directory, node.name)
        disks = self.disks if node.role == "broker" else 1
        return [first, *(f"{first}-disk{number}" for number in range(2, disks + 1))]

    @property
    def bootstrap(self):
        return ",".join(f"127.0.0.1:{node.port}" for node in self.of("broker"))

    @property
    def controllers(self):
        return ",".join(f"127.0.0.1:{node.port}" for node in self.of("controller"))

    @property
    def security(self):
        return Security(self.directory, self.bin)

    @property
    def store(self):
        return os.path.join(self.directory, "tiered-store")

    @property
    def protocol(self):
        return PROTOCOL if self.secure else "PLAINTEXT"

    def registry_port_of(self, node: Node) -> int:
        return self.registry_port + node.number - 1 if self.registry_port and node.role == "broker" else 0

    def registry_url(self, node: Node) -> str:
        return f"{'https' if self.secure else 'http'}://127.0.0.1:{self.registry_port_of(node)}"

    @property
    def registry_urls(self) -> str:
        return ",".join(map(self.registry_url, self.of("broker")))

    @contextlib.contextmanager
    def securing(self):
        try:
            yield self.security
        except SetupError as error:
            raise ClusterError("secure the cluster", str(error), "",
                               f"deploy/cluster.sh status --dir {self.directory}") from None

    # ---- starting

    def properties_of(self, node):
        voters = ",".join(f"{c.number}@127.0.0.1:{c.port}" for c in self.of("controller"))
        lines = {"node.id": node.number, "controller.quorum.voters": voters,
                 "log.dirs": ",".join(self.log_dirs(node)),
                 "metrics.address": f"127.0.0.1:{self.metrics_port_of(node)}"}
        if self.secure:
            lines.update(self.security.node_settings(node.name))
        if self.strict:
            lines["security.strict"] = "true"
        if node.role == "broker":
            lines["listeners"] = f"{self.protocol}://127.0.0.1:{node.port}"
            # No others will come, so the first consumer need not wait for them.
            brokers = len(self.of("broker"))
            if brokers < 3:
                lines["offsets.topic.replication.factor"] = brokers
                lines["transaction.state.log.replication.factor"] = brokers
            if self.tiered:
                lines["remote.log.storage.system.enable"] = "true"
                lines["remote.storage.url"] = f"file://{self.store}"
                lines["log.retention.check.interval.ms"] = TIERED_RETENTION_CHECK_MS
            if self.registry_port:
                lines["schema.registry.listener"] = f"127.0.0.1:{self.registry_port_of(node)}"
                lines["schema.registry.topic.replication.factor"] = min(brokers, 3)
            lines.update(self.settings)
        else:
            lines.update(self.controller_settings)
        return lines

    def start(self, node):
        """Starts the process and returns at once."""
        self.check_port(node)
        if self.secure:
            with self.securing() as security:
                security.certify(node.role, node.number)
        path = os.path.join(self.directory, node.name + ".properties")
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in self.properties_of(node).items())
        os.makedirs(os.path.join(self.directory, node.name), exist_ok=True)
        binary = os.path.join(self.bin, DAEMONS[node.role])
        with open(self.output_of(node), "ab") as output:
            try:
                child = subprocess.Popen([binary, "--config", path], stdin=subprocess.DEVNULL,
                                         stdout=output, stderr=output, start_new_session=True)
            except OSError as error:
                raise ClusterError(f"start {node.role} {node.number}", f"{binary}: {error.strerror}",
                                   "it has not been built",
                                   "deploy/cluster.sh up --build opt") from None
        child.returncode = 0  # it is waited for by pid, not through this object
        node.pid, node.start = child.pid, processes.started(child.pid) or 0
        self.save()

    def metrics_port_of(self, node):
        return self.metrics_port and self.metrics_port + self.nodes.index(node)

    def metrics_of(self, node):
        """HOST:PORT at which a node that runs serves metrics and health; "" if it does not yet."""
        try:
            with open(os.path.join(self.directory, node.name, "metrics.address"),
                      encoding="ascii") as file:
                return file.read().strip() if node.alive() else ""
        except OSError:
            return ""

    def ready(self, node):
        """By its own word: it serves, and an active controller has it."""
        if self.secure:
            connection = http.client.HTTPSConnection(self.metrics_of(node), timeout=1.0,
                                                     context=self.security.context())
        else:
            connection = http.client.HTTPConnection(self.metrics_of(node), timeout=1.0)
        try:
            connection.request("GET", "/healthz/ready")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def output_of(self, node):
        return os.path.join(self.directory, "log", node.name + ".out")

    def last_words(self, node):
        try:
            with open(self.output_of(node), encoding="utf-8", errors="replace") as file:
                return "\n    ".join(line.rstrip() for line in file.readlines()[-6:])
        except OSError:
            return ""

    def wait(self, what, condition, seconds=None, watched=()):
        """Until condition() is true. A watched node that dies meanwhile ends the waiting."""
        deadline = time.monotonic() + (seconds or self.patience)
        while not condition():
            for node in watched:
                if not node.alive():
                    raise ClusterError(f"start {node.role} {node.number}",
                                       f"it ended: {self.last_words(node) or 'without a word'}",
                                       "", f"{self.output_of(node)} and the logs under "
                                       f"{os.path.join(self.directory, node.name)}")
            if time.monotonic() > deadline:
                raise ClusterError(f"wait until {what}", f"not within {seconds or self.patience:g} s",
                                   "", f"deploy/cluster.sh status --dir {self.directory}")
            time.sleep(POLL)

    def knows(self, port, ids):
        try:
            broker = next(node for node in self.of("broker") if node.port == port) if self.secure else None
            return ids <= metadata.known_brokers(port, tls=broker and self.security.context(broker.name))
        except (OSError, ValueError):
            return False

    def check_port(self, node):
        registry = self.registry_port_of(node)
        if registry and not ports.is_free(registry):
            raise ClusterError(f"start {node.role} {node.number}",
                               f"port {registry} is held by {ports.holder(registry)}",
                               "another schema registry, or another program, uses it",
                               f"deploy/cluster.sh up --registry-port PORT --dir {self.directory}")
        if ports.is_free(node.port):
            return
        raise ClusterError(f"start {node.role} {node.number}",
                           f"port {node.port} is held by {ports.holder(node.port)}",
                           "another cluster, or another program, uses it",
                           f"free the port; or other ports with {self.afresh}" if self.has_data() else
                           "the same with other ports (--kafka-port, --controller-port)")

    def check_ports(self):
        """Of what is to be started: before minutes of building, and before anything runs."""
        for node in self.nodes:
            if not node.alive():
                self.check_port(node)

    def up(self):
        """Starts what does not run, and returns when the cluster takes writes."""
        self.check_ports()
        stopped = [node for node in self.nodes if not node.alive()]
        try:
            if self.secure:
                self.start_secured_quorum(stopped)
            for node in stopped:
                if not self.secure or node.role == "broker":
                    self.start(node)
            self.wait_writable(watched=stopped)
        except ClusterError:
            for node in stopped:
                self.kill(node)
            raise

    def start_secured_quorum(self, stopped):
        """Stores the super user before the brokers start, so that each knows it once it serves."""
        controllers = [node for node in stopped if node.role == "controller"]
        for node in controllers:
            self.start(node)
        for node in controllers:
            self.wait_node(node)
        with self.securing() as security:
            security.admit_admin(self.of("controller")[0].name, self.bootstrap, self.controllers, self.patience)

    def wait_writable(self, watched=()):
        brokers = self.of("broker")
        ids = {node.number for node in brokers}
        for node in self.of("controller"):
            self.wait(f"{node.name} listens", lambda n=node: ports.accepts(n.port), watched=watched)
        for node in brokers:
            self.wait(f"{node.name} knows all brokers and an active controller",
                      lambda n=node: self.knows(n.port, ids) and self.ready(n), watched=watched)

    def wait_node(self, node):
        if node.role == "controller":
            self.wait(f"{node.name} listens", lambda: ports.accepts(node.port), watched=[node])
        else:
            self.wait(f"{node.name} serves", lambda: self.knows(node.port, {node.number}),
                      watched=[node])

    # ---- stopping, and worse

    def signal(self, node, number):
        return bool(node.pid) and processes.send(node.pid, node.start, number)

    def kill(self, node):
        self.signal(node, signal.SIGKILL)
        if node.pid:
            processes.wait_dead(node.pid, node.start, 10)
        node.pid = node.start = 0
        self.save()

    def stop(self, nodes, seconds=20.0):
        """SIGTERM to all of them, SIGKILL to those that stay. Returns the names of the latter."""
        for node in nodes:
            self.signal(node, signal.SIGCONT)
            self.signal(node, signal.SIGTERM)
        deadline, stubborn = time.monotonic() + seconds, []
        for node in nodes:
            if node.pid and not processes.wait_dead(node.pid, node.start,
                                                    max(0.0, deadline - time.monotonic())):
                stubborn.append(node.name)
                self.kill(node)
            node.pid = node.start = 0
        self.save()
        return stubborn

    def down(self):
        """Brokers first: leaving cleanly takes a controller."""
        return self.stop(self.of("broker")) + self.stop(self.of("controller"))

    @contextlib.contextmanager
    def held(self, wait=True):
        """Nobody else changes the cluster meanwhile. The directory must exist."""
        path = os.path.join(self.directory, "lock")
        with open(path, "w", encoding="ascii") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | (0 if wait else fcntl.LOCK_NB))
            except BlockingIOError:
                raise ClusterError(f"use the cluster in {self.directory}", "somebody changes it",
                                   "another quickstart.sh or cluster.sh is at work there",
                                   "wait until it is done, or take another --dir") from None
            if not os.path.exists(path) or not os.path.samestat(os.fstat(lock.fileno()), os.stat(path)):
                raise ClusterError(f"use the cluster in {self.directory}", "it was deleted meanwhile",
                                   "another cluster.sh down --wipe was at work there",
                                   "the same again")
            yield

    def wipe(self):
        """Deletes what the cluster has made, and the directory if that was all."""
        stubborn = self.down()
        found = [name for pattern in ("*", "*/*") for name in glob.glob(pattern, root_dir=self.directory)]
        for name in filter(MADE.fullmatch, found):
            path = os.path.join(self.directory, name)
            if os.path.isdir(path) and not os.path.islink(path):
                shutil.rmtree(path)
            else:
                os.remove(path)
        os.remove(self.file)  # the last: until then it can be repeated
        os.remove(os.path.join(self.directory, "lock"))  # who waits for it makes another one
        for place in ("bin", "log", "tls", "clients", ""):
            with contextlib.suppress(OSError):  # there is something of the user's
                os.rmdir(os.path.join(self.directory, place))
        return stubborn
