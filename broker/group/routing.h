// Operations on a command of any type: finding its group, passing it to a shard, and rejecting it
// when there is no shard.

#pragma once

#include <string_view>
#include <variant>

#include "broker/group/shard.h"
#include "broker/group/state/commands.h"

namespace barnabas::group {

using Command =
    std::variant<JoinCommand, SyncCommand, HeartbeatCommand, LeaveCommand, CommitOffsetsCommand,
                 FetchOffsetsCommand, DeleteOffsetsCommand, DeleteGroupsCommand, ListGroupsCommand,
                 DescribeGroupCommand, MarkerCommand, ConsumerHeartbeatCommand,
                 DescribeConsumersCommand, ShareHeartbeatCommand, DescribeShareGroupCommand,
                 BeginShareOperationCommand, EndShareOperationCommand>;

// The command's group id. DeleteGroups is sent for one group at a time, so its first group is used.
// Empty for ListGroups and markers.
std::string_view group_of(const Command& command);

// Builds the command's error response. Depending on the response type, `error` is at the top level
// or on each requested partition or group.
Result refused(const Command& command, kafka::ErrorCode error);

void hand_over(Shard& shard, Token token, Command command, Now now, Effects& effects);

}  // namespace barnabas::group
