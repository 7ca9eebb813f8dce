#include "broker/group/assignment/assignors.h"

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <numeric>
#include <queue>
#include <span>
#include <utility>

namespace barnabas::group {
namespace {

constexpr uint32_t kUnowned = std::numeric_limits<uint32_t>::max();

// An assignment under construction. Partitions are numbered consecutively, topic by topic.
struct Plan {
  explicit Plan(const AssignorInput& given) : input(given), first(given.topics.size() + 1, 0) {
    for (size_t topic = 0; topic < input.topics.size(); ++topic) {
      first[topic + 1] = first[topic] + static_cast<size_t>(input.topics[topic].partitions);
    }
    owner.assign(first.back(), kUnowned);
  }

  const std::vector<uint32_t>& topics_of(size_t member) const {
    return input.subscriptions[input.members[member].subscription];
  }

  // By topic, in the members' order.
  std::vector<std::vector<uint32_t>> subscribers() const {
    std::vector<std::vector<uint32_t>> all(input.topics.size());
    for (uint32_t member = 0; member < input.members.size(); ++member) {
      for (const uint32_t topic : topics_of(member)) all[topic].push_back(member);
    }
    return all;
  }

  // Gives each member its previous partitions, if they still exist and it still subscribes to them.
  void keep_previous() {
    absl::flat_hash_map<Uuid, uint32_t> by_id;
    for (uint32_t topic = 0; topic < input.topics.size(); ++topic) {
      by_id[input.topics[topic].id] = topic;
    }
    for (uint32_t member = 0; member < input.members.size(); ++member) {
      for (const PartitionId& id : *input.members[member].previous) {
        const auto found = by_id.find(id.topic);
        if (found == by_id.end()) continue;
        const uint32_t topic = found->second;
        if (id.index < 0 || id.index >= input.topics[topic].partitions) continue;
        if (!std::ranges::binary_search(topics_of(member), topic)) continue;
        uint32_t& its_owner = owner[first[topic] + static_cast<size_t>(id.index)];
        if (its_owner == kUnowned) its_owner = member;
      }
    }
  }

  std::vector<size_t> loads() const {
    std::vector<size_t> counts(input.members.size(), 0);
    for (const uint32_t member : owner) {
      if (member != kUnowned) ++counts[member];
    }
    return counts;
  }

  std::vector<PartitionSet> result() const {
    std::vector<PartitionSet> sets(input.members.size());
    const std::vector<size_t> counts = loads();
    for (size_t member = 0; member < sets.size(); ++member) sets[member].reserve(counts[member]);
    std::vector<size_t> by_id(input.topics.size());
    std::iota(by_id.begin(), by_id.end(), 0);
    std::ranges::sort(by_id, {}, [&](size_t topic) { return input.topics[topic].id; });
    for (const size_t topic : by_id) {
      for (size_t partition = first[topic]; partition < first[topic + 1]; ++partition) {
        if (owner[partition] == kUnowned) continue;
        sets[owner[partition]].push_back(
            {input.topics[topic].id, static_cast<int32_t>(partition - first[topic])});
      }
    }
    return sets;
  }

  const AssignorInput& input;
  std::vector<size_t> first;    // by topic: the number of its partition 0
  std::vector<uint32_t> owner;  // by partition number
};

// Each member gets P/M partitions. P%M members get one more, preferably members that have it now.
std::vector<size_t> quotas_of(const std::vector<size_t>& loads, size_t partitions) {
  const size_t base = partitions / loads.size();
  size_t extra = partitions % loads.size();
  std::vector<size_t> quotas(loads.size(), base);
  for (const bool has_more : {true, false}) {
    for (size_t member = 0; member < loads.size() && extra > 0; ++member) {
      if ((loads[member] > base) != has_more) continue;
      ++quotas[member];
      --extra;
    }
  }
  return quotas;
}

// For groups in which every member subscribes to every topic.
void balance_by_quota(Plan& plan) {
  const std::vector<size_t> before = plan.loads();
  const std::vector<size_t> quotas = quotas_of(before, plan.owner.size());
  // A member over its quota gives up the same share of each topic, so each topic stays spread. As
  // in Kafka, it keeps the first partitions.
  std::vector<size_t> seen(before.size(), 0);
  std::vector<size_t> kept(before.size(), 0);
  for (size_t topic = 0; topic < plan.input.topics.size(); ++topic) {
    const auto owners =
        std::span(plan.owner).subspan(plan.first[topic], plan.first[topic + 1] - plan.first[topic]);
    for (const uint32_t member : owners) {
      if (member != kUnowned) ++seen[member];
    }
    for (uint32_t& member : owners) {
      if (member == kUnowned || before[member] <= quotas[member]) continue;
      if (kept[member] < seen[member] * quotas[member] / before[member]) {
        ++kept[member];
      } else {
        member = kUnowned;
      }
    }
  }
  std::queue<std::pair<uint32_t, size_t>> missing;  // member, partitions
  for (uint32_t member = 0; member < before.size(); ++member) {
    if (before[member] < quotas[member]) missing.emplace(member, quotas[member] - before[member]);
  }
  for (uint32_t& member : plan.owner) {
    if (member != kUnowned) continue;
    const auto [next, count] = missing.front();
    missing.pop();
    member = next;
    if (count > 1) missing.emplace(next, count - 1);
  }
}

// For groups whose members have different subscriptions.
class TopicBalancer {
 public:
  explicit TopicBalancer(Plan& plan)
      : plan_(plan),
        previous_(plan.owner),
        subscribers_(plan.subscribers()),
        loads_(plan.loads()) {}

