#!/bin/bash
# Fetches the jar with Apache Kafka's LocalTieredStorage plugin from Maven Central, and checks its hash.
#
#   tests/e2e/tiered/fetch_plugin.sh DIR
set -euo pipefail
expected="80083ae4f084c4623aeec2cebfd1c42a36c6bf367c0cb33e4a3c3f731ccc4d9d  kafka-storage-4.4.0-test.jar"
mkdir -p "$1"
cd "$1"
if sha256sum --status -c <<<"$expected" 2>/dev/null; then exit 0; fi
rm -f ./*.jar
timeout 300 mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy \
  -Dartifact=org.apache.kafka:kafka-storage:4.4.0:jar:test -DoutputDirectory="$PWD"
sha256sum --quiet -c <<<"$expected"
