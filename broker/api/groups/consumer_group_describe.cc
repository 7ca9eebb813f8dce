// ConsumerGroupDescribe (69): of groups that assign partitions by the newer protocol (KIP-848).
// There are none, and who asks goes on to DescribeGroups, as Kafka's clients do for every other
// group.

#include "kafka/messages/consumer_group_describe.h"

#include <absl/strings/str_cat.h>

#include <deque>
#include <string>
#include <utility>

#include "broker/api/repeats.h"
#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_consumer_group_describe(Services& /*services*/, Request request, Responder responder) {
  kafka::ConsumerGroupDescribeRequest message;
  if (!decode(request, message, responder)) return;
  drop_repeats(message.group_ids, [](std::string_view group) { return group; });
  kafka::ConsumerGroupDescribeResponse response;
  std::deque<std::string> texts;
  for (const std::string_view group : message.group_ids) {
    auto& out = response.groups.emplace_back();
    out.error_code = code(kafka::ErrorCode::kGroupIdNotFound);
    out.error_message =
        texts.emplace_back(absl::StrCat("Group ", std::string(group), " is not a consumer group."));
    out.group_id = group;
  }
  const int16_t first =
      response.groups.empty() ? int16_t{0} : code(kafka::ErrorCode::kGroupIdNotFound);
  responder.send(response, first);
}

}  // namespace barnabas::api
