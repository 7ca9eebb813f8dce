"""Chooses the units that a program links, and their order.

The target's files are the object files, and its CcInfo holds the system's libraries.
"""

load(":unit.bzl", "LEVELS", "UnitInfo")

def _needed_units(own, shared):
    """A unit is linked whole, so the program also needs the dependencies of its other libraries."""
    unit_of = {}
    for unit in [own] + shared:
        for library in unit[UnitInfo].libraries:
            if library in unit_of:
                fail("%s is in two units of tools/units/units.bzl" % library)
            unit_of[library] = unit
    units = [own]
    for index in range(len(shared) + 1):  # Starlark has no `while`
        if index == len(units):
            break
        for library in units[index][UnitInfo].needed:
            if library not in unit_of:
                fail("add %s to a unit in tools/units/units.bzl" % library)
            if unit_of[library] not in units:
                units.append(unit_of[library])
    return [unit[UnitInfo] for unit in shared + [own] if unit in units]

def _linked_units_impl(ctx):
    units = _needed_units(ctx.attr.own, ctx.attr.shared)

    # Many object files hold a copy of the same inline function or template instance, and the linker
    # keeps the first. In another order, the data path could call an unoptimized copy.
    objects = [file for level in LEVELS for unit in units if unit.level == level for file in unit.objects]
    return [
        DefaultInfo(files = depset(objects)),
        cc_common.merge_cc_infos(cc_infos = [unit.system for unit in units]),
    ]

linked_units = rule(
    implementation = _linked_units_impl,
    attrs = {
        "own": attr.label(providers = [UnitInfo], doc = "The program's own sources."),
        "shared": attr.label_list(providers = [UnitInfo], doc = "The units to choose from. Others are not built."),
    },
    provides = [CcInfo],
)
