"""A unit compiles the sources of several libraries as one file, so that their headers are read once.

With --define=edit=FOLDER[,FOLDER], the sources of those folders are compiled apart from their units,
in small chunks. An edit then recompiles one chunk.
"""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")
load("//tools/precompiled:precompiled.bzl", "include_options")
load(":library.bzl", "LibraryInfo")

UnitInfo = provider(
    "A compiled unit.",
    fields = {
        "libraries": "list of Label: the libraries that it compiles",
        "needed": "list of Label: those, and the libraries that they need",
        "level": "string: one of LEVELS",
        "chunks": "list of lists of File: the sources of each object file",
        "context": "CompilationContext: the headers and the include paths",
        "objects": "list of File: its object files",
        "system": "CcInfo: the system's libraries that it needs",
    },
)

# Optimization levels, the highest first.
LEVELS = ["O2", "Og", "O0"]

_EDIT_CHUNK_FILES = 6

# #line keeps diagnostics, log lines and stack traces pointing at the source file.
_JOIN = 'out=$1; shift; for f; do echo "#line 1 \\"$f\\""; cat "$f"; done >"$out"'

def _chunks(ctx, sources):
    if not ctx.attr.join:
        return [[file] for file in sources]
    edited = [folder.strip("/") for folder in ctx.var.get("edit", "").split(",")]
    chunks = [[file for file in sources if file.owner.package not in edited]]
    apart = [file for file in sources if file.owner.package in edited]
    chunks += [apart[first:first + _EDIT_CHUNK_FILES] for first in range(0, len(apart), _EDIT_CHUNK_FILES)]
    return [chunk for chunk in chunks if chunk]

def _join(ctx, index, chunk, checks):
    joined = ctx.actions.declare_file("%s_unity%d.cc" % (ctx.label.name, index + 1))
    ctx.actions.run_shell(
        command = _JOIN,
        arguments = [joined.path] + [file.path for file in chunk],
        inputs = depset(chunk, transitive = checks),
        outputs = [joined],
        execution_requirements = {"no-cache": "1", "no-sandbox": "1"},
        mnemonic = "JoinSources",
    )
    return joined

def _unit_impl(ctx):
    infos = {library.label: library[LibraryInfo] for library in ctx.attr.libraries}

    # Bottom up, so that a file cannot see the declarations of a library that depends on it.
    needed = depset(transitive = [info.needed for info in infos.values()], order = "postorder").to_list()
    chunks = _chunks(ctx, [file for label in needed if label in infos for file in infos[label].sources])
    checks = [info.checks for info in infos.values()]
    joined = [_join(ctx, index, chunk, checks) for index, chunk in enumerate(chunks)]

    # GCC uses one precompiled header for -O2 and -Og, but not for -O0.
    precompiled = ctx.attr._test_headers if ctx.attr.level == "O0" else ctx.attr._library_headers

    # -O2 is the configuration's own level, which a sanitizer lowers.
    level = [] if ctx.attr.level == "O2" else ["-" + ctx.attr.level]
    merged = cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.libraries + [precompiled]])
    toolchain = find_cpp_toolchain(ctx)
    context, outputs = cc_common.compile(
        name = ctx.label.name,
        actions = ctx.actions,
        cc_toolchain = toolchain,
        feature_configuration = cc_common.configure_features(
            ctx = ctx,
            cc_toolchain = toolchain,
            requested_features = ctx.features,
            unsupported_features = ctx.disabled_features,
        ),
        srcs = joined,
        user_compile_flags = include_options(precompiled.label.name) + level + ctx.attr.copts,
        compilation_contexts = [merged.compilation_context],
    )
    return [
        DefaultInfo(files = depset(outputs.objects)),
        OutputGroupInfo(generated = depset(joined)),
        UnitInfo(
            libraries = infos.keys(),
            needed = needed,
            level = ctx.attr.level,
            chunks = chunks,
            context = context,
            objects = outputs.objects,
            system = CcInfo(linking_context = merged.linking_context),
        ),
    ]

unit = rule(
    implementation = _unit_impl,
    attrs = {
        "libraries": attr.label_list(providers = [LibraryInfo]),
        "level": attr.string(values = LEVELS, mandatory = True),
        "join": attr.bool(default = True, doc = "False compiles each file alone."),
        "copts": attr.string_list(),
        "_library_headers": attr.label(default = "//tools/precompiled:library"),
        "_test_headers": attr.label(default = "//tools/precompiled:test"),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
    provides = [UnitInfo],
)
