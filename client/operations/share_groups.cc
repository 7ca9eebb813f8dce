#include "client/operations/share_groups.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "client/find_brokers.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::client {

ShareContext::ShareContext(AdminClient& controllers, const ConnectionSettings& connection,
                           Milliseconds timeout)
    : cluster(connection,
              {.timeout = timeout, .failover = std::chrono::seconds(4), .per_request = true},
              [&controllers] { return find_brokers(controllers); }) {}

Result<ShareGroupView> ShareContext::describe(const std::string& group, const std::string& tried) {
  auto views = admin.describe({group});
  if (!views.ok()) return views.problem();
  ShareGroupView& view = views.value().front();
  if (view.code == 0) return std::move(view);
  // The broker does not name the topic that it denies.
  const bool by_topic = view.code == static_cast<int>(kafka::ErrorCode::kTopicAuthorizationFailed);
  return share_problem(problem_of(view.code, view.message, tried, by_topic ? "TOPIC" : group),
                       group);
}

Result<ShareOffsets> ShareContext::offsets(const std::string& group) {
  auto found = admin.offsets({group});
  if (!found.ok()) return share_problem(found.problem(), group);
  return std::move(found.value()[group]);
}

Problem share_problem(Problem problem, const std::string& group) {
  switch (static_cast<kafka::ErrorCode>(problem.error_code)) {
    case kafka::ErrorCode::kGroupIdNotFound:
      problem.cause = "no share group has this id, or a consumer group uses it";
      problem.next = "barnabas share list";
      break;
    case kafka::ErrorCode::kNonEmptyGroup:
      problem.cause = "the group has members";
      problem.next =
          absl::StrCat("stop them; barnabas share describe ", shell_quote(group), " lists them");
      break;
    case kafka::ErrorCode::kUnsupportedVersion:
      problem.cause = "the cluster has not enabled share groups";
      problem.next = "barnabas upgrade status";
      break;
    default:
      break;
  }
  return problem;
}

Result<OffsetChanges> reset_share_group(ShareContext& shares, const GroupSeekOptions& options) {
  const std::string tried = absl::StrCat("reset share group ", options.group);
  const auto offsets = shares.offsets(options.group);
  if (!offsets.ok()) return offsets.problem();
  std::set<TopicPartition> wanted;
  std::map<TopicPartition, int64_t> from;
  for (const auto& [id, partition] : offsets.value()) {
    wanted.insert(id);
    if (partition.start_offset >= 0) from[id] = partition.start_offset;
  }
  if (!options.topics.empty()) {
    auto expanded = expand(shares.cluster, options.topics, tried);
    if (!expanded.ok()) return expanded.problem();
    wanted = std::move(expanded.value());
  }
  if (wanted.empty()) {
    return Problem{ExitCode::kNotFound, tried,
                   absl::StrCat("share group ", options.group, " has no partitions"),
                   "it does not exist, or has not subscribed to an existing topic",
                   absl::StrCat("barnabas share reset ", shell_quote(options.group),
                                " --topic NAME --to ...")};
  }
  auto plan = places_of(shares.cluster, wanted, options.to, from);
  if (!plan.ok()) return plan.problem();
  std::map<TopicPartition, int64_t> starts;
  for (auto& [id, place] : plan.value()) {
    // A shift must not count from the end because the start offset could not be read.
    const auto known = offsets.value().find(id);
    if (options.to.kind == Position::Kind::kShift && known != offsets.value().end() &&
        known->second.code != 0) {
      place = {.code = known->second.code};
    }
    if (place.code == 0) starts[id] = place.offset;
  }
  std::map<TopicPartition, ShareError> errors;
  if (options.execute && !starts.empty()) {
    auto done = shares.admin.reset(options.group, starts);
    if (!done.ok()) return share_problem(done.problem(), options.group);
    errors = std::move(done.value());
  }
  OffsetChanges changes;
  for (const auto& [id, place] : plan.value()) {
    const int code = place.code != 0 ? place.code : errors[id].code;
    changes.offsets.push_back({id, from.contains(id) ? from.at(id) : -1, place, code});
    if (code == 0) continue;
    changes.offsets.back().problem =
        problem_of(code, errors[id].message,
                   absl::StrCat(tried, " on ", id.topic, ":", id.partition), id.topic);
  }
  if (!options.execute) {
    changes.note =
        "nothing was changed; --execute does it, and discards delivery counts and pending dead "
        "letters";
  }
  return changes;
}

std::optional<Problem> delete_share_group(ShareContext& shares, const std::string& group) {
  const std::string tried = absl::StrCat("delete share group ", group);
  // DeleteGroups would also delete a consumer group with this id.
  if (const auto view = shares.describe(group, tried); !view.ok()) return view.problem();
  auto codes = shares.cluster.delete_groups({group});
  if (!codes.ok()) return codes.problem();
  const int code = codes.value()[group];
  if (code == 0) return std::nullopt;
  return share_problem(problem_of(code, "", tried, group), group);
}

Json deleted_share_json(const std::string& group, bool whole,
                        const std::vector<std::string>& topics) {
  return {{"group", group}, {"deleted", whole}, {"topics", topics}};
}

}  // namespace barnabas::client
