// kafka-storage: random-uuid, format and info.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <filesystem>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/node/node_tools.h"
#include "cli/kafka_tools/node/scram_argument.h"
#include "cli/server/directories.h"
#include "cli/server/plan.h"
#include "cli/server/quorum.h"
#include "common/process/process.h"
#include "common/random.h"
#include "common/uuid.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> storage_flags() {
  return {
      {"config", Takes::kValue, "The node's server.properties (-c)"},
      {"c", Takes::kValue, "", "config"},
      {"cluster-id", Takes::kValue, "ID of the cluster; the same on every node (-t)"},
      {"t", Takes::kValue, "", "cluster-id"},
      {"standalone", Takes::kNothing, "This controller founds a quorum alone (-s)"},
      {"s", Takes::kNothing, "", "standalone"},
      {"initial-controllers", Takes::kValue,
       "The founding voters, as ID@HOST:PORT[:DIRECTORY],... (-I)"},
      {"I", Takes::kValue, "", "initial-controllers"},
      {"no-initial-controllers", Takes::kNothing, "This node joins a running quorum (-N)"},
      {"N", Takes::kNothing, "", "no-initial-controllers"},
      {"add-scram", Takes::kValues, "A user, as SCRAM-SHA-512=[name=NAME,password=SECRET] (-S)"},
      {"S", Takes::kValues, "", "add-scram"},
      {"ignore-formatted", Takes::kNothing, "Skip directories that are formatted (-g)"},
      {"g", Takes::kNothing, "", "ignore-formatted"},
      {"release-version", Takes::kValue, "Ignored; a new cluster has the newest features"},
      {"r", Takes::kValue, "", "release-version"},
      {"feature", Takes::kValues, "Ignored; a new cluster has the newest features"},
      {"f", Takes::kValues, "", "feature"},
      {"help", Takes::kNothing, "Show this help"},
      {"version", Takes::kNothing, "Show the version"},
  };
}

Result<void> choose_founders(const Arguments& arguments, const server::NodeLayout& layout,
                             controller::Bootstrap& bootstrap) {
  const bool standalone = arguments.has("standalone");
  const bool listed = arguments.has("initial-controllers");
  bootstrap.joins = arguments.has("no-initial-controllers");
  if (int{standalone} + int{listed} + int{bootstrap.joins} > 1) {
    return input_error(
        "Give only one of --standalone, --initial-controllers and --no-initial-controllers");
  }
  if (standalone && !layout.is_controller) {
    return input_error("--standalone needs controller in process.roles");
  }
  const ControllerId self{layout.id};
  if (standalone) bootstrap.voters[self] = server::controller_address(layout, {});
  if (listed) {
    TRY_ASSIGN(bootstrap.voters, as_result(server::parse_initial_controllers(
                                     arguments.value_or("initial-controllers", ""))));
  }
  const auto same_id = [](const auto& one, const auto& other) { return one.first == other.first; };
  if ((standalone || listed) && !layout.static_voters.empty() &&
      !std::ranges::equal(bootstrap.voters, layout.static_voters, same_id)) {
    return input_error(
        "controller.quorum.voters names other controllers. Remove that line or this flag");
  }
  if (listed && !bootstrap.voters.contains(self)) {
    bootstrap.voters.clear();
    bootstrap.joins = true;
  }
  return {};
}

