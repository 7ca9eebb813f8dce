// The requests about consumer groups.

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>

#include <functional>

#include "client/kafka_admin/consumer_group_views.h"
#include "client/kafka_admin/group_messages.h"
#include "client/kafka_admin/listings.h"
#include "client/kafka_admin/streams_group_views.h"
#include "client/kafka_admin/wire_cluster.h"
#include "common/status.h"
#include "kafka/errors.h"
#include "kafka/extensions/last_rebalance.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/offset_delete.h"

namespace barnabas::client {
namespace {

GroupView view_of(const kafka::DescribeGroupsResponse::DescribedGroup& group, const Node& node) {
  GroupView view;
  view.id = std::string(group.group_id);
  view.code = error_of(group);
  view.message = std::string(group.error_message.value_or(""));
  view.state = std::string(group.group_state);
  view.protocol_type = std::string(group.protocol_type);
  view.assignor = std::string(group.protocol_data);
  view.coordinator = node;
  view.details = kafka::details_of(group.unknown_tags);
  for (const auto& member : group.members) {
    GroupMember& out = view.members.emplace_back();
    out.id = std::string(member.member_id);
    out.instance = member.group_instance_id;
    out.client_id = std::string(member.client_id);
    out.host = std::string(member.client_host);
    if (view.protocol_type != "consumer") continue;
    for (const auto& [topic, partitions] : parse_assignment(member.member_assignment)) {
      for (const int32_t partition : partitions) out.assigned.push_back({topic, partition});
    }
  }
  return view;
}

}  // namespace

Result<std::vector<GroupListing>> list_groups_on(BrokerPool& pool, const std::vector<Node>& nodes) {
  const std::string tried = "list groups";
  std::vector<GroupListing> found;
  for (const Node& node : nodes) {
    TRY_ASSIGN(const auto answer,
               pool.call<kafka::ListGroupsResponse>(pool.node(node.id, tried),
                                                    kafka::ListGroupsRequest{}, tried));
    if (const ErrorCode code = error_of(answer.body); code != ErrorCode::kNone) {
      Problem problem = problem_of(code, "", tried, "");
      if (is_transient_error(code)) problem.exit = ExitCode::kUnreachable;
      return problem;
    }
    for (const auto& group : answer.body.groups) {
      found.push_back({std::string(group.group_id), std::string(group.group_state),
                       std::string(group.protocol_type), std::string(group.group_type), node.id});
    }
  }
  return found;
}

Result<std::vector<GroupListing>> WireCluster::list_groups() {
  const Deadline until = pool_.failover_deadline();
  for (;; pool_.pause()) {
    TRY(pool_.refresh({}, "list groups"));
    const bool last = std::chrono::steady_clock::now() >= until;
    auto found = list_groups_on(pool_, pool_.nodes());
    if (found || last || found.error().exit != ExitCode::kUnreachable) return found;
  }
}

Result<std::vector<GroupView>> WireCluster::describe_groups(const std::vector<std::string>& names) {
  absl::flat_hash_map<std::string, GroupView> found;
  TRY(pool_.ask_coordinators(
      {names.begin(), names.end()}, "describe groups",
      [&](Connection& link, const Node& node,
          const std::set<std::string>& groups) -> absl::StatusOr<std::set<std::string>> {
        kafka::DescribeGroupsRequest request;
        request.groups.assign(groups.begin(), groups.end());
        kafka::ask_for_last_rebalance(request.unknown_tags);
        ASSIGN_OR_RETURN(auto answer,
                         link.call<kafka::DescribeGroupsResponse>(request, pool_.deadline()));
        std::set<std::string> again;
        std::vector<std::string_view> not_classic;
        for (const auto& group : answer.body.groups) {
          if (is_transient_error(error_of(group))) again.emplace(group.group_id);
          if (group.group_state == "Dead") not_classic.push_back(group.group_id);
          found[std::string(group.group_id)] = view_of(group, node);
        }
        for (const auto describe : {describe_consumer_groups, describe_streams_groups}) {
          ASSIGN_OR_RETURN(auto views, describe(link, node, not_classic, pool_.deadline()));
          for (GroupView& view : views) {
            if (is_transient_error(view.code)) again.insert(view.id);
            GroupView& place = found[view.id];
            place = std::move(view);
          }
          std::erase_if(not_classic, [&](std::string_view id) {
            return found[std::string(id)].group_epoch.has_value();
          });
        }
        return again;
      },
      [&](const std::string& group, ErrorCode code, const std::string& message) {
        // At the deadline, the coordinator's last response is the more exact error.
        if (is_transient_error(code) && found.contains(group)) return;
        GroupView& view = found[group] = {};
        view.id = group;
        view.code = code;
        view.message = message;
      }));
  std::vector<GroupView> out;
  out.reserve(names.size());
  for (const std::string& name : names) out.push_back(found[name]);
  TRY(add_task_partitions(pool_, out));
  return out;
}

Result<std::map<TopicPartition, CommittedOffset>> WireCluster::committed(const std::string& group) {
  TRY_ASSIGN(auto found, committed_by_group({group}));
  return std::move(found[group]);
}

Result<OffsetsByGroup> WireCluster::committed_by_group(const std::set<std::string>& names) {
  constexpr const char* kTried = "fetch the offsets of group ";
  OffsetsByGroup found;
  Result<void> accepted;
  const auto refuse = [&](const std::string& group, ErrorCode code, const std::string& message) {
    if (accepted) accepted = problem_of(code, message, kTried + group, group);
  };
  TRY(pool_.ask_coordinators(
      names, names.size() == 1 ? kTried + *names.begin() : "fetch the offsets of groups",
      [&](Connection& link, const Node& /*node*/,
          const std::set<std::string>& groups) -> absl::StatusOr<std::set<std::string>> {
        ASSIGN_OR_RETURN(auto answer, fetch_committed(link, groups, pool_.deadline()));
        std::set<std::string> again;
        for (auto& [group, offsets] : answer) {
          if (is_transient_error(offsets.error)) {
            again.insert(group);
          } else if (offsets.error != ErrorCode::kNone) {
            refuse(group, offsets.error, "");
          } else {
            found[group] = std::move(offsets.partitions);
          }
        }
        return again;
      },
      refuse));
  TRY(accepted);
  return found;
}

Result<std::map<TopicPartition, ErrorCode>> WireCluster::commit(
    const std::string& group, const std::map<TopicPartition, int64_t>& offsets) {
  std::map<TopicPartition, ErrorCode> codes;
  TRY(pool_.ask_coordinators(
      {group}, absl::StrCat("set the offsets of group ", group),
      [&](Connection& link, const Node& /*node*/,
          const std::set<std::string>& groups) -> absl::StatusOr<std::set<std::string>> {
        ASSIGN_OR_RETURN(const auto errors, commit_offsets(link, group, offsets, pool_.deadline()));
        bool again = false;
        for (const auto& [partition, error] : errors) {
          codes[partition] = error;
          again = again || is_transient_error(error);
        }
        return again ? groups : std::set<std::string>{};
      },
      [&](const std::string&, ErrorCode code, const std::string&) {
        for (const auto& [one, offset] : offsets) codes[one] = code;
      }));
  return codes;
}

Result<std::map<std::string, ErrorCode>> WireCluster::delete_groups(
    const std::vector<std::string>& names) {
  std::map<std::string, ErrorCode> codes;
  std::set<std::string>
      tried;  // by a coordinator that went before it could say what has become of it
  TRY(pool_.ask_coordinators(
      {names.begin(), names.end()}, "delete groups",
      [&](Connection& link, const Node& /*node*/,
          const std::set<std::string>& groups) -> absl::StatusOr<std::set<std::string>> {
        kafka::DeleteGroupsRequest request;
        request.groups_names.assign(groups.begin(), groups.end());
        auto answer = link.call<kafka::DeleteGroupsResponse>(request, pool_.deadline());
        if (!answer.ok()) {
          tried.insert(groups.begin(), groups.end());
          return answer.status();
        }
        std::set<std::string> again;
        for (const auto& one : answer->body.results) {
          const std::string group(one.group_id);
          const auto error = error_of(one);
          const bool gone = error == ErrorCode::kGroupIdNotFound && tried.count(group) != 0;
          codes[group] = gone ? ErrorCode::kNone : error_of(one);
          // Those two may come after the deletion was written.
          if (error == ErrorCode::kNotCoordinator || error == ErrorCode::kCoordinatorNotAvailable) {
            tried.insert(group);
          }
          if (is_transient_error(error_of(one))) again.insert(group);
        }
        return again;
      },
      [&](const std::string& group, ErrorCode code, const std::string&) { codes[group] = code; }));
  return codes;
}

Result<std::map<TopicPartition, ErrorCode>> WireCluster::delete_offsets(
    const std::string& group, const std::set<TopicPartition>& partitions) {
  std::map<TopicPartition, ErrorCode> codes;
  TRY(pool_.ask_coordinator(group, absl::StrCat("delete offsets of group ", group),
                            [&](Connection& link) -> absl::StatusOr<CoordinatorReply> {
                              kafka::OffsetDeleteRequest request;
                              request.group_id = group;
                              for (const TopicPartition& one : partitions)
                                element_for(request.topics, one);
                              ASSIGN_OR_RETURN(auto answer, link.call<kafka::OffsetDeleteResponse>(
                                                                request, pool_.deadline()));
                              if (error_of(answer.body) == ErrorCode::kNone)
                                codes = partition_codes(answer.body.topics);
                              return CoordinatorReply{error_of(answer.body)};
                            }));
  return codes;
}

}  // namespace barnabas::client
