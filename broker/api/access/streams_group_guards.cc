#include <algorithm>

#include "broker/api/access/group_guards.h"
#include "broker/api/access/guards.h"
#include "broker/api/streams_topics.h"
#include "kafka/messages/streams_group_describe.h"
#include "kafka/messages/streams_group_heartbeat.h"

namespace barnabas::api {

void guard_streams_group_heartbeat(GuardedCall& call) {
  kafka::StreamsGroupHeartbeatRequest message;
  if (!call.decode(message)) return;
  Denial denial = call.check_request(message);
  if (message.topology.has_value()) {
    for (const std::string_view topic : topology_topics(message.topology->subtopologies)) {
      if (!denial) denial = call.check(acl::Resource::kTopic, topic);
    }
  }
  if (!denial) return call.pass();
  kafka::StreamsGroupHeartbeatResponse response;
  denial.write_to(response);
  call.refuse(response, denial);
}

void guard_streams_group_describe(GuardedCall& call) {
  const auto may_describe = [](const auto& group, const acl::Access& access,
                               acl::Operation operation) {
    if (!group.topology.has_value() || !group.topology->subtopologies.has_value()) return true;
    return std::ranges::all_of(topology_topics(*group.topology->subtopologies),
                               [&](std::string_view topic) {
                                 return access.check(operation, acl::Resource::kTopic, topic);
                               });
  };
  guard_modern_describe<kafka::StreamsGroupDescribeRequest>(
      call, may_describe, "The group uses a topic that the client may not describe.");
}

}  // namespace barnabas::api
