"""Apache Kafka's Java client: an idempotent producer, and a group of two members that commit offsets."""

import os
import shutil
from pathlib import Path

from history import Guarantee
from host import CannotRun

from workloads import Workload


def program() -> list[str]:
    jars = Path(os.environ.get("BARNABAS_CLIENTS", "")) / "java"
    if not shutil.which("javac") or not any(jars.glob("kafka-clients-*.jar")):
        raise CannotRun("needs a JDK, and Maven to fetch the Java client")
    return ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", f"{jars}/*",
            str(Path(__file__).with_name("ChaosClient.java"))]


WORKLOAD = Workload("java", Guarantee(group=True), program=program)
