// kafka-share-groups: lists, describes and deletes share groups, and resets their offsets.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/kafka_tools/framework/offsets_csv.h"
#include "cli/kafka_tools/groups/consumer_groups.h"
#include "cli/kafka_tools/groups/group_tables.h"
#include "cli/kafka_tools/share/share_group_actions.h"
#include "cli/kafka_tools/share/share_tools.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kShareGroupsPurpose[] =
    "List, describe and delete share groups, and reset their offsets.";

std::vector<Flag> share_group_flags() {
  return with_common({
      {"list", Takes::kNothing, "List all share groups"},
      {"describe", Takes::kNothing, "Show a group's offsets and lag, or its --members or --state"},
      {"delete", Takes::kNothing, "Delete empty groups"},
      {"reset-offsets", Takes::kNothing, "Reset the start offsets of an empty group"},
      {"delete-offsets", Takes::kNothing, "Delete a group's offsets for the given topics"},
      {"group", Takes::kValues, "Share group ID; repeatable"},
      {"all-groups", Takes::kNothing, "Apply to all share groups"},
      {"topic", Takes::kValues, "Topic; with --reset-offsets also topic:0,1"},
      {"all-topics", Takes::kNothing, "All topics of the group"},
      {"members", Takes::kNothing, "Show members (with --describe)"},
      {"offsets", Takes::kNothing, "Show offsets and lag (with --describe; default)"},
      {"state", Takes::kMaybe, "Show group states; with --list, a value filters by state"},
      {"verbose", Takes::kNothing, "Show more columns"},
      {"timeout", Takes::kValue, "Timeout in milliseconds (default: 30000)"},
      {"dry-run", Takes::kNothing, "Only show what --reset-offsets would do"},
      {"execute", Takes::kNothing, "Set the new offsets"},
      {"to-earliest", Takes::kNothing, "Reset to the earliest offset"},
      {"to-latest", Takes::kNothing, "Reset to the latest offset"},
      {"to-datetime", Takes::kValue, "Reset to the first record since YYYY-MM-DDTHH:mm:SS.sss"},
      {"to-offset", Takes::kValue, "Reset to this offset"},
      {"to-current", Takes::kNothing, "Reset to the current start offset"},
      {"from-file", Takes::kValue, "Reset to the offsets of a CSV file"},
      {"export", Takes::kNothing, "Print the new offsets as CSV"},
  });
}

std::string share_groups_misuse(const Arguments& arguments) {
  if (arguments.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) != 1) {
    return "Command must include exactly one action: --list, --describe, --delete, "
           "--reset-offsets, --delete-offsets.";
  }
  if (!arguments.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  const int64_t groups = arguments.count({"group", "all-groups"});
  if (arguments.has("list")) {
    for (const std::string& state : wanted_states(arguments)) {
      if (state == "stable" || state == "dead" || state == "empty") continue;
      return absl::StrCat("Invalid state list '", arguments.value_or("state", ""),
                          "'. Valid states are: Stable, Dead, Empty");
    }
    return arguments.has("group") ? "Option [list] does not take the option: [group]" : "";
  }
  if (arguments.has("describe") || arguments.has("delete")) {
    if (groups != 1) return "This action takes one of these options: [all-groups], [group]";
    if (arguments.has("topic")) return "This action does not take the option: [topic]";
    if (!arguments.value_or("state", "").empty()) return "Option [state] takes no value here";
    return arguments.count({"members", "offsets", "state"}) > 1
               ? "Option [describe] takes at most one of these options: [members], [offsets], "
                 "[state]"
               : "";
  }
  if (arguments.values("group").size() != 1 || groups != 1) {
    return "This action takes the option [group], once";
  }
  if (arguments.has("delete-offsets")) {
    return arguments.has("topic")
               ? ""
               : "Option [delete-offsets] takes the following options: [group], [topic]";
  }
  if (arguments.count({"dry-run", "execute"}) != 1) {
    return "Option [reset-offsets] takes the option: [execute] or [dry-run]";
  }
  if (!arguments.has("from-file") && arguments.count({"topic", "all-topics"}) != 1) {
    return "Option [reset-offsets] takes one of these options: [all-topics], [topic]";
  }
  return arguments.count({"to-earliest", "to-latest", "to-datetime", "to-offset", "to-current",
                          "from-file"}) == 1
             ? ""
             : "Option [reset-offsets] takes exactly one of: --to-earliest, --to-latest, "
               "--to-datetime, --to-offset, --to-current, --from-file";
}

Result<void> list_share_groups(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(auto groups, client::ShareAdmin(cluster).list());
  print_group_list(streams.out, groups, arguments);
  return {};
}

Result<void> delete_share_groups(WireCluster& cluster, const Arguments& arguments,
                                 Streams streams) {
  client::ShareAdmin admin(cluster);
  TRY_ASSIGN(std::vector<std::string> names, meant_share_groups(admin, arguments));
  TRY_ASSIGN(const auto listed, admin.list());
  std::map<std::string, std::string> failed;
  std::erase_if(names, [&](const std::string& name) {
    const auto group = std::ranges::lower_bound(listed, name, {}, &client::GroupListing::id);
    if (group == listed.end() || group->id != name) {
      failed[name] = absl::StrCat("java.lang.IllegalArgumentException: Group '", name,
                                  "' is not a share group.");
    } else if (group->state != "Empty") {
      failed[name] = exception(ErrorCode::kNonEmptyGroup,
                               absl::StrCat("Share group '", name, "' is not EMPTY."));
    }
    return failed.contains(name);
  });
  TRY_ASSIGN(const auto codes, cluster.delete_groups(names));
  std::vector<std::string> deleted;
  for (const auto& [name, code] : codes) {
    if (code == ErrorCode::kNone) {
      deleted.push_back(absl::StrCat("'", escape_text(name), "'"));
    } else {
      failed[name] = exception(code, std::nullopt);
    }
  }
  print_deletions("share", deleted, failed, streams.out);
  return failed.empty() ? Result<void>() : said_already();
}

