#!/bin/bash
# Fetches the jars of Apache Avro for Java from Maven Central and checks their hashes.
#
#   tests/schema/avro/fetch_avro.sh DIR
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
mkdir -p "$1"
cd "$1"
if sha256sum --status -c "$here/jars.sha256" 2>/dev/null; then exit 0; fi
echo "fetch_avro.sh: fetching Apache Avro into $PWD"
rm -f ./*.jar
timeout 300 mvn -q -B -f "$here/pom.xml" \
  org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
  -DincludeScope=runtime -DoutputDirectory="$PWD"
sha256sum --quiet -c "$here/jars.sha256"
