// Finds the subschemas that have not changed, whatever their keywords are.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <utility>

#include "schema/json/node.h"
#include "schema/limits.h"

namespace barnabas::schema::json {

class Sameness {
 public:
  explicit Sameness(StepBudget& budget) : budget_(budget) {}

  // Whether both have the same rules, and so do all the nodes that they lead to.
  bool same(const Node& a, const Node& b);
  bool same(const Rule& a, const Rule& b);

 private:
  using Pair = std::pair<const Node*, const Node*>;

  bool look_alike(const Rule& a, const Rule& b);
  bool look_alike(const Node& a, const Node& b);

  StepBudget& budget_;
  absl::flat_hash_map<Pair, bool> known_;
};

}  // namespace barnabas::schema::json
