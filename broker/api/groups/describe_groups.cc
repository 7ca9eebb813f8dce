// DescribeGroups (15): state, protocol and members of groups that this broker coordinates.

#include "kafka/messages/describe_groups.h"

#include <deque>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/groups/group_details.h"
#include "broker/api/repeats.h"
#include "broker/api/replicas.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"
#include "kafka/extensions/last_rebalance.h"

namespace barnabas::api {
namespace {

using group::DescribeGroupAnswer;
using kafka::DescribeGroupsRequest;
using kafka::DescribeGroupsResponse;
using kafka::ErrorCode;

constexpr int16_t kNotFound = 6;  // older versions report a missing group as "Dead", with no error

void fill(const DescribeGroupAnswer& answer, int16_t version, std::deque<std::string>& texts,
          DescribeGroupsResponse::DescribedGroup& out) {
  out.group_state = group::name_of(answer.state);
  out.protocol_type = answer.protocol_type;
  out.protocol_data = answer.protocol;
  if (answer.error == ErrorCode::kGroupIdNotFound) {
    if (version < kNotFound) return;
    out.error_message =
        texts.emplace_back(absl::StrCat("Group ", std::string(out.group_id), " not found."));
  }
  out.error_code = code(answer.error);
  // The state is unknown if the coordinator could not read the group.
  if (answer.error != ErrorCode::kNone && answer.error != ErrorCode::kGroupIdNotFound) {
    out.group_state = "";
    return;
  }
  for (const group::DescribedMember& member : answer.members) {
    auto& to = out.members.emplace_back();
    to.member_id = member.member_id;
    if (member.instance_id.has_value()) to.group_instance_id = *member.instance_id;
    to.client_id = member.client_id;
    to.client_host = member.client_host;
    to.member_metadata = member.metadata;
    to.member_assignment = member.assignment;
  }
}

// Only for clients that request it (kafka/extensions/last_rebalance.h).
void add_details(const DescribeGroupAnswer& answer, std::deque<std::string>& texts,
                 DescribeGroupsResponse::DescribedGroup& out) {
  if (answer.error != ErrorCode::kNone) return;
  const std::string& details = texts.emplace_back(
      encode_group_details(answer.last_rebalance, answer.generation, answer.offsets_expire_ms));
  out.unknown_tags.add({kafka::kLastRebalanceTag, details});
}

}  // namespace

void handle_describe_groups(Services& services, Request request, Responder responder) {
  DescribeGroupsRequest message;
  if (!decode(request, message, responder)) return;
  drop_repeats(message.groups, [](std::string_view group) { return group; });
  std::vector<group::Command> commands;
  for (std::string_view group : message.groups) {
    commands.emplace_back(group::DescribeGroupCommand{std::string(group)});
  }
  Executor& loop = *request.connection->loop;
  services.groups.ask_all(
      std::move(commands), loop,
      [&services, request = std::move(request), message = std::move(message),
       responder = std::move(responder)](const std::vector<group::Result>& results) mutable {
        DescribeGroupsResponse response;
        std::deque<std::string> texts;
        int16_t first_error = 0;
        for (size_t i = 0; i < results.size(); ++i) {
          auto& out = response.groups.emplace_back();
          out.group_id = message.groups[i];
          const auto& answer = std::get<DescribeGroupAnswer>(results[i]);
          fill(answer, request.version, texts, out);
          if (kafka::asks_for_last_rebalance(message.unknown_tags)) {
            add_details(answer, texts, out);
          }
          if (message.include_authorized_operations && out.error_code == 0) {
            out.authorized_operations = access_of(services, *request.connection, "DescribeGroups")
                                            .operations(acl::Resource::kGroup, out.group_id);
          }
          if (first_error == 0) first_error = out.error_code;
        }
        responder.send(response, first_error);
      });
}

}  // namespace barnabas::api
