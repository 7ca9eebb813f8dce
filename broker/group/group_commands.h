// The admin requests for groups: ListGroups, DescribeGroups and DeleteGroups.

#pragma once

#include "broker/group/classic/membership.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/group_table.h"

namespace barnabas::group {

class GroupCommands {
 public:
  GroupCommands(GroupTable& table, Membership& membership)
      : table_(table), membership_(membership) {}

  void handle(Token token, const ListGroupsCommand& command, Now now, Effects& effects);
  void handle(Token token, const DescribeGroupCommand& command, Now now, Effects& effects);
  void handle(Token token, const DeleteGroupsCommand& command, Now now, Effects& effects);

 private:
  kafka::ErrorCode remove_one(const std::string& name, Now now, Effects& effects);

  GroupTable& table_;
  Membership& membership_;
};

}  // namespace barnabas::group
