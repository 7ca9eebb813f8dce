"""An end-to-end test: a Python file that starts real processes (see run.sh and tests/harness)."""

load(":secure.bzl", "NOT_SECURED", "SECURE_CORE")

# Each of these tags takes a test out of the default run.
_PARTS = ["browser", "clients", "deploy", "full"]

# The default run has these tests, which cover the main features. Any other test without a tag of _PARTS gets the tag
# "thorough", so each is in a part.
_MAIN = [
    "acls_test",
    "admin_test",
    "cli_test",
    "clients_test",
    "compaction_test",
    "console_api_test",
    "controller_kill_test",
    "docs_test",
    "exactly_once_test",
    "groups_test",
    "kafka_quickstart_test",
    "mirror_test",
    "moves_test",
    "reference_test",
    "registry_api_test",
    "share_admin_test",
    "tiered_reads_test",
    "tls_test",
]

def e2e_test(src, size = "medium", data = [], tags = [], name = None, split_clients = False, **kwargs):
    """The test is named after its file: faults/damage_test.py is :damage_test, unless `name` is set.

    With `split_clients`, NAME_clients runs the cases that have `fetched.needs`, and NAME runs the others.
    A file that has only such cases takes the tag "clients" instead.

    NAME_secure runs the whole file on secured clusters, unless secure.bzl says why it cannot.
    """
    name = name or src.split("/")[-1][:-len(".py")]
    path = "%s/%s" % (native.package_name(), src)
    if split_clients:
        variants = [
            (name, [path, "--fetched=omit"], tags),
            (name + "_clients", [path, "--fetched=only"], tags + ["clients"]),
        ]
    elif "clients" in tags or "full" in tags:
        variants = [(name, [path], tags)]
    else:
        variants = [(name, [path, "--fetched=forbid"], tags)]
    if "full" not in tags and not [prefix for prefix in NOT_SECURED if path.startswith("tests/" + prefix)]:
        parts = ["secure"] if name in SECURE_CORE else ["secure", "full"]
        variants.append((name + "_secure", ["--secure", path], [tag for tag in tags if tag not in _PARTS] + parts))
    for variant, args, variant_tags in variants:
        has_part = variant in _MAIN or [tag for tag in variant_tags if tag in _PARTS + ["secure"]]
        native.sh_test(
            name = variant,
            size = size,
            srcs = ["//tests/e2e:run.sh"],
            args = args,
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
            tags = ["e2e"] + variant_tags + ([] if has_part else ["thorough"]),
            **kwargs
        )
