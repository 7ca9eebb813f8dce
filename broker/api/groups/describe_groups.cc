// DescribeGroups (15): state, protocol and members of groups that this broker coordinates.

#include "kafka/messages/describe_groups.h"

#include <deque>
#include <string>
#include <utility>

#include "broker/api/group_calls.h"
#include "broker/api/groups/group_details.h"
#include "broker/api/table.h"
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

}  // namespace

void handle_describe_groups(Services& services, Request request, Responder responder) {
  DescribeGroupsRequest message;
  if (!decode(request, message, responder)) return;
  describe_each_group<group::DescribeGroupCommand>(
      services, request, std::move(responder), "DescribeGroups", message, message.groups,
      [version = request.version, details = kafka::asks_for_last_rebalance(message.unknown_tags)](
          const DescribeGroupAnswer& answer, auto& texts, auto& out) {
        fill(answer, version, texts, out);
        if (details) add_group_details(answer, answer.generation, texts, out.unknown_tags);
      });
}

}  // namespace barnabas::api
