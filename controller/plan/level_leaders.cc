// Levels preferred leaders by reordering replicas. A broker can pass a leadership to any follower
// of a partition that it leads, so the search is for a shortest chain of such steps from a broker
// with many leaderships to one with at least two fewer.

#include <algorithm>
#include <optional>

#include "controller/plan/steps.h"

namespace barnabas::plan {
namespace {

class LeaderLeveler {
 public:
  LeaderLeveler(Draft& draft, bool only_changed)
      : draft_(draft), size_(draft.nodes().size()), counts_(size_), edges_(size_ * size_) {
    // Edges are taken from the back, so partitions that move anyway go last.
    for (const bool changed : {false, true}) {
      for (const ItemIndex item : draft.shuffled()) {
        if (draft.is_changed(item) != changed) continue;
        ++counts_[leader_of(item)];
        if (draft.is_movable(item) && (changed || !only_changed)) add_edges(item);
      }
    }
  }

  void run() {
    std::vector<NodeIndex> donors = draft_.active();
    while (!donors.empty()) {
      const auto most = std::max_element(
          donors.begin(), donors.end(), [this](auto a, auto b) { return counts_[a] < counts_[b]; });
      if (!shed_one(*most)) donors.erase(most);
    }
  }

 private:
  NodeIndex leader_of(ItemIndex item) const { return draft_.slots(item).front().node; }

  void add_edges(ItemIndex item) {
    const NodeIndex leader = leader_of(item);
    for (const Draft::Slot& slot : draft_.slots(item)) {
      if (slot.node != leader) edges_[leader * size_ + slot.node].push_back(item);
    }
  }

  // A partition that `from` leads and `to` follows.
  std::optional<ItemIndex> edge(NodeIndex from, NodeIndex to) {
    std::vector<ItemIndex>& items = edges_[from * size_ + to];
    while (!items.empty() && leader_of(items.back()) != from) items.pop_back();
    return items.empty() ? std::nullopt : std::optional(items.back());
  }

  bool shed_one(NodeIndex start) {
    previous_.assign(size_, std::nullopt);
    queue_.assign(1, start);
    for (size_t next = 0; next < queue_.size(); ++next) {
      const NodeIndex from = queue_[next];
      std::optional<NodeIndex> end;
      for (const NodeIndex to : draft_.active()) {
        if (to == start || previous_[to].has_value() || !edge(from, to).has_value()) continue;
        previous_[to] = from;
        queue_.push_back(to);
        if (counts_[to] + 2 > counts_[start]) continue;
        if (!end.has_value() || counts_[to] < counts_[*end]) end = to;
      }
      if (!end.has_value()) continue;
      for (NodeIndex to = *end; to != start; to = *previous_[to]) {
        const ItemIndex item = *edge(*previous_[to], to);
        draft_.make_leader(item, to);
        add_edges(item);
      }
      --counts_[start];
      ++counts_[*end];
      return true;
    }
    return false;
  }

  Draft& draft_;
  const size_t size_;
  std::vector<int64_t> counts_;
  std::vector<std::vector<ItemIndex>> edges_;  // [leader][follower]; may hold outdated entries
  std::vector<std::optional<NodeIndex>> previous_;
  std::vector<NodeIndex> queue_;
};

}  // namespace

void level_leaders(Draft& draft, bool only_changed_partitions) {
  LeaderLeveler(draft, only_changed_partitions).run();
}

}  // namespace barnabas::plan
