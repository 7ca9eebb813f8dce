#!/bin/bash
# Fetches what others wrote and the tests use: kafkajs and its schema registry client by npm,
# Apache Kafka's Java client and console tools by Maven, each in the one version whose hash stands
# here; grpcurl by Go, which compares it with the public record of hashes; promtool from Debian's
# package, which is not installed: it is a server.
# Builds goclient, with kafka-go, Sarama and franz-go in the versions that go.sum pins.
#
#   tests/clients/install.sh DIR     # DIR/node_modules/kafkajs, DIR/java/*.jar and *.class,
#                                    # DIR/grpcurl, DIR/goclient, DIR/promtool
#
# Done once: a stamp says of which state of this folder. What cannot be had, because its tool is not
# installed or its registry does not answer, is said here and in DIR/NAME.missing,
# and its tests are skipped with that sentence. A wrong hash, or a program that does not
# compile, fails. Only downloads have a time limit: a slow compiler skips nothing.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
dir=$1
state=$(cat "$here"/* | sha256sum)
if [[ $(cat "$dir/stamp" 2>/dev/null) == "$state" ]]; then exit 0; fi
echo "install.sh: fetching kafkajs, Apache Kafka's client, kafka-go, Sarama, franz-go, grpcurl and promtool into $dir"
rm -rf "$dir"
mkdir -p "$dir/java"
complete=1
download_seconds=300
no_answer="no answer in $download_seconds s"

missing() {
  echo "install.sh: $1 is MISSING, its tests will be skipped: $2" | tee "$dir/$1.missing" >&2
  complete=0
}

tools() { local tool; for tool; do command -v "$tool" >/dev/null || { echo "$tool"; return 1; }; done; }

if ! tool=$(tools node npm); then
  missing kafkajs "there is no $tool"
else
  cp "$here"/package.json "$here"/package-lock.json "$here"/*.js "$dir"
  if ! (cd "$dir" && timeout $download_seconds npm ci --ignore-scripts --no-audit --no-fund >npm.log 2>&1); then
    if grep -q EINTEGRITY "$dir/npm.log"; then cat "$dir/npm.log" >&2; exit 1; fi
    missing kafkajs "npm: $(grep -m1 'npm error' "$dir/npm.log" || echo "$no_answer")"
  fi
fi

if ! tool=$(tools java javac mvn); then
  missing java "there is no $tool"
elif ! timeout $download_seconds mvn -q -B -f "$here/pom.xml" \
  org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
  -DoutputDirectory="$dir/java" >"$dir/mvn.log" 2>&1; then
  missing java "mvn: $(grep -m1 ERROR "$dir/mvn.log" || echo "$no_answer")"
else
  (cd "$dir/java" && sha256sum --quiet -c "$here/jars.sha256")
  javac --source 25 -XDignore.symbol.file -cp "$dir/java/*" -d "$dir/java" "$here/Member.java"
fi

# build_go NAME COMMAND ARGUMENT...: with -n, Go downloads the modules and compiles nothing.
build_go() {
  local -x GOPATH=$dir/go GOCACHE=$dir/go/built GOBIN=$dir GOFLAGS=-modcacherw GOTOOLCHAIN=local
  if ! tool=$(tools go); then
    missing "$1" "there is no $tool"
  elif (cd "$here" && timeout $download_seconds go "$2" -n "${@:3}" >"$dir/go.log" 2>&1); then
    (cd "$here" && go "${@:2}")
  else
    if grep -q 'SECURITY ERROR' "$dir/go.log"; then cat "$dir/go.log" >&2; exit 1; fi
    missing "$1" "go: $(tail -n 1 "$dir/go.log" | grep . || echo "$no_answer")"
  fi
}
build_go grpcurl install github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.4
build_go goclient build -buildvcs=false -o "$dir/goclient" .
rm -rf "$dir/go"

if ! tool=$(tools apt-get dpkg-deb); then
  missing promtool "there is no $tool"
elif ! (cd "$dir" && timeout $download_seconds apt-get download prometheus >apt.log 2>&1); then
  missing promtool "apt-get: $(tail -n 1 "$dir/apt.log" | grep . || echo "$no_answer")"
else
  dpkg-deb --fsys-tarfile "$dir"/prometheus_*.deb |
    tar -x -C "$dir" --strip-components=3 ./usr/bin/promtool
  rm "$dir"/prometheus_*.deb
fi

# What was missing is tried again next time.
if ((complete)); then echo "$state" >"$dir/stamp"; fi
