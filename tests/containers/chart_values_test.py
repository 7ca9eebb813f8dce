"""The chart's optional parts, on running pods."""

import base64
import concurrent.futures
import http.client
import json
import socket
import ssl
import subprocess

import harness
from checked_load import Load
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from control_plane import MACHINES
from kubecase import CHART, KubernetesTest

OPERATORS = {"PodMonitor": "monitoring.coreos.com", "PrometheusRule": "monitoring.coreos.com",
             "Certificate": "cert-manager.io"}
STORE = {"volumes": [{"name": "store", "persistentVolumeClaim": {"claimName": "store"}}],
         "volumeMounts": [{"name": "store", "mountPath": "/store"}]}
SHOP = {"name": "shop", "existingSecret": "shop", "acls": [
    {"topic": "orders", "prefix": True, "operations": ["read", "write"]}, {"group": "orders", "operations": ["read"]}]}

CLI_AT_LEVEL_9 = """#!/bin/bash
if [[ "$1 $2" != "upgrade status" ]]; then exec /usr/bin/barnabas "$@"; fi
/usr/bin/barnabas "$@" | jq '.finalized = 9'
"""


class ChartValues(KubernetesTest):
    def issue(self, secret, names):
        """A certificate that is its own CA."""
        key, certificate = self.place / "tls.key", self.place / "tls.crt"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=kafka", "-addext",
                        "subjectAltName=" + ",".join(f"DNS:{name}" for name in names), "-keyout", key,
                        "-out", certificate], check=True, capture_output=True, timeout=60)
        self.put_secret(secret, {"tls.key": key.read_text(), "tls.crt": certificate.read_text(),
                                 "ca.crt": certificate.read_text()})

    def https(self, host, port, path, login=None, server_name=None):
        tls = ssl.create_default_context(cadata=self.secret("kafka-tls")["ca.crt"])
        connection = http.client.HTTPConnection(host, port, timeout=30)
        connection.sock = tls.wrap_socket(socket.create_connection((host, port), 30),
                                          server_hostname=server_name or host)
        headers = {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()} if login else {}
        try:
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def custom(self, kind):
        return self.api.get(f"/apis/{OPERATORS[kind]}/v1/namespaces/{self.namespace}/{kind.lower()}s/kafka")

    def install_with_operators(self, **values):
        """The definitions accept any field, and the test plays cert-manager."""
        for kind, group in OPERATORS.items():
            self.api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
                "metadata": {"name": f"{kind.lower()}s.{group}"},
                "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                         "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {
                             "type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}})
            self.tool("kubectl", "wait", "--for=condition=established", f"crd/{kind.lower()}s.{group}")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            installing = pool.submit(self.helm, "install", **values)
            self.wait("the chart asks for a certificate", lambda: installing.done() or self.custom("Certificate"))
            if not installing.done():
                wanted = self.custom("Certificate")["spec"]
                self.issue(wanted["secretName"], wanted["dnsNames"])
            installing.result()

    def test_all_parts_together(self):
        self.put_secret("shop", {"password": "first password"})
        self.put_secret("bucket", {"AWS_ACCESS_KEY_ID": "key"})
        # Bound in advance, as a network volume is. The scheduler puts all users of an unbound claim on one machine.
        self.api.call("POST", f"{self.base}/persistentvolumeclaims", {
            "metadata": {"name": "store", "annotations": {"volume.kubernetes.io/selected-node": next(iter(MACHINES))}},
            "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}})
        self.tool("kubectl", "wait", "--for=jsonpath={.status.phase}=Bound", "pvc/store")
        self.kubelet.aliases = {
            f"kafka-{name}.example.test": f"kafka-external-{name}.{self.namespace}.svc.cluster.local"
            for name in ("bootstrap", 0, 1, 2)}
        for machine in MACHINES:
            self.tool("kubectl", "label", f"node/{machine}", f"topology.kubernetes.io/zone=zone-of-{machine}")
        self.install_with_operators(
            brokers={"storage": {"disks": 2}, **STORE}, controllers={"replicas": 1}, racks={"fromZones": True},
            security={"tls": {"issuerRef": {"name": "private"}}}, users=[SHOP, {"name": "temporary"}],
            external={"type": "LoadBalancer", "host": "kafka-{id}.example.test", "annotations": {"dns": "{host}"}},
            tiering={"url": "file:///store", "existingSecret": "bucket"}, registry={"enabled": True},
            console={"enabled": True}, monitoring={"enabled": True}, networkPolicy={"enabled": True},
            topics=[{"name": "orders", "partitions": 6,
                     "configs": {"remote.storage.enable": True, "segment.bytes": 20_000, "retention.ms": 10**10}}])
        self.wait_settled()
        self.assertEqual([broker["rack"] for broker in self.barnabas("node", "list")["brokers"]],
                         [f"zone-of-{self.pod(f'broker-{number}').machine}" for number in range(3)])
        self.assertEqual(self.machines("broker"), list(MACHINES))
        self.assertEqual(self.pod("broker-0").container.output("printenv", "AWS_ACCESS_KEY_ID"), "key\n")

        outside = self.client_config("shop", "shop") | {"bootstrap.servers": "kafka-bootstrap.example.test:9094"}
        brokers = AdminClient(outside).list_topics(timeout=60).brokers
        self.assertEqual({broker.id: broker.host for broker in brokers.values()},
                         {number: f"kafka-{number}.example.test" for number in range(3)})
        load = Load(outside, "orders", 6)
        self.addCleanup(load.stop)
        self.wait("segments are in the store", lambda: self.pod("broker-0").container.output(
            "bash", "-c", "shopt -s globstar failglob; ls /store/**/0/*"))
        self.check_http_ports()

        old = self.pod("broker-1")
        self.tool("kubectl", "delete", "--wait=false", "pvc/disk-1-kafka-broker-1", "pod/kafka-broker-1")
        self.wait("the pod is replaced", lambda: self.pod("broker-1") is not old)
        self.wait_settled()
        load.check()
        self.change_users()

    def check_http_ports(self):
        inside, admin = f"{self.namespace}.svc.cluster.local", ("admin", self.secret("kafka-user-admin")["password"])
        self.assertEqual(self.https(f"kafka-registry.{inside}", 8081, "/subjects", admin), (200, "[]"))
        self.assertEqual(self.https(f"kafka-registry.{inside}", 8081, "/subjects")[0], 401)
        self.wait("the console is ready", lambda: self.https(f"kafka-console.{inside}", 9680, "/")[0] == 200)

        (endpoint,) = self.custom("PodMonitor")["spec"]["podMetricsEndpoints"]
        keys = map(endpoint["basicAuth"].get, ("username", "password"))
        login = [self.secret(key["name"])[key["key"]] for key in keys]
        for pod in self.nodes():
            (port,) = [port["containerPort"] for port in pod.spec["ports"] if port["name"] == endpoint["port"]]
            target, name = (pod.network.address, port, endpoint["path"]), endpoint["tlsConfig"]["serverName"]
            self.assertIn("barnabas_condition", self.https(*target, login, name)[1])
            self.assertEqual(self.https(*target, None, name)[0], 403)

    def change_users(self):
        old = self.client_config("shop", "shop")
        self.barnabas("user", "add", "manual", "--password", "not in the values")
        self.put_secret("shop", {"password": "second password"})
        self.helm("upgrade", users=[SHOP | {"acls": [
            {"topic": "orders", "operations": ["read"]},
            {"transactionalId": "-a $b", "deny": True, "operations": ["all"]}]}])
        self.assertEqual([user["name"] for user in self.barnabas("user", "list")["users"]],
                         ["admin", "manual", "metrics", "shop"])
        self.assertEqual([(acl["permission"], acl["operation"], acl["resource_name"], acl["pattern"])
                          for acl in self.barnabas("acl", "list", "shop")["acls"]],
                         [("allow", "read", "orders", "literal"), ("deny", "all", "-a $b", "literal")])
        self.assertIn("orders", AdminClient(self.client_config("shop", "shop")).list_topics(timeout=60).topics)
        with self.assertRaises(KafkaException):
            AdminClient(old).list_topics(timeout=3)

    def test_single_with_secrets_of_the_user(self):
        values = {"single": True, "external": {"type": "NodePort", "host": "localhost", "port": 30100},
                  "security": {"tls": {"existingSecret": "own"}, "adminSecret": "admin", "nodeSecret": "node"}}
        self.put_secret("admin", {"password": 'with "quotes"'})
        self.put_secret("node", {"password": "ends in a line break\n"})
        self.assert_refused("the Secret node must not contain", "install", **values)
        self.put_secret("node", {"password": "a$b;c='d'"})
        self.assert_refused("the Secret own does not exist", **values)
        self.issue("own", [f"{name}.{self.namespace}.svc.cluster.local" for name in ("kafka", "*.kafka-broker")])
        self.assertEqual(self.follow_notes(self.helm("upgrade", **values).stdout)[1], "hello\n")
        self.assertEqual([pod.name for pod in self.nodes()], ["kafka-broker-0"])
        self.assertIn("EXTERNAL://localhost:30101", json.dumps(self.barnabas("node", "list")))
        self.assertIn("first", AdminClient(self.client_config("admin", "admin", "own")).list_topics(timeout=60).topics)
        self.issue("other", ["localhost"])
        self.assert_refused("does not reach them", upgrade={"force": True},
                            security=values["security"] | {"tls": {"existingSecret": "other"}})
        self.put_secret("node", {"password": "${env:HOME}"})
        self.helm("upgrade")
        self.assertEqual(self.pod("broker-0").container.output("printenv", "NODE_PASSWORD"), "${env:HOME}\n")
        self.assertIn("first", json.dumps(self.barnabas("topic", "list")))
        self.assertIn("fullnameOverride cannot change", self.helm("upgrade", check=False, fullnameOverride="b").stderr)

    def test_rollback_of_a_broken_pod_and_more_partitions(self):
        self.helm("install", single=True, brokers={"storage": {"disks": 2}}, topics=[{"name": "t", "partitions": 1}])
        self.assert_refused("no.such.key", topics=[{"name": "t", "configs": {"no.such.key": 1}}])
        self.assert_refused("disk-1-kafka-broker-0", brokers={})
        self.barnabas("topic", "add-partitions", "t", "--partitions", 2)
        old, missing = self.pod("broker-0"), {"name": "X", "valueFrom": {"secretKeyRef": {"name": "none", "key": "x"}}}
        self.tool("helm", "upgrade", "kafka", CHART, "--no-hooks", "--values=-", stdin=json.dumps(
            self.values | {"brokers": {"storage": {"disks": 2}, "env": [missing]}}))
        self.wait("the pod is replaced", lambda: self.pod("broker-0") is not old)
        self.tool("helm", "rollback", "kafka", 1)
        self.wait_settled()
        self.assertEqual([topic["partition_count"] for topic in self.barnabas("topic", "list")["topics"]], [2])
        self.tool("kubectl", "delete", "secret/kafka-node")
        self.assert_refused("the Secret kafka-node is missing")

    def test_no_upgrade_below_the_oldest_level(self):
        """No node of this release runs below level 10, so the hook gets a `barnabas` that reports level 9."""
        self.helm("install", single=True, security={"enabled": False})
        stand_in = self.kubelet.image.root / "usr/local/bin/barnabas"
        stand_in.parent.mkdir(parents=True, exist_ok=True)
        stand_in.touch(0o755, exist_ok=False)
        self.addCleanup(stand_in.unlink, missing_ok=True)
        stand_in.write_text(CLI_AT_LEVEL_9)
        changed = {"brokers": {"podAnnotations": {"rolled": "once"}}, "upgrade": {"force": True}}
        self.assert_refused("metadata.version 9. First upgrade to 0.2.0", **changed)
        stand_in.unlink()
        self.helm("upgrade", **changed)

    def test_plaintext_and_a_new_host_name(self):
        self.assertEqual(self.follow_notes(self.helm("install", single=True, security={"enabled": False}).stdout)[1],
                         "hello\n")
        self.assertIn("first", AdminClient({"bootstrap.servers": f"kafka.{self.namespace}.svc.cluster.local:9092"})
                      .list_topics(timeout=60).topics)
        self.assert_refused("security.enabled cannot change", security={"enabled": True})
        self.uninstall()
        self.helm("install", security={"enabled": True})
        for kept in ("secrets/kafka-ca", "secrets/kafka-node", "configmaps/kafka-state"):
            annotations = self.api.call("GET", f"{self.base}/{kept}")["metadata"]["annotations"]
            self.assertIn("Prune=false", annotations["argocd.argoproj.io/sync-options"])
        self.assertIn("first", AdminClient(self.client_config("admin")).list_topics(timeout=60).topics)
        ca, pod = self.secret("kafka-ca"), self.pod("broker-0")
        self.helm("upgrade", security={"tls": {"hosts": ["new.example.test"]}})
        self.wait("the node has the new certificate",
                  lambda: self.https(pod.network.address, 9700, "/healthz/live", server_name="new.example.test"))
        self.assertEqual((self.secret("kafka-ca"), self.pod("broker-0")), (ca, pod))
        certificate = self.secret("kafka-tls")
        self.helm("upgrade", security={})
        self.assertEqual(self.secret("kafka-tls"), certificate, "a name that may be in use stays")


if __name__ == "__main__":
    harness.main()
