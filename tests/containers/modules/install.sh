#!/bin/bash
# Installs Testcontainers' Kafka modules into DIR/python and DIR/java, unless they are up to date.
#
#   tests/containers/modules/install.sh DIR PYTHON
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
dir=$1 python=$2
state=$({ cat "$here"/* && "$python" --version; } | sha256sum)
if [[ $(cat "$dir/stamp" 2>/dev/null) == "$state" ]]; then exit 0; fi
rm -rf "$dir"/{python,java,new}
mkdir -p "$dir/new"

"$python" -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --target "$dir/new/python" \
  -r "$here/requirements.txt"
mv "$dir/new/python" "$dir"

timeout 300 mvn -q -B -f "$here/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
  -DoutputDirectory="$dir/new/java"
(cd "$dir/new/java" && sha256sum --quiet -c "$here/jars.sha256")
javac --release 25 -cp "$dir/new/java/*" -d "$dir/new/java" "$here/StartKafka.java"
mv "$dir/new/java" "$dir"
echo "$state" >"$dir/stamp"
