// ListGroups (16): the groups that this broker coordinates. Tools ask every broker.

#include "kafka/messages/list_groups.h"

#include <string>
#include <utility>
#include <vector>

#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {

void handle_list_groups(Services& services, Request request, Responder responder) {
  kafka::ListGroupsRequest message;
  if (!decode(request, message, responder)) return;
  group::ListGroupsCommand command;
  for (std::string_view state : message.states_filter) command.states.emplace_back(state);
  for (std::string_view type : message.types_filter) command.types.emplace_back(type);
  services.groups.ask_each_shard(
      std::move(command), *request.connection->loop,
      [responder = std::move(responder)](const std::vector<group::Result>& results) mutable {
        kafka::ListGroupsResponse response;
        for (const group::Result& result : results) {
          const auto& answer = std::get<group::ListGroupsAnswer>(result);
          if (answer.error != kafka::ErrorCode::kNone) response.error_code = code(answer.error);
          for (const group::ListedGroup& group : answer.groups) {
            auto& out = response.groups.emplace_back();
            out.group_id = group.group;
            out.protocol_type = group.protocol_type;
            out.group_state = group::name_of(group.state);
            out.group_type = group::name_of(group.type);
          }
        }
        // On an error, list nothing: a client would mistake a partial list for a complete one.
        if (response.error_code != 0) response.groups.clear();
        responder.send(response, response.error_code);
      });
}

}  // namespace barnabas::api
