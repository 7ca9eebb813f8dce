#include "cli/commands/doctor/doctor_groups.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <string>

#include "cli/output/duration.h"
#include "cli/output/output.h"
#include "client/kafka_admin/wire_cluster.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

std::string member_text(const client::GroupMember& member) {
  return absl::StrCat("member ", escape_text(member.id), " (client ", escape_text(member.client_id),
                      " at ", escape_text(member.host), ")");
}

// A new group is not ready for a moment, while its internal topics are created.
std::optional<Advice> advise_not_ready(const client::GroupView& group, int64_t now_ms) {
  const auto& last = group.details.last_rebalance;
  if (last.has_value() && now_ms - last->at_ms < kSlowRebalanceAge.count()) return std::nullopt;
  const std::string reason = group.streams.has_value() ? group.streams->not_ready_reason : "";
  return Advice{
      absl::StrCat("streams group ", escape_text(group.id), " is not ready and processes nothing"),
      reason.empty() ? "a topic of its topology is missing or has the wrong number of partitions"
                     : escape_text(reason),
      "create or repartition these topics; the application needs Create on its internal topics"};
}

std::optional<Advice> advise_rebalance(const client::GroupView& group, int64_t now_ms) {
  constexpr int32_t kStaticLeaveEpoch = -2;
  if (group.state == "NotReady") return advise_not_ready(group, now_ms);
  if (group.state == "Stable" || !group.details.last_rebalance.has_value()) return std::nullopt;
  const std::chrono::milliseconds age(now_ms - group.details.last_rebalance->at_ms);
  if (age < kSlowRebalanceAge) return std::nullopt;
  const std::string met =
      absl::StrCat("group ", escape_text(group.id), " has been rebalancing for ", text_of(age));
  if (group.state == "Assigning") {
    return Advice{met,
                  "its members keep changing, or it subscribes to more partitions than one record "
                  "of __consumer_offsets can list",
                  absl::StrCat("read the log of broker ", group.coordinator.id)};
  }
  // A member that only waits for partitions has reached the assignment epoch. A static member that
  // has stopped is at most one session timeout from its removal.
  const auto behind = std::ranges::find_if(group.members, [&](const client::GroupMember& member) {
    return member.epoch != kStaticLeaveEpoch && member.epoch < group.assignment_epoch;
  });
  if (behind == group.members.end()) return std::nullopt;
  return Advice{met,
                absl::StrCat(member_text(*behind), " has not given up its revoked ",
                             group.streams.has_value() ? "tasks" : "partitions",
                             "; it is removed after its max.poll.interval.ms"),
                "make that consumer call poll() more often, or restart it"};
}

std::optional<Advice> advise_migration(const client::GroupView& group) {
  const auto is_classic = [](const client::GroupMember& member) {
    return member.upgraded == false;
  };
  const int64_t classic = std::ranges::count_if(group.members, is_classic);
  if (classic == 0) return std::nullopt;
  return Advice{absl::StrCat("group ", escape_text(group.id), " has ",
                             counted(classic, "member", "members"), " on the classic protocol"),
                "its migration is not finished: " +
                    member_text(*std::ranges::find_if(group.members, is_classic)) +
                    " joins again in every rebalance",
                "restart them with group.protocol=consumer; barnabas group describe " +
                    shell_quote(group.id) + " lists them"};
}

}  // namespace

std::vector<Advice> advise_groups(client::ClusterPort& cluster, int64_t now_ms) {
  const auto unchecked = [](const client::Problem& problem) {
    return std::vector<Advice>{
        {"consumer groups were not checked", problem.came_back, "barnabas group list"}};
  };
  auto listed = cluster.list_groups();
  if (!listed) return unchecked(listed.error());
  std::vector<client::GroupListing>& groups = listed.value();
  std::erase_if(groups, [](const client::GroupListing& group) {
    return (group.type != "consumer" && group.type != "streams") || group.state == "Empty";
  });
  if (groups.empty()) return {};
  std::ranges::sort(groups, {}, [](const client::GroupListing& group) {
    return std::pair<bool, std::string_view>(group.state == "Stable", group.id);
  });
  groups.resize(std::min(groups.size(), kMaxGroupsChecked));
  std::vector<std::string> names;
  names.reserve(groups.size());
  for (const client::GroupListing& group : groups) names.push_back(group.id);
  const auto views = cluster.describe_groups(names);
  if (!views) return unchecked(views.error());

  std::vector<Advice> out;
  for (const client::GroupView& group : views.value()) {
    if (group.code != ErrorCode::kNone || group.members.empty()) continue;
    std::optional<Advice> advice = advise_rebalance(group, now_ms);
    if (!advice.has_value()) advice = advise_migration(group);
    if (advice.has_value()) out.push_back(*std::move(advice));
  }
  if (const size_t all = out.size(); all > kMaxGroupsShown) {
    out.resize(kMaxGroupsShown);
    out.push_back({absl::StrCat(all - kMaxGroupsShown, " more groups have such findings"),
                   "only the first ones are shown", "barnabas group list"});
  }
  return out;
}

}  // namespace barnabas::cli
