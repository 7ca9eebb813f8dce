// The sticky assignor of streams groups. A pure function.
//
// Every task has one active member. The members' counts of active tasks differ by at most one, and
// so do their counts of stateful ones. The odd tasks are spread over processes before threads.
// A member keeps as many of its tasks as that allows. A task that moves goes to a member with its
// state if one has room: first a standby's, then one that reports the highest offset for it, and
// then one in the same process as these.
// A stateful task gets `standbys` standbys, as far as there are processes without a copy of it.
// They go where the fewest `rack_tags` equal those of another copy.

#pragma once

#include <map>
#include <string>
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
    const TaskOffsets* offsets = nullptr;
    const std::map<std::string, std::string>* tags = nullptr;
  };
  std::vector<Work> work;  // sorted by subtopology
  std::vector<Member> members;
  int32_t standbys = 0;
  std::vector<std::string> rack_tags = {};
};

// In the order of `input.members`.
std::vector<Tasks> assign_tasks(const TaskAssignorInput& input);

}  // namespace barnabas::group
