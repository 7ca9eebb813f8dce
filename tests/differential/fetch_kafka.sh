#!/bin/bash
# Fetches Apache Kafka's jars from Maven Central and checks their hashes: the server, the tools and
# Streams into DIR, and Connect and MirrorMaker into DIR/connect. With 2 or 3, it fetches only the
# server of that major version.
#
#   tests/differential/fetch_kafka.sh DIR [2|3]
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# fetch DEFINITION TARGET: DEFINITION is a directory with pom.xml and jars.sha256.
fetch() (
  mkdir -p "$2"
  cd "$2"
  if sha256sum --status -c "$1/jars.sha256" 2>/dev/null; then exit 0; fi
  echo "fetch_kafka.sh: fetching Apache Kafka into $PWD"
  rm -f ./*.jar
  timeout 300 mvn -q -B -f "$1/pom.xml" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
    -DincludeScope=runtime -DoutputDirectory="$PWD"
  sha256sum --quiet -c "$1/jars.sha256"
)

case ${2:-} in
  '')
    fetch "$here" "$1"
    fetch "$here/connect" "$1/connect"
    ;;
  2 | 3) fetch "$here/kafka$2" "$1" ;;
  *)
    echo "usage: fetch_kafka.sh DIR [2|3]" >&2
    exit 2
    ;;
esac
