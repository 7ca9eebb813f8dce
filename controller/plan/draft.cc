#include "controller/plan/draft.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "common/random.h"

namespace barnabas::plan {

Draft::Draft(const Layout& layout)
    : layout_(layout), shuffled_(layout.partitions.size()), slots_(layout.partitions.size()) {
  absl::flat_hash_map<BrokerId, NodeIndex> index_of;
  std::map<std::string, uint32_t> racks;
  for (const Broker& broker : layout.brokers) {
    const auto index = static_cast<NodeIndex>(nodes_.size());
    CHECK(index_of.emplace(broker.id, index).second) << "broker " << broker.id << " twice";
    Node& node = nodes_.emplace_back();
    node.role = broker.role;
    node.rack = broker.rack.empty() ? index : racks.emplace(broker.rack, index).first->second;
    node.room = broker.room;
    if (broker.role == Role::kActive) active_.push_back(index);
  }
  std::iota(shuffled_.begin(), shuffled_.end(), ItemIndex{0});
  const auto random = seeded_random(1);
  for (size_t i = shuffled_.size(); i > 1; --i) {
    std::swap(shuffled_[i - 1], shuffled_[random->below(i)]);
  }
  for (const ItemIndex item : shuffled_) {
    for (const BrokerId replica : layout.partitions[item].replicas) {
      const auto found = index_of.find(replica);
      CHECK(found != index_of.end()) << "a replica is on unknown broker " << replica;
      place(item, slots_[item].emplace_back(), found->second);
    }
  }
}

bool Draft::holds(NodeIndex node, ItemIndex item) const {
  return std::any_of(slots_[item].begin(), slots_[item].end(),
                     [node](const Slot& slot) { return slot.node == node; });
}

bool Draft::held_originally(NodeIndex node, ItemIndex item) const {
  const Replicas& original = layout_.partitions[item].replicas;
  return std::find(original.begin(), original.end(), layout_.brokers[node].id) != original.end();
}

bool Draft::is_changed(ItemIndex item) const {
  return !std::equal(
      slots_[item].begin(), slots_[item].end(), layout_.partitions[item].replicas.begin(),
      [this](const Slot& slot, BrokerId id) { return layout_.brokers[slot.node].id == id; });
}

bool Draft::uses_rack(ItemIndex item, uint32_t rack, NodeIndex except) const {
  return std::any_of(slots_[item].begin(), slots_[item].end(), [&](const Slot& slot) {
    const Node& node = nodes_[slot.node];
    return slot.node != except && node.rack == rack && node.role != Role::kLeaving;
  });
}

bool Draft::keeps_racks(ItemIndex item, NodeIndex from, uint32_t rack) const {
  return !uses_rack(item, rack, from) || uses_rack(item, nodes_[from].rack, from);
}

bool Draft::may_move(ItemIndex item, NodeIndex from, NodeIndex to) const {
  return !holds(to, item) && is_movable(item) && keeps_racks(item, from, nodes_[to].rack);
}

int32_t Draft::topic_count(ItemIndex item, NodeIndex node) const {
  const auto found = topic_counts_.find(std::pair(layout_.partitions[item].topic, node));
  return found == topic_counts_.end() ? 0 : found->second;
}

Draft::Slot& Draft::slot_on(ItemIndex item, NodeIndex node) {
  const auto found = std::find_if(slots_[item].begin(), slots_[item].end(),
                                  [node](const Slot& slot) { return slot.node == node; });
  CHECK(found != slots_[item].end());
  return *found;
}

void Draft::place(ItemIndex item, Slot& slot, NodeIndex node) {
  slot = {node, static_cast<uint32_t>(nodes_[node].held.size())};
  nodes_[node].held.push_back(item);
  nodes_[node].bytes += bytes(item);
  ++topic_counts_[{layout_.partitions[item].topic, node}];
}

void Draft::move(ItemIndex item, NodeIndex from, NodeIndex to) {
  CHECK(is_movable(item) && !holds(to, item) && has_room(to, item));
  CHECK(nodes_[from].role != Role::kFrozen && nodes_[to].role == Role::kActive);
  Slot& slot = slot_on(item, from);
  Node& source = nodes_[from];
  const ItemIndex last = source.held.back();
  source.held[slot.place] = last;
  slot_on(last, from).place = slot.place;
  source.held.pop_back();
  source.bytes -= bytes(item);
  source.room += bytes(item);
  --topic_counts_[{layout_.partitions[item].topic, from}];
  nodes_[to].room -= bytes(item);
  place(item, slot, to);
}

void Draft::make_leader(ItemIndex item, NodeIndex node) {
  std::swap(slots_[item].front(), slot_on(item, node));
}

std::vector<Load> Draft::loads() const {
  std::vector<Load> out;
  out.reserve(nodes_.size());
  for (const Node& node : nodes_) {
    out.push_back({static_cast<int32_t>(node.count()), 0, node.bytes});
  }
  for (const Slots& slots : slots_) ++out[slots.front().node].leaders;
  return out;
}

bool RackRoutes::is_open(NodeIndex from, NodeIndex to) {
  const uint32_t rack = draft_.nodes()[to].rack;
  const auto [entry, is_new] = open_.try_emplace(std::pair(from, rack), false);
  if (is_new) {
    const std::vector<ItemIndex>& held = draft_.nodes()[from].held;
    entry->second = std::any_of(held.begin(), held.end(), [&](ItemIndex item) {
      return draft_.is_movable(item) && draft_.keeps_racks(item, from, rack);
    });
  }
  return entry->second;
}

}  // namespace barnabas::plan