Result<void> format_node(const Arguments& arguments, const server::NodeLayout& layout,
                         Streams streams) {
  controller::Bootstrap bootstrap{.cluster_id = arguments.value_or("cluster-id", "")};
  TRY(as_result(annotate(server::check_cluster_id(bootstrap.cluster_id), "Invalid --cluster-id")));
  TRY(choose_founders(arguments, layout, bootstrap));
  for (const std::string& credential : arguments.values("add-scram")) {
    TRY(add_scram_argument(credential, bootstrap.users));
  }
  TRY_ASSIGN(auto directories, as_result(server::inspect_directories(layout)));
  for (const server::NodeDirectory& directory : directories) {
    if (!directory.is_left_to_broker) continue;
    streams.err << "Skipping " << directory.path << ": the broker formats an added directory, "
                << "and a replaced one that contains the file new-disk.\n";
  }
  std::erase_if(directories, [](const auto& directory) { return directory.is_left_to_broker; });
  const auto formatted = std::ranges::find_if(directories, &server::NodeDirectory::is_formatted);
  if (formatted != directories.end() && !arguments.has("ignore-formatted")) {
    return tool_error(absl::StrCat("Log directory ", formatted->path,
                                   " is already formatted. Add --ignore-formatted to keep it."));
  }
  const absl::Status same_cluster = server::check_same_cluster(directories, bootstrap.cluster_id);
  if (std::ranges::all_of(directories, &server::NodeDirectory::is_formatted)) {
    // A cluster that started without this tool chose its own id, and its start script must go on.
    if (!same_cluster.ok()) streams.err << "Warning: " << same_cluster.message() << '\n';
    streams.out << "All of the log directories are already formatted.\n";
    return {};
  }
  TRY(as_result(same_cluster));
  for (const server::NodeDirectory& directory : directories) {
    if (directory.is_formatted()) continue;
    TRY(as_result(server::format_directory(directory, layout.id, bootstrap)));
    streams.out << "Formatting " << (directory.is_controllers ? "metadata" : "data")
                << " directory " << directory.path << " with cluster id " << bootstrap.cluster_id
                << ".\n";
  }
  return {};
}

Result<void> print_storage_info(const server::NodeLayout& layout, Streams streams) {
  TRY_ASSIGN(const auto directories, as_result(server::inspect_directories(layout)));
  std::vector<std::string> found;
  std::vector<std::string> problems;
  for (const server::NodeDirectory& directory : directories) {
    std::error_code error;
    const bool exists = std::filesystem::is_directory(directory.path, error);
    if (exists) found.push_back(directory.path);
    if (directory.is_formatted()) continue;
    problems.push_back(directory.path + (exists ? " is not formatted." : " does not exist"));
  }
  const absl::Status same = server::check_same_cluster(directories, directories[0].cluster_id());
  if (!same.ok()) problems.emplace_back(same.message());
  const auto print = [&](const std::vector<std::string>& lines, const char* one, const char* many) {
    if (lines.empty()) return;
    streams.out << "Found " << (lines.size() == 1 ? one : many) << ":\n  "
                << absl::StrJoin(lines, "\n  ") << "\n\n";
  };
  print(found, "log directory", "log directories");
  // The first is the controller's, whose directory id remove-controller needs.
  const auto first = std::ranges::find_if(directories, &server::NodeDirectory::is_formatted);
  if (first != directories.end()) {
    streams.out << "Found metadata: {"
                << absl::StrJoin(first->identity, ", ", absl::PairFormatter("=")) << "}\n\n";
  }
  print(problems, "problem", "problems");
  return problems.empty() ? Result<void>() : tool_error("");
}

Result<void> run_storage(const std::string& command, const Arguments& arguments, Streams streams) {
  server::NodeSettings settings = server::read_node_settings(
      {.file = arguments.value_or("config", ""), .environment = environment()});
  const bool has_roles = settings.has("process.roles");
  const server::ServerPlan plan = server::plan_server(std::move(settings));
  if (!plan.has_layout) return as_problem(first_errors(plan.findings));
  if (command == "info") return print_storage_info(plan.layout, streams);
  // The daemons' files need no process.roles, so this may be a broker's or a controller's.
  if (!has_roles) {
    streams.err << "process.roles is not set, so nothing was formatted. The node needs no format\n";
    return {};
  }
  TRY(format_node(arguments, plan.layout, streams));
  if (const absl::Status errors = first_errors(plan.findings); !errors.ok()) {
    streams.err << "Warning: the server will not start with these settings:\n"
                << errors.message() << '\n';
  }
  return {};
}

}  // namespace

int storage_tool(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Prepare a node's directories: random-uuid, format or info.", storage_flags(),
                  streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  const std::string command = call.command();
  if (command == "random-uuid") {
    streams.out << Uuid::make(*system_random()).text() << '\n';
    return 0;
  }
  if (command != "format" && command != "info") {
    return call.misuse("Give random-uuid, format or info");
  }
  if (call.value_or("config", "").empty()) return call.misuse("argument --config/-c is required");
  if (command == "format" && !call.has("cluster-id")) {
    return call.misuse("argument --cluster-id/-t is required");
  }
  const Result<void> outcome = run_storage(command, call, streams);
  if (outcome) return 0;
  return error_text(outcome).empty() ? 1 : exit_code(outcome, streams.err);
}

}  // namespace barnabas::cli::kafka_tools
