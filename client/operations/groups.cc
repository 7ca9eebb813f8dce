#include "client/operations/groups.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "client/operations/group_facts.h"
#include "client/text/words.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

// Why a group cannot be set, if it has members.
Result<void> check_no_members(const GroupView& group, const std::string& tried) {
  if (group.members.empty() || group.code != ErrorCode::kNone) return {};
  const std::string who =
      absl::StrJoin(group.members, ", ", [](std::string* out, const GroupMember& member) {
        absl::StrAppend(out, member.client_id, " (", member.host, ")");
      });
  Problem problem =
      problem_of(ErrorCode::kNonEmptyGroup,
                 absl::StrCat("group ", group.id, " is ", group.state, " with ",
                              counted(std::ssize(group.members), "member", "members"), ": ", who),
                 tried, group.id);
  problem.cause = "its members would overwrite the offsets with their own at the next commit";
  return problem;
}

}  // namespace

Result<OffsetChanges> seek_group(ClusterPort& brokers, const GroupSeekOptions& options) {
  const std::string tried = absl::StrCat("set the offsets of group ", options.group);
  TRY_ASSIGN(auto described, brokers.describe_groups({options.group}));
  const GroupView& group = described.front();
  if (group.code != ErrorCode::kNone && group.code != kGroupIdNotFound) {
    return problem_of(group.code, group.message, tried, options.group);
  }
  const auto result = check_no_members(group, tried);
  if (!result && options.execute) return result.error();

  auto committed = brokers.committed(options.group);
  std::map<TopicPartition, int64_t> from;
  if (committed) {
    for (const auto& [one, offset] : committed.value()) from[one] = offset.offset;
  } else if (committed.error().exit != ExitCode::kNotFound) {
    return committed.error();
  }
  std::set<TopicPartition> wanted;
  if (options.topics.empty()) {
    for (const auto& [one, offset] : from) wanted.insert(one);
  } else {
    TRY_ASSIGN(wanted, expand(brokers, options.topics, tried));
  }
  if (wanted.empty()) {
    return Problem{
        ExitCode::kNotFound, tried, absl::StrCat("group ", options.group, " has committed nothing"),
        "without --topic the group's committed partitions are used, and it has none yet",
        absl::StrCat("barnabas group seek ", shell_quote(options.group), " --topic NAME --to ...")};
  }
  TRY_ASSIGN(auto plan, places_of(brokers, wanted, options.to, from));

  std::map<TopicPartition, int64_t> offsets;
  for (const auto& [one, place] : plan) {
    if (place.code == ErrorCode::kNone) offsets[one] = place.offset;
  }
  std::map<TopicPartition, ErrorCode> codes;
  if (options.execute && !offsets.empty()) {
    TRY_ASSIGN(codes, brokers.commit(options.group, offsets));
  }
  OffsetChanges changes;
  for (const auto& [one, place] : plan) {
    const ErrorCode code = place.code != ErrorCode::kNone ? place.code : codes[one];
    changes.offsets.push_back({one, from.contains(one) ? from.at(one) : kUnknown, place, code});
    if (code == ErrorCode::kNone) continue;
    changes.offsets.back().result = problem_of(
        code, "", absl::StrCat("set group ", options.group, " on ", one.topic, ":", one.partition),
        code == ErrorCode::kNonEmptyGroup ? options.group : one.topic);
  }
  if (!options.execute) {
    changes.note = result.has_value() ? "nothing was changed; --execute does it"
                                      : "nothing was changed, and --execute would fail: " +
                                            escape_text(result.error().came_back);
  }
  if (from.empty() && group.members.empty() &&
      (group.code != ErrorCode::kNone || group.state == "Dead")) {
    absl::StrAppend(&changes.note, options.execute ? "created" : ", and creates", " group ",
                    escape_text(options.group), ", which did not exist");
  }
  return changes;
}

Json offset_changes_json(const GroupSeekOptions& options, const OffsetChanges& changes,
                         bool with_bounds) {
  Json rows = Json::array();
  for (const OffsetChange& change : changes.offsets) {
    Json row{{"topic", change.partition.topic},
             {"partition", change.partition.partition},
             {"from", number_or_null(change.from)},
             {"to", number_or_null(change.to.offset)}};
    if (with_bounds) {
      row["start"] = number_or_null(change.to.start);
      row["end"] = number_or_null(change.to.end);
    }
    row["error_code"] = change.code;
    rows.push_back(packed(row));
  }
  return {{"group", options.group}, {"executed", options.execute}, {"offsets", std::move(rows)}};
}

Result<std::vector<DeletedGroup>> delete_named_groups(ClusterPort& brokers,
                                                      const std::vector<std::string>& names) {
  TRY_ASSIGN(auto codes, brokers.delete_groups(names));
  std::vector<DeletedGroup> groups;
  for (const std::string& name : names) {
    const ErrorCode code = codes[name];
    groups.push_back({name, {}});
    if (code != ErrorCode::kNone)
      groups.back().result = problem_of(code, "", "delete group " + name, name);
  }
  return groups;
}

Json partitions_json(const std::vector<TopicPartition>& partitions) {
  Json rows = Json::array();
  for (const auto& [topic, partition] : partitions) {
    rows.push_back({{"topic", topic}, {"partition", partition}});
  }
  return rows;
}

std::string partitions_text(const std::vector<TopicPartition>& partitions, const char* separator,
                            const char* none) {
  if (partitions.empty()) return none;
  std::map<std::string, std::vector<int32_t>> by_topic;
  for (const TopicPartition& one : partitions) by_topic[one.topic].push_back(one.partition);
  return absl::StrJoin(by_topic, separator, [](std::string* out, const auto& entry) {
    absl::StrAppend(out, entry.first, ":", absl::StrJoin(entry.second, ","));
  });
}

Json deleted_groups_json(const std::vector<DeletedGroup>& groups) {
  Json rows = Json::array();
  for (const auto& [name, result] : groups) {
    rows.push_back({{"group", name}, {"error_code", result.error_or(Problem{}).error_code}});
  }
  return {{"groups", std::move(rows)}};
}

}  // namespace barnabas::client
