// kafka-streams-groups --describe: the lag, the members or the state.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <map>
#include <utility>

#include "cli/kafka_tools/groups/group_tables.h"
#include "cli/kafka_tools/groups/groups.h"
#include "cli/kafka_tools/streams/streams_group_actions.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

// "ACTIVE: 0:[0,1]; 1:[2]; ", or empty without tasks.
std::string role_text(const std::string& role, const std::vector<client::StreamsTask>& tasks) {
  std::map<std::string, std::vector<int32_t>> by_subtopology;
  for (const auto& [id, partition] : tasks) by_subtopology[id].push_back(partition);
  std::string text = tasks.empty() ? "" : role + ": ";
  for (const auto& [id, partitions] : by_subtopology) {
    absl::StrAppend(&text, id, ":[", absl::StrJoin(partitions, ","), "]; ");
  }
  return text;
}

std::string tasks_text(const std::string& prefix, const client::StreamsTasks& tasks) {
  return role_text(prefix + "ACTIVE", tasks.active) + role_text(prefix + "STANDBY", tasks.standby);
}

void print_streams_members(const Group& group, int32_t topology_epoch, bool verbose,
                           std::ostream& out) {
  GroupRows rows;
  for (const GroupMember& member : group.members) {
    if (!member.streams.has_value()) continue;
    const client::StreamsMemberDetails& details = *member.streams;
    rows.push_back(
        {group.name, absl::StrCat(group.assignment_epoch.value_or(0)), absl::StrCat(topology_epoch),
         member.id, "streams", absl::StrCat(member.epoch.value_or(0)), details.process,
         member.client_id,
         tasks_text("", details.tasks) + (verbose ? tasks_text("TARGET-", details.target) : "")});
  }
  print_group_table(out,
                    {{"GROUP", 15},
                     {"TARGET-ASSIGNMENT-EPOCH", 25, true},
                     {"TOPOLOGY-EPOCH", 14, true},
                     {"MEMBER", 15},
                     {"MEMBER-PROTOCOL", 15, true},
                     {"MEMBER-EPOCH", 15, true},
                     {"PROCESS", 15},
                     {"CLIENT-ID", 15},
                     {"ASSIGNMENTS", 0}},
                    std::move(rows), verbose);
}

void print_streams_state(const Group& group, bool verbose, std::ostream& out) {
  const std::vector<std::string> row = {
      group.name,
      absl::StrCat(group.coordinator.endpoint, " (", group.coordinator.id, ")"),
      group.assignor,
      group.state,
      absl::StrCat(group.epoch.value_or(0)),
      absl::StrCat(group.assignment_epoch.value_or(0)),
      absl::StrCat(group.members.size())};
  print_group_table(out,
                    {{"GROUP", 15},
                     {"COORDINATOR (ID)", 25},
                     {"ASSIGNOR", 15},
                     {"STATE", 25},
                     {"GROUP-EPOCH", 15, true},
                     {"TARGET-ASSIGNMENT-EPOCH", 25, true},
                     {"#MEMBERS", 0}},
                    {row}, verbose);
}

// Of the input partitions of the active tasks. Without a commit, the lag counts from the log start.
Result<void> print_streams_lag(WireCluster& cluster, const Group& group, bool verbose,
                               std::ostream& out) {
  std::vector<TopicPartition> ids;
  for (const GroupMember& member : group.members) {
    ids.insert(ids.end(), member.assigned.begin(), member.assigned.end());
  }
  TRY_ASSIGN(const auto starts, list_offsets(cluster, ids, kEarliest));
  TRY_ASSIGN(const auto ends, list_offsets(cluster, ids, kLatest));
  const auto number = [](int64_t value) { return value < 0 ? "-" : absl::StrCat(value); };
  GroupRows rows;
  for (const auto& [id, end] : ends) {
    const auto found = group.committed.find(id);
    const CommittedOffset at = found == group.committed.end() ? CommittedOffset() : found->second;
    const int64_t lag = end.offset - (at.offset < 0 ? starts.at(id).offset : at.offset);
    rows.push_back({group.name, id.topic, absl::StrCat(id.partition), number(at.offset),
                    number(at.leader_epoch), absl::StrCat(end.offset), absl::StrCat(lag)});
  }
  print_group_table(out,
                    {{"GROUP", 15},
                     {"TOPIC", 15},
                     {"PARTITION", 10},
                     {"CURRENT-OFFSET", 15, true},
                     {"LEADER-EPOCH", 15, true},
                     {"LOG-END-OFFSET", 15, true},
                     {"OFFSET-LAG", verbose ? 15U : 0U}},
                    std::move(rows), verbose);
  return {};
}

Result<void> describe_streams_group(WireCluster& cluster, const Arguments& arguments,
                                    const Group& group, Streams streams) {
  if (!group.streams.has_value()) return not_of_type(group, "streams");
  const bool verbose = arguments.has("verbose");
  const std::string subject = "Streams group '" + escape_text(group.name) + "'";
  if (const std::string& reason = group.streams->not_ready_reason; !reason.empty()) {
    streams.err << subject << " is not ready: " << escape_text(reason) << '\n';
  }
  if (arguments.has("state")) {
    if (group.members.empty()) streams.out << "\nError: " << subject << " has no active members.\n";
    print_streams_state(group, verbose, streams.out);
  } else if (group.members.empty()) {
    streams.err << subject << " has no active members.\n";
  } else if (arguments.has("members")) {
    print_streams_members(group, group.streams->topology_epoch, verbose, streams.out);
  } else {
    return print_streams_lag(cluster, group, verbose, streams.out);
  }
  return {};
}

}  // namespace

Result<void> describe_streams_groups(WireCluster& cluster, const Arguments& arguments,
                                     const std::vector<std::string>& names, Streams streams) {
  const bool with_offsets = arguments.count({"members", "state"}) == 0;
  return visit_groups(cluster, names, with_offsets,
                      [&](const std::vector<Group>& groups) -> Result<void> {
                        for (const Group& group : groups) {
                          TRY(describe_streams_group(cluster, arguments, group, streams));
                        }
                        return {};
                      });
}

}  // namespace barnabas::cli::kafka_tools
