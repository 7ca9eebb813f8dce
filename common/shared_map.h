// An ordered map whose copies share their entries. A copy takes constant time. A change then copies
// one entry and the O(log n) nodes above it, so the other copies stay as they were.
//
// It is a weight-balanced tree with Hirai and Yamamoto's parameters (3, 2). The sizes that balance
// it also give the distance between two iterators. Threads: see CopyOnWrite.
//
// A reference to an entry is valid until that entry is changed or erased. An insertion or erasure
// invalidates all iterators.

#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <utility>

#include "common/copy_on_write.h"

namespace barnabas {

template <class Key, class Value, class Less = std::less<>>
class SharedMap {
 public:
  using key_type = Key;
  using mapped_type = Value;
  using value_type = std::pair<const Key, Value>;

  class Iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    Iterator() = default;
    Iterator(const SharedMap& map, size_t rank, pointer entry)
        : map_(&map), rank_(rank), entry_(entry) {}
    reference operator*() const { return *entry_; }
    pointer operator->() const { return entry_; }
    Iterator& operator++() {
      entry_ = map_->entry_at(++rank_);
      return *this;
    }
    Iterator operator++(int) {
      Iterator before = *this;
      ++*this;
      return before;
    }
    difference_type operator-(const Iterator& other) const {
      return static_cast<difference_type>(rank_) - static_cast<difference_type>(other.rank_);
    }
    friend bool operator==(const Iterator& a, const Iterator& b) { return a.entry_ == b.entry_; }

   private:
    const SharedMap* map_ = nullptr;
    size_t rank_ = 0;          // the number of earlier entries
    pointer entry_ = nullptr;  // null at the end
  };
  using iterator = Iterator;
  using const_iterator = Iterator;

  SharedMap() = default;
  SharedMap(std::initializer_list<value_type> entries) {
    for (const auto& [key, value] : entries) emplace(key, value);
  }

  size_t size() const { return size_of(root_); }
  bool empty() const { return !root_; }
  Iterator begin() const { return {*this, 0, entry_at(0)}; }
  Iterator end() const { return {*this, size(), nullptr}; }

  template <class K = Key>
  Iterator lower_bound(const K& key) const {
    return first_not([&](const Key& other) { return Less()(other, key); });
  }
  template <class K = Key>
  Iterator upper_bound(const K& key) const {
    return first_not([&](const Key& other) { return !Less()(key, other); });
  }
  template <class K = Key>
  Iterator find(const K& key) const {
    const Iterator found = lower_bound(key);
    return found == end() || Less()(key, found->first) ? end() : found;
  }
  // Null if the key is absent. Faster than find(), which also counts the earlier entries.
  template <class K = Key>
  const Value* get(const K& key) const {
    const value_type* first = nullptr;
    for (const Link* link = &root_; *link;) {
      const value_type& entry = *(*link)->entry;
      const bool is_before = Less()(entry.first, key);
      if (!is_before) first = &entry;
      link = &(*link)->children[is_before ? kRight : kLeft];
    }
    return first == nullptr || Less()(key, first->first) ? nullptr : &first->second;
  }
  template <class K = Key>
  bool contains(const K& key) const {
    return get(key) != nullptr;
  }
  template <class K = Key>
  const Value& at(const K& key) const {
    const Value* value = get(key);
    CHECK(value != nullptr) << "a map lacks a key";
    return *value;
  }

  // The value for writing, until the map is next copied. Null if the key is absent.
  Value* change(const Key& key) { return contains(key) ? &own(key) : nullptr; }
  // The same, but adds an absent key.
  Value& operator[](const Key& key) {
    if (!contains(key)) add(root_, value_type(key, Value()));
    return own(key);
  }
  // False if the key is present, which changes nothing.
  bool emplace(Key key, Value value) {
    if (contains(key)) return false;
    add(root_, value_type(std::move(key), std::move(value)));
    return true;
  }
  bool erase(const Key& key) {
    if (!contains(key)) return false;
    remove(root_, key);
    return true;
  }
  void clear() { root_ = {}; }
  void swap(SharedMap& other) noexcept { std::swap(root_, other.root_); }

