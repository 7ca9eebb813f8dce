"""The folders that are compiled and linted together.

A unit is one file to the compiler, so its sources cannot define the same file-local name. Keep a unit
below about 12,000 lines: its compiler must stay under 3 GB (.bazelrc). A program links a unit whole,
so folders that only one daemon needs do not share a unit with the other daemon's.
"""

def _labels(folders, suffix = ""):
    """a/b stands for //a/b:b with `suffix`, and a/b:c for //a/b:c."""
    names = [name for name in folders.replace("\n", " ").split(" ") if name]
    return ["//" + (name if ":" in name else "%s:%s%s" % (name, name.split("/")[-1], suffix)) for name in names]

def _hot(folders, **kwargs):
    """-O2, for code that runs for each record or heartbeat, or that a failover waits for."""
    return dict(libraries = _labels(folders), level = "O2", **kwargs)

def _cold(folders, **kwargs):
    """-Og, which compiles in a third less time."""
    return dict(libraries = _labels(folders), level = "Og", **kwargs)

def _tests(folders):
    return _labels(folders, "_test")

# protoc's files all define the same file-local names.
_PROTOC = {"join": False, "copts": ["-w"]}

PRODUCT = {
    "base": _hot("common common/limits common/metrics kafka kafka/wire kafka/records kafka/extensions security/acl"),
    "transports": _hot("common/tls common/net common/grpc"),
    "settings": _cold("common/config"),
    "services": _cold("common/process common/http security/web security/audit monitoring"),
    "sasl": _hot("security/sasl"),
    "protos": _hot("proto:metadata proto:session proto:tier proto:raft", **_PROTOC),
    "admin_protos": _cold("proto:admin proto:admin_service proto:clients", **_PROTOC),
    "grpc_protos": _cold("common/grpc:grpc_tools_proto", **_PROTOC),
    "codecs": _hot("kafka/messages:data_path"),
    "admin_codecs": _cold("kafka/messages kafka/messages:record_visitors"),
    "schema": _hot("schema schema/avro schema/protobuf schema/regex schema/json schema/formats"),
    "storage": _hot("""
        storage/disk storage/journal storage/directory storage/log/segment storage/log/state storage/log
        storage/format
    """),
    "object_store": _cold("storage/remote storage/remote/s3"),
    "raft": _hot("storage/kv raft/core raft/formation raft/store raft/transport raft/node"),
    "metadata": _hot("metadata/values metadata metadata/settings metadata/rules controller/decide/rules"),
    "controller": _hot("""
        controller/plan controller/decide/topics controller/decide controller/state controller/brokers
        controller/health controller/migration controller/moves controller/sessions
    """),
    # Brokers link this one too.
    "admin_requests": _cold("controller/access controller/rpc"),
    "controller_admin": _cold("""
        controller/mirrors controller/events controller/recovery controller/admin controller/server
        controller/server:daemon
    """),
    "partition": _hot("""
        broker/peer broker/replication broker/tier/objects broker/tier/read broker/partition/core
        broker/partition/producers broker/partition/replica broker/partition/shell broker/partition
        broker/tier/replica broker/mirror/replica
    """),
    "coordinators": _hot("""
        broker/coordinator broker/share/delivery broker/share/state broker/group/assignment broker/group/state
        broker/group/offsets broker/group/classic broker/group/consumer broker/group/share broker/group/streams
        broker/group broker/transaction
    """),
    "broker_api": _hot("""
        broker/api broker/transaction/service broker/share/service broker/api/data broker/api/share_groups
        broker/api/groups broker/api/share broker/api/streams broker/api/transactions broker/api/access
        broker/api/dispatch
    """),
    "broker": _hot("""
        broker/directories broker/guard broker/session broker/quota broker/clients broker/registry/state
        broker/registry/validation broker/mirror/core broker/mirror/source broker/mirror broker/network
        broker/metrics broker/health
    """),
    "broker_admin": _cold("""
        broker/registry/decide broker/registry/rest broker/registry/log broker/registry/service broker/api/cluster
        broker/api/clients broker/api/configs broker/api/topics broker/api/quotas broker/api/users
    """),
    "broker_server": _cold("""
        broker/config broker/migration broker/tier/open broker/scrub broker/tier broker/server broker/server:daemon
    """),
    "client": _cold("""
        client/connection client/kafka_admin client client/share client/text client/registry client/clients
        client/health client/operations client/acls
    """),
    "console": _cold("console/access console/history console/records console/api console"),
    # Apart, so that a changed page recompiles nothing else.
    "console_pages": _cold("console/web"),
    "cli_records": _hot("cli/kafka_tools/consumer cli/commands/bench"),
    "cli_tools": _cold("""
        cli/kafka_tools/framework cli/kafka_tools/console cli/kafka_tools/verifiable cli/kafka_tools/groups
        cli/kafka_tools cli/kafka_tools/share cli/kafka_tools/streams cli/kafka_tools/node cli/kafka_tools/perf
        cli/kafka_tools/registry
    """),
    "cli_admin": _cold("""
        cli/output cli/framework cli/commands/quorum cli/commands/schema cli/commands/group cli/commands/share
        cli/commands/txn cli/commands/topic cli/commands/node cli/commands/moves cli/commands/records
        cli/commands/quota cli/commands/client cli/commands/user cli/commands/acl cli/commands/upgrade
    """),
    "cli_operations": _cold("""
        cli/server cli/commands/config cli/commands/recovery cli/commands/tls cli/commands/log cli/commands/tier
        cli/commands/console cli/commands/dev cli/commands/doctor cli/commands
    """),
    "cli_mirror": _cold("cli/commands/mirror/verify cli/commands/mirror"),
    # For //kafka:check_vectors and //tests/tools:ledger.
    "vectors": _cold("kafka/messages:registry kafka/vectors"),
    "vectors_main": _cold("kafka/vectors:main"),
    "history": _hot("tests/tools:history"),
}

