// barnabas group describe.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/commands/group/group_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/record_layout.h"
#include "cli/output/tally.h"
#include "client/operations/group_facts.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

Json partition_json(const client::PartitionLag& lag) {
  return {{"topic", lag.partition.topic},
          {"partition", lag.partition.partition},
          {"committed", number_or_null(lag.committed)},
          {"start", number_or_null(lag.start)},
          {"end", number_or_null(lag.end)},
          {"lag", number_or_null(lag.lag)},
          {"lag_seconds", seconds_or_null(lag.lag_ms)},
          {"metadata", lag.metadata},
          {"member", lag.member.empty() ? Json() : Json(lag.member)},
          {"error_code", lag.code}};
}

const char* protocol_of(const GroupMember& member) {
  if (member.streams.has_value()) return "streams";
  return member.upgraded == false ? "classic" : "consumer";
}

Json tasks_json(const client::StreamsTasks& tasks) {
  const auto list = [](const std::vector<client::StreamsTask>& some) {
    Json rows = Json::array();
    for (const auto& [subtopology, partition] : some) {
      rows.push_back({{"subtopology", subtopology}, {"partition", partition}});
    }
    return rows;
  };
  return {{"active", list(tasks.active)}, {"standby", list(tasks.standby)}};
}

Json member_json(const GroupMember& member) {
  Json object{{"id", member.id},
              {"instance", client::value_or_null(member.instance)},
              {"client", member.client_id},
              {"host", member.host},
              {"assigned", partitions_json(member.assigned)}};
  if (!member.epoch.has_value()) return object;
  object["target"] = partitions_json(member.target);
  object["epoch"] = *member.epoch;
  object["protocol"] = protocol_of(member);
  object["topics"] = member.subscribed_topics;
  object["regex"] = member.subscribed_regex;
  if (const auto& streams = member.streams) {
    object["process"] = streams->process;
    object["endpoint"] = streams->endpoint.empty() ? Json() : Json(streams->endpoint);
    object["topology_epoch"] = streams->topology_epoch;
    object["tasks"] = tasks_json(streams->tasks);
    object["target_tasks"] = tasks_json(streams->target);
  }
  return object;
}

Json last_rebalance_json(const kafka::LastRebalance& last) {
  return {{"reason", last.reason},
          {"text", last.text},
          {"at_ms", last.at_ms},
          {"generation", last.generation},
          {"number", last.number}};
}

Json group_json(const client::GroupFacts& group) {
  std::vector<Json> members;
  std::vector<Json> offsets;
  for (const GroupMember& member : group.view.members) members.push_back(member_json(member));
  for (const client::PartitionLag& lag : group.partitions)
    offsets.push_back(client::packed(partition_json(lag)));
  Json object{{"group", group.view.id},
              {"state", group.view.state},
              {"protocol_type", group.view.protocol_type},
              {"type", group.view.type},
              {"assignor", group.view.assignor},
              {"coordinator", Json{{"id", group.view.coordinator.id},
                                   {"endpoint", group.view.coordinator.endpoint}}}};
  const kafka::GroupDetails& details = group.view.details;
  object["generation"] = number_or_null(details.generation);
  if (group.view.assignment_epoch.has_value()) {
    object["assignment_epoch"] = *group.view.assignment_epoch;
  }
  if (const auto& streams = group.view.streams) {
    const std::string& reason = streams->not_ready_reason;
    object["not_ready_reason"] = reason.empty() ? Json() : Json(reason);
    object["topology"] = Json{{"epoch", streams->topology_epoch},
                              {"source_topics", streams->source_topics},
                              {"repartition_topics", streams->repartition_topics},
                              {"changelog_topics", streams->changelog_topics}};
  }
  object["offsets_expire_ms"] = number_or_null(details.offsets_expire_ms);
  object["last_rebalance"] =
      details.last_rebalance.has_value() ? last_rebalance_json(*details.last_rebalance) : Json();
  object["lag"] = number_or_null(group.lag());
  object["lag_seconds"] = seconds_or_null(group.lag_ms());
  add_lower_bound(group, object);
  object["members"] = members;
  object["offsets"] = offsets;
  return object;
}

