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
  size_t spare = wanted.size() % members.size();
  size_t keepable = 0;
  size_t kept = 0;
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
    size_t had = 0;
    for (const TaskId& task : members[i].tasks.active) {
      had += wanted.count(task);
      kept += std::ranges::binary_search(tasks.active, task) ? 1 : 0;
    }
    const size_t extra = had > quota && spare > 0 ? 1 : 0;
    spare -= extra;
    keepable += std::min(had, quota) + extra;
  }
  EXPECT_TRUE(given == wanted);
  EXPECT_EQ(kept, keepable);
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
  }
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
