// Parts that the guards of consumer groups and share groups have in common.

#pragma once

#include <string_view>

#include "broker/api/access/guarded_call.h"

namespace barnabas::api {

inline constexpr auto kAddDeniedGroup = [](std::string_view group, const Denial& denial,
                                           auto& response) {
  auto& out = response.groups.emplace_back();
  out.group_id = group;
  denial.write_to(out);
};

// Requires permission on the group and on every subscribed topic.
template <class Message, class Response>
void guard_subscribing_heartbeat(GuardedCall& call) {
  Message message;
  if (!call.decode(message)) return;
  Denial denial = call.check_request(message);
  if (message.subscribed_topic_names.has_value()) {
    for (const std::string_view topic : *message.subscribed_topic_names) {
      if (!denial) denial = call.check(acl::Resource::kTopic, topic);
    }
  }
  if (!denial) return call.pass();
  Response response;
  denial.write_to(response);
  call.refuse(response, denial);
}

}  // namespace barnabas::api
