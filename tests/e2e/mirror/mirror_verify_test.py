"""`mirror verify`, and the same comparison in `create` and before `promote`."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import harness
from mirrorcase import SECONDS, SETTINGS, MirrorTest, Side, numbered, status, wait, wait_equal
from registry import Registry, avro, framed

EQUAL, DIFFERENT, UNSAFE, UNKNOWN = 0, 1, 8, 9
PASSWORD = "source-secret-4711"


def start(case, brokers=1, secure=False, registry=False, **settings):
    cluster = harness.Barnabas(1, brokers, {**SETTINGS, **settings})
    cluster.secure = secure
    case.addClassCleanup(lambda: [cluster.kill(node) for node in cluster.nodes])
    if registry:
        cluster.enable_registry()
    cluster.up()
    return cluster


def verdict(cluster, *words):
    """The exit code, and the kinds of the findings that are neither notes nor lag."""
    ran = cluster.barnabas("mirror", "verify", *words, "--format", "json", check=False)
    findings = json.loads(ran.stdout)["findings"]
    assert all(finding["cause"] and finding["remedy"] for finding in findings), findings
    return ran.returncode, {finding["kind"] for finding in findings if finding["level"] not in ("note", "behind")}


def refusal(cluster, name, *words):
    ran = cluster.barnabas("mirror", "promote", name, *words, check=False)
    assert ran.returncode == UNSAFE, f"{ran.returncode}: {ran.stdout}{ran.stderr}"
    assert status(cluster, name)["promoted_topics"] == 0
    return ran.stderr


class Verify(MirrorTest):
    controllers, brokers = 1, 2
    registry = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old = start(cls, registry=True)
        cls.source = Side(cls.old.bootstrap)

    def fill(self, topic, count=100, partitions=1, **config):
        self.source.create(topic, partitions)
        for partition in range(partitions):
            self.source.write(topic, numbered(topic, count), partition, self.source.producer(**config))

    def wait_equal_report(self, *words):
        wait_equal("the mirror is equal",
                   lambda: self.cluster.asked("mirror", "verify", *words, check=False)["verdict"], "equal")
        return self.cluster.asked("mirror", "verify", *words)

    def test_a_sound_mirror_is_equal_and_promotes_without_a_warning(self):
        self.fill("sound-a", partitions=3, compression_type="zstd")
        self.source.create("sound-large", 2)
        for partition in range(2):
            self.source.write("sound-large", [os.urandom(700_000)], partition)
        self.source.commit("sound", "sound-a", 40)
        self.mirror("sound", "sound-.*", "--prefix", "east.")
        report = self.wait_equal_report("sound")
        self.assertEqual([report[key] for key in ("topics", "partitions", "sampled_partitions", "groups")],
                         [2, 5, 5, 1])
        self.assertEqual(self.wait_equal_report("sound", "--topic", "east.sound-large")["partitions"], 2)

        self.assertEqual(self.promote("sound")["warnings"], [])
        self.assertEqual(self.wait_equal_report("sound")["sampled_partitions"], 5)

    def test_lag_is_no_fault_until_the_mirror_is_paused(self):
        self.source.create("lagging")
        self.source.write("lagging", [os.urandom(900_000) for _ in range(20)])
        self.source.commit("lagging", "lagging", 20)
        self.mirror("lagging", "lagging", "--throttle", "1024")
        wait_equal("it only lags", lambda: verdict(self.cluster, "lagging"), (EQUAL, set()))
        self.assertGreater(self.cluster.asked("mirror", "verify", "lagging")["lag_records"], 0)

        self.cluster.barnabas("mirror", "pause", "lagging")
        self.assertEqual(verdict(self.cluster, "lagging"), (DIFFERENT, {"paused_lag", "offsets_paused"}))
        self.assertIsNone(status(self.cluster, "lagging")["eta_seconds"])

    def test_a_group_that_is_rewound_in_the_source_is_not_unsafe(self):
        self.fill("rewound")
        self.source.commit("rewound", "rewound", 80)
        self.mirror("rewound", "rewound")
        self.wait_equal_report("rewound")
        self.cluster.barnabas("mirror", "pause", "rewound")
        self.source.commit("rewound", "rewound", 10)
        self.assertLessEqual(verdict(self.cluster, "rewound")[1], {"offsets_paused"})

    def test_a_list_in_place_of_a_pattern_is_refused_until_it_is_corrected(self):
        self.fill("comma")
        self.source.commit("billing", "comma", 40)
        self.assertIn("is 'billing|audit' meant?", self.mirror("comma", "comma", "--groups", "billing,audit").stderr)
        self.assertIn("--groups matches no group", refusal(self.cluster, "comma"))
        self.cluster.barnabas("mirror", "set", "comma", "--groups", "billing")
        self.promote("comma")
        self.assertEqual(self.copy.committed("billing"), {("comma", 0): 40})

    def test_a_mirror_of_no_topic_promotes_only_by_force(self):
        self.mirror("empty", "odrers")
        self.assertIn("--force", refusal(self.cluster, "empty"))
        warning, = self.promote("empty", "--force")["warnings"]
        self.assertIn("'odrers'", warning)

    def test_a_group_that_would_skip_its_backlog_is_named_before_the_promotion(self):
        self.fill("early")
        self.mirror("early", "early")
        self.wait_copied("early")
        with self.copy.consumer("early") as member:
            member.subscribe(["early"])
            self.assertIsNone(member.poll(SECONDS).error())
            self.source.commit("early", "early", 40)
            self.assertIn("early (early-0: none here, 40 in the source)", refusal(self.cluster, "early"))
        self.promote("early")
        self.assertEqual(self.copy.committed("early"), {("early", 0): 40})

    def test_records_whose_id_names_another_schema_here_are_refused(self):
        theirs, ours = (Registry.of(cluster, cluster.node("broker", 1)) for cluster in (self.old, self.cluster))
        schema_id = theirs.register("com.shop.Payment", avro("Payment", cents="long"))
        self.assertEqual(ours.register("stock-value", avro("Stock", item="long")), schema_id)
        self.source.create("payments")
        self.source.write("payments", [framed(schema_id, b"\x02")])
        self.mirror("payments", "payments")
        wait_equal("verify reports it", lambda: verdict(self.cluster, "payments"), (UNSAFE, {"schema_ids_misread"}))
        self.assertIn("stock-value here", refusal(self.cluster, "payments"))

    def test_a_dry_run_names_mistakes(self):
        def kinds(*words):
            return {finding["kind"] for finding in self.cluster.asked(
                "mirror", "create", "dry", "--from", self.source.bootstrap, "--dry-run", *words)["findings"]}

        self.fill("salaries", 1)
        self.assertIn("exclude_unmatched", kinds("--exclude", "salaries,patients"))
        self.assertNotIn("exclude_unmatched", kinds("--exclude", "salaries"))
        self.assertIn("too_few_brokers", kinds("--topics", "salaries", "--replication-factor", 3))

    def test_acls_of_a_source_without_any_and_an_address_with_a_scheme_block_nothing(self):
        self.fill("open", 1)
        config = Path(tempfile.mkdtemp(dir=harness.temporary()), "source.properties")
        config.write_text(f"bootstrap.servers=PLAINTEXT://{self.source.bootstrap}\n")
        self.assertIn("no ACLs to copy", self.mirror("open", "open", "--acls", "--source-config", config).stderr)
        self.promote("open", "--topic", "open")
        self.assertIn("no_acls_to_copy", verdict(self.cluster, "open")[1])
        self.cluster.barnabas("mirror", "set", "open", "--acls", "false")
        self.assertNotIn("no_acls_to_copy", verdict(self.cluster, "open")[1])

    def test_a_coordinator_that_is_down_refuses_a_promotion_and_a_failover_needs_no_source(self):
        old = start(self, brokers=2, **{"offsets.topic.replication.factor": 1})
        new, source = start(self), Side(old.bootstrap)
        source.create("down")
        source.write("down", numbered("down", 3))
        source.commit("down", "down", 1)
        created = new.asked("mirror", "create", "down", "--from", old.bootstrap)
        self.assertEqual(created["warnings"], [], "a new cluster's missing coordinator is no warning")

        self.assertEqual({partition["leader"] for partition in old.partitions("__consumer_offsets")}, {1, 2})
        old.kill(old.node("broker", 3 - old.leader("down")))
        wait("verify reports it", lambda: "coordinator_down" in verdict(new, "down")[1])
        self.assertIn("coordinator is down", refusal(new, "down", "--timeout", "2s"))

        for node in old.nodes:
            old.kill(node)
        self.assertIn("source_unseen", verdict(new, "down")[1])
        new.barnabas("mirror", "failover", "down", "--yes")


class Secured(unittest.TestCase):
    """Each case has a user in the source, a topic, a group and a mirror of its own name."""

    @classmethod
    def setUpClass(cls):
        cls.old, cls.new = start(cls, secure=True), start(cls, secure=True)
        cls.files = Path(tempfile.mkdtemp(dir=harness.temporary()))

    def login(self, cluster, user):
        cluster.barnabas("user", "add", user, stdin=PASSWORD)
        path = self.files / f"{user}.properties"
        path.write_text("\n".join([
            "security.protocol=SASL_SSL", f"ssl.truststore.location={cluster.security.store('ca')}",
            "sasl.mechanism=SCRAM-SHA-512", f"sasl.username={user}", f"sasl.password={PASSWORD}"]))
        return path

    def mirror(self, name, cluster, *words):
        config = self.login(self.old, name)
        self.old.barnabas("acl", "add", name, "--topic", name, "--op", "read", "--op", "describe-configs")
        self.old.create(name, 1, 1)
        self.old.barnabas("produce", name, stdin="a\nb\nc\n")
        wait("the group commits", lambda: self.old.barnabas("group", "seek", name, "--topic", name, "--to", "start",
                                                            "--execute"))
        return wait("the source knows the user", lambda: cluster.barnabas(
            "mirror", "create", name, "--from", self.old.bootstrap, "--source-config", config, "--topics", name,
            *words))

    def allow_describing_all(self, name):
        self.old.barnabas("acl", "add", name, "--group", "*", "--op", "describe")
        self.old.barnabas("acl", "add", name, "--cluster", "--op", "describe")

    def run_as(self, login, *words):
        ran = subprocess.run(self.new.tool("barnabas", "mirror", *words, "--controllers", self.new.controllers,
                                           "--command-config", login), capture_output=True, text=True, timeout=SECONDS)
        self.assertNotIn(PASSWORD, ran.stdout + ran.stderr)
        return ran

    def test_hidden_groups_refuse_a_promotion_and_alter_on_the_cluster_suffices_for_a_sound_one(self):
        self.assertIn("denies access to groups", self.mirror("hidden", self.new).stderr)
        operator, viewer = self.login(self.new, "operator"), self.login(self.new, "viewer")
        self.new.barnabas("acl", "add", "operator", "--cluster", "--op", "alter")
        self.new.barnabas("acl", "add", "viewer", "--cluster", "--op", "describe")
        wait("a viewer may not use the source's credentials",
             lambda: "not allowed Alter" in self.run_as(viewer, "verify", "hidden").stderr)
        wait_equal("the operator may", lambda: self.run_as(operator, "verify", "hidden").returncode, UNSAFE)
        refused = self.run_as(operator, "promote", "hidden")
        self.assertEqual(refused.returncode, UNSAFE, refused.stderr)
        self.assertIn("denies access to groups", refused.stderr)

        self.old.barnabas("acl", "add", "hidden", "--group", "hidden", "--op", "describe")
        wait_equal("a filtered listing is unknown", lambda: verdict(self.new, "hidden"),
                   (UNKNOWN, {"groups_filtered", "source_denies_acls"}))
        promoted = self.run_as(operator, "promote", "hidden")
        self.assertEqual(promoted.returncode, 0, promoted.stderr)
        self.assertIn("your user may not read these topics here", promoted.stderr)
        group, = self.new.asked("group", "describe", "hidden")["groups"]
        self.assertEqual([int(offset["committed"]) for offset in group["offsets"]], [0])

    def test_access_that_differs_is_reported_and_a_topic_that_is_open_to_all_is_refused(self):
        self.mirror("access", self.new)
        self.allow_describing_all("access")
        self.old.barnabas("acl", "add", "app", "--topic", "access", "--op", "read")
        wait_equal("the ACLs are missing", lambda: verdict(self.new, "access"), (DIFFERENT, {"access_missing"}))
        self.new.barnabas("mirror", "set", "access", "--acls", "true")
        wait_equal("they are copied",
                   lambda: self.new.asked("mirror", "verify", "access", check=False)["verdict"], "equal")

        self.new.barnabas("acl", "add", "contractor", "--topic", "access", "--op", "read")
        wait_equal("more access is reported", lambda: verdict(self.new, "access"), (DIFFERENT, {"access_added"}))
        self.new.barnabas("acl", "add", "User:*", "--topic", "access", "--op", "read")
        wait("the topic is exposed", lambda: "topics_exposed" in verdict(self.new, "access")[1])
        self.assertIn("every user may read", refusal(self.new, "access"))

    def test_a_cluster_that_enforces_no_acls_is_refused(self):
        unsecured = start(self)
        self.assertIn("enforces none", self.mirror("exposed", unsecured).stderr)
        self.allow_describing_all("exposed")
        wait_equal("verify reports it", lambda: verdict(unsecured, "exposed"), (UNSAFE, {"acls_not_enforced"}))
        self.assertIn("authorizer.class.name", refusal(unsecured, "exposed"))


if __name__ == "__main__":
    harness.main()
