#!/bin/bash
# Prints the path of the compiler that builds Barnabas: GCC 16 or later from PATH, or else conda-forge's
# in ~/.cache. Installing that one takes micromamba, mamba or conda, but not root.
#
#   deploy/gcc.sh                    # fails if there is none
#   deploy/gcc.sh --install          # installs it if there is none
#   deploy/gcc.sh --arm64 SYSROOT    # installs the newest cross compiler, for the Debian libraries in SYSROOT
set -euo pipefail
major=16
cache=${XDG_CACHE_HOME:-~/.cache}

# A conda environment's own gcc has a sysroot without Debian's libraries.
is_usable() {
  local version
  version=$("$1" -dumpversion 2>/dev/null) && [[ $version == [0-9]* ]] && ((${version%%[!0-9]*} >= major)) &&
    [[ $("$1" -print-sysroot 2>/dev/null || echo unknown) =~ ^/?$ ]]
}

# install_packages PREFIX PACKAGE...: without their dependencies, whose zlib and zstd would hide Debian's.
install_packages() {
  local client words=(create --yes --quiet --no-deps --override-channels --channel conda-forge --prefix "$@")
  for client in micromamba mamba conda; do
    if command -v "$client" >/dev/null; then
      echo "Installing GCC from conda-forge into $1"
      "$client" "${words[@]}"
      return
    fi
  done
  echo "Barnabas needs GCC $major or later. Install micromamba, mamba or conda," \
    "and repeat your command, which then runs:"
  echo "  micromamba$(printf ' %q' "${words[@]}")"
  return 1
} >&2

# write_wrapper PREFIX CPU SYSROOT: PREFIX/wrapper/gcc uses Debian's libraries in SYSROOT, and its
# programs load the compiler's libstdc++.
write_wrapper() {
  local compiler=$1/bin/$2-conda-linux-gnu-gcc multiarch=$2-linux-gnu libgcc
  libgcc=$("$compiler" -print-libgcc-file-name)
  mkdir -p "$1/wrapper"
  # A cross compiler looks for the linker only in its own directories.
  ln -sfn /usr/bin/mold "$1/wrapper/ld.mold"
  printf '#!/bin/bash\nexec %s"$@"\n' "$(printf '%q ' "$compiler" "--sysroot=$3/" "-B$1/wrapper/" \
    "-B$3/usr/lib/$multiarch/" -idirafter "$3/usr/include/$multiarch" "-Wl,-rpath,${libgcc%/*}")" >"$1/wrapper/gcc.new"
  chmod +x "$1/wrapper/gcc.new"
  mv "$1/wrapper/gcc.new" "$1/wrapper/gcc"
}

# provide PREFIX CPU SYSROOT VERSION PACKAGE...
provide() {
  local platform=linux-${2/x86_64/64}
  if [[ ! -x $1/wrapper/gcc ]]; then
    install_packages "$1" {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform$4" \
      {binutils,ld}_impl_"$platform" "${@:5}"
  fi
  write_wrapper "$1" "$2" "$3"
  echo "$1/wrapper/gcc"
}

case $#:${1:-} in
  0: | 1:--install)
    prefix=$cache/barnabas-gcc-$major
    for candidate in gcc "gcc-$major" "$prefix/wrapper/gcc"; do
      if is_usable "$candidate"; then command -v "$candidate" && exit; fi
    done
    if (($# == 0)); then
      echo "Barnabas needs GCC $major or later; run deploy/install_deps.sh --only=build" >&2
      exit 127
    fi
    provide "$prefix" "$HOSTTYPE" '' "=$major" libgcc libstdcxx libsanitizer
    ;;
  2:--arm64) provide "$cache/barnabas-gcc-arm64" aarch64 "$2" '' ;;
  *)
    sed -n '2,/^set /s/^# \?//p' "$0" >&2
    exit 2
    ;;
esac
