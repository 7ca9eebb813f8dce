"""Unity builds: several source files compiled as one, so that their headers are read once."""

UnityInfo = provider(
    "The files that a unity chunk was joined from.",
    fields = {"sources": "list of File"},
)

# Larger chunks build faster from scratch and slower after an edit.
CHUNK_SIZE = 8

# Chunks are copies and not lists of #include lines, so that a source file is an input of its own
# chunk alone. #line keeps diagnostics, log lines and stack traces pointing at the source file.
_JOIN = 'out=$1; shift; for f; do echo "#line 1 \\"$f\\""; cat "$f"; done >"$out"'

def _chunk_impl(ctx):
    joined = ctx.actions.declare_file(ctx.label.name + ".cc")
    ctx.actions.run_shell(
        command = _JOIN,
        arguments = [joined.path] + [file.path for file in ctx.files.srcs],
        inputs = ctx.files.srcs,
        outputs = [joined],
        execution_requirements = {"no-sandbox": "1"},
        mnemonic = "UnityChunk",
    )
    return [
        DefaultInfo(files = depset([joined])),
        OutputGroupInfo(generated = depset([joined])),
        UnityInfo(sources = ctx.files.srcs),
    ]

_chunk = rule(implementation = _chunk_impl, attrs = {"srcs": attr.label_list(allow_files = [".cc"])})

def unity_chunks(name, srcs, size = CHUNK_SIZE):
    """Joins the .cc files of `srcs` into even chunks of at most `size`. Returns the new `srcs`."""
    sources = sorted([src for src in srcs if src.endswith(".cc")])
    result = [src for src in srcs if not src.endswith(".cc")]
    count = (len(sources) + size - 1) // size
    for index in range(count):
        part = sources[index * len(sources) // count:(index + 1) * len(sources) // count]
        if len(part) == 1:
            result += part
            continue
        chunk = "%s_unity%d" % (name, index + 1)
        _chunk(name = chunk, srcs = part, visibility = ["//visibility:private"])
        result.append(":" + chunk)
    return result
