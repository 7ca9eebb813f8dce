"""A small cluster of the release 0.2.0: all of third_release.py, and the stored features of level 10.

To write the archives again:
    BARNABAS_BIN=$(tests/e2e/upgrades/build_release.sh bcf617af) \\
        tests/e2e/run.sh tests/e2e/upgrades/baseline_release.py
"""

from pathlib import Path

import third_release
from all_features import BROKERS, EVENTS, lines
from harness import wait_until

RELEASE = "bcf617af"
YEAR_MS = 365 * 86_400_000
EDITION = 'edition = "2023"; message Order { int64 id = 1; }'
GROUP_SETTINGS = ("share.ordering=key", "share.delivery.delay.ms=1234")
CLUSTER_SETTINGS = ("broker.demotion.enable=false",)
GUARDED_SETTINGS = ("deletion.protection.enable=true", "max.decompressed.message.bytes=7654321")


def use_every_feature(cluster: third_release.Cluster) -> None:
    third_release.use_every_feature(cluster)
    cluster.create("guarded", 1, BROKERS)
    cluster.barnabas("config", "set", "--topic", "guarded", *GUARDED_SETTINGS)
    cluster.barnabas("config", "set", "--group", "ordered", *GROUP_SETTINGS)
    cluster.barnabas("config", "set", "--cluster", *CLUSTER_SETTINGS)
    assert cluster.schemas().register("edition-value", EDITION, "PROTOBUF") == 2
    cluster.create("trashed", 1, BROKERS, file_delete_delay_ms=100 * YEAR_MS)
    cluster.barnabas("produce", "trashed", stdin=lines(EVENTS))
    cluster.barnabas("topic", "delete", "trashed", "--yes")
    for pattern in ("trashed-0.*-trash", "table-0/compacted-to.*", "metadata-seen"):
        wait_until(pattern, lambda name=pattern: list(Path(cluster.directory).glob(f"broker-*/{name}")))


if __name__ == "__main__":
    for ending in ("stopped", "killed"):
        third_release.write_archive(ending, RELEASE, use_every_feature)
