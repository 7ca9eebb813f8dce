#include "schema/json/validator.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "schema/json/location.h"

namespace barnabas::schema::json {
namespace {

// Several schemas apply at each level of a value.
constexpr int kMaxNestedSchemas = 6 * kMaxDepth;

// A value, and the way to it.
struct Instance {
  const JsonValue& value;
  const Instance* parent = nullptr;
  size_t index = 0;  // in the parent

  size_t size() const { return value.items.size() + value.members.size(); }
  Instance part(size_t i) const {
    return {value.items.empty() ? value.members[i].value : value.items[i], this, i};
  }
  std::string path() const {
    if (!parent) return "#";
    if (parent->value.members.empty()) return absl::StrCat(parent->path(), "/", index);
    return parent->path() + pointer_step(parent->value.members[index].key);
  }
};

// The items or properties that a keyword has evaluated. Empty unless "unevaluated..." needs it.
using Marks = std::vector<bool>;

void mark(Marks& marks, size_t index) {
  if (!marks.empty()) marks[index] = true;
}

size_t characters(const std::string& utf8) {
  return std::ranges::count_if(utf8, [](char c) { return (c & 0xC0) != 0x80; });
}

bool skips_subschemas(const Node& node) {
  for (uint64_t bits = node.skipped; bits != 0; bits &= bits - 1) {
    const auto keyword = static_cast<Keyword>(std::countr_zero(bits));
    if (applies_in_place(keyword) || keyword == kProperties || keyword == kPatternProperties ||
        keyword == kPrefixItems) {
      return true;
    }
  }
  return false;
}

// A keyword that cannot be evaluated passes, and adds a doubt. So a check has three results: false,
// true without a new doubt, and true with one. Only the second may make "not" or "oneOf" fail.
class Validator {
 public:
  Validator(StepBudget& budget, bool explains) : budget_(budget), explains_(explains) {}

  bool run(const Node& node, const JsonValue& value) {
    Marks none;
    if (!check(node, {value}, none) || stopped_) return false;
    if (doubts_ == 0) return true;
    stopped_ = true;
    error_ = absl::UnimplementedError(first_doubt_);
    return false;
  }
  bool stopped() const { return stopped_; }
  const absl::Status& error() const { return error_; }

 private:
  // Ends the run without a verdict, so "not" cannot turn the failure into a success.
  bool stop(absl::StatusCode code, const Instance& at, const std::string& cause) {
    if (!stopped_) error_ = absl::Status(code, "cannot check the value at " + at.path() + cause);
    stopped_ = true;
    return false;
  }
  bool doubt(const Node& node, const Rule& rule, const Instance& at) {
    ++doubts_;
    if (first_doubt_.empty()) {
      first_doubt_ = "cannot check the value at " + at.path() + " against " + node.obstacle(rule);
    }
    return true;
  }
  bool spend(const Instance& at, size_t steps) {
    if (stopped_) return false;
    return budget_.take(steps) ||
           stop(absl::StatusCode::kResourceExhausted, at,
                ": the schema takes more steps or memory than a record of this size is allowed");
  }
  template <typename... Parts>
  bool fail(const Node& node, Keyword keyword, const Instance& at, const Parts&... cause) {
    if (!explains_ || stopped_) return false;
    error_ = absl::InvalidArgumentError(absl::StrCat("the value at ", at.path(), " fails \"",
                                                     node.name(keyword), "\": ", cause...));
    return false;
  }

