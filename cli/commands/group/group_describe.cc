// barnabas group describe.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/commands/group/group_facts.h"
#include "cli/commands/group/group_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/record_layout.h"
#include "cli/output/tally.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

std::string partition_json(const PartitionLag& lag) {
  JsonObject object;
  object.add("topic", lag.partition.topic).add("partition", lag.partition.partition);
  add_number(object, "committed", lag.committed);
  add_number(object, "start", lag.start);
  add_number(object, "end", lag.end);
  add_number(object, "lag", lag.lag);
  add_seconds(object, "lag_seconds", lag.lag_ms);
  object.add("metadata", lag.metadata);
  if (lag.member.empty()) {
    object.add_null("member");
  } else {
    object.add("member", lag.member);
  }
  return object.add("error_code", lag.code).text();
}

std::string assignment_json(const std::vector<TopicPartition>& partitions) {
  std::vector<std::string> objects;
  objects.reserve(partitions.size());
  for (const TopicPartition& one : partitions) {
    objects.push_back(JsonObject().add("topic", one.topic).add("partition", one.partition).text());
  }
  return json_list(objects);
}

const char* protocol_of(const GroupMember& member) {
  return member.upgraded == false ? "classic" : "consumer";
}

std::string member_json(const GroupMember& member) {
  JsonObject object;
  object.add("id", member.id);
  if (member.instance.has_value()) {
    object.add("instance", *member.instance);
  } else {
    object.add_null("instance");
  }
  object.add("client", member.client_id)
      .add("host", member.host)
      .add_json("assigned", assignment_json(member.assigned));
  if (!member.epoch.has_value()) return object.text();
  return object.add_json("target", assignment_json(member.target))
      .add("epoch", *member.epoch)
      .add("protocol", protocol_of(member))
      .add_json("topics", json_strings(member.subscribed_topics))
      .add("regex", member.subscribed_regex)
      .text();
}

std::string last_rebalance_json(const kafka::LastRebalance& last) {
  return JsonObject()
      .add("reason", last.reason)
      .add("text", last.text)
      .add("at_ms", last.at_ms)
      .add("generation", last.generation)
      .add("number", last.number)
      .text();
}

std::string group_json(const GroupFacts& group) {
  std::vector<std::string> members;
  std::vector<std::string> offsets;
  for (const GroupMember& member : group.view.members) members.push_back(member_json(member));
  for (const PartitionLag& lag : group.partitions) offsets.push_back(partition_json(lag));
  JsonObject object;
  object.add("group", group.view.id)
      .add("state", group.view.state)
      .add("protocol_type", group.view.protocol_type)
      .add("type", group.view.type)
      .add("assignor", group.view.assignor)
      .add_json("coordinator", JsonObject()
                                   .add("id", group.view.coordinator.id)
                                   .add("endpoint", group.view.coordinator.endpoint)
                                   .text());
  const kafka::GroupDetails& details = group.view.details;
  add_number(object, "generation", details.generation);
  if (group.view.assignment_epoch.has_value()) {
    object.add("assignment_epoch", *group.view.assignment_epoch);
  }
  add_number(object, "offsets_expire_ms", details.offsets_expire_ms);
  if (details.last_rebalance.has_value()) {
    object.add_json("last_rebalance", last_rebalance_json(*details.last_rebalance));
  } else {
    object.add_null("last_rebalance");
  }
  add_number(object, "lag", group.lag());
  add_seconds(object, "lag_seconds", group.lag_ms());
  return object.add_json("members", json_list(members))
      .add_json("offsets", json_list(offsets))
      .text();
}

const GroupMember* member_of(const GroupFacts& group, const std::string& id) {
  for (const GroupMember& member : group.view.members) {
    if (member.id == id) return &member;
  }
  return nullptr;
}

