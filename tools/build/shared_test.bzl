"""A test target that runs its own files' cases in a binary that several folders share."""

load(":library.bzl", "LibraryInfo")

# The script and the binary have the same relative places in bazel-bin and in a test's runfiles.
_SCRIPT = """#!/bin/sh
exec "$(dirname "$0")/{root}{binary}" --sources={sources} "$@"
"""

def _shared_test_impl(ctx):
    script = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.write(script, is_executable = True, content = _SCRIPT.format(
        root = "../" * script.short_path.count("/"),
        binary = ctx.executable.binary.short_path,
        sources = ",".join([file.path for file in ctx.attr.cases[LibraryInfo].sources]),
    ))
    return [
        DefaultInfo(executable = script, runfiles = ctx.runfiles([ctx.executable.binary] + ctx.files.data)),
        testing.TestEnvironment(ctx.attr.env),
    ]

# The name makes --test_lang_filters=shared select these tests.
shared_test = rule(
    implementation = _shared_test_impl,
    test = True,
    attrs = {
        "binary": attr.label(executable = True, cfg = "target", doc = "Its main() is in //tools/test_main."),
        "cases": attr.label(providers = [LibraryInfo]),
        "data": attr.label_list(allow_files = True),
        "env": attr.string_dict(),
    },
)
