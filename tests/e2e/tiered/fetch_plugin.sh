#!/bin/bash
# Fetches the jar with Apache Kafka's LocalTieredStorage plugin from Maven Central, and checks its hash.
#
#   tests/e2e/tiered/fetch_plugin.sh DIR
set -euo pipefail
expected="f3236936854c13815ffaa7f35a3f2d6861c125616cba5395b538b8680dded886  kafka-storage-4.3.1-test.jar"
mkdir -p "$1"
cd "$1"
if sha256sum --status -c <<<"$expected" 2>/dev/null; then exit 0; fi
rm -f ./*.jar
timeout 300 mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy \
  -Dartifact=org.apache.kafka:kafka-storage:4.3.1:jar:test -DoutputDirectory="$PWD"
sha256sum --quiet -c <<<"$expected"
