// barnabas share list, barnabas share describe.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "client/operations/group_facts.h"
#include "client/operations/share_groups.h"
#include "client/share/share_findings.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

using client::ShareGroupView;
using client::ShareMemberView;
using client::ShareOffsets;

constexpr int8_t kSetOnGroup = 8;

struct ShareTotals {
  int64_t lag = client::kUnknown;
  int64_t waiting = 0;
  int64_t dead_letters = 0;
};

// The lag is unknown if a partition failed: a partial sum would hide a backlog.
ShareTotals totals_of(const ShareOffsets& offsets) {
  ShareTotals totals;
  bool complete = true;
  for (const auto& [id, partition] : offsets) {
    if (partition.lag >= 0) totals.lag = std::max<int64_t>(totals.lag, 0) + partition.lag;
    complete &=
        partition.code == ErrorCode::kNone && (partition.lag >= 0 || partition.start_offset < 0);
    totals.waiting += std::max<int64_t>(partition.waiting, 0);
    totals.dead_letters += std::max<int64_t>(partition.dead_letters_pending, 0);
  }
  if (!complete) totals.lag = client::kUnknown;
  return totals;
}

Json summary_json(const ShareGroupView& group, const ShareTotals& totals) {
  return {{"group", group.id},
          {"state", group.state},
          {"coordinator", group.coordinator.id},
          {"lag", number_or_null(totals.lag)},
          {"waiting", totals.waiting},
          {"dead_letters_pending", totals.dead_letters}};
}

Json description_json(const ShareGroupView& group, const ShareOffsets& offsets,
                      const std::vector<ConfigValue>& settings,
                      const std::vector<std::string>& warnings) {
  std::vector<Json> members, partitions;
  for (const ShareMemberView& member : group.members) {
    members.push_back(client::packed(Json{{"id", member.id},
                                          {"epoch", member.epoch},
                                          {"client_id", member.client_id},
                                          {"host", member.host},
                                          {"topics", member.topics},
                                          {"assigned", partitions_json(member.assigned)}}));
  }
  for (const auto& [id, partition] : offsets) {
    partitions.push_back(client::packed(Json{
        {"topic", id.topic},
        {"partition", id.partition},
        {"start_offset", number_or_null(partition.start_offset)},
        {"lag", number_or_null(partition.lag)},
        {"waiting", number_or_null(partition.waiting)},
        {"dead_letters_pending", number_or_null(partition.dead_letters_pending)},
        {"dead_letter_error", partition.dead_letter_error},
        {"held_records", partition.held_records},
        {"held_offset", number_or_null(partition.held_offset)},
        {"held_key", partition.held_key.has_value() ? Json(*partition.held_key) : Json(nullptr)},
        {"error_code", partition.code}}));
  }
  Json own = Json::object();
  for (const ConfigValue& setting : settings) own[setting.key] = setting.value.value_or("");
  Json object = summary_json(group, totals_of(offsets));
  object.update({{"epoch", group.epoch},
                 {"settings", own},
                 {"warnings", warnings},
                 {"members", members},
                 {"partitions", partitions}});
  return object;
}

void print_description(const Output& output, const ShareGroupView& group,
                       const ShareOffsets& offsets, const std::vector<ConfigValue>& settings) {
  output.out << "share group " << escape_text(group.id) << "  " << group.state << "  "
             << counted(std::ssize(group.members), "member", "members") << "  coordinator "
             << group.coordinator.id << "  lag " << number_text(totals_of(offsets).lag) << '\n';
  for (const ConfigValue& setting : settings) {
    output.out << "  " << escape_text(setting.key + "=" + setting.value.value_or("")) << '\n';
  }
  Table members({{"member"}, {"client"}, {"host"}, {"partitions"}});
  for (const ShareMemberView& member : group.members) {
    members.add(
        {member.id, member.client_id, member.host, partitions_text(member.assigned, " ", "-")});
  }
  if (!group.members.empty()) {
    output.out << '\n';
    output.print(members);
  }
  Table partitions({{"topic"},
                    {"partition", Align::kRight},
                    {"start offset", Align::kRight},
                    {"lag", Align::kRight},
                    {"waiting", Align::kRight},
                    {"dead letters pending", Align::kRight},
                    {"error"}});
  std::set<std::string> blocked;
  for (const auto& [id, partition] : offsets) {
    partitions.add({id.topic, absl::StrCat(id.partition), number_text(partition.start_offset),
                    number_text(partition.lag), number_text(partition.waiting),
                    number_text(partition.dead_letters_pending),
                    partition.code == ErrorCode::kNone ? "" : client::code_text(partition.code)});
    if (!partition.dead_letter_error.empty()) blocked.insert(partition.dead_letter_error);
  }
  if (!offsets.empty()) {
    output.out << '\n';
    output.print(partitions);
  }
  for (const auto& [id, partition] : offsets) {
    if (partition.held_records > 0) output.out << client::held_text(id, partition) << '\n';
  }
  for (const std::string& why : blocked) {
    output.note("dead letters are held back: " + escape_text(why));
  }
}

