// The classic protocol as a group kind. The shard replays its records and fires its timers, because
// it shares both with the committed offsets.

#pragma once

#include "broker/group/classic/membership.h"
#include "broker/group/state/group_kind.h"

namespace barnabas::group {

class ClassicGroups final : public GroupKind {
 public:
  ClassicGroups(GroupTable& table, Membership& membership)
      : table_(table), membership_(membership) {}

  bool try_handle(Token token, Command& command, Now now, Effects& effects) override;
  void loaded(Now now, Effects& effects) override;
  void drop(kafka::ErrorCode error, Effects& effects) override;

 private:
  GroupTable& table_;
  Membership& membership_;
};

}  // namespace barnabas::group
