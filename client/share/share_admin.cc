#include "client/share/share_admin.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "kafka/extensions/share_status.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/share_group_describe.h"

namespace barnabas::client {
namespace {

using GroupNames = std::set<std::string>;

std::string message_of(const std::optional<std::string_view>& message) {
  return std::string(message.value_or(""));
}

ShareGroupView share_view_of(const kafka::ShareGroupDescribeResponse::DescribedGroup& group,
                             const Node& coordinator) {
  ShareGroupView view{.id = std::string(group.group_id),
                      .code = error_of(group),
                      .message = message_of(group.error_message),
                      .state = std::string(group.group_state),
                      .epoch = group.group_epoch,
                      .assignment_epoch = group.assignment_epoch,
                      .assignor = std::string(group.assignor_name),
                      .coordinator = coordinator};
  for (const auto& member : group.members) {
    ShareMemberView& out = view.members.emplace_back();
    out.id = member.member_id;
    out.epoch = member.member_epoch;
    out.client_id = member.client_id;
    out.host = member.client_host;
    if (member.rack_id.has_value()) out.rack = std::string(*member.rack_id);
    out.topics.assign(member.subscribed_topic_names.begin(), member.subscribed_topic_names.end());
    for (const auto& topic : member.assignment.topic_partitions) {
      for (const int32_t partition : topic.partitions) {
        out.assigned.push_back({std::string(topic.topic_name), partition});
      }
    }
    std::ranges::sort(out.assigned);
  }
  std::ranges::sort(view.members, {}, &ShareMemberView::id);
  return view;
}

ShareOffsets share_offsets_of(
    const kafka::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup& group) {
  ShareOffsets out;
  for (const auto& topic : group.topics) {
    for (const auto& partition : topic.partitions) {
      const kafka::ShareStatus status = kafka::read_share_status(partition.unknown_tags);
      out[{std::string(topic.topic_name), partition.partition_index}] = {
          .code = error_of(partition),
          .message = message_of(partition.error_message),
          .start_offset = partition.start_offset,
          .leader_epoch = partition.leader_epoch,
          .lag = partition.lag,
          .waiting = status.waiting,
          .dead_letters_pending = status.pending_dead_letters,
          .dead_letter_error = status.dead_letter_error,
          .held_records = status.held.records,
          .held_offset = status.held.offset};
    }
  }
  return out;
}

// Sends `request` to the group's coordinator, and passes a response without an error to `take`.
template <class Response, class Request, class Take>
Result<void> change_group(BrokerPool& pool, const std::string& group, const std::string& tried,
                          const Request& request, Take take) {
  const auto ask = [&](Connection& link) -> absl::StatusOr<CoordinatorReply> {
    ASSIGN_OR_RETURN(const auto response, link.call<Response>(request, pool.deadline()));
    if (error_of(response.body) == ErrorCode::kNone) take(response.body);
    return CoordinatorReply{error_of(response.body), message_of(response.body.error_message)};
  };
  return pool.ask_coordinator(group, tried, ask);
}

}  // namespace

Result<std::vector<GroupListing>> ShareAdmin::list() {
  auto groups = cluster_.list_groups();
  if (!groups) return groups;
  std::erase_if(groups.value(), [](const GroupListing& group) {
    return !absl::EqualsIgnoreCase(group.type, "share");
  });
  std::ranges::sort(groups.value(), {}, &GroupListing::id);
  return groups;
}

Result<std::vector<ShareGroupView>> ShareAdmin::describe(const std::vector<std::string>& names) {
  BrokerPool& pool = cluster_.pool();
  std::map<std::string, ShareGroupView> found;
  TRY(pool.ask_coordinators(
      {names.begin(), names.end()}, "describe share groups",
      [&](Connection& link, const Node& node,
          const GroupNames& groups) -> absl::StatusOr<GroupNames> {
        kafka::ShareGroupDescribeRequest request;
        request.group_ids.assign(groups.begin(), groups.end());
        ASSIGN_OR_RETURN(const auto response,
                         link.call<kafka::ShareGroupDescribeResponse>(request, pool.deadline()));
        GroupNames again;
        for (const auto& group : response.body.groups) {
          if (is_transient_error(error_of(group))) again.emplace(group.group_id);
          found[std::string(group.group_id)] = share_view_of(group, node);
        }
        return again;
      },
      [&](const std::string& group, ErrorCode code, const std::string& message) {
        found[group] = {.id = group, .code = code, .message = message};
      }));
  std::vector<ShareGroupView> out;
  out.reserve(names.size());
  for (const std::string& name : names) out.push_back(found[name]);
  return out;
}

Result<std::map<std::string, ShareOffsets>> ShareAdmin::offsets(const GroupNames& names) {
  constexpr char kTried[] = "read the offsets of share groups";
  BrokerPool& pool = cluster_.pool();
  const Deadline until = pool.failover_deadline();
  std::map<std::string, ShareOffsets> found;
  for (const std::string& name : names) found[name] = {};
  Result<void> accepted;
  const auto refuse = [&](const std::string& group, ErrorCode code, const std::string& message) {
    if (accepted) accepted = problem_of(code, message, kTried, group);
  };
  TRY(pool.ask_coordinators(
      names, kTried,
      [&](Connection& link, const Node&, const GroupNames& groups) -> absl::StatusOr<GroupNames> {
        kafka::DescribeShareGroupOffsetsRequest request;
        for (const std::string& name : groups) {
          auto& group = request.groups.emplace_back();
          group.group_id = name;
          group.topics.reset();
        }
        ASSIGN_OR_RETURN(const auto response, link.call<kafka::DescribeShareGroupOffsetsResponse>(
                                                  request, pool.deadline()));
        GroupNames again;
        for (const auto& group : response.body.groups) {
          const std::string name(group.group_id);
          if (is_transient_error(error_of(group))) {
            again.insert(name);
          } else if (error_of(group) != ErrorCode::kNone) {
            refuse(name, error_of(group), message_of(group.error_message));
          } else {
            found[name] = share_offsets_of(group);
            const bool is_moving = std::ranges::any_of(found[name], [](const auto& partition) {
              return is_transient_error(partition.second.code);
            });
            if (is_moving && std::chrono::steady_clock::now() < until) again.insert(name);
          }
        }
        return again;
      },
      refuse));
  TRY(accepted);
  return found;
}

Result<std::vector<ConfigValue>> ShareAdmin::settings(const std::string& group) {
  constexpr int8_t kGroupResource = 32;
  const std::string tried = absl::StrCat("read the settings of group ", group);
  auto found = cluster_.configs(cluster_.pool().any(tried), kGroupResource, group, tried, group);
  if (found) std::ranges::sort(found.value(), {}, &ConfigValue::key);
  return found;
}

Result<std::map<TopicPartition, ShareError>> ShareAdmin::reset(
    const std::string& group, const std::map<TopicPartition, int64_t>& start_offsets) {
  using Response = kafka::AlterShareGroupOffsetsResponse;
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const auto& [at, offset] : start_offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != at.topic) {
      request.topics.emplace_back().topic_name = at.topic;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = at.partition;
    partition.start_offset = offset;
  }
  std::map<TopicPartition, ShareError> errors;
  TRY(change_group<Response>(
      cluster_.pool(), group, absl::StrCat("reset the offsets of share group ", group), request,
      [&](const Response& response) {
        for (const auto& topic : response.responses) {
          for (const auto& partition : topic.partitions) {
            errors[{std::string(topic.topic_name), partition.partition_index}] = {
                error_of(partition), message_of(partition.error_message)};
          }
        }
      }));
  return errors;
}

Result<std::map<std::string, ShareError>> ShareAdmin::delete_offsets(
    const std::string& group, const std::set<std::string>& topics) {
  using Response = kafka::DeleteShareGroupOffsetsResponse;
  kafka::DeleteShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const std::string& topic : topics) request.topics.emplace_back().topic_name = topic;
  std::map<std::string, ShareError> errors;
  TRY(change_group<Response>(cluster_.pool(), group,
                             absl::StrCat("delete offsets of share group ", group), request,
                             [&](const Response& response) {
                               for (const auto& topic : response.responses) {
                                 errors[std::string(topic.topic_name)] = {
                                     error_of(topic), message_of(topic.error_message)};
                               }
                             }));
  return errors;
}

}  // namespace barnabas::client
