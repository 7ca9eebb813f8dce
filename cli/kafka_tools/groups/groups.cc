#include "cli/kafka_tools/groups/groups.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/kafka_tools/framework/setting.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

// The protocol type is empty if the group has committed offsets but never had a member.
bool is_of_consumers(std::string_view protocol_type) {
  return protocol_type.empty() || protocol_type == "consumer";
}

// As Kafka's tool spells it: Classic.
std::string shown_type(std::string_view type) {
  std::string out(type.empty() ? "classic" : type);
  out[0] = absl::ascii_toupper(static_cast<unsigned char>(out[0]));
  return out;
}

}  // namespace

Result<std::vector<client::GroupListing>> list_groups(WireCluster& cluster) {
  TRY_ASSIGN(const auto listed, cluster.list_groups());
  std::vector<client::GroupListing> out;
  for (const client::GroupListing& group : listed) {
    if (!is_of_consumers(group.protocol_type)) continue;
    out.emplace_back(group).type = shown_type(group.type);
  }
  std::ranges::sort(out, {}, &client::GroupListing::id);
  return out;
}

namespace {

Result<Group> group_of(const client::GroupView& in, const std::string& name) {
  if (in.id != name) return tool_error("the response lacks the group");
  const auto error = in.code;
  if (in.coordinator.id < 0 && error != ErrorCode::kGroupAuthorizationFailed) {
    return tool_error(absl::StrCat("no coordinator for the group ", escape_text(name), ": ",
                                   std::string(kafka::error_name(error))));
  }
  Group out;
  out.name = name;
  out.coordinator = in.coordinator;
  if (error == ErrorCode::kGroupIdNotFound) {
    out.state = "Dead";
    out.missing = exception(in.code, escape_text(in.message));
    return out;
  }
  if (error != ErrorCode::kNone) return code_error(in.code, in.message);
  if (!is_of_consumers(in.protocol_type) && !in.streams.has_value()) {
    return input_error(absl::StrCat("java.lang.IllegalArgumentException: GroupId ",
                                    escape_text(name), " is not a consumer group (",
                                    escape_text(in.protocol_type), ")."));
  }
  out.state = in.state;
  out.assignor = in.assignor;
  out.epoch = in.group_epoch;
  out.assignment_epoch = in.assignment_epoch;
  out.streams = in.streams;
  out.members = in.members;
  for (GroupMember& member : out.members) {
    member.id = escape_text(member.id);
    member.client_id = escape_text(member.client_id);
    if (member.instance.has_value()) member.instance = escape_text(*member.instance);
  }
  return out;
}

Result<void> add_committed(WireCluster& cluster, std::vector<Group>& groups) {
  std::set<std::string> names;
  for (const Group& group : groups) {
    if (group.exists()) names.insert(group.name);
  }
  TRY_ASSIGN(auto offsets, cluster.committed_by_group(names));
  for (Group& group : groups) {
    group.committed = std::move(offsets[group.name]);
    for (const auto& [partition, committed] : group.committed) {
      if (committed.code != ErrorCode::kNone) return code_error(committed.code, std::nullopt);
    }
  }
  return {};
}

}  // namespace

Result<void> visit_groups(WireCluster& cluster, const std::vector<std::string>& names,
                          bool with_offsets,
                          absl::FunctionRef<Result<void>(const std::vector<Group>&)> visit) {
  for (size_t next = 0; next < names.size();) {
    std::vector<std::string> batch;
    while (next < names.size() && batch.size() < client::kGroupsPerRequest)
      batch.push_back(names[next++]);
    TRY_ASSIGN(const auto views, cluster.describe_groups(batch));
    std::vector<Group> groups;
    Result<void> described;
    for (size_t i = 0; i < batch.size() && described.has_value(); ++i) {
      auto group = group_of(views[i], batch[i]);
      described = without_value(group);
      if (group) groups.push_back(*std::move(group));
    }
    Result<void> outcome = with_offsets ? add_committed(cluster, groups) : Result<void>();
    if (outcome) outcome = visit(groups);
    keep_first_problem(outcome, described);
    TRY(outcome);
  }
  return {};
}

Problem not_of_type(const Group& group, const char* type) {
  const std::string why =
      group.exists() ? absl::StrCat(" is not a ", type, " group.") : " not found.";
  return tool_error(
      exception(ErrorCode::kGroupIdNotFound, "Group " + escape_text(group.name) + why));
}

Result<void> commit_offsets(WireCluster& cluster, const Group& group,
                            const std::map<TopicPartition, int64_t>& offsets) {
  TRY_ASSIGN(const auto errors, cluster.commit(group.name, offsets));
  for (const auto& [partition, error] : errors) {
    TRY(check_code(error, std::nullopt));
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
