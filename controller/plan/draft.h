// The assignment that the planner's steps work on, and the rules that every step obeys.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "controller/plan/planner.h"

namespace barnabas::plan {

using NodeIndex = uint32_t;  // into Layout::brokers
using ItemIndex = uint32_t;  // into Layout::partitions

class Draft {
 public:
  struct Node {
    Role role = Role::kActive;
    uint32_t rack = 0;  // a broker without a rack has a number of its own
    int64_t room = 0;
    int64_t bytes = 0;
    std::vector<ItemIndex> held;  // in no particular order

    int64_t count() const { return static_cast<int64_t>(held.size()); }
  };
  struct Slot {
    NodeIndex node = 0;
    uint32_t place = 0;  // in that node's `held`
  };
  using Slots = absl::InlinedVector<Slot, 4>;

  explicit Draft(const Layout& layout);

  const Layout& layout() const { return layout_; }
  const std::vector<Node>& nodes() const { return nodes_; }
  const std::vector<NodeIndex>& active() const { return active_; }
  // All partitions, in an order that mixes the topics.
  const std::vector<ItemIndex>& shuffled() const { return shuffled_; }
  const Slots& slots(ItemIndex item) const { return slots_[item]; }
  int64_t bytes(ItemIndex item) const { return layout_.partitions[item].bytes; }
  bool is_movable(ItemIndex item) const { return layout_.partitions[item].movable; }

  bool holds(NodeIndex node, ItemIndex item) const;
  bool held_originally(NodeIndex node, ItemIndex item) const;
  bool is_changed(ItemIndex item) const;
  bool fits_directory(NodeIndex node, ItemIndex item) const {
    return layout_.brokers[node].largest >= bytes(item);
  }
  bool has_room(NodeIndex node, ItemIndex item) const {
    return nodes_[node].room >= bytes(item) && fits_directory(node, item);
  }
  // Whether a replica that stays, other than the one on `except`, is in `rack`.
  bool uses_rack(ItemIndex item, uint32_t rack, NodeIndex except) const;
  // Whether the partition spans as many racks with the replica of `from` in `rack`.
  bool keeps_racks(ItemIndex item, NodeIndex from, uint32_t rack) const;
  // Checks every rule except free space.
  bool may_move(ItemIndex item, NodeIndex from, NodeIndex to) const;
  // Replicas of the partition's topic on that node.
  int32_t topic_count(ItemIndex item, NodeIndex node) const;

  // The new replica takes the position of the old one.
  void move(ItemIndex item, NodeIndex from, NodeIndex to);
  void make_leader(ItemIndex item, NodeIndex node);

  std::vector<Load> loads() const;

 private:
  Slot& slot_on(ItemIndex item, NodeIndex node);
  void place(ItemIndex item, Slot& slot, NodeIndex node);

  const Layout& layout_;
  std::vector<Node> nodes_;
  std::vector<NodeIndex> active_;
  std::vector<ItemIndex> shuffled_;
  std::vector<Slots> slots_;
  absl::flat_hash_map<std::pair<uint32_t, NodeIndex>, int32_t> topic_counts_;
};

// Remembers, for one pass, which racks a broker can send a replica to. With racks of different
// sizes most pairs of brokers can exchange nothing, and finding that out takes a full scan.
class RackRoutes {
 public:
  explicit RackRoutes(const Draft& draft) : draft_(draft) {}
  bool is_open(NodeIndex from, NodeIndex to);

 private:
  const Draft& draft_;
  absl::flat_hash_map<std::pair<NodeIndex, uint32_t>, bool> open_;
};

}  // namespace barnabas::plan
