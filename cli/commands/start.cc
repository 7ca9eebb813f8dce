// barnabas start.

#include <optional>
#include <utility>

#include "cli/commands/table.h"
#include "cli/server/run_server.h"
#include "common/process/process.h"

namespace barnabas::cli {

void define_start(Command& command) {
  auto& sources = command.store<server::Sources>();
  auto& flagged_file = command.store<std::string>();
  command.option("file", sources.file,
                 "Kafka's server.properties (default: only KAFKA_* variables, or a single node)");
  command.option("-c,--config-file", flagged_file, "The same file, as a flag").excludes("file");
  command.pairs("--override", "--override", sources.overrides,
                "Setting as key=value, which replaces the file and the environment; repeatable");
  command.run_local = [&](const Output& output) {
    if (!flagged_file.empty()) sources.file = flagged_file;
    sources.environment = environment();
    server::ServerPlan plan = server::plan_server(server::read_node_settings(sources));
    TRY_OR_FAIL(output, server::check_start(plan));
    server::run_server(std::move(plan),
                       {.failed = [&](const Problem& problem) { return output.fail(problem); }});
    return 0;
  };
}

}  // namespace barnabas::cli