# Libraries that only tests and benchmarks use.
FIXTURES = {
    "test_main": _cold("tools/test_main"),
    "seams": _hot("common/sim common/sim:planted_by_environment"),
    "storage_fixtures": _hot("storage/testing storage/remote/testing"),
    "schema_fixtures": _cold("schema/avro/testing"),
    "raft_fixtures": _hot("raft/testing"),
    "controller_fixtures": _cold("controller/decide/testing controller/testing"),
    "broker_fixtures": _cold("broker/group/testing broker/registry/rest/testing"),
    "fuzzers": _cold("tests/fuzz:fuzzers"),
    "simulated_clients": _hot("""
        tests/simulation/checks tests/simulation/checks/groups tests/simulation/checks/log
        tests/simulation/checks/metadata tests/simulation/clients
    """),
    "simulator": _cold("""
        tests/simulation/cluster tests/simulation/damage tests/simulation/faults tests/simulation/gray
        tests/simulation/mirror tests/simulation/runner tests/simulation/schemas tests/simulation/shares
        tests/simulation/streams tests/simulation/tier tests/simulation/transactions
    """),
}

# Each is one unit, compiled with -O0, and one binary. Leave out a test that has its own main(), or
# that reads its `data` to register its cases.
TESTS = {
    "common_tests": _tests("""
        common common/config common/grpc common/http common/limits common/metrics common/net common/process
        common/sim common/tls security/acl security/audit security/sasl monitoring
    """),
    "formats_tests": _tests("""
        kafka kafka/extensions kafka/messages kafka/records kafka/wire schema schema/avro
        schema/formats schema/json schema/protobuf schema/regex tests/tools:history_test
    """),
    "storage_tests": _tests("""
        storage/directory storage/disk storage/format storage/journal storage/kv storage/log storage/remote
        storage/remote/s3 storage/testing tests/s3:web_client_test
    """),
    "raft_tests": _tests("""
        raft/core raft/core:simulation_test raft/formation raft/node raft/store raft/testing raft/transport
    """),
    "controller_tests": _tests("""
        controller/access controller/admin controller/brokers controller/decide controller/events controller/mirrors
        controller/moves controller/plan controller/recovery controller/rpc controller/server controller/sessions
        controller/state controller/health controller/migration
        metadata metadata/rules metadata/settings metadata/values
    """),
    # CI builds this one under ASan. A test that needs //broker/testing would add the whole broker.
    "partition_tests": _tests("broker/partition broker/partition/core broker/partition/producers broker/replication"),
    "coordinator_tests": _tests("""
        broker/coordinator broker/group broker/group/assignment broker/group/classic broker/group/consumer
        broker/group/share broker/group/streams broker/group/testing broker/share/delivery broker/share/service
        broker/share/state broker/transaction
    """),
    "broker_api_tests": _tests("""
        broker/api broker/api/cluster broker/api/configs broker/api/data broker/api/dispatch broker/api/groups
        broker/api/share broker/api/share_groups broker/api/streams broker/api/topics tests/fuzz
    """),
    "broker_tests": _tests("""
        broker/clients broker/config broker/directories broker/guard broker/metrics broker/mirror/core
        broker/network broker/peer broker/quota broker/registry/log broker/registry/rest broker/registry/service
        broker/registry/state broker/registry/validation broker/scrub broker/server broker/session broker/tier
        broker/health
    """),
    "cli_tests": _tests("""
        cli cli/commands cli/commands/bench cli/commands/moves cli/commands/topic cli/kafka_tools
        cli/kafka_tools/consumer cli/kafka_tools/node cli/kafka_tools/perf cli/kafka_tools/registry
        cli/kafka_tools/streams cli/server client client/clients client/operations client/registry client/share
        client/text console/access console/api console/history console/records cli/commands/mirror/verify
    """),
    "simulation_tests": _tests("""
        tests/simulation/checks tests/simulation/checks/groups tests/simulation/checks/log
        tests/simulation/checks/metadata tests/simulation/clients tests/simulation/damage
        tests/simulation/directories tests/simulation/gray tests/simulation/mirror tests/simulation/runner
        tests/simulation/runner:plants_test tests/simulation/runner:simulation_test tests/simulation/scenarios
        tests/simulation/shares
    """),
}
