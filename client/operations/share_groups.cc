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
  TRY_ASSIGN(auto views, admin.describe({group}));
  ShareGroupView& view = views.front();
  if (view.code == ErrorCode::kNone) return std::move(view);
  // The broker does not name the topic that it denies.
  const bool by_topic = view.code == ErrorCode::kTopicAuthorizationFailed;
  return share_problem(problem_of(view.code, view.message, tried, by_topic ? "TOPIC" : group),
                       group);
}

Result<ShareOffsets> ShareContext::offsets(const std::string& group) {
  auto found = admin.offsets({group});
  if (!found) return share_problem(found.error(), group);
  return std::move(found.value()[group]);
}

Problem share_problem(Problem problem, const std::string& group) {
  switch (problem.error_code) {
    case ErrorCode::kGroupIdNotFound:
      problem.cause = "no share group has this id, or a consumer group uses it";
      problem.next = "barnabas share list";
      break;
    case ErrorCode::kNonEmptyGroup:
      problem.cause = "the group has members";
      problem.next =
          absl::StrCat("stop them; barnabas share describe ", shell_quote(group), " lists them");
      break;
    default:
      break;
  }
  return problem;
}

Result<OffsetChanges> reset_share_group(ShareContext& shares, const GroupSeekOptions& options) {
  const std::string tried = absl::StrCat("reset share group ", options.group);
  TRY_ASSIGN(const auto offsets, shares.offsets(options.group));
  std::set<TopicPartition> wanted;
  std::map<TopicPartition, int64_t> from;
  for (const auto& [id, partition] : offsets) {
    wanted.insert(id);
    if (partition.start_offset >= 0) from[id] = partition.start_offset;
  }
  if (!options.topics.empty()) {
    TRY_ASSIGN(wanted, expand(shares.cluster, options.topics, tried));
  }
  if (wanted.empty()) {
    return Problem{ExitCode::kNotFound, tried,
                   absl::StrCat("share group ", options.group, " has no partitions"),
                   "it does not exist, or has not subscribed to an existing topic",
                   absl::StrCat("barnabas share reset ", shell_quote(options.group),
                                " --topic NAME --to ...")};
  }
  TRY_ASSIGN(auto plan, places_of(shares.cluster, wanted, options.to, from));
  std::map<TopicPartition, int64_t> starts;
  for (auto& [id, place] : plan) {
    // A shift must not count from the end because the start offset could not be read.
    const auto known = offsets.find(id);
    if (options.to.kind == Position::Kind::kShift && known != offsets.end() &&
        known->second.code != ErrorCode::kNone) {
      place = {.code = known->second.code};
    }
    if (place.code == ErrorCode::kNone) starts[id] = place.offset;
  }
  std::map<TopicPartition, ShareError> errors;
  if (options.execute && !starts.empty()) {
    auto done = shares.admin.reset(options.group, starts);
    if (!done) return share_problem(done.error(), options.group);
    errors = std::move(done.value());
  }
  OffsetChanges changes;
  for (const auto& [id, place] : plan) {
    const ErrorCode code = place.code != ErrorCode::kNone ? place.code : errors[id].code;
    changes.offsets.push_back({id, from.contains(id) ? from.at(id) : -1, place, code});
    if (code == ErrorCode::kNone) continue;
    changes.offsets.back().result =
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

Result<void> delete_share_group(ShareContext& shares, const std::string& group) {
  const std::string tried = absl::StrCat("delete share group ", group);
  // DeleteGroups would also delete a consumer group with this id.
  TRY(shares.describe(group, tried));
  TRY_ASSIGN(auto codes, shares.cluster.delete_groups({group}));
  const ErrorCode code = codes[group];
  if (code == ErrorCode::kNone) return {};
  return share_problem(problem_of(code, "", tried, group), group);
}

Json deleted_share_json(const std::string& group, bool whole,
                        const std::vector<std::string>& topics) {
  return {{"group", group}, {"deleted", whole}, {"topics", topics}};
}

}  // namespace barnabas::client
