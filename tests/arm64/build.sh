#!/bin/bash
# Cross-builds programs for arm64, and prints a directory with scripts that run them under qemu-user.
# The build differs from a native one only in its compiler and in the place of Debian's libraries.
#
#   tests/arm64/build.sh [BAZEL_OPTION...] [//PACKAGE:PROGRAM...]   # default: the three programs
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
work=${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-arm64
sysroot=$work/sysroot

targets=() options=()
for argument; do
  if [[ $argument == //* ]]; then targets+=("$argument"); else options+=("$argument"); fi
done
((${#targets[@]})) || targets=(//broker:barnabas-broker //controller:barnabas-controller //cli:barnabas)

deploy/install_deps.sh --only=build,arm64 >&2
tests/arm64/sysroot.sh "$sysroot" >&2

compiler=$(deploy/gcc.sh --arm64 "$sysroot")
mkdir -p "$work"/{debian,bin}

# Replaces /usr as @debian. Its programs run during the build, so they stay the machine's own.
ln -sfn -t "$work/debian" /usr/{bin,share} "$sysroot"/usr/{include,lib}
cp debian.BUILD "$work/debian/BUILD.bazel"
touch "$work/debian/WORKSPACE"

options+=("--repo_env=CC=$compiler" --repo_env=BAZEL_LINKOPTS= "--override_repository=debian=$work/debian"
  --platform_suffix=-arm64)
# The link bazel-bin must keep leading to this machine's programs.
tools/bazel build --experimental_convenience_symlinks=ignore "${options[@]}" "${targets[@]}" >&2
built=$(tools/bazel info "${options[@]}" bazel-bin)
for target in "${targets[@]}"; do
  program=${target#//}
  script=$work/bin/${target#*:}
  printf '#!/bin/bash\nexec /usr/bin/qemu-aarch64 -L %q %q "$@"\n' "$sysroot" "$built/${program/://}" >"$script"
  chmod +x "$script"
done
echo "$work/bin"
