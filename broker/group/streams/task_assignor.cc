#include "broker/group/streams/task_assignor.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace barnabas::group {
namespace {

class TaskAssignor {
 public:
  explicit TaskAssignor(const TaskAssignorInput& input)
      : input_(input), result_(input.members.size()) {
    std::map<std::string_view, size_t> numbers;
    for (size_t member = 0; member < result_.size(); ++member) {
      const size_t process =
          numbers.emplace(input.members[member].process, numbers.size()).first->second;
      processes_.resize(numbers.size());
      process_of_.push_back(process);
      processes_[process].members.emplace(0, member);
      by_load_.emplace(0, member);
    }
    for (size_t process = 0; process < processes_.size(); ++process) {
      processes_by_load_.emplace(0, process);
    }
    list_tasks();
  }

  std::vector<Tasks> run() {
    assign_actives();
    assign_standbys();
    for (Tasks& tasks : result_) {
      std::ranges::sort(tasks.active);
      std::ranges::sort(tasks.standby);
    }
    return std::move(result_);
  }

 private:
  struct Placed {
    TaskId id;
    bool is_stateful = false;
    std::vector<size_t> earlier = {};    // members: the previous active one, then the standbys
    bool had_active = false;             // `earlier` begins with an active member
    std::vector<size_t> processes = {};  // that have it now; the active one is first
  };
  struct Process {
    size_t load = 0;
    std::set<std::pair<size_t, size_t>> members;  // load and member

    double load_per_member() const {
      return static_cast<double>(load) / static_cast<double>(members.size());
    }
  };

  // Stateful tasks come first, so that a member keeps them and sheds stateless ones. Then the
  // subtopologies follow each other, and the tasks of each go round the members.
  void list_tasks() {
    std::map<std::string_view, std::pair<size_t, int32_t>> ranges;  // first index and count
    for (const bool stateful : {true, false}) {
      for (const TaskAssignorInput::Work& work : input_.work) {
        if (work.is_stateful != stateful) continue;
        ranges[work.subtopology] = {tasks_.size(), work.tasks};
        for (int32_t i = 0; i < work.tasks; ++i)
          tasks_.push_back({{work.subtopology, i}, stateful});
      }
    }
    for (TaskSet Tasks::* role : {&Tasks::active, &Tasks::standby}) {
      for (size_t member = 0; member < result_.size(); ++member) {
        for (const TaskId& id : input_.members[member].previous->*role) {
          const auto range = ranges.find(id.subtopology);
          if (range == ranges.end() || id.partition < 0 || id.partition >= range->second.second) {
            continue;
          }
          Placed& task = tasks_[range->second.first + static_cast<size_t>(id.partition)];
          task.earlier.push_back(member);
          task.had_active |= role == &Tasks::active;
        }
      }
    }
  }

  void give(Placed& task, size_t member, TaskSet Tasks::* role) {
    const size_t load = result_[member].size();
    const size_t number = process_of_[member];
    Process& process = processes_[number];
    processes_by_load_.erase({process.load_per_member(), number});
    ++process.load;
    for (auto* members : {&process.members, &by_load_}) {
      members->erase({load, member});
      members->emplace(load + 1, member);
    }
    processes_by_load_.emplace(process.load_per_member(), number);
    (result_[member].*role).push_back(task.id);
    task.processes.push_back(number);
  }

  size_t least_loaded_beside(size_t member) const {
    return processes_[process_of_[member]].members.begin()->second;
  }

  void assign_actives() {
    const size_t quota = tasks_.size() / result_.size();
    size_t spare = tasks_.size() % result_.size();  // so many members get one more
    const auto offer = [&](Placed& task, size_t member) {
      const size_t load = result_[member].size();
      if (!task.processes.empty() || load > quota || (load == quota && spare == 0)) return;
      if (load == quota) --spare;
      give(task, member, &Tasks::active);
    };
    // A member that must shed tasks keeps a part of each subtopology.
    std::vector<Placed*> kept;
    for (Placed& task : tasks_) {
      if (task.had_active) kept.push_back(&task);
    }
    std::ranges::stable_sort(kept, {}, [](const Placed* task) {
      return std::pair(!task->is_stateful, task->id.partition);
    });
    for (Placed* task : kept) offer(*task, task->earlier.front());
    for (Placed& task : tasks_) {
      for (const size_t member : task.earlier) offer(task, member);
    }
    for (Placed& task : tasks_) {
      for (const size_t member : task.earlier) offer(task, least_loaded_beside(member));
    }
    for (Placed& task : tasks_) offer(task, by_load_.begin()->second);
  }

  void assign_standbys() {
    const size_t copies = 1 + std::min(static_cast<size_t>(input_.standbys), processes_.size() - 1);
    const auto stateful =
        static_cast<size_t>(std::ranges::count(tasks_, true, &Placed::is_stateful));
    const size_t total = tasks_.size() + stateful * (copies - 1);
    const size_t quota = (total + result_.size() - 1) / result_.size();
    const auto lacks = [&](const Placed& task) {
      return task.is_stateful && task.processes.size() < copies;
    };
    const auto has_copy = [](const Placed& task, size_t process) {
      return std::ranges::find(task.processes, process) != task.processes.end();
    };
    for (Placed& task : tasks_) {
      for (const size_t member : task.earlier) {
        if (!lacks(task) || has_copy(task, process_of_[member])) continue;
        const size_t taker = result_[member].size() < quota ? member : least_loaded_beside(member);
        if (result_[taker].size() < quota) give(task, taker, &Tasks::standby);
      }
    }
    for (Placed& task : tasks_) {
      while (lacks(task)) {
        const auto process = std::ranges::find_if(
            processes_by_load_, [&](const auto& one) { return !has_copy(task, one.second); });
        give(task, processes_[process->second].members.begin()->second, &Tasks::standby);
      }
    }
  }

  const TaskAssignorInput& input_;
  std::vector<Tasks> result_;
  std::vector<Placed> tasks_;
  std::vector<Process> processes_;
  std::vector<size_t> process_of_;                         // by member
  std::set<std::pair<size_t, size_t>> by_load_;            // load and member
  std::set<std::pair<double, size_t>> processes_by_load_;  // load per member, and process
};

}  // namespace

std::vector<Tasks> assign_tasks(const TaskAssignorInput& input) {
  if (input.members.empty()) return {};
  return TaskAssignor(input).run();
}

}  // namespace barnabas::group
