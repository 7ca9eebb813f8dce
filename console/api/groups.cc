// Classic and consumer groups: the list, and one group with its offsets or members.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/group/group_facts.h"
#include "console/api/group_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

// The age of a partition's lag costs a fetch. Only the largest lags get one, and those of the page.
constexpr size_t kMaxTimedPartitions = 100;
// For the groups that read a topic.
constexpr size_t kMaxSearchedGroups = 2000;

// Returns whether every partition with a lag was timed.
bool add_some_ages(Call& call, std::vector<cli::GroupFacts>& groups,
                   std::span<cli::PartitionLag> shown) {
  std::vector<cli::PartitionLag*> lagging;
  for (cli::GroupFacts& group : groups) {
    for (cli::PartitionLag& lag : group.partitions) {
      if (lag.lag > 0) lagging.push_back(&lag);
    }
  }
  const size_t all = lagging.size();
  std::ranges::stable_sort(lagging, std::greater(), &cli::PartitionLag::lag);
  lagging.resize(std::min(all, kMaxTimedPartitions));
  std::set<cli::PartitionLag*> chosen(lagging.begin(), lagging.end());
  for (cli::PartitionLag& lag : shown) {
    if (lag.lag > 0) chosen.insert(&lag);
  }
  std::vector<cli::GroupFacts> timed(1);
  for (const cli::PartitionLag* lag : chosen) timed[0].partitions.push_back(*lag);
  if (cli::add_ages(call.brokers, timed, call.now_ms).has_value()) return false;
  auto result = timed[0].partitions.begin();
  for (cli::PartitionLag* lag : chosen) *lag = *result++;
  return chosen.size() == all;
}

void add_lag_totals(const cli::GroupFacts& group, cli::JsonObject& object) {
  object.add("members", group.view.members.size()).add("partitions", group.partitions.size());
  cli::add_number(object, "lag", group.lag());
  const bool untimed = group.lag() > 0 && group.lag_ms() == 0;
  cli::add_number(object, "lag_ms", untimed ? cli::kUnknown : group.lag_ms());
}

// Keeps the groups that have committed an offset in the topic.
std::optional<client::Problem> keep_readers(client::ClusterPort& brokers, const std::string& topic,
                                            std::vector<client::GroupListing>& groups) {
  std::set<std::string> names;
  for (const client::GroupListing& group : groups) names.insert(group.id);
  auto committed = brokers.committed_by_group(names);
  if (!committed.ok()) return committed.problem();
  std::erase_if(groups, [&](const client::GroupListing& group) {
    const auto& offsets = committed.value()[group.id];
    const auto first = offsets.lower_bound({topic, 0});
    return first == offsets.end() || first->first.topic != topic;
  });
  return std::nullopt;
}

std::string offset_row(const cli::PartitionLag& lag) {
  cli::JsonObject object;
  object.add("topic", lag.partition.topic).add("partition", lag.partition.partition);
  cli::add_number(object, "committed", lag.committed);
  cli::add_number(object, "end", lag.end);
  cli::add_number(object, "lag", lag.lag);
  cli::add_number(object, "lag_ms", lag.lag_ms);
  return object.add("member", lag.member).add("error", error_text(lag.code)).text();
}

std::string member_row(const client::GroupMember& member) {
  cli::JsonObject object;
  object.add("id", member.id).add("instance", member.instance.value_or(""));
  object.add("client", member.client_id).add("host", member.host);
  object.add_json("assigned", assignment_json(member.assigned));
  if (member.epoch.has_value()) {
    const auto as_set = [](const auto& list) { return std::set(list.begin(), list.end()); };
    object.add("epoch", *member.epoch).add("classic", member.upgraded == false);
    if (as_set(member.target) != as_set(member.assigned)) {
      object.add_json("target", assignment_json(member.target));
    }
  }
  return object.text();
}

}  // namespace

client::Result<std::string> list_groups(Call& call) {
  Paging paging(call.params);
  const std::string topic = call.params.text("topic");
  const bool with_lag = call.params.flag("lag");
  if (call.params.problem()) return *call.params.problem();
  auto listed = call.brokers.list_groups();
  if (!listed.ok()) return listed.problem();
  std::vector<client::GroupListing>& groups = listed.value();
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
    if (auto problem = keep_readers(call.brokers, topic, groups)) return *problem;
  }
  const auto page = paging.select(groups);
  std::vector<cli::GroupFacts> facts;
  if (with_lag && !page.empty()) {
    std::vector<std::string> names;
    for (const client::GroupListing& group : page) names.push_back(group.id);
    auto gathered = cli::gather_offsets(call.brokers, names);
    if (gathered.ok()) {
      facts = std::move(gathered.value());
    } else {
      missing = gathered.problem().came_back;
    }
  }
  for (cli::GroupFacts& group : facts) {
    std::erase_if(group.partitions, [&](const cli::PartitionLag& lag) {
      return !topic.empty() && lag.partition.topic != topic;
    });
  }
  const bool exact = add_some_ages(call, facts, {});
  std::vector<std::string> rows;
  for (const client::GroupListing& group : page) {
    cli::JsonObject object;
    object.add("group", group.id).add("state", group.state).add("type", group.type);
    object.add("protocol_type", group.protocol_type).add("coordinator", group.coordinator);
    for (const cli::GroupFacts& each : facts) {
      if (each.view.id == group.id && each.view.code == 0) add_lag_totals(each, object);
    }
    rows.push_back(object.text());
  }
  return paging.json(rows).add("exact", exact).add("missing", missing).text();
}

client::Result<std::string> describe_group(Call& call) {
  Paging paging(call.params);
  const std::string name = call.params.required_text("group");
  const bool list_members = call.params.choice("list", {"offsets", "members"}) == 1;
  const bool by_lag = call.params.choice("sort", {"partition", "lag"}) == 1;
  if (call.params.problem()) return *call.params.problem();
  auto gathered = cli::gather_offsets(call.brokers, {name});
  if (!gathered.ok()) return gathered.problem();
  cli::GroupFacts& group = gathered.value().front();
  client::GroupView& view = group.view;
  if (view.code != 0) {
    return client::problem_of(view.code, view.message, "describe group " + name, name);
  }
  if (by_lag) std::ranges::stable_sort(group.partitions, std::greater(), &cli::PartitionLag::lag);
  const auto offsets =
      list_members ? std::span<cli::PartitionLag>() : paging.select(group.partitions);
  const bool exact = add_some_ages(call, gathered.value(), offsets);
  std::vector<std::string> rows;
  for (const cli::PartitionLag& lag : offsets) rows.push_back(offset_row(lag));
  if (list_members) {
    std::ranges::sort(view.members, {}, &client::GroupMember::id);
    for (const auto& member : paging.select(view.members)) rows.push_back(member_row(member));
  }
  cli::JsonObject object = paging.json(rows);
  object.add("group", name).add("state", view.state).add("type", view.type);
  object.add("assignor", view.assignor).add("coordinator", view.coordinator.id);
  cli::add_number(object, "epoch", view.group_epoch.value_or(view.details.generation));
  if (const auto& last = view.details.last_rebalance) {
    object.add_json("last_rebalance",
                    cli::JsonObject().add("text", last->text).add("at_ms", last->at_ms).text());
  }
  add_lag_totals(group, object);
  return object.add("exact", exact).text();
}

}  // namespace barnabas::console
