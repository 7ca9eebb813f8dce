// The steps that ConsumerGroupDescribe and StreamsGroupDescribe have in common.

#pragma once

#include <absl/status/statusor.h>

#include <string_view>
#include <utility>
#include <vector>

#include "client/connection/connection.h"
#include "client/kafka_admin/cluster_port.h"
#include "kafka/errors.h"

namespace barnabas::client {

// Leaves out the groups that are not found or of another type, and all if the broker is too old.
// `complete(group, view)` adds the type and the members.
template <class Request, class Complete>
absl::StatusOr<std::vector<GroupView>> describe_modern_groups(Connection& coordinator,
                                                              const Node& node,
                                                              std::vector<std::string_view> groups,
                                                              Deadline deadline,
                                                              Complete complete) {
  std::vector<GroupView> views;
  if (groups.empty() || !coordinator.apis().contains(Request::kApiKey)) return views;
  Request request;
  request.group_ids = std::move(groups);
  kafka::ask_for_last_rebalance(request.unknown_tags);
  ASSIGN_OR_RETURN(const auto answer,
                   coordinator.call<typename Request::ResponseType>(request, deadline));
  for (const auto& group : answer.body.groups) {
    const auto error = error_of(group);
    // Apache Kafka sends the second while the protocol is disabled.
    if (error == ErrorCode::kGroupIdNotFound || error == ErrorCode::kUnsupportedVersion) {
      continue;
    }
    GroupView& view = views.emplace_back();
    view.id = group.group_id;
    view.code = error_of(group);
    view.message = group.error_message.value_or("");
    view.state = group.group_state;
    view.coordinator = node;
    view.details = kafka::details_of(group.unknown_tags);
    view.group_epoch = view.details.generation = group.group_epoch;
    view.assignment_epoch = group.assignment_epoch;
    complete(group, view);
  }
  return views;
}

template <class Member>
GroupMember modern_member_of(const Member& member) {
  GroupMember out;
  out.id = member.member_id;
  out.instance = member.instance_id;
  out.client_id = member.client_id;
  out.host = member.client_host;
  out.epoch = member.member_epoch;
  return out;
}

}  // namespace barnabas::client
