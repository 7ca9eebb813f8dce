// Runs the share state operations that a group shard requests
// (broker/group/state/share_commands.h). All callbacks run on `loop`.

#pragma once

#include <absl/functional/any_invocable.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/api/services.h"
#include "broker/group/state/commands.h"
#include "broker/share/state_admin.h"

namespace barnabas::api {

inline constexpr std::string_view kShareGroupsDisabled = "This broker has no share groups.";

bool share_groups_enabled(const Services& services);

// Runs the operation in the background.
void initialize_share_state(Services& services, Executor& loop, const std::string& group,
                            const group::ShareOperation& operation);

struct ShareChange {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // of the whole group
  std::string message = {};
  // Each partition that was reset or erased, or failed to be.
  std::map<metadata::TopicPartition, kafka::ErrorCode> partitions = {};
};
// Begins the operation, changes the state and ends it. Only a reset has `starts`.
void change_share_state(Services& services, Executor& loop,
                        group::BeginShareOperationCommand command,
                        std::vector<share::NewStart> starts,
                        absl::AnyInvocable<void(ShareChange)> done);

// Takes the results of DeleteGroups commands, and deletes the share groups that still have state.
void finish_share_deletions(Services& services, Executor& loop, std::vector<group::Result> results,
                            absl::AnyInvocable<void(std::vector<group::Result>)> done);

}  // namespace barnabas::api