  bool check(const Node& node, const Instance& at, Marks& outer) {
    const bool is_number = at.value.is(JsonValue::Kind::kNumber);
    if (!spend(at, 1 + (is_number ? at.value.text.size() / 8 : 0))) return false;
    const Types type = type_of(at.value);
    if ((node.types & type) == 0) {
      return explains_ && fail(node, kType, at, "expected ", describe_types(node.types), ", found ",
                               describe_types(type));
    }
    if (node.rules.empty()) return true;
    if (depth_ == kMaxNestedSchemas) {
      return stop(absl::StatusCode::kResourceExhausted, at,
                  absl::StrCat(": more than ", kMaxNestedSchemas, " schemas are nested"));
    }
    const Rule* rest = node.find(type == kArray ? kUnevaluatedItems : kUnevaluatedProperties);
    Marks marks(rest || !outer.empty() ? at.size() : 0);
    const bool enters = node.anchors && (scope_.empty() || scope_.back() != node.anchors);
    if (enters) scope_.push_back(node.anchors);
    ++depth_;
    const size_t doubts = doubts_;
    bool ok = spend(at, marks.size() / 4) && check_value(node, at, type) &&
              (type != kArray || check_array(node, at, marks)) &&
              (type != kObject || check_object(node, at, marks)) && check_in_place(node, at, marks);
    // A keyword in doubt may have evaluated any part.
    if (doubts_ != doubts || skips_subschemas(node)) rest = nullptr;
    if (const Rule* rule = node.find(kUnsupported); rule && ok) doubt(node, *rule, at);
    for (size_t i = 0; ok && rest && i < marks.size(); ++i) {
      ok = marks[i] || check_part(node, *rest, at.part(i), marks);
    }
    --depth_;
    if (!ok) doubts_ = doubts;
    if (enters) scope_.pop_back();
    for (size_t i = 0; ok && i < outer.size(); ++i) outer[i] = outer[i] || marks[i];
    return ok;
  }

  // For a subschema whose failure is not yet an error.
  bool test(const Node& node, const Instance& at, Marks& marks) {
    const bool explains = std::exchange(explains_, false);
    const bool ok = check(node, at, marks);
    explains_ = explains;
    return ok;
  }
  bool test(const Node& node, const Instance& at) {
    Marks none;
    return test(node, at, none);
  }

  enum class Answer { kNo, kMaybe, kYes };
  Answer ask(const Node& node, const Instance& at, Marks& marks) {
    const size_t doubts = doubts_;
    return !test(node, at, marks) ? Answer::kNo : doubts_ != doubts ? Answer::kMaybe : Answer::kYes;
  }
  Answer ask(const Node& node, const Instance& at) {
    Marks none;
    return ask(node, at, none);
  }

  // The schema `false` has no keyword to blame, so the error names the one that leads to it.
  bool apply(const Node& node, const Rule& rule, const Instance& at, Marks& marks) {
    if (rule.node == &kNothing) {
      return spend(at, 1) && fail(node, rule.keyword, at, "no value is allowed here");
    }
    return check(*rule.node, at, marks);
  }

  bool check_part(const Node& node, const Rule& rule, const Instance& part, Marks& marks) {
    mark(marks, part.index);
    Marks none;
    return apply(node, rule, part, none);
  }

  Answer search(const Node& node, const Rule& rule, const std::string& text, const Instance& at) {
    if (!rule.pattern->status().ok()) {
      doubt(node, rule, at);
      return spend(at, 1) ? Answer::kMaybe : Answer::kNo;
    }
    const std::optional<bool> found = rule.pattern->search(text, budget_);
    return spend(at, 0) && *found ? Answer::kYes : Answer::kNo;
  }

  std::optional<std::string> identity(const Instance& at) {
    std::string text = canonical_text(at.value);
    // A container costs allocations, and a string only a copy.
    if (!spend(at, text.size() / (at.size() > 0 ? 2 : 32))) return std::nullopt;
    return text;
  }

  bool check_value(const Node& node, const Instance& at, Types type) {
    const std::string& text = at.value.text;
    for (const Keyword keyword : {kConst, kEnum}) {
      if (!node.has(keyword)) continue;
      const std::optional<std::string> value = identity(at);
      if (!value || !node.find(keyword, *value)) {
        return fail(node, keyword, at, "the schema does not list it");
      }
    }
    for (const Bound& bound : kBounds) {
      if ((bound.types & type) == 0 || !node.has(bound.keyword)) continue;
      const std::string& limit = node.find(bound.keyword)->text;
      if (!spend(at, (text.size() + limit.size()) / 32)) return false;
      const size_t size = type == kString ? characters(text) : at.size();
      if (!bound.admits(Decimal(limit), Decimal(type & kNumber ? text : std::to_string(size)))) {
        return fail(node, bound.keyword, at, "the limit is ", limit);
      }
    }
    if (const Rule* rule = node.find(kMultipleOf); rule && (type & kNumber)) {
      if (!Decimal(text).is_multiple_of(Decimal(rule->text))) {
        return fail(node, kMultipleOf, at, "expected a multiple of ", rule->text);
      }
    }
    if (const Rule* rule = node.find(kPattern); rule && type == kString) {
      return search(node, *rule, text, at) != Answer::kNo ||
             (explains_ && fail(node, kPattern, at, "expected a match of ", excerpt(rule->text)));
    }
    return true;
  }

