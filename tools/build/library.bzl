"""A library holds sources, headers and dependencies. A unit (unit.bzl) compiles it."""

LibraryInfo = provider(
    "The part of a library that CcInfo does not hold.",
    fields = {
        "sources": "list of File: its own .cc files",
        "needed": "depset of Label: the libraries with sources that it needs, bottom up, and itself",
        "checks": "depset of File: the results of the include checks, its dependencies' too",
    },
)

def library_providers(ctx, sources, context, deps, checks = []):
    """The providers of a library with its own compilation `context`."""
    below = [dep[LibraryInfo] for dep in deps if LibraryInfo in dep]
    return [
        cc_common.merge_cc_infos(cc_infos = [CcInfo(compilation_context = context)] + [dep[CcInfo] for dep in deps]),
        LibraryInfo(
            sources = sources,
            needed = depset(
                [ctx.label] if sources else [],
                transitive = [info.needed for info in below],
                order = "postorder",
            ),
            checks = depset(checks, transitive = [info.checks for info in below]),
        ),
    ]

def _check_includes(ctx, files, headers):
    """The compiler sees the headers of a whole unit, so it cannot notice a missing dependency."""
    declared = depset(headers, transitive = [dep[CcInfo].compilation_context.headers for dep in ctx.attr.deps])
    listing = ctx.actions.args().add_all(declared).set_param_file_format("multiline")
    listing.use_param_file("%s", use_always = True)
    stamp = ctx.actions.declare_file(ctx.label.name + ".includes")
    ctx.actions.run(
        executable = ctx.file._check,
        arguments = [str(ctx.label), stamp.path, listing] + [file.path for file in files],
        inputs = files,
        outputs = [stamp],
        execution_requirements = {"no-cache": "1", "no-sandbox": "1"},
        mnemonic = "CheckIncludes",
        use_default_shell_env = True,
    )
    return stamp

def _library_impl(ctx):
    files = ctx.files.srcs + ctx.files.hdrs
    sources = [file for file in files if file.extension == "cc"]
    headers = [file for file in files if file.extension != "cc"]
    check = _check_includes(ctx, [file for file in files if file.is_source], headers)
    context = cc_common.create_compilation_context(headers = depset(headers))
    return library_providers(ctx, sources, context, ctx.attr.deps, [check]) + [DefaultInfo(files = depset([check]))]

library = rule(
    implementation = _library_impl,
    attrs = {
        "srcs": attr.label_list(allow_files = [".cc", ".h"]),
        "hdrs": attr.label_list(allow_files = [".h", ".inc"]),
        "deps": attr.label_list(providers = [CcInfo]),
        "_check": attr.label(default = "//tools/build:check_includes.sh", allow_single_file = True),
    },
    provides = [CcInfo, LibraryInfo],
)
