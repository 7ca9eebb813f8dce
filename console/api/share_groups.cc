// Share groups: the list, and one group with its offsets or members.

#include <algorithm>

#include "client/operations/group_facts.h"
#include "client/share/share_admin.h"
#include "client/share/share_findings.h"
#include "console/api/group_json.h"
#include "console/api/lag_order.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

using client::SharePartitionView;

void add_share_totals(const client::ShareGroupView& view, const client::ShareOffsets& offsets,
                      Json& object) {
  const auto add_sum = [&](const char* name, int64_t SharePartitionView::* field) {
    int64_t sum = client::kUnknown;
    for (const auto& [partition, state] : offsets) {
      if (state.*field >= 0) sum = std::max<int64_t>(sum, 0) + state.*field;
    }
    object[name] = client::number_or_null(sum);
  };
  object["members"] = view.members.size();
  object["partitions"] = offsets.size();
  add_sum("lag", &SharePartitionView::lag);
  add_sum("waiting", &SharePartitionView::waiting);
  add_sum("dead_letters_pending", &SharePartitionView::dead_letters_pending);
  const auto blocked = std::ranges::find_if(
      offsets, [](const auto& entry) { return !entry.second.dead_letter_error.empty(); });
  object["dead_letter_error"] = blocked == offsets.end() ? "" : blocked->second.dead_letter_error;
  object["held_partitions"] = std::ranges::count_if(
      offsets, [](const auto& entry) { return entry.second.held_records > 0; });
}

std::vector<std::string> share_warnings(client::WireCluster& brokers, const std::string& group,
                                        client::ShareOffsets& offsets) {
  std::vector<std::string> warnings;
  client::read_held_keys(brokers, offsets);
  for (const auto& [id, partition] : offsets) {
    if (partition.held_records == 0 || warnings.size() == client::kMaxHeldKeysRead) continue;
    warnings.push_back(client::held_text(id, partition));
  }
  // Settings need a permission of their own, so they are optional.
  if (const auto settings = client::ShareAdmin(brokers).settings(group); settings.has_value()) {
    std::ranges::move(client::retention_warnings(brokers, settings.value(), offsets),
                      std::back_inserter(warnings));
  }
  return warnings;
}

std::vector<Json> share_offset_rows(const client::ShareOffsets& offsets, Paging& paging) {
  std::vector<const client::ShareOffsets::value_type*> entries;
  for (const auto& entry : offsets) entries.push_back(&entry);
  std::vector<Json> rows;
  for (const auto* entry : paging.select(entries)) {
    const auto& [partition, state] = *entry;
    rows.push_back(
        Json{{"topic", partition.topic},
             {"partition", partition.partition},
             {"start_offset", client::number_or_null(state.start_offset)},
             {"lag", client::number_or_null(state.lag)},
             {"waiting", client::number_or_null(state.waiting)},
             {"dead_letters_pending", client::number_or_null(state.dead_letters_pending)},
             {"error", error_text(state.code)}});
  }
  return rows;
}

Json share_member_row(const client::ShareMemberView& member) {
  return {{"id", member.id},
          {"epoch", member.epoch},
          {"client", member.client_id},
          {"host", member.host},
          {"assigned", assignment_json(member.assigned)}};
}

}  // namespace

client::Result<std::string> list_share_groups(Call& call) {
  Paging paging(call.params);
  const bool by_lag = call.params.choice("sort", {"name", "lag"}) == 1;
  TRY(call.params.result());
  client::ShareAdmin admin(call.brokers);
  TRY_ASSIGN(auto listed, call.reachable.list_groups());
  std::erase_if(listed, [&](const auto& group) {
    return group.type != "share" || !paging.matches(group.id);
  });
  std::ranges::sort(listed, {}, &client::GroupListing::id);
  const auto read_lags = [&](const std::vector<std::string>& ids) -> client::Result<GroupLags> {
    TRY_ASSIGN(const auto read, admin.offsets({ids.begin(), ids.end()}));
    GroupLags lags;
    for (const auto& [id, partitions] : read) {
      for (const auto& [partition, state] : partitions) {
        if (state.lag >= 0) lags[id] += state.lag;
      }
    }
    return lags;
  };
  const std::string unsorted = by_lag ? sort_by_lag(listed, read_lags) : "";
  const auto page = paging.select(listed);
  if (page.empty()) return paging.json({}, {{"missing", call.reachable.missing()}});
  std::vector<std::string> names;
  for (const client::GroupListing& group : page) names.push_back(group.id);
  TRY_ASSIGN(const auto views, admin.describe(names));
  auto offsets = admin.offsets({names.begin(), names.end()});
  std::vector<Json> rows;
  for (size_t i = 0; i < page.size(); ++i) {
    Json object{
        {"group", names[i]}, {"state", page[i].state}, {"coordinator", page[i].coordinator}};
    add_share_totals(
        views[i], offsets.has_value() ? offsets.value()[names[i]] : client::ShareOffsets(), object);
    rows.push_back(object);
  }
  const std::string missing = offsets.has_value() ? unsorted : offsets.error().came_back;
  return paging.json(rows, {{"missing", call.reachable.missing(missing)}});
}

client::Result<std::string> describe_share_group(Call& call) {
  Paging paging(call.params);
  const std::string name = call.params.required_text("group");
  const bool list_members = call.params.choice("list", {"offsets", "members"}) == 1;
  TRY(call.params.result());
  client::ShareAdmin admin(call.brokers);
  TRY_ASSIGN(auto views, admin.describe({name}));
  client::ShareGroupView& view = views.front();
  if (view.code != ErrorCode::kNone) {
    return client::problem_of(view.code, view.message, "describe share group " + name, name);
  }
  TRY_ASSIGN(auto offsets, admin.offsets({name}));
  std::vector<Json> rows;
  if (list_members) {
    for (const auto& member : paging.select(view.members)) rows.push_back(share_member_row(member));
  } else {
    rows = share_offset_rows(offsets[name], paging);
  }
  Json object{{"group", name},
              {"state", view.state},
              {"epoch", view.epoch},
              {"coordinator", view.coordinator.id},
              {"warnings", share_warnings(call.brokers, name, offsets[name])}};
  add_share_totals(view, offsets[name], object);
  return paging.json(rows, object);
}

}  // namespace barnabas::console
