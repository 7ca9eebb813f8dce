"""Which folder may depend on which. Bazel visibility enforces it: an upward dependency does not build.

    common <- kafka <- storage <- raft <---------- controller <-.
       ^        ^         ^------ metadata <------ broker <------ cli
       '- proto '-------------------------------- client <------'

common/ depends on no other component. security/ and schema/ build on common/ alone, and monitoring/ on
common/ and security/.
"""

# Each component's folders from the bottom up. A folder is visible to the ones after it. A new
# folder gets a place here; `testing` folders need none.
_FOLDERS = {
    "common": ["", "config", "metrics", "limits", "tls", "net", "process", "http", "grpc"],
    "security": ["acl", "web", "audit", "sasl"],
    "monitoring": [""],
    "proto": [""],
    "kafka": ["", "wire", "messages", "records", "extensions", "vectors"],
    "schema": ["", "avro", "protobuf", "regex", "json", "formats"],
    "storage": [
        "disk",
        "kv",
        "journal",
        "directory",
        "log/segment",
        "log/state",
        "log",
        "format",
        "remote",
        "remote/s3",
    ],
    "raft": ["core", "formation", "store", "transport", "node"],
    "metadata": ["values", "", "settings", "rules"],
    "controller": [
        "plan",
        "decide/rules",
        "decide/topics",
        "decide",
        "mirrors",
        "state",
        "migration",
        "health",
        "brokers",
        "moves",
        "events",
        "recovery",
        "access",
        "admin",
        "sessions",
        "rpc",
        "server",
        "",
    ],
    "broker": [
        "config",
        "peer",
        "replication",
        "tier/objects",
        "tier/open",
        "tier/read",
        "partition/core",
        "partition/producers",
        "partition/replica",
        "partition/shell",
        "tier/replica",
        "mirror/replica",
        "partition",
        "guard",
        "session",
        "migration",
        "quota",
        "clients",
        "scrub",
        "directories",
        "health",
        "coordinator",
        "share",
        "share/delivery",
        "share/state",
        "group/assignment",
        "group/state",
        "group/offsets",
        "group/classic",
        "group/consumer",
        "group/share",
        "group/streams",
        "group",
        "transaction",
        "registry/state",
        "registry/decide",
        "registry/rest",
        "registry/log",
        "registry/validation",
        "registry/service",
        "api",
        "tier",
        "transaction/service",
        "share/service",
        "api/cluster",
        "api/clients",
        "api/configs",
        "api/data",
        "api/share_groups",
        "api/groups",
        "api/share",
        "api/streams",
        "api/topics",
        "api/quotas",
        "api/transactions",
        "api/users",
        "api/access",
        "api/dispatch",
        "mirror/core",
        "mirror/source",
        "mirror",
        "network",
        "metrics",
        "server",
        "",
    ],
    "client": ["connection", "kafka_admin", "", "share", "text", "registry", "clients", "health", "operations", "acls"],
    "console": ["web", "access", "history", "records", "api", ""],
    "cli": [
        "output",
        "framework",
        "server",
        "kafka_tools/framework",
        "kafka_tools/consumer",
        "kafka_tools/console",
        "kafka_tools/verifiable",
        "kafka_tools/groups",
        "kafka_tools",
        "kafka_tools/share",
        "kafka_tools/streams",
        "commands/schema",
        "commands/config",
        "commands/quorum",
        "commands/recovery",
        "commands/group",
        "commands/share",
        "commands/txn",
        "commands/topic",
        "commands/node",
        "commands/moves",
        "commands/records",
        "commands/quota",
        "commands/client",
        "commands/user",
        "commands/tls",
        "commands/log",
        "commands/tier",
        "commands/mirror/verify",
        "commands/mirror",
        "commands/acl",
        "commands/console",
        "commands/dev",
        "commands/doctor",
        "commands/upgrade",
        "commands/bench",
        "kafka_tools/node",
        "kafka_tools/perf",
        "kafka_tools/registry",
        "commands",
        "",
    ],
}

# The other components that may use a component, or one folder of it. "a/" is the top folder of a.
_USERS = {
    "common": [
        "security",
        "monitoring",
        "kafka",
        "schema",
        "storage",
        "raft",
        "metadata",
        "controller",
        "broker",
        "client",
        "cli",
        "console",
    ],
    "security": ["monitoring", "raft", "metadata", "controller", "broker", "client", "cli", "console"],
    "security/web": ["storage/remote", "broker/tier/open"],
    "monitoring": ["controller", "broker"],
    "proto": ["raft", "metadata", "controller", "broker", "client", "cli", "console"],
    "kafka": ["broker", "client", "cli", "console"],
    # Controllers return Kafka's error codes.
    "kafka/": ["controller"],
    "schema": ["broker", "client/registry", "cli", "console"],
    "controller/recovery": ["cli"],
    # A broker parses and authorizes the admin requests that it relays.
    "controller/access": ["broker/api/cluster"],
    "controller/rpc": ["broker/api/cluster"],
    "controller/plan": ["client/operations", "cli"],
    "kafka/records": ["storage", "raft"],
    "storage": ["raft", "metadata", "controller", "broker", "cli"],
    "raft": ["controller"],
    "metadata": ["controller", "broker", "client/health", "client/operations", "cli"],
    "client": ["cli", "console"],
    # Two commands start the console.
    "console": ["cli/commands/console", "cli/commands/dev"],
    # The console consumer decodes internal topics as the console does.
    "console/records": ["cli/kafka_tools/console"],
    # `barnabas dev` runs both daemons, and `barnabas config check` reads their files.
    "broker/config": ["cli"],
    "broker/server": ["cli"],
    # `barnabas tier` reads the object store itself.
    "broker/tier": ["cli/commands/tier"],
    "broker/tier/objects": ["cli"],
    "broker/tier/open": ["cli"],
    "controller/server": ["cli"],
}

# These compose whole systems and may use everything.
_ROOTS = ["benchmarks", "deploy", "tests", "tools/units"]

def _tree(folder):
    return "//%s:__subpackages__" % folder

def users_of_this_folder():
    """The visibility of the calling package's libraries."""
    package = native.package_name()
    component, _, folder = package.partition("/")
    users = [_tree(user) for user in _ROOTS + _USERS.get(component, [])]
    users += [_tree(user) for user in _USERS.get(component + "/" + folder, [])]
    if component in _ROOTS:
        return users
    if folder.endswith("testing") or package == "common/sim":
        return users + [_tree(component)]
    order = _FOLDERS[component]
    if folder not in order:
        fail("add %s to _FOLDERS in tools/build/layers.bzl" % package)
    above = order[order.index(folder) + 1:] + ["testing", "sim"]
    above += [(name + "/testing").lstrip("/") for name in order[order.index(folder):] if name]
    return users + ["//%s:__pkg__" % (component + "/" + name).rstrip("/") for name in above]
