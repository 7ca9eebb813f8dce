// Classic, consumer and streams groups: the list, and one group with its offsets or members.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/group_facts.h"
#include "console/api/group_json.h"
#include "console/api/lag_order.h"
#include "console/api/paging.h"
#include "console/api/routes.h"
#include "console/history/history.h"
#include "console/history/unread_times.h"

namespace barnabas::console {
namespace {

// The age of a partition's lag costs a fetch. Only the largest lags get one, and those of the page.
constexpr size_t kMaxTimedPartitions = 100;
// For the groups that read a topic.
constexpr size_t kMaxSearchedGroups = 2000;

// Returns whether every partition with a lag was timed.
bool add_some_ages(Call& call, std::vector<client::GroupFacts>& groups,
                   std::span<client::PartitionLag> shown) {
  if (groups.empty()) return true;
  const std::string& user = call.connection.sasl.username;
  call.history->note_view_of_groups(user, system_clock().now());
  std::vector<client::PartitionLag*> lagging;
  for (client::GroupFacts& group : groups) {
    for (client::PartitionLag& lag : group.partitions) {
      if (lag.lag > 0) lagging.push_back(&lag);
    }
  }
  const size_t all = lagging.size();
  std::ranges::stable_sort(lagging, std::greater(), &client::PartitionLag::lag);
  lagging.resize(std::min(all, kMaxTimedPartitions));
  for (client::PartitionLag& lag : shown) {
    if (lag.lag > 0 && std::ranges::find(lagging, &lag) == lagging.end()) lagging.push_back(&lag);
  }
  LagTimer timer = call.history->take_page_timer(user);
  const bool has_all = add_viewed_ages(call.brokers.pool(), timer, lagging, call.now_ms);
  call.history->keep_page_timer(user, std::move(timer));
  return has_all && lagging.size() == all;
}

void add_lag_totals(const client::GroupFacts& group, Json& object) {
  object["members"] = group.view.members.size();
  object["partitions"] = group.partitions.size();
  object["lag"] = client::number_or_null(group.lag());
  object["lower_bound"] = group.is_lower_bound();
  object["uncommitted_records"] = group.uncommitted_records();
  // Records may wait in a partition without a committed offset, for an unknown time.
  const bool untimed = group.lag_ms() == 0 && (group.lag() > 0 || group.is_lower_bound());
  object["lag_ms"] = client::number_or_null(untimed ? client::kUnknown : group.lag_ms());
}

// Keeps the groups that have committed an offset in the topic.
client::Result<void> keep_readers(client::ClusterPort& brokers, const std::string& topic,
                                  std::vector<client::GroupListing>& groups) {
  std::set<std::string> names;
  for (const client::GroupListing& group : groups) names.insert(group.id);
  TRY_ASSIGN(auto committed, brokers.committed_by_group(names));
  std::erase_if(groups, [&](const client::GroupListing& group) {
    const auto& offsets = committed[group.id];
    const auto first = offsets.lower_bound({topic, 0});
    return first == offsets.end() || first->first.topic != topic;
  });
  return {};
}

// With a `topic`, only the offsets in it.
client::Result<std::vector<client::GroupFacts>> offsets_in(Call& call,
                                                           const std::vector<std::string>& names,
                                                           const std::string& topic) {
  auto facts = client::gather_offsets(call.reachable, names);
  if (!facts) return facts;
  for (client::GroupFacts& group : facts.value()) {
    for (auto* list : {&group.partitions, &group.untouched}) {
      std::erase_if(*list, [&](const client::PartitionLag& lag) {
        return !topic.empty() && lag.partition.topic != topic;
      });
    }
  }
  return facts;
}

Json offset_row(const client::PartitionLag& lag) {
  return {{"topic", lag.partition.topic},
          {"partition", lag.partition.partition},
          {"committed", client::number_or_null(lag.committed)},
          {"end", client::number_or_null(lag.end)},
          {"lag", client::number_or_null(lag.lag)},
          {"lag_ms", client::number_or_null(lag.lag_ms)},
          {"member", lag.member},
          {"error", error_text(lag.code)}};
}

// {"count": 3, "ids": ["0_0", ...]}
Json task_list_json(const std::vector<client::StreamsTask>& tasks) {
  std::vector<std::string> ids(std::min(tasks.size(), kMaxAssignedShown));
  for (size_t i = 0; i < ids.size(); ++i) ids[i] = tasks[i].id();
  return {{"count", tasks.size()}, {"ids", ids}};
}

Json member_tasks_json(const client::StreamsTasks& tasks) {
  return {{"active", task_list_json(tasks.active)}, {"standby", task_list_json(tasks.standby)}};
}

Json member_row(const client::GroupMember& member) {
  Json object{{"id", member.id},
              {"instance", member.instance.value_or("")},
              {"client", member.client_id},
              {"host", member.host},
              {"assigned", assignment_json(member.assigned)}};
  if (member.epoch.has_value()) {
    const auto as_set = [](const auto& list) { return std::set(list.begin(), list.end()); };
    object["epoch"] = *member.epoch;
    object["classic"] = member.upgraded == false;
    if (as_set(member.target) != as_set(member.assigned)) {
      object["target"] = assignment_json(member.target);
    }
  }
  if (const auto& streams = member.streams) {
    object["process"] = streams->process;
    object["tasks"] = member_tasks_json(streams->tasks);
    if (streams->target != streams->tasks) {
      object["target_tasks"] = member_tasks_json(streams->target);
    }
  }
  return object;
}

}  // namespace

client::Result<std::string> list_groups(Call& call) {
  Paging paging(call.params);
  const std::string topic = call.params.text("topic");
  const bool by_lag = call.params.choice("sort", {"name", "lag"}) == 1;
  const bool with_lag = call.params.flag("lag") || by_lag;
  TRY(call.params.result());
  TRY_ASSIGN(std::vector<client::GroupListing> groups, call.reachable.list_groups());
  std::erase_if(groups, [&](const client::GroupListing& group) {
    return group.type == "share" || !paging.matches(group.id);
  });
  std::ranges::sort(groups, {}, &client::GroupListing::id);
  std::string missing;
  if (!topic.empty()) {
    if (groups.size() > kMaxSearchedGroups) {
      groups.resize(kMaxSearchedGroups);
      missing = absl::StrCat("only the first ", kMaxSearchedGroups, " groups were searched");
    }
    TRY(keep_readers(call.brokers, topic, groups));
  }
  if (by_lag) {
    const std::string unsorted =
        sort_by_lag(groups, [&](const auto& names) -> client::Result<GroupLags> {
          TRY_ASSIGN(const auto offsets, offsets_in(call, names, topic));
          GroupLags lags;
          for (const client::GroupFacts& group : offsets) lags[group.view.id] = group.lag();
          return lags;
        });
    if (!unsorted.empty()) missing = unsorted;
  }
  const auto page = paging.select(groups);
  std::vector<client::GroupFacts> facts;
  if (with_lag && !page.empty()) {
    std::vector<std::string> names;
    for (const client::GroupListing& group : page) names.push_back(group.id);
    auto gathered = offsets_in(call, names, topic);
    if (gathered) {
      facts = std::move(gathered.value());
    } else {
      missing = gathered.error().came_back;
    }
  }
  const bool exact = add_some_ages(call, facts, {});
  std::vector<Json> rows;
  for (const client::GroupListing& group : page) {
    Json object{{"group", group.id},
                {"state", group.state},
                {"type", group.type},
                {"protocol_type", group.protocol_type},
                {"coordinator", group.coordinator}};
    for (const client::GroupFacts& each : facts) {
      if (each.view.id == group.id && each.view.code == ErrorCode::kNone)
        add_lag_totals(each, object);
    }
    rows.push_back(object);
  }
  if (by_lag) {
    // The lags of the page no longer count transaction markers, which can change their order.
    std::stable_sort(rows.begin(), rows.end(), [](const Json& a, const Json& b) {
      return a.value("lag", Json()) > b.value("lag", Json());
    });
  }
  return paging.json(rows, {{"exact", exact}, {"missing", call.reachable.missing(missing)}});
}

client::Result<std::string> describe_group(Call& call) {
  Paging paging(call.params);
  const std::string name = call.params.required_text("group");
  const bool list_members = call.params.choice("list", {"offsets", "members"}) == 1;
  const bool by_lag = call.params.choice("sort", {"partition", "lag"}) == 1;
  TRY(call.params.result());
  TRY_ASSIGN(auto gathered, client::gather_offsets(call.reachable, {name}));
  client::GroupFacts& group = gathered.front();
  client::GroupView& view = group.view;
  if (view.code != ErrorCode::kNone) {
    return client::problem_of(view.code, view.message, "describe group " + name, name);
  }
  if (by_lag)
    std::ranges::stable_sort(group.partitions, std::greater(), &client::PartitionLag::lag);
  const auto offsets =
      list_members ? std::span<client::PartitionLag>() : paging.select(group.partitions);
  const bool exact = add_some_ages(call, gathered, offsets);
  std::vector<Json> rows;
  for (const client::PartitionLag& lag : offsets) rows.push_back(offset_row(lag));
  if (list_members) {
    std::ranges::sort(view.members, {}, &client::GroupMember::id);
    for (const auto& member : paging.select(view.members)) rows.push_back(member_row(member));
  }
  Json object{{"group", name},
              {"state", view.state},
              {"type", view.type},
              {"assignor", view.assignor},
              {"coordinator", view.coordinator.id}};
  object["epoch"] = client::number_or_null(view.group_epoch.value_or(view.details.generation));
  if (const auto& last = view.details.last_rebalance) {
    object["last_rebalance"] = Json{{"text", last->text}, {"at_ms", last->at_ms}};
  }
  if (view.streams.has_value()) object["not_ready_reason"] = view.streams->not_ready_reason;
  add_lag_totals(group, object);
  object["exact"] = exact;
  object["missing"] = call.reachable.missing();
  return paging.json(rows, object);
}

}  // namespace barnabas::console
