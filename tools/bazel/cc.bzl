"""The project's C++ rules: one library and one test binary for each folder.

    load("//tools/bazel:cc.bzl", "folder_library", "folder_test")

    folder_library(name = "log", deps = [...])      # *.cc and *.h, except tests
    folder_test(name = "log_test", deps = [...])    # *_test.cc

A new file needs no change to BUILD.bazel. Sources are compiled in unity chunks (unity.bzl) with
precompiled headers (//tools/precompiled), so two files of a folder cannot define the same
file-local name.

`optimize = False` is for code that neither the data path nor a failover waits for. It is compiled
with -Og, which takes a third less time. Test files are compiled with -O0.
"""

load("//tools/precompiled:precompiled.bzl", "include_options")
load(":layers.bzl", "users_of_this_folder")
load(":link_order.bzl", "optimized_first")
load(":unity.bzl", "CHUNK_SIZE", "unity_chunks")

# By precompiled header. GCC uses one header for -Og and -O2, but not for -O0.
_QUICK = {"library": ["-Og"], "test": ["-O0"]}

def _library(name, srcs, deps, optimize, chunk_size, headers, **kwargs):
    copts = []
    if [src for src in srcs if src.endswith(".cc")]:
        copts = include_options(headers) + ([] if optimize else _QUICK[headers])
        deps = deps + ["//tools/precompiled:" + headers]
    native.cc_library(
        name = name,
        srcs = unity_chunks(name, srcs, chunk_size),
        copts = copts,
        linkstatic = True,
        deps = deps,
        **kwargs
    )

def _program(name, srcs, deps, optimize, chunk_size, headers, testonly):
    """Declares what a binary or a test links. Returns its `deps`."""
    common = {"testonly": testonly, "visibility": ["//visibility:private"]}
    _library(name + "_srcs", srcs, deps, optimize, chunk_size, headers, alwayslink = True, **common)
    optimized_first(name = name + "_linked", deps = [name + "_srcs"], **common)
    return [name + "_linked"]

def cc_library(name, srcs = [], deps = [], optimize = True, chunk_size = CHUNK_SIZE, **kwargs):
    """A library of the named files, for the few that must stand apart from their folder's."""
    if "visibility" not in kwargs:
        kwargs["visibility"] = users_of_this_folder()
    _library(name, srcs, deps, optimize, chunk_size, "library", **kwargs)

def cc_binary(name, srcs = [], deps = [], optimize = True, testonly = False, **kwargs):
    deps = _program(name, srcs, deps, optimize, CHUNK_SIZE, "library", testonly)
    native.cc_binary(name = name, testonly = testonly, deps = deps, **kwargs)

def cc_test(name, srcs, deps = [], size = "small", chunk_size = CHUNK_SIZE, **kwargs):
    """A test of the named files, for those with their own main() or their own time limit."""
    deps = _program(name, srcs, deps + ["@debian//:gtest_main"], False, chunk_size, "test", True)
    native.cc_test(name = name, size = size, visibility = ["//tests/rules:__pkg__"], deps = deps, **kwargs)

def folder_library(name, exclude = [], **kwargs):
    """All sources and headers of the folder, except tests and `exclude`."""
    cc_library(
        name = name,
        srcs = native.glob(["*.cc"], exclude = ["*_test.cc"] + exclude),
        hdrs = native.glob(["*.h"], exclude = exclude),
        **kwargs
    )

def folder_test(name, srcs = [], exclude = [], **kwargs):
    """All tests of the folder, except `exclude`, in one binary with `srcs`."""
    cc_test(name = name, srcs = srcs + native.glob(["*_test.cc"], exclude = exclude), **kwargs)
