"""A cluster tiers to SeaweedFS and to MinIO, outlives a stop of the server, and never shows the secret key."""

import sys
from pathlib import Path

import harness
from confluent_kafka.admin import AdminClient, ConfigResource, ResourceType
from datapath import EARLIEST, EARLIEST_LOCAL
from harness import wait_until
from servers import SECRET_KEY, WITHOUT_PROXY, Minio, SeaweedFs

sys.path.append(str(Path(harness.ROOT, "tests", "e2e", "tiered")))

from tiercase import SECONDS, TierTest, time_of  # noqa: E402

BUCKET = "tiered"
# Without the characters that an encoding would change.
SECRET = SECRET_KEY.rstrip("/+")


class Cases:
    brokers = 2

    @classmethod
    def setUpClass(cls):
        cls.server = cls.server_class()
        cls.addClassCleanup(cls.server.close)
        cls.server.start()
        cls.start_cluster(cls.server.create_bucket(BUCKET))

    def assert_secret_is_hidden(self):
        cluster = self.cluster
        admin = AdminClient({"bootstrap.servers": cluster.bootstrap, "log_level": 0})
        texts = {"status": self.status(), "doctor": cluster.barnabas("doctor", cluster.bootstrap, check=False).stdout}
        for node in cluster.of("broker"):
            (future,) = admin.describe_configs([ConfigResource(ResourceType.BROKER, str(node.number))]).values()
            entries = future.result(SECONDS)
            self.assertTrue(entries["remote.storage.s3.secret.access.key"].is_sensitive)
            texts[f"the configs of {node.name}"] = str([
                each.value for entry in entries.values() for each in (entry, *entry.synonyms.values())])
            with WITHOUT_PROXY.open(f"http://{cluster.metrics_of(node)}/metrics", timeout=SECONDS) as response:
                texts[f"the metrics of {node.name}"] = response.read().decode()
        self.assertEqual([name for name, text in texts.items() if SECRET in text], [])
        cluster.down()
        # This includes the logs and the controller's metadata.
        holders = [path.name for path in Path(cluster.directory).rglob("*")
                   if path.is_file() and SECRET.encode() in path.read_bytes()]
        self.assertCountEqual(holders, ["cluster.json", "broker-1.properties", "broker-2.properties"])

    def test_records_outlive_a_stop_of_the_server_and_the_secret_key_stays_hidden(self):
        topic, doomed = self.topic("orders"), self.topic("doomed", (2, 1))
        doomed.fill_and_tier(0, 50)
        local = topic.fill_and_tier(0, 100)

        self.server.stop()
        waiting = topic.consumer(0)
        topic.fill(100, 200)
        self.wait_status("tiered_store_failing")
        self.assertIsNone(waiting.poll(0))
        self.assertEqual(topic.offsets(EARLIEST, EARLIEST_LOCAL), [0, local])
        self.assertNotIn(SECRET, self.status())
        self.server.start()
        topic.assert_holds(0, 200, waiting)
        self.assertGreater(topic.wait_tiered(), 150)

        topic.move(2)
        topic.assert_holds(0, 200)
        self.assertEqual(topic.offset(time_of(42)), 42)
        self.verify_store()

        topic_id = self.asked("topic", "describe", "doomed")["topics"][0]["id"]
        self.assertIn(topic_id, str(self.server.keys(BUCKET)))
        self.run_cli("topic", "delete", "doomed", "--yes")
        wait_until("its objects are deleted", lambda: topic_id not in str(self.server.keys(BUCKET)), SECONDS, every=0.2)
        self.wait_no_tier_condition()
        self.assert_secret_is_hidden()


class OnSeaweedFs(Cases, TierTest):
    server_class = SeaweedFs


class OnMinio(Cases, TierTest):
    server_class = Minio


if __name__ == "__main__":
    harness.main()
