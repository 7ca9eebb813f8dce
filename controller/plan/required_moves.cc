// Moves that a rule requires: off leaving brokers, and out of a rack that has two replicas.

#include <algorithm>
#include <optional>
#include <set>

#include "controller/plan/steps.h"

namespace barnabas::plan {
namespace {

// Chooses the broker on which a replica adds least to the imbalance of counts and bytes.
class TargetChooser {
 public:
  explicit TargetChooser(const Draft& draft) : draft_(draft) {
    for (const Draft::Node& node : draft.nodes()) {
      total_count_ += static_cast<double>(node.count());
      total_bytes_ += static_cast<double>(node.bytes);
    }
  }

  // A broker in a rack that the partition does not use comes first.
  std::optional<NodeIndex> choose(ItemIndex item, NodeIndex from, bool only_unused_rack) const {
    const double weight = static_cast<double>(draft_.bytes(item)) / (total_bytes_ * total_bytes_);
    std::optional<NodeIndex> best;
    std::pair<bool, double> best_cost;
    for (const NodeIndex index : draft_.active()) {
      if (draft_.holds(index, item) || !draft_.has_room(index, item)) continue;
      const Draft::Node& node = draft_.nodes()[index];
      const std::pair cost(draft_.uses_rack(item, node.rack, from),
                           static_cast<double>(node.count()) / (total_count_ * total_count_) +
                               static_cast<double>(node.bytes) * weight);
      if ((only_unused_rack && cost.first) || (best.has_value() && cost >= best_cost)) continue;
      best = index;
      best_cost = cost;
    }
    return best;
  }

 private:
  const Draft& draft_;
  double total_count_ = 1;
  double total_bytes_ = 1;
};

// The replica that shares its rack with another and is on the fullest broker.
std::optional<NodeIndex> surplus_replica(const Draft& draft, ItemIndex item) {
  std::optional<NodeIndex> found;
  for (const Draft::Slot& slot : draft.slots(item)) {
    const Draft::Node& node = draft.nodes()[slot.node];
    if (node.role != Role::kActive || !draft.uses_rack(item, node.rack, slot.node)) continue;
    if (!found.has_value() || node.count() > draft.nodes()[*found].count()) found = slot.node;
  }
  return found;
}

}  // namespace

bool evacuate(Draft& draft) {
  std::vector<std::pair<ItemIndex, NodeIndex>> leaving;
  for (const ItemIndex item : draft.shuffled()) {
    if (!draft.is_movable(item)) continue;
    for (const Draft::Slot& slot : draft.slots(item)) {
      if (draft.nodes()[slot.node].role == Role::kLeaving) leaving.emplace_back(item, slot.node);
    }
  }
  // Large replicas first: small ones then fill the gaps.
  std::stable_sort(leaving.begin(), leaving.end(), [&](const auto& a, const auto& b) {
    return draft.bytes(a.first) > draft.bytes(b.first);
  });
  const TargetChooser chooser(draft);
  bool changed = false;
  for (const auto& [item, from] : leaving) {
    const std::optional<NodeIndex> to = chooser.choose(item, from, /*only_unused_rack=*/false);
    if (!to.has_value()) continue;
    draft.move(item, from, *to);
    changed = true;
  }
  return changed;
}

bool spread_over_racks(Draft& draft) {
  std::set<uint32_t> racks;
  for (const NodeIndex node : draft.active()) racks.insert(draft.nodes()[node].rack);
  const TargetChooser chooser(draft);
  bool changed = false;
  for (const ItemIndex item : draft.shuffled()) {
    if (!draft.is_movable(item)) continue;
    while (const std::optional<NodeIndex> from = surplus_replica(draft, item)) {
      const auto is_used = [&](uint32_t rack) { return draft.uses_rack(item, rack, *from); };
      if (std::all_of(racks.begin(), racks.end(), is_used)) break;
      const std::optional<NodeIndex> to = chooser.choose(item, *from, /*only_unused_rack=*/true);
      if (!to.has_value()) break;
      draft.move(item, *from, *to);
      changed = true;
    }
  }
  return changed;
}

}  // namespace barnabas::plan