// "board:0,1 lane:3"
std::string assigned_text(const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) return "nothing";
  std::map<std::string, std::vector<int32_t>> by_topic;
  for (const TopicPartition& one : partitions) by_topic[one.topic].push_back(one.partition);
  return absl::StrJoin(by_topic, " ", [](std::string* out, const auto& entry) {
    absl::StrAppend(out, entry.first, ":", absl::StrJoin(entry.second, ","));
  });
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

// Columns without a value are not shown: the target appears only while a member has not reached it.
void print_members(const Output& output, const GroupView& view) {
  constexpr int32_t kStaticLeaveEpoch = -2;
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
      epoch = *member.epoch == kStaticLeaveEpoch ? "stopped" : absl::StrCat(*member.epoch);
      if (member.target != member.assigned) target = assigned_text(member.target);
    }
    table.add({member.id, member.instance.value_or(""), member.client_id, member.host,
               migrating ? protocol_of(member) : "", epoch, assigned_text(member.assigned), target,
               output.wide() ? absl::StrJoin(subscribes, " ") : ""});
  }
  output.print(table);
}

void print_group(const Output& output, const GroupFacts& group, int64_t now_ms) {
  const GroupView& view = group.view;
  output.out << "group " << escape_text(view.id) << "   "
             << output.painted(view.state, view.state == "Stable"  ? kGreen
                                           : view.state == "Empty" ? kYellow
                                                                   : kRed)
             << "   " << counted(static_cast<int64_t>(view.members.size()), "member", "members");
  if (view.group_epoch.has_value()) {
    output.out << "   consumer protocol   epoch " << *view.group_epoch;
  } else if (view.details.generation >= 0) {
    output.out << "   generation " << view.details.generation;
  }
  if (!view.assignor.empty()) output.out << "   assignor " << escape_text(view.assignor);
  output.out << "   coordinator " << view.coordinator.id << " (" << view.coordinator.endpoint
             << ")   lag " << number_text(group.lag());
  if (group.lag_ms() > 0) output.out << ", " << age_text(group.lag_ms()) << " behind";
  output.out << '\n';
  if (view.details.last_rebalance.has_value()) print_last_rebalance(output, view, now_ms);
  if (view.details.offsets_expire_ms >= 0) {
    output.out << "its offsets are forgotten from " << date_text(view.details.offsets_expire_ms)
               << " on, unless members come before\n";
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
    for (const PartitionLag& lag : group.partitions) {
      const GroupMember* member = member_of(group, lag.member);
      table.add({lag.partition.topic, absl::StrCat(lag.partition.partition),
                 number_text(lag.committed), output.wide() ? number_text(lag.start) : "",
                 number_text(lag.end), number_text(lag.lag),
                 output.wide() && lag.lag_ms != kUnknown ? absl::StrCat(lag.lag_ms, " ms")
                                                         : age_text(lag.lag_ms),
                 member == nullptr ? "" : member->client_id, output.wide() ? lag.member : "",
                 output.wide() ? lag.metadata : "", lag.code == 0 ? "" : code_text(lag.code)});
    }
    output.print(table);
  }
  if (!view.members.empty()) print_members(output, view);
}

}  // namespace

int group_describe(ClusterPort& brokers, const Output& output, const GroupNames& options,
                   int64_t now_ms) {
  auto groups = gather(brokers, options.names, now_ms);
  if (!groups.ok()) return output.fail(groups.problem());
  Tally tally(output);
  std::vector<std::string> shown;
  for (const GroupFacts& group : groups.value()) {
    if (group.view.code != 0) {
      tally.failed(problem_of(group.view.code, group.view.message,
                              absl::StrCat("describe group ", group.view.id), group.view.id));
      continue;
    }
    tally.done();
    shown.push_back(output.data() ? group_json(group) : "");
    if (output.data()) continue;
    if (shown.size() > 1) output.out << '\n';
    print_group(output, group, now_ms);
  }
  if (output.data()) {
    output.print_data(JsonObject().add_json("groups", json_list(shown)).text(), "groups");
  } else if (groups.value().empty()) {
    output.note("there are no groups; one begins with its first member or its first commit");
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
