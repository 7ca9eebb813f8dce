// The sticky assignor of streams groups. A pure function.
//
// Every task has one active member, and the members' counts of active tasks differ by at most one.
// A member keeps as many of its tasks as that allows. A task that moves goes to a member with its
// state if one has room: first a standby's, then one in the same process as an earlier owner.
// A stateful task gets `standbys` standbys, as far as there are processes without a copy of it.

#pragma once

#include <string_view>
#include <vector>

#include "broker/group/state/streams_commands.h"

namespace barnabas::group {

struct TaskAssignorInput {
  struct Work {
    std::string subtopology;
    int32_t tasks = 0;
    bool is_stateful = false;
  };
  struct Member {
    std::string_view process;
    const Tasks* previous = nullptr;  // may hold tasks that no longer exist
  };
  std::vector<Work> work;  // sorted by subtopology
  std::vector<Member> members;
  int32_t standbys = 0;
};

// In the order of `input.members`.
std::vector<Tasks> assign_tasks(const TaskAssignorInput& input);

}  // namespace barnabas::group