  void run() {
    std::vector<size_t> topics;
    for (size_t topic = 0; topic < subscribers_.size(); ++topic) {
      if (!subscribers_[topic].empty()) topics.push_back(topic);
    }
    // Topics with the fewest subscribers go first.
    std::ranges::stable_sort(topics, {}, [&](size_t topic) { return subscribers_[topic].size(); });
    for (const size_t topic : topics) place_unowned(topic);
    // Each move lowers the sum of the squared loads, so the passes would also end without a limit.
    bool moved = true;
    for (int pass = 0; moved && pass < kMaxBalancingPasses; ++pass) {
      moved = false;
      for (const size_t topic : topics) {
        if (!is_unbalanced(topic)) continue;
        level(topic);
        moved = true;
      }
    }
  }

 private:
  using Ranked = std::pair<size_t, uint32_t>;  // load, member

  void place_unowned(size_t topic) {
    std::priority_queue<Ranked, std::vector<Ranked>, std::greater<>> lightest;
    for (size_t partition = plan_.first[topic]; partition < plan_.first[topic + 1]; ++partition) {
      if (plan_.owner[partition] != kUnowned) continue;
      if (lightest.empty()) {
        for (const uint32_t member : subscribers_[topic]) lightest.emplace(loads_[member], member);
      }
      const uint32_t member = lightest.top().second;
      lightest.pop();
      plan_.owner[partition] = member;
      lightest.emplace(++loads_[member], member);
    }
  }

  bool is_unbalanced(size_t topic) const {
    size_t least = plan_.owner.size();
    for (const uint32_t member : subscribers_[topic]) least = std::min(least, loads_[member]);
    for (size_t partition = plan_.first[topic]; partition < plan_.first[topic + 1]; ++partition) {
      if (loads_[plan_.owner[partition]] >= least + 2) return true;
    }
    return false;
  }

  // Moves the topic's partitions from its most loaded owner to its least loaded subscriber.
  void level(size_t topic) {
    absl::flat_hash_map<uint32_t, std::vector<size_t>> held;
    // Partitions that have moved anyway come last, and so are given away first.
    for (const bool has_moved : {false, true}) {
      for (size_t partition = plan_.first[topic]; partition < plan_.first[topic + 1]; ++partition) {
        const uint32_t member = plan_.owner[partition];
        if ((member != previous_[partition]) == has_moved) held[member].push_back(partition);
      }
    }
    absl::btree_set<Ranked> everyone;
    absl::btree_set<Ranked> owners;
    const auto rank = [&](uint32_t member) {
      everyone.emplace(loads_[member], member);
      if (!held[member].empty()) owners.emplace(loads_[member], member);
    };
    for (const uint32_t member : subscribers_[topic]) rank(member);
    while (true) {
      const Ranked from = *owners.rbegin();
      const Ranked to = *everyone.begin();
      if (from.first < to.first + 2) return;
      for (const Ranked& one : {from, to}) {
        everyone.erase(one);
        owners.erase(one);
      }
      const size_t partition = held[from.second].back();
      held[from.second].pop_back();
      held[to.second].push_back(partition);
      plan_.owner[partition] = to.second;
      --loads_[from.second];
      ++loads_[to.second];
      rank(from.second);
      rank(to.second);
    }
  }

  Plan& plan_;
  const std::vector<uint32_t> previous_;
  const std::vector<std::vector<uint32_t>> subscribers_;
  std::vector<size_t> loads_;
};

}  // namespace

std::vector<PartitionSet> assign_uniform(const AssignorInput& input) {
  if (input.members.empty()) return {};
  Plan plan(input);
  plan.keep_previous();
  const bool equal = std::ranges::all_of(input.members, [&](const AssignorInput::Member& member) {
    return input.subscriptions[member.subscription].size() == input.topics.size();
  });
  if (equal) {
    balance_by_quota(plan);
  } else {
    TopicBalancer(plan).run();
  }
  return plan.result();
}

std::vector<PartitionSet> assign_range(const AssignorInput& input) {
  Plan plan(input);
  const std::vector<std::vector<uint32_t>> subscribers = plan.subscribers();
  for (size_t topic = 0; topic < subscribers.size(); ++topic) {
    const size_t members = subscribers[topic].size();
    const size_t partitions = plan.first[topic + 1] - plan.first[topic];
    size_t next = plan.first[topic];
    for (size_t n = 0; n < members; ++n) {
      const size_t end = next + partitions / members + (n < partitions % members ? 1 : 0);
      for (; next < end; ++next) plan.owner[next] = subscribers[topic][n];
    }
  }
  return plan.result();
}

}  // namespace barnabas::group
