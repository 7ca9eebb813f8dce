"""Headers that GCC reads once for all files (BUILD.bazel says which)."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

def include_options(name):
    """The compiler options that use the precompiled headers `name`.

    GCC leaves a precompiled header out of a file's dependencies, so Bazel would not recompile the
    file after a change to it. The checksum header is listed, and changes with it.
    """
    return ["-include", name + "_headers.h", "-include", name + "_checksum.h"]

def _impl(ctx):
    toolchain = find_cpp_toolchain(ctx)
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )

    # One that was compiled with other options than a file is not used for it: the file then takes
    # the time that it took without.
    name = ctx.label.name + "_headers.h"
    header = ctx.actions.declare_file("_gcc/" + name)
    checksum = ctx.actions.declare_file("_gcc/%s_checksum.h" % ctx.label.name)
    compiled = ctx.actions.declare_file("_gcc/%s.gch" % name)
    variables = cc_common.create_compile_variables(
        cc_toolchain = toolchain,
        feature_configuration = features,
        output_file = compiled.path,
        source_file = header.path,
        use_pic = False,
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts +
                             ctx.attr.copts + ["-x", "c++-header"],
    )
    ctx.actions.run_shell(
        command = 'cat "${@:3}" > "$1" && echo "// $(cksum < "$1")" > "$2"',
        arguments = [header.path, checksum.path] + [file.path for file in ctx.files.srcs],
        inputs = ctx.files.srcs,
        outputs = [header, checksum],
    )
    ctx.actions.run(
        executable = cc_common.get_tool_for_action(
            feature_configuration = features,
            action_name = "c++-compile",
        ),
        arguments = cc_common.get_memory_inefficient_command_line(
            feature_configuration = features,
            action_name = "c++-compile",
            variables = variables,
        ),
        env = cc_common.get_environment_variables(
            feature_configuration = features,
            action_name = "c++-compile",
            variables = variables,
        ),
        inputs = depset([header], transitive = [toolchain.all_files]),
        outputs = [compiled],
        mnemonic = "CppPrecompile",
        progress_message = "Precompiling the headers of " + str(ctx.label),
    )
    return [CcInfo(compilation_context = cc_common.create_compilation_context(
        headers = depset([header, checksum, compiled]),
        system_includes = depset([header.dirname]),
    ))]

precompiled_headers = rule(
    implementation = _impl,
    attrs = {
        "srcs": attr.label_list(allow_files = [".h"], mandatory = True),
        "copts": attr.string_list(),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
    provides = [CcInfo],
)
