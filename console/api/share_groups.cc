// Share groups: the list, and one group with its offsets or members.

#include <algorithm>

#include "cli/commands/group/group_facts.h"
#include "client/share/share_admin.h"
#include "console/api/group_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

using client::SharePartitionView;

void add_share_totals(const client::ShareGroupView& view, const client::ShareOffsets& offsets,
                      cli::JsonObject& object) {
  const auto add_sum = [&](const char* name, int64_t SharePartitionView::* field) {
    int64_t sum = cli::kUnknown;
    for (const auto& [partition, state] : offsets) {
      if (state.*field >= 0) sum = std::max<int64_t>(sum, 0) + state.*field;
    }
    cli::add_number(object, name, sum);
  };
  object.add("members", view.members.size()).add("partitions", offsets.size());
  add_sum("lag", &SharePartitionView::lag);
  add_sum("waiting", &SharePartitionView::waiting);
  add_sum("dead_letters_pending", &SharePartitionView::dead_letters_pending);
  const auto blocked = std::ranges::find_if(
      offsets, [](const auto& entry) { return !entry.second.dead_letter_error.empty(); });
  object.add("dead_letter_error",
             blocked == offsets.end() ? "" : blocked->second.dead_letter_error);
}

std::vector<std::string> share_offset_rows(const client::ShareOffsets& offsets, Paging& paging) {
  std::vector<const client::ShareOffsets::value_type*> entries;
  for (const auto& entry : offsets) entries.push_back(&entry);
  std::vector<std::string> rows;
  for (const auto* entry : paging.select(entries)) {
    const auto& [partition, state] = *entry;
    cli::JsonObject object;
    object.add("topic", partition.topic).add("partition", partition.partition);
    cli::add_number(object, "start_offset", state.start_offset);
    cli::add_number(object, "lag", state.lag);
    cli::add_number(object, "waiting", state.waiting);
    cli::add_number(object, "dead_letters_pending", state.dead_letters_pending);
    rows.push_back(object.add("error", error_text(state.code)).text());
  }
  return rows;
}

std::string share_member_row(const client::ShareMemberView& member) {
  cli::JsonObject object;
  object.add("id", member.id).add("epoch", member.epoch);
  object.add("client", member.client_id).add("host", member.host);
  return object.add_json("assigned", assignment_json(member.assigned)).text();
}

}  // namespace

client::Result<std::string> list_share_groups(Call& call) {
  Paging paging(call.params);
  if (call.params.problem()) return *call.params.problem();
  client::ShareAdmin admin(call.brokers);
  auto listed = admin.list();
  if (!listed.ok()) return listed.problem();
  std::erase_if(listed.value(), [&](const auto& group) { return !paging.matches(group.id); });
  const auto page = paging.select(listed.value());
  if (page.empty()) return paging.json({}).add("missing", "").text();
  std::vector<std::string> names;
  for (const client::GroupListing& group : page) names.push_back(group.id);
  const auto views = admin.describe(names);
  if (!views.ok()) return views.problem();
  auto offsets = admin.offsets({names.begin(), names.end()});
  std::vector<std::string> rows;
  for (size_t i = 0; i < page.size(); ++i) {
    cli::JsonObject object;
    object.add("group", names[i])
        .add("state", page[i].state)
        .add("coordinator", page[i].coordinator);
    add_share_totals(views.value()[i],
                     offsets.ok() ? offsets.value()[names[i]] : client::ShareOffsets(), object);
    rows.push_back(object.text());
  }
  return paging.json(rows).add("missing", offsets.ok() ? "" : offsets.problem().came_back).text();
}

client::Result<std::string> describe_share_group(Call& call) {
  Paging paging(call.params);
  const std::string name = call.params.required_text("group");
  const bool list_members = call.params.choice("list", {"offsets", "members"}) == 1;
  if (call.params.problem()) return *call.params.problem();
  client::ShareAdmin admin(call.brokers);
  auto views = admin.describe({name});
  if (!views.ok()) return views.problem();
  client::ShareGroupView& view = views.value().front();
  if (view.code != 0) {
    return client::problem_of(view.code, view.message, "describe share group " + name, name);
  }
  auto offsets = admin.offsets({name});
  if (!offsets.ok()) return offsets.problem();
  std::vector<std::string> rows;
  if (list_members) {
    for (const auto& member : paging.select(view.members)) rows.push_back(share_member_row(member));
  } else {
    rows = share_offset_rows(offsets.value()[name], paging);
  }
  cli::JsonObject object = paging.json(rows);
  object.add("group", name).add("state", view.state).add("epoch", view.epoch);
  object.add("coordinator", view.coordinator.id);
  add_share_totals(view, offsets.value()[name], object);
  return object.text();
}

}  // namespace barnabas::console
