// StreamsGroupDescribe (89). For any other kind of group the result is GROUP_ID_NOT_FOUND.

#include "kafka/messages/streams_group_describe.h"

#include <deque>
#include <string>
#include <utility>

#include "broker/api/group_calls.h"
#include "broker/api/groups/group_details.h"
#include "broker/api/table.h"
#include "broker/group/streams/messages.h"
#include "kafka/extensions/streams_status.h"

namespace barnabas::api {
namespace {

using DescribedStreams = kafka::StreamsGroupDescribeResponse;

void write_assignment(const group::Tasks& tasks, DescribedStreams::Assignment& out) {
  group::write_task_set(tasks.active, out.active_tasks);
  group::write_task_set(tasks.standby, out.standby_tasks);
}

void write_streams_group(const group::DescribeStreamsAnswer& answer,
                         DescribedStreams::DescribedGroup& out) {
  out.error_code = code(answer.error);
  if (!answer.message.empty()) out.error_message = answer.message;
  if (answer.error != kafka::ErrorCode::kNone) return;
  out.group_state = group::name_of(answer.state);
  out.assignor_name = "sticky";
  out.group_epoch = answer.group_epoch;
  out.assignment_epoch = answer.assignment_epoch;
  out.topology = DescribedStreams::Topology();
  out.topology->epoch = answer.topology.epoch;
  group::write_subtopologies(answer.topology, out.topology->subtopologies.emplace());
  for (const group::DescribedStreamsMember& member : answer.members) {
    DescribedStreams::Member& to = out.members.emplace_back();
    to.member_id = member.member_id;
    to.member_epoch = member.member_epoch;
    to.instance_id = member.instance_id;
    to.rack_id = member.rack;
    to.client_id = member.client_id;
    to.client_host = member.client_host;
    group::write_member_details(member.details, to);
    group::write_task_offsets(member.offsets, to.task_offsets);
    group::write_task_offsets(member.end_offsets, to.task_end_offsets);
    write_assignment(member.assigned, to.assignment);
    write_assignment(member.target, to.target_assignment);
  }
}

}  // namespace

void handle_streams_group_describe(Services& services, Request request, Responder responder) {
  kafka::StreamsGroupDescribeRequest message;
  if (!decode(request, message, responder)) return;
  const auto fill = [with_details = kafka::asks_for_last_rebalance(message.unknown_tags),
                     with_description = message.include_topology_description](
                        const group::DescribeStreamsAnswer& answer, std::deque<std::string>& texts,
                        DescribedStreams::DescribedGroup& out) {
    write_streams_group(answer, out);
    constexpr int8_t kNotStored = 1;
    if (with_description && out.error_code == 0) out.topology_description_status = kNotStored;
    if (!with_details) return;
    add_group_details(answer, answer.group_epoch, texts, out.unknown_tags);
    if (answer.not_ready_reason.empty()) return;
    out.unknown_tags.add({kafka::kNotReadyReasonTag, answer.not_ready_reason});
  };
  describe_each_group<group::DescribeStreamsCommand>(services, request, std::move(responder),
                                                     "StreamsGroupDescribe", message,
                                                     message.group_ids, fill);
}

}  // namespace barnabas::api
