#include "cli/kafka_tools/streams/streams_groups.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "cli/kafka_tools/groups/consumer_groups.h"
#include "cli/kafka_tools/groups/group_tables.h"
#include "cli/kafka_tools/streams/streams_group_actions.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> streams_group_flags() {
  return with_reset_flags({
      {"list", Takes::kNothing, "List all streams groups"},
      {"describe", Takes::kNothing, "Show a group's lag, or its --members or --state"},
      {"delete", Takes::kNothing, "Delete empty groups"},
      {"reset-offsets", Takes::kNothing, "Reset the input offsets of an empty group"},
      {"delete-offsets", Takes::kNothing, "Delete a group's offsets for the given input topics"},
      {"group", Takes::kValues, "Streams group ID, which is the application.id; repeatable"},
      {"all-groups", Takes::kNothing, "Apply to all streams groups"},
      {"input-topic", Takes::kValues, "Topic, or topic:0,1 for some partitions"},
      {"all-input-topics", Takes::kNothing, "All source topics with committed offsets"},
      {"members", Takes::kNothing, "Show members and their tasks (with --describe)"},
      {"offsets", Takes::kNothing, "Show the lag (with --describe; default)"},
      {"state", Takes::kMaybe, "Show group states; with --list, a value filters by state"},
      {"topology", Takes::kNothing, "Fails: brokers store no topology descriptions"},
      {"verbose", Takes::kNothing, "Show more columns"},
      {"timeout", Takes::kValue, "Timeout in milliseconds (default: 30000)"},
      {"delete-internal-topic", Takes::kValues,
       "Also delete this internal topic (with --reset-offsets)"},
      {"delete-all-internal-topics", Takes::kNothing,
       "Also delete the internal topics (with --delete or --reset-offsets)"},
      {"dry-run", Takes::kNothing, "Only show what --reset-offsets would do"},
  });
}

std::string streams_reset_misuse(const Arguments& arguments) {
  if (arguments.count({"dry-run", "execute"}) != 1) {
    return "Option [reset-offsets] takes the option: [dry-run] or [execute]";
  }
  if (arguments.count({"delete-internal-topic", "delete-all-internal-topics"}) > 0 &&
      !arguments.has("execute")) {
    return "Option [reset-offsets] deletes internal topics only with [execute]";
  }
  if (arguments.count({"input-topic", "all-input-topics", "from-file"}) == 0) {
    return "One of the reset scopes should be defined: --all-input-topics, --input-topic, or "
           "--from-file";
  }
  return wrong_reset_target(arguments);
}

// Each flag with the actions that take it.
std::string misplaced_streams_flag(const Arguments& arguments) {
  const std::pair<const char*, std::vector<const char*>> rules[] = {
      {"group", {"describe", "delete", "reset-offsets", "delete-offsets"}},
      {"state", {"list", "describe"}},
      {"members", {"describe"}},
      {"offsets", {"describe"}},
      {"topology", {"describe"}},
      {"verbose", {"describe"}},
      {"input-topic", {"reset-offsets", "delete-offsets"}},
      {"all-input-topics", {"reset-offsets", "delete-offsets"}},
      {"dry-run", {"reset-offsets"}},
      {"execute", {"reset-offsets"}},
      {"delete-internal-topic", {"reset-offsets"}},
      {"delete-all-internal-topics", {"reset-offsets", "delete"}},
  };
  const auto is_given = [&](const char* flag) { return arguments.has(flag); };
  for (const auto& [flag, actions] : rules) {
    if (!is_given(flag) || std::ranges::any_of(actions, is_given)) continue;
    return absl::StrCat("Option [", flag, "] needs one of these options: [",
                        absl::StrJoin(actions, "], ["), "]");
  }
  return "";
}

std::string streams_groups_misuse(const Arguments& arguments) {
  if (!arguments.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  if (arguments.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) != 1) {
    return "Command must include exactly one action: --list, --describe, --delete, "
           "--reset-offsets, or --delete-offsets.";
  }
  if (std::string wrong = misplaced_streams_flag(arguments); !wrong.empty()) return wrong;
  if (arguments.has("list")) {
    return wrong_filter(arguments.value("state"), "state", "states",
                        {"Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"});
  }
  if (arguments.count({"group", "all-groups"}) != 1) {
    return "This action takes one of these options: [all-groups], [group]";
  }
  if (arguments.has("reset-offsets")) return streams_reset_misuse(arguments);
  if (arguments.has("delete-offsets")) {
    if (arguments.values("group").size() == 1 &&
        arguments.count({"input-topic", "all-input-topics"}) > 0) {
      return "";
    }
    return "Option [delete-offsets] takes one [group] and one of these options: "
           "[all-input-topics], [input-topic]";
  }
  if (!arguments.value_or("state", "").empty()) {
    return "Option [describe] does not take a value for [state]";
  }
  if (arguments.count({"members", "offsets", "state"}) <= 1) return "";
  return "Option [describe] takes at most one of these options: [members], [offsets], [state]";
}

Result<void> run_streams_action(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  if (arguments.has("topology")) {
    return tool_error(
        "brokers store no topology descriptions. `barnabas group describe GROUP` shows the "
        "subtopologies and their topics");
  }
  const std::vector<std::string> named = arguments.values("group");
  std::set<std::string> names(named.begin(), named.end());
  if (names.empty()) {
    TRY_ASSIGN(std::vector<client::GroupListing> groups, cluster.list_groups());
    std::erase_if(groups, [](const client::GroupListing& group) {
      return !absl::EqualsIgnoreCase(group.type, "streams");
    });
    if (arguments.has("list")) {
      std::ranges::sort(groups, {}, &client::GroupListing::id);
      print_group_list(streams.out, groups, arguments);
      return {};
    }
    for (const client::GroupListing& group : groups) names.insert(group.id);
  }
  const auto action = arguments.has("describe")        ? describe_streams_groups
                      : arguments.has("delete")        ? delete_streams_groups
                      : arguments.has("reset-offsets") ? reset_streams_offsets
                                                       : delete_streams_offsets;
  return action(cluster, arguments, {names.begin(), names.end()}, streams);
}

}  // namespace

int run_streams_groups(const std::vector<std::string>& words, Streams streams) {
  Invocation call("List, describe and delete streams groups, and reset their offsets.",
                  streams_group_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  const auto timeout = call.number_or("timeout", 30'000);
  const std::string wrong = timeout ? streams_groups_misuse(call) : message_of(timeout.error());
  if (!wrong.empty()) return call.misuse(wrong);
  const auto cluster = find_cluster(call, std::chrono::milliseconds(*timeout));
  const Result<void> outcome =
      cluster ? run_streams_action(**cluster, call, streams) : cluster.error();
  if (outcome) return 0;
  if (!error_text(outcome).empty()) {
    (call.has("export") ? streams.err : streams.out)
        << "\nError: Executing streams group command failed due to " << message_of(outcome.error())
        << '\n';
  }
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