// A group that does not come to rest shows itself by the number, and its cause by the reason.
void print_last_rebalance(const Output& output, const GroupView& view, int64_t now_ms) {
  const kafka::LastRebalance& last = *view.details.last_rebalance;
  output.out << "rebalanced " << age_text(std::max<int64_t>(0, now_ms - last.at_ms)) << " ago ("
             << last.reason << "): " << escape_text(last.text) << "; it ended "
             << (view.group_epoch.has_value() ? "epoch " : "generation ") << last.generation
             << ", number " << last.number << " since broker " << view.coordinator.id
             << " coordinates it\n";
}

std::string epoch_text(int32_t epoch) {
  constexpr int32_t kStaticLeaveEpoch = -2;
  return epoch == kStaticLeaveEpoch ? "stopped" : absl::StrCat(epoch);
}

// Columns without a value are not shown: the target appears only while a member has not reached it.
void print_members(const Output& output, const GroupView& view) {
  const bool migrating = std::ranges::any_of(
      view.members, [](const GroupMember& member) { return member.upgraded == false; });
  Table table({{"member"},
               {"instance"},
               {"client"},
               {"host"},
               {"protocol"},
               {"epoch", Align::kRight},
               {"reads"},
               {"target"},
               {"subscribes"}});
  for (const GroupMember& member : view.members) {
    std::string epoch;
    std::string target;
    std::vector<std::string> subscribes = member.subscribed_topics;
    if (!member.subscribed_regex.empty()) subscribes.push_back("/" + member.subscribed_regex + "/");
    if (member.epoch.has_value()) {
      epoch = epoch_text(*member.epoch);
      if (member.target != member.assigned) target = partitions_text(member.target, " ", "nothing");
    }
    table.add({member.id, member.instance.value_or(""), member.client_id, member.host,
               migrating ? protocol_of(member) : "", epoch,
               partitions_text(member.assigned, " ", "nothing"), target,
               output.wide() ? absl::StrJoin(subscribes, " ") : ""});
  }
  output.print(table);
}

std::string task_ids(const std::vector<client::StreamsTask>& tasks, const char* none) {
  if (tasks.empty()) return none;
  return absl::StrJoin(
      tasks, " ", [](std::string* out, const client::StreamsTask& task) { *out += task.id(); });
}

void print_streams_members(const Output& output, const GroupView& view) {
  Table table({{"member"},
               {"instance"},
               {"process"},
               {"client"},
               {"host"},
               {"endpoint"},
               {"epoch", Align::kRight},
               {"active"},
               {"standby"},
               {"target active"},
               {"target standby"}});
  for (const GroupMember& member : view.members) {
    if (!member.streams.has_value()) continue;
    const client::StreamsTasks& tasks = member.streams->tasks;
    const client::StreamsTasks& target = member.streams->target;
    table.add({member.id, member.instance.value_or(""), member.streams->process, member.client_id,
               member.host, output.wide() ? member.streams->endpoint : "",
               epoch_text(member.epoch.value_or(0)), task_ids(tasks.active, "none"),
               task_ids(tasks.standby, ""),
               target.active == tasks.active ? "" : task_ids(target.active, "none"),
               target.standby == tasks.standby ? "" : task_ids(target.standby, "none")});
  }
  output.print(table);
}