  friend bool operator==(const SharedMap& a, const SharedMap& b) {
    return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin());
  }

 private:
  static constexpr size_t kLeft = 0, kRight = 1;
  // A subtree may weigh this many times as much as its sibling.
  static constexpr size_t kMaxImbalance = 3;
  // An inner grandchild that weighs this many times as much as the outer one needs two rotations.
  static constexpr size_t kDoubleRotation = 2;

  struct Node;
  using Link = CopyOnWrite<Node>;
  struct Node {
    CopyOnWrite<value_type> entry;  // apart, so that a copy of the node does not copy the value
    std::array<Link, 2> children{};
    size_t size = 1;
  };

  static size_t size_of(const Link& link) { return link ? link->size : 0; }
  static size_t weight_of(const Link& link) { return size_of(link) + 1; }
  static void recount(Node& node) {
    node.size = size_of(node.children[kLeft]) + 1 + size_of(node.children[kRight]);
  }

  const value_type* entry_at(size_t rank) const {
    for (const Link* link = &root_; *link;) {
      const size_t earlier = size_of((*link)->children[kLeft]);
      if (rank == earlier) return &*(*link)->entry;
      link = &(*link)->children[rank < earlier ? kLeft : kRight];
      if (rank > earlier) rank -= earlier + 1;
    }
    return nullptr;
  }

  template <class IsBefore>
  Iterator first_not(IsBefore is_before) const {
    size_t rank = 0;
    const value_type* first = nullptr;
    for (const Link* link = &root_; *link;) {
      const Node& node = **link;
      if (is_before(node.entry->first)) {
        rank += weight_of(node.children[kLeft]);
        link = &node.children[kRight];
      } else {
        first = &*node.entry;
        link = &node.children[kLeft];
      }
    }
    return {*this, rank, first};
  }

  // The key must be present.
  Value& own(const Key& key) {
    for (Link* link = &root_;;) {
      Node& node = link->change();
      const bool is_left = Less()(key, node.entry->first);
      if (!is_left && !Less()(node.entry->first, key)) return node.entry.change().second;
      link = &node.children[is_left ? kLeft : kRight];
    }
  }

  // Makes the child on this side the root of the subtree.
  static void raise_child(Link& top, size_t side) {
    Node& lowered = top.change();
    Link child = std::move(lowered.children[side]);
    Node& raised = child.change();
    lowered.children[side] = std::move(raised.children[1 - side]);
    recount(lowered);
    raised.children[1 - side] = std::move(top);
    recount(raised);
    top = std::move(child);
  }

  // Call it after a child has gained or lost one entry.
  static void rebalance(Link& link) {
    Node& node = link.change();
    recount(node);
    for (const size_t side : {kLeft, kRight}) {
      Link& heavy = node.children[side];
      if (weight_of(heavy) <= kMaxImbalance * weight_of(node.children[1 - side])) continue;
      if (weight_of(heavy->children[1 - side]) >=
          kDoubleRotation * weight_of(heavy->children[side])) {
        raise_child(heavy, 1 - side);
      }
      return raise_child(link, side);
    }
  }

  static void add(Link& link, value_type&& entry) {
    if (!link) {
      link = Link(Node{CopyOnWrite<value_type>(std::move(entry))});
      return;
    }
    Node& node = link.change();
    const size_t side = Less()(entry.first, node.entry->first) ? kLeft : kRight;
    add(node.children[side], std::move(entry));
    rebalance(link);
  }

  static CopyOnWrite<value_type> take_first(Link& link) {
    Node& node = link.change();
    CopyOnWrite<value_type> first;
    if (node.children[kLeft]) {
      first = take_first(node.children[kLeft]);
      rebalance(link);
    } else {
      first = std::move(node.entry);
      link = std::move(node.children[kRight]);
    }
    return first;
  }

  // The key must be present. It may belong to the entry, so it is not read after the removal.
  static void remove(Link& link, const Key& key) {
    Node& node = link.change();
    if (Less()(key, node.entry->first)) {
      remove(node.children[kLeft], key);
    } else if (Less()(node.entry->first, key)) {
      remove(node.children[kRight], key);
    } else if (node.children[kRight]) {
      node.entry = take_first(node.children[kRight]);
    } else {
      link = std::move(node.children[kLeft]);
      return;
    }
    rebalance(link);
  }

  Link root_;
};

}  // namespace barnabas
