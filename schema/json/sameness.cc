#include "schema/json/sameness.h"

#include <algorithm>
#include <vector>

namespace barnabas::schema::json {

bool Sameness::look_alike(const Rule& a, const Rule& b) {
  return budget_.take(1 + a.text.size() / 256) && a.keyword == b.keyword && a.text == b.text &&
         !a.node == !b.node;
}

bool Sameness::look_alike(const Node& a, const Node& b) {
  if (a.types != b.types || a.keywords != b.keywords || !a.anchors != !b.anchors) return false;
  // Only in 2020-12 does "unevaluatedItems" skip the items that "contains" matches.
  if (a.has(kContains) && (a.draft == Draft::k2020) != (b.draft == Draft::k2020)) {
    return false;
  }
  return std::ranges::equal(a.rules, b.rules,
                            [&](const Rule& x, const Rule& y) { return look_alike(x, y); });
}

bool Sameness::same(const Rule& a, const Rule& b) {
  return look_alike(a, b) && (!a.node || same(*a.node, *b.node));
}

// Takes each reachable pair for equal, then spreads the differences back to the pairs that lead to
// them. That handles cycles, and visits each pair once in a whole comparison.
bool Sameness::same(const Node& a, const Node& b) {
  if (&a == &b) return true;
  if (a.keywords != b.keywords) return false;
  const Pair start(&a, &b);
  std::vector<Pair> pending, different;
  absl::flat_hash_map<Pair, std::vector<Pair>> parents;
  if (known_.emplace(start, true).second) pending.push_back(start);
  while (!pending.empty()) {
    const Pair pair = pending.back();
    pending.pop_back();
    const auto follow = [&](const Pair& child) {
      if (child.first == child.second) return;
      const auto [entry, is_new] = known_.emplace(child, true);
      if (is_new) pending.push_back(child);
      (entry->second ? parents[child] : different).push_back(pair);
    };
    if (!look_alike(*pair.first, *pair.second)) {
      different.push_back(pair);
      continue;
    }
    follow({pair.first->anchors, pair.second->anchors});
    for (size_t i = 0; i < pair.first->rules.size(); ++i) {
      follow({pair.first->rules[i].node, pair.second->rules[i].node});
    }
  }
  while (!different.empty()) {
    const Pair pair = different.back();
    different.pop_back();
    if (!std::exchange(known_[pair], false)) continue;
    for (const Pair& parent : parents[pair]) different.push_back(parent);
  }
  return known_[start];
}

}  // namespace barnabas::schema::json