  bool check_array(const Node& node, const Instance& at, Marks& marks) {
    for (size_t i = 0; i < at.size(); ++i) {
      const Rule* rule = node.item_rule(i);
      if (!rule || node.skips(kPrefixItems)) break;
      if (!check_part(node, *rule, at.part(i), marks)) return false;
    }
    return (!node.has(kUniqueItems) || check_unique(node, at)) &&
           (!node.has(kContains) || check_contains(node, at, marks));
  }

  bool check_unique(const Node& node, const Instance& at) {
    absl::flat_hash_map<std::string, size_t> places;
    for (size_t i = 0; i < at.size(); ++i) {
      std::optional<std::string> text = identity(at.part(i));
      if (!text || !spend(at, 1)) return false;
      const auto [first, is_new] = places.emplace(*std::move(text), i);
      if (!is_new) return fail(node, kUniqueItems, at, "item ", i, " equals item ", first->second);
    }
    return true;
  }

  bool check_contains(const Node& node, const Instance& at, Marks& marks) {
    size_t matches = 0, sure_matches = 0;
    for (size_t i = 0; i < at.size() && !stopped_; ++i) {
      const Answer answer = ask(*node.find(kContains)->node, at.part(i));
      if (answer == Answer::kNo) continue;
      ++matches;
      if (answer == Answer::kYes) ++sure_matches;
      if (node.draft == Draft::k2020) mark(marks, i);
    }
    if (matches == 0 && !node.has(kMinContains) && !node.skips(kMinContains))
      return fail(node, kContains, at, "no item matches");
    for (const auto& [keyword, beyond] : {std::pair(kMinContains, -1), {kMaxContains, 1}}) {
      const Rule* limit = node.find(keyword);
      const size_t count = keyword == kMinContains ? matches : sure_matches;
      if (limit && Decimal(std::to_string(count)).compare(Decimal(limit->text)) == beyond) {
        return fail(node, keyword, at, count, " items match, and the limit is ", limit->text);
      }
    }
    return true;
  }

  // The first name of `names` that the object lacks.
  std::string missing_name(std::span<const Rule> names, const Instance& at) const {
    std::vector<std::string_view> keys;
    for (const JsonMember& member : at.value.members) keys.push_back(member.key);
    std::ranges::sort(keys);
    const auto missing = std::ranges::find_if(names, [&](const Rule& name) {
      return !std::ranges::binary_search(keys, std::string_view(name.text));
    });
    return missing == names.end() ? "" : excerpt(missing->text);
  }

  bool check_object(const Node& node, const Instance& at, Marks& marks) {
    // Keyword lists the other keywords about properties last.
    if (node.rules.back().keyword < kRequired && !node.has(kDependentRequired) &&
        !node.has(kDependentSchemas)) {
      return true;
    }
    size_t required = 0;
    for (size_t i = 0; i < at.size(); ++i) {
      const std::string& key = at.value.members[i].key;
      if (!spend(at, 1 + key.size() / 32) || !check_property(node, at.part(i), key, marks)) {
        return false;
      }
      if (node.find(kRequired, key)) ++required;
      const Rule* schema = node.find(kDependentSchemas, key);
      if (schema && !apply(node, *schema, at, marks)) return false;
      if (const Rule* names = node.find(kDependentRequired, key);
          names && !test(*names->node, at)) {
        return explains_ && fail(node, kDependentRequired, at, "\"", excerpt(key), "\" needs \"",
                                 missing_name(names->node->rules, at), "\"");
      }
    }
    if (required == node.all(kRequired).size()) return true;
    return explains_ && fail(node, kRequired, at, "the property \"",
                             missing_name(node.all(kRequired), at), "\" is missing");
  }

