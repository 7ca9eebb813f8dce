// The values that a writer can put at one place, as a comparison sees them.
//
// A view may include more values than the writer can write, but never fewer. So leaving out a
// keyword can cause a needless break, but cannot hide one.

#pragma once

#include <absl/container/node_hash_map.h>

#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "schema/json/node.h"
#include "schema/json_value.h"
#include "schema/limits.h"

namespace barnabas::schema::json {

// The subschemas of one keyword of a node.
struct Choice {
  const Node* node;
  Keyword keyword;
  const Rule* except = nullptr;

  size_t cases() const { return keyword == kIf ? 2 : node->all(keyword).size(); }

  bool operator==(const Choice&) const = default;
  template <typename H>
  friend H AbslHashValue(H hash, const Choice& choice) {
    return H::combine(std::move(hash), choice.node, choice.keyword, choice.except);
  }
};

struct View {
  Types types = kAnyType;
  std::vector<const Node*> nodes = {};  // a value matches all; $ref and allOf are expanded
  std::vector<Choice> open = {};        // anyOf, oneOf and if, which split the view into cases
  std::vector<Choice> excluded = {};    // a value matches none

  bool allows_anything() const { return types == kAnyType && nodes.empty(); }
  size_t size() const { return nodes.size() + open.size() + excluded.size(); }
  View only(Types kept) const;
  // The rules of `keyword` in all nodes.
  std::vector<const Rule*> rules(Keyword keyword) const;
  std::vector<const Rule*> rules(Keyword keyword, const std::string& text) const;

  bool operator==(const View&) const = default;
  template <typename H>
  friend H AbslHashValue(H hash, const View& view) {
    return H::combine(std::move(hash), view.types, view.nodes, view.open, view.excluded);
  }
};

class ViewBuilder {
 public:
  explicit ViewBuilder(StepBudget& budget) : budget_(budget) {}

  // The values of `view` that also match `node`, or the schemas of `rules`.
  View with(View view, const Node& node);
  View with(View view, const std::vector<const Rule*>& rules);
  // Drops the other open choices: splitting by all of them would take exponential time.
  View case_of(const View& view, const Choice& choice, size_t index);
  View property(const View& view, const std::string& name);
  View item(const View& view, size_t index);
  // Every value of the view, if it has a list of them.
  std::optional<std::vector<JsonValue>> values(const View& view);

  // Restates "unevaluatedProperties" or "unevaluatedItems" with the keywords that a comparison
  // knows. If the evaluated parts depend on the value, a writer's node accepts more than the
  // original and a reader's node less.
  const Node& restated(const Node& node, Keyword keyword, bool for_writer);

 private:
  void add(View& view, const Node& node);
  bool may_include(const View& view, const JsonValue& value);

  StepBudget& budget_;
  absl::node_hash_map<std::tuple<const Node*, Keyword, bool>, Node> restated_;
};

}  // namespace barnabas::schema::json
