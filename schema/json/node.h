// A compiled schema: a graph of nodes, without annotations and in the terms of draft 2020-12.

#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json/keywords.h"
#include "schema/regex/pattern.h"
#include "schema/schema.h"

namespace barnabas::schema::json {

using regex::Pattern;

struct Node;

// A keyword, or one entry of a keyword that has several.
struct Rule {
  Keyword keyword;
  // A property's name, a pattern, a number, a canonical value or an anchor. For kUnsupported, the
  // cause.
  std::string text = {};
  const Node* node = nullptr;
  const Pattern* pattern = nullptr;
};

struct Node {
  std::vector<Rule> rules = {};  // by keyword, then by text, then as written
  uint64_t keywords = 0;         // a bit for each keyword of `rules`
  uint64_t skipped = 0;          // the same for the keywords that became kUnsupported rules
  // Has a kDynamicRef rule for each dynamic anchor of this node's resource.
  const Node* anchors = nullptr;
  Types types = kAnyType;
  Draft draft = Draft::k7;
  bool has_default = false;
  bool is_restated = false;  // made by ViewBuilder::restated()
  // The nodes of the longest chain that applies in place. Such chains have no cycles.
  uint8_t height = 0;

  // Call after changing `rules`.
  void sort_rules();

  bool has(Keyword keyword) const { return (keywords >> static_cast<int>(keyword) & 1) != 0; }
  void skip(Keyword keyword) { skipped |= uint64_t{1} << static_cast<int>(keyword); }
  bool skips(Keyword keyword) const { return (skipped >> static_cast<int>(keyword) & 1) != 0; }
  std::span<const Rule> all(Keyword keyword) const;
  const Rule* find(Keyword keyword) const { return has(keyword) ? all(keyword).data() : nullptr; }
  const Rule* find(Keyword keyword, std::string_view text) const;
  // The rule for an array's item, if any.
  const Rule* item_rule(size_t index) const;
  // As the schema spells it.
  const char* name(Keyword keyword) const;
  // Why one of `rules` cannot be evaluated. Empty if it can.
  std::string obstacle(const Rule& rule) const;
  // The target of $ref if that is the only keyword, or else this node.
  const Node& resolved() const;
};

// The schemas `true` and `false`.
extern const Node kAnything, kNothing;

struct Graph {
  const Node* root = nullptr;
  std::string id;           // of the root
  bool is_dynamic = false;  // the target of some reference depends on the path to it
  std::deque<Node> nodes;
  std::vector<std::unique_ptr<Pattern>> patterns;
  std::vector<Reference> references;  // `nodes` point into these
};

// The first keyword that `graph` reaches and that cannot be evaluated, and why. Empty if none.
std::string find_unenforceable(const Graph& graph);

// All schemas of type kJson derive from this.
class CompiledSchema : public Schema {
 public:
  virtual const Graph& graph() const = 0;
};

inline const Graph& graph_of(const Schema& schema) {
  return static_cast<const CompiledSchema&>(schema).graph();
}

}  // namespace barnabas::schema::json
