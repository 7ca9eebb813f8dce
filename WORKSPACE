workspace(name = "barnabas")

# Everything comes from Debian packages; no rule in this file may download.
# deploy/install_deps.sh installs what the paths below point to.

# Bazel's C++ toolchain loads this; Debian's bazel-rules-cc is for a newer Bazel.
local_repository(
    name = "rules_cc",
    path = "tools/build/rules_cc",
)

# Every `bazel test` resolves this one, and these two would be downloaded.
local_repository(
    name = "remote_coverage_tools",
    path = "tools/build/remote_coverage_tools",
)

local_repository(
    name = "rules_java",
    path = "/usr/share/bazel/rules/java",
)

local_repository(
    name = "bazel_skylib",
    path = "/usr/share/bazel/tools/skylib",
)

# The system's libraries, as @debian//:NAME.
new_local_repository(
    name = "debian",
    build_file = "//:debian.BUILD",
    path = "/usr",
)
