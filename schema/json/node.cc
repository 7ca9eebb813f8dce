#include "schema/json/node.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "schema/json/location.h"

namespace barnabas::schema::json {

constinit const Node kAnything{.height = 1};
constinit const Node kNothing{.types = 0, .height = 1};

void Node::sort_rules() {
  std::ranges::stable_sort(rules, {},
                           [](const Rule& rule) { return std::tie(rule.keyword, rule.text); });
  // "required" and "enum" may repeat an entry.
  const auto repeats = std::ranges::unique(rules, [](const Rule& a, const Rule& b) {
    return a.keyword == b.keyword && a.text == b.text && !a.node && !b.node;
  });
  rules.erase(repeats.begin(), repeats.end());
  rules.shrink_to_fit();
  keywords = 0;
  for (const Rule& rule : rules) keywords |= uint64_t{1} << static_cast<int>(rule.keyword);
}

std::span<const Rule> Node::all(Keyword keyword) const {
  if (!has(keyword)) return {};
  const auto found = std::ranges::equal_range(rules, keyword, {}, &Rule::keyword);
  return {found.begin(), found.end()};
}

const Rule* Node::find(Keyword keyword, std::string_view text) const {
  if (!has(keyword)) return nullptr;
  const auto found = std::ranges::partition_point(rules, [&](const Rule& rule) {
    return rule.keyword != keyword ? rule.keyword < keyword : rule.text < text;
  });
  return found != rules.end() && found->keyword == keyword && found->text == text ? &*found
                                                                                  : nullptr;
}

const Rule* Node::item_rule(size_t index) const {
  const std::span<const Rule> prefix = all(kPrefixItems);
  return index < prefix.size() ? &prefix[index] : find(kItems);
}

const char* Node::name(Keyword keyword) const {
  if (is_restated && keyword == kItems) return "unevaluatedItems";
  if (is_restated && keyword == kAdditionalProperties) return "unevaluatedProperties";
  const bool is_old_tuple = draft < Draft::k2020 && has(kPrefixItems);
  if (keyword == kItems && is_old_tuple) return "additionalItems";
  return keyword_name(keyword, draft);
}

std::string Node::obstacle(const Rule& rule) const {
  if (rule.keyword == kUnsupported) return rule.text;
  if (rule.pattern == nullptr || rule.pattern->status().ok()) return "";
  return absl::StrCat("\"", name(rule.keyword), "\": ", excerpt(rule.text), ": ",
                      rule.pattern->status().message());
}

std::string find_unenforceable(const Graph& graph) {
  absl::flat_hash_set<const Node*> seen = {graph.root};
  // Each node, with the innermost property on the way to it.
  std::vector<std::pair<const Node*, const std::string*>> open = {{graph.root, nullptr}};
  for (size_t i = 0; i < open.size(); ++i) {
    const auto [node, property] = open[i];
    if (node->anchors && seen.insert(node->anchors).second)
      open.emplace_back(node->anchors, property);
    for (const Rule& rule : node->rules) {
      if (std::string cause = node->obstacle(rule); !cause.empty()) {
        return property ? absl::StrCat("the property \"", excerpt(*property), "\" has ", cause)
                        : cause;
      }
      if (!rule.node || !seen.insert(rule.node).second) continue;
      open.emplace_back(rule.node, rule.keyword == kProperties ? &rule.text : property);
    }
  }
  return "";
}

const Node& Node::resolved() const {
  const bool is_alias = rules.size() == 1 && has(kRef) && types == kAnyType;
  return is_alias ? rules[0].node->resolved() : *this;
}

}  // namespace barnabas::schema::json
