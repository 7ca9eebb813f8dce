"""An end-to-end test: a Python file that starts real processes (see run.sh and tests/harness)."""

load(":secure.bzl", "NOT_SECURED", "SECURED_IN_CI")

def e2e_test(src, size = "medium", data = [], tags = [], name = None, **kwargs):
    """The test is named after its file: faults/damage_test.py is :damage_test, unless `name` is set.

    NAME_secure runs the file on secured clusters, unless secure.bzl says why it cannot.
    """
    name = name or src.split("/")[-1][:-len(".py")]
    path = "%s/%s" % (native.package_name(), src)
    variants = [(name, [], [])]
    if "full" not in tags and not [prefix for prefix in NOT_SECURED if path.startswith("tests/" + prefix)]:
        variants.append((name + "_secure", ["--secure"], ["secure"] + ([] if name in SECURED_IN_CI else ["full"])))
    for variant, options, more_tags in variants:
        native.sh_test(
            name = variant,
            size = size,
            srcs = ["//tests/e2e:run.sh"],
            args = options + [path],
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
            tags = ["e2e"] + tags + more_tags,
            **kwargs
        )