int share_list(const Context& context) {
  const Output& output = context.output;
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  ASSIGN_OR_FAIL(output, const auto listed, shares.admin.list());
  std::vector<std::string> names;
  for (const GroupListing& group : listed) names.push_back(group.id);
  if (output.quiet && !output.data()) {
    for (const std::string& name : names) output.out << escape_text(name) << '\n';
    return 0;
  }
  ASSIGN_OR_FAIL(output, const auto groups, shares.admin.describe(names));
  ASSIGN_OR_FAIL(output, auto offsets, shares.admin.offsets({names.begin(), names.end()}));
  std::vector<Json> rows;
  Table table({{"group"},
               {"state"},
               {"members", Align::kRight},
               {"lag", Align::kRight},
               {"waiting", Align::kRight},
               {"dead letters pending", Align::kRight},
               {"coordinator", Align::kRight}});
  for (size_t i = 0; i < names.size(); ++i) {
    ShareGroupView group = groups[i];
    if (group.code == client::kGroupIdNotFound) continue;  // deleted meanwhile
    group.state = group.code == ErrorCode::kNone ? group.state : listed[i].state;
    const int64_t members =
        group.code == ErrorCode::kNone ? std::ssize(group.members) : client::kUnknown;
    const ShareTotals totals = totals_of(offsets[group.id]);
    Json object = summary_json(group, totals);
    object["members"] = number_or_null(members);
    rows.push_back(object);
    table.add({group.id, group.state, number_text(members), number_text(totals.lag),
               number_text(totals.waiting), number_text(totals.dead_letters),
               absl::StrCat(group.coordinator.id)});
  }
  if (output.data()) {
    output.print_data(Json{{"groups", rows}}, "groups");
  } else if (rows.empty()) {
    output.note("there are no share groups; the first member creates one");
  } else {
    output.print(table);
  }
  return 0;
}

int share_describe(const Context& context, const std::string& name) {
  const Output& output = context.output;
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  ASSIGN_OR_FAIL(output, const auto group,
                 shares.describe(name, absl::StrCat("describe share group ", name)));
  ASSIGN_OR_FAIL(output, auto offsets, shares.offsets(name));
  client::read_held_keys(shares.cluster, offsets);
  // Settings need a permission of their own, so they are optional.
  std::vector<ConfigValue> settings;
  if (auto found = shares.admin.settings(name); found.has_value())
    settings = std::move(found.value());
  const auto warnings = client::retention_warnings(shares.cluster, settings, offsets);
  std::erase_if(settings, [](const ConfigValue& each) { return each.source != kSetOnGroup; });
  if (output.data()) {
    output.print_data(description_json(group, offsets, settings, warnings), "partitions");
  } else {
    print_description(output, group, offsets, settings);
    for (const std::string& warning : warnings) output.note("warning: " + warning);
  }
  return 0;
}

}  // namespace

void define_share_list(Command& command) {
  command.watchable = true;
  command.run = share_list;
}

void define_share_describe(Command& command) {
  auto& group = command.store<std::string>();
  command.watchable = true;
  command.option("group", group, "Share group ID").required();
  command.run = [&](const Context& context) { return share_describe(context, group); };
}

}  // namespace barnabas::cli
