"""Puts optimized libraries before unoptimized ones on the linker's command line.

Many object files hold a copy of the same inline function or template instance, and the linker keeps
the first. Without this order, the data path could call an unoptimized copy. mold does
not need archives in dependency order.
"""

_UnoptimizedInfo = provider("Libraries that are compiled with -O0 or -Og.", fields = ["labels"])

def _find_unoptimized_impl(target, ctx):
    copts = getattr(ctx.rule.attr, "copts", [])
    own = [target.label] if "-O0" in copts or "-Og" in copts else []
    below = [dep[_UnoptimizedInfo].labels for dep in getattr(ctx.rule.attr, "deps", [])]
    return [_UnoptimizedInfo(labels = depset(own, transitive = below))]

_find_unoptimized = aspect(implementation = _find_unoptimized_impl, attr_aspects = ["deps"])

def _optimized_first_impl(ctx):
    merged = cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.deps])
    labels = depset(transitive = [dep[_UnoptimizedInfo].labels for dep in ctx.attr.deps]).to_list()
    inputs = merged.linking_context.linker_inputs.to_list()
    ordered = [item for item in inputs if item.owner not in labels]
    ordered += [item for item in inputs if item.owner in labels]
    linker_inputs = depset(ordered, order = "topological")
    return [CcInfo(linking_context = cc_common.create_linking_context(linker_inputs = linker_inputs))]

optimized_first = rule(
    implementation = _optimized_first_impl,
    attrs = {"deps": attr.label_list(aspects = [_find_unoptimized], providers = [CcInfo])},
    provides = [CcInfo],
)
