"""clang-format and clang-tidy (with Clang's thread-safety analysis) as build actions.

    bazel build --config=lint //...

An aspect: each target gets one formatting action for its sources, .proto files too, and one clang-tidy
action for each unity chunk, with the target's include paths and defines. Results are cached like any
other output. Generated files are skipped; coverage.py checks that no source file is.
"""

load("//tools/bazel:unity.bzl", "UnityInfo")

_KINDS = [
    "_cc_proto",  # //tools/bazel:proto.bzl
    "cc_library",  # binaries and tests keep their sources in one too (//tools/bazel:cc.bzl)
]

def _flags(context):
    flags = ["-std=c++20", "-Wall", "-Wextra", "-Wthread-safety", "-I."]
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

def _tidy(ctx, context, chunk, own_headers):
    # clang-tidy ignores #line, so it gets #include lines: findings then name the source file.
    stem = "_lint/%s/%s" % (ctx.label.name, chunk[0].basename)
    joined = ctx.actions.declare_file(stem)
    ctx.actions.write(joined, "".join(['#include "%s"\n' % file.path for file in chunk]))
    stamp = ctx.actions.declare_file(stem + ".tidy")
    is_test = "test_headers.h" in ctx.rule.attr.copts
    headers = ctx.file._test_headers if is_test else ctx.file._headers
    ctx.actions.run(
        executable = ctx.executable._run,
        arguments = ["tidy", stamp.path, joined.path, ctx.file._plugin.path] + _flags(context) +
                    ["-include-pch", headers.path],
        inputs = chunk + own_headers + [joined, ctx.file._tidy_config, ctx.file._plugin, headers] +
                 [file for file in context.headers.to_list() if file.extension != "gch"],
        outputs = [stamp],
        mnemonic = "ClangTidy",
        progress_message = "Analyzing %s and the rest of its chunk" % chunk[0].short_path,
    )
    return stamp

def _lint_impl(target, ctx):
    if ctx.rule.kind not in _KINDS or target.label.workspace_name:
        return []
    chunks = []
    for src in ctx.rule.attr.srcs + getattr(ctx.rule.attr, "hdrs", []):
        files = src[UnityInfo].sources if UnityInfo in src else src.files.to_list()
        chunk = [file for file in files if file.is_source]
        if chunk:
            chunks.append(chunk)
    if not chunks:
        return []
    sources = [file for chunk in chunks for file in chunk]
    own_headers = [file for file in sources if file.extension == "h"]
    stamps = [_format(ctx, sources)]
    for chunk in chunks:
        if chunk[0].extension == "cc":
            stamps.append(_tidy(ctx, target[CcInfo].compilation_context, chunk, own_headers))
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
        "_plugin": attr.label(default = "//tools/lint:own_declarations.so", allow_single_file = True),
        "_headers": attr.label(default = "//tools/lint:headers.pch", allow_single_file = True),
        "_test_headers": attr.label(
            default = "//tools/lint:test_headers.pch",
            allow_single_file = True,
        ),
    },
)
