#!/bin/bash
# Fetches the jar with Apache Kafka's LocalTieredStorage plugin from Maven Central, and checks its hash.
#
#   tests/e2e/tiered/fetch_plugin.sh DIR
set -euo pipefail
expected="ab62d0acf3ca64ba5cce7941c21c338d0399954b2c66c25efbf24a57241ff991  kafka-storage-4.4.0-test-fixtures.jar"
mkdir -p "$1"
cd "$1"
if sha256sum --status -c <<<"$expected" 2>/dev/null; then exit 0; fi
rm -f ./*.jar
timeout 300 mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
  -Dartifact=org.apache.kafka:kafka-storage:4.4.0:jar:test-fixtures -DoutputDirectory="$PWD"
sha256sum --quiet -c <<<"$expected"
