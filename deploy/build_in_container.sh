#!/bin/bash
# Builds the archive and the container image in a container, and puts them in dist/. The container is
# Debian 12 with micromamba, which installs GCC 16.
#
#   deploy/build_in_container.sh
#
# It uses Docker or Podman; CONTAINER_ENGINE chooses one. The volume barnabas-build-cache keeps the
# compiled files for the next run.
set -euo pipefail
if (($#)); then
  sed -n '2,/^set/s/^# \{0,1\}//p' "$0"
  if [[ $1 == --help || $1 == -h ]]; then exit 0; else exit 2; fi
fi
cd "$(dirname "$0")/.."

engine=
for candidate in ${CONTAINER_ENGINE:-docker podman}; do
  if command -v "$candidate" >/dev/null && "$candidate" info >/dev/null; then engine=$candidate && break; fi
done
if [[ -z $engine ]]; then
  echo "build_in_container: cannot use ${CONTAINER_ENGINE:-docker or podman}; install or start it" >&2
  exit 1
fi

sources=(.bazelignore .bazelrc)
for name in *; do
  case $name in bazel-* | dist | barnabas-data) ;; *) sources+=("./$name") ;; esac
done
mkdir -p dist
work=$(mktemp -d dist/.container-XXXXXX)
trap 'rm -rf "$work"' EXIT

# Pipes, unlike a bind mount, need no user mapping or SELinux label. COPYFILE_DISABLE is for macOS's tar.
COPYFILE_DISABLE=1 tar -cf - "${sources[@]}" |
  "$engine" run --rm --interactive --log-driver=none --volume barnabas-build-cache:/root/.cache/barnabas-bazel \
    --user=root --entrypoint=sh docker.io/mambaorg/micromamba:debian12 -ec '
      mkdir barnabas && cd barnabas
      tar --no-same-owner --ignore-zeros -xf -
      deploy/package.sh --image --only tar --out dist >&2
      tar -C dist -cf - .' >"$work/.result"
tar -xf "$work/.result" -C "$work"

archive=$(basename "$work"/*.tar.gz)
image=$(basename "$work"/*.oci.tar)
mv "$work/$archive" "$work/$image" dist
tar -xzf "dist/$archive" -C dist
echo "Built dist/$archive and dist/$image. Next, in $PWD:"
echo "  deploy/quickstart.sh --bin dist/${archive%-linux-*}/bin   # on Linux with glibc 2.36 or later"
echo "  $engine load -i dist/$image   # on any system; see docs/guide/containers.md"
