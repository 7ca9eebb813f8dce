"""The project's C++ rules: one library and one test target for each folder.

    load("//tools/build:cc.bzl", "folder_library", "folder_test")

    folder_library(name = "log", deps = [...])      # *.cc and *.h, except tests
    folder_test(name = "log_test", deps = [...])    # *_test.cc

A new file needs no change to BUILD.bazel. A new folder needs a place in layers.bzl, and one in
//tools/units:units.bzl, which lists the folders that are compiled together.

    library.bzl      holds a folder's files, and checks its #include lines against its deps
    unit.bzl         compiles several libraries as one file
    link.bzl         chooses the units of a program
    shared_test.bzl  runs a folder's cases in its component's test binary
"""

load("//tools/units:units.bzl", "FIXTURES", "PRODUCT", "TESTS")
load(":layers.bzl", "users_of_this_folder")
load(":library.bzl", "library")
load(":link.bzl", "linked_units")
load(":shared_test.bzl", "shared_test")
load(":unit.bzl", "unit")

_UNITS = ["//tools/units:__pkg__"]

def _program(rule, name, libraries, level, testonly, **kwargs):
    """Compiles `libraries` as a unit, and links it with `rule`: native.cc_binary or native.cc_test."""
    common = {"testonly": testonly, "tags": kwargs.get("tags", []), "visibility": ["//visibility:private"]}
    shared = ["//tools/units:" + other for other in PRODUCT.keys() + (FIXTURES.keys() if testonly else [])]
    unit(name = name + "_unit", libraries = libraries, level = level, **common)
    linked_units(name = name + "_linked", own = name + "_unit", shared = shared, **common)
    rule(name = name, testonly = testonly, srcs = [name + "_linked"], deps = [name + "_linked"], **kwargs)

def cc_library(name, visibility = None, **kwargs):
    """A library of the named files, for the few that must stand apart from their folder's."""
    library(name = name, visibility = users_of_this_folder() if visibility == None else visibility + _UNITS, **kwargs)

def cc_binary(name, srcs = [], deps = [], optimize = True, testonly = False, **kwargs):
    """`optimize = False` compiles `srcs` with -Og."""
    library(name = name + "_srcs", srcs = srcs, deps = deps, testonly = testonly, visibility = _UNITS)
    _program(native.cc_binary, name, [name + "_srcs"], "O2" if optimize else "Og", testonly, **kwargs)

def cc_test(name, srcs, deps = [], size = "small", **kwargs):
    """A test of the named files. It gets a binary of its own unless TESTS in units.bzl lists it."""
    cases = name + "_srcs"
    label = "//%s:%s" % (native.package_name(), name)
    binaries = ["//tools/units:" + binary for binary, tests in TESTS.items() if label in tests]
    main = "//tools/test_main" if binaries else "@debian//:gtest_main"
    library(name = cases, srcs = srcs, deps = deps + [main], testonly = True, visibility = _UNITS)
    kwargs.update(size = size, visibility = ["//tests/rules:__pkg__", "//tools/build:__pkg__"])
    if binaries:
        shared_test(name = name, binary = binaries[0], cases = cases, **kwargs)
    else:
        _program(native.cc_test, name, [cases], "O0", True, **kwargs)

def folder_library(name, exclude = [], **kwargs):
    """All sources and headers of the folder, except tests and `exclude`."""
    cc_library(
        name = name,
        srcs = native.glob(["*.cc"], exclude = ["*_test.cc"] + exclude),
        hdrs = native.glob(["*.h"], exclude = exclude),
        **kwargs
    )

def folder_test(name, srcs = [], exclude = [], **kwargs):
    """All tests of the folder, except `exclude`, and `srcs`."""
    cc_test(name = name, srcs = srcs + native.glob(["*_test.cc"], exclude = exclude), **kwargs)

def declare_units():
    """The targets of //tools/units."""
    for name, attributes in PRODUCT.items() + FIXTURES.items():
        unit(name = name, testonly = name in FIXTURES, **attributes)
    for name, tests in TESTS.items():
        _program(native.cc_binary, name, [test + "_srcs" for test in tests], "O0", True)
