"""One control plane for all tests of a file, and a namespace with the release kafka for each test."""

import base64
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import harness
from checked_load import Load
from control_plane import MACHINES, PROGRAMS, ControlPlane
from kubelet import Kubelet
from pod_image import Image

CHART = Path(harness.ROOT, "deploy/helm/barnabas")
RELEASED_CHART = Path(harness.ROOT, "tests/containers/bcf617af-chart.tgz")
HOOKS = ("before", "after", "backup")
SECONDS = 300
PARTITIONS = 12
ORDERS = {"topics": [{"name": "orders", "partitions": PARTITIONS}],
          "users": [{"name": "shop", "acls": [{"topic": "orders", "operations": ["read", "write"]},
                                              {"group": "orders", "operations": ["read"]}]}]}


@unittest.skipUnless(os.geteuid() == 0 and os.environ.get("BARNABAS_OWN_NETWORK"), "needs root and its own network")
@unittest.skipUnless(all(map(shutil.which, PROGRAMS)), "needs " + ", ".join(PROGRAMS))
class KubernetesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cleanup = cls.enterClassContext(contextlib.ExitStack())
        cls.place = Path(tempfile.mkdtemp(prefix="kubernetes-", dir=harness.temporary()))
        if not os.environ.get("BARNABAS_KEEP_FILES"):
            cleanup.callback(shutil.rmtree, cls.place)
        cls.kubelet = Kubelet(Image(cls.place), cls.place, cleanup)
        cls.api = ControlPlane(cls.place, cleanup)
        cls.kubelet.start(cls.api, cleanup)

    def setUp(self):
        self.namespace = self._testMethodName.replace("_", "-")[5:25].strip("-")
        self.base, self.values = f"/api/v1/namespaces/{self.namespace}", {}
        self.api.call("POST", "/api/v1/namespaces", {"metadata": {
            "name": self.namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.api.set_machines(MACHINES)

    def tearDown(self):
        if any(case is self for case, _ in self._outcome.result.failures + self._outcome.result.errors):
            for pod in self.pods():
                if pod.container is not None and not pod.deleted.is_set():
                    print(f"---- {pod.name} {pod.exit_codes}\n{pod.container.log()[-2500:]}", file=sys.stderr)
        self.kubelet.held.clear()
        self.kubelet.dns_delay = 0
        self.uninstall()
        self.assertEqual(self.kubelet.errors, [])

    def wait(self, what, condition):
        def checked():
            if self.kubelet.errors:
                raise harness.Ended(self.kubelet.errors[0])
            return condition()

        return harness.wait_until(what, checked, SECONDS, every=0.3)

    # ---- helm and kubectl

    def environment(self):
        return {"PATH": os.environ["PATH"], "HOME": str(self.place), "KUBECONFIG": str(self.api.kubeconfig)}

    def tool(self, program, *words, stdin="", check=True):
        ran = subprocess.run([program, "--namespace", self.namespace, *map(str, words)], env=self.environment(),
                             input=stdin, capture_output=True, text=True, timeout=5 * SECONDS)
        if check:
            self.assertEqual(ran.returncode, 0, f"{ran.stderr}\n{self.hook_log()}")
        return ran

    def helm(self, verb, *words, check=True, chart=CHART, **values):
        """A successful run keeps its values for the next."""
        ran = self.tool("helm", verb, "kafka", chart, "--values=-", *words, stdin=json.dumps(self.values | values),
                        check=check)
        if ran.returncode == 0:
            self.values |= values
        return ran

    def uninstall(self):
        self.tool("helm", "uninstall", "kafka", "--ignore-not-found")
        self.wait("the nodes have stopped", lambda: not self.nodes())

    def assert_refused(self, text, verb="upgrade", **values):
        """By a hook, which leaves the pods alone."""
        before = [pod for pod in self.nodes() if pod.is_ready and self.is_wanted(pod)]
        self.assertNotEqual(self.helm(verb, check=False, **values).returncode, 0)
        self.assertIn(text, self.hook_log())
        self.assertEqual(list(filter(self.is_wanted, before)), before)

    def is_wanted(self, pod):
        found = (self.api.get(pod.path) or {}).get("metadata", {})
        return found.get("uid") == pod.uid and "deletionTimestamp" not in found

    def secret(self, name):
        return {key: base64.b64decode(value).decode()
                for key, value in self.api.call("GET", f"{self.base}/secrets/{name}")["data"].items()}

    def put_secret(self, name, data):
        self.tool("kubectl", "apply", "--filename=-", stdin=json.dumps(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}))

    def claims(self):
        return {claim["metadata"]["name"]: claim["metadata"]["uid"]
                for claim in self.api.call("GET", f"{self.base}/persistentvolumeclaims")["items"]
                if claim["metadata"].get("labels", {}).get("app.kubernetes.io/instance") == "kafka"}

    # ---- pods

    def pods(self, release="kafka"):
        return [pod for pod in list(self.kubelet.pods.values())
                if (pod.namespace, pod.release) == (self.namespace, release)]

    def nodes(self):
        return [pod for pod in self.pods() if pod.spec["name"] in ("broker", "controller") and not pod.ended.is_set()]

    def pod(self, name):
        return [pod for pod in self.pods() if pod.name.startswith(f"kafka-{name}")][-1]

    def machines(self, role):
        return sorted(pod.machine for pod in self.nodes() if pod.spec["name"] == role)

    def hook_log(self):
        hooks = [pod for pod in self.pods() if pod.spec["name"] in HOOKS and pod.container is not None]
        return hooks[-1].container.log() if hooks else ""

    def barnabas(self, *words, pod="broker-0"):
        return json.loads(self.pod(pod).container.output("barnabas", *map(str, words), "--format", "json"))

    def wait_settled(self):
        """Every pod is current and ready, the cluster is healthy, and no replica is being moved."""
        def has_settled():
            sets = f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets"
            for one in self.api.call("GET", sets + "?labelSelector=app.kubernetes.io/instance=kafka")["items"]:
                status = one["status"]
                assert status["observedGeneration"] == one["metadata"]["generation"], status
                assert {status.get(key) for key in ("replicas", "updatedReplicas", "readyReplicas")} == {
                    one["spec"]["replicas"]}, status
            assert not any(pod.deleted.is_set() for pod in self.nodes())
            return self.barnabas("status") and not self.barnabas("partition", "moves")["moves"]

        self.wait("the cluster has settled", has_settled)

    def follow_notes(self, notes):
        """Types the commands that Helm has printed. Only a kubelet could serve `kubectl exec`."""
        outputs, in_pod = [], rf"(?:echo (\w+) \| )?kubectl exec -n {self.namespace} -i kafka-(\S+) -- (.*)"
        for line in re.findall(r"^  (\S.*)", notes.partition("NOTES:")[2], re.MULTILINE):
            if found := re.fullmatch(in_pod, line):
                outputs.append(self.pod(found[2]).container.output(*shlex.split(found[3]), stdin=f"{found[1] or ''}\n"))
            elif "port-forward" not in line:
                outputs.append(subprocess.run(["bash", "-o", "pipefail", "-c", line], env=self.environment(), text=True,
                                              cwd=self.place, check=True, capture_output=True, timeout=60).stdout)
        return outputs

    @contextlib.contextmanager
    def second_release(self):
        """Runs in the same namespace, and must notice nothing of the test."""
        self.tool("helm", "install", "shop", CHART, "--set=single=true,fullnameOverride=kafka-two")
        try:
            (node,) = [pod for pod in self.pods("kafka-two") if pod.spec["name"] == "broker"]
            node.container.output("barnabas", "produce", "orders", stdin="second\n")
            yield
            self.assertEqual((self.is_wanted(node), node.exit_codes), (True, []))
            self.assertEqual(node.container.output("barnabas", "consume", "orders", "-o", "start", "-e"), "second\n")
            node.container.output("barnabas", "status")
        finally:
            self.tool("helm", "uninstall", "shop")
            self.wait("the second release has stopped",
                      lambda: all(pod.ended.is_set() for pod in self.pods("kafka-two")))

    # ---- clients

    def start_load(self):
        """On the topic of ORDERS."""
        load = Load(self.client_config("shop"), "orders", PARTITIONS)
        self.addCleanup(load.stop)
        self.wait("a record is acknowledged", lambda: load.acknowledged[0])
        return load

    def client_config(self, user, secret=None, tls="kafka-tls"):
        return {"bootstrap.servers": f"kafka.{self.namespace}.svc.cluster.local:9092", "security.protocol": "SASL_SSL",
                "ssl.ca.pem": self.secret(tls)["ca.crt"], "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user,
                "sasl.password": self.secret(secret or f"kafka-user-{user}")["password"], "log_level": 0}