Result<void> delete_share_offsets(WireCluster& cluster, const Arguments& arguments,
                                  Streams streams) {
  const std::vector<std::string> topics = arguments.values("topic");
  TRY_ASSIGN(const auto errors,
             client::ShareAdmin(cluster).delete_offsets(arguments.value_or("group", ""),
                                                        {topics.begin(), topics.end()}));
  size_t width = 15;
  for (const std::string& topic : topics) width = std::max(width, escape_text(topic).size());
  print_cells(streams.out, {width}, {"TOPIC", "STATUS"});
  bool failed = false;
  for (const auto& [topic, error] : errors) {
    failed |= error.code != ErrorCode::kNone;
    print_cells(
        streams.out, {width},
        {topic, error.code == ErrorCode::kNone ? "Successful"
                                               : "Error: " + sentence(error.code, error.message)});
  }
  streams.out << '\n';
  return failed ? said_already() : Result<void>();
}

Result<Offsets> plan_share_reset(WireCluster& cluster, const Arguments& arguments,
                                 Streams streams) {
  Group group;
  group.name = arguments.value_or("group", "");
  TRY_ASSIGN(std::vector<TopicPartition> ids, meant_partitions(cluster, arguments));
  if (arguments.count({"all-topics", "to-current"}) > 0) {
    TRY_ASSIGN(auto offsets, client::ShareAdmin(cluster).offsets({group.name}));
    for (const auto& [id, partition] : offsets[group.name]) {
      if (arguments.has("all-topics")) ids.push_back(id);
      if (partition.start_offset >= 0) group.committed[id].offset = partition.start_offset;
    }
  }
  // With --export, stdout holds the CSV and nothing else.
  const Streams remarks{streams.in, arguments.has("export") ? streams.err : streams.out,
                        streams.err};
  TRY_ASSIGN(Offsets plan, plan_offsets(cluster, arguments, group, std::move(ids), remarks));
  if (!plan.empty() || !arguments.has("from-file")) return plan;
  remarks.out << "\nError: No reset plan for group " << escape_text(group.name) << " found\n";
  return said_already();
}

Result<void> reset_share_offsets(WireCluster& cluster, const Arguments& arguments,
                                 Streams streams) {
  client::ShareAdmin admin(cluster);
  const std::string group = arguments.value_or("group", "");
  TRY_ASSIGN(const auto described, admin.describe({group}));
  if (!described.front().members.empty()) {
    streams.err << "Share group '" << escape_text(group) << "' is not empty.\n";
    return said_already();
  }
  TRY_ASSIGN(const auto plan, plan_share_reset(cluster, arguments, streams));
  if (arguments.has("execute") && !plan.empty()) {
    TRY_ASSIGN(const auto errors, admin.reset(group, plan));
    for (const auto& [id, error] : errors) {
      TRY(check_code(error.code, error.message));
    }
  }
  if (arguments.has("export")) {
    for (const auto& [id, offset] : plan) {
      streams.out << csv_name(id.topic) << ',' << id.partition << ',' << offset << '\n';
    }
    streams.out << '\n';
    return {};
  }
  std::vector<size_t> widths = {std::max<size_t>(15, escape_text(group).size()), 15, 10};
  for (const auto& [id, offset] : plan) widths[1] = std::max(widths[1], id.topic.size());
  print_cells(streams.out, widths, {"GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"});
  for (const auto& [id, offset] : plan) {
    print_cells(streams.out, widths,
                {group, id.topic, absl::StrCat(id.partition), absl::StrCat(offset)});
  }
  streams.out << '\n';
  return {};
}

}  // namespace

Result<std::vector<std::string>> meant_share_groups(client::ShareAdmin& admin,
                                                    const Arguments& arguments) {
  const std::vector<std::string> named = arguments.values("group");
  std::set<std::string> names(named.begin(), named.end());
  if (arguments.has("all-groups")) {
    TRY_ASSIGN(const auto groups, admin.list());
    for (const client::GroupListing& group : groups) names.insert(group.id);
  }
  return std::vector<std::string>(names.begin(), names.end());
}

int share_groups(const std::vector<std::string>& words, Streams streams) {
  Invocation call(kShareGroupsPurpose, share_group_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  const auto timeout = call.number_or("timeout", 30'000);
  const std::string wrong = timeout ? share_groups_misuse(call) : message_of(timeout.error());
  if (!wrong.empty()) return call.misuse(wrong);
  const auto action = call.has("list")            ? list_share_groups
                      : call.has("describe")      ? describe_share_groups
                      : call.has("delete")        ? delete_share_groups
                      : call.has("reset-offsets") ? reset_share_offsets
                                                  : delete_share_offsets;
  const auto cluster = find_cluster(call, std::chrono::milliseconds(*timeout));
  const Result<void> outcome = cluster ? action(**cluster, call, streams) : cluster.error();
  if (outcome) return 0;
  if (!error_text(outcome).empty()) {
    (call.has("export") ? streams.err : streams.out)
        << "\nError: Executing share group command failed due to " << message_of(outcome.error())
        << '\n';
  }
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
