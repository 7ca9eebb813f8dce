"""An end-to-end test: a Python file that starts real processes (see run.sh and tests/harness)."""

def e2e_test(src, size = "medium", data = [], tags = [], name = None, **kwargs):
    """The test is named after its file: faults/damage_test.py is :damage_test, unless `name` is set."""
    native.sh_test(
        name = name or src.split("/")[-1][:-len(".py")],
        size = size,
        srcs = ["//tests/e2e:run.sh"],
        args = ["%s/%s" % (native.package_name(), src)],
        data = [
            src,
            "//broker:barnabas-broker",
            "//cli:barnabas",
            "//controller:barnabas-controller",
            "//deploy:cluster",
            "//tests:clients",
            "//tests/harness",
            "//tests/tools:ledger",
        ] + data,
        tags = ["e2e"] + tags,
        **kwargs
    )
