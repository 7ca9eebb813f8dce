#include "broker/group/streams/task_assignor.h"

#include <glog/logging.h>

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
      processes_[process].tags = input.members[member].tags;
    }
    for (size_t process = 0; process < processes_.size(); ++process) {
      processes_by_load_.emplace(0, process);
    }
    list_tasks();
  }

  std::vector<Tasks> run() {
    assign_actives(/*stateful=*/true);
    assign_actives(/*stateful=*/false);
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
    // Members with its state: the previous active one, the standbys, and those that report it.
    std::vector<size_t> earlier = {};
    bool had_active = false;             // `earlier` begins with an active member
    std::vector<size_t> processes = {};  // that have it now; the active one is first
    std::vector<size_t> standbys = {};   // members
  };
  struct Process {
    size_t load = 0;
    std::set<std::pair<size_t, size_t>> members;  // load and member
    const std::map<std::string, std::string>* tags = nullptr;

    double load_per_member() const {
      return static_cast<double>(load) / static_cast<double>(members.size());
    }
  };

  // The subtopologies follow each other, so that the tasks of each go round the members.
  void list_tasks() {
    std::map<std::string_view, std::pair<size_t, int32_t>> ranges;  // first index and count
    for (const TaskAssignorInput::Work& work : input_.work) {
      ranges[work.subtopology] = {tasks_.size(), work.tasks};
      for (int32_t i = 0; i < work.tasks; ++i) {
        tasks_.push_back({{work.subtopology, i}, work.is_stateful});
      }
    }
    const auto find = [&](const TaskId& id) -> Placed* {
      const auto range = ranges.find(id.subtopology);
      if (range == ranges.end() || id.partition < 0 || id.partition >= range->second.second) {
        return nullptr;
      }
      return &tasks_[range->second.first + static_cast<size_t>(id.partition)];
    };
    for (TaskSet Tasks::* role : {&Tasks::active, &Tasks::standby}) {
      for (size_t member = 0; member < result_.size(); ++member) {
        for (const TaskId& id : input_.members[member].previous->*role) {
          Placed* const task = find(id);
          if (task == nullptr) continue;
          task->earlier.push_back(member);
          task->had_active |= role == &Tasks::active;
        }
      }
    }
    std::vector<std::tuple<int64_t, size_t, Placed*>> reported;
    for (size_t member = 0; member < result_.size(); ++member) {
      if (input_.members[member].offsets == nullptr) continue;
      for (const auto& [id, offset] : *input_.members[member].offsets) {
        if (Placed* const task = find(id)) reported.emplace_back(offset, member, task);
      }
    }
    std::ranges::stable_sort(reported, std::greater(), [](auto& one) { return std::get<0>(one); });
    for (const auto& [offset, member, task] : reported) task->earlier.push_back(member);
  }

  // Call after the member's tasks have changed.
  void recount(size_t member, size_t earlier_load) {
    const size_t load = result_[member].size();
    const size_t number = process_of_[member];
    Process& process = processes_[number];
    processes_by_load_.erase({process.load_per_member(), number});
    process.load = process.load + load - earlier_load;
    process.members.erase({earlier_load, member});
    process.members.emplace(load, member);
    processes_by_load_.emplace(process.load_per_member(), number);
  }

  void give(Placed& task, size_t member, TaskSet Tasks::* role) {
    (result_[member].*role).push_back(task.id);
    recount(member, result_[member].size() - 1);
    task.processes.push_back(process_of_[member]);
    if (role == &Tasks::standby) task.standbys.push_back(member);
  }

  void take_standby(Placed& task, size_t member) {
    std::erase(result_[member].standby, task.id);
    recount(member, result_[member].size() + 1);
    std::erase(task.processes, process_of_[member]);
    std::erase(task.standbys, member);
  }

  size_t least_loaded_beside(size_t member) const {
    return processes_[process_of_[member]].members.begin()->second;
  }

  // How many more tasks each member takes, so that the loads differ by at most one. The odd tasks
  // go to the processes that have the fewest of them for their size, and there to members with a
  // claim.
  std::vector<size_t> rooms_for(const std::vector<Placed*>& tasks) const {
    size_t total = tasks.size();
    std::vector<size_t> wanted;  // each member's load if nothing moved
    for (const Tasks& so_far : result_) total += wanted.emplace_back(so_far.size());
    for (const Placed* task : tasks) {
      if (!task->earlier.empty()) ++wanted[task->earlier.front()];
    }
    const size_t quota = total / result_.size();
    size_t odd = total % result_.size();
    std::vector<size_t> rooms(result_.size());
    std::vector<std::tuple<double, bool, size_t>> turns;  // for an odd task; the lowest are taken
    for (const Process& process : processes_) {
      std::vector<size_t> open;
      for (const auto& [load, member] : process.members) {
        if (load > quota) {
          --odd;
        } else {
          rooms[member] = quota - load;
          open.push_back(member);
        }
      }
      std::ranges::stable_partition(open, [&](size_t member) { return wanted[member] > quota; });
      const auto size = static_cast<double>(process.members.size());
      size_t taken = process.members.size() - open.size();
      for (const size_t member : open) {
        turns.emplace_back(static_cast<double>(taken++) / size, wanted[member] <= quota, member);
      }
    }
    std::ranges::sort(turns);
    for (size_t i = 0; i < odd; ++i) ++rooms[std::get<2>(turns.at(i))];
    return rooms;
  }

  void assign_actives(bool stateful) {
    std::vector<Placed*> tasks;
    for (Placed& task : tasks_) {
      if (task.is_stateful == stateful) tasks.push_back(&task);
    }
    std::vector<size_t> rooms = rooms_for(tasks);
    const auto offer = [&](Placed& task, size_t member) {
      if (!task.processes.empty() || rooms[member] == 0) return;
      --rooms[member];
      give(task, member, &Tasks::active);
    };
    // A member that must shed tasks sheds those whose state another process has, and otherwise
    // keeps a part of each subtopology.
    std::vector<Placed*> kept = tasks;
    std::erase_if(kept, [](const Placed* task) { return !task->had_active; });
    std::ranges::stable_sort(kept, {}, [&](const Placed* task) {
      const bool is_elsewhere = std::ranges::any_of(task->earlier, [&](size_t member) {
        return process_of_[member] != process_of_[task->earlier.front()];
      });
      return std::pair(is_elsewhere, task->id.partition);
    });
    for (Placed* task : kept) offer(*task, task->earlier.front());
    for (Placed* task : tasks) {
      for (const size_t member : task->earlier) offer(*task, member);
    }
    // By process. Members that fill up are dropped from the back when they are met.
    std::vector<std::vector<size_t>> open(processes_.size());
    for (size_t member = result_.size(); member-- > 0;) open[process_of_[member]].push_back(member);
    for (Placed* task : tasks) {
      for (const size_t member : task->earlier) {
        std::vector<size_t>& beside = open[process_of_[member]];
        while (!beside.empty() && rooms[beside.back()] == 0) beside.pop_back();
        if (!beside.empty()) offer(*task, beside.back());
      }
    }
    deal(tasks, rooms);
  }

  // Deals the remaining tasks round the members with room, changing the process each time.
  void deal(const std::vector<Placed*>& tasks, const std::vector<size_t>& rooms) {
    std::vector<std::tuple<size_t, size_t, size_t>> places;  // round, thread and member
    std::vector<size_t> threads(processes_.size());
    for (size_t member = 0; member < rooms.size(); ++member) {
      const size_t thread = threads[process_of_[member]]++;
      for (size_t round = 0; round < rooms[member]; ++round) {
        places.emplace_back(round, thread, member);
      }
    }
    std::ranges::sort(places);
    size_t next = 0;
    for (Placed* task : tasks) {
      if (task->processes.empty()) give(*task, std::get<2>(places.at(next++)), &Tasks::active);
    }
    CHECK_EQ(next, places.size()) << "the members' rooms differ from the number of tasks";
  }

  // The number of rack tags in which the process equals one that has a copy of the task.
  size_t shared_tags(const Placed& task, size_t process) const {
    const auto value_of = [&](size_t number, const std::string& tag) -> std::string_view {
      const auto* tags = processes_[number].tags;
      return tags != nullptr && tags->contains(tag) ? tags->at(tag) : std::string_view();
    };
    return static_cast<size_t>(std::ranges::count_if(input_.rack_tags, [&](const std::string& tag) {
      return std::ranges::any_of(task.processes, [&](size_t other) {
        return value_of(other, tag) == value_of(process, tag);
      });
    }));
  }

  static bool has_copy(const Placed& task, size_t process) {
    return std::ranges::find(task.processes, process) != task.processes.end();
  }

  // The least loaded of the processes without a copy that share the fewest tags.
  size_t best_for_standby(const Placed& task) const {
    std::pair<size_t, size_t> best{SIZE_MAX, 0};
    for (const auto& [load, process] : processes_by_load_) {
      if (has_copy(task, process)) continue;
      if (const size_t shared = shared_tags(task, process); shared < best.first) {
        best = {shared, process};
      }
      if (best.first == 0) break;
    }
    return best.second;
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
    for (Placed& task : tasks_) {
      for (const size_t member : task.earlier) {
        if (!lacks(task) || has_copy(task, process_of_[member])) continue;
        if (const size_t shared = shared_tags(task, process_of_[member]);
            shared > 0 && shared > shared_tags(task, best_for_standby(task))) {
          continue;
        }
        const size_t taker = result_[member].size() < quota ? member : least_loaded_beside(member);
        if (result_[taker].size() < quota) give(task, taker, &Tasks::standby);
      }
    }
    for (Placed& task : tasks_) {
      while (lacks(task)) {
        give(task, processes_[best_for_standby(task)].members.begin()->second, &Tasks::standby);
      }
    }
    // Each move lowers the sum of the squares of the loads, so this ends.
    for (const bool loses_state : {false, true}) {
      while (even_out_standbys(loses_state)) {
      }
    }
  }

  // Moves standbys to members that have at least two tasks fewer. False if none can move.
  bool even_out_standbys(bool loses_state) {
    const size_t least = std::ranges::min_element(result_, {}, &Tasks::size)->size();
    bool moved = false;
    for (Placed& task : tasks_) {
      for (const size_t member : std::vector(task.standbys)) {
        if (result_[member].size() < least + 2 ||
            (!loses_state && std::ranges::count(task.earlier, member) > 0)) {
          continue;
        }
        take_standby(task, member);
        const size_t best = best_for_standby(task);
        const auto [load, taker] = *processes_[best].members.begin();
        const bool is_better = load < result_[member].size();
        give(task, is_better ? taker : member, &Tasks::standby);
        moved |= is_better;
      }
    }
    return moved;
  }

  const TaskAssignorInput& input_;
  std::vector<Tasks> result_;
  std::vector<Placed> tasks_;
  std::vector<Process> processes_;
  std::vector<size_t> process_of_;                         // by member
  std::set<std::pair<double, size_t>> processes_by_load_;  // load per member, and process
};

}  // namespace

std::vector<Tasks> assign_tasks(const TaskAssignorInput& input) {
  if (input.members.empty()) return {};
  return TaskAssignor(input).run();
}

}  // namespace barnabas::group
