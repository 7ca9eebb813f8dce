#include "schema/json/view.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>

#include "schema/json/validator.h"

namespace barnabas::schema::json {
namespace {

// Writes 1 as 1.0, which an enum takes for the same and draft 4's "integer" does not.
bool add_fractions(JsonValue& value) {
  bool changed = type_of(value) == kInteger;
  if (changed) value.text += ".0";
  for (JsonValue& item : value.items) changed |= add_fractions(item);
  for (JsonMember& member : value.members) changed |= add_fractions(member.value);
  return changed;
}

}  // namespace

View View::only(Types kept) const {
  View view = *this;
  view.types &= kept;
  return view;
}

std::vector<const Rule*> View::rules(Keyword keyword) const {
  std::vector<const Rule*> found;
  for (const Node* node : nodes) {
    for (const Rule& rule : node->all(keyword)) found.push_back(&rule);
  }
  return found;
}

std::vector<const Rule*> View::rules(Keyword keyword, const std::string& text) const {
  std::vector<const Rule*> found;
  for (const Node* node : nodes) {
    if (const Rule* rule = node->find(keyword, text)) found.push_back(rule);
  }
  return found;
}

void ViewBuilder::add(View& view, const Node& node) {
  view.types &= node.types;
  if (!budget_.take(1 + view.nodes.size() / 32) || node.rules.empty()) return;
  if (std::ranges::find(view.nodes, &node) != view.nodes.end()) return;
  view.nodes.push_back(&node);
  for (const Keyword keyword : {kRef, kAllOf}) {
    for (const Rule& rule : node.all(keyword)) add(view, *rule.node);
  }
  for (const Keyword keyword : {kAnyOf, kOneOf, kIf}) {
    if (node.has(keyword)) view.open.push_back({&node, keyword});
  }
  if (node.has(kNot)) view.excluded.push_back({&node, kNot});
  for (const Keyword keyword : {kUnevaluatedItems, kUnevaluatedProperties}) {
    if (node.has(keyword)) add(view, restated(node, keyword, true));
  }
}

View ViewBuilder::with(View view, const Node& node) {
  add(view, node);
  return view;
}

View ViewBuilder::with(View view, const std::vector<const Rule*>& rules) {
  for (const Rule* rule : rules) add(view, *rule->node);
  return view;
}

View ViewBuilder::case_of(const View& view, const Choice& choice, size_t index) {
  View result{view.types, view.nodes, {}, view.excluded};
  const Node& node = *choice.node;
  if (choice.keyword != kIf) {
    const Rule& rule = node.all(choice.keyword)[index];
    if (choice.keyword == kOneOf) result.excluded.push_back({&node, kOneOf, &rule});
    add(result, *rule.node);
    return result;
  }
  if (index == 0) {
    add(result, *node.find(kIf)->node);
  } else {
    result.excluded.push_back(choice);
  }
  if (const Rule* branch = node.find(index == 0 ? kThen : kElse)) add(result, *branch->node);
  return result;
}

View ViewBuilder::property(const View& view, const std::string& name) {
  View result;
  for (const Node* node : view.nodes) {
    if (!budget_.take(1 + name.size() / 64)) break;
    const Rule* named = node->find(kProperties, name);
    if (named) add(result, *named->node);
    bool is_additional = !named;
    for (const Rule& rule : node->all(kPatternProperties)) {
      if (!budget_.take()) return result;
      const std::optional<bool> matches = rule.pattern->search(name, budget_);
      if (matches == true) add(result, *rule.node);
      is_additional &= matches == false;
    }
    const Rule* rest = node->find(kAdditionalProperties);
    if (rest && is_additional) add(result, *rest->node);
  }
  return result;
}

View ViewBuilder::item(const View& view, size_t index) {
  View result;
  for (const Node* node : view.nodes) {
    if (const Rule* rule = node->item_rule(index); budget_.take() && rule) add(result, *rule->node);
  }
  return result;
}

bool ViewBuilder::may_include(const View& view, const JsonValue& value) {
  const auto refuses = [&](const Node* node) { return accepts(*node, value, budget_) == false; };
  // The other exclusions come from keywords of view.nodes.
  const auto excludes = [&](const Choice& choice) {
    return choice.keyword == kIf && accepts(*choice.node->find(kIf)->node, value, budget_) == true;
  };
  // The later nodes are the more specific ones, and refuse sooner.
  return (view.types & type_of(value)) != 0 &&
         std::none_of(view.nodes.rbegin(), view.nodes.rend(), refuses) &&
         std::ranges::none_of(view.excluded, excludes);
}

std::optional<std::vector<JsonValue>> ViewBuilder::values(const View& view) {
  static const std::vector<Rule> kLiterals = {{kEnum, "null"}, {kEnum, "true"}, {kEnum, "false"}};
  std::span<const Rule> shortest;
  if ((view.types & ~(kNull | kBoolean)) == 0) shortest = kLiterals;
  for (const Node* node : view.nodes) {
    const std::span<const Rule> listed = node->all(node->has(kConst) ? kConst : kEnum);
    if (!listed.empty() && (shortest.empty() || listed.size() < shortest.size())) shortest = listed;
  }
  if (shortest.empty()) return std::nullopt;
  std::vector<JsonValue> found;
  for (const Rule& rule : shortest) {
    if (!budget_.take(1 + rule.text.size() / 16)) return std::nullopt;
    absl::StatusOr<JsonValue> value = parse_json(rule.text);
    if (!value.ok()) return std::nullopt;
    if (may_include(view, *value)) found.push_back(*value);
    if (add_fractions(*value) && may_include(view, *value)) found.push_back(*std::move(value));
  }
  return found;
}

const Node& ViewBuilder::restated(const Node& node, Keyword keyword, bool for_writer) {
  const auto [entry, is_new] = restated_.try_emplace(std::tuple(&node, keyword, for_writer));
  Node& result = entry->second;
  if (!is_new) return result;
  const bool of_items = keyword == kUnevaluatedItems;
  const Keyword rest = of_items ? kItems : kAdditionalProperties;
  std::vector<Rule> rules = {{rest, "", node.find(keyword)->node}};
  size_t prefix = 0;
  std::vector<const Node*> pending = {&node};
  absl::flat_hash_set<const Node*> seen;
  absl::flat_hash_set<std::pair<Keyword, std::string_view>> names;
  while (!pending.empty()) {
    const Node& next = *pending.back();
    pending.pop_back();
    if (!seen.insert(&next).second) continue;
    const bool evaluates_all = next.has(rest) || (&next != &node && next.has(keyword));
    const bool may_evaluate_any = next.has(kUnsupported) || (of_items && next.has(kContains));
    if (evaluates_all || (for_writer && may_evaluate_any)) return result;
    prefix = std::max(prefix, next.all(kPrefixItems).size());
    for (const Rule& rule : next.rules) {
      if (!budget_.take(1 + rule.text.size() / 64)) return result;
      const bool always_applies = rule.keyword == kRef || rule.keyword == kAllOf;
      const bool may_apply = applies_in_place(rule.keyword) && rule.keyword != kNot;
      if (for_writer ? may_apply : always_applies) pending.push_back(rule.node);
      if (!of_items && (rule.keyword == kProperties || rule.keyword == kPatternProperties) &&
          names.emplace(rule.keyword, rule.text).second) {
        rules.push_back({rule.keyword, rule.text, &kAnything, rule.pattern});
      }
    }
  }
  if (of_items) rules.insert(rules.end(), prefix, {kPrefixItems, "", &kAnything});
  result = {.rules = std::move(rules), .draft = node.draft, .is_restated = true};
  result.sort_rules();
  return result;
}

}  // namespace barnabas::schema::json