  bool check_property(const Node& node, const Instance& at, const std::string& key, Marks& marks) {
    if (const Rule* names = node.find(kPropertyNames)) {
      const JsonValue name{JsonValue::Kind::kString, key, {}, {}};
      if (!test(*names->node, {name, at.parent, at.index})) {
        return fail(node, kPropertyNames, at, "its name is not allowed");
      }
    }
    const Rule* named = node.find(kProperties, key);
    if (named && !check_part(node, *named, at, marks)) return false;
    // A keyword that is skipped may have meant this property.
    bool is_known = named != nullptr || node.skips(kProperties) || node.skips(kPatternProperties);
    for (const Rule& rule : node.all(kPatternProperties)) {
      const Answer answer = search(node, rule, key, at);
      is_known |= answer != Answer::kNo;
      if (answer == Answer::kYes && !check_part(node, rule, at, marks)) return false;
      if (stopped_) return false;
    }
    const Rule* rest = is_known ? nullptr : node.find(kAdditionalProperties);
    return !rest || check_part(node, *rest, at, marks);
  }

  bool check_in_place(const Node& node, const Instance& at, Marks& marks) {
    for (const Keyword keyword : {kRef, kAllOf}) {
      for (const Rule& rule : node.all(keyword)) {
        if (!apply(node, rule, at, marks)) return false;
      }
    }
    if (const Rule* rule = node.find(kDynamicRef)) {
      if (!spend(at, scope_.size() / 4 + rule->text.size() / 32)) return false;
      if (!apply(node, outermost(*rule), at, marks)) return false;
    }
    for (const Keyword keyword : {kAnyOf, kOneOf}) {
      if (node.has(keyword) && !check_alternatives(node, keyword, at, marks)) return false;
    }
    if (const Rule* rule = node.find(kNot); rule && ask(*rule->node, at) == Answer::kYes) {
      return fail(node, kNot, at, "it matches the forbidden schema");
    }
    const Rule* condition = node.find(kIf);
    if (!condition) return true;
    const Answer answer = ask(*condition->node, at, marks);
    const Rule* branch = node.find(answer == Answer::kYes ? kThen : kElse);
    return answer == Answer::kMaybe || !branch || apply(node, *branch, at, marks);
  }

  const Rule& outermost(const Rule& reference) const {
    for (const Node* anchors : scope_) {
      if (const Rule* anchor = anchors->find(kDynamicRef, reference.text)) return *anchor;
    }
    return reference;
  }

  bool check_alternatives(const Node& node, Keyword keyword, const Instance& at, Marks& marks) {
    const std::span<const Rule> rules = node.all(keyword);
    const Rule* match = nullptr;
    bool may_match = false;
    const size_t doubts = doubts_;
    for (const Rule& rule : rules) {
      if (stopped_) return false;
      const Answer answer = ask(*rule.node, at, marks);
      may_match |= answer != Answer::kNo;
      if (answer != Answer::kYes) continue;
      if (keyword == kAnyOf && marks.empty()) {
        doubts_ = doubts;
        return true;
      }
      if (keyword == kOneOf && match) {
        return fail(node, keyword, at, "it matches the alternatives ", match - rules.data(),
                    " and ", &rule - rules.data());
      }
      match = &rule;
    }
    if (may_match || !explains_) return may_match;
    // An optional field is a choice between null and one type. The useful error is in that type.
    const auto has_type = [type = type_of(at.value)](const Rule& rule) {
      return (rule.node->resolved().types & type) != 0;
    };
    if (std::ranges::count_if(rules, has_type) == 1) {
      return check(*std::ranges::find_if(rules, has_type)->node, at, marks);
    }
    return fail(node, keyword, at, "it matches none of the ", rules.size(), " alternatives");
  }

  StepBudget& budget_;
  bool explains_;
  bool stopped_ = false;
  size_t doubts_ = 0;
  std::string first_doubt_;
  absl::Status error_;
  int depth_ = 0;
  std::vector<const Node*> scope_;  // Node::anchors of the resources entered, outermost first
};

}  // namespace

absl::Status validate_value(const Node& schema, const JsonValue& value, StepBudget& budget) {
  Validator validator(budget, true);
  if (validator.run(schema, value)) return absl::OkStatus();
  CHECK(!validator.error().ok());
  return validator.error();
}

std::optional<bool> accepts(const Node& schema, const JsonValue& value, StepBudget& budget) {
  Validator validator(budget, false);
  const bool ok = validator.run(schema, value);
  return validator.stopped() ? std::nullopt : std::optional(ok);
}

}  // namespace barnabas::schema::json
