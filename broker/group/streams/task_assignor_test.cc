#include "broker/group/streams/task_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/random.h"

namespace barnabas::group {
namespace {

struct AssignedMember {
  std::string process;
  Tasks tasks = {};
};

std::vector<Tasks> assign_to(const std::vector<AssignedMember>& members, TaskAssignorInput input) {
  for (const auto& member : members) input.members.push_back({member.process, &member.tasks});
  return assign_tasks(input);
}

void expect_promises(const std::vector<AssignedMember>& members, const TaskAssignorInput& input,
                     const std::vector<Tasks>& result) {
  std::set<std::string> processes;
  for (const AssignedMember& member : members) processes.insert(member.process);
  const int standbys = std::min(input.standbys, static_cast<int>(processes.size()) - 1);
  std::map<TaskId, std::pair<int, int>> wanted;  // active and standby copies
  for (const auto& work : input.work) {
    for (int32_t i = 0; i < work.tasks; ++i) {
      wanted[{work.subtopology, i}] = {1, work.is_stateful ? standbys : 0};
    }
  }
  const size_t quota = wanted.size() / members.size();
  const auto is_stateful = [&](const TaskId& task) {
    return std::ranges::find(input.work, task.subtopology, &TaskAssignorInput::Work::subtopology)
        ->is_stateful;
  };
  size_t all_stateful = 0;
  for (const auto& [task, copies] : wanted) all_stateful += is_stateful(task) ? 1 : 0;
  const size_t stateful_quota = all_stateful / members.size();
  std::map<std::string, std::pair<size_t, size_t>> odd;  // a process's odd stateful tasks, threads
  std::map<TaskId, std::pair<int, int>> given;
  std::set<std::pair<TaskId, std::string>> copies;
  for (size_t i = 0; i < members.size(); ++i) {
    const Tasks& tasks = result.at(i);
    EXPECT_TRUE(std::ranges::is_sorted(tasks.active) && std::ranges::is_sorted(tasks.standby));
    EXPECT_TRUE(tasks.active.size() == quota || tasks.active.size() == quota + 1);
    for (const TaskSet* role : {&tasks.active, &tasks.standby}) {
      for (const TaskId& task : *role) {
        ++(role == &tasks.active ? given[task].first : given[task].second);
        EXPECT_TRUE(copies.emplace(task, members[i].process).second) << "two copies in a process";
      }
    }
    const auto stateful = static_cast<size_t>(std::ranges::count_if(tasks.active, is_stateful));
    EXPECT_TRUE(stateful == stateful_quota || stateful == stateful_quota + 1);
    odd[members[i].process].first += stateful - stateful_quota;
    ++odd[members[i].process].second;
    // No member gives up one task of a kind and gets another.
    for (const bool kind : {true, false}) {
      const auto only_in = [&](const TaskSet& one, const TaskSet& other) {
        return std::ranges::any_of(one, [&](const TaskId& task) {
          return wanted.contains(task) && is_stateful(task) == kind &&
                 !std::ranges::binary_search(other, task);
        });
      };
      EXPECT_FALSE(only_in(members[i].tasks.active, tasks.active) &&
                   only_in(tasks.active, members[i].tasks.active));
    }
  }
  EXPECT_TRUE(given == wanted);
  // Without its last odd task, a process has no more for its size than any other.
  for (const auto& [name, one] : odd) {
    for (const auto& [other_name, other] : odd) {
      if (one.first == 0) continue;
      EXPECT_LE((one.first - 1) * other.second, other.first * one.second);
    }
  }
}

TEST(TaskAssignor, KeepsItsPromisesWhileMembersAndTasksChange) {
  const auto random = seeded_random(1);
  const auto below = [&](uint64_t end) { return static_cast<int32_t>(random->below(end)); };
  TaskAssignorInput input{{{"0", 5, false}, {"1", 7, true}, {"2", 1, true}}, {}, 1};
  std::vector<AssignedMember> members;
  for (int round = 0; round < 1000 && !HasFailure(); ++round) {
    SCOPED_TRACE(round);
    std::erase_if(members, [&](const auto&) { return random->chance(20); });
    do {
      members.push_back({std::to_string(below(5))});
    } while (random->chance(30));
    if (random->chance(20)) input.work[random->below(3)].tasks = below(12);
    if (random->chance(20)) input.standbys = below(4);
    const std::vector<Tasks> result = assign_to(members, input);
    expect_promises(members, input, result);
    for (size_t i = 0; i < members.size(); ++i) members[i].tasks = result.at(i);
    const std::vector<Tasks> again = assign_to(members, input);
    for (size_t i = 0; i < members.size(); ++i) EXPECT_TRUE(again[i].active == result[i].active);
  }
}

TEST(TaskAssignor, StatefulTasksSpreadWhenTheApplicationScalesOut) {
  const TaskAssignorInput input{{{"0", 12, false}, {"1", 12, true}}, {}, 0};
  std::vector<AssignedMember> members;
  for (int count = 1; count <= 4; ++count) {
    members.push_back({std::to_string(count)});
    const std::vector<Tasks> result = assign_to(members, input);
    for (size_t i = 0; i < members.size(); ++i) {
      members[i].tasks = result[i];
      EXPECT_EQ(std::ranges::count(result[i].active, "1", &TaskId::subtopology), 12 / count);
    }
  }
}

TEST(TaskAssignor, StandbysSpreadWhenTheApplicationScalesOut) {
  for (const TaskAssignorInput& input :
       {TaskAssignorInput{{{"0", 8, true}}, {}, 2}, TaskAssignorInput{{{"0", 16, true}}, {}, 2},
        TaskAssignorInput{{{"0", 6, false}, {"1", 6, true}}, {}, 1}}) {
    std::vector<AssignedMember> members;
    for (int count = 1; count <= 6; ++count) {
      members.push_back({std::to_string(count)});
      const std::vector<Tasks> result = assign_to(members, input);
      for (size_t i = 0; i < members.size(); ++i) members[i].tasks = result[i];
      const auto [least, most] = std::ranges::minmax_element(result, {}, &Tasks::size);
      EXPECT_LE(most->size(), least->size() + 1) << count;
    }
  }
}

TEST(TaskAssignor, ProcessesComeBeforeThreads) {
  const TaskAssignorInput input{{{"0", 2, true}}, {}, 0};
  const Tasks first{{{"0", 0}}, {}};
  const Tasks second{{{"0", 1}}, {}};
  const auto result = assign_to({{"p", first}, {"p", second}, {"q"}, {"q"}}, input);
  EXPECT_EQ(result[0].size() + result[1].size(), 1u);
}

TEST(TaskAssignor, AColdStartFindsTheNewestLocalState) {
  const Tasks none;
  const TaskOffsets of_p = {{{"0", 0}, 5}, {{"0", 1}, 90}, {{"gone", 0}, 7}};
  const TaskOffsets of_q = {{{"0", 0}, 80}, {{"0", 1}, 6}};
  const auto result = assign_tasks({{{"0", 2, true}}, {{"p", &none, &of_p}, {"q", &none, &of_q}}});
  EXPECT_TRUE(result[0].active == TaskSet({{"0", 1}}));
  EXPECT_TRUE(result[1].active == TaskSet({{"0", 0}}));
}

TEST(TaskAssignor, AStandbyGoesToAnotherZone) {
  using Tags = std::map<std::string, std::string>;
  const Tags east = {{"zone", "east"}};
  const Tags west = {{"zone", "west"}};
  const Tasks active{{{"0", 0}}, {}};
  const Tasks standby{{}, {{"0", 0}}};
  const Tasks none;
  const auto result = assign_tasks({{{"0", 1, true}},
                                    {{"p", &active, nullptr, &east},
                                     {"q", &standby, nullptr, &east},
                                     {"r", &none, nullptr, &west}},
                                    1,
                                    {"zone"}});
  EXPECT_TRUE(result[2] == standby);
}

TEST(TaskAssignor, ATaskThatMovesFollowsItsState) {
  const TaskAssignorInput input{{{"0", 3, true}}, {}, 0};
  const TaskSet first = {{"0", 0}};
  const TaskSet second = {{"0", 1}};
  const Tasks two = {{first[0], second[0]}, {}};
  EXPECT_TRUE(assign_to({{"p", two}, {"q"}, {"p"}}, input)[2].active == second);
  EXPECT_TRUE(assign_to({{"p", two}, {"p"}, {"q", {{}, second}}}, input)[2].active == second);
}

TEST(TaskAssignor, AMemberShedsStatelessTasksAndKeepsItsStandbys) {
  const TaskSet stateless = {{"0", 0}};
  const TaskSet stateful = {{"1", 0}};
  const auto result = assign_to({{"p", {{stateless[0], stateful[0]}, {}}}, {"q"}, {"r"}},
                                {{{"0", 1, false}, {"1", 1, true}}, {}, 0});
  EXPECT_TRUE(result[0].active == stateful);
  const auto kept =
      assign_to({{"p", {stateful, {}}}, {"q"}, {"r", {{}, stateful}}}, {{{"1", 1, true}}, {}, 1});
  EXPECT_TRUE(kept[2].standby == stateful);
}

}  // namespace
}  // namespace barnabas::group
