"""Applications move one at a time: promotions, copied offsets, schema ids, late writes and the ACLs of a reversal."""

import json

import harness
from confluent_kafka import TopicPartition
from mirrorcase import SECONDS, SETTINGS, MirrorTest, Side, numbered, status, wait, wait_equal
from registry import Registry, avro

WITH_ACLS = {**SETTINGS, "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
             "super.users": "User:ANONYMOUS"}


def import_schema(registry, subject, text, schema_id):
    registry.ok("PUT", f"/mode/{subject}", {"mode": "IMPORT"})
    registry.ok("POST", f"/subjects/{subject}/versions", {"schema": text, "id": schema_id, "version": 1})


class Gradual(MirrorTest):
    controllers, brokers = 1, 1
    settings = WITH_ACLS
    registry = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old = harness.Barnabas(1, 1, WITH_ACLS)
        cls.addClassCleanup(lambda: [cls.old.kill(node) for node in cls.old.nodes])
        cls.old.enable_registry()
        cls.old.up()
        cls.source = Side(cls.old.bootstrap)

    def fill(self, topic, count):
        self.source.create(topic)
        self.source.write(topic, numbered(topic, count))

    def problems(self, name):
        return "\n".join(status(self.cluster, name)["problems"])

    def health(self):
        return self.cluster.barnabas("status", "--format", "json", check=False).stdout

    def test_a_promotion_ignores_another_applications_transaction_and_a_late_write_is_reported(self):
        self.fill("app-orders", 3)
        self.fill("app-other", 3)
        self.source.commit("app-other", "app-other", 1)
        producer = self.source.producer(transactional_id="app-other", transaction_timeout_ms=600_000)
        producer.begin_transaction()
        with self.source.consumer("app-other") as consumer:
            producer.send_offsets_to_transaction([TopicPartition("app-other", 0, 2)],
                                                 consumer.consumer_group_metadata(), SECONDS)
        self.mirror("apps", "app-.*", "--groups", "app-.*")
        self.wait_copied("app-orders", "app-other")
        self.promote("apps", "--topic", "app-orders")
        producer.commit_transaction(SECONDS)

        # The first record is copied back, as MirrorMaker would.
        for side in (self.copy, self.source):
            side.write("app-orders", [b"new"], timestamp=10**12)
        self.source.write("app-orders", [b"forgotten"])
        wait("the late write is reported", lambda: "app-orders-0: the source has up to 1 record from offset 4"
             in self.problems("apps"))
        wait("status has the condition", lambda: "mirror_late_write" in self.health())
        self.source.delete("app-orders")
        wait_equal("a retired topic is no problem", lambda: self.problems("apps"), "")

    def test_after_a_failover_a_group_continues_at_the_log_start(self):
        self.fill("jobs", 10)
        self.source.commit("workers", "jobs", 2)
        self.mirror("standby", "jobs", "--groups", "workers")
        wait_equal("the offset is copied", lambda: self.copy.committed("workers"), {("jobs", 0): 2})
        self.cluster.barnabas("mirror", "set", "standby", "--groups", "none")
        self.source.trim("jobs", 4)
        wait_equal("the log start follows", lambda: self.copy.starts("jobs"), [4])
        self.cluster.barnabas("mirror", "failover", "standby", "--yes")
        wait_equal("the offset is raised", lambda: self.copy.committed("workers"), {("jobs", 0): 4})

    def test_the_registries_give_out_different_ids_and_a_late_schema_is_reported_until_its_import(self):
        theirs, ours = (Registry.of(cluster, cluster.node("broker", 1)) for cluster in (self.old, self.cluster))
        first = theirs.register("stock-value", avro("Stock", item="long"))
        self.fill("payments", 1)
        self.mirror("registry", "_schemas|payments", "--groups", "none")
        self.wait_copied("_schemas", "payments")
        failover = self.cluster.asked("mirror", "failover", "registry", "--topic", "_schemas", "--yes")
        self.assertIn("_schemas is promoted before other topics", json.dumps(failover["warnings"]))

        moved = ours.register("shelf-value", avro("Shelf", shelf="long"))
        self.assertGreater(moved, first + 1_000_000)
        self.cluster.stop(self.cluster.of("broker"))
        self.cluster.up()
        ours = Registry.of(self.cluster, self.cluster.node("broker", 1))
        self.assertEqual(ours.register("bin-value", avro("Bin", bin="long")), moved + 1)
        self.assertGreater(ours.register(":.new:bin-value", avro("Bin", bin="long")), 1_000_000)

        payment = avro("Payment", cents="long")
        late = theirs.register("payments-value", payment)
        self.assertEqual(ours.call("GET", f"/schemas/ids/{late}")[0], 404)
        wait("the late schema is reported", lambda: f"id {late} of subject" in self.problems("registry"))
        import_schema(ours, "payments-value", payment, late)
        wait_equal("the import ends the problem", lambda: self.problems("registry"), "")
        import_schema(theirs, "rival-value", payment, moved)
        wait("the collision is reported", lambda: "schema_ids_collide" in self.health())
        self.cluster.barnabas("mirror", "failover", "registry", "--yes")
        self.cluster.barnabas("mirror", "delete", "registry")
        wait("the condition ends with the mirror", lambda: "schema_ids_collide" not in self.health())

    def test_access_that_was_revoked_stays_revoked_after_a_reversal(self):
        def users(cluster):
            return sorted(acl["principal"] for acl in cluster.asked("acl", "list")["acls"])

        def grant(user, topic):
            return (user, "--topic", topic, "--op", "read")

        self.fill("salaries", 1)
        self.fill("stays-behind", 1)
        for words in (grant("clerk", "salaries"), grant("contractor", "salaries"), grant("auditor", "*")):
            self.old.barnabas("acl", "add", *words)
        self.mirror("site", "salaries", "--groups", "none", "--acls")
        wait_equal("the ACLs are copied", lambda: users(self.cluster), users(self.old))
        self.wait_copied("salaries")
        self.cluster.barnabas("mirror", "failover", "site", "--yes")
        for words in (grant("contractor", "salaries"), grant("auditor", "*")):
            self.cluster.barnabas("acl", "remove", *words)
        self.copy.write("salaries", [b"after the revocation"])

        self.old.barnabas("mirror", "reverse", "site", "--from", self.copy.bootstrap, "--yes")
        wait_equal("the old source is the copy", lambda: self.source.ends("salaries"), self.copy.ends("salaries"))
        self.assertEqual(users(self.old), ["User:auditor", "User:clerk"])
        wait("the wildcard is named", lambda: "User:auditor" in str(status(self.old, "site")["warnings"]))


if __name__ == "__main__":
    harness.main()
