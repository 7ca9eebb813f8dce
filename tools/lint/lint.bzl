"""clang-format and clang-tidy (with Clang's thread-safety analysis) as build actions.

    bazel build --config=lint //...

An aspect: each library gets one formatting action for its sources, .proto files too, and each unit one
clang-tidy action, with its include paths and defines. Results are cached like any
other output. Generated files are skipped; coverage.py checks that no source file is.
"""

load("//tools/build:unit.bzl", "UnitInfo")

_KINDS = [
    "_cc_proto",  # //tools/build:proto.bzl
    "library",  # binaries and tests keep their sources in one too (//tools/build:cc.bzl)
    "cc_library",  # Bazel's own rule, for the few files that are in no unit
]

def _flags(context):
    flags = ["-std=c++23", "-Wall", "-Wextra", "-Wthread-safety", "-ferror-limit=0", "-I."]
    for define in context.defines.to_list() + context.local_defines.to_list():
        flags.append("-D" + define)
    for path in context.quote_includes.to_list():
        flags += ["-iquote", path]
    for path in context.includes.to_list():
        flags.append("-I" + path)
    for path in context.system_includes.to_list():
        flags += ["-isystem", path]
    return flags

def _format(ctx, sources):
    stamp = ctx.actions.declare_file("_lint/%s.format" % ctx.label.name)
    ctx.actions.run(
        executable = ctx.executable._run,
        arguments = ["format", stamp.path] + [file.path for file in sources],
        inputs = sources + [ctx.file._format_config],
        outputs = [stamp],
        mnemonic = "ClangFormat",
        progress_message = "Checking the format of %s" % ctx.label,
    )
    return stamp

def _tidy(ctx, context, chunk, is_test):
    # clang-tidy ignores #line, so it gets #include lines: findings then name the source file.
    stem = "_lint/%s/%s" % (ctx.label.name, chunk[0].basename)
    joined = ctx.actions.declare_file(stem)
    ctx.actions.write(joined, "".join(['#include "%s"\n' % file.path for file in chunk]))
    stamp = ctx.actions.declare_file(stem + ".tidy")
    headers = ctx.file._test_headers if is_test else ctx.file._headers
    ctx.actions.run(
        executable = ctx.executable._run,
        arguments = ["tidy", stamp.path, joined.path, ctx.file._plugin.path] + _flags(context) +
                    ["--config=" + ctx.file._clang_config.path, "-include-pch", headers.path],
        inputs = chunk + [joined, ctx.file._clang_config, ctx.file._tidy_config, ctx.file._plugin, headers] +
                 [file for file in context.headers.to_list() if file.extension != "gch"],
        outputs = [stamp],
        mnemonic = "ClangTidy",
        progress_message = "Analyzing %s" % ctx.label,
    )
    return stamp

def _checked_in(files):
    return [file for file in files if file.is_source]

def _lint_impl(target, ctx):
    stamps = []
    if UnitInfo in target:
        unit = target[UnitInfo]
        chunks = [_checked_in(chunk) for chunk in unit.chunks]
        stamps = [_tidy(ctx, unit.context, chunk, unit.level == "O0") for chunk in chunks if chunk]
    elif ctx.rule.kind in _KINDS and not target.label.workspace_name:
        sources = _checked_in(ctx.rule.files.srcs + getattr(ctx.rule.files, "hdrs", []))
        stamps = [_format(ctx, sources)] if sources else []
        if ctx.rule.kind == "cc_library" and ctx.rule.files.srcs:
            stamps.append(_tidy(ctx, target[CcInfo].compilation_context, ctx.rule.files.srcs, False))
    return [OutputGroupInfo(lint = depset(stamps))]

lint = aspect(
    implementation = _lint_impl,
    attrs = {
        "_run": attr.label(
            default = "//tools/lint:run",
            executable = True,
            cfg = "exec",
        ),
        "_format_config": attr.label(default = "//:.clang-format", allow_single_file = True),
        "_tidy_config": attr.label(default = "//:.clang-tidy", allow_single_file = True),
        "_clang_config": attr.label(default = "//tools/lint:clang.cfg", allow_single_file = True),
        "_plugin": attr.label(default = "//tools/lint:own_declarations.so", allow_single_file = True),
        "_headers": attr.label(default = "//tools/lint:headers.pch", allow_single_file = True),
        "_test_headers": attr.label(
            default = "//tools/lint:test_headers.pch",
            allow_single_file = True,
        ),
    },
)