void print_group(const Output& output, const client::GroupFacts& group, int64_t now_ms) {
  const GroupView& view = group.view;
  output.out << "group " << escape_text(view.id) << "   "
             << output.painted(view.state, view.state == "Stable"  ? kGreen
                                           : view.state == "Empty" ? kYellow
                                                                   : kRed)
             << "   " << counted(std::ssize(view.members), "member", "members");
  if (view.group_epoch.has_value()) {
    output.out << "   " << view.type << " protocol   epoch " << *view.group_epoch;
  } else if (view.details.generation >= 0) {
    output.out << "   generation " << view.details.generation;
  }
  if (!view.assignor.empty()) output.out << "   assignor " << escape_text(view.assignor);
  output.out << "   coordinator " << view.coordinator.id << " (" << view.coordinator.endpoint
             << ")   lag " << (group.is_lower_bound() && group.lag() >= 0 ? ">=" : "")
             << number_text(group.lag());
  if (group.lag_ms() > 0) output.out << ", " << age_text(group.lag_ms()) << " behind";
  output.out << '\n';
  warn_of_lower_bound(output, group);
  if (view.streams.has_value() && !view.streams->not_ready_reason.empty()) {
    output.out << "not ready: " << escape_text(view.streams->not_ready_reason) << '\n';
  }
  if (view.details.last_rebalance.has_value()) print_last_rebalance(output, view, now_ms);
  if (view.details.offsets_expire_ms >= 0) {
    output.out << "its offsets expire from " << date_text(view.details.offsets_expire_ms)
               << " on, unless a member joins first\n";
  }
  if (group.partitions.empty()) {
    output.out << "nothing is committed and nothing is assigned\n";
  } else {
    Table table({{"topic"},
                 {"partition", Align::kRight},
                 {"committed", Align::kRight},
                 {"start", Align::kRight},
                 {"end", Align::kRight},
                 {"lag", Align::kRight},
                 {"behind", Align::kRight},
                 {"client"},
                 {"member"},
                 {"metadata"},
                 {"note"}});
    for (const client::PartitionLag& lag : group.partitions) {
      const auto member = std::ranges::find(view.members, lag.member, &GroupMember::id);
      table.add({lag.partition.topic, absl::StrCat(lag.partition.partition),
                 number_text(lag.committed), output.wide() ? number_text(lag.start) : "",
                 number_text(lag.end), number_text(lag.lag),
                 output.wide() && lag.lag_ms != client::kUnknown ? absl::StrCat(lag.lag_ms, " ms")
                                                                 : age_text(lag.lag_ms),
                 member == view.members.end() ? "" : member->client_id,
                 output.wide() ? lag.member : "", output.wide() ? lag.metadata : "",
                 lag.code == ErrorCode::kNone ? "" : code_text(lag.code)});
    }
    output.print(table);
  }
  if (view.members.empty()) return;
  if (view.streams.has_value()) return print_streams_members(output, view);
  print_members(output, view);
}

}  // namespace

int group_describe(ClusterPort& brokers, const Output& output, const GroupNames& options,
                   int64_t now_ms) {
  ASSIGN_OR_FAIL(output, auto groups, client::gather(brokers, options.names, now_ms));
  Tally tally(output);
  std::vector<Json> shown;
  for (const client::GroupFacts& group : groups) {
    if (group.view.code != ErrorCode::kNone) {
      tally.failed(problem_of(group.view.code, group.view.message,
                              absl::StrCat("describe group ", group.view.id), group.view.id));
      continue;
    }
    tally.done();
    shown.push_back(output.data() ? client::packed(group_json(group)) : Json());
    if (output.data()) continue;
    if (shown.size() > 1) output.out << '\n';
    print_group(output, group, now_ms);
  }
  if (output.data()) {
    output.print_data(Json{{"groups", shown}}, "groups");
  } else if (groups.empty()) {
    output.note("there are no groups; a group is created by its first member or its first commit");
  }
  return tally.exit();
}

void define_group_describe(Command& command) {
  auto& options = command.store<GroupNames>();
  command.watchable = true;
  command.option("groups", options.names, "Group IDs (default: all)");
  command.run = [&](const Context& context) {
    return group_describe(context.brokers, context.output, options, context.now_ms);
  };
}

}  // namespace barnabas::cli
