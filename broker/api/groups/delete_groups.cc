// DeleteGroups (42): deletes empty groups and their committed offsets.

#include "kafka/messages/delete_groups.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/repeats.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

// The error message: why the group was not deleted, and what to do.
std::string_view deletion_message(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNonEmptyGroup:
      return "the group has members; stop its consumers first, or wait for their sessions to end";
    case ErrorCode::kGroupIdNotFound:
      return "there is no group of this name; ListGroups lists the groups";
    case ErrorCode::kCoordinatorNotAvailable:
      return "the group's partition of __consumer_offsets has no leader or rejects writes; retry "
             "in a moment";
    case ErrorCode::kCoordinatorLoadInProgress:
      return "the group's coordinator is still reading its log; retry in a moment";
    case ErrorCode::kNotCoordinator:
      return "another broker coordinates this group; FindCoordinator names it";
    default:
      return kafka::error_name(error);
  }
}

}  // namespace

void handle_delete_groups(Services& services, Request request, Responder responder) {
  kafka::DeleteGroupsRequest message;
  if (!decode(request, message, responder)) return;
  // One command for each group, because groups may be in different __consumer_offsets partitions.
  std::vector<group::Command> commands;
  drop_repeats(message.groups_names);
  for (std::string_view group : message.groups_names) {
    commands.emplace_back(group::DeleteGroupsCommand{{std::string(group)}});
  }
  Executor& loop = *request.connection->loop;
  auto respond = [&services, connection = request.connection, responder = std::move(responder)](
                     const std::vector<group::Result>& results) mutable {
    kafka::DeleteGroupsResponse response;
    for (const group::Result& result : results) {
      for (const auto& deleted : std::get<group::DeleteGroupsAnswer>(result).groups) {
        auto& out = response.results.emplace_back();
        out.group_id = deleted.group;
        out.error_code = code(deleted.error);
        if (out.error_code != 0) {
          out.error_message = deletion_message(deleted.error);
        } else {
          audit_change(services, *connection, "DeleteGroups", {{"group", deleted.group}});
        }
      }
    }
    responder.send(response, first_error_of(response.results));
  };
  services.groups.ask_all(
      std::move(commands), loop,
      [&services, &loop, respond = std::move(respond)](std::vector<group::Result> results) mutable {
        finish_share_deletions(services, loop, std::move(results), std::move(respond));
      });
}

}  // namespace barnabas::api
