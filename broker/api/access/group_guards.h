// Parts that the guards of consumer, share and streams groups have in common.

#pragma once

#include <string_view>

#include "broker/api/access/guarded_call.h"
#include "broker/api/repeats.h"

namespace barnabas::api {

inline constexpr auto kAddDeniedGroup = [](std::string_view group, const Denial& denial,
                                           auto& response) {
  auto& out = response.groups.emplace_back();
  out.group_id = group;
  denial.write_to(out);
};

// Requires permission on the group and on every subscribed topic.
template <class Message>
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
  typename Message::ResponseType response;
  denial.write_to(response);
  call.refuse(response, denial);
}

// Checks each group. Unless `may_describe(group, access, operation)` allows the topics of a group's
// description, replaces it with an error and the text `why`.
template <class Message, class MayDescribe>
void guard_modern_describe(GuardedCall& call, MayDescribe may_describe, const char* why) {
  using Response = typename Message::ResponseType;
  Message message;
  if (!call.decode(message)) return;
  drop_repeats(message.group_ids);
  const auto check = [&](std::string_view id) { return call.check(acl::Resource::kGroup, id); };
  const auto hide = [may_describe, why, access = call.access(),
                     operation = call.needed(acl::Resource::kTopic)](Response& response) {
    for (auto& group : response.groups) {
      if (may_describe(group, access, operation)) continue;
      typename Response::DescribedGroup hidden;
      hidden.group_id = group.group_id;
      Denial{code(kafka::ErrorCode::kTopicAuthorizationFailed), why}.write_to(hidden);
      group = hidden;
    }
  };
  call.pass_allowed<Response>(message, message.group_ids, check, kAddDeniedGroup, hide);
}

}  // namespace barnabas::api
