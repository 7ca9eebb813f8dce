#!/bin/bash
# Builds a .deb, a .deb of debug symbols and a relocatable .tar.gz, or a container image.
#
#   deploy/package.sh --out DIR              # install missing build tools, build, package
#   deploy/package.sh --out DIR --bin BIN    # package the three binaries in BIN
#   deploy/package.sh --image                # an OCI archive in dist/, without a container engine
#   deploy/package.sh --help                 # --only, --fast
set -euo pipefail
deploy=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

install=0 groups=build,package extras=()
for arg in "$@"; do
  case "$arg" in
    --out | --out=*) install=1 ;;
    --image) install=1 extras=(--image) ;;
    --bin | --bin=*) groups=libraries,package ;;
    --help | -h) install=0 && break ;;
  esac
done
if ((install)); then "$deploy/install_deps.sh" "--only=$groups" "${extras[@]}" >&2; fi
exec python3 -B "$deploy/package/main.py" "$@"
