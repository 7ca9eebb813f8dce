"""What the chart renders, without a cluster."""

import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import fetched
import harness
import yaml
from kubecase import CHART, RELEASED_CHART

EXTERNAL = {"type": "NodePort", "host": "kafka.example.com", "port": 30100}
ALL_PARTS = {"external": EXTERNAL, "racks": {"fromZones": True}, "restore": {"from": "a.backup"},
             "security": {"tls": {"issuerRef": {"name": "private"}}},
             "backup": {"enabled": True, "storage": {"class": "cheap"}},
             **{part: {"enabled": True} for part in ("console", "monitoring", "networkPolicy", "registry")}}
PROMQL_WORDS = {"and", "or", "unless", "offset", "bool", "sum", "min", "max", "avg", "count", "group"}


def render(values, *words, name="kafka", chart=CHART):
    return subprocess.run(["helm", "template", name, chart, "--values=-", *(words or ["--kube-version=1.34.0"])],
                          input=json.dumps(values), capture_output=True, text=True, timeout=60)


def objects(values, *words, **options):
    ran = render(values, *words, **options)
    assert ran.returncode == 0, ran.stderr
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(ran.stdout) if one}


@unittest.skipUnless(shutil.which("helm"), "needs helm")
class Chart(unittest.TestCase):
    def test_it_renders_the_same_every_time_and_no_secret(self):
        values = {"users": [{"name": "shop"}], "monitoring": {"enabled": True}, "external": EXTERNAL}
        self.assertEqual(objects(values), objects(values))
        self.assertEqual([key for key in objects(values) if key[0] == "Secret"], [])

    def test_it_has_the_version_of_the_binaries_and_passes_helms_linter(self):
        version = subprocess.check_output([Path(harness.binaries(), "barnabas"), "version"], text=True).split()[-1]
        self.assertEqual(yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"], version)
        subprocess.run(["helm", "lint", "--strict", "--kube-version=1.34.0", CHART], check=True, capture_output=True,
                       timeout=60)

    def test_a_mistake_is_refused_by_name(self):
        def user(**fields):
            return {"users": [{"name": "shop", **fields}]}

        for name, values in [
                ("replicaCount", {"replicaCount": 3}), ("replica", {"brokers": {"replica": 5}}),
                ("/brokers/replicas", {"brokers": {"replicas": 2}}),
                ("/controllers/replicas", {"controllers": {"replicas": 2}}),
                ("/brokers/storage/size", {"brokers": {"storage": {"size": "20GB"}}}),
                ("disks", {"controllers": {"storage": {"disks": 2}}}), ("/single", {"single": "yes"}),
                ("/brokers/config/log", {"brokers": {"config": {"log": {"retention": 1}}}}),
                ("the chart sets listeners", {"brokers": {"config": {"listeners": "PLAINTEXT://:1"}}}),
                ("/users/0/name", {"users": [{"name": "admin"}]}), ("password", user(password="secret")),
                ("/users/0/acls/0", user(acls=[{"topic": "a", "group": "b", "operations": ["read"]}])),
                ("/users/0/acls/0/operations/0", user(acls=[{"topic": "a", "operations": ["produce"]}])),
                ("shop is listed twice", {"users": [{"name": "shop"}] * 2}),
                ("users needs security.enabled", {**user(), "security": {"enabled": False}}),
                ("replicationFactor", {"topics": [{"name": "a", "replicationFactor": 3}]}),
                ("replication_factor of a", {"single": True, "topics": [{"name": "a", "replication_factor": 3}]}),
                ("either existingSecret", {"security": {"tls": {"existingSecret": "a", "issuerRef": {"name": "b"}}}}),
                ("external.host is missing", {"external": {"type": "LoadBalancer"}}),
                ("needs {id}", {"external": {"type": "LoadBalancer", "host": "kafka.example.com"}}),
                ("external.port", {"external": {"type": "NodePort", "host": "kafka.example.com"}}),
                ("/backup/keepDays", {"backup": {"keepDays": 0}}),
                ("/backup/schedule", {"backup": {"schedule": "daily"}}),
                ("/restore/from", {"restore": {"from": "../a.backup"}}),
                ("has no controller-3", {"restore": {"from": "controller-3"}}),
                ("for the generated CA", {"security": {"tls": {"existingSecret": "a", "caGeneration": 1}}}),
                ("for the generated password", {"security": {"nodeSecret": "a", "nodePasswordGeneration": 1}}),
                ("host names", {"fullnameOverride": "Kafka"}),
                ("tiering.url", {"tiering": {"region": "eu-west-1"}})]:
            with self.subTest(name):
                ran = render(values)
                self.assertEqual(ran.returncode, 1)
                self.assertIn(name, ran.stderr)
        self.assertIn("host names", render({}, name="kafka.one").stderr)

    def test_settings_keep_their_text_and_add_to_the_charts_lists(self):
        config = {"log.retention.bytes": 10_000_000_000, "super.users": "User:ops", "min.insync.replicas": 3,
                  "ssl.principal.mapping.rules": "RULE:^CN=(\\w+)$/$1/\nnode.id=7"}
        lines = objects({"brokers": {"config": config}})["ConfigMap", "kafka-broker"]["data"]["server.properties"]
        self.assertLessEqual({"log.retention.bytes=10000000000",
                              "super.users=User:admin;User:node;User:node_b;User:ops",
                              "min.insync.replicas=3", r"ssl.principal.mapping.rules=RULE:^CN=(\\w+)$/$1/\nnode.id=7"},
                             set(lines.splitlines()))

    def test_node_ports_follow_the_bootstrap_port(self):
        self.assertEqual({name: one["spec"]["ports"][0]["nodePort"] for (_, name), one
                          in objects({"external": EXTERNAL}).items() if "-external-" in name},
                         {"kafka-external-bootstrap": 30100, **{f"kafka-external-{n}": 30101 + n for n in range(3)}})

    def test_the_network_policy_covers_every_pod_and_opens_no_port_of_the_nodes(self):
        clients, monitoring = ([{"podSelector": {"matchLabels": {"app": app}}}] for app in ("shop", "prometheus"))
        rendered = objects({"networkPolicy": {"enabled": True, "clients": clients, "monitoring": monitoring},
                            "external": EXTERNAL, "registry": {"enabled": True}, "console": {"enabled": True}})
        policy = rendered["NetworkPolicy", "kafka"]["spec"]
        own, *others = policy["ingress"]
        self.assertEqual(own, {"from": [{"podSelector": policy["podSelector"]}]})
        peers = {port["port"]: rule.get("from", "all") for rule in others for port in rule["ports"]}
        reached_by = {}
        for pod in (one["spec"]["template"] for one in rendered.values() if "template" in one.get("spec", {})):
            self.assertLessEqual(policy["podSelector"]["matchLabels"].items(), pod["metadata"]["labels"].items())
            for port in pod["spec"]["containers"][0].get("ports", []):
                reached_by[port["name"]] = peers.get(port["containerPort"])
        self.assertEqual(reached_by, {"client": clients, "registry": clients, "console": clients, "external": "all",
                                      "metrics": monitoring, "internal": None, "controller": None})

    def test_it_needs_no_cluster_wide_object_without_the_guard_and_with_zones_on_pods(self):
        def cluster_wide(version):
            rendered = objects({"scaleGuard": False, "racks": {"fromZones": True}}, f"--kube-version={version}")
            return {kind for kind, _ in rendered if kind.startswith(("Cluster", "Validating"))}

        self.assertEqual(cluster_wide("1.34.0"), {"ClusterRole", "ClusterRoleBinding"})
        self.assertEqual(cluster_wide("1.35.0"), set())

    def test_a_copy_is_a_dependency_with_names_of_its_own(self):
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CHART, parent / "charts/barnabas")
        source = (CHART / "Chart.yaml").resolve().parent  # Bazel links to each file
        self.assertEqual([path for path in source.rglob("*") if path.is_symlink()], [], "cp -r would break them")
        (parent / "Chart.yaml").write_text(json.dumps({
            "apiVersion": "v2", "name": "shop", "version": "1.0.0",
            "dependencies": [{"name": "barnabas", "version": "*", "condition": "barnabas.enabled"}]}))
        values = {**ALL_PARTS, "enabled": True, "fullnameOverride": "kafka"}
        self.assertEqual(objects({"barnabas": values}, name="shop", chart=parent), objects(ALL_PARTS))
        self.assertEqual(objects({"barnabas": {"enabled": False}}, name="shop", chart=parent), {})

    def test_it_renders_with_the_values_of_the_release_alone(self):
        """As `helm upgrade --reuse-values` does."""
        chart = Path(self.enterContext(tempfile.TemporaryDirectory()), "barnabas")
        shutil.copytree(CHART, chart, ignore=shutil.ignore_patterns("values.yaml"))
        stored = yaml.safe_load(subprocess.check_output(["helm", "show", "values", RELEASED_CHART]))
        del stored["backup"], stored["restore"]  # a cluster that began with 0.1.0 has neither
        (chart / "values.yaml").write_text(yaml.safe_dump(stored), encoding="utf-8")
        for values in ({}, ALL_PARTS):
            self.assertEqual(objects(values, chart=chart), objects(values))

    def test_the_security_context_has_each_key_once(self):
        text = render({"single": True, "podSecurityContext": {"runAsNonRoot": False, "runAsUser": None}},
                      "--kube-version=1.34.0", "--show-only=templates/nodes.yaml").stdout
        self.assertEqual(re.findall(r"runAs(?:NonRoot|User): .*", text), ["runAsNonRoot: false"])

    def test_a_hung_node_does_not_wait_for_its_turn(self):
        (container,) = objects({})["StatefulSet", "kafka-broker"]["spec"]["template"]["spec"]["containers"]
        self.assertEqual(container["livenessProbe"]["terminationGracePeriodSeconds"], 30)

    def test_the_anti_affinity_adds_to_the_users(self):
        own = {"topologyKey": "rack"}
        required = "requiredDuringSchedulingIgnoredDuringExecution"
        pod = objects({"brokers": {"requireOwnMachine": True, "affinity": {
            "nodeAffinity": {"a": "b"}, "podAntiAffinity": {required: [own]}}}})["StatefulSet", "kafka-broker"]["spec"]
        self.assertEqual(pod["template"]["spec"]["affinity"], {"nodeAffinity": {"a": "b"}, "podAntiAffinity": {
            required: [own, {"topologyKey": "kubernetes.io/hostname", "labelSelector": pod["selector"]}]}})

    def test_every_job_takes_labels_annotations_and_resources(self):
        jobs = {"labels": {"a": "job"}, "annotations": {"b": "job"}, "podLabels": {"a": "pod"},
                "podAnnotations": {"b": "pod"}, "resources": {"limits": {"cpu": 1}}}
        rendered = objects({"jobs": jobs, "backup": {"enabled": True}, "brokers": {"nodeSelector": {"pool": "kafka"}}})
        found = [one for (kind, _), one in rendered.items() if kind == "Job"]
        self.assertEqual(len(found), 3)
        for job in [*found, rendered["CronJob", "kafka-backup"]["spec"]["jobTemplate"]]:
            pod = job["spec"]["template"]
            for meta, value in ((job["metadata"], "job"), (pod["metadata"], "pod")):
                self.assertEqual((meta["labels"]["a"], meta["annotations"]["b"]), (value, value))
            self.assertEqual(pod["spec"]["containers"][0]["resources"]["limits"], {"cpu": 1, "memory": "512Mi"})
            self.assertEqual(pod["spec"]["nodeSelector"], {"pool": "kafka"})

    def test_the_alerts_are_the_projects(self):
        self.assertEqual((CHART / "barnabas.rules.yml").read_text(),
                         Path(harness.ROOT, "deploy/prometheus/barnabas.rules.yml").read_text(),
                         "cp deploy/prometheus/barnabas.rules.yml deploy/helm/barnabas/")

    def test_every_rule_selects_only_the_series_of_its_release(self):
        rendered = objects({"monitoring": {"enabled": True, "cluster": "eu"}})
        (endpoint,) = rendered["PodMonitor", "kafka"]["spec"]["podMetricsEndpoints"]
        labels = {step["targetLabel"]: step.get("replacement") for step in endpoint["relabelings"]}
        self.assertEqual((labels["job"], labels["cluster"]), ("default/kafka", "eu"))
        for group in rendered["PrometheusRule", "kafka"]["spec"]["groups"]:
            for rule in group["rules"]:
                # Any other word, which is no function either, would be a series of all releases.
                rest = re.sub(r'\w+\{job="default/kafka"[^}]*\}|"[^"]*"', "", rule["expr"])
                rest = re.sub(r"\b(by|without|on|ignoring|group_left|group_right) *\([^)]*\)|\w+\(", "", rest)
                self.assertLessEqual(set(re.findall(r"\b[a-z]\w*", rest)), PROMQL_WORDS, rule["expr"])
                self.assertEqual(rule["labels"]["cluster"], "eu")

    @fetched.needs("promtool")
    def test_two_releases_in_one_prometheus_alert_once(self):
        place, series = Path(self.enterContext(tempfile.TemporaryDirectory())), []
        for name, active in (("prod", 0), ("staging", 1)):
            rules = objects({"monitoring": {"enabled": True}}, name=name)["PrometheusRule", name]["spec"]
            (place / f"{name}.yml").write_text(json.dumps(rules))
            labels = f'{{job="default/{name}",cluster="default/{name}",role="controller",instance="{name}-0"}}'
            series += [{"series": metric + labels, "values": f"{value}x10"} for metric, value in (
                ("up", 1), ("kafka_controller_kafkacontroller_activecontrollercount", active))]
        (place / "test.yml").write_text(json.dumps({"rule_files": ["prod.yml", "staging.yml"], "tests": [{
            "interval": "1m", "input_series": series, "promql_expr_test": [{
                "expr": "count by (alertname, cluster) (ALERTS)", "eval_time": "5m",
                "exp_samples": [{"labels": '{alertname="NoController",cluster="default/prod"}', "value": 1}]}]}]}))
        ran = subprocess.run([Path(fetched.HOME, "promtool"), "test", "rules", place / "test.yml"],
                             capture_output=True, text=True, timeout=60)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)


if __name__ == "__main__":
    harness.main()
